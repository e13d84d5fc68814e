package linearize

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

func intervalWords(op Operation) string { return fmt.Sprintf("[%d, %d]", op.Call, op.Return) }

func Put(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }

func Get(key string) kv.Request { return kv.RangeRequest{Span: kv.Span{Key: key}} }

// increment makes a counter that is 5 one more; otherwise it reads.
func increment() kv.Request {
	return kv.TxnRequest{
		Compare: []kv.Compare{{Key: "counter", Target: kv.TargetValue, Value: "5"}},
		Success: []kv.Request{Put("counter", "6")},
		Failure: []kv.Request{Get("counter")},
	}
}

func Header(r kv.Revision) kv.Header { return kv.Header{Revision: r} }

func PutOK(r kv.Revision) kv.Response { return kv.PutResponse{Header: Header(r)} }

func NotFound(r kv.Revision) kv.Response { return kv.RangeResponse{Header: Header(r)} }

// Found shows a key that was created at a revision and put version times since,
// with nothing in between.
func Found(r kv.Revision, key, value string, created kv.Revision, version int64) kv.Response {
	return kv.RangeResponse{Header: Header(r), Count: 1, KVs: []kv.KeyValue{{
		Key: key, Value: value, CreateRevision: created, ModRevision: created + kv.Revision(version) - 1, Version: version,
	}}}
}

func swapOK(r kv.Revision) kv.Response {
	return kv.TxnResponse{Header: Header(r), Succeeded: true, Responses: []kv.Response{PutOK(r)}}
}

func AnsweredOp(client int, call, ret int64, r kv.Request, resp kv.Response) Operation {
	return Operation{Client: client, Call: call, Return: ret, Request: r, Outcome: Answered, Response: resp}
}

func UnknownOp(client int, call int64, r kv.Request) Operation {
	return Operation{Client: client, Call: call, Request: r, Outcome: Unknown, Err: ErrTimeout}
}

var histories = []struct {
	name    string
	history History
	result  Result
	// order, or the operations in conflict and a part of the reason.
	order, conflict []int
	reason          string
}{
	{name: "empty", result: Linearizable},
	{
		name: "concurrent writes, ordered by what was read",
		history: History{
			AnsweredOp(1, 1, 5, Put("x", "1"), PutOK(3)),
			AnsweredOp(2, 2, 6, Put("x", "2"), PutOK(2)),
			AnsweredOp(3, 7, 8, Get("x"), Found(3, "x", "1", 2, 2)),
		},
		result: Linearizable, order: []int{1, 0, 2},
	},
	{
		name: "stale read",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(1, 3, 4, Put("x", "2"), PutOK(3)),
			AnsweredOp(2, 5, 6, Get("x"), Found(2, "x", "1", 2, 1)),
		},
		result: Violation, conflict: []int{2, 1},
		reason: "was called after operation 1 (client 1: put x 2: OK at revision 3) had been answered",
	},
	{
		name: "a read of the old value beside the write",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(1, 3, 6, Put("x", "2"), PutOK(3)),
			AnsweredOp(2, 4, 5, Get("x"), Found(2, "x", "1", 2, 1)),
		},
		result: Linearizable, order: []int{0, 2, 1},
	},
	{
		name: "a read of the future",
		history: History{
			AnsweredOp(2, 1, 2, Get("x"), Found(2, "x", "1", 2, 1)),
			AnsweredOp(1, 3, 4, Put("x", "1"), PutOK(2)),
		},
		result: Violation, conflict: []int{1, 0}, reason: "was called, although that made the revision",
	},
	{
		name: "lost update: both swaps succeed from the same value",
		history: History{
			AnsweredOp(1, 1, 2, Put("counter", "5"), PutOK(2)),
			AnsweredOp(1, 3, 6, increment(), swapOK(3)),
			AnsweredOp(2, 4, 7, increment(), swapOK(4)),
		},
		result: Violation, conflict: []int{2}, reason: "the answer would be FAILURE: counter=6 at revision 3",
	},
	{
		name: "lost update: both swaps made the same revision",
		history: History{
			AnsweredOp(1, 1, 2, Put("counter", "5"), PutOK(2)),
			AnsweredOp(1, 3, 6, increment(), swapOK(3)),
			AnsweredOp(2, 4, 7, increment(), swapOK(3)),
		},
		result: Violation, conflict: []int{1, 2}, reason: "both made revision 3",
	},
	{
		name: "doubled increment: one put, two revisions",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(2, 3, 4, Get("x"), Found(3, "x", "1", 2, 2)),
		},
		result: Violation, conflict: []int{1}, reason: "no operation can have made revision 3",
	},
	{
		name: "doubled write of an operation without an answer",
		history: History{
			UnknownOp(1, 1, Put("x", "1")),
			AnsweredOp(2, 3, 4, Get("x"), Found(3, "x", "1", 2, 2)),
		},
		result: Violation, conflict: []int{1}, reason: "even with the 1 without an answer",
	},
	{
		name: "phantom value",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(2, 3, 4, Get("x"), Found(2, "x", "7", 2, 1)),
		},
		result: Violation, conflict: []int{1}, reason: `at revision 2 the answer would be x=1`,
	},
	{
		name: "unknown write seen later",
		history: History{
			UnknownOp(1, 1, Put("x", "1")),
			AnsweredOp(2, 2, 3, Get("x"), NotFound(1)),
			AnsweredOp(2, 4, 5, Get("x"), Found(2, "x", "1", 2, 1)),
		},
		result: Linearizable, order: []int{1, 0, 2},
	},
	{
		name: "unknown write never seen",
		history: History{
			UnknownOp(1, 1, Put("x", "1")),
			AnsweredOp(2, 4, 5, Get("x"), NotFound(1)),
		},
		result: Linearizable, order: []int{1},
	},
	{
		name: "unknown write seen before its call",
		history: History{
			AnsweredOp(2, 1, 2, Get("x"), Found(2, "x", "1", 2, 1)),
			UnknownOp(1, 3, Put("x", "1")),
		},
		result: Violation, conflict: []int{0},
	},
	{
		name: "unknown write seen, then not",
		history: History{
			UnknownOp(1, 1, Put("x", "1")),
			AnsweredOp(2, 2, 3, Get("x"), Found(2, "x", "1", 2, 1)),
			AnsweredOp(2, 4, 5, Get("x"), NotFound(2)),
		},
		result: Violation, conflict: []int{1},
	},
	{
		name: "two unknown writes, of which one happened",
		history: History{
			UnknownOp(1, 1, Put("x", "1")),
			UnknownOp(2, 2, Put("x", "2")),
			AnsweredOp(3, 3, 4, Get("y"), NotFound(2)),
			AnsweredOp(3, 5, 6, Get("x"), Found(2, "x", "2", 2, 1)),
		},
		result: Linearizable, order: []int{1, 2, 3},
	},
	{
		name: "refused write that was seen",
		history: History{
			{Client: 1, Call: 1, Return: 2, Request: Put("x", "1"), Outcome: Refused, Err: kv.ErrTooLarge},
			AnsweredOp(2, 3, 4, Get("x"), Found(2, "x", "1", 2, 1)),
		},
		result: Violation, conflict: []int{1},
	},
	{
		name: "read at an explicit revision",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(1, 3, 4, Put("x", "2"), PutOK(3)),
			AnsweredOp(2, 5, 6, kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: 2}, Found(3, "x", "1", 2, 1)),
		},
		result: Linearizable, order: []int{0, 1, 2},
	},
	{
		name: "read at an explicit revision, of another one",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(1, 3, 4, Put("x", "2"), PutOK(3)),
			AnsweredOp(2, 5, 6, kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: 2}, Found(3, "x", "2", 2, 2)),
		},
		result: Violation, conflict: []int{2}, reason: "get x --rev=2",
	},
	{
		name: "a stale read that asked for one",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(2, 5, 6, kv.RangeRequest{Span: kv.Span{Key: "x"}, Serializable: true}, NotFound(1)),
		},
		result: Linearizable, order: []int{0},
	},
	{
		name: "wrong version",
		history: History{
			AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
			AnsweredOp(1, 3, 4, Put("x", "1"), PutOK(3)),
			AnsweredOp(2, 5, 6, Get("x"), Found(3, "x", "1", 3, 1)),
		},
		result: Violation, conflict: []int{2},
		reason: "differ in x=1 (created at 2, modified at 3, version 2), not x=1 (created at 3, modified at 3, version 1)",
	},
	{
		name: "revisions at the end of their type",
		history: History{
			UnknownOp(1, 1, Put("x", "1")),
			AnsweredOp(2, 2, 3, Get("x"), NotFound(1<<63-1)),
			AnsweredOp(2, 4, 5, Put("x", "1"), PutOK(1<<63-1)),
			AnsweredOp(2, 6, 7, Get("x"), NotFound(-1<<63)),
		},
		result: Violation, conflict: []int{3},
	},
}

func TestCheck(t *testing.T) {
	for _, test := range histories {
		t.Run(test.name, func(t *testing.T) {
			v := Check(test.history, Options{})
			t.Log(v)
			if v.Result != test.result || v.Err != nil {
				t.Fatalf("%v, want %v", v, test.result)
			}
			if v.Result == Linearizable && !slices.Equal(v.Order, test.order) {
				t.Errorf("order %v, want %v", v.Order, test.order)
			}
			if !slices.Equal(v.Conflict, test.conflict) {
				t.Errorf("conflict %v, want %v", v.Conflict, test.conflict)
			}
			if !strings.Contains(v.Reason, test.reason) {
				t.Errorf("reason %q, want %q in it", v.Reason, test.reason)
			}
			wantFromPorcupine(t, NewPorcupine, test.history, test.result)
			small := len(test.history) <= 6
			if small && !slices.ContainsFunc(test.history, func(op Operation) bool { return IsSerializable(op.Request) }) {
				if linearizableByBruteForce(test.history) != (test.result == Linearizable) {
					t.Error("brute force disagrees")
				}
			}
		})
	}
}

func TestVerdictCounts(t *testing.T) {
	v := Check(History{
		AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
		UnknownOp(2, 3, Get("x")),
		{Client: 3, Call: 4, Return: 5, Request: Put("", ""), Outcome: Refused, Err: kv.ErrEmptyKey},
		AnsweredOp(4, 6, 7, kv.TxnRequest{Success: []kv.Request{kv.RangeRequest{Span: kv.Span{Key: "x"}, Serializable: true}}},
			kv.TxnResponse{Header: Header(1), Succeeded: true, Responses: []kv.Response{NotFound(1)}}),
	}, Options{})
	if v.Operations != 2 || v.Refused != 1 || v.Serializable != 1 || v.String() != "linearizable (2 operations)" {
		t.Errorf("%+v", v)
	}
}

// While the budget lasts the verdict is the same; when it ends nothing is known,
// whether the history is right or wrong.
func TestBudget(t *testing.T) {
	for _, f := range []Fault{NoFault, PhantomValue, LostWrite} {
		for seed := range uint64(20) {
			h := Generate(Seeded(seed), Params{Operations: 30, Clients: 3, Keys: 2, UnknownPercent: 10, Fault: f})
			full := Check(h, Options{})
			if full.Result == Undecided {
				t.Fatalf("%v", full)
			}
			for steps := int64(1); steps <= full.Steps; steps++ {
				v := Check(h, Options{Steps: steps})
				if steps < full.Steps && (v.Result != Undecided || v.Steps != steps || v.Reason == "") {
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
	v := Check(History{{}}, Options{})
	if v.Result != Undecided || v.Err == nil || v.Reason == "" {
		t.Errorf("%+v", v)
	}
	if new(Verdict).Result != Undecided {
		t.Error("the zero verdict is not undecided")
	}
}

// Forty writes without an answer happened in the reverse order of their calls;
// the reads that show which was which keep the search straight.
func TestReadsNarrowTheSearch(t *testing.T) {
	const writes = 40
	var h History
	key := func(i int) string { return fmt.Sprintf("k%02d", i) }
	for i := range writes {
		h = append(h, UnknownOp(1, int64(i), Put(key(i), "1")))
	}
	for i := range writes {
		now := int64(writes + 2*i)
		h = append(h, AnsweredOp(2, now, now+1, Get(key(i)), Found(writes+1, key(i), "1", kv.Revision(writes+1-i), 1)))
	}
	v := Check(h, Options{Steps: 4 * writes * writes})
	if v.Result != Linearizable || v.Order[0] != writes-1 {
		t.Error(v)
	}
}

// Reads of the past see the past, so states with another past differ.
func TestDigest(t *testing.T) {
	after := func(requests ...kv.Request) Digest { return (&immutableStore{requests}).build().digest }
	a := after(Put("x", "1"), Delete("x", ""), Put("x", "3"))
	if a != after(Put("x", "1"), Delete("x", ""), Put("x", "3")) {
		t.Error("equal histories have unequal digests")
	}
	if a == after(Put("x", "2"), Delete("x", ""), Put("x", "3")) {
		t.Error("another past has the same digest")
	}
}

// Undo brings back all that a request changed, and its digest.
func TestUndo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		choose, model := RapidChooser(t), NewNaiveStore()
		st := (&immutableStore{}).build()
		type saved struct {
			mark     int
			revision kv.Revision
			digest   Digest
			answer   kv.Response
		}
		everything := kv.RangeRequest{Span: kv.Span{Key: "a", End: "\x00"}}
		readAll := func() kv.Response {
			mark := st.Mark()
			if err := st.Apply(everything); err != nil {
				t.Fatal(err)
			}
			answer := st.out.response(everything)
			st.Undo(mark)
			return answer
		}
		var marks []saved
		for range rapid.IntRange(1, 20).Draw(t, "requests") {
			r := RandomRequest(choose, Params{Keys: 3, PastReads: true}, model)
			model.Apply(r)
			answer := readAll()
			marks = append(marks, saved{st.Mark(), st.revision, st.digest, answer})
			st.Apply(r) //nolint:errcheck // some are refused
		}
		for _, m := range slices.Backward(marks) {
			st.Undo(m.mark)
			if st.revision != m.revision || st.digest != m.digest || !equal(everything, readAll(), m.answer) {
				t.Fatalf("revision %d after undo, digest %v; want %d, %v", st.revision, st.digest, m.revision, m.digest)
			}
		}
	})
}
