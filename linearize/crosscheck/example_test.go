package crosscheck_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
)

// Both checkers find that a read missed an acknowledged write.
func ExampleRun() {
	history := linearize.History{
		{
			Client: 1, Call: 1, Return: 2, Request: kv.PutRequest{Key: "x", Value: "1"},
			Outcome: linearize.Completed, Response: kv.PutResponse{Header: kv.Header{Revision: 2}},
		},
		{
			Client: 2, Call: 3, Return: 4, Request: kv.RangeRequest{Span: kv.Span{Key: "x"}},
			Outcome: linearize.Completed, Response: kv.RangeResponse{Header: kv.Header{Revision: 1}},
		},
	}
	verdict := kvcheck.Check(history, linearize.Options{})
	fmt.Println(crosscheck.Run(history, verdict.Result))
	// Output:
	// Castaway's checker and porcupine agree that the history is not linearizable
}
