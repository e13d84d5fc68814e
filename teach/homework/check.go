// Package homework decides which goals of a task a student's run has earned. `castaway grade` and the playground both
// call [Check], so they agree.
//
// This package is not a supported API, and may change in any release.
//
// A task is a scenario with goals, and a submission is that scenario with more actions. Reaching a goal is not always
// enough. Any cluster violates a property if it is given a millisecond to recover, or if all its disks are wiped. So a
// goal about a violation is earned only if the injected bug is to blame: the same actions must do no harm without it.
// And a long enough series of random faults contains the solution of most tasks, so a run earns nothing if many of its
// actions make no difference.
package homework

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Limits on a submission. None of them depends on the machine, so neither does a grade.
const (
	// MaxUnneeded is how many actions may make no difference to the goals. It allows for some trial and error.
	MaxUnneeded = 8
	// MaxBytes limits the text of the scenario.
	MaxBytes = 64 << 10

	maxActions = 50
	maxLength  = 10 * 60 * unit.Second
	// maxSteps limits the events of a run, and maxTrialSteps those of all replays that look for unneeded actions.
	maxSteps      = 1_000_000
	maxTrialSteps = 5_000_000
	// minSettleTime is the least time to recover that makes a violation of Liveness meaningful.
	minSettleTime = 5 * unit.Second
)

// Result is the grade of one run.
type Result struct {
	// Earned says for each goal of the task whether it counts.
	Earned []bool
	// Reason says why the run was rejected, or why the first goal that is not earned does not count. It is "" if and
	// only if all goals are earned.
	Reason string
	// Hash is the fingerprint of the run, or 0 if the run was rejected.
	Hash uint64
}

// Check replays run, and returns which goals of task it earns. If afterStep is not nil, it is called after every step
// of the replay.
func Check(task, run *scenario.Scenario, afterStep func(*raftsim.World)) Result {
	goals := task.Goals()
	r := Result{Earned: make([]bool, len(goals))}
	if r.Reason = cmp.Or(exceededLimit(task, run), mismatch(task, run)); r.Reason != "" {
		return r
	}

	w, err := replay(run, afterStep)
	if err != nil {
		r.Reason = err.Error()
		return r
	}
	r.Hash = w.Hash()

	results := run.GoalsAt(w)
	for i, result := range results {
		reason := "not reached: " + goals[i].Text + " (exactly: " + goals[i].Steps() + ")"
		if result.Reached && result.At > task.Length() && isReachedByWaiting(task, run.Length(), i) {
			reason = "the goal is reached just by waiting: reach it within " + task.Length().String()
		} else if result.Reached {
			reason = objection(run, w, i)
		}
		r.Earned[i] = reason == ""
		r.Reason = cmp.Or(r.Reason, reason)
	}

	if !slices.Contains(r.Earned, true) {
		return r
	}
	if unneeded := unneededActions(task, run, results); len(unneeded) > MaxUnneeded {
		clear(r.Earned)
		r.Reason = fmt.Sprintf(
			"more than %d of the run's actions make no difference, such as %q: keep only those that matter",
			MaxUnneeded, unneeded[0])
	}
	return r
}

// isReachedByWaiting reports whether task reaches a goal by itself, if it is extended to length.
func isReachedByWaiting(task *scenario.Scenario, length unit.Time, goal int) bool {
	w, err := replay(task, nil)
	if err != nil {
		// A goal that can't be checked is not earned.
		return true
	}
	w.RunWhile(func(w *raftsim.World) bool { return w.Steps() < maxSteps }, length-w.Now())
	return task.GoalsAt(w)[goal].Reached
}

// exceededLimit says which limit on its size run exceeds, or returns "".
func exceededLimit(task, run *scenario.Scenario) string {
	actions := len(run.Config().Schedule) - len(task.Config().Schedule)
	switch {
	case len(run.String()) > MaxBytes:
		return fmt.Sprintf("the scenario is longer than %d bytes", MaxBytes)
	case actions > maxActions:
		return fmt.Sprintf("the run adds %d actions, but at most %d are allowed", actions, maxActions)
	case run.Length() > maxLength:
		return fmt.Sprintf("the run lasts %v, but at most %v are allowed", run.Length(), maxLength)
	}
	return ""
}

// replay simulates sc to its end, or to its first violation, and tracks its goals.
func replay(sc *scenario.Scenario, afterStep func(*raftsim.World)) (*raftsim.World, error) {
	w, err := raftsim.New(sc.Config())
	if err != nil {
		return nil, err
	}
	sc.TrackGoals(w)

	for w.HasStepBy(sc.Length()) {
		if w.Steps() >= maxSteps {
			return nil, fmt.Errorf("the run has more than %d events", maxSteps)
		}
		w.Step()
		if afterStep != nil {
			afterStep(w)
		}
	}
	return w, nil
}

// objection says why the goal with the given index does not count, although w, the replay of run, has reached it. It
// returns "" if the goal counts.
func objection(run *scenario.Scenario, w *raftsim.World, goal int) string {
	g := run.Goals()[goal]
	needsViolation := g.Requires("violated") || g.Requires("property-violated")
	if v := w.Violation(); needsViolation && v != nil && v.Property == property.Liveness {
		// The student chooses the deadline, and could put it between the recovery times with and without the bug.
		if !g.Requires("violated " + v.Property) {
			return "the cluster only missed a recovery deadline: make it violate a safety property"
		}
		if slices.ContainsFunc(run.Config().Schedule, isShortSettle) {
			return "settle must give the cluster at least " + minSettleTime.String() + " to recover"
		}
	}

	// Only a goal about harm from an injected bug needs a control run without that bug.
	if run.Bug() == "" || (!needsViolation && !g.Requires("lost") && !g.Requires("op-lost")) {
		return ""
	}
	if excuses := w.Excuses(); len(excuses) > 0 && (w.Violation() == nil || w.Violation().Excuse != "") {
		return "the run has a fault that no cluster survives: " + excuses[0].Fault
	}

	control := run.WithoutBug()
	correct, err := replay(control, nil)
	switch {
	case err != nil:
		return "without the bug, " + err.Error()
	case correct.Violation() != nil || control.GoalsAt(correct)[goal].Reached:
		return "the same actions also violate a property without the bug"
	}
	return ""
}

func isShortSettle(s action.Scheduled) bool {
	settle, ok := action.Innermost(s.Action).(action.Settle)
	return ok && settle.Within < minSettleTime
}
