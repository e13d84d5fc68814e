package session

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

// findResult is the result of a search for a mark.
type findResult uint8

const (
	// noMoreMarks means that there is no further mark of this kind.
	noMoreMarks findResult = iota
	// markReached means that the playhead is at the mark.
	markReached
	// budgetExhausted means that the command may not simulate any more events.
	budgetExhausted
)

// find moves the playhead by n marks of a kind. If the event budget runs out, the playhead stops early and the
// command can be repeated. If there are not enough marks, find returns an error.
func (s *Session) find(kind protocol.MarkKind, n int) error {
	n = max(-maxMarks, min(n, maxMarks))
	step, ok := s.markStepper(kind)
	if !ok {
		return fmt.Errorf("find: unknown kind of mark %q", describe.Truncate(string(kind), 40))
	}
	word := map[bool]string{true: "later", false: "earlier"}[n > 0]
	start := s.timeline.NumEvents()
	for range max(n, -n) {
		switch step(n > 0, max(0, maxEvents-(s.timeline.NumEvents()-start))) {
		case budgetExhausted:
			return nil
		case noMoreMarks:
			return fmt.Errorf("there is no %s %s", word, kind)
		case markReached:
		}
	}
	return nil
}

// markStepper returns the function that moves the playhead to the next or previous mark of a kind.
func (s *Session) markStepper(kind protocol.MarkKind) (func(forward bool, budget int64) findResult, bool) {
	if kind == protocol.MarkCaption {
		return s.stepToCaption, true
	}
	mark, ok := map[protocol.MarkKind]timeline.Mark{
		protocol.MarkElection: timeline.MarkElection,
		protocol.MarkCommit:   timeline.MarkCommit,
		protocol.MarkResponse: timeline.MarkResponse,
		protocol.MarkFault:    timeline.MarkFault,
	}[kind]
	return func(forward bool, budget int64) findResult {
		switch {
		case forward && s.timeline.Next(mark, s.timeLimit(), budget), !forward && s.timeline.Previous(mark):
			return markReached
		case forward && s.hasMoreEvents():
			return budgetExhausted
		}
		return noMoreMarks
	}, ok
}

// hasMoreEvents reports whether the run has more events.
func (s *Session) hasMoreEvents() bool {
	next, ok := s.timeline.World().NextStepTime()
	return ok && next <= s.timeLimit()
}

func (s *Session) stepToCaption(forward bool, budget int64) findResult {
	now := s.timeline.World().Now()
	marks := view.Marks(s.currentBranch().scenario)
	if !forward {
		slices.Reverse(marks)
	}
	for _, m := range marks {
		at := unit.Time(m.Time)
		if forward && at <= now || !forward && at >= now {
			continue
		}
		if s.timeline.Seek(at, budget); s.timeline.World().Now() == at {
			return markReached
		}
		return budgetExhausted
	}
	return noMoreMarks
}

// showViolation moves the playhead to the branch's first violation before its head.
func (s *Session) showViolation() error {
	at, ok := s.builder.FirstViolation()
	if !ok { // the head may not have been checked yet
		now := s.timeline.World().Now()
		s.timeline.Seek(s.timeline.Head(), maxEvents)
		if at, ok = s.builder.FirstViolation(); !ok {
			s.timeline.Seek(now, maxEvents)
			return errors.New("there is no violation in the run so far")
		}
	}
	s.timeline.Seek(at, maxEvents)
	return nil
}
