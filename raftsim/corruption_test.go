package raftsim_test

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// corruptConfig returns a cluster led by S1 in which a value of one member's store is corrupt after a second.
func corruptConfig(member action.Target) Config {
	c := DefaultConfig(3)
	c.BeyondModel = true
	c.CorruptCheckTime = 500 * unit.Millisecond
	c.Clients = []Client{{Name: "you", Timeout: unit.Second, Manual: true}}
	c.Schedule = []action.Scheduled{
		{At: 0, Action: action.Timeout{Member: 1}},
		{At: 500 * unit.Millisecond, Action: action.Invoke{Client: "you", Member: 1, Request: kv.PutRequest{Key: "a", Value: "0"}}},
		{At: unit.Second, Action: action.CorruptValue{Member: member, Key: "a"}},
	}
	return c
}

// runCorrupt runs a world for some time and returns the members that raised an alarm.
func runCorrupt(t *testing.T, c Config, until unit.Time) (w *World, raised []raft.ID) {
	t.Helper()
	w = simtestutil.NewWorld(t, c)
	for next, ok := w.NextStepTime(); ok && next <= until; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			if e.Kind == trace.AlarmRaised {
				raised = append(raised, e.Member)
			}
		}
	}
	if w.Violation() != nil {
		t.Error(w.Violation())
	}
	slices.Sort(raised)
	return w, raised
}

// Only members whose store differs from the leader's raise the alarm, and only if they compare.
func TestCorruptValueIsFound(t *testing.T) {
	unchecked, forbidden := corruptConfig(2), corruptConfig(2)
	unchecked.CorruptCheckTime = 0
	forbidden.BeyondModel = false
	restarted := corruptConfig(2)
	restarted.CorruptCheckTime = 3 * unit.Second
	restarted.Schedule = append(restarted.Schedule, action.Scheduled{At: 2 * unit.Second, Action: action.Crash{Member: 2}}, action.Scheduled{At: 2100 * unit.Millisecond, Action: action.Restart{Member: 2}})
	disarmed := corruptConfig(2)
	disarmed.Schedule = append(disarmed.Schedule, action.Scheduled{At: 3 * unit.Second, Action: action.Invoke{Client: "you", Member: 1, Request: kv.AlarmRequest{}, Then: kv.AlarmRequest{Action: kv.DisarmAlarm}}})
	for _, test := range []struct {
		name string
		c    Config
		want []raft.ID
	}{
		{"a follower", corruptConfig(2), []raft.ID{2}},
		{"the leader", corruptConfig(1), []raft.ID{2, 3}},
		{"a follower that restarts", restarted, []raft.ID{2}},
		{"a follower that stays after the alarm is disarmed", disarmed, []raft.ID{2, 2}},
		{"without comparisons", unchecked, nil},
		{"without beyond-model", forbidden, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			if _, raised := runCorrupt(t, test.c, 8*unit.Second); !slices.Equal(raised, test.want) {
				t.Errorf("the alarm is raised by %v, want %v", raised, test.want)
			}
		})
	}
}

// The leader's hash takes four messages of at least 1 ms each, so it arrives after the next comparison is due.
func TestCorruptValueIsFoundByFrequentChecks(t *testing.T) {
	c := corruptConfig(2)
	c.CorruptCheckTime = 3 * unit.Millisecond
	if _, raised := runCorrupt(t, c, 2*unit.Second); !slices.Equal(slices.Compact(raised), []raft.ID{2}) {
		t.Errorf("the alarm is raised by %v, want only S2", raised)
	}
}

// Responses and snapshots of the corrupt member differ, which does not violate Raft. The same difference without the
// fault does.
func TestCorruptValueIsNoViolation(t *testing.T) {
	c := corruptConfig(2)
	c.CorruptCheckTime = 0
	c.Snapshots.Every = 2
	for i := range unit.Time(4) {
		c.Schedule = append(c.Schedule, action.Scheduled{
			At: 2*unit.Second + i*100*unit.Millisecond, Action: action.Invoke{Client: "you", Member: 1, Request: kv.PutRequest{Key: "a", Value: "2", PrevKV: true}},
		})
	}

	runCorrupt(t, c, 3*unit.Second)
	w, _ := runCorrupt(t, c, 1500*unit.Millisecond)
	w.Safety().SetStoresMayDiffer(false)
	w.RunUntil(3 * unit.Second)
	if v := w.Violation(); v == nil || v.Property != "StateMachineSafety" {
		t.Errorf("the difference without a fault: %v, want StateMachineSafety", v)
	}
}
