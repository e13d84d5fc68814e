package session

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// edit replaces the scenario with text. If only actions after the playhead differ, the past is kept, and a branch is
// forked if the user has rewound. Otherwise the run restarts and seeks back to the playhead's time.
func (s *Session) edit(text string) error {
	next, err := scenario.Parse(text)
	if err != nil {
		return err
	}
	s.result.end = next.Length()

	now := s.timeline.World().Now()
	br := s.currentBranch()
	before, schedule := br.scenario.Config().Schedule, next.Config().Schedule
	if !sameCluster(br.scenario, next) || !sameScheduleUntil(before, schedule, now) {
		if err := s.startRun(next); err != nil {
			return err
		}
		s.seek(now)
		return nil
	}

	// Only edits to scheduled actions affect the simulation; captions, expectations and the run's length don't.
	if !sameScheduleUntil(before, schedule, unit.MaxDuration) {
		if !s.atHead() {
			return s.fork(&branch{scenario: next, label: "edited"})
		}
		s.timeline.Reschedule(schedule)
	}

	// After an edit, the user's actions are ordinary lines of the scenario, and can't be undone.
	*br = branch{scenario: next, label: br.label}
	return nil
}

// sameCluster reports whether a and b have the same configuration, injected bug and goals, so that a simulation of a
// can continue with b's schedule.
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

// sameScheduleUntil reports whether a and b schedule the same actions at or before endTime.
func sameScheduleUntil(a, b []action.Scheduled, endTime unit.Time) bool {
	return slices.Equal(formatSchedule(a, endTime), formatSchedule(b, endTime))
}

// formatSchedule returns one line for each action in list at or before endTime, sorted by time.
func formatSchedule(list []action.Scheduled, endTime unit.Time) (words []string) {
	for _, x := range action.Sorted(list) {
		if x.At <= endTime {
			words = append(words, fmt.Sprint(x.At, " ", x.Action))
		}
	}
	return words
}

// injectBug restarts the run with the named bug, or without a bug if name is empty.
func (s *Session) injectBug(name string) error {
	next := s.currentBranch().scenario.WithoutBug()
	if name != "" {
		var err error
		if next, err = next.WithBug(name); err != nil {
			return err
		}
	}
	return s.startRun(next)
}
