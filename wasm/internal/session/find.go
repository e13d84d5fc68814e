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

// findResult is the outcome of moving the playhead to the next or previous event of some kind, such as an election.
type findResult uint8

const (
	// noMoreMarks means that a search for an event, such as the next election, found no match.
	noMoreMarks findResult = iota
	// markReached means that a search for an event, such as the next election, moved playback to a match.
	markReached
	// budgetExhausted means that the search stopped at maxEvents, the simulation limit for one UI command.
	budgetExhausted
)

// find moves the playhead to the nth next event of the given kind, or backwards if n is negative. It stops early after
// simulating maxEvents events, and returns an error if there are too few matching events.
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

// markStepper returns a function that moves the playhead to the next or previous event of the given kind, such as an
// election. The function's budget argument limits the events simulated. The bool is false if kind is unknown.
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

// hasMoreEvents reports whether an event remains to be executed between the playhead and s.timeLimit.
func (s *Session) hasMoreEvents() bool {
	next, ok := s.timeline.World().NextStepTime()
	return ok && next <= s.timeLimit()
}

// stepToCaption moves the playhead to the scenario's next or previous caption or bookmark. It simulates at most
// eventBudget new events.
func (s *Session) stepToCaption(forward bool, eventBudget int64) findResult {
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
		s.timeline.Seek(at, eventBudget)
		if s.timeline.World().Now() == at {
			return markReached
		}
		return budgetExhausted
	}
	return noMoreMarks
}

// showViolation moves playback to the earliest property violation, such as a stale read, simulated in this branch so
// far.
func (s *Session) showViolation() error {
	at, ok := s.builder.FirstViolation()
	if !ok { // events after the playhead may not have been checked yet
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
