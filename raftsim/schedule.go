package raftsim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/raftsim/action"
)

// Reschedule replaces the schedule. The new one must start with the actions that are already
// done, in order of time.
func (w *World) Reschedule(schedule []action.Scheduled) {
	schedule = slices.Clone(schedule)
	slices.SortStableFunc(schedule, func(a, b action.Scheduled) int { return cmp.Compare(a.At, b.At) })
	w.ShareSchedule(schedule)
	w.ownsSchedule = true
}

// ShareSchedule replaces the schedule by one that is in order, and that other worlds may have too.
func (w *World) ShareSchedule(schedule []action.Scheduled) {
	w.config.Schedule, w.ownsSchedule = schedule, false
	w.awaitAction()
	w.skipStale()
}

// Schedule adds a future action to the schedule, after existing ones of the same time. As with Do,
// Config then contains it.
func (w *World) Schedule(s action.Scheduled) error {
	if s.Action == nil || s.At <= w.now {
		return errors.New("raftsim: an action can be planned only for the future")
	}
	if w.violation != nil {
		return ErrRunEnded
	}
	if err := w.allows(s.Action); err != nil {
		return fmt.Errorf("raftsim: %w", err)
	}
	if !w.ownsSchedule {
		w.config.Schedule, w.ownsSchedule = slices.Clone(w.config.Schedule), true
	}
	rest := w.config.Schedule[w.acted:]
	later := sort.Search(len(rest), func(i int) bool { return rest[i].At > s.At })
	w.config.Schedule = slices.Insert(w.config.Schedule, w.acted+later, s)
	w.awaitAction()
	w.skipStale()
	return nil
}

// allows returns an error if an action is not valid.
func (w *World) allows(a action.Action) error {
	c := w.config
	if _, ok := action.Innermost(a).(action.Reconfigure); ok {
		c.Schedule = append(slices.Clip(c.Schedule), action.Scheduled{Action: a}) // the change may name new members
	}
	return action.Validate(c.Scope(), a)
}

// awaitAction sets the timer of the schedule to the next action.
func (w *World) awaitAction() {
	if w.acted == len(w.config.Schedule) {
		w.actionTimer.due = never
		return
	}
	w.set(&w.actionTimer, w.config.Schedule[w.acted].At, scheduledEvent{kind: doAction})
}

// takeAction carries out the next action of the schedule.
func (w *World) takeAction() {
	a := w.config.Schedule[w.acted].Action
	w.acted++
	w.actionTimer = stopped
	w.awaitAction()
	w.act(a)
}

// ActionsDone returns how many actions of the schedule have been executed or skipped.
func (w *World) ActionsDone() int { return w.acted }
