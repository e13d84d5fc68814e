package session

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

var timelineMarks = map[protocol.MarkKind]timeline.Mark{
	protocol.MarkElection: timeline.MarkElection,
	protocol.MarkCommit:   timeline.MarkCommit,
	protocol.MarkResponse: timeline.MarkResponse,
	protocol.MarkFault:    timeline.MarkFault,
}

// find moves the playhead to the next or the previous event of kind c.Mark, or returns an error if there is none. It
// looks no further than the end of the run. It sets s.seeking if it stops early, after simulating maxEvents events.
func (s *Session) find(c *protocol.Command) error {
	forward := c.Events > 0
	var found bool
	switch mark, known := timelineMarks[c.Mark]; {
	case c.Mark == protocol.MarkCaption:
		found = s.stepToCaption(forward)
	case !known:
		return fmt.Errorf("find: unknown kind of mark %q", display.Truncate(string(c.Mark), 40))
	case forward:
		found = s.findNext(mark, unit.Time(max(0, c.Time)))
	default:
		found = s.timeline.Previous(mark)
	}

	switch {
	case found || s.seeking:
		return nil
	case forward:
		return fmt.Errorf("there is no later %s before the end of the run", c.Mark)
	}
	return fmt.Errorf("there is no earlier %s", c.Mark)
}

// findNext seeks to the next event of category mark, and reports whether it found one. If the run has none, it returns
// to where the search began. searched is how far earlier commands of the same search have moved the playhead.
func (s *Session) findNext(mark timeline.Mark, searched unit.Time) bool {
	origin := max(0, s.timeline.World().Now()-searched)
	end := min(s.timeLimit(), max(s.timeline.Head(), s.currentBranch().scenario.Length()))
	if s.timeline.Next(mark, end, maxEvents) {
		return true
	}

	if s.seeking = s.hasEventBy(end); !s.seeking {
		s.timeline.Seek(origin, 1)
	}
	return false
}

// hasEventBy reports whether an event remains to be executed between the playhead and deadline.
func (s *Session) hasEventBy(deadline unit.Time) bool {
	return s.timeline.World().HasStepBy(deadline)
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
		if at := unit.Time(m.Time); (forward && at > now) || (!forward && at < now) {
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
