package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Requests that arrive while a member waits for its disk share the next sync.
func TestStalledRequestsShareASync(t *testing.T) {
	c := DefaultConfig(1)
	c.Disk.Sync = unit.Range{Min: 100 * unit.Millisecond, Max: 100 * unit.Millisecond}
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		c.Clients = append(c.Clients, Client{Name: name, Timeout: 5 * unit.Second, Workload: &putter{key: name}})
	}
	w := newWorld(t, c)
	answered, synced := 0, 0
	w.RunWhile(func(w *World) bool {
		for _, e := range w.Events() {
			answered += int(bit(e.Kind == trace.OpCompleted))
			synced += int(bit(e.Kind == trace.DiskSynced && e.N == 0))
		}
		return true
	}, 10*unit.Second)
	if answered < 3*synced {
		t.Errorf("%d requests were answered after %d syncs", answered, synced)
	}
}

// A leader whose disk hangs does nothing, and continues when the disk works again, even if its
// process was paused and resumed in the meantime.
func TestPauseDuringStall(t *testing.T) {
	for _, test := range []struct {
		options raft.Options
		leads   bool
	}{{raft.EtcdOptions(), false}, {raft.PaperOptions(), true}} {
		c := DefaultConfig(3)
		c.Options = test.options
		c.Clients = []Client{{Name: "a", Timeout: unit.Second, Workload: &putter{key: "k"}}}
		w := newWorld(t, c)
		leader := firstLeader(t, w)
		w.RunUntil(unit.Second)
		w.Reschedule([]action.Scheduled{
			{At: unit.Second + 1, Action: action.SlowDisk{Member: action.Target(leader), Factor: 10_000}},
			{At: 2 * unit.Second, Action: action.Pause{Member: action.Target(leader)}},
			{At: 2*unit.Second + 10*unit.Millisecond, Action: action.Resume{}},
			{At: 3 * unit.Second, Action: action.Timeout{Member: action.Target(leader)}},
			{At: 4 * unit.Second, Action: action.RepairDisk{Member: action.Target(leader)}},
			{At: 5 * unit.Second, Action: action.Settle{Within: 5 * unit.Second}},
		})
		w.RunUntil(2*unit.Second - 1)
		if (w.Leader() == leader) != test.leads {
			t.Errorf("S%d led, and now S%d does", leader, w.Leader())
		}
		kinds := tellAll(w)
		if w.Violation() != nil || kinds[trace.Settled] != 1 || (kinds[trace.ActionSkipped] == 0) != test.leads {
			t.Errorf("%v, %v", w.Violation(), kinds)
		}
		checkHistory(t, w)
	}
}
