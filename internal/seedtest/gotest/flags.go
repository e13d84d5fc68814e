package gotest

import (
	"cmp"
	"flag"
	"fmt"
	"os"

	"github.com/castaway-kv/castaway/internal/seedtest"
)

var (
	seedFlag = flag.Uint64("castaway.seed", 0,
		"perform only the run with this `seed`, to reproduce a failure; the seed determines all random choices")
	membersFlag = flag.Int("castaway.members", 0,
		"etcdtest, rafttest: simulate a cluster of `n` members (default: set by the test)")
	reportFlag = flag.String("castaway.report", "", "write the HTML report of the first failure to this `file`")
	faultsFlag seedtest.Selection
	planFlags  seedtest.Settings
)

func init() {
	flag.StringVar(&planFlags.Count, "castaway.seeds", "",
		"run each test with `n` seeds (default: CASTAWAY_SEEDS, or set by the test)")
	flag.StringVar(&planFlags.First, "castaway.first-seed", "",
		"start at this `seed`: a number, or \"random\" (default: CASTAWAY_FIRST_SEED, or 0)")
	flag.StringVar(&planFlags.Shard, "castaway.shard", "",
		"split the seeds among n machines and run part `i/n`, counting from 0 (default: CASTAWAY_SHARD)")
	flag.StringVar(&planFlags.Budget, "castaway.for", "",
		"keep trying new seeds for this much `time` in each test, such as 10m (default: CASTAWAY_FOR)")
	flag.Var(&faultsFlag, "castaway.faults",
		"etcdtest, rafttest: with -castaway.seed, inject only the faults with these `numbers`, such as 2,5, or none")
}

// IsSet reports whether the named flag is on the command line.
func IsSet(name string) (ok bool) {
	flag.Visit(func(f *flag.Flag) { ok = ok || f.Name == name })
	return ok
}

// SingleSeed returns the value of -castaway.seed, and whether that flag is set.
func SingleSeed() (seed uint64, ok bool) { return *seedFlag, IsSet("castaway.seed") }

// readPlan returns the seeds that the flags and the environment select. count is the test's own number of seeds.
//
// It is not called during initialization, because go test's cache only notices the variables that a running test reads.
func readPlan(count int) (seedtest.Plan, error) {
	if seed, ok := SingleSeed(); ok {
		return seedtest.Plan{First: seed, Count: 1}, nil
	}
	return planFlags.FromFlags("-castaway.", "first-seed").OrEnvironment(os.Getenv).Parse(0, count)
}

// Members returns the cluster size to test: the value of -castaway.members, or defaultSize if that flag is not set.
func Members(defaultSize int) int { return cmp.Or(max(*membersFlag, 0), defaultSize) }

// Faults returns the faults that a seed injects: all, unless -castaway.seed and -castaway.faults select some.
func Faults(seed uint64) seedtest.Selection {
	if selected, ok := SingleSeed(); ok && selected == seed {
		return faultsFlag
	}
	return nil
}

// SeedFlag returns the -castaway.seed command-line flag that makes a test run only the given seed.
func SeedFlag(seed uint64) string { return fmt.Sprint("-castaway.seed=", seed) }

// FaultsFlag returns the -castaway.faults command-line flag that injects only the given faults.
func FaultsFlag(only seedtest.Selection) string { return "-castaway.faults=" + only.String() }
