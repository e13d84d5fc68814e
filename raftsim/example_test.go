package raftsim_test

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A cluster with a client, a partition and a crash, step by step.
func Example() {
	config := raftsim.DefaultConfig(3)
	config.Clients = []raftsim.Client{{Name: "ann", Manual: true, Timeout: 500 * unit.Millisecond}}
	w, err := raftsim.New(config)
	if err != nil {
		panic(err)
	}
	w.RunWhile(func(w *raftsim.World) bool { return w.Leader() == 0 }, 10*unit.Second)
	leader := action.Target(w.Leader())

	// The leader is isolated. Clients can reach it, but it can't reach a majority, so the outcome of the request is
	// unknown.
	must(w.Do(action.Partition{A: []action.Target{leader}}))
	_, err = w.Send("ann", leader, kv.PutRequest{Key: "color", Value: "red"})
	fmt.Println("unknown:", errors.Is(err, raftsim.ErrUnknownOutcome))

	// The majority has elected a new leader. It crashes, and restarts from its disk.
	w.RunWhile(func(w *raftsim.World) bool { return action.Target(w.Leader()) == leader }, 10*unit.Second)
	must(w.Do(action.Heal{}))
	_, err = w.Send("ann", action.Leader, kv.PutRequest{Key: "color", Value: "blue"})
	must(err)
	must(w.Do(action.Crash{Member: action.Leader}))
	must(w.Do(action.Restart{}))
	w.Run(unit.Second)

	response, err := w.Send("ann", 1, kv.RangeRequest{Key: "color"})
	must(err)
	fmt.Println("read:", response)
	fmt.Println(check.Run(w))
	// Output:
	// unknown: true
	// read: color=blue
	// linearizable (3 operations)
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
