package crosscheck

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

// However early the budget ends, the result is right or undecided.
func TestPorcupineBudgetNeverDecides(t *testing.T) {
	for seed := range uint64(100) {
		h := kvtest.LeaseHistory(kvtest.Seeded(seed), 20, seed%2 == 0)
		c := ForStore(h)
		full := c.Check(linearize.Options{})
		for steps := int64(1); steps <= min(full.Steps, 100); steps++ {
			v := ForStore(h).Check(linearize.Options{Steps: steps})
			if v.Steps > steps || (v.Result != full.Result && (v.Result != linearize.Undecided || steps == full.Steps)) {
				t.Fatalf("seed %d, %d of %d steps: %v, want %v", seed, steps, full.Steps, v, full)
			}
		}
	}
}

// Any subset of 30 leases may have expired. That must end within the budget, in one call of the model.
func TestPorcupineLimits(t *testing.T) {
	var h linearize.History
	for i := range int64(30) {
		id := kv.LeaseID(i + 1)
		h = append(h, kvtest.Granted(1, 2*i, 2*i+1, id, 5),
			kvtest.Completed(1, 100+2*i, 101+2*i, kv.PutRequest{Key: fmt.Sprint(i), Lease: id}, kvtest.PutOK(kv.Revision(i+2))))
	}

	h = append(h, kvtest.Completed(1, 200, 201, kvtest.Get("a"), kvtest.NotFound(46)))
	if c := Run(h, linearize.Linearizable); c.Agreement() != OutOfBudget || c.Porcupine.Steps != maxRunSteps {
		t.Errorf("steps: %v", c)
	}

	c := ForStore(h)
	c.maxBytes = 1 << 20
	if v := c.Check(linearize.Options{}); v.Result != linearize.Undecided || !strings.Contains(v.Reason, "more than 1 MB") {
		t.Errorf("memory: %v", v)
	}

	v := ForStore(h).Check(linearize.Options{Poll: func(int64) bool { return false }})
	if v.Result != linearize.Undecided || v.Steps != budget.YieldInterval {
		t.Errorf("poll: %v", v)
	}
}

func TestPorcupinePanicReachesCaller(t *testing.T) {
	type model = linearize.Model[int, int, int]
	for name, breakModel := range map[string]func(*model){
		"Step":  func(m *model) { m.Step = func(int, int, *int) (int, bool) { panic("Step") } },
		"Equal": func(m *model) { m.Equal = func(int, int) bool { panic("Equal") } },
		"Hash":  func(m *model) { m.Hash = func(int) uint64 { panic("Hash") } },
		"Size":  func(m *model) { m.Size = func(int) int { panic([]string{"Size"}) } }, // a value without ==
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if p := recover(); !strings.Contains(fmt.Sprint(p), name) {
					t.Errorf("recovered %v", p)
				}
			}()

			// The last operation is impossible, so the search reaches the same state in two orders.
			m := model{Step: func(_, in int, _ *int) (int, bool) { return 0, in == 0 }}
			breakModel(&m)
			ForModel(m, []linearize.Event[int, int]{
				{Outcome: linearize.Completed},
				{Outcome: linearize.Completed},
				{Outcome: linearize.Completed, Input: 1},
			}).Check(linearize.Options{})
		})
	}
}

func TestAgreement(t *testing.T) {
	for main, row := range [...][3]Agreement{
		linearize.Undecided:    {NotCompared, NotCompared, NotCompared},
		linearize.Linearizable: {OutOfBudget, Agreed, Disagreed},
		linearize.Violation:    {OutOfBudget, Disagreed, Agreed},
	} {
		for second, want := range row {
			c := Report{Main: linearize.Result(main), Porcupine: linearize.Verdict{Result: linearize.Result(second)}}
			if c.Agreement() != want || strings.Contains(c.String(), "bug in Castaway") != (want == Disagreed) {
				t.Errorf("%v and %v: %s (%v), want %s", c.Main, c.Porcupine.Result, c.Agreement(), c, want)
			}
		}
	}
}

func TestPorcupineNamesTheStaleRead(t *testing.T) {
	h := linearize.History{
		kvtest.Completed(1, 1, 2, kvtest.Put("a", "1"), kvtest.PutOK(2)),
		kvtest.Completed(1, 3, 4, kvtest.Get("a"), kvtest.NotFound(1)),
	}
	if v := ForStore(h).Check(linearize.Options{}); v.Result != linearize.Violation || v.Conflict[0] != 1 {
		t.Error(v)
	}
}

func TestMalformedHistoryIsNotCompared(t *testing.T) {
	for _, main := range []linearize.Result{linearize.Undecided, linearize.Linearizable, linearize.Violation} {
		r := Run(linearize.History{{}}, main)
		if r.Agreement() != NotCompared || !strings.Contains(r.String(), "it has no request") {
			t.Errorf("main result %v: %s (%v), want %s and the error", main, r.Agreement(), r, NotCompared)
		}
	}
}
