package etcdtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

// A failing test with random faults is run again, as a process of its own, with fewer of them. This variable tells that
// process which ones: the numbers after the test's name and the seed.
const faultsVariable = "CASTAWAY_FAULTS"

// runVariable names the file in which that process saves its run as a scenario.
const runVariable = "CASTAWAY_RUN"

// faultNumbers are the random faults that happen; nil stands for all.
type faultNumbers []int

func (f faultNumbers) has(number int) bool { return f == nil || slices.Contains(f, number) }

// chosenFaults returns the faults that the variable allows a test.
func chosenFaults(test string, seed uint64) faultNumbers {
	words := strings.Split(os.Getenv(faultsVariable), " ")
	if len(words) < 2 || words[0] != test || words[1] != strconv.FormatUint(seed, 10) {
		return nil
	}
	chosen := faultNumbers{}
	for _, word := range words[2:] {
		if n, err := strconv.Atoi(word); err == nil {
			chosen = append(chosen, n)
		}
	}
	return chosen
}

// hasShrunk reports that a test of this process has been shrunk: the others would take too long.
var hasShrunk atomic.Bool

// mostRuns bounds how often a test is repeated to shrink it.
const mostRuns = 40

// shrink runs the failed test again with fewer faults, and returns those without which it passes, in words.
func (c *Cluster) shrink() string {
	if len(c.faults) == 0 || os.Getenv(faultsVariable) != "" || hasShrunk.Swap(true) {
		return ""
	}
	again := filepath.Join(c.t.TempDir(), "again")
	runs := 0
	fails := func(list []simserver.Attack) bool {
		runs++
		return runs <= mostRuns && c.failsWith(list, again)
	}
	list := slices.Clone(c.faults)
	if !fails(list) {
		return "It does not fail again, because the program itself behaves differently each time.\n" + c.parting(again)
	}
	list = minimize.List(list, fails)
	if len(list) == 0 {
		return "It fails without any fault."
	}
	text := fmt.Sprintf("Of %d faults, these suffice:", len(c.faults))
	for _, f := range list {
		text += "\n    " + f.Begin
	}
	return text
}

// failsWith reports whether the test fails if only some faults happen. It saves that run in a file.
func (c *Cluster) failsWith(list []simserver.Attack, saved string) bool {
	value := fmt.Sprint(c.t.Name(), " ", c.seed)
	for _, f := range list {
		value += fmt.Sprint(" ", f.Number)
	}
	flags := append(seedtest.Flags(), "-test.run="+seedtest.Pattern(c.t.Name()), "-test.count=1", "-test.timeout=1m")
	run := exec.Command(os.Args[0], flags...) //nolint:gosec // it is this program
	run.Env = append(os.Environ(), faultsVariable+"="+value, runVariable+"="+saved)
	return run.Run() != nil
}

// saveRun saves the run for the process that has started this one.
func (c *Cluster) saveRun() {
	if name := os.Getenv(runVariable); name != "" {
		text, _ := c.Scenario()                     // without words for it, there is nothing to compare
		_ = os.WriteFile(name, []byte(text), 0o600) // nor without a file
	}
}

// parting says where the program did something else when the test was run again.
func (c *Cluster) parting(again string) string {
	mine, _ := c.Scenario() // what can't be said is not compared
	other, _ := os.ReadFile(again)
	a, b := actions(mine), actions(string(other))
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("The first difference:\n    %s\n    %s\nDoes it depend on random numbers, or on which goroutine is faster? Then give each goroutine a client of its own.", a[i], b[i])
		}
	}
	return "Both runs begin with the same requests."
}

// actions returns the lines of a scenario that say what happened.
func actions(text string) []string {
	return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return !strings.HasPrefix(line, "at ") })
}
