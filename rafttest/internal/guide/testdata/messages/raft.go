// Package raft represents a user's Raft with messages and commands of its own.
package raft

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
)

// The messages.
type (
	VoteRequest   = peers.RequestVoteArgs
	VoteReply     = peers.RequestVoteReply
	AppendRequest = peers.AppendEntriesArgs
	AppendReply   = peers.AppendEntriesReply
)

// Transport sends requests and waits for the replies.
type Transport interface {
	RequestVote(to int, request VoteRequest) (VoteReply, error)
	AppendEntries(to int, request AppendRequest) (AppendReply, error)
}

// Storage keeps the state of a member.
type Storage interface {
	Load() []byte
	Store(state []byte)
}

// Raft is a member.
type Raft struct{ member *peers.Raft }

// New starts a member. It sends committed entries to applied.
func New(id, members int, transport Transport, storage Storage, applied chan<- Entry) *Raft {
	config := peers.Config{
		ID: id, Clients: make([]peers.Client, members), Saved: storage.Load(), Save: storage.Store,
		Apply: func(index int, command any) { applied <- Entry{index, command.([]byte)} },
	}
	for peer := range members {
		if peer != id {
			config.Clients[peer] = client{transport, peer}
		}
	}
	return &Raft{peers.New(config)}
}

// Entry is a committed entry.
type Entry struct {
	Index int
	Data  []byte
}

// Submit appends a command to the log if this member leads.
func (r *Raft) Submit(data []byte) (index, term int, ok bool) { return r.member.Propose(data) }

// Status returns the term, and whether this member leads.
func (r *Raft) Status() (term int, leads bool) { return r.member.State() }

// Close ends the member.
func (r *Raft) Close() { r.member.Stop() }

// HandleVote handles a candidate's request.
func (r *Raft) HandleVote(request VoteRequest) (reply VoteReply) {
	_ = r.member.RequestVote(request, &reply) // it never fails
	return reply
}

// HandleAppend handles a leader's request.
func (r *Raft) HandleAppend(request AppendRequest) (reply AppendReply) {
	_ = r.member.AppendEntries(request, &reply) // it never fails
	return reply
}

type client struct {
	Transport
	to int
}

func (c client) Call(method string, args, reply any) (err error) {
	switch reply := reply.(type) {
	case *VoteReply:
		*reply, err = c.RequestVote(c.to, args.(VoteRequest))
	case *AppendReply:
		*reply, err = c.AppendEntries(c.to, args.(AppendRequest))
	default:
		err = fmt.Errorf("unknown method %s", method)
	}
	return err
}

func (c client) Close() error { return nil }
