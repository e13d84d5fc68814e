package etcdtest

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

// reportFailure shrinks r.failure, and logs the shrunk run.
func (r *runner) reportFailure() {
	x, note := r.shrink(r.failure)
	var text strings.Builder
	switch {
	case x.outcome == castawayBug, x.outcome == unstarted:
		fmt.Fprintf(&text, "Seed %d says nothing about the program:\n", x.Seed)
	case x.outcome == hung && x.RealTime > 0 && len(r.withOutcome(passed)) == 0:
		fmt.Fprintf(&text, "Nothing was tested, because no seed has ended in time. With seed %d:\n", x.Seed)
	default:
		fmt.Fprintf(&text, "The program fails with seed %d:\n", x.Seed)
	}
	details := x.output
	if x.text != "" {
		details += x.text + "\n"
	}
	text.WriteString(indentLines(details) + note + formatEvents(x.narrative))
	if x.scenario != "" {
		text.WriteString(saveScenario(r.t, x.scenario, nil))
	}
	flags := []string{seedtest.SeedFlag(x.Seed)}
	if x != r.failure {
		flags = append(flags, seedtest.FaultsFlag(numbers(x.faults)))
	}
	fmt.Fprintf(&text, "To repeat it: %s\n", seedtest.Command(r.t.Name(), flags...))
	if x.RealTime > 0 {
		text.WriteString("In real time, that repeats the faults, but not the order of the program's requests.\n")
	}
	fmt.Fprint(r.t.Output(), text.String()) //nolint:errcheck // a log
}

func indentLines(text string) string {
	var indented strings.Builder
	for line := range strings.Lines(text) {
		indented.WriteString("    " + line)
	}
	return indented.String()
}

func formatEvents(narrative string) string {
	if narrative == "" {
		return ""
	}
	return "What happened:\n" + narrative
}

// saveScenario saves a run that was written with the given error, and says how to open it.
func saveScenario(t testing.TB, scenario string, err error) string {
	if err != nil {
		return fmt.Sprintf("The run can't be saved: %v\n", err)
	}
	return "To see it: castaway play " + seedtest.SaveReport(t, ".scenario", []byte(scenario)) + "\n"
}

// numbers returns the numbers of some faults. The result is not nil.
func numbers(list []faults.Fault) []int {
	numbers := []int{}
	for _, f := range list {
		numbers = append(numbers, f.Number)
	}
	return numbers
}

// maxShrinkTime limits the real time for shrinking a failure in virtual time.
const maxShrinkTime = time.Minute

// shrink repeats a failed seed with fewer faults. It returns the run with the fewest that fails in the same way, and
// some lines about them.
func (r *runner) shrink(original *result) (best *result, note string) {
	best, end, workers := original, time.Now().Add(maxShrinkTime), runtime.GOMAXPROCS(0)
	t := task{Seed: original.Seed, RealTime: original.RealTime}
	if original.RealTime > 0 {
		end, workers = r.realTimeEnd.Add(-original.elapsed), realTimeWorkers()
	} else if original.outcome == hung {
		t.Timeout = maxBusyTime // saves time; only the result is run with the full limit
	}
	// try runs each list of faults, if there is time. It keeps the first run that fails in the same way.
	try := func(lists ...[]faults.Fault) (found bool) {
		for chunk := range slices.Chunk(lists, workers) {
			if time.Now().After(end) || best.outcome != original.outcome {
				break
			}
			for _, x := range r.rerun(t, chunk) {
				if x.failsLike(original) || x.outcome == castawayBug {
					best = x
					return true
				}
			}
		}
		return false
	}
	// Usually no fault or one suffices, and those runs don't depend on each other.
	candidates := slices.Insert(slices.Collect(slices.Chunk(original.faults, 1)), 0, nil)
	if len(original.faults) > 0 && !try(candidates...) && original.RealTime == 0 {
		again := r.spawn(task{Seed: t.Seed, Timeout: t.Timeout, Save: true}, numbers(original.faults))
		if again.outcome != original.outcome {
			return original, "The failure does not repeat, so the program is not deterministic.\n" +
				describeDivergence(original.scenario, again.scenario)
		}
		minimize.List(original.faults, func(list []faults.Fault) bool { return len(list) > 1 && try(list) })
	}
	if best.Timeout > 0 {
		if best = r.spawn(task{Seed: t.Seed}, numbers(best.faults)); !best.failsLike(original) {
			best = original
		}
	}
	switch {
	case len(best.faults) == 0:
		return best, "It fails without any fault.\n"
	case len(best.faults) == len(original.faults):
		note = "The faults:\n"
	default:
		note = fmt.Sprintf("Of %d faults, these suffice:\n", len(original.faults))
	}
	for _, f := range best.faults {
		note += fmt.Sprintf("    %s: %v\n", f.Kind, f)
	}
	return best, note
}

// rerun repeats a seed once for each list of faults, in parallel.
func (r *runner) rerun(t task, lists [][]faults.Fault) []*result {
	if t.RealTime > 0 {
		t.RealTime = max(time.Until(r.realTimeEnd), time.Second)
	}
	results := make([]*result, len(lists))
	var workers sync.WaitGroup
	for i, list := range lists {
		workers.Go(func() { results[i] = r.spawn(t, numbers(list)) })
	}
	workers.Wait()
	return results
}

// describeDivergence describes the first action in which two scenarios differ.
func describeDivergence(first, second string) string {
	a, b := actionLines(first), actionLines(second)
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

// summarize logs what the seeds have tested, and fails the test if that is nothing.
func (r *runner) summarize() {
	r.t.Helper()
	if r.t.Failed() || len(r.results) == 0 { // -run can exclude all seeds
		return
	}
	if text, err := r.conclude(); err != nil {
		r.t.Errorf("etcdtest: %v", err)
	} else {
		r.t.Log("etcdtest: " + text)
	}
}

// conclude describes the seeds, none of which has failed. It returns an error if they have tested nothing.
func (r *runner) conclude() (string, error) {
	tested, stalls := r.withOutcome(passed), r.withOutcome(stalled)
	inRealTime := func(x *result) bool { return x.RealTime > 0 }
	var fired []string
	for _, x := range tested {
		fired = append(fired, x.had.Chosen.Fired...)
	}
	hadChosenFaults := func(x *result) bool { return x.had.Chosen.Missed(fired...) == "" }
	missed := slices.DeleteFunc(slices.Clone(tested), func(x *result) bool {
		return !x.had.EndedEarly && x.had.Chosen.Missed() == ""
	})
	switch {
	case len(stalls) > 0 && !slices.ContainsFunc(tested, inRealTime): // the stall may be where the bug is
		return "", fmt.Errorf("nothing was tested in the seeds that need real time: "+
			"raise -timeout or -castaway.realtime. In seed %d, %s", stalls[0].Seed, stalls[0].text)
	case len(tested) == 0:
		return "", errors.New("nothing was tested: each seed was skipped, or no client sent a request to its cluster")
	case !slices.ContainsFunc(tested, hadChosenFaults):
		return "", fmt.Errorf("nothing was tested: no seed had its faults. In seed %d, %s",
			tested[0].Seed, tested[0].had.Chosen.Missed(fired...))
	case !slices.ContainsFunc(tested, func(x *result) bool { return !x.had.EndedEarly }):
		// Unlike the test's log, this is visible without -v.
		fmt.Fprintf(os.Stderr, "etcdtest: warning: %s has tested no faults: the test or its faults ended before the "+
			"first fault. Let it send requests for 10 s or more, or call WaitForFaults. To test without faults, call "+
			"EndFaults before you create a client.\n", r.t.Name())
	}
	var total faults.Tally
	for _, x := range tested {
		total.Add(x.summary, len(x.faults))
	}
	text := total.String()
	if n := len(missed); n > 0 {
		text += fmt.Sprintf("\nPassed without their faults: %s.", formatSeeds(n))
	}
	if n := len(r.withOutcome(untested)); n > 0 {
		text += fmt.Sprintf("\nNot tested: %s, skipped or without requests.", formatSeeds(n))
	}
	cutOff := slices.DeleteFunc(slices.Clone(stalls), func(x *result) bool { return !inRealTime(x) })
	if n := len(stalls) - len(cutOff); n > 0 {
		text += fmt.Sprintf("\nNot tested: %s, for lack of real time (-castaway.realtime).", formatSeeds(n))
	}
	if n := len(cutOff); n > 0 {
		text += fmt.Sprintf("\nNot tested: %s, cut off too early to tell a hang. In seed %d, %s",
			formatSeeds(n), cutOff[0].Seed, cutOff[0].text)
	}
	return text, nil
}

func formatSeeds(n int) string {
	if n == 1 {
		return "1 seed"
	}
	return fmt.Sprint(n, " seeds")
}
