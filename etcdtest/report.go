package etcdtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/etcdtest/inject"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// reportFailure shrinks a failure, and logs the shrunk run.
func (r *runner) reportFailure(failure *result) {
	shrunk, divergence := r.shrink(failure)
	x := shrunk.Smallest
	inRealTime := x.task.RealTime > 0
	if x.ending == hung && inRealTime && len(r.suite.Conclude().Tested) == 0 { // the program may just be slow
		x.Verdict = seedtest.Undecided
		x.Reason = "nothing was tested, because no seed has ended in time: " + x.Reason
	}

	text := x.FormatFailure(x.output, shrunk.String()+divergence)
	if x.scenario != "" {
		text += saveScenario(r.t, x.scenario, nil)
	}

	flags := []string{gotest.SeedFlag(x.Seed)}
	if len(x.Faults) < len(failure.Faults) {
		flags = append(flags, gotest.FaultsFlag(x.Selection()))
	}
	text += "To repeat it: " + gotest.Command(r.t.Name(), flags...) + "\n"
	if inRealTime {
		text += "In real time, that repeats the faults, but not the order of the program's requests.\n"
	}
	fmt.Fprint(r.t.Output(), text) //nolint:errcheck // a log
}

// saveScenario saves a run that was written with the given error, and says how to open it.
func saveScenario(t testing.TB, scenario string, err error) string {
	if err != nil {
		return fmt.Sprintf("The run can't be saved: %v\n", err)
	}
	return "To see it: castaway play " + gotest.SaveReport(t, ".scenario", []byte(scenario)) + "\n"
}

// shrink repeats a failed seed with fewer faults. If the same faults give different results in virtual time, divergence
// says where two such runs begin to differ.
func (r *runner) shrink(failure *result) (shrunk *seedtest.Shrunk[*result], divergence string) {
	if failure.task.RealTime > 0 {
		return r.shrinkInRealTime(failure), ""
	}

	rerun := task{Seed: failure.Seed}
	if failure.ending == hung {
		rerun.Timeout = maxBusyTime // saves time; only the result is run with the full limit
	}
	ctx, cancel := context.WithTimeout(context.Background(), inject.MaxShrinkTime)
	defer cancel()
	shrunk = seedtest.Shrinker[*result]{
		Rerun:    func(only seedtest.Selection) *result { return r.spawn(rerun, only) },
		Suspects: failure.Selection(), Workers: gotest.Workers(),
	}.Shrink(ctx, failure)

	repeat := func() *result { return r.spawn(task{Seed: failure.Seed, Save: true}, shrunk.Smallest.Selection()) }
	if shrunk.Smallest.ending == hung {
		shrunk.Smallest = repeat()
		if !shrunk.Smallest.FailsLike(&failure.Outcome) {
			shrunk = seedtest.Unshrunk(failure)
		}
	}
	if shrunk.IsFlaky() {
		return shrunk, describeDivergence(actionLines(shrunk.Smallest.scenario), actionLines(repeat().scenario))
	}
	return shrunk, ""
}

// shrinkInRealTime shrinks a failure for as long as reruns can end in time.
func (r *runner) shrinkInRealTime(failure *result) *seedtest.Shrunk[*result] {
	return seedtest.Shrinker[*result]{
		Rerun: func(only seedtest.Selection) *result {
			remaining := time.Until(r.realTimeEnd)
			if remaining < failure.elapsed {
				// A rerun would not end in time. The empty result is no failure, so the shrinker keeps the faults.
				return &result{}
			}
			return r.spawn(task{Seed: failure.Seed, RealTime: remaining}, only)
		},
		Suspects: failure.Selection(), Workers: realTimeWorkers(),
	}.Shrink(context.Background(), failure)
}

// describeDivergence describes the first line in which two runs differ. It returns "" if there is none.
func describeDivergence(a, b []string) string {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("The first difference:\n    %s\n    %s\n", a[i], b[i]) +
				"Does it depend on math/rand/v2, on the order of a map, or on that in which goroutines run?\n"
		}
	}
	return ""
}

// actionLines returns the lines of a scenario that schedule an action.
func actionLines(text string) []string {
	lines := strings.Split(text, "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return !strings.HasPrefix(line, "at ") })
}
