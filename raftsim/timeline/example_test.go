package timeline_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// This example rewinds a run, forks it with a crash, and finds the first response that differs.
func Example() {
	config := raftsim.DefaultConfig(3)
	config.Clients = []raftsim.Client{{
		Name: "ann", Timeout: unit.Second, Workload: &workload.CASCounter{Key: "n", Increments: 50},
		Think: unit.Range{Min: 10 * unit.Millisecond, Max: 20 * unit.Millisecond},
	}}
	w, err := raftsim.New(config)
	if err != nil {
		panic(err)
	}
	const budget = 1_000_000 // the maximum number of events that a call simulates
	tl := timeline.New(w)
	tl.Seek(2*unit.Second, budget)

	tl.Previous(timeline.MarkResponse)
	tl.Step(-1)
	other, err := tl.ForkWithAction(action.Crash{Member: action.Leader})
	if err != nil {
		panic(err)
	}
	tl.Next(timeline.MarkElection, 10*unit.Second, budget)
	fmt.Printf("in branch %d, S%d leads\n", other, tl.World().Leader())

	isResponse := func(e *trace.Event) bool { return e.Kind == trace.OpCompleted || e.Kind == trace.OpUnknown }
	difference, _, err := tl.Compare(0, other, isResponse, 5*unit.Second, budget)
	if err != nil {
		panic(err)
	}
	fmt.Println(difference.EqualEvents, "responses are equal")
	fmt.Println(difference)
	// Output:
	// in branch 1, S1 leads
	// 52 responses are equal
	// left:  2.006501821 s: ann: get n → n=26
	// right: 2.201988668 s: ann: get n → n=26
}
