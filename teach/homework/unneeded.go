package homework

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// maxDelay is how much later a goal may be reached without an action for that action to count as unneeded.
const maxDelay = 2 * unit.Second

// unneededActions removes the student's actions from run one by one, from the last to the first, wherever the goals
// that were reached are reached without it. It returns the removed lines, and stops once it knows if they exceed
// MaxUnneeded.
func unneededActions(task, run *scenario.Scenario, reached []scenario.GoalResult) []string {
	until := unit.Time(0)
	for _, g := range reached {
		if g.Reached {
			until = max(until, g.At+maxDelay)
		}
	}

	var unneeded []string
	schedule := run.Config().Schedule
	budget := maxTrialSteps

	// given counts the task's own actions, which are never removed.
	given := map[string]int{}
	setup := task.Config()
	for _, a := range setup.Schedule {
		given[scenario.FormatScheduled(&setup.Network, a)]++
	}

	untried := len(schedule) - len(setup.Schedule)
	// Continue while the limit is not exceeded, but the untried actions could still exceed it.
	for i := len(schedule) - 1; len(unneeded)+untried > MaxUnneeded && len(unneeded) <= MaxUnneeded; i-- {
		config := run.Config()
		line := scenario.FormatScheduled(&config.Network, schedule[i])
		if given[line] > 0 {
			given[line]--
			continue
		}

		untried--
		config.Schedule = slices.Delete(slices.Clone(schedule), i, i+1)
		w, err := raftsim.New(config)
		if err != nil { // a later action needs the member that this one adds
			continue
		}

		run.TrackGoals(w)
		for w.HasStepBy(until) && budget > 0 {
			w.Step()
			budget--
		}
		// A run that is too long to examine gets no benefit of the doubt.
		if budget == 0 || slices.EqualFunc(reached, run.GoalsAt(w), isStillReached) {
			unneeded = append(unneeded, line)
			schedule = config.Schedule
		}
	}
	return unneeded
}

func isStillReached(before, after scenario.GoalResult) bool { return after.Reached || !before.Reached }
