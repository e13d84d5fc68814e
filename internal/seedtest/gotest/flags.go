package gotest

import (
	"cmp"
	"flag"
	"fmt"

	"github.com/castaway-kv/castaway/internal/seedtest"
)

var (
	seedFlag    = flag.Uint64("castaway.seed", 0, "test only this `seed`")
	seedsFlag   = flag.Int("castaway.seeds", 0, "test the seeds from 0 to `n`-1 (default: set by the test)")
	membersFlag = flag.Int("castaway.members", 0, "etcdtest, rafttest: use `n` members (default: set by the test)")
	reportFlag  = flag.String("castaway.report", "", "write the report of the first failure to this `file`")
	faultsFlag  seedtest.Selection
)

func init() {
	flag.Var(&faultsFlag, "castaway.faults",
		"etcdtest, rafttest: with -castaway.seed, inject only the faults with these `numbers`, such as 2,5, or none")
}

// SingleSeed returns the value of -castaway.seed, and whether that flag is set.
func SingleSeed() (seed uint64, ok bool) {
	flag.Visit(func(f *flag.Flag) { ok = ok || f.Name == "castaway.seed" })
	return *seedFlag, ok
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
