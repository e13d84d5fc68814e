package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A cut drops messages in both directions, including those in flight, until it heals.
func TestCut(t *testing.T) {
	c := DefaultConfig(5)
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Partition{A: []action.Target{1, 2}, B: []action.Target{3}}},
		{At: 2 * unit.Second, Action: action.Heal{A: []action.Target{1}, B: []action.Target{3}}},
		{At: 3 * unit.Second, Action: action.Heal{}},
		{At: 4 * unit.Second, Action: action.Partition{A: []action.Target{4}}},
		{At: 5 * unit.Second, Action: action.Heal{A: []action.Target{4}}},
	}
	w := newWorld(t, c)
	for _, step := range []struct {
		until unit.Time
		cuts  [][2]raft.ID
	}{
		{unit.Second, [][2]raft.ID{{1, 3}, {2, 3}}},
		{2 * unit.Second, [][2]raft.ID{{2, 3}}},
		{3 * unit.Second, nil},
		{4 * unit.Second, [][2]raft.ID{{4, 1}, {4, 2}, {4, 3}, {4, 5}}},
		{5 * unit.Second, nil},
	} {
		w.RunUntil(step.until)
		count := 0
		for a := raft.ID(1); a <= 5; a++ {
			for b := raft.ID(1); b <= 5; b++ {
				if a != b && w.IsBlocked(a, b) {
					count++
				}
			}
		}
		for _, p := range step.cuts {
			if !w.IsBlocked(p[0], p[1]) || !w.IsBlocked(p[1], p[0]) {
				t.Errorf("at %d: no cut between %d and %d", step.until, p[0], p[1])
			}
		}
		if count != 2*len(step.cuts) {
			t.Errorf("at %d: %d links are cut, want %d", step.until, count, 2*len(step.cuts))
		}
	}
}

// No message crosses a cut, whether it was sent before or after the cut was made.
func TestNothingCrossesCut(t *testing.T) {
	c := DefaultConfig(3)
	c.Schedule = []action.Scheduled{{At: unit.Second, Action: action.Partition{A: []action.Target{1}}}}
	w := newWorld(t, c)
	lost := 0
	for next, ok := w.NextStepTime(); ok && next < 3*unit.Second; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			if w.Now() >= unit.Second && e.Kind == trace.MessageDelivered && (e.Member == 1) != (e.Peer == 1) {
				t.Fatalf("a message from %d to %d crosses the cut", e.Member, e.Peer)
			}
			if e.Kind == trace.MessageDropped && e.Cause == trace.CausePartition {
				lost++
			}
		}
	}
	if lost == 0 {
		t.Error("nothing was lost")
	}
}
