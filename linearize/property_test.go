package linearize

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

func RapidChooser(t *rapid.T) Chooser {
	return func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "choice") }
}

// verifyFaultFreeHistory: what a right store answers is linearizable, and the order says how.
func verifyFaultFreeHistory(t *rapid.T) {
	h := Generate(RapidChooser(t), Params{
		Operations:     rapid.IntRange(0, 40).Draw(t, "operations"),
		Clients:        rapid.IntRange(1, 6).Draw(t, "clients"),
		Keys:           3,
		UnknownPercent: rapid.SampledFrom([]int{0, 10, 25}).Draw(t, "unknown"),
		PastReads:      true,
	})
	v := Check(h, Options{})
	if v.Result == Undecided && countUnknownWrites(h) > 8 {
		return // honest: many ways to fill the gaps
	}
	if v.Result != Linearizable {
		t.Fatalf("%v\n%s", v, Format(h))
	}
	if why := findOrderError(h, v.Order); why != "" {
		t.Fatalf("order %v: %s\n%s", v.Order, why, Format(h))
	}
}

func countUnknownWrites(h History) int {
	n := 0
	for _, op := range h {
		if op.Outcome == Unknown && MayWrite(op.Request) {
			n++
		}
	}
	return n
}

// findOrderError replays an order of effect on the naive store.
func findOrderError(h History, order []int) string {
	store := NewNaiveStore()
	placed := make(map[int]bool)
	for i, at := range order {
		for _, later := range order[i:] {
			if h[later].Outcome == Answered && h[later].Return < h[at].Call {
				return "against real time"
			}
		}
		resp := store.Apply(h[at].Request)
		if h[at].Outcome == Answered && (resp == nil || !equal(h[at].Request, resp, h[at].Response)) {
			return "another answer"
		}
		placed[at] = true
	}
	for i, op := range h {
		if op.Outcome == Answered && !placed[i] && !IsSerializable(op.Request) {
			return "an answer without a place"
		}
	}
	return ""
}

// TB is what a test and a rapid property have in common.
type TB interface {
	Helper()
	Fatalf(format string, args ...any)
}

// compareWithBruteForce: on histories small enough to try every order, right or spoilt, the
// verdict is that of brute force. It returns whether brute force found an order.
func compareWithBruteForce(t TB, choose Chooser, f Fault) bool {
	t.Helper()
	h := Generate(choose, Params{
		Operations: 1 + choose(6), Clients: 1 + choose(4), Keys: 1 + choose(2), UnknownPercent: 30 * choose(3), Fault: f, PastReads: true,
	})
	want := Violation
	if linearizableByBruteForce(h) {
		want = Linearizable
	}
	v := Check(h, Options{})
	if v.Result != want {
		t.Fatalf("brute force says %v, the check %v\n%s", want, v, Format(h))
	}
	if v.Result == Violation && (v.Reason == "" || len(v.Conflict) == 0) {
		t.Fatalf("a violation without a reason: %+v", v)
	}
	return want == Linearizable
}

func Format(h History) string {
	text := ""
	for i, op := range h {
		text += h.Describe(i) + " " + op.Outcome.String() +
			" " + intervalWords(op) + "\n"
	}
	return text
}

func TestFaultlessHistories(t *testing.T) { rapid.Check(t, verifyFaultFreeHistory) }

func FuzzFaultlessHistories(f *testing.F) { f.Fuzz(rapid.MakeFuzz(verifyFaultFreeHistory)) }

func TestAgainstBruteForce(t *testing.T) {
	rapid.Check(t, againstBruteForce)
}

func FuzzAgainstBruteForce(f *testing.F) { f.Fuzz(rapid.MakeFuzz(againstBruteForce)) }

func againstBruteForce(t *rapid.T) {
	compareWithBruteForce(t, RapidChooser(t), Fault(rapid.IntRange(0, int(NumFaults)-1).Draw(t, "fault")))
}

// Each fault shows in some histories and not in others; none shows without one.
func TestFaultsAreFound(t *testing.T) {
	for f := NoFault; f < NumFaults; f++ {
		t.Run(f.String(), func(t *testing.T) {
			right, wrong := 0, 0
			for seed := range uint64(3000) {
				if compareWithBruteForce(t, Seeded(seed), f) {
					right++
				} else {
					wrong++
				}
			}
			t.Logf("%d linearizable, %d violations", right, wrong)
			if (f == NoFault) != (wrong == 0) || right == 0 {
				t.Errorf("%d linearizable, %d violations", right, wrong)
			}
		})
	}
}

// The model and the naive store were written apart, and agree.
func TestAgainstNaiveStore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		choose, store, model := RapidChooser(t), NewNaiveStore(), newImmutableStore()
		for range rapid.IntRange(1, 30).Draw(t, "requests") {
			r := RandomRequest(choose, Params{Keys: 3, PastReads: true}, store)
			want := store.Apply(r)
			next, got, err := model.Apply(r)
			if err != nil && (want != nil || next != model) || err == nil && !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: model %v, %v; naive %v", r, got, err, want)
			}
			model = next
			if model.Revision() != store.Revision() {
				t.Fatalf("%s: model at revision %d, naive at %d", r, model.Revision(), store.Revision())
			}
		}
	})
}
