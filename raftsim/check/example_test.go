package check_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// With an injected bug, an isolated leader serves a stale read. Raft's log is intact, so only the clients' history
// shows the violation.
func Example() {
	config := raftsim.DefaultConfig(3)
	config.Clients = []raftsim.Client{{Name: "ann", Manual: true, Timeout: unit.Second}}
	config.Options.CheckQuorum = false // an isolated leader does not step down
	// The bug: a leader serves reads without confirming that it still leads.
	config.Rules.Raft.ReadConfirmed = func(_, _ uint64) bool { return true }
	w, err := raftsim.New(config)
	if err != nil {
		panic(err)
	}

	w.Run(unit.Second)
	oldLeader := action.Target(w.Leader())
	if err := w.Do(action.Partition{A: []action.Target{oldLeader}}); err != nil {
		panic(err)
	}
	w.Run(unit.Second) // the majority elects a new leader

	if _, err := w.Send("ann", action.Leader, kv.PutRequest{Key: "x", Value: "1"}); err != nil {
		panic(err)
	}
	if _, err := w.Send("ann", oldLeader, kv.RangeRequest{Key: "x"}); err != nil {
		panic(err)
	}

	verdict := check.Run(w)
	fmt.Println("Raft's safety properties hold:", verdict.Violation == nil)
	fmt.Println("history:", verdict.Store.Result)
	fmt.Println(verdict.Store.Rule)
	// Output:
	// Raft's safety properties hold: true
	// history: violation
	// an operation never has a lower revision than one that returned before its call
}
