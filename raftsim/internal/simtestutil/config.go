package simtestutil

import (
	"fmt"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// RapidRand returns a source that draws from the property test t, so that package rapid can shrink the choices.
func RapidRand(t *rapid.T) mix.Source {
	return func(label string, n int) int { return rapid.IntRange(0, n-1).Draw(t, label) }
}

// NewWorld is like raftsim.New, but fails the test on an error.
func NewWorld(t interface{ Fatal(...any) }, c raftsim.Config) *raftsim.World {
	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// CompactedWatchConfig returns a run in which a watching client is paused while the revisions that it needs are
// compacted.
func CompactedWatchConfig() raftsim.Config {
	c := raftsim.DefaultConfig(3)
	c.Clients = []raftsim.Client{
		{Name: "you", Manual: true, Timeout: unit.Second},
		{Name: "w", Timeout: 5 * unit.Second, Endpoint: 1, Watch: &action.Watch{Span: kv.Prefix("k"), Start: 1}},
	}

	invokeAt := func(at unit.Time, r kv.Request) {
		c.Schedule = append(c.Schedule, action.Scheduled{
			At: at, Action: action.Invoke{Client: "you", Member: action.Leader, Request: r},
		})
	}

	for i := range 10 {
		invokeAt(unit.Second+unit.Time(i)*100*unit.Millisecond, Put("k", fmt.Sprint(i)))
	}

	c.Schedule = append(c.Schedule,
		action.Scheduled{At: 1250 * unit.Millisecond, Action: action.PauseClient{Client: "w", For: 4 * unit.Second}},
		action.Scheduled{At: 2500 * unit.Millisecond, Action: action.Crash{Member: 1}},
		action.Scheduled{At: 2600 * unit.Millisecond, Action: action.Restart{Member: 1}})

	for i := range 20 {
		invokeAt(2*unit.Second+unit.Time(i)*10*unit.Millisecond, Put("k", fmt.Sprint(10+i)))
	}
	invokeAt(4*unit.Second, kv.CompactRequest{Revision: 25})
	invokeAt(8*unit.Second, Put("k", "last"))
	return c
}

// TriggerConfig returns a run in which the leader crashes as soon as the third put is committed, and
// the next leader is isolated as soon as it is elected.
func TriggerConfig() raftsim.Config {
	c := raftsim.DefaultConfig(5)
	c.Clients = []raftsim.Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	committed := action.Pattern{Event: "entry-committed", Of: "put", On: "a"}
	c.Schedule = []action.Scheduled{
		{
			At:     unit.Second,
			Action: action.When{Pattern: committed, Times: 3, Action: action.Crash{Member: action.Leader}},
		},
		{At: unit.Second, Action: action.When{
			Event: "member-crashed",
			Action: action.When{
				Event:  "becomes-leader",
				Action: action.Partition{A: []action.Target{action.Leader}},
			},
		}},
		{
			At:     unit.Second,
			Action: action.When{Event: "settled", Action: action.Crash{Member: 1}},
		},
	}

	for i := range 3 {
		c.Schedule = append(c.Schedule, action.Scheduled{
			At:     unit.Time(i+2) * unit.Second,
			Action: action.Invoke{Client: "you", Member: action.Leader, Request: Put("a", "v")},
		})
	}
	return c
}
