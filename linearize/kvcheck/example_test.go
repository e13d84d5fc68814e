package kvcheck_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
)

// A client reads the old value after another client's write was acknowledged.
func ExampleCheck() {
	get := kv.RangeRequest{Key: "x"}
	history := linearize.History{
		{
			Client: 1, Call: 1, Return: 2, Request: kv.PutRequest{Key: "x", Value: "1"},
			Outcome: linearize.Completed, Response: kv.PutResponse{Header: kv.Header{Revision: 2}},
		},
		{
			Client: 2, Call: 3, Return: 4, Request: get,
			Outcome: linearize.Completed, Response: kv.RangeResponse{Header: kv.Header{Revision: 1}},
		},
	}
	verdict := kvcheck.Check(history, linearize.Options{})
	fmt.Println(verdict.Result)
	fmt.Println(verdict.Reason)
	// Output:
	// violation
	// operation 1 (client 2: get x: (none) at revision 1) was called after operation 0 (client 1: put x 1: OK at revision 2) had returned, but has an older revision
}
