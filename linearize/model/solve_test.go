package model_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// growthTest describes a test like Jepsen's, of a set or counter that only grows.
type growthTest struct {
	model        string
	ops, clients int
	// These are percentages: of reads, of adds that time out, and of timeouts that take effect.
	reads, timeouts, applied int
	// values holds the amounts or elements to choose from. If it is nil, each add has a new element.
	values []int64
	// other, if not empty, is a function that replaces some of the adds.
	other string
}

// generate returns a linearizable history that ends with a read.
func (g growthTest) generate(r *rand.Rand) []history.Entry {
	h := make([]history.Entry, g.ops)
	effects := make([]int64, g.ops)
	idle := make([]int64, g.clients)
	latency := func() int64 { return r.Int64N([]int64{10, 10, 10, 10, 10, 10, 10, 100}[r.IntN(8)]) }
	var order []int
	for i := range h {
		e := &h[i]
		client := slices.Index(idle, slices.Min(idle))
		e.Client = i
		e.Call = idle[client] + 1
		e.Outcome = linearize.Completed
		e.F = "add"
		e.Value = int64(i)
		if g.values != nil {
			e.Value = g.values[r.IntN(len(g.values))]
		}
		switch {
		case i == len(h)-1:
			e.F = "read"
			e.Value = nil
			e.Call = slices.Max(idle) + 1
		case r.IntN(100) < g.reads:
			e.F = "read"
			e.Value = nil
		case g.other != "" && r.IntN(3) == 0:
			e.F = g.other
		}

		effects[i] = e.Call + latency()
		e.Return = effects[i] + latency()
		idle[client] = e.Return
		if e.F != "read" && r.IntN(100) < g.timeouts {
			e.Outcome = linearize.Unknown
			effects[i] += latency() * latency()
		}
		if e.Outcome == linearize.Completed || r.IntN(100) < g.applied {
			order = append(order, i)
		}
	}

	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(effects[a], effects[b]) })
	state, apply := g.naive()
	for _, i := range order {
		state, h[i].Result, _ = apply(state, &h[i])
	}
	return h
}

// naive returns the initial state and the step function of the naive model.
func (g growthTest) naive() ([]any, func([]any, *history.Entry) ([]any, any, bool)) {
	if g.model == "set" {
		return nil, withRead(applySet)
	}
	return []any{int64(0)}, applyCounter
}

// check checks h, and verifies the order if there is one.
func (g growthTest) check(t *testing.T, h []history.Entry) (model.Prepared, linearize.Verdict) {
	t.Helper()
	m, _ := model.Find(g.model)
	p, err := m.Prepare(h, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	v := p.Check(linearize.Options{})
	if v.Result != linearize.Linearizable {
		return p, v
	}
	if g.model == "counter" && model.RelaxedSearchRefutes(p) {
		t.Fatalf("%+v: the relaxed search refutes\n%s", g, formatHistory(p, h))
	}

	state, apply := g.naive()
	now := int64(math.MinInt64)
	completed := 0
	for _, i := range v.Order {
		var result any
		state, result, _ = apply(state, &h[i])
		now = max(now, h[i].Call)
		if h[i].Outcome == linearize.Completed {
			completed++
			if now > h[i].Return || !reflect.DeepEqual(result, h[i].Result) {
				t.Fatalf("%+v: operation %d is misplaced in %v\n%s", g, i, v.Order, formatHistory(p, h))
			}
		}
	}
	if completed != v.Completed || len(slices.Compact(slices.Sorted(slices.Values(v.Order)))) != len(v.Order) {
		t.Fatalf("%+v: the order %v omits or repeats an operation", g, v.Order)
	}
	return p, v
}

// perturb changes one result of h a little, which may or may not cause a violation.
func perturb(r *rand.Rand, h []history.Entry) {
	i := r.IntN(len(h))
	for h[i].Result == nil {
		i++
	}

	switch result := h[i].Result.(type) {
	case bool:
		h[i].Result = !result
	case int64:
		h[i].Result = result + []int64{-2, -1, 1, 2}[r.IntN(4)]
	case []any:
		toggle := history.Entry{F: "add", Value: r.Int64N(6)}
		if slices.Contains(result, toggle.Value) {
			toggle.F = "remove"
		}
		h[i].Result, _, _ = applySet(result, &toggle)
	}
}

func TestSolversAgainstPorcupine(t *testing.T) {
	for _, g := range []growthTest{
		{model: "set"},
		{model: "set", values: []int64{0, 1, 2, 3, 4}, other: "contains"},
		{model: "counter", values: []int64{1}},
		{model: "counter", values: []int64{0, 1, 2, 3, 4}},
		{model: "counter", values: []int64{0, 1, 2, 3, 5}, other: "add-and-get"},
		{model: "counter", values: []int64{2, 3, 62, 64, 65}},
	} {
		results := map[linearize.Result]int{}
		seeds := depth.Seeds(500, 3000)
		for seed := range seeds {
			r := rand.New(rand.NewPCG(seed, 5))
			g.ops = 2 + r.IntN(16)
			g.clients = 1 + r.IntN(8)
			g.reads = 35
			g.timeouts = r.IntN(60)
			g.applied = 70
			h := g.generate(r)
			for range r.IntN(3) {
				perturb(r, h)
			}

			p, v := g.check(t, h)
			results[v.Result]++
			want := p.Porcupine().Check(linearize.Options{})
			if v.Result != want.Result || v.Algorithm != linearize.Solver {
				t.Fatalf("%+v, seed %d: %v by %v, want %v\n%s", g, seed, v, v.Algorithm, want, formatHistory(p, h))
			}
		}
		if min(results[linearize.Linearizable], results[linearize.Violation]) < int(seeds/5) {
			t.Errorf("%+v: %v: the histories test little", g, results)
		}
	}
}

func TestReasonsOfSetsAndCounters(t *testing.T) {
	for _, test := range []struct {
		// ops holds operations that run one after another, each as a function, a value and a result.
		model, ops, reason string
		conflict           []int
	}{
		{"set", "add 1; add 2; read nil [1]", "the element 2 is missing", []int{2, 1}},
		{"set", "add 1; read nil [1 2]", "the element 2 is unexpected", []int{1}},
		{"set", "add 1; contains 1 false", "the element 1 is missing", []int{1, 0}},
		{"set", "contains 1 true; add 1", "the element 1 is unexpected", []int{0, 1}},
		{"set", "add 1; add 2; remove 1; read nil []", "; the element 2 is missing", []int{3}},
		{"set", "add 1; add 2; remove 2; read nil [1 2]", "; the element 2 is unexpected", []int{3}},
		{
			"counter", "add 2; read nil 2; add 3; add 0; add 1; read nil 5; add 1",
			"had been 2, and 2 adds called and acknowledged since then raised it by 4 to at least 6",
			[]int{5, 1, 2, 4},
		},
		{"counter", "add 2; read nil 2; read nil 1", "had been 2 before, and no add is negative", []int{2, 1}},
		{"counter", "add 2; add-and-get 3 4", "by 2 to at least 2, so this result must be at least 5", []int{1, 0}},
	} {
		text := ""
		for op := range strings.SplitSeq(test.ops, "; ") {
			words := strings.SplitN(op, " ", 3)
			text += fmt.Sprintf("0 :invoke :%s %s\n0 :ok :%[1]s %[3]s\n", words[0], words[1], words[len(words)-1])
		}
		file, err := history.Read(strings.NewReader(text), history.Options{})
		if err != nil {
			t.Fatal(err)
		}

		_, v := growthTest{model: test.model}.check(t, file.Entries)
		if !strings.HasSuffix(v.Reason, test.reason) || !slices.Equal(v.Conflict, test.conflict) {
			t.Errorf("%s: %v, conflict %v; want %q, %v", test.ops, v, v.Conflict, test.reason, test.conflict)
		}
	}
}

// Jepsen's tests are decided within the default budget, despite hundreds of timeouts.
func TestSolversWithManyTimeouts(t *testing.T) {
	amounts := []int64{0, 1, 2, 3, 4}
	for _, g := range []growthTest{
		{model: "set", clients: 10, applied: 50},
		{model: "set", clients: 30, reads: 5, applied: 50},
		{model: "counter", clients: 30, reads: 50, applied: 50, values: []int64{1}},
		{model: "counter", clients: 30, reads: 1, applied: 50, values: amounts},
		{model: "counter", clients: 30, reads: 50, applied: 0, values: amounts},
		{model: "counter", clients: 5, reads: 50, applied: 50, values: amounts},
		{model: "counter", clients: 10, reads: 30, applied: 100, values: amounts},
	} {
		g.ops, g.timeouts = 2000, 25
		for seed := range depth.Seeds(1, 5) {
			h := g.generate(rand.New(rand.NewPCG(seed, 6)))
			if _, v := g.check(t, h); v.Result != linearize.Linearizable {
				t.Errorf("%+v, seed %d: %v", g, seed, v)
			}

			// One more read misses an add that the last one has seen.
			stale := h[len(h)-1]
			stale.Call, stale.Return = stale.Return+1, stale.Return+2
			if all, ok := stale.Result.([]any); ok {
				stale.Result = all[1:]
			} else {
				stale.Result = stale.Result.(int64) - 1
			}
			if _, v := g.check(t, append(h, stale)); v.Result != linearize.Violation {
				t.Errorf("%+v, seed %d, with a stale read: %v", g, seed, v)
			}
		}
	}
}
