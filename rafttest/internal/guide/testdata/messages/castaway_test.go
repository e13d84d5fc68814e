package raft

import (
	"errors"
	"strconv"
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
)

func TestCastaway(t *testing.T) { rafttest.Run(t, start) }

// start starts a member. It is called again after each crash and restores the saved state.
func start(node *rafttest.Node) rafttest.Raft {
	applied := make(chan Entry)
	go func() {
		for entry := range applied {
			node.Apply(entry.Index, entry.Data)
		}
	}()
	return member{New(node.ID(), node.Members(), transport{node}, storage{node}, applied)}
}

// member has the three methods that the test needs, and a method for each kind of request.
type member struct{ raft *Raft }

func (m member) Propose(command any) (index, term int, leader bool) {
	return m.raft.Submit([]byte(strconv.Itoa(command.(int))))
}

func (m member) State() (term int, leader bool) { return m.raft.Status() }

func (m member) Stop() { m.raft.Close() }

func (m member) RequestVote(request VoteRequest, reply *VoteReply) {
	*reply = m.raft.HandleVote(request)
}

func (m member) AppendEntries(request AppendRequest, reply *AppendReply) {
	*reply = m.raft.HandleAppend(request)
}

// transport sends requests to the methods above.
type transport struct{ node *rafttest.Node }

var errNoReply = errors.New("no reply")

func (t transport) RequestVote(to int, request VoteRequest) (reply VoteReply, err error) {
	if !t.node.Call(to, "RequestVote", request, &reply) {
		err = errNoReply
	}
	return reply, err
}

func (t transport) AppendEntries(to int, request AppendRequest) (reply AppendReply, err error) {
	if !t.node.Call(to, "AppendEntries", request, &reply) {
		err = errNoReply
	}
	return reply, err
}

// storage is the disk.
type storage struct{ node *rafttest.Node }

func (s storage) Load() []byte {
	state, _ := s.node.Saved()
	return state
}

func (s storage) Store(state []byte) { s.node.Save(state) }
