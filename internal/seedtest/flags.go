package seedtest

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

var (
	seedFlag    = flag.Uint64("castaway.seed", 0, "test only this `seed`")
	seedsFlag   = flag.Int("castaway.seeds", 0, "test the seeds from 0 to `n`-1 (default: set by the test)")
	membersFlag = flag.Int("castaway.members", 0, "etcdtest, rafttest: use `n` members (default: set by the test)")
	reportFlag  = flag.String("castaway.report", "", "write the report of the first failure to this `file`")
	faultsFlag  faultNumbers
)

func init() {
	flag.Var(&faultsFlag, "castaway.faults",
		"etcdtest, rafttest: with -castaway.seed, inject only the faults with these `numbers`, such as 2,5; 0 for none")
	flag.StringVar(reportFlag, "castaway.page", "", "an alias of -castaway.report")
}

// SingleSeed returns the value of -castaway.seed, and whether that flag is set.
func SingleSeed() (seed uint64, ok bool) {
	flag.Visit(func(f *flag.Flag) { ok = ok || f.Name == "castaway.seed" })
	return *seedFlag, ok
}

// Members returns the cluster size to test: the value of -castaway.members, or defaultSize if that flag is not set.
func Members(defaultSize int) int { return cmp.Or(max(*membersFlag, 0), defaultSize) }

// FaultEnabled reports whether a fault should be injected in the run of the given seed. Faults are numbered from 1.
// The result is false only if -castaway.seed selects this seed and -castaway.faults omits faultNumber.
func FaultEnabled(seed uint64, faultNumber int) bool {
	selected, ok := SingleSeed()
	return !ok || selected != seed || faultsFlag == nil || slices.Contains(faultsFlag, faultNumber)
}

// FaultsDisabled reports whether -castaway.faults=0 applies to the given seed.
func FaultsDisabled(seed uint64) bool {
	return !FaultEnabled(seed, 1) && !slices.ContainsFunc(faultsFlag, func(number int) bool { return number > 0 })
}

// SeedFlag returns the -castaway.seed command-line flag that makes a test run only the given seed.
func SeedFlag(seed uint64) string { return fmt.Sprint("-castaway.seed=", seed) }

// FaultsFlag returns the -castaway.faults command-line flag that injects only the faults with the given numbers.
func FaultsFlag(numbers []int) string {
	return "-castaway.faults=" + cmp.Or((*faultNumbers)(&numbers).String(), "0")
}

// faultNumbers is the flag.Value of -castaway.faults. It is nil if all faults are enabled.
type faultNumbers []int

// String implements flag.Value. It returns a comma-separated list such as "2,5".
func (f *faultNumbers) String() string {
	var fields []string
	for _, n := range *f {
		fields = append(fields, strconv.Itoa(n))
	}
	return strings.Join(fields, ",")
}

// Set implements flag.Value. It parses a comma-separated list such as "2,5".
func (f *faultNumbers) Set(value string) error {
	*f = nil
	if value == "" {
		return nil
	}
	for field := range strings.SplitSeq(strings.Replace(value, "none", "0", 1), ",") {
		n, err := strconv.Atoi(field)
		if err != nil {
			return errors.New("expected numbers separated by commas, such as 2,5")
		}
		*f = append(*f, n)
	}
	return nil
}
