package spec_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/naive"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// immutableStore represents a state of the specification by the requests that led to it.
type immutableStore struct{ requests []kv.Request }

func newImmutableStore() *immutableStore { return &immutableStore{} }

// build replays the requests on a new store.
func (s *immutableStore) build() *spec.Store {
	st := spec.New(spec.Options{KeepPast: true, Digest: true, Journal: true})
	for _, r := range s.requests {
		st.Apply(r) //nolint:errcheck // it succeeded before
	}
	return st
}

func (s *immutableStore) Revision() kv.Revision { return s.build().Revision() }

func (s *immutableStore) Apply(r kv.Request) (*immutableStore, kv.Response, error) {
	st := s.build()
	if err := st.Apply(r); err != nil {
		return s, nil, err
	}
	return &immutableStore{append(slices.Clone(s.requests), r)}, st.Response(r), nil
}

func txnOK(r kv.Revision, inner ...kv.Response) kv.Response {
	return kv.TxnResponse{Header: kvtest.Header(r), Succeeded: true, Responses: inner}
}

// The steps run in sequence on one store.
func TestApply(t *testing.T) {
	a4 := kv.KeyValue{Key: "a", Value: "2", CreateRevision: 2, ModRevision: 4, Version: 2}
	b3 := kv.KeyValue{Key: "b", Value: "1", CreateRevision: 3, ModRevision: 3, Version: 1}
	s := newImmutableStore()
	for i, step := range []struct {
		request kv.Request
		want    kv.Response
	}{
		{kvtest.Get("a"), kvtest.NotFound(1)},
		{kvtest.Delete("a", ""), kvtest.Deleted(1, 0)},
		{kvtest.Put("a", "1"), kvtest.PutOK(2)},
		{kvtest.Put("b", "1"), kvtest.PutOK(3)},
		{kvtest.Put("a", "2"), kvtest.PutOK(4)},
		{
			kv.RangeRequest{Key: "a", End: "c"},
			kv.RangeResponse{Header: kvtest.Header(4), KVs: []kv.KeyValue{a4, b3}, Count: 2},
		},
		{
			kv.RangeRequest{Key: "a", End: "b"},
			kv.RangeResponse{Header: kvtest.Header(4), KVs: []kv.KeyValue{a4}, Count: 1},
		},
		{kv.RangeRequest{Key: "b", End: "a"}, kvtest.NotFound(4)},
		{
			kv.RangeRequest{Key: "a", End: "\x00", Limit: 1},
			kv.RangeResponse{Header: kvtest.Header(4), KVs: []kv.KeyValue{a4}, Count: 2, More: true},
		},
		{
			kv.RangeRequest{Key: "a", End: "\x00", Limit: 2},
			kv.RangeResponse{Header: kvtest.Header(4), KVs: []kv.KeyValue{a4, b3}, Count: 2},
		},
		{kv.RangeRequest{Key: "a", Revision: 3}, kvtest.Found(4, "a", "1", 2, 1)},
		{kv.RangeRequest{Key: "a", Revision: 1}, kvtest.NotFound(4)},
		{kv.RangeRequest{Key: "b", Revision: -1}, kvtest.Found(4, "b", "1", 3, 1)},
		// Headers inside a transaction: the old revision, then the new one; none for an inner transaction.
		{
			kvtest.Txn(kvtest.Get("c"), kvtest.Put("c", "1"), kvtest.Get("c"), kvtest.Txn(kvtest.Get("c")), kv.RangeRequest{Key: "c", Revision: 4}, kvtest.Delete("x", "")),
			txnOK(5, kvtest.NotFound(4), kvtest.PutOK(5), kvtest.Found(5, "c", "1", 5, 1), txnOK(0, kvtest.Found(5, "c", "1", 5, 1)), kvtest.NotFound(5), kvtest.Deleted(5, 0)),
		},
		// Comparisons, inner ones too, look at the state before.
		{
			kvtest.Txn(kvtest.Put("c", "2"), kv.TxnRequest{
				Compare: []kv.Compare{{Key: "c", Target: kv.TargetValue, Value: "1"}},
				Success: []kv.Request{kvtest.Get("c")},
			}),
			txnOK(6, kvtest.PutOK(6), txnOK(0, kvtest.Found(6, "c", "2", 5, 2))),
		},
		{kvtest.Txn(), txnOK(6)},
		{kvtest.Txn(kvtest.Get("z"), kvtest.Delete("z", "")), txnOK(6, kvtest.NotFound(6), kvtest.Deleted(6, 0))},
		{kvtest.Delete("a", "\x00"), kvtest.Deleted(7, 3)},
		{kvtest.Put("a", "3"), kvtest.PutOK(8)},
		{kvtest.Get("a"), kvtest.Found(8, "a", "3", 8, 1)},
		// A key put by one inner transaction and deleted by the next.
		{
			kvtest.Txn(kvtest.Txn(kvtest.Put("d", "1")), kvtest.Txn(kvtest.Delete("d", ""))),
			txnOK(9, txnOK(0, kvtest.PutOK(9)), txnOK(0, kvtest.Deleted(9, 1))),
		},
		{kvtest.Get("d"), kvtest.NotFound(9)},
	} {
		next, got, err := s.Apply(step.request)
		if err != nil || !reflect.DeepEqual(got, step.want) {
			t.Fatalf("step %d, %s:\n got %+v, %v\nwant %+v", i, step.request, got, err, step.want)
		}
		if (next.Revision() != s.Revision()) != kv.Wrote(got) {
			t.Fatalf("step %d, %s: state changed: %v, response shows a write: %v",
				i, step.request, next != s, kv.Wrote(got))
		}
		s = next
	}
}

func TestComparisons(t *testing.T) {
	s, _, _ := newImmutableStore().Apply(kvtest.Put("x", "m"))
	for _, test := range []struct {
		compare                     kv.Compare
		equal, greater, less, other bool
	}{
		{kv.Compare{Key: "x", Target: kv.TargetVersion, Number: 1}, true, false, false, false},
		{kv.Compare{Key: "x", Target: kv.TargetVersion, Number: 0}, false, true, false, true},
		{kv.Compare{Key: "x", Target: kv.TargetCreate, Number: 2}, true, false, false, false},
		{kv.Compare{Key: "x", Target: kv.TargetMod, Number: 3}, false, false, true, true},
		{kv.Compare{Key: "x", Target: kv.TargetValue, Value: "m"}, true, false, false, false},
		{kv.Compare{Key: "x", Target: kv.TargetValue, Value: "a"}, false, true, false, true},
		{kv.Compare{Key: "y", Target: kv.TargetVersion, Number: 0}, true, false, false, false},
		{kv.Compare{Key: "y", Target: kv.TargetMod, Number: -1}, false, true, false, true},
		{kv.Compare{Key: "y", Target: kv.TargetValue}, false, false, false, false},
		{kv.Compare{Key: "x", Target: 9}, true, false, false, false},
	} {
		want := []bool{kv.Equal: test.equal, kv.Greater: test.greater, kv.Less: test.less, kv.NotEqual: test.other}
		for operator, holds := range want {
			test.compare.Operator = kv.Operator(operator)
			if s.build().EvalCompare(test.compare) != holds {
				t.Errorf("%v: %v", test.compare, !holds)
			}
		}
	}

	if !s.build().EvalCompare(kv.Compare{Key: "x", Operator: 9}) {
		t.Error("an unknown operator is false")
	}
}

func TestInvalidRequests(t *testing.T) {
	many := func(n int) []kv.Request { return slices.Repeat([]kv.Request{kvtest.Get("x")}, n) }
	branches := func(success, failure kv.Request) kv.Request {
		return kv.TxnRequest{Success: []kv.Request{success}, Failure: []kv.Request{failure}}
	}

	for i, test := range []struct {
		request kv.Request
		want    error
	}{
		{kvtest.Get(""), kv.ErrEmptyKey},
		{kvtest.Put("", "1"), kv.ErrEmptyKey},
		{kvtest.Delete("", "\x00"), kv.ErrEmptyKey},
		{kv.TxnRequest{Compare: []kv.Compare{{}}}, kv.ErrEmptyKey},
		{kv.TxnRequest{Failure: []kv.Request{kvtest.Txn(kvtest.Put("", ""))}}, kv.ErrEmptyKey},
		{kv.RangeRequest{Key: "x", Revision: 2}, kv.ErrFutureRevision},
		{kvtest.Txn(kvtest.Put("x", "1"), kv.RangeRequest{Key: "x", Revision: 2}), kv.ErrFutureRevision},
		{kv.TxnRequest{Failure: []kv.Request{kv.RangeRequest{Key: "x", Revision: 2}}}, nil},
		{kvtest.Txn(kv.RangeRequest{Key: "x", Revision: -1}), nil},
		{kvtest.Txn(kv.RangeRequest{Key: "x", Revision: -2}), kv.ErrCompacted},
		{kv.RangeRequest{Key: "x", Revision: -2}, nil},
		{kvtest.Txn(nil), kv.ErrKeyNotFound},
		{kvtest.Txn(many(128)...), nil},
		{kvtest.Txn(many(129)...), kv.ErrTooManyOps},
		{kvtest.Txn(kvtest.Txn(many(127)...)), nil},
		{kvtest.Txn(kvtest.Txn(many(128)...)), kv.ErrTooManyOps},
		{kvtest.Txn(kvtest.Put("x", "1"), kvtest.Put("x", "2")), kv.ErrDuplicateKey},
		{kvtest.Txn(kvtest.Put("x", "1"), kvtest.Put("y", "2")), nil},
		{kvtest.Txn(kvtest.Put("x", "1"), kvtest.Delete("x", "")), kv.ErrDuplicateKey},
		{kvtest.Txn(kvtest.Put("x", "1"), kvtest.Delete("a", "y")), kv.ErrDuplicateKey},
		{kvtest.Txn(kvtest.Put("x", "1"), kvtest.Delete("a", "x")), nil},
		{kvtest.Txn(kvtest.Put("x", "1"), kvtest.Delete("a", "\x00")), nil},
		{kvtest.Txn(kvtest.Delete("x", ""), kvtest.Delete("a", "y")), nil},
		{branches(kvtest.Put("x", "1"), kvtest.Put("x", "2")), nil},
		{kv.TxnRequest{Failure: []kv.Request{kvtest.Put("x", "1"), kvtest.Put("x", "2")}}, kv.ErrDuplicateKey},
		{kvtest.Txn(branches(kvtest.Put("x", "1"), kvtest.Put("x", "2"))), nil},
		{kvtest.Txn(branches(kvtest.Put("x", "1"), kvtest.Put("x", "2")), kvtest.Put("x", "3")), kv.ErrDuplicateKey},
		{kvtest.Txn(branches(kvtest.Get("x"), kvtest.Put("x", "2")), kvtest.Txn(kvtest.Put("x", "3"))), kv.ErrDuplicateKey},
		{kvtest.Txn(kvtest.Txn(kvtest.Put("x", "1")), kvtest.Txn(kvtest.Delete("x", ""))), nil},
		{kvtest.Txn(kvtest.Txn(kvtest.Delete("x", "")), kvtest.Txn(kvtest.Put("x", "1"))), kv.ErrDuplicateKey},
		{kvtest.Txn(kvtest.Txn(kvtest.Put("x", "1")), kvtest.Delete("x", "")), kv.ErrDuplicateKey},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			s := newImmutableStore()
			next, _, err := s.Apply(test.request)
			if !errors.Is(err, test.want) || (err != nil && next.Revision() != s.Revision()) {
				t.Errorf("%s: %v, want %v", test.request, err, test.want)
			}
		})
	}
}

// The specification and kv.Validate, which were written independently, reject the same requests.
func TestRefusalsAgree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := anyTxn(kvtest.RapidChooser(t), 3)
		if got, want := spec.CheckRequest(r), kv.Validate(r); !errors.Is(got, want) {
			t.Fatalf("%v: the specification says %v, kv %v", r, got, want)
		}
	})
}

func anyTxn(choose kvtest.Chooser, depth int) kv.Request {
	branch := func() []kv.Request {
		var ops []kv.Request
		for range choose(4) {
			ops = append(ops, anyRequest(choose, depth))
		}
		return ops
	}
	return kv.TxnRequest{Success: branch(), Failure: branch()}
}

func anyRequest(choose kvtest.Chooser, depth int) kv.Request {
	keys := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	key := keys[choose(len(keys))]
	switch choose(8) {
	case 0:
		return kvtest.Get(key)
	case 1:
		return kvtest.Delete(key, []string{"", "\x00", "b", "c", "d"}[choose(5)])
	case 2, 3:
		if depth > 0 {
			return anyTxn(choose, depth-1)
		}
	}
	return kvtest.Put(key, "1")
}

// Past revisions can be read, so stores that differ only in their past have different digests.
func TestDigest(t *testing.T) {
	after := func(requests ...kv.Request) spec.Digest { return (&immutableStore{requests}).build().Digest() }
	a := after(kvtest.Put("x", "1"), kvtest.Delete("x", ""), kvtest.Put("x", "3"))
	if a != after(kvtest.Put("x", "1"), kvtest.Delete("x", ""), kvtest.Put("x", "3")) {
		t.Error("equal histories have unequal digests")
	}
	if a == after(kvtest.Put("x", "2"), kvtest.Delete("x", ""), kvtest.Put("x", "3")) {
		t.Error("another past has the same digest")
	}
}

// Undo restores the keys, the revision and the digest.
func TestUndo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		choose := kvtest.RapidChooser(t)
		model := naive.New()
		st := (&immutableStore{}).build()
		type saved struct {
			mark     int
			revision kv.Revision
			digest   spec.Digest
			response kv.Response
		}

		everything := kv.RangeRequest{Key: "a", End: "\x00"}
		readAll := func() kv.Response {
			mark := st.Mark()
			if err := st.Apply(everything); err != nil {
				t.Fatal(err)
			}
			response := st.Response(everything)
			st.Undo(mark)
			return response
		}

		var marks []saved
		for range rapid.IntRange(1, 20).Draw(t, "requests") {
			r := kvtest.RandomRequest(choose, kvtest.Params{Keys: 3, PastReads: true}, model)
			_, _ = model.Apply(r)
			response := readAll()
			marks = append(marks, saved{st.Mark(), st.Revision(), st.Digest(), response})
			st.Apply(r) //nolint:errcheck // some are refused
		}

		for _, m := range slices.Backward(marks) {
			st.Undo(m.mark)
			if st.Revision() != m.revision || st.Digest() != m.digest || !reflect.DeepEqual(readAll(), m.response) {
				t.Fatalf("revision %d after undo, digest %v; want %d, %v", st.Revision(), st.Digest(), m.revision, m.digest)
			}
		}
	})
}

// The specification agrees with the independently written naive store.
func TestAgainstNaiveStore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		choose := kvtest.RapidChooser(t)
		store := naive.New()
		model := newImmutableStore()
		for range rapid.IntRange(1, 30).Draw(t, "requests") {
			r := kvtest.RandomRequest(choose, kvtest.Params{Keys: 3, PastReads: true}, store)
			want, _ := store.Apply(r)
			next, got, err := model.Apply(r)
			if (err != nil && (want != nil || next != model)) || (err == nil && !reflect.DeepEqual(got, want)) {
				t.Fatalf("%s: model %v, %v; naive %v", r, got, err, want)
			}
			model = next
			if model.Revision() != store.Revision() {
				t.Fatalf("%s: model at revision %d, naive at %d", r, model.Revision(), store.Revision())
			}
		}
	})
}
