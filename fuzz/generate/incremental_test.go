package generate

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// The incremental checker suspects every run that the full checker rejects, and no run without an injected bug.
func TestIncrementalChecker(t *testing.T) {
	for _, p := range Profiles {
		for seed := range depth.Seeds(4, 100) {
			c := Case(&p, mix.NewSource(seed))
			if suspected, violation := runBothCheckers(t, &c); suspected != "" || violation != "" {
				t.Errorf("%s, seed %d: the incremental checker suspects %q, the full checker reports %q", p.Name, seed, suspected, violation)
			}
		}
	}

	for _, b := range bugs.All() {
		for seed := range depth.Seeds(2, 12) {
			c := Case(&Profiles[seed%uint64(len(Profiles))], mix.NewSource(seed))
			c.Bug = b.Name
			if suspected, violation := runBothCheckers(t, &c); suspected == "" && violation != "" {
				t.Errorf("%s, seed %d: the incremental checker misses the violation %q", b.Name, seed, violation)
			}
		}
	}
}

// runBothCheckers runs a case under both the incremental and the full checker, and returns the violation that each
// reports, or "".
func runBothCheckers(t *testing.T, c *fuzz.Case) (suspected, violation string) {
	t.Helper()
	w, err := raftsim.New(c.WithBugApplied().Config)
	if err != nil {
		t.Fatal(err)
	}

	f := check.NewIncremental()
	settled := func(e trace.Event) bool { return e.Kind == trace.Settled }
	for next, ok := w.NextStepTime(); ok && next <= c.Length && !slices.ContainsFunc(w.Events(), settled); next, ok = w.NextStepTime() {
		w.Step()
		if w.Steps()%1000 == 0 {
			f.Advance(w, w.Record().LogicalTime())
		}
	}

	f.Advance(w, w.Record().LogicalTime())
	whole := check.Invariants(w)
	for i, x := range f.Invariants() {
		if x.Result != whole[i].Result || x.Reason != whole[i].Reason {
			t.Errorf("the incremental checker finds %v, the full checker %v", x.Property, whole[i])
		}
	}

	v := check.RunUntil(w, w.Record().LogicalTime()+1, linearize.Options{})
	if v.Store.Result != linearize.Linearizable || linearize.FirstViolated(v.Guarantees) != nil {
		v.Violation = nil
		violation = v.Reason()
	}
	_, suspected = f.SuspectedViolation()
	return suspected, violation
}
