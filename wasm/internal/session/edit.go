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
	now, p := s.timeline.World().Now(), s.current()
	before, schedule := p.scenario.Config().Schedule, next.Config().Schedule
	if !sameCluster(p.scenario, next) || !sameUntil(before, schedule, now) {
		if err := s.begin(next); err != nil {
			return err
		}
		s.seek(now)
		return nil
	}
	if !sameUntil(before, schedule, scenario.MaxRun) { // otherwise only captions, expectations, comments or the length differ
		if !s.atHead() {
			return s.fork(&path{scenario: next, judge: newJudge(next), label: "edited"})
		}
		s.timeline.Reschedule(schedule)
	}
	p.scenario = next
	p.judge.endsWith(next)
	p.ownAll()
	return nil
}

// ownAll discards the history for undo, because the text now contains the actions.
func (p *path) ownAll() { p.acts, p.undone, p.own, p.byAct = nil, nil, 0, false }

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

// sameUntil reports whether two schedules are equal up to a time.
func sameUntil(a, b []action.Scheduled, now unit.Time) bool {
	return slices.Equal(scheduleWords(a, now), scheduleWords(b, now))
}

func scheduleWords(list []action.Scheduled, until unit.Time) []string {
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

// plant replaces a rule by that of a bug, or removes the bug, and restarts the run.
func (s *Session) plant(name string) error {
	next := s.current().scenario.WithoutBug()
	if name != "" {
		var err error
		if next, err = next.WithBug(name); err != nil {
			return err
		}
	}
	return s.begin(next)
}
