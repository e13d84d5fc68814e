// Package pauses decides when goroutines of the code under test are delayed as they lock, save or apply. A scheduler,
// a disk or a state machine may do that at any time.
package pauses

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Schedule chooses the pauses of one run. Choose is safe for concurrent use.
type Schedule struct {
	Seed   uint64
	Faults []faults.Fault
	// Timeout is the election timeout, and End is when all faults end.
	Timeout, End time.Duration

	mu sync.Mutex
	// lines holds the lines that take a lock, in the order of their first use. Unlike a line number, that order does
	// not change when the user adds a print statement.
	lines []string
	// lineOf caches the line of each stack.
	lineOf map[locks.Stack]string
	// counts numbers the opportunities to pause, for each member and fault.
	counts map[[2]int]uint64
}

// Pause is one delay of a goroutine, caused by Fault.
type Pause struct {
	Fault trace.Fault
	Line  string
	For   time.Duration
}

// Choose returns the pause, usually of length 0, of a goroutine of member that is about to take a lock (faults.Pauses)
// or to save (faults.SlowDisk), or has applied an entry (faults.SlowApply).
func (s *Schedule) Choose(now time.Duration, member int, action faults.Action) Pause {
	mayPause := func(f faults.Fault) bool { return f.Action == action || f.Action == faults.SlowDisk }
	if !slices.ContainsFunc(s.Faults, mayPause) {
		return Pause{}
	}
	stack := locks.Callers() // this is expensive
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counts == nil {
		s.counts, s.lineOf = map[[2]int]uint64{}, map[locks.Stack]string{}
	}
	if s.lineOf[stack] == "" {
		s.lineOf[stack] = failure.CallingLine(stack)
	}
	line := s.lineOf[stack]
	if _, method, ok := strings.Cut(line, "(*Persister)."); ok { // the disk of MIT's labs takes a lock to save
		if !strings.HasPrefix(method, "Save") {
			return Pause{}
		}
		action = faults.SlowDisk
	}
	group, longest, text := 0, s.Timeout/4, "saving is sometimes slow" // short, as the member usually holds its lock
	if action == faults.SlowApply {
		line, text = "the state machine", "state machines are sometimes slow"
	}
	if action == faults.Pauses {
		if !slices.Contains(s.lines, line) {
			s.lines = append(s.lines, line)
		}
		group, longest = slices.Index(s.lines, line)%faults.LockGroups, 2*s.Timeout
		text = "goroutines sometimes pause at " + line
	}
	for _, f := range s.Faults {
		key := [2]int{member, f.Number}
		if f.Action == action && int(f.Strength) == group {
			s.counts[key]++
			h := mix.Hash(s.Seed)
			h.Word(uint64(member)<<48 | uint64(f.Number)<<32 | s.counts[key]) //nolint:gosec // small and not negative
			// A quarter of the calls pause: most of them briefly, and some for long enough that an election fits in.
			x := max(0, float64(h.Sum()>>11)/(1<<51)-3)
			length := min(time.Duration(x*x*float64(longest)), s.End-now)
			return Pause{trace.Fault{Number: f.Number, From: now, To: s.End, Text: text}, line, length}
		}
	}
	return Pause{}
}
