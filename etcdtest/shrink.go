package etcdtest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

// scenarioFileEnv is the environment variable that tells a child process, which reruns a failed test with fewer
// faults, where to save its run as a scenario file.
const scenarioFileEnv = "CASTAWAY_RUN"

// hasShrunk is set once this process has minimized the faults of a failed test. Doing so for every failure would be
// too slow.
var hasShrunk atomic.Bool

// maxShrinkRuns limits how often a failed test is rerun to find a minimal set of faults.
const maxShrinkRuns = 40

// shrink repeats the failed test in child processes with fewer faults, and describes the smallest set that still fails.
func (c *Cluster) shrink() string {
	c.mu.Lock()
	injected := slices.Clone(c.injectedFaults)
	c.mu.Unlock()
	if len(injected) == 0 || hasShrunk.Swap(true) {
		return ""
	}
	scenarioFile := filepath.Join(c.t.TempDir(), "child.scenario")
	runs := 0
	fails := func(list []faults.Fault) bool {
		runs++
		return runs <= maxShrinkRuns && c.failsWith(list, scenarioFile)
	}
	if !fails(injected) {
		return "The failure does not repeat: the program is not deterministic.\n" + c.describeDivergence(scenarioFile)
	}
	needed := minimize.List(injected, fails)
	if len(needed) == 0 {
		return "It fails without any fault."
	}
	text := fmt.Sprintf("Of %d faults, these suffice (%s):", len(injected), faultsFlag(needed))
	for _, f := range needed {
		text += "\n    " + f.Begin
	}
	return text
}

// failsWith reruns the current test in a child process with only the given faults, and reports whether it fails. The
// child saves its run in scenarioFile.
func (c *Cluster) failsWith(list []faults.Fault, scenarioFile string) bool {
	child := seedtest.Reexec(c.t.Name(), time.Minute, seedtest.SeedFlag(c.seed), faultsFlag(list))
	child.Env = append(child.Env, scenarioFileEnv+"="+scenarioFile)
	return child.Run() != nil
}

// faultsFlag returns the -castaway.faults command-line flag that enables only the given faults.
func faultsFlag(list []faults.Fault) string {
	var numbers []int
	for _, f := range list {
		numbers = append(numbers, f.Number)
	}
	return seedtest.FaultsFlag(numbers)
}

// saveForParent writes this run to scenarioFile. It is called in a child process that reruns a failed test, so that
// the parent can compare the two runs. Errors are ignored, because the comparison is optional.
func (c *Cluster) saveForParent(scenarioFile string) {
	text, _ := c.Scenario()
	_ = os.WriteFile(scenarioFile, []byte(text), 0o600)
}

// describeDivergence describes the first action in which this run differs from the one in scenarioFile.
func (c *Cluster) describeDivergence(scenarioFile string) string {
	const advice = "Does the program depend on random numbers, or on the order in which goroutines run? " +
		"In that case, give each goroutine its own client."
	own, _ := c.Scenario() // a missing scenario has no actions to compare
	other, _ := os.ReadFile(scenarioFile)
	a, b := actionLines(own), actionLines(string(other))
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("The first difference:\n    %s\n    %s\n%s", a[i], b[i], advice)
		}
	}
	return "Both runs begin with the same requests."
}

// actionLines returns the lines of a scenario that schedule an action.
func actionLines(text string) []string {
	lines := strings.Split(text, "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return !strings.HasPrefix(line, "at ") })
}
