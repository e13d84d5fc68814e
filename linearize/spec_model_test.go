package linearize

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

func Delete(key, end string) kv.Request {
	return kv.DeleteRangeRequest{Span: kv.Span{Key: key, End: end}}
}

func Txn(ops ...kv.Request) kv.TxnRequest { return kv.TxnRequest{Success: ops} }

func Deleted(r kv.Revision, n int64) kv.Response {
	return kv.DeleteRangeResponse{Header: Header(r), Deleted: n}
}

func txnOK(r kv.Revision, inner ...kv.Response) kv.Response {
	return kv.TxnResponse{Header: Header(r), Succeeded: true, Responses: inner}
}

// Each step goes on from the one before.
func TestApply(t *testing.T) {
	a4 := kv.KeyValue{Key: "a", Value: "2", CreateRevision: 2, ModRevision: 4, Version: 2}
	b3 := kv.KeyValue{Key: "b", Value: "1", CreateRevision: 3, ModRevision: 3, Version: 1}
	s := newImmutableStore()
	for i, step := range []struct {
		request kv.Request
		want    kv.Response
	}{
		{Get("a"), NotFound(1)},
		{Delete("a", ""), Deleted(1, 0)},
		{Put("a", "1"), PutOK(2)},
		{Put("b", "1"), PutOK(3)},
		{Put("a", "2"), PutOK(4)},
		{kv.RangeRequest{Span: kv.Span{Key: "a", End: "c"}}, kv.RangeResponse{Header: Header(4), KVs: []kv.KeyValue{a4, b3}, Count: 2}},
		{kv.RangeRequest{Span: kv.Span{Key: "a", End: "b"}}, kv.RangeResponse{Header: Header(4), KVs: []kv.KeyValue{a4}, Count: 1}},
		{kv.RangeRequest{Span: kv.Span{Key: "b", End: "a"}}, NotFound(4)},
		{kv.RangeRequest{Span: kv.Span{Key: "a", End: "\x00"}, Limit: 1}, kv.RangeResponse{Header: Header(4), KVs: []kv.KeyValue{a4}, Count: 2, More: true}},
		{kv.RangeRequest{Span: kv.Span{Key: "a", End: "\x00"}, Limit: 2}, kv.RangeResponse{Header: Header(4), KVs: []kv.KeyValue{a4, b3}, Count: 2}},
		{kv.RangeRequest{Span: kv.Span{Key: "a"}, Revision: 3}, Found(4, "a", "1", 2, 1)},
		{kv.RangeRequest{Span: kv.Span{Key: "a"}, Revision: 1}, NotFound(4)},
		{kv.RangeRequest{Span: kv.Span{Key: "b"}, Revision: -1}, Found(4, "b", "1", 3, 1)},
		// Headers inside a transaction: the old revision, then the new one; none for an inner transaction.
		{
			Txn(Get("c"), Put("c", "1"), Get("c"), Txn(Get("c")), kv.RangeRequest{Span: kv.Span{Key: "c"}, Revision: 4}, Delete("x", "")),
			txnOK(5, NotFound(4), PutOK(5), Found(5, "c", "1", 5, 1), txnOK(0, Found(5, "c", "1", 5, 1)), NotFound(5), Deleted(5, 0)),
		},
		// Comparisons, inner ones too, look at the state before.
		{
			Txn(Put("c", "2"), kv.TxnRequest{
				Compare: []kv.Compare{{Key: "c", Target: kv.TargetValue, Value: "1"}},
				Success: []kv.Request{Get("c")},
			}),
			txnOK(6, PutOK(6), txnOK(0, Found(6, "c", "2", 5, 2))),
		},
		{Txn(), txnOK(6)},
		{Txn(Get("z"), Delete("z", "")), txnOK(6, NotFound(6), Deleted(6, 0))},
		{Delete("a", "\x00"), Deleted(7, 3)},
		{Put("a", "3"), PutOK(8)},
		{Get("a"), Found(8, "a", "3", 8, 1)},
		// A key put by one inner transaction and deleted by the next.
		{Txn(Txn(Put("d", "1")), Txn(Delete("d", ""))), txnOK(9, txnOK(0, PutOK(9)), txnOK(0, Deleted(9, 1)))},
		{Get("d"), NotFound(9)},
	} {
		next, got, err := s.Apply(step.request)
		if err != nil || !reflect.DeepEqual(got, step.want) {
			t.Fatalf("step %d, %s:\n got %+v, %v\nwant %+v", i, step.request, got, err, step.want)
		}
		if (next.Revision() != s.Revision()) != Wrote(got) {
			t.Fatalf("step %d, %s: a new state %v, an answer that tells of a change %v", i, step.request, next != s, Wrote(got))
		}
		s = next
	}
}

func TestComparisons(t *testing.T) {
	s, _, _ := newImmutableStore().Apply(Put("x", "m"))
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
			if s.build().evalCompare(test.compare) != holds {
				t.Errorf("%v: %v", test.compare, !holds)
			}
		}
	}
	if !s.build().evalCompare(kv.Compare{Key: "x", Operator: 9}) {
		t.Error("an unknown operator is false")
	}
}

func TestInvalidRequests(t *testing.T) {
	many := func(n int) []kv.Request { return slices.Repeat([]kv.Request{Get("x")}, n) }
	branches := func(success, failure kv.Request) kv.Request {
		return kv.TxnRequest{Success: []kv.Request{success}, Failure: []kv.Request{failure}}
	}
	for i, test := range []struct {
		request kv.Request
		want    error
	}{
		{Get(""), kv.ErrEmptyKey},
		{Put("", "1"), kv.ErrEmptyKey},
		{Delete("", "\x00"), kv.ErrEmptyKey},
		{kv.TxnRequest{Compare: []kv.Compare{{}}}, kv.ErrEmptyKey},
		{kv.TxnRequest{Failure: []kv.Request{Txn(Put("", ""))}}, kv.ErrEmptyKey},
		{kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: 2}, kv.ErrFutureRevision},
		{Txn(Put("x", "1"), kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: 2}), kv.ErrFutureRevision},
		{kv.TxnRequest{Failure: []kv.Request{kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: 2}}}, nil},
		{Txn(kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: -1}), nil},
		{Txn(kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: -2}), kv.ErrCompacted},
		{kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: -2}, nil},
		{Txn(nil), kv.ErrKeyNotFound},
		{Txn(many(128)...), nil},
		{Txn(many(129)...), kv.ErrTooManyOps},
		{Txn(Txn(many(127)...)), nil},
		{Txn(Txn(many(128)...)), kv.ErrTooManyOps},
		{Txn(Put("x", "1"), Put("x", "2")), kv.ErrDuplicateKey},
		{Txn(Put("x", "1"), Put("y", "2")), nil},
		{Txn(Put("x", "1"), Delete("x", "")), kv.ErrDuplicateKey},
		{Txn(Put("x", "1"), Delete("a", "y")), kv.ErrDuplicateKey},
		{Txn(Put("x", "1"), Delete("a", "x")), nil},
		{Txn(Put("x", "1"), Delete("a", "\x00")), nil},
		{Txn(Delete("x", ""), Delete("a", "y")), nil},
		{branches(Put("x", "1"), Put("x", "2")), nil},
		{kv.TxnRequest{Failure: []kv.Request{Put("x", "1"), Put("x", "2")}}, kv.ErrDuplicateKey},
		{Txn(branches(Put("x", "1"), Put("x", "2"))), nil},
		{Txn(branches(Put("x", "1"), Put("x", "2")), Put("x", "3")), kv.ErrDuplicateKey},
		{Txn(branches(Get("x"), Put("x", "2")), Txn(Put("x", "3"))), kv.ErrDuplicateKey},
		{Txn(Txn(Put("x", "1")), Txn(Delete("x", ""))), nil},
		{Txn(Txn(Delete("x", "")), Txn(Put("x", "1"))), kv.ErrDuplicateKey},
		{Txn(Txn(Put("x", "1")), Delete("x", "")), kv.ErrDuplicateKey},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			s := newImmutableStore()
			next, _, err := s.Apply(test.request)
			if !errors.Is(err, test.want) || err != nil && next.Revision() != s.Revision() {
				t.Errorf("%s: %v, want %v", test.request, err, test.want)
			}
		})
	}
}

// What the specification refuses at sight is what the vocabulary's own check
// refuses; the two were written apart.
func TestRefusalsAgree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := anyTxn(RapidChooser(t), 3)
		if got, want := checkRequest(r, kv.MaxTxnOps), kv.Validate(r); !errors.Is(got, want) {
			t.Fatalf("%v: the specification says %v, kv %v", r, got, want)
		}
	})
}

func anyTxn(choose Chooser, depth int) kv.Request {
	branch := func() []kv.Request {
		var ops []kv.Request
		for range choose(4) {
			ops = append(ops, anyRequest(choose, depth))
		}
		return ops
	}
	return kv.TxnRequest{Success: branch(), Failure: branch()}
}

func anyRequest(choose Chooser, depth int) kv.Request {
	keys := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	key := keys[choose(len(keys))]
	switch choose(8) {
	case 0:
		return Get(key)
	case 1:
		return Delete(key, []string{"", "\x00", "b", "c", "d"}[choose(5)])
	case 2, 3:
		if depth > 0 {
			return anyTxn(choose, depth-1)
		}
	}
	return Put(key, "1")
}
