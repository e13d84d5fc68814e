// Package practical is a correct Raft with common extensions of the paper. rafttest must not report any of them:
//
//   - Elections start with a pre-vote, and members ignore candidates while their leader is alive.
//   - A leader begins its term with an entry without a command, and sends entries before they are on its own disk.
//   - The disk is slow. Members keep working during a write, and reply when it completes.
//   - Requests are repeated unchanged until a reply comes, however late.
//   - The log begins at 0, and the state machine at 1.
package practical

import (
	"bytes"
	"encoding/gob"
	"math/rand"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/rafttest"
)

const (
	heartbeatInterval  = 50 * time.Millisecond
	minElectionTimeout = 200 * time.Millisecond
	maxElectionTimeout = 400 * time.Millisecond
	diskTime           = 3 * time.Millisecond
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

// Entry is an entry of the log. The first one of each term has no command.
type Entry struct {
	Term    int
	Command any
}

// persistent is the Raft state that is written to disk and survives a crash.
type persistent struct {
	Term, Vote int
	Log        []Entry
}

// Raft is one member of a cluster, with pre-vote and asynchronous disk writes.
type Raft struct {
	node *rafttest.Node

	mu sync.Mutex // guards the fields below
	persistent
	// changes counts the updates of the persistent state.
	changes int
	// written counts the updates of the persistent state that have reached the disk.
	written int
	role    role
	// lastLeaderContact is when the current leader's last request arrived.
	lastLeaderContact time.Time
	commit            int // the number of committed entries
	next, match       []int
	stopped           bool
	// wake is signaled when a disk write finishes, the commit index advances, or the member stops.
	wake *sync.Cond
}

// Start starts a member.
func Start(node *rafttest.Node) rafttest.Raft {
	r := &Raft{node: node, persistent: persistent{Vote: noVote}}
	r.wake = sync.NewCond(&r.mu)
	if saved, _ := node.Saved(); saved != nil {
		r.persistent = persistent{}
		if err := gob.NewDecoder(bytes.NewReader(saved)).Decode(&r.persistent); err != nil {
			panic(err)
		}
	}
	go r.writeLoop()
	go r.apply()
	go r.ticker()
	return r
}

// Propose appends a command to the log if this member leads. It does not wait for the disk.
func (r *Raft) Propose(command any) (index, term int, isLeader bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.role != leader {
		return 0, r.Term, false
	}
	r.Log = append(r.Log, Entry{r.Term, command})
	r.changes++
	r.wake.Broadcast()
	r.broadcast()
	return len(r.Log), r.Term, true
}

// State returns the member's current term, and whether it considers itself the leader.
func (r *Raft) State() (term int, isLeader bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.Term, r.role == leader
}

// Stop shuts the member down and makes its goroutines exit.
func (r *Raft) Stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	r.wake.Broadcast()
}

// withoutLock calls fn with r.mu released. The caller holds r.mu.
func (r *Raft) withoutLock(fn func()) {
	r.mu.Unlock()
	defer r.mu.Lock()
	fn()
}

// writeLoop writes the persistent state to disk whenever it changes. Changes made during a write are batched into the
// next write.
func (r *Raft) writeLoop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for !r.stopped {
		if r.written == r.changes {
			r.wake.Wait()
			continue
		}
		changes, term, length := r.changes, r.Term, len(r.Log)
		var data bytes.Buffer
		if err := gob.NewEncoder(&data).Encode(r.persistent); err != nil {
			panic(err)
		}
		r.withoutLock(func() {
			time.Sleep(diskTime)
			r.node.Save(data.Bytes())
		})
		r.written = changes
		if r.role == leader && r.Term == term {
			r.recordMatch(r.node.ID(), length)
		}
		r.wake.Broadcast()
	}
}

// sync blocks until all changes made so far to the term, vote and log have been written to disk.
func (r *Raft) sync() {
	r.wake.Broadcast()
	for now := r.changes; r.written < now && !r.stopped; {
		r.wake.Wait()
	}
}

// apply passes committed commands to the state machine.
func (r *Raft) apply() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for applied := 0; !r.stopped; {
		if applied == r.commit {
			r.wake.Wait()
			continue
		}
		command := r.Log[applied].Command
		applied++
		if command != nil {
			r.withoutLock(func() { r.node.Apply(applied, command) })
		}
	}
}

// becomeFollower steps down into the higher term, and clears the vote.
func (r *Raft) becomeFollower(term int) {
	r.Term, r.Vote, r.role = term, noVote, follower
	r.changes++
}

// termBefore returns the term of the entry at index-1, or 0 if index is 0.
func (r *Raft) termBefore(index int) int {
	if index == 0 {
		return 0
	}
	return r.Log[index-1].Term
}

// electionTimeout returns a new random election timeout.
func electionTimeout() time.Duration {
	return minElectionTimeout + time.Duration(rand.Int63n(int64(maxElectionTimeout-minElectionTimeout)))
}
