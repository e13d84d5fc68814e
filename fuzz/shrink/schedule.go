package shrink

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// shortenRun reduces the simulated duration of the case being shrunk, as far as the case still fails.
func (s *Shrinker) shortenRun() {
	at := roundUp(s.Outcome.At+1, ms) // just after the violation
	if at < s.Best.Length {
		s.trySameSeed(func(c *fuzz.Case) { truncateAt(c, at) })
	}

	// The history is checked only at the end of a run, so the violation may be much earlier.
	for step := s.Best.Length / 2; step >= 50*ms; step /= 2 {
		for s.Best.Length > step {
			if !s.trySameSeed(func(c *fuzz.Case) { truncateAt(c, (c.Length-step)/ms*ms) }) {
				break
			}
		}
	}
	s.roundEnd()
}

// roundEnd rounds up the simulated duration of the case being shrunk, for readability, if the case still fails.
func (s *Shrinker) roundEnd() {
	for _, granularity := range []unit.Time{unit.Second, 100 * ms, 10 * ms, ms} {
		at := roundUp(s.Best.Length, granularity)
		isNear := at-s.Best.Length < granularity/2
		if at == s.Best.Length || (isNear && s.trySameSeed(func(c *fuzz.Case) { c.Length = at })) {
			return
		}
	}
}

// truncateAt shortens the run of c to endTime, and removes the actions that are scheduled later.
func truncateAt(c *fuzz.Case, endTime unit.Time) {
	c.Length = endTime
	c.Config.Schedule = slices.DeleteFunc(c.Config.Schedule, func(x action.Scheduled) bool { return x.At > endTime })
}

// removeActions removes as many scheduled actions as it can from the case being shrunk, by delta debugging.
func (s *Shrinker) removeActions() {
	minimize.List(s.Best.Config.Schedule, func(list []action.Scheduled) bool {
		return s.tryWithSeeds(func(c *fuzz.Case) { c.Config.Schedule = slices.Clone(list) })
	})
}

// maxActionsForPairs is the maximum schedule length for removeActionPairs, which needs a quadratic number of runs.
const maxActionsForPairs = 30

// removeActionPairs removes pairs of actions that depend on each other, such as a partition and its heal.
func (s *Shrinker) removeActionPairs() {
	for i := 0; i < len(s.Best.Config.Schedule); i++ {
		// After a removal, i and k already index other actions, so k advances only after a failure.
		for k := i + 1; k < len(s.Best.Config.Schedule) && len(s.Best.Config.Schedule) <= maxActionsForPairs; {
			if !s.trySameSeed(func(c *fuzz.Case) {
				c.Config.Schedule = slices.Delete(c.Config.Schedule, k, k+1)
				c.Config.Schedule = slices.Delete(c.Config.Schedule, i, i+1)
			}) {
				k++
			}
		}
	}
}

// removeIdleTime tries to shorten the interval before each action, by moving that action and all later actions
// earlier.
func (s *Shrinker) removeIdleTime() {
	for i := range s.Best.Config.Schedule {
		idle := s.Best.Config.Schedule[i].At
		if i > 0 {
			idle -= s.Best.Config.Schedule[i-1].At
		}
		for _, by := range []unit.Time{idle, idle / 2, idle / 4} {
			if by >= 10*ms && s.tryWithSeeds(func(c *fuzz.Case) { moveEarlier(c, i, by) }) {
				break
			}
		}
	}
}

// moveEarlier subtracts delta from the times of action i and all later actions, and from c.Length.
func moveEarlier(c *fuzz.Case, i int, delta unit.Time) {
	for k := i; k < len(c.Config.Schedule); k++ {
		c.Config.Schedule[k].At -= delta
	}
	c.Length -= delta
}

// roundingUnits lists the granularities to which the shrinker tries to round times, coarsest first.
var roundingUnits = []unit.Time{
	unit.Second, 500 * ms, 100 * ms, 50 * ms, 10 * ms, 5 * ms, ms,
	100 * unit.Microsecond, 10 * unit.Microsecond, unit.Microsecond,
}

// roundTimes tries to round the time of each action, preserving the order of the schedule.
func (s *Shrinker) roundTimes() {
	for i := range s.Best.Config.Schedule {
		for _, granularity := range roundingUnits {
			at := s.Best.Config.Schedule[i].At
			down := at / granularity * granularity
			if down == at || s.moveTo(i, down) || s.moveTo(i, down+granularity) {
				break
			}
		}
	}
}

// moveTo tries to move action i to newTime, first alone and then shifting all later actions too. It keeps the move and
// returns true if the case still fails.
func (s *Shrinker) moveTo(i int, newTime unit.Time) bool {
	list := s.Best.Config.Schedule
	// The action may move earlier or later, but not before its predecessor.
	if i > 0 && newTime < list[i-1].At {
		return false
	}

	// Alone, it must also not pass its successor or the end of the run.
	keepsOrder := (i == len(list)-1 || newTime <= list[i+1].At) && newTime <= s.Best.Length
	if keepsOrder && s.trySameSeed(func(c *fuzz.Case) { c.Config.Schedule[i].At = newTime }) {
		return true
	}

	// For a later time, the difference is negative, and moveEarlier postpones the actions.
	return s.trySameSeed(func(c *fuzz.Case) { moveEarlier(c, i, list[i].At-newTime) })
}
