package rafttest

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

// pauseSchedule decides when goroutines of the code under test are delayed as they lock, save or apply. A scheduler, a
// disk or a state machine may do that at any time.
type pauseSchedule struct {
	// end is when all pauses end: just before the other faults, because Go fires simultaneous timers in random order.
	end time.Duration
	// turns is needed because the order of the goroutines decides which one pauses.
	turns virtual.Turns

	mu sync.Mutex
	// lines holds the lines that take a lock, in the order of their first use. Unlike a line number, that order does
	// not change when the user adds a print statement.
	lines []string
	// lineOf caches the line of each stack.
	lineOf map[locks.Stack]string
	// counts numbers the opportunities to pause, for each member and fault.
	counts map[[2]int]uint64
}

// beforeLock is called by a goroutine of n that is about to take a substituted mutex.
func (n *Node) beforeLock() {
	n.cluster.locked.Store(true)
	progress.Add(1) // a loop that locks is no stall: it gets to poll
	n.pause(faults.Pauses)
}

// poll lets time pass in a loop that does not wait, as if its goroutine got the CPU 50 times per election timeout.
func (n *Node) poll(at locks.Stack) {
	c := n.cluster
	if n.hasCrashed() {
		time.Sleep(time.Hour) // many loops ignore Kill
		return
	}

	c.polling.Add(at)
	c.lastPoll.Store(int64(c.now()))
	interval := time.Duration(cmp.Or(c.pollUnit.Load(), int64(minObservation))) / 50
	h := mix.Hash(c.now())
	h.String(failure.Function(at))
	time.Sleep(time.Duration((0.5 + fraction(h)) * float64(interval))) // loops must not wake in step
}

// pause may delay the calling goroutine of n, if the run has a fault with the given action.
func (n *Node) pause(action faults.Action) {
	c := n.cluster
	s := c.schedule.Load()
	// SlowDisk always qualifies, because the Persister of MIT's labs shows a save only by taking a lock.
	mayPause := func(f faults.Fault) bool { return f.Action == action || f.Action == faults.SlowDisk }
	if s == nil || !slices.ContainsFunc(c.plan.Faults, mayPause) {
		return
	}

	c.mu.Lock()
	running := n.raft != nil && !n.crashed
	c.mu.Unlock()
	if !running {
		return
	}

	s.turns.Await(goruntime.CurrentID()) // also after the faults, because the last pauses all end at once
	if c.now() >= s.end || n.hasCrashed() {
		return
	}
	fault, line, length := s.choose(n, action)
	// An old Persister saves state and snapshot separately. A pause would let a crash fall between the two.
	splitsSave := n.savesInTwoSteps && strings.Contains(line, "(*Persister).")
	if length <= 0 || splitsSave {
		return
	}

	code := n.inspector.callers()
	if len(code) == 0 {
		code = []string{line}
	}
	c.post(n.id, func() {
		if !slices.ContainsFunc(c.recorder.faults, func(f trace.Fault) bool { return f.Text == fault.Text }) {
			c.recorder.addFault(fault)
		}
		c.record(&trace.Event{Kind: trace.Paused, Member: n.id, Until: c.now() + length, Code: code})
	})
	time.Sleep(length)
	if !n.hasCrashed() {
		s.turns.Await(goruntime.CurrentID())
	}
}

// choose returns the pause, usually of length 0, of a goroutine of n that is about to take a lock (faults.Pauses) or to
// save (faults.SlowDisk), or has applied an entry (faults.SlowApply). It also returns the fault to record, and the
// source line at which the goroutine pauses.
func (s *pauseSchedule) choose(n *Node, action faults.Action) (fault trace.Fault, line string, length time.Duration) {
	c := n.cluster
	stack := locks.Callers() // this is expensive
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.lineOf[stack] == "" {
		s.lineOf[stack] = failure.CallingLine(stack)
	}
	line = s.lineOf[stack]
	if _, method, ok := strings.Cut(line, "(*Persister)."); ok { // the disk of MIT's labs takes a lock to save
		if !strings.HasPrefix(method, "Save") {
			return fault, line, 0
		}
		action = faults.SlowDisk
	}

	fault = trace.Fault{From: c.now(), To: s.end}
	group := 0
	longest := c.electionTimeout() / 4 // short, as the member usually holds its lock
	switch action {
	case faults.SlowDisk:
		fault.Text = "saving is sometimes slow"
	case faults.SlowApply:
		fault.Text = "state machines are sometimes slow"
		line = "the state machine"
	default:
		fault.Text = "goroutines sometimes pause at " + line
		if !slices.Contains(s.lines, line) {
			s.lines = append(s.lines, line)
		}
		group = slices.Index(s.lines, line) % faults.LockGroups
		longest = 2 * c.electionTimeout()
	}

	// The Strength of a Pauses fault is the group of lines that it affects. For the other two actions, it is 0.
	for _, f := range c.plan.Faults {
		if f.Action == action && int(f.Strength) == group {
			fault.Number = f.Number
			return fault, line, min(s.nextLength(n, f.Number, longest), s.end-c.now())
		}
	}
	return fault, line, 0
}

// nextLength returns the random length of the next pause that a fault causes at n. The caller holds s.mu.
func (s *pauseSchedule) nextLength(n *Node, fault int, longest time.Duration) time.Duration {
	key := [2]int{n.id, fault}
	s.counts[key]++
	h := mix.Hash(n.cluster.seed)
	h.Word(uint64(n.id)<<48 | uint64(fault)<<32 | s.counts[key])

	// A quarter of the calls pause: most of them briefly, and some for long enough that an election fits in.
	x := max(0, 4*fraction(h)-3) // 0, or uniform in [0, 1)
	return time.Duration(x * x * float64(longest))
}

// recordLockWaits records who waits for a mutex that a running member has not released for seconds. isCertain is true
// for a deadlock.
func (c *cluster) recordLockWaits() (events []*trace.Event, isCertain bool) {
	waits := slices.DeleteFunc(locks.Stuck(5*time.Second), func(w locks.Wait) bool {
		n := c.node(w.Waiter.Member.ID)
		return n == nil || n.goroutines != w.Waiter.Member
	})
	if len(waits) == 0 {
		return nil, false
	}

	all, _ := goruntime.Goroutines() // Deadlock can do without
	events, isCertain = failure.Deadlock(all, waits)
	for _, e := range events {
		c.record(e)
	}
	return events, isCertain
}
