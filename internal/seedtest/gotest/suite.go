// Package gotest connects package seedtest to go test, for simtest.Run, etcdtest.Run and rafttest.Run.
//
// A test binary may import more than one of them, and a flag can be defined only once, so the flags live here:
//
//	-castaway.seeds=N       test N seeds (CASTAWAY_SEEDS)
//	-castaway.first-seed=N  begin with seed N instead of 0, or with "random" (CASTAWAY_FIRST_SEED)
//	-castaway.shard=I/N     test only part I of N of the seeds (CASTAWAY_SHARD)
//	-castaway.for=TIME      start seeds for this long in each test (CASTAWAY_FOR)
//	-castaway.seed=N        test only seed N, and ignore the settings above
//	-castaway.faults=2,5    with -castaway.seed: inject only these faults (etcdtest and rafttest)
//	-castaway.members=N     use clusters of N members (etcdtest and rafttest)
//	-castaway.report=FILE   write the report of the first failure to FILE
//
// Flags take precedence over the variables, and both over the options in the test's code.
//
// [Reexec] runs one test in a child process. That isolates code that may crash or hang, and lets a shrinker try a
// failing test many times without reporting each failure.
package gotest

import (
	"flag"
	"fmt"
	"runtime"
	"strconv"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest"
)

// DefaultSeeds returns the number of seeds for a test that does not choose one: n, or a tenth of it with -short.
func DefaultSeeds(n int) int {
	if testing.Short() {
		return n / 10
	}
	return n
}

// ReadPlan returns what the flags and the environment select, and fails the test if they are invalid. count is the
// test's own number of seeds.
func ReadPlan(t testing.TB, count int) seedtest.Plan {
	t.Helper()
	plan, err := readPlan(count)
	if err != nil {
		t.Fatal("castaway: ", err)
	}
	return plan
}

// NewSuite returns a suite of the seeds from 0 to count-1, unless flags or the environment select others. It fails the
// test if there would be no seed, because an empty test must not pass.
func NewSuite[R seedtest.Result](t testing.TB, count int) *seedtest.Suite[R] {
	t.Helper()
	plan := ReadPlan(t, count)
	if plan.IsRandom {
		if inputLog() != "" {
			t.Fatal("castaway: go test would cache the result of random seeds: add -count=1")
		}
		Announce(t, fmt.Sprint("castaway: the random first seed is ", plan.First))
	}

	suite := seedtest.NewSuite[R](plan)
	if suite.End() <= plan.First {
		t.Fatal("castaway: there is no seed to test: check the Seeds option and the first seed")
	}
	return suite
}

// SubtestName returns a name such as "seed=7".
func SubtestName(seed uint64) string { return fmt.Sprint("seed=", seed) }

// RunSubtests calls test in parallel for each seed, in a subtest, and waits for all of them. test calls suite.Add.
func RunSubtests[R seedtest.Result](t *testing.T, suite *seedtest.Suite[R], test func(t *testing.T, seed uint64)) {
	suite.Run(Workers(), func(seed uint64) {
		t.Run(SubtestName(seed), func(t *testing.T) { test(t, seed) })
	})
}

// Conclude returns the conclusion of a suite whose failures the caller reports. If there is none, but no pass either,
// it fails the test. harness begins the messages.
func Conclude[R seedtest.Result](t *testing.T, harness string, suite *seedtest.Suite[R]) seedtest.Conclusion[R] {
	t.Helper()
	c := suite.Conclude()
	switch {
	case c.Verdict == seedtest.Passed:
		for _, warning := range c.Warnings {
			Announce(t, harness+": warning: "+warning)
		}
	case !c.Verdict.IsFailure() && len(suite.Results()) > 0: // go test -run can exclude all seeds
		t.Errorf("%s: %s", harness, c.Reason)
	}
	return c
}

// Workers returns how many seeds run at once: one per CPU, unless go test -parallel allows fewer.
func Workers() int {
	workers := runtime.GOMAXPROCS(0)
	if limit, _ := strconv.Atoi(flag.Lookup("test.parallel").Value.String()); limit > 0 {
		return min(workers, limit)
	}
	return workers
}
