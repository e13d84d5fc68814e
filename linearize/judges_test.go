package linearize

import (
	"testing"

	"pgregory.net/rapid"
)

// checkByRevisionOrder and checkByFallback are the two judges, each alone.
func checkByRevisionOrder(h History, steps int64) Result {
	var v Verdict
	c := &checker{verdict: &v, replayPlan: newReplayPlan(h, &v)}
	c.budget.Limit = steps
	if c.checkRevisions() != nil || c.findGaps(c.maxExpiries()) != nil {
		return Violation
	}
	w := newReplayer(c.replayPlan, &c.budget, nil)
	w.useSearchFiller(nil)
	ok := w.run()
	switch {
	case c.budget.Exhausted:
		return Undecided
	case ok:
		return Linearizable
	}
	return Violation
}

func checkByFallback(h History, steps int64) Result {
	var v Verdict
	p := newReplayPlan(h, &v)
	if p.findGaps(len(p.unknownWrites)+len(h)) != nil {
		return Violation
	}
	return checkAsModel(p, &budget{Limit: steps}).Result
}

// verifyAlgorithmsAgree: both judges say the same of a history that is small enough for both.
func verifyAlgorithmsAgree(t TB, h History) Result {
	t.Helper()
	a, b := checkByRevisionOrder(h, 1<<20), checkByFallback(h, 1<<20)
	if a != b && a != Undecided && b != Undecided {
		t.Fatalf("the witness says %v, porcupine %v\n%s", a, b, Format(h))
	}
	if c := NewCrossCheck(h, a); c.Agreement() == Disagreed {
		t.Fatalf("%v\n%s", c, Format(h))
	}
	return a
}

// comparisonParams returns what histories the judges are compared on.
func comparisonParams(choose Chooser, f Fault) Params {
	return Params{
		Operations: 1 + choose(24), Clients: 1 + choose(6), Keys: 1 + choose(4), UnknownPercent: 15 * choose(4), Fault: f, PastReads: choose(2) == 0,
	}
}

// Both judges agree on 20,000 small histories, right or corrupted in a named way.
func TestAlgorithmsAgree(t *testing.T) {
	n := comparisonCount(t)
	for f := NoFault; f < NumFaults; f++ {
		t.Run(f.String(), func(t *testing.T) {
			results := [3]int{}
			for seed := range uint64(n) / uint64(NumFaults) {
				choose := Seeded(seed<<8 | uint64(f))
				results[verifyAlgorithmsAgree(t, Generate(choose, comparisonParams(choose, f)))]++
			}
			t.Logf("%d linearizable, %d violations, %d undecided", results[Linearizable], results[Violation], results[Undecided])
			if (f == NoFault) != (results[Violation] == 0) || results[Linearizable] == 0 {
				t.Errorf("%v", results)
			}
		})
	}
}

func FuzzAlgorithmsAgree(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) {
		choose := RapidChooser(t)
		verifyAlgorithmsAgree(t, Generate(choose, comparisonParams(choose, Fault(choose(int(NumFaults))))))
	}))
}
