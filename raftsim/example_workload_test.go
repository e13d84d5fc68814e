package raftsim_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Ticker is a simple workload: it puts the time under its client's name, and sometimes reads
// the last value.
type Ticker struct {
	Puts int
	made int
}

// Next implements raftsim.Workload.
func (k *Ticker) Next(t *raftsim.Turn) (kv.Request, bool) {
	if t.Last != nil && t.Last.Response == nil {
		// No other client writes this key, so that it is harmless to put a value twice.
		return t.Last.Request, true
	}
	if k.made == k.Puts {
		return nil, false
	}
	if t.Choose(4) == 3 {
		return kv.RangeRequest{Key: t.Name}, true
	}
	k.made++
	t.Pause = t.Duration(unit.Range{Min: unit.Millisecond, Max: unit.Second})
	return kv.PutRequest{Key: t.Name, Value: fmt.Sprint(t.Now)}, true
}

// Clone implements raftsim.Workload.
func (k *Ticker) Clone() raftsim.Workload {
	c := *k
	return &c
}

// A workload returns one request after the other. It can be tested alone, turn by turn, and
// then run in a world with faults.
func ExampleWorkload() {
	turn := raftsim.NewTurn(7)
	request, _ := (&Ticker{Puts: 1}).Next(turn)
	fmt.Println(request, "after a pause:", turn.Pause > 0)

	config := raftsim.DefaultConfig(3)
	for _, name := range []string{"ann", "bob"} {
		config.Clients = append(config.Clients, raftsim.Client{
			Name: name, Timeout: unit.Second, Workload: &Ticker{Puts: 5},
		})
	}
	config.Schedule = []action.Scheduled{
		{At: 2 * unit.Second, Action: action.Crash{Member: action.Leader}},
		{At: 3 * unit.Second, Action: action.Restart{}},
	}
	world, err := raftsim.New(config)
	if err != nil {
		panic(err)
	}
	world.RunUntil(10 * unit.Second)
	puts := 0
	for _, op := range world.History() {
		if _, ok := op.Request.(kv.PutRequest); ok && op.Outcome == linearize.Completed {
			puts++
		}
	}
	fmt.Println(puts, "puts are acknowledged")
	fmt.Println(kvcheck.Check(world.History(), linearize.Options{}).Result)
	// Output:
	// put client 0s after a pause: true
	// 10 puts are acknowledged
	// linearizable
}
