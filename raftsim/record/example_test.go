package record_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// The history can be read as it was at any earlier logical time.
func Example() {
	var log record.Log
	i := log.BeginOp(0, "ann", kv.PutRequest{Key: "k", Value: "v"}, unit.Second)
	called := log.LogicalTime()

	op := log.Op(i)
	op.Outcome, op.Err = linearize.Refused, kv.ErrNoLeader
	log.EndOp(i, &op, 2*unit.Second)

	fmt.Println(log.HistoryUntil(called)[i].Outcome)
	fmt.Println(log.HistoryUntil(log.LogicalTime())[i].Outcome)
	// Output:
	// unknown
	// refused
}
