package session

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// edit replaces the text of the run. If only the part after the playhead differs, edit starts a
// branch, or continues the current one if the playhead is at its head. Otherwise the run starts
// again, and continues towards the playhead as far as one command can simulate.
func (s *Session) edit(text string) error {
	next, err := scenario.Parse(text)
	if err != nil {
		return err
	}
	now, br := s.timeline.World().Now(), s.currentBranch()
	before, schedule := br.scenario.Config().Schedule, next.Config().Schedule
	if !sameCluster(br.scenario, next) || !sameScheduleUntil(before, schedule, now) {
		if err := s.startRun(next); err != nil {
			return err
		}
		s.seek(now)
		return nil
	}
	// If the schedules are equal, only captions, expectations, comments or the length differ.
	if !sameScheduleUntil(before, schedule, unit.MaxDuration) {
		if !s.atHead() {
			return s.fork(&branch{scenario: next, label: "edited"})
		}
		s.timeline.Reschedule(schedule)
	}
	br.scenario = next
	br.clearUndoHistory()
	return nil
}

// clearUndoHistory is called after an edit, when the user's actions have become an ordinary part of the text.
func (br *branch) clearUndoHistory() {
	br.actions, br.undone, br.numInherited, br.forkedByAction = nil, nil, 0, false
}

// sameCluster reports whether two scenarios differ only in their schedules and texts. Their goals
// must be the same, because the world keeps track of them.
func sameCluster(a, b *scenario.Scenario) bool {
	words := func(s *scenario.Scenario) string {
		c := s.Config()
		c.Schedule = nil
		words := scenario.Describe(&c, 0, s.Bug())
		for _, g := range s.Goals() {
			words += g.String() + "\n"
		}
		return words
	}
	return words(a) == words(b)
}

// sameScheduleUntil reports whether two schedules are equal up to a time.
func sameScheduleUntil(a, b []action.Scheduled, now unit.Time) bool {
	return slices.Equal(formatSchedule(a, now), formatSchedule(b, now))
}

func formatSchedule(list []action.Scheduled, until unit.Time) []string {
	var words []string
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b action.Scheduled) int { return cmp.Compare(a.At, b.At) })
	for _, x := range list {
		if x.At <= until {
			words = append(words, x.At.String()+" "+fmt.Sprint(x.Action))
		}
	}
	return words
}

// plantBug restarts the run with the named bug, or without a bug if name is empty.
func (s *Session) plantBug(name string) error {
	next := s.currentBranch().scenario.WithoutBug()
	if name != "" {
		var err error
		if next, err = next.WithBug(name); err != nil {
			return err
		}
	}
	return s.startRun(next)
}
