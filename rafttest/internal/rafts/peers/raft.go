// Package peers is a Raft on net/rpc, with a goroutine for each peer that sends it new entries. The first index of
// its log is 0, and it has no snapshots. It knows nothing of rafttest, except in Start.
package peers

import (
	"bytes"
	"encoding/gob"
	"math/rand"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

const (
	heartbeatInterval  = 50 * time.Millisecond
	minElectionTimeout = 150 * time.Millisecond
	maxElectionTimeout = 300 * time.Millisecond
)

// noIndex precedes the first entry. noVote is the vote of a member that has not voted.
const (
	noIndex = -1
	noVote  = -1
)

// role is a member's Raft role: follower, candidate or leader.
type role int

const (
	follower role = iota
	candidate
	leader
)

// Entry is an entry of the log.
type Entry struct {
	Term    int
	Command any
}

// persistent is the Raft state that is written to disk and survives a crash.
type persistent struct {
	CurrentTerm int
	VotedFor    int
	Log         []Entry
}

// Client makes RPCs to one member, as an rpc.Client does.
type Client interface {
	Call(method string, args, reply any) error
	Close() error
}

// Config connects a member to its peers, its disk and its state machine.
type Config struct {
	ID int
	// Clients holds an RPC client for each member, indexed by ID. This member's own element is nil.
	Clients []Client
	// Saved is the last state that the member passed to Save before its restart, or nil at the first start.
	Saved []byte
	Save  func(state []byte)
	// Apply is called for each committed entry, in index order.
	Apply func(index int, command any)
	// Mistake is the bug to inject, or rafts.None.
	Mistake rafts.Mistake
}

// Raft is one member of a cluster, with a replication goroutine for each peer.
type Raft struct {
	Config

	mu sync.Mutex // guards the fields below
	persistent
	role        role
	votes       int
	timer       *time.Timer // starts an election
	commitIndex int
	nextIndex   []int
	matchIndex  []int
	stopped     bool
	// changed is broadcast when there are entries to send, when commitIndex advances, and by Stop.
	changed *sync.Cond
}

// Start returns a function that starts members with the given bug injected. With rafts.None, they are correct.
func Start(mistake rafts.Mistake) rafttest.Start {
	return func(node *rafttest.Node) rafttest.Raft {
		clients := make([]Client, node.Members())
		for peer := range clients {
			if peer != node.ID() {
				clients[peer] = node.Client(peer)
			}
		}
		saved, _ := node.Saved()
		return New(Config{node.ID(), clients, saved, node.Save, node.Apply, mistake})
	}
}

// New starts a member.
func New(config Config) *Raft {
	r := &Raft{Config: config, persistent: persistent{VotedFor: noVote}, commitIndex: noIndex}
	r.changed = sync.NewCond(&r.mu)
	r.load()
	r.timer = time.AfterFunc(electionTimeout(), r.campaign)
	for peer, client := range r.Clients {
		if client != nil {
			go r.replicate(peer)
		}
	}
	go r.apply()
	return r
}

// electionTimeout returns a new random election timeout.
func electionTimeout() time.Duration {
	return minElectionTimeout + time.Duration(rand.Int63n(int64(maxElectionTimeout-minElectionTimeout)))
}

// Propose appends command to the log if this member is the leader, and returns the new entry's index and term.
func (r *Raft) Propose(command any) (index, term int, isLeader bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.role != leader {
		return noIndex, r.CurrentTerm, false
	}
	r.Log = append(r.Log, Entry{r.CurrentTerm, command})
	r.save()
	r.changed.Broadcast()
	return r.lastIndex(), r.CurrentTerm, true
}

// State returns the member's current term, and whether it considers itself the leader.
func (r *Raft) State() (term int, isLeader bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.CurrentTerm, r.role == leader
}

// Stop shuts the member down and makes its goroutines exit.
func (r *Raft) Stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	r.timer.Stop()
	r.changed.Broadcast()
	for _, client := range r.Clients {
		if client != nil {
			_ = client.Close() // fails only if it is already closed
		}
	}
}

// apply passes committed entries to the state machine.
func (r *Raft) apply() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for next := 0; !r.stopped; {
		if next > r.commitIndex {
			r.changed.Wait()
			continue
		}
		command := r.Log[next].Command
		r.mu.Unlock()
		r.Apply(next, command)
		r.mu.Lock()
		next++
	}
}

// call makes an RPC with r.mu released, and reports whether its reply came.
func (r *Raft) call(peer int, method string, args, reply any) bool {
	if r.Mistake != rafts.LockHeldOverRPC {
		r.mu.Unlock()
		defer r.mu.Lock()
	}
	return r.Clients[peer].Call(method, args, reply) == nil
}

// save persists the term, vote and log.
func (r *Raft) save() {
	saved := r.persistent
	if r.Mistake == rafts.VoteNotSaved {
		saved.VotedFor = noVote
	}
	if r.Mistake == rafts.TermNotSaved {
		saved.CurrentTerm = 0
	}
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(saved); err != nil {
		panic(err)
	}
	r.Save(data.Bytes())
}

// load restores the persisted term, vote and log, if there are any.
func (r *Raft) load() {
	if r.Saved == nil {
		return
	}
	if r.Mistake != rafts.VoteForZeroLost {
		r.persistent = persistent{} // gob omits zero values, so a vote for member 0 would not overwrite noVote
	}
	if err := gob.NewDecoder(bytes.NewReader(r.Saved)).Decode(&r.persistent); err != nil {
		panic(err)
	}
}

func (r *Raft) lastIndex() int { return len(r.Log) - 1 }

// termAt returns the term of the log entry at index, or 0 if index is noIndex.
func (r *Raft) termAt(index int) int {
	if index == noIndex {
		return 0
	}
	return r.Log[index].Term
}
