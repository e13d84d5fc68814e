package linearize

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

func TestValidate(t *testing.T) {
	txn := kv.TxnRequest{Success: []kv.Request{Put("x", "1")}}
	for _, test := range []struct {
		name    string
		history History
		want    string // in the error; none if empty
	}{
		{"empty", nil, ""},
		{"unknown, still waiting", History{UnknownOp(1, 5, Put("x", "1"))}, ""},
		{"unknown, given up", History{{Client: 1, Call: 5, Return: 9, Request: Put("x", "1"), Outcome: Unknown}}, ""},
		{"unknown, then the next", History{{Client: 1, Call: 5, Return: 9, Request: Put("x", "1"), Outcome: Unknown}, AnsweredOp(1, 6, 7, Get("x"), NotFound(1))}, ""},
		{"in any order", History{AnsweredOp(1, 5, 6, Get("x"), NotFound(1)), AnsweredOp(1, 1, 2, Get("x"), NotFound(1))}, ""},
		{"no request", History{{}}, "operation 0 of client 0: it has no request"},
		{"request by pointer", History{UnknownOp(1, 1, &kv.PutRequest{})}, "by value"},
		{"nothing in a transaction", History{UnknownOp(1, 1, kv.TxnRequest{Failure: []kv.Request{nil}})}, ""},
		{"pointer in a transaction", History{UnknownOp(1, 1, Txn(&kv.PutRequest{}))}, "operation 0 of a transaction: request of type"},
		{"return before call", History{AnsweredOp(1, 2, 1, Get("x"), NotFound(1))}, "returns at 1, before its call at 2"},
		{"unknown, given up before", History{{Call: 5, Return: 2, Request: Get("x"), Outcome: Unknown}}, "before its call"},
		{"answered without a response", History{AnsweredOp(1, 1, 2, Get("x"), nil)}, "make the outcome unknown"},
		{"answered with an error", History{{Call: 1, Return: 2, Request: Get("x"), Outcome: Answered, Response: NotFound(1), Err: ErrTimeout}}, "timed out"},
		{"another kind of response", History{AnsweredOp(1, 1, 2, Get("x"), PutOK(2))}, "kv.RangeRequest can't be answered by a kv.PutResponse"},
		{"too few responses", History{AnsweredOp(1, 1, 2, txn, kv.TxnResponse{Succeeded: true})}, "1 operations, but 0 responses"},
		{"the other branch's response", History{AnsweredOp(1, 1, 2, txn, kv.TxnResponse{Responses: []kv.Response{PutOK(2)}})}, "0 operations, but 1 responses"},
		{"another kind inside", History{AnsweredOp(1, 1, 2, txn, kv.TxnResponse{Succeeded: true, Responses: []kv.Response{NotFound(1)}})}, "in operation 0 of a transaction"},
		{"unknown with a response", History{{Call: 1, Request: Get("x"), Outcome: Unknown, Response: NotFound(1)}}, "unknown but has a response"},
		{"refused without an error", History{{Call: 1, Return: 2, Request: Get("x"), Outcome: Refused}}, "name the error"},
		{"no outcome", History{{Call: 1, Return: 2, Request: Get("x")}}, "set Outcome to"},
		{"no such outcome", History{{Call: 1, Return: 2, Request: Get("x"), Outcome: 7}}, "set Outcome to"},
		{"two at a time", History{AnsweredOp(1, 1, 5, Get("x"), NotFound(1)), AnsweredOp(1, 4, 6, Get("x"), NotFound(1))}, "operation 1 of client 1 is called at 4, while operation 0"},
	} {
		t.Run(test.name, func(t *testing.T) {
			err := test.history.Validate()
			if test.want == "" && err != nil {
				t.Error(err)
			}
			if test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("%v, want %q in it", err, test.want)
			}
		})
	}
}
