package linearize

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// chooser returns a random number in [0, n).
type chooser = func(n int) int

// seeded returns a deterministic chooser.
func seeded(seed uint64) chooser { return rand.New(rand.NewPCG(seed, 0)).IntN }

// rapidChooser returns a chooser whose choices rapid can shrink.
func rapidChooser(t *rapid.T) chooser {
	return func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "choice") }
}

// tester is the part of testing.TB that rapid.T also implements.
type tester interface {
	Helper()
	Fatalf(format string, args ...any)
}

// cellInput is an operation on the test model: a read, a write, a compare-and-swap or a lock.
type cellInput struct{ f, arg, old int }

const (
	cellRead = iota
	cellWrite
	cellSwap
	cellLock // sets the cell to 1; impossible unless it is 0
)

// cellModel returns a register with a lock. If narrow is set, it has the optional functions that prune a search.
func cellModel(narrow bool) Model[int, cellInput, int] {
	m := Model[int, cellInput, int]{
		Step: func(s int, in cellInput, out *int) (int, bool) {
			switch in.f {
			case cellWrite:
				return in.arg, true
			case cellSwap:
				if s == in.old {
					return in.arg, out == nil || *out == 1
				}
				return s, out == nil || *out == 0
			case cellLock:
				return 1, s == 0
			}
			return s, out == nil || *out == s
		},
	}
	if narrow {
		m.Hash = func(s int) uint64 { return uint64(s) }
		m.ReadOnly = func(in cellInput, out *int) bool {
			return in.f == cellRead || (in.f == cellSwap && out != nil && *out == 0)
		}
	}
	return m
}

// cellHistory returns a random history that is linearizable, except that an output is occasionally corrupted.
func cellHistory(choose chooser) []Event[cellInput, int] {
	var h []Event[cellInput, int]
	s := 0
	m := cellModel(false)
	for i := range 1 + choose(7) {
		in := cellInput{choose(4), choose(3), choose(3)}
		moment := int64(10 * i)
		e := Event[cellInput, int]{
			Client:  i,
			Call:    moment - int64(choose(25)),
			Return:  moment + int64(choose(25)),
			Input:   in,
			Outcome: Completed,
		}

		switch in.f {
		case cellRead:
			e.Output = s
		case cellSwap:
			if s == in.old {
				e.Output = 1
			}
		}

		next, ok := m.Step(s, in, &e.Output)
		switch {
		case !ok:
			e.Outcome = Refused
		case choose(4) > 0:
			s = next
		default:
			e.Outcome = Unknown
			if choose(2) == 0 {
				s = next
			}
		}
		if choose(12) == 0 {
			e.Output = choose(3)
		}
		h = append(h, e)
	}
	return h
}

// bruteForceModel tries every order that real time allows, with every subset of the
// operations with an unknown outcome.
func bruteForceModel(m Model[int, cellInput, int], h []Event[cellInput, int], relaxed []bool, done []bool, s int) bool {
	counts := func(i int) bool { return h[i].Outcome == Completed && !relaxed[i] }
	pending := false
	soonest := int64(0)
	for i, e := range h {
		if !done[i] && counts(i) && (!pending || e.Return < soonest) {
			pending = true
			soonest = e.Return
		}
	}
	if !pending {
		return true
	}

	for i, e := range h {
		if done[i] || e.Outcome == Refused || e.Call > soonest || waitsForClient(h, relaxed, done, i) {
			continue
		}
		var out *int
		if counts(i) {
			out = &e.Output
		}

		next, ok := m.Step(s, e.Input, out)
		if !ok {
			continue
		}

		done[i] = true
		if bruteForceModel(m, h, relaxed, done, next) {
			return true
		}
		done[i] = false
	}
	return false
}

// waitsForClient reports whether an answered operation that the client of h[i] ran before it isn't done yet.
func waitsForClient(h []Event[cellInput, int], relaxed, done []bool, i int) bool {
	for k, e := range h[:i] {
		if !done[k] && !relaxed[k] && e.Outcome == Completed && e.Client == h[i].Client {
			return true
		}
	}
	return false
}

// coarsenClock divides the operations among a few sequential clients, whose clock is so coarse that many times are equal.
func coarsenClock(h []Event[cellInput, int], choose chooser) {
	free := make([]int64, 1+choose(3))
	tick := int64(10 + choose(50))
	for i := range h {
		e := &h[i]
		e.Client = choose(len(free))
		e.Call = max(free[e.Client], e.Call/tick)
		e.Return = max(e.Call, e.Return/tick)
		free[e.Client] = e.Return
	}
}

// VerifyModelChecker compares every algorithm with brute force on a random history, and validates the linearization
// or the core. It is exported because only an external test can import package crosscheck.
func VerifyModelChecker(
	t tester, choose chooser, crossCheck func(Model[int, cellInput, int], []Event[cellInput, int]) Verdict,
) Result {
	t.Helper()
	h := cellHistory(choose)
	hasTies := choose(2) == 0
	if hasTies {
		coarsenClock(h, choose)
	}
	none := make([]bool, len(h))
	want := Violation
	if bruteForceModel(cellModel(false), h, none, make([]bool, len(h)), 0) {
		want = Linearizable
	}

	for _, narrow := range []bool{false, true} {
		m := cellModel(narrow)
		m.SequentialClients = hasTies
		v := CheckModel(m, h, Options{})
		if v.Result != want {
			t.Fatalf("brute force says %v, the check %v (narrowed: %v)\n%+v", want, v, narrow, h)
		}

		alone := crossCheck(m, h)
		if alone.Result != want {
			t.Fatalf("brute force says %v, porcupine alone %v\n%+v", want, alone, h)
		}
		if want == Linearizable {
			verifyOrder(t, m, h, alone.Order)
		}

		mc := newModelChecker(m, h, Options{})
		for _, ops := range mc.partitions() {
			mc.findTies(ops)
			if got := mc.newSearch(segment[int]{ops: mc.sortedByCall(ops)}).run(1 << 30); got != want {
				t.Fatalf("brute force says %v, the search %v\n%+v", want, got, h)
			}
		}

		for maxConfigs := range 4 { // a sweep that gives up early leaves the rest to a search
			mc := newModelChecker(m, h, Options{})
			mc.maxConfigs = maxConfigs
			var v Verdict
			mc.run(&v)
			if v.Result != want {
				t.Fatalf("brute force says %v, the check %v (at most %d configurations)\n%+v", want, v, maxConfigs, h)
			}
			if want == Linearizable {
				verifyOrder(t, m, h, v.Order)
			}
		}

		if want == Linearizable {
			verifyOrder(t, m, h, v.Order)
			continue
		}

		c := FindModelCore(m, h, v, Options{})
		relaxed := func(kept []int) []bool {
			r := slices.Repeat([]bool{true}, len(h))
			for _, i := range kept {
				r[i] = false
			}
			return r
		}
		if bruteForceModel(m, h, relaxed(c.Operations), make([]bool, len(h)), 0) {
			t.Fatalf("core %v is no contradiction\n%+v", c, h)
		}

		for k := range c.Operations {
			if !bruteForceModel(m, h, relaxed(slices.Delete(slices.Clone(c.Operations), k, k+1)), make([]bool, len(h)), 0) {
				t.Fatalf("core %v is not minimal\n%+v", c, h)
			}
		}
	}
	return want
}

// verifyOrder checks that an order respects real time and explains every response.
func verifyOrder(t tester, m Model[int, cellInput, int], h []Event[cellInput, int], order []int) {
	t.Helper()
	s := m.Init
	for n, i := range order {
		for _, later := range order[n:] {
			isEarlier := h[later].Return < h[i].Call || (h[later].Client == h[i].Client && later < i)
			if h[later].Outcome == Completed && isEarlier {
				t.Fatalf("order %v is against real time\n%+v", order, h)
			}
		}

		var out *int
		if h[i].Outcome == Completed {
			out = &h[i].Output
		}

		next, ok := m.Step(s, h[i].Input, out)
		if !ok && out != nil {
			t.Fatalf("order %v does not explain %d\n%+v", order, i, h)
		}
		if ok {
			s = next
		}
	}

	for i, op := range h {
		if op.Outcome == Completed && !slices.Contains(order, i) {
			t.Fatalf("order %v has no place for %d\n%+v", order, i, h)
		}
	}
}

// The reason for a violation lists all states that the operation could have observed.
func TestReasonNamesPossibleStates(t *testing.T) {
	write := func(client int, call, ret int64, value int, outcome Outcome) Event[cellInput, int] {
		return Event[cellInput, int]{
			Client: client, Call: call, Return: ret, Input: cellInput{f: cellWrite, arg: value}, Outcome: outcome,
		}
	}

	wrong := Event[cellInput, int]{Client: 2, Call: 3, Return: 6, Input: cellInput{f: cellRead}, Outcome: Completed, Output: 9}
	for _, c := range []struct {
		name, want string
		others     []Event[cellInput, int]
	}{
		{"one", "only be 1", []Event[cellInput, int]{write(1, 1, 2, 1, Completed), write(1, 7, 8, 2, Completed)}},
		{"written meanwhile", "only be 1 or 2", []Event[cellInput, int]{write(1, 1, 2, 1, Completed), write(1, 4, 5, 2, Completed)}},
		{
			"written without a response",
			"only be 1 or 2",
			[]Event[cellInput, int]{write(1, 1, 2, 1, Completed), write(3, 1, 0, 2, Unknown)},
		},
		{"overwritten in time", "only be 2", []Event[cellInput, int]{write(1, 0, 1, 1, Completed), write(1, 2, 2, 2, Completed)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := CheckModel(cellModel(true), append(c.others, wrong), Options{})
			if want := "between its call and its return the state could " + c.want; v.Result != Violation ||
				!strings.HasSuffix(v.Reason, want) {
				t.Errorf("%v; want a violation: %s", v, want)
			}
		})
	}
}
