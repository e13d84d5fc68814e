package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// operations returns the operations of a run, in the order of their calls.
func operations(result *scenario.Result) []spacetime.Operation {
	w := result.World
	list := make([]spacetime.Operation, 0, w.NumOps())
	for i := range w.NumOps() {
		list = append(list, newOperation(i, w.Op(i), w.Now()))
	}
	at := time.Duration(0)
	for n, i := range result.Verdict.Order {
		at = max(at, list[i].From) // as early as possible, after those before it
		list[i].Place, list[i].At = n+1, at
	}
	for _, i := range result.Verdict.Conflict {
		list[i].Conflict = true
	}
	return list
}

func newOperation(i int, op record.Op, now unit.Time) spacetime.Operation {
	o := spacetime.Operation{
		Number: i, Client: op.Name, From: time.Duration(op.Called), To: time.Duration(now), Member: raft.Name(op.Member), Words: fmt.Sprint(op.Request),
	}
	if op.Ended {
		o.To = time.Duration(op.Returned)
	}
	switch {
	case op.Outcome == linearize.Answered:
		o.Class, o.Ending = "answered", fmt.Sprintf("%v (revision %d)", op.Response, op.Response.At())
		if txn, ok := op.Response.(kv.TxnResponse); ok && !txn.Succeeded {
			o.Class = "failed"
		}
	case op.Outcome == linearize.Refused:
		o.Class, o.Ending = "refused", fmt.Sprintf("refused, it did not happen: %v", op.Err)
	case op.Ended:
		o.Class, o.Ending = "unknown", "unknown: "+op.Cause.Describe(o.Member)
	default:
		o.Class, o.Ending = "unknown", "no answer yet"
	}
	return o
}

// clientsOf returns the names of the clients in the order of their first requests.
func clientsOf(list []spacetime.Operation) []string {
	var names []string
	for i := range list {
		if !slices.Contains(names, list[i].Client) {
			names = append(names, list[i].Client)
		}
	}
	return names
}
