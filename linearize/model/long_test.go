package model_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// growingHistory builds up a state with n elements, and then observes it. The result of the last operation depends on
// last, and is correct only if that is n-1.
type growingHistory struct {
	name, model, initial string
	generate             func(n, last int64) []history.Entry
}

// times returns the results of item for 0 to n-1.
func times[T any](n int64, item func(i int64) T) (list []T) {
	for i := range n {
		list = append(list, item(i))
	}
	return list
}

// calls returns n calls of f with the values 0 to n-1.
func calls(f string, n int64) []history.Entry {
	return times(n, func(i int64) history.Entry { return history.Entry{F: f, Value: i} })
}

// results returns the numbers from 0 to n-2, followed by last.
func results(n, last int64) []any { return append(times(n-1, func(i int64) any { return i }), last) }

var growingHistories = []growingHistory{
	{"queue", "queue", "", func(n, last int64) []history.Entry {
		h := calls("enqueue", n)
		for _, v := range results(n, last) {
			h = append(h, history.Entry{F: "dequeue", Result: v})
		}
		return h
	}},
	{"drain", "queue", "", func(n, last int64) []history.Entry {
		return append(calls("enqueue", n), history.Entry{F: "drain", Result: results(n, last)})
	}},
	{"stack", "stack", "", func(n, last int64) []history.Entry {
		h := calls("push", n)
		slices.Reverse(h)
		for _, v := range results(n, last) {
			h = append(h, history.Entry{F: "pop", Result: v})
		}
		return h
	}},
	{"multi-register", "multi-register", "", func(n, last int64) []history.Entry {
		values := results(n, last)
		h := times(n, func(i int64) history.Entry { return history.Entry{F: "write", Key: fmt.Sprint(i), Value: i} })
		return append(h, history.Entry{
			F:      "txn",
			Value:  times(n, func(i int64) any { return []any{"r", i, nil} }),
			Result: times(n, func(i int64) any { return []any{"r", i, values[i]} }),
		})
	}},
	{"append-kv", "append-kv", "", func(n, last int64) []history.Entry {
		text := strings.Join(times(n-1, func(i int64) string { return fmt.Sprint(i) }), "") + fmt.Sprint(last)
		return append(calls("append", n), history.Entry{F: "get", Result: text})
	}},
	{"set", "set", "", func(n, last int64) []history.Entry {
		return append(calls("add", n+1), history.Entry{F: "remove", Value: n}, history.Entry{F: "read", Result: results(n, last)})
	}},
	{"bank", "bank", "0", func(n, last int64) []history.Entry {
		h := times(n, func(i int64) history.Entry {
			return history.Entry{F: "transfer", Value: map[string]any{"from": i, "to": i + 1, "amount": int64(1)}}
		})
		return append(h, history.Entry{F: "read", Result: map[string]any{"0": int64(-1), fmt.Sprint(last + 1): int64(1)}})
	}},
	{"semaphore", "semaphore", "1000000", func(n, last int64) []history.Entry {
		h := times(n, func(i int64) history.Entry { return history.Entry{F: "acquire", Name: fmt.Sprint(i)} })
		return append(h, history.Entry{F: "release", Name: fmt.Sprint(last)})
	}},
	{"failed-swaps", "cas-register", "observed", func(n, last int64) []history.Entry {
		h := times(n, func(i int64) history.Entry { return history.Entry{F: "cas", Value: []any{-i, i}, Result: false} })
		return append(h, history.Entry{F: "read", Result: last})
	}},
}

// sequential lets one client run the operations of h one after another.
func sequential(h []history.Entry) []history.Entry {
	for i := range h {
		h[i].Call, h[i].Return, h[i].Outcome = int64(2*i+1), int64(2*i+2), linearize.Completed
	}
	return h
}

// entries returns a history with n elements that is linearizable or not, as want says.
func (g growingHistory) entries(n int64, want linearize.Result) []history.Entry {
	last := n - 1
	if want == linearize.Violation {
		last = -2
	}
	h, _, _ := model.SplitDrains(sequential(g.generate(n, last)))
	return h
}

// check fails the test unless h gets the wanted result and, if that is a violation, an explanation.
func (g growingHistory) check(t testing.TB, h []history.Entry, want linearize.Result, explains bool) {
	t.Helper()
	m, _ := model.Find(g.model)
	initial, _ := model.ParseInitial(strings.Fields(g.initial))
	p, err := m.Prepare(h, model.Options{Initial: initial})
	if err != nil {
		t.Fatal(err)
	}

	v := p.Check(linearize.Options{})
	if v.Result != want {
		t.Fatalf("got %v, want %v", v, want)
	}
	if explains && want == linearize.Violation && len(p.Core(v, linearize.Options{}).Operations) == 0 {
		t.Fatalf("no operations explain %v", v)
	}
}

var bothResults = []linearize.Result{linearize.Linearizable, linearize.Violation}

// A history with only one order gets a verdict, and its memory grows about linearly. That also holds if the clock is so
// coarse that only the client reveals the order.
func TestLongHistoriesWithOneOrder(t *testing.T) {
	for _, g := range growingHistories {
		for _, want := range bothResults {
			for _, opsPerTick := range []int64{1, 5000} {
				t.Run(fmt.Sprintf("%s/%v/%d", g.name, want, opsPerTick), func(t *testing.T) {
					allocated := func(n int64) uint64 {
						h := g.entries(n, want)
						for i := range h {
							h[i].Call /= opsPerTick
							h[i].Return /= opsPerTick
						}

						var before, after runtime.MemStats
						runtime.ReadMemStats(&before)
						g.check(t, h, want, false)
						runtime.ReadMemStats(&after)
						return after.TotalAlloc - before.TotalAlloc
					}

					// Quadratic growth would be a factor of 64.
					if small, large := allocated(1000), allocated(8000); large > 20*small {
						t.Errorf("8 times the elements take %d instead of %d bytes", large, small)
					}
				})
			}
		}
	}
}

// The reason for a stale read lists the possible states only if the reader can tell them apart.
func TestReasonOmitsIndistinguishableStates(t *testing.T) {
	for keys, wantsStates := range map[int64]bool{2: true, 90: false, 150: false} {
		h := times(keys, func(i int64) history.Entry { return history.Entry{F: "write", Key: fmt.Sprint(i), Value: i} })
		key := fmt.Sprint(keys - 1)
		h = sequential(append(h,
			history.Entry{F: "write", Key: key, Value: int64(-1)},
			history.Entry{F: "write", Key: key, Value: int64(-2)},
			history.Entry{
				F:      "txn",
				Value:  []any{[]any{"r", int64(0), nil}, []any{"r", keys - 1, nil}},
				Result: []any{[]any{"r", int64(0), int64(0)}, []any{"r", keys - 1, keys - 1}},
			},
		))
		// The two writes are concurrent.
		h[keys+1].Client = 1
		h[keys+1].Call = h[keys].Call

		m, _ := model.Find("multi-register")
		p, err := m.Prepare(h, model.Options{})
		if err != nil {
			t.Fatal(err)
		}
		v := p.Check(linearize.Options{})
		if v.Result != linearize.Violation || strings.Contains(v.Reason, "could only be") != wantsStates {
			t.Errorf("with %d keys: got %v, want a violation that lists the states: %t", keys, v, wantsStates)
		}
	}
}

// BenchmarkOneOrder checks histories whose state keeps growing, and explains the violations.
func BenchmarkOneOrder(b *testing.B) {
	for _, g := range growingHistories {
		for _, want := range bothResults {
			for _, n := range []int64{5000, 20_000, 80_000} {
				b.Run(fmt.Sprintf("history=%s/result=%v/n=%d", g.name, want, n), func(b *testing.B) {
					h := g.entries(n, want)
					for b.Loop() {
						g.check(b, h, want, true)
					}
				})
			}
		}
	}
}
