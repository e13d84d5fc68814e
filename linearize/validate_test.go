package linearize_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

func TestValidate(t *testing.T) {
	txn := kv.TxnRequest{Success: []kv.Request{kvtest.Put("x", "1")}}
	for _, test := range []struct {
		name    string
		history linearize.History
		want    string // in the error; none if empty
	}{
		{"empty", nil, ""},
		{"unknown, still waiting", linearize.History{kvtest.Unknown(1, 5, kvtest.Put("x", "1"))}, ""},
		{
			"unknown, given up",
			linearize.History{{Client: 1, Call: 5, Return: 9, Request: kvtest.Put("x", "1"), Outcome: linearize.Unknown}},
			"",
		},
		{
			"unknown, then the next",
			linearize.History{
				{Client: 1, Call: 5, Return: 9, Request: kvtest.Put("x", "1"), Outcome: linearize.Unknown},
				kvtest.Completed(1, 6, 7, kvtest.Get("x"), kvtest.NotFound(1)),
			},
			"",
		},
		{
			"in any order",
			linearize.History{
				kvtest.Completed(1, 5, 6, kvtest.Get("x"), kvtest.NotFound(1)),
				kvtest.Completed(1, 1, 2, kvtest.Get("x"), kvtest.NotFound(1)),
			},
			"",
		},
		{"no request", linearize.History{{}}, "operation 0 of client 0: it has no request"},
		{"request by pointer", linearize.History{kvtest.Unknown(1, 1, &kv.PutRequest{})}, "by value"},
		{"nothing in a transaction", linearize.History{kvtest.Unknown(1, 1, kv.TxnRequest{Failure: []kv.Request{nil}})}, ""},
		{
			"pointer in a transaction",
			linearize.History{kvtest.Unknown(1, 1, kvtest.Txn(&kv.PutRequest{}))},
			"operation 0 of a transaction: request of type",
		},
		{
			"return before call",
			linearize.History{kvtest.Completed(1, 2, 1, kvtest.Get("x"), kvtest.NotFound(1))},
			"returns at 1, before its call at 2",
		},
		{
			"unknown, given up before",
			linearize.History{{Call: 5, Return: 2, Request: kvtest.Get("x"), Outcome: linearize.Unknown}},
			"before its call",
		},
		{
			"answered without a response",
			linearize.History{kvtest.Completed(1, 1, 2, kvtest.Get("x"), nil)},
			"make the outcome unknown",
		},
		{
			"answered with an error",
			linearize.History{
				{
					Call:     1,
					Return:   2,
					Request:  kvtest.Get("x"),
					Outcome:  linearize.Completed,
					Response: kvtest.NotFound(1),
					Err:      kvtest.ErrTimeout,
				},
			},
			"timed out",
		},
		{
			"another kind of response",
			linearize.History{kvtest.Completed(1, 1, 2, kvtest.Get("x"), kvtest.PutOK(2))},
			"kv.PutResponse is not a response to a kv.RangeRequest",
		},
		{
			"too few responses",
			linearize.History{kvtest.Completed(1, 1, 2, txn, kv.TxnResponse{Succeeded: true})},
			"1 operations, but 0 responses",
		},
		{
			"the other branch's response",
			linearize.History{kvtest.Completed(1, 1, 2, txn, kv.TxnResponse{Responses: []kv.Response{kvtest.PutOK(2)}})},
			"0 operations, but 1 responses",
		},
		{
			"another kind inside",
			linearize.History{
				kvtest.Completed(1, 1, 2, txn, kv.TxnResponse{Succeeded: true, Responses: []kv.Response{kvtest.NotFound(1)}}),
			},
			"in operation 0 of a transaction",
		},
		{
			"unknown with a response",
			linearize.History{{Call: 1, Request: kvtest.Get("x"), Outcome: linearize.Unknown, Response: kvtest.NotFound(1)}},
			"unknown but has a response",
		},
		{
			"refused without an error",
			linearize.History{{Call: 1, Return: 2, Request: kvtest.Get("x"), Outcome: linearize.Refused}},
			"name the error",
		},
		{"no outcome", linearize.History{{Call: 1, Return: 2, Request: kvtest.Get("x")}}, "set Outcome to"},
		{"no such outcome", linearize.History{{Call: 1, Return: 2, Request: kvtest.Get("x"), Outcome: 7}}, "set Outcome to"},
		{
			"two at a time",
			linearize.History{
				kvtest.Completed(1, 1, 5, kvtest.Get("x"), kvtest.NotFound(1)),
				kvtest.Completed(1, 4, 6, kvtest.Get("x"), kvtest.NotFound(1)),
			},
			"operation 1 of client 1 is called at 4, while operation 0",
		},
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
