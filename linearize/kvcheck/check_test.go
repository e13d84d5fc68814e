package kvcheck

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// increment returns a transaction that changes the counter from 5 to 6, or else reads it.
func increment() kv.Request {
	return kv.TxnRequest{
		Compare: []kv.Compare{{Key: "counter", Target: kv.TargetValue, Value: "5"}},
		Success: []kv.Request{kvtest.Put("counter", "6")},
		Failure: []kv.Request{kvtest.Get("counter")},
	}
}

func swapOK(r kv.Revision) kv.Response {
	return kv.TxnResponse{Header: kvtest.Header(r), Succeeded: true, Responses: []kv.Response{kvtest.PutOK(r)}}
}

var histories = []struct {
	name    string
	history linearize.History
	result  linearize.Result
	// The expected linearization or, for a violation, the conflict and a substring of the reason.
	order, conflict []int
	reason          string
}{
	{name: "empty", result: linearize.Linearizable},
	{
		name: "concurrent writes, ordered by what was read",
		history: linearize.History{
			kvtest.Completed(1, 1, 5, kvtest.Put("x", "1"), kvtest.PutOK(3)),
			kvtest.Completed(2, 2, 6, kvtest.Put("x", "2"), kvtest.PutOK(2)),
			kvtest.Completed(3, 7, 8, kvtest.Get("x"), kvtest.Found(3, "x", "1", 2, 2)),
		},
		result: linearize.Linearizable, order: []int{1, 0, 2},
	},
	{
		name: "stale read",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 4, kvtest.Put("x", "2"), kvtest.PutOK(3)),
			kvtest.Completed(2, 5, 6, kvtest.Get("x"), kvtest.Found(2, "x", "1", 2, 1)),
		},
		result: linearize.Violation, conflict: []int{2, 1},
		reason: "was called after operation 1 (client 1: put x 2: OK at revision 3) had returned",
	},
	{
		name: "a read of the old value beside the write",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 6, kvtest.Put("x", "2"), kvtest.PutOK(3)),
			kvtest.Completed(2, 4, 5, kvtest.Get("x"), kvtest.Found(2, "x", "1", 2, 1)),
		},
		result: linearize.Linearizable, order: []int{0, 2, 1},
	},
	{
		name: "a read of the future",
		history: linearize.History{
			kvtest.Completed(2, 1, 2, kvtest.Get("x"), kvtest.Found(2, "x", "1", 2, 1)),
			kvtest.Completed(1, 3, 4, kvtest.Put("x", "1"), kvtest.PutOK(2)),
		},
		result: linearize.Violation, conflict: []int{1, 0}, reason: "was called, although the latter created that revision",
	},
	{
		name: "lost update: both swaps succeed from the same value",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("counter", "5"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 6, increment(), swapOK(3)),
			kvtest.Completed(2, 4, 7, increment(), swapOK(4)),
		},
		result: linearize.Violation, conflict: []int{2}, reason: "the response would be FAILURE: counter=6 at revision 3",
	},
	{
		name: "lost update: both swaps made the same revision",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("counter", "5"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 6, increment(), swapOK(3)),
			kvtest.Completed(2, 4, 7, increment(), swapOK(3)),
		},
		result: linearize.Violation, conflict: []int{1, 2}, reason: "both created revision 3",
	},
	{
		name: "doubled increment: one put, two revisions",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(2, 3, 4, kvtest.Get("x"), kvtest.Found(3, "x", "1", 2, 2)),
		},
		result: linearize.Violation, conflict: []int{1}, reason: "no operation could have created revision 3",
	},
	{
		name: "doubled write of an operation with an unknown outcome",
		history: linearize.History{
			kvtest.Unknown(1, 1, kvtest.Put("x", "1")),
			kvtest.Completed(2, 3, 4, kvtest.Get("x"), kvtest.Found(3, "x", "1", 2, 2)),
		},
		result: linearize.Violation, conflict: []int{1}, reason: "even with the 1 without a response",
	},
	{
		name: "phantom value",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(2, 3, 4, kvtest.Get("x"), kvtest.Found(2, "x", "7", 2, 1)),
		},
		result: linearize.Violation, conflict: []int{1}, reason: `at revision 2 the response would be x=1`,
	},
	{
		name: "unknown write seen later",
		history: linearize.History{
			kvtest.Unknown(1, 1, kvtest.Put("x", "1")),
			kvtest.Completed(2, 2, 3, kvtest.Get("x"), kvtest.NotFound(1)),
			kvtest.Completed(2, 4, 5, kvtest.Get("x"), kvtest.Found(2, "x", "1", 2, 1)),
		},
		result: linearize.Linearizable, order: []int{1, 0, 2},
	},
	{
		name: "unknown write never seen",
		history: linearize.History{
			kvtest.Unknown(1, 1, kvtest.Put("x", "1")),
			kvtest.Completed(2, 4, 5, kvtest.Get("x"), kvtest.NotFound(1)),
		},
		result: linearize.Linearizable, order: []int{1},
	},
	{
		name: "unknown write seen before its call",
		history: linearize.History{
			kvtest.Completed(2, 1, 2, kvtest.Get("x"), kvtest.Found(2, "x", "1", 2, 1)),
			kvtest.Unknown(1, 3, kvtest.Put("x", "1")),
		},
		result: linearize.Violation, conflict: []int{0},
	},
	{
		name: "unknown write seen, then not",
		history: linearize.History{
			kvtest.Unknown(1, 1, kvtest.Put("x", "1")),
			kvtest.Completed(2, 2, 3, kvtest.Get("x"), kvtest.Found(2, "x", "1", 2, 1)),
			kvtest.Completed(2, 4, 5, kvtest.Get("x"), kvtest.NotFound(2)),
		},
		result: linearize.Violation, conflict: []int{2},
	},
	{
		name: "two unknown writes, of which one happened",
		history: linearize.History{
			kvtest.Unknown(1, 1, kvtest.Put("x", "1")),
			kvtest.Unknown(2, 2, kvtest.Put("x", "2")),
			kvtest.Completed(3, 3, 4, kvtest.Get("y"), kvtest.NotFound(2)),
			kvtest.Completed(3, 5, 6, kvtest.Get("x"), kvtest.Found(2, "x", "2", 2, 1)),
		},
		result: linearize.Linearizable, order: []int{1, 2, 3},
	},
	{
		name: "refused write that was seen",
		history: linearize.History{
			{Client: 1, Call: 1, Return: 2, Request: kvtest.Put("x", "1"), Outcome: linearize.Refused, Err: kv.ErrTooLarge},
			kvtest.Completed(2, 3, 4, kvtest.Get("x"), kvtest.Found(2, "x", "1", 2, 1)),
		},
		result: linearize.Violation, conflict: []int{1},
	},
	{
		name: "read at an explicit revision",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 4, kvtest.Put("x", "2"), kvtest.PutOK(3)),
			kvtest.Completed(2, 5, 6, kv.RangeRequest{Key: "x", Revision: 2}, kvtest.Found(3, "x", "1", 2, 1)),
		},
		result: linearize.Linearizable, order: []int{0, 1, 2},
	},
	{
		name: "read at an explicit revision, of another one",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 4, kvtest.Put("x", "2"), kvtest.PutOK(3)),
			kvtest.Completed(2, 5, 6, kv.RangeRequest{Key: "x", Revision: 2}, kvtest.Found(3, "x", "2", 2, 2)),
		},
		result: linearize.Violation, conflict: []int{2}, reason: "get x --rev=2",
	},
	{
		name: "a stale read that asked for one",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(2, 5, 6, kv.RangeRequest{Key: "x", Serializable: true}, kvtest.NotFound(1)),
		},
		result: linearize.Linearizable, order: []int{0},
	},
	{
		name: "wrong version",
		history: linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 4, kvtest.Put("x", "1"), kvtest.PutOK(3)),
			kvtest.Completed(2, 5, 6, kvtest.Get("x"), kvtest.Found(3, "x", "1", 3, 1)),
		},
		result: linearize.Violation, conflict: []int{2},
		reason: "differ in x=1 (created at 2, modified at 3, version 2), not x=1 (created at 3, modified at 3, version 1)",
	},
	{
		name: "revisions at the end of their type",
		history: linearize.History{
			kvtest.Unknown(1, 1, kvtest.Put("x", "1")),
			kvtest.Completed(2, 2, 3, kvtest.Get("x"), kvtest.NotFound(1<<63-1)),
			kvtest.Completed(2, 4, 5, kvtest.Put("x", "1"), kvtest.PutOK(1<<63-1)),
			kvtest.Completed(2, 6, 7, kvtest.Get("x"), kvtest.NotFound(-1<<63)),
		},
		result: linearize.Violation, conflict: []int{3},
	},
}

func TestCheck(t *testing.T) {
	for _, test := range histories {
		t.Run(test.name, func(t *testing.T) {
			v := Check(test.history, linearize.Options{})
			t.Log(v)
			if v.Result != test.result || v.Err != nil {
				t.Fatalf("%v, want %v", v, test.result)
			}
			if v.Result == linearize.Linearizable && !slices.Equal(v.Order, test.order) {
				t.Errorf("order %v, want %v", v.Order, test.order)
			}
			if !slices.Equal(v.Conflict, test.conflict) {
				t.Errorf("conflict %v, want %v", v.Conflict, test.conflict)
			}
			if !strings.Contains(v.Reason, test.reason) {
				t.Errorf("reason %q, want %q in it", v.Reason, test.reason)
			}
			wantFromPorcupine(t, crosscheck.ForStore, test.history, test.result)

			small := len(test.history) <= 6
			if small &&
				!slices.ContainsFunc(test.history, func(op linearize.Operation) bool { return spec.IsSerializable(op.Request) }) {
				if linearizableByBruteForce(test.history) != (test.result == linearize.Linearizable) {
					t.Error("brute force disagrees")
				}
			}
		})
	}
}

func TestVerdictCounts(t *testing.T) {
	v := Check(linearize.History{
		kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
		kvtest.Unknown(2, 3, kvtest.Get("x")),
		{Client: 3, Call: 4, Return: 5, Request: kvtest.Put("", ""), Outcome: linearize.Refused, Err: kv.ErrEmptyKey},
		kvtest.Completed(4, 6, 7, kv.TxnRequest{
			Success: []kv.Request{kv.RangeRequest{Key: "x", Serializable: true}},
		},
			kv.TxnResponse{Header: kvtest.Header(1), Succeeded: true, Responses: []kv.Response{kvtest.NotFound(1)}}),
	}, linearize.Options{})
	const want = "linearizable (2 operations). " +
		"Not counted: 1 refused request and 1 serializable read (--consistency=s), which may be stale."
	if v.Operations != 2 || v.Refused != 1 || v.Serializable != 1 || v.String() != want {
		t.Errorf("%+v", v)
	}
}

// With too small a budget, the result is undecided whether or not the history is linearizable.
func TestBudget(t *testing.T) {
	for _, f := range []kvtest.Fault{kvtest.NoFault, kvtest.PhantomValue, kvtest.LostWrite} {
		for seed := range uint64(20) {
			h := kvtest.Generate(kvtest.Seeded(seed), kvtest.Params{
				Operations: 30, Clients: 3, Keys: 2, UnknownPercent: 10, Fault: f,
			})
			full := Check(h, linearize.Options{})
			if full.Result == linearize.Undecided {
				t.Fatalf("%v", full)
			}

			for steps := int64(1); steps <= full.Steps; steps++ {
				v := Check(h, linearize.Options{Steps: steps})
				if steps < full.Steps && (v.Result != linearize.Undecided || v.Steps != steps || v.Reason == "") {
					t.Fatalf("seed %d: %d of %d steps: %+v", seed, steps, full.Steps, v)
				}
				if steps == full.Steps && v.String() != full.String() {
					t.Fatalf("seed %d: with all %d steps %v, before %v", seed, steps, v, full)
				}
			}
		}
	}
}

func TestInvalidHistoryIsUndecided(t *testing.T) {
	v := Check(linearize.History{{}}, linearize.Options{})
	if v.Result != linearize.Undecided || v.Err == nil || v.Reason == "" {
		t.Errorf("%+v", v)
	}
	if new(linearize.Verdict).Result != linearize.Undecided {
		t.Error("the zero verdict is not undecided")
	}
}

// Forty writes with an unknown outcome took effect in reverse call order. The mod revisions in later reads must guide
// the search to that order.
func TestReadsNarrowTheSearch(t *testing.T) {
	const writes = 40
	var h linearize.History
	key := func(i int) string { return fmt.Sprintf("k%02d", i) }
	for i := range writes {
		h = append(h, kvtest.Unknown(1, int64(i), kvtest.Put(key(i), "1")))
	}

	for i := range writes {
		now := int64(writes + 2*i)
		h = append(h, kvtest.Completed(2, now, now+1, kvtest.Get(key(i)), kvtest.Found(writes+1, key(i), "1", kv.Revision(writes+1-i), 1)))
	}

	v := Check(h, linearize.Options{Steps: 4 * writes * writes})
	if v.Result != linearize.Linearizable || v.Order[0] != writes-1 {
		t.Error(v)
	}
}

func wantFromPorcupine(t kvtest.TB, newChecker func(linearize.History) *crosscheck.Checker, h linearize.History, want linearize.Result) {
	t.Helper()
	if v := newChecker(h).Check(linearize.Options{}); v.Result != want {
		t.Fatalf("porcupine: %v, want %v\n%s", v, want, kvtest.Format(h))
	}
}

// The applied log can't make a history pass that is not linearizable without it.
func TestLogIsOnlyAHint(t *testing.T) {
	write := kvtest.Put("a", "1")
	read := kvtest.Completed(2, 5, 6, kvtest.Get("b"), kvtest.NotFound(3))
	refused := linearize.Operation{Client: 1, Call: 1, Return: 2, Request: write, Outcome: linearize.Refused, Err: kv.ErrNoLeader}
	noEffect := kvtest.Unknown(3, 1, kv.DeleteRangeRequest{Key: "c"})
	log := []linearize.AppliedEntry{
		{Index: 1, Revision: 2, Op: 0, Request: write, Changed: true},
		{Index: 2, Revision: 3, Op: 0, Request: write, Changed: true},
	}
	for _, first := range []linearize.Operation{kvtest.Completed(1, 1, 2, write, kvtest.PutOK(3)), kvtest.Unknown(1, 1, write), refused} {
		h := linearize.History{first, noEffect, kvtest.Unknown(4, 1, noEffect.Request), read}
		wantFromPorcupine(t, crosscheck.ForStore, h, linearize.Violation)
		if v := Check(h, linearize.Options{Applied: log}); v.Result != linearize.Violation {
			t.Errorf("%v put, applied twice: %v", first.Outcome, v)
		}
		anonymous := []linearize.AppliedEntry{
			{Index: 1, Revision: 2, Op: -1, Request: write, Changed: true},
			{Index: 2, Revision: 3, Op: -1, Request: write, Changed: true},
		}
		if v := Check(h, linearize.Options{Applied: anonymous}); v.Result != linearize.Violation {
			t.Errorf("%v put, and one that nobody sent: %v", first.Outcome, v)
		}
	}
}

// A comparison of mod revisions is the only evidence of the order of three timed-out writes.
func TestComparisonNarrowsTheSearch(t *testing.T) {
	for mod := range int64(6) {
		txn := kv.TxnRequest{Compare: []kv.Compare{{Key: "a", Target: kv.TargetMod, Operator: kv.Equal, Number: mod}}}
		h := linearize.History{
			kvtest.Unknown(1, 1, kvtest.Put("a", "")), kvtest.Unknown(2, 1, kvtest.Put("b", "")), kvtest.Unknown(3, 1, kvtest.Put("a", "2")),
			kvtest.Completed(4, 2, 3, txn, kv.TxnResponse{Header: kvtest.Header(4), Succeeded: true}),
		}
		want := linearize.Violation
		if mod == 3 || mod == 4 {
			want = linearize.Linearizable
		}
		if v := Check(h, linearize.Options{}); v.Result != want {
			t.Errorf("mod revision %d: %v, want %v", mod, v, want)
		}
	}
}

// Without any revision, Check still compares the values.
func TestHistoryWithoutRevisions(t *testing.T) {
	for value, want := range map[string]linearize.Result{"1": linearize.Linearizable, "2": linearize.Violation} {
		h := linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("a", "1"), kvtest.PutOK(0)),
			kvtest.Completed(1, 3, 4, kvtest.Get("a"), kvtest.Found(0, "a", value, 0, 1)),
		}
		if v := Check(h, linearize.Options{}); v.Result != want || !v.ValuesOnly {
			t.Errorf("%s: %v, want %v", value, v, want)
		}
	}
}
