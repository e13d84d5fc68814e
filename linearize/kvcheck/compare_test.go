package kvcheck

import (
	"os"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

// comparisonCount returns the number of histories in TestAlgorithmsAgree. $HISTORIES overrides it.
func comparisonCount(t *testing.T) int {
	n := depth.Count(4000, 20_000)
	if text := os.Getenv("HISTORIES"); text != "" {
		var err error
		if n, err = strconv.Atoi(text); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// checkByRevisionOrder is like Check without the fallback search.
func checkByRevisionOrder(h linearize.History, steps int64) linearize.Result {
	c := newChecker(h, linearize.Options{Steps: steps})
	v := &c.verdict
	if c.checkRevisions() != nil || c.findGaps(c.maxExpiries()) != nil {
		return linearize.Violation
	}

	rp := newReplayer(c.replayPlan, &c.budget, nil)
	rp.useSearchFiller(nil)
	ok := rp.run()
	switch {
	case c.budget.Exhausted:
		return linearize.Undecided
	case ok:
		v.Result, v.Order = linearize.Linearizable, rp.linearized
		c.enforceTies()
		return v.Result
	}
	return linearize.Violation
}

// verifyAlgorithmsAgree checks that the replay and porcupine don't contradict each other.
func verifyAlgorithmsAgree(t kvtest.TB, h linearize.History) linearize.Result {
	t.Helper()
	a := checkByRevisionOrder(h, 1<<20)
	b := crosscheck.ForStore(h).Check(linearize.Options{Steps: 1 << 20}).Result
	if a != b && a != linearize.Undecided && b != linearize.Undecided {
		t.Fatalf("the replay says %v, porcupine %v\n%s", a, b, kvtest.Format(h))
	}
	return a
}

// comparisonParams returns random parameters for a history that is small enough for all algorithms.
func comparisonParams(choose kvtest.Chooser, f kvtest.Fault) kvtest.Params {
	return kvtest.Params{
		Operations: 1 + choose(24), Clients: 1 + choose(6), Keys: 1 + choose(4), UnknownPercent: 15 * choose(4), Fault: f, PastReads: choose(2) == 0,
	}
}

// The algorithms agree on small histories, with and without faults.
func TestAlgorithmsAgree(t *testing.T) {
	n := comparisonCount(t)
	for f := range kvtest.NumFaults {
		t.Run(f.String(), func(t *testing.T) {
			results := [3]int{}
			for seed := range uint64(n) / uint64(kvtest.NumFaults) {
				choose := kvtest.Seeded(seed<<8 | uint64(f))
				results[verifyAlgorithmsAgree(t, kvtest.Generate(choose, comparisonParams(choose, f)))]++
			}
			t.Logf("%d linearizable, %d violations, %d undecided",
				results[linearize.Linearizable], results[linearize.Violation], results[linearize.Undecided])
			if (f == kvtest.NoFault) != (results[linearize.Violation] == 0) || results[linearize.Linearizable] == 0 {
				t.Errorf("%v", results)
			}
		})
	}
}

func FuzzAlgorithmsAgree(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) {
		choose := kvtest.RapidChooser(t)
		verifyAlgorithmsAgree(t, kvtest.Generate(choose, comparisonParams(choose, kvtest.Fault(choose(int(kvtest.NumFaults))))))
	}))
}
