package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/kv"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// goldenConfig returns a run with a little of everything.
func goldenConfig() Config {
	you := func(member action.Target, r kv.Request) action.Action {
		return action.Invoke{Client: "you", Member: member, Request: r}
	}
	put := func(value string) kv.Request { return kv.PutRequest{Key: "k", Value: value} }
	c := DefaultConfig(3)
	c.Seed = 3
	c.Clients = []Client{
		{Name: "you", Timeout: unit.Second, Manual: true},
		{Name: "c", Timeout: 500 * unit.Millisecond, Think: unit.Range{Min: 200 * unit.Millisecond, Max: 400 * unit.Millisecond}, Workload: &workload.CASCounter{Key: "n", Increments: 4}},
	}
	c.Schedule = []action.Scheduled{
		{At: 500 * unit.Millisecond, Action: you(2, put("1"))},
		{At: 600 * unit.Millisecond, Action: you(3, kv.TxnRequest{
			Compare: []kv.Compare{{Key: "k", Target: kv.TargetValue, Value: "2"}},
			Success: []kv.Request{put("3")}, Failure: []kv.Request{kv.Get("k")},
		})},
		{At: unit.Second, Action: action.Partition{A: []action.Target{action.Leader}}},
		{At: 1100 * unit.Millisecond, Action: you(action.Leader, put("4"))},
		{At: 2 * unit.Second, Action: action.Heal{}},
		{At: 2500 * unit.Millisecond, Action: action.Crash{Member: 1}},
		{At: 2500 * unit.Millisecond, Action: action.Crash{Member: 1}},
		{At: 2600 * unit.Millisecond, Action: action.Crash{Member: action.Leader}},
		{At: 2600 * unit.Millisecond, Action: action.Crash{Member: action.Leader}},
		{At: 2700 * unit.Millisecond, Action: you(1, kv.Get("k"))},
		{At: 3 * unit.Second, Action: action.Restart{}},
		{At: 3 * unit.Second, Action: action.Restart{}},
		{At: 3 * unit.Second, Action: action.Restart{Member: 2}},
		{At: 4 * unit.Second, Action: you(1, kv.RangeRequest{Key: "k", Serializable: true})},
		{At: 4100 * unit.Millisecond, Action: you(1, kv.DeleteRangeRequest{Span: kv.Prefix("")})},
	}
	return c
}

// The trace of one run and the hash of its events match the golden file.
func TestGoldenTrace(t *testing.T) {
	const file = "testdata/trace.txt"
	w := simtestutil.NewWorld(t, goldenConfig())
	var lines strings.Builder
	for next, ok := w.NextStepTime(); ok && next <= 5*unit.Second; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			if text, ok := e.Sentence(); ok {
				fmt.Fprintf(&lines, "%11d  %s\n", e.Time, text)
			}
		}
	}

	fmt.Fprintf(&lines, "%d events, hash %016x\n", w.Steps(), w.Hash())
	simtestutil.CheckHistory(t, w)
	golden.Check(t, file, lines.String())
}

// InFlight lists the messages between members, and those to and from clients.
func TestInFlight(t *testing.T) {
	w := simtestutil.NewWorld(t, goldenConfig())
	var messages, requests, replies, lost int
	for w.Now() < 4*unit.Second {
		w.Step()
		last := int64(-1 << 62)
		for _, f := range w.Inspector().InFlight() {
			if f.ID <= last || f.Sent > w.Now() || f.Arrives < w.Now() {
				t.Fatalf("at %d: %+v after number %d", w.Now(), f, last)
			}
			last = f.ID
			switch {
			case f.Message != nil:
				messages++
			case f.From == 0:
				requests++
			case f.To == 0:
				replies++
			}
			if f.Lost {
				lost++
			}
		}
	}
	if messages == 0 || requests == 0 || replies == 0 || lost == 0 {
		t.Errorf("%d messages, %d requests, %d replies, %d of them lost", messages, requests, replies, lost)
	}
}
