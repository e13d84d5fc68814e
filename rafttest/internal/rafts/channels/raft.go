// Package channels is a Raft without a mutex: one goroutine owns the state, and all others give it work through a
// channel.
package channels

import (
	"bytes"
	"encoding/gob"
	"math/rand"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

const (
	heartbeatInterval  = 60 * time.Millisecond
	minElectionTimeout = 250 * time.Millisecond
	maxElectionTimeout = 500 * time.Millisecond
)

// noVote is the value of Vote while the member has not voted in its current term.
const noVote = -1

// role is a member's Raft role: follower, candidate or leader.
type role int

const (
	follower role = iota
	candidate
	leader
)

// Entry is a log entry. Its index follows from its position.
type Entry struct {
	Term    int
	Command any
}

// state is Raft's persistent state. Log begins after SnapshotIndex.
type state struct {
	Term, Vote                  int
	SnapshotIndex, SnapshotTerm int
	Log                         []Entry
}

// Raft is one member of a cluster. A single goroutine, the event loop, owns its state.
type Raft struct {
	node       *rafttest.Node
	mistake    rafts.Mistake
	work       chan func()
	deliveries chan delivery
	stopped    chan struct{}

	// Only the event loop, run, uses the fields below.
	state
	snapshot []byte
	role     role
	votes    int
	// timer is the election timer or, on a leader, the heartbeat timer.
	timer              *time.Timer
	committed, applied int
	// next and match are the leader's nextIndex and matchIndex.
	next, match []int
}

// Start returns a function that starts members with the given bug injected. With rafts.None, they are correct.
func Start(mistake rafts.Mistake) rafttest.Start {
	return func(node *rafttest.Node) rafttest.Raft {
		r := &Raft{
			node: node, mistake: mistake,
			work: make(chan func()), deliveries: make(chan delivery), stopped: make(chan struct{}),
			state: state{Vote: noVote}, timer: time.NewTimer(maxElectionTimeout),
		}
		r.load()
		r.committed, r.applied = r.SnapshotIndex, r.SnapshotIndex
		r.resetTimer()
		go r.run()
		go r.deliver()
		return r
	}
}

// run is the event loop. It handles queued work, timers and applies until Stop.
func (r *Raft) run() {
	for {
		var deliveries chan delivery // nil disables the send in the select below
		next, ok := r.nextDelivery()
		if ok {
			deliveries = r.deliveries
		}
		select {
		case work := <-r.work:
			work()
		case <-r.timer.C:
			if r.role == leader {
				r.broadcast(true)
			} else {
				r.campaign()
			}
			r.resetTimer()
		case deliveries <- next:
			r.applied = next.index
		case <-r.stopped:
			return
		}
	}
}

// onLoop calls work on the member's event loop goroutine, which owns the Raft state, and waits for it.
func (r *Raft) onLoop(work func()) {
	done := make(chan struct{})
	select {
	case r.work <- func() { work(); close(done) }:
		<-done
	case <-r.stopped:
	}
}

// resetTimer restarts the heartbeat timer on a leader, and the randomized election timer on any other member.
func (r *Raft) resetTimer() {
	if r.role == leader {
		r.timer.Reset(heartbeatInterval)
		return
	}
	r.timer.Reset(minElectionTimeout + time.Duration(rand.Int63n(int64(maxElectionTimeout-minElectionTimeout))))
}

// Propose appends command to the log if this member is the leader, and returns the new entry's index and term.
func (r *Raft) Propose(command any) (index, term int, isLeader bool) {
	r.onLoop(func() {
		if r.role == leader {
			r.Log = append(r.Log, Entry{r.Term, command})
			r.save()
			r.broadcast(false)
		}
		index, term, isLeader = r.lastIndex(), r.Term, r.role == leader
	})
	return index, term, isLeader
}

// State returns the member's current term, and whether it considers itself the leader.
func (r *Raft) State() (term int, isLeader bool) {
	r.onLoop(func() { term, isLeader = r.Term, r.role == leader })
	return term, isLeader
}

// Stop shuts the member down and makes its goroutines exit.
func (r *Raft) Stop() { close(r.stopped) }

// Snapshot replaces the entries up to index by a snapshot.
func (r *Raft) Snapshot(index int, snapshot []byte) {
	r.onLoop(func() {
		if index > r.SnapshotIndex {
			r.compact(index, r.termAt(index), snapshot)
		}
	})
}

// compact replaces the log up to index by snapshot, and persists both. Later entries are kept only if the entry at
// index has the given term.
func (r *Raft) compact(index, term int, snapshot []byte) {
	var rest []Entry
	if r.hasEntry(index, term) {
		rest = r.Log[index-r.SnapshotIndex:]
	}
	if r.mistake == rafts.SnapshotOffByOne && len(rest) > 0 {
		rest = rest[1:]
	}
	r.Log = slices.Clone(rest) // so that the deleted entries can be collected as garbage
	r.SnapshotIndex, r.SnapshotTerm, r.snapshot = index, term, snapshot
	r.save()
}

// save persists the term, vote, log and snapshot.
func (r *Raft) save() {
	saved := r.state
	if r.mistake == rafts.VoteNotSaved {
		saved.Vote = noVote
	}
	if r.mistake == rafts.TermNotSaved {
		saved.Term = 0
	}
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(saved); err != nil {
		panic(err)
	}
	r.node.SaveSnapshot(data.Bytes(), r.snapshot)
}

// load restores the persisted state and snapshot, if there are any.
func (r *Raft) load() {
	saved, snapshot := r.node.Saved()
	if saved == nil {
		return
	}
	if r.mistake != rafts.VoteForZeroLost {
		r.state = state{} // gob omits zero values, so a vote for member 0 would not overwrite noVote
	}
	if err := gob.NewDecoder(bytes.NewReader(saved)).Decode(&r.state); err != nil {
		panic(err)
	}
	r.snapshot = snapshot
}

// peers returns the IDs of all other members.
func (r *Raft) peers() []int {
	var peers []int
	for id := range r.node.Members() {
		if id != r.node.ID() {
			peers = append(peers, id)
		}
	}
	return peers
}

func (r *Raft) lastIndex() int { return r.SnapshotIndex + len(r.Log) }

// termAt returns the term of the log entry at index, which must be at least SnapshotIndex.
func (r *Raft) termAt(index int) int {
	if index == r.SnapshotIndex {
		return r.SnapshotTerm
	}
	return r.Log[index-r.SnapshotIndex-1].Term
}

// hasEntry reports whether the log has an entry of term at index. Entries in the snapshot are committed, so they always
// match.
func (r *Raft) hasEntry(index, term int) bool {
	return index <= r.SnapshotIndex || index <= r.lastIndex() && r.termAt(index) == term
}
