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

var timelineMarks = map[protocol.MarkKind]timeline.Mark{
	protocol.MarkElection: timeline.MarkElection,
	protocol.MarkCommit:   timeline.MarkCommit,
	protocol.MarkResponse: timeline.MarkResponse,
	protocol.MarkFault:    timeline.MarkFault,
}

// find moves the playhead to the next or the previous event of the given kind. It stops early after simulating
// maxEvents events, and returns an error if there is no such event.
func (s *Session) find(kind protocol.MarkKind, forward bool) error {
	var mayExist bool
	switch mark, known := timelineMarks[kind]; {
	case kind == protocol.MarkCaption:
		mayExist = s.stepToCaption(forward)
	case !known:
		return fmt.Errorf("find: unknown kind of mark %q", describe.Truncate(string(kind), 40))
	case forward:
		mayExist = s.timeline.Next(mark, s.timeLimit(), maxEvents) || s.hasEventBy(s.timeLimit())
	default:
		mayExist = s.timeline.Previous(mark)
	}

	switch {
	case mayExist:
		return nil
	case forward:
		return fmt.Errorf("there is no later %s", kind)
	}
	return fmt.Errorf("there is no earlier %s", kind)
}

// hasEventBy reports whether an event remains to be executed between the playhead and deadline.
func (s *Session) hasEventBy(deadline unit.Time) bool {
	next, ok := s.timeline.World().NextStepTime()
	return ok && next <= deadline
}

// stepToCaption moves the playhead towards the scenario's next or previous caption or bookmark, and reports whether
// there is one.
func (s *Session) stepToCaption(forward bool) bool {
	now := s.timeline.World().Now()
	marks := view.Marks(s.currentBranch().scenario)
	if !forward {
		slices.Reverse(marks)
	}

	for _, m := range marks {
		if at := unit.Time(m.Time); forward && at > now || !forward && at < now {
			s.timeline.Seek(at, maxEvents)
			return true
		}
	}
	return false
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
