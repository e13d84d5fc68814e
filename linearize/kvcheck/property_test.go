package kvcheck

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv/naive"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// linearizableByBruteForce tries every order that real time allows, with every subset of the operations with an
// unknown outcome.
func linearizableByBruteForce(h linearize.History) bool {
	return bruteForce(h, make([]bool, len(h)), naive.New())
}

func bruteForce(h linearize.History, done []bool, store *naive.Store) bool {
	pending := false
	soonest := int64(0)
	for i, op := range h {
		if !done[i] && op.Outcome == linearize.Completed && (!pending || op.Return < soonest) {
			pending = true
			soonest = op.Return
		}
	}
	if !pending {
		return true
	}

	for i, op := range h {
		if done[i] || op.Outcome == linearize.Refused || op.Call > soonest || waitsForClient(h, done, i) {
			continue
		}
		next := store.Clone()
		resp, _ := next.Apply(op.Request)
		if op.Outcome == linearize.Completed && (resp == nil || !reflect.DeepEqual(resp, op.Response)) {
			continue
		}

		done[i] = true
		if bruteForce(h, done, next) {
			return true
		}
		done[i] = false
	}
	return false
}

// waitsForClient reports whether an answered operation that the client of h[i] ran before it isn't done yet.
func waitsForClient(h linearize.History, done []bool, i int) bool {
	for k, op := range h[:i] {
		if !done[k] && op.Client == h[i].Client && op.Outcome == linearize.Completed && op.Return <= h[i].Call {
			return true
		}
	}
	return false
}

// verifyFaultFreeHistory checks that a correct store's history is linearizable, with a valid order.
func verifyFaultFreeHistory(t *rapid.T) {
	h := kvtest.Generate(kvtest.RapidChooser(t), kvtest.Params{
		Operations:     rapid.IntRange(0, 40).Draw(t, "operations"),
		Clients:        rapid.IntRange(1, 6).Draw(t, "clients"),
		Keys:           3,
		UnknownPercent: rapid.SampledFrom([]int{0, 10, 25}).Draw(t, "unknown"),
		PastReads:      true,
	})
	if rapid.Bool().Draw(t, "reversed") { // the order of a history has no meaning
		slices.Reverse(h)
		for i := range h {
			h[i].Client = i
		}
	}

	v := Check(h, linearize.Options{})
	if v.Result == linearize.Undecided && countUnknownWrites(h) > 8 {
		return // acceptable, because there are many ways to fill the gaps
	}
	if v.Result != linearize.Linearizable {
		t.Fatalf("%v\n%s", v, kvtest.Format(h))
	}
	if why := findOrderError(h, v.Order); why != "" {
		t.Fatalf("order %v: %s\n%s", v.Order, why, kvtest.Format(h))
	}
}

func countUnknownWrites(h linearize.History) int {
	n := 0
	for _, op := range h {
		if op.Outcome == linearize.Unknown && spec.MayWrite(op.Request) {
			n++
		}
	}
	return n
}

// findOrderError replays a linearization on the naive store.
func findOrderError(h linearize.History, order []int) string {
	store := naive.New()
	placed := make(map[int]bool)
	for i, at := range order {
		for _, later := range order[i:] {
			if h[later].Outcome == linearize.Completed && h[later].Return < h[at].Call {
				return "against real time"
			}
		}
		resp, _ := store.Apply(h[at].Request)
		if h[at].Outcome == linearize.Completed && (resp == nil || !reflect.DeepEqual(resp, h[at].Response)) {
			return "another response"
		}
		placed[at] = true
	}

	for i, op := range h {
		if op.Outcome == linearize.Completed && !placed[i] && !spec.IsSerializable(op.Request) {
			return "a response without a place"
		}
	}
	return ""
}

// compareWithBruteForce generates a tiny history and compares Check with brute force. It reports whether the history
// is linearizable.
func compareWithBruteForce(t kvtest.TB, choose kvtest.Chooser, f kvtest.Fault) bool {
	t.Helper()
	h := kvtest.Generate(choose, kvtest.Params{
		Operations: 1 + choose(6), Clients: 1 + choose(4), Keys: 1 + choose(2), UnknownPercent: 30 * choose(3), Fault: f, PastReads: true,
	})
	want := linearize.Violation
	if linearizableByBruteForce(h) {
		want = linearize.Linearizable
	}

	v := Check(h, linearize.Options{})
	if v.Result != want {
		t.Fatalf("brute force says %v, the check %v\n%s", want, v, kvtest.Format(h))
	}
	wantFromPorcupine(t, crosscheck.ForStore, h, want) // Check only falls back on it after a long search
	if v.Result == linearize.Violation && (v.Reason == "" || len(v.Conflict) == 0) {
		t.Fatalf("a violation without a reason: %+v", v)
	}
	return want == linearize.Linearizable
}

func TestFaultlessHistories(t *testing.T) { rapid.Check(t, verifyFaultFreeHistory) }

func FuzzFaultlessHistories(f *testing.F) { f.Fuzz(rapid.MakeFuzz(verifyFaultFreeHistory)) }

func TestAgainstBruteForce(t *testing.T) {
	rapid.Check(t, againstBruteForce)
}

func FuzzAgainstBruteForce(f *testing.F) { f.Fuzz(rapid.MakeFuzz(againstBruteForce)) }

func againstBruteForce(t *rapid.T) {
	compareWithBruteForce(t, kvtest.RapidChooser(t), kvtest.Fault(rapid.IntRange(0, int(kvtest.NumFaults)-1).Draw(t, "fault")))
}

// Each fault causes violations in some histories but not in all. Without a fault there are none.
func TestFaultsAreFound(t *testing.T) {
	for f := range kvtest.NumFaults {
		t.Run(f.String(), func(t *testing.T) {
			right, wrong := 0, 0
			for seed := range depth.Seeds(1000, 3000) {
				if compareWithBruteForce(t, kvtest.Seeded(seed), f) {
					right++
				} else {
					wrong++
				}
			}
			t.Logf("%d linearizable, %d violations", right, wrong)
			if (f == kvtest.NoFault) != (wrong == 0) || right == 0 {
				t.Errorf("%d linearizable, %d violations", right, wrong)
			}
		})
	}
}
