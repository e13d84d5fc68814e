package failure

import (
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/locks"
)

// raft has the shape of a student's Raft. Its methods make common mistakes with locks.
type raft struct {
	mu, logMu locks.Mutex
	state     locks.RWMutex
	term      int
	peers     []*ClientEnd
	applyCh   chan int
	votes     chan int
	dead      atomic.Bool
}

// ClientEnd imitates labrpc: a call arrives after a delay, and its handler takes the other member's lock.
type ClientEnd struct{ to *raft }

func (e *ClientEnd) Call() bool {
	time.Sleep(time.Millisecond)
	done := make(chan bool)
	go func() {
		e.to.RequestVote()
		done <- true
	}()
	return <-done
}

func newRafts() (a, b *raft) {
	a = &raft{applyCh: make(chan int), votes: make(chan int)}
	b = &raft{applyCh: make(chan int), votes: make(chan int)}
	a.peers, b.peers = []*ClientEnd{{b}}, []*ClientEnd{{a}}
	return a, b
}

func (rf *raft) RequestVote() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.term++
}

func (rf *raft) GetState() int {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.term
}

func (rf *raft) startElection() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.term++
	for _, peer := range rf.peers {
		if rf.sendRequestVote(peer) {
			rf.term++
		}
	}
}

func (rf *raft) sendRequestVote(peer *ClientEnd) bool {
	return peer.Call()
}

// carefulElection releases the lock during the call, in a function of its own.
func (rf *raft) carefulElection() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	rf.callUnlocked()
	rf.callUnlocked()
}

func (rf *raft) callUnlocked() {
	rf.mu.Unlock()
	rf.sendRequestVote(rf.peers[0])
	rf.mu.Lock()
}

func (rf *raft) applier() {
	rf.mu.Lock()
	for i := range 3 {
		if i > 5 {
			rf.mu.Unlock()
			return
		}
		rf.applyCh <- i
	}
	rf.mu.Unlock()
}

func (rf *raft) service() {
	for range rf.applyCh {
		rf.GetState()
	}
}

func (rf *raft) becomeLeader() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.GetState() == 0 {
		rf.term++
	}
}

func (rf *raft) ticker() {
	rf.mu.Lock()
	time.Sleep(time.Hour)
	rf.mu.Unlock()
}

func (rf *raft) countVotes() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	select {
	case <-rf.votes:
	case <-time.After(time.Hour):
	}
}

func (rf *raft) waitForAll() {
	var group sync.WaitGroup
	rf.state.Lock()
	group.Go(func() {
		rf.state.RLock()
		defer rf.state.RUnlock()
		rf.term++
	})
	group.Wait()
	rf.state.Unlock()
}

func (rf *raft) logThenState() {
	rf.logMu.Lock()
	defer rf.logMu.Unlock()
	time.Sleep(time.Millisecond)
	rf.mu.Lock()
	defer rf.mu.Unlock()
}

func (rf *raft) stateThenLog() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	time.Sleep(time.Millisecond)
	rf.logMu.Lock()
	defer rf.logMu.Unlock()
}

func (rf *raft) AppendEntries(term int) {
	rf.mu.Lock()
	if term < rf.term {
		return
	}
	rf.term = term
	rf.mu.Unlock()
}

func (rf *raft) busy() {
	for !rf.dead.Load() {
		for range 3 {
			rf.GetState()
		}
	}
}

// deadlockCase is a program that does not release a lock, with the expected finding.
type deadlockCase struct {
	name      string
	isCertain bool
	run       func(a, b *raft)
	// code is a part of the last line in the events.
	code string
}

var deadlockCases = []deadlockCase{
	{
		"RPC", false,
		func(a, b *raft) {
			go a.startElection()
			go b.startElection()
		},
		"return peer.Call()",
	},
	{
		"apply", false,
		func(a, _ *raft) {
			go a.service()
			go a.applier()
		},
		"rf.applyCh <- i",
	},
	{
		"twice", true,
		func(a, b *raft) {
			go a.becomeLeader()
			go b.startElection() // holds its lock too, and waits for the reply of a
		},
		"rf.mu.Lock()",
	},
	{
		"sleep", false,
		func(a, _ *raft) {
			go a.ticker()
			synctest.Wait()
			go a.GetState()
		},
		"time.Sleep(time.Hour)",
	},
	{
		"channel", false,
		func(a, _ *raft) {
			go a.countVotes()
			synctest.Wait()
			go a.GetState()
		},
		"select {",
	},
	{
		"group", false,
		func(a, _ *raft) { go a.waitForAll() },
		"group.Wait()",
	},
	{
		"order", true,
		func(a, _ *raft) {
			go a.logThenState()
			go a.stateThenLog()
		},
		"rf.",
	},
	{
		"not released", true,
		func(a, b *raft) {
			go a.AppendEntries(-1)
			synctest.Wait()
			go b.carefulElection()
		},
		"rf.mu.Lock()",
	},
	{
		"upgrade", true,
		func(a, _ *raft) {
			go func() {
				a.state.RLock()
				a.waitForAll()
			}()
		},
		"a.state.RLock()",
	},
}
