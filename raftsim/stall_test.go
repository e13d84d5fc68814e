package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
)

// Requests that arrive while a member waits for its disk share the next sync.
func TestStalledRequestsShareASync(t *testing.T) {
	c := Default(1)
	c.Disk.Sync = Range{100 * Millisecond, 100 * Millisecond}
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		c.Clients = append(c.Clients, Client{Name: name, Timeout: 5 * Second, Workload: &putter{key: name}})
	}
	w := newWorld(t, c)
	answered, synced := 0, 0
	w.RunWhile(func(w *World) bool {
		for _, e := range w.Events() {
			answered += int(bit(e.Kind == OpAnswered))
			synced += int(bit(e.Kind == DiskSynced && e.N == 0))
		}
		return true
	}, 10*Second)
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
		c := Default(3)
		c.Options = test.options
		c.Clients = []Client{{Name: "a", Timeout: Second, Workload: &putter{key: "k"}}}
		w := newWorld(t, c)
		leader := firstLeader(t, w)
		w.RunUntil(Second)
		w.Reschedule([]Scheduled{
			{Second + 1, SlowDisk{Target(leader), 10_000}},
			{2 * Second, Pause{Target(leader)}},
			{2*Second + 10*Millisecond, Resume{}},
			{3 * Second, TimeOut{Target(leader)}},
			{4 * Second, MendDisk{Target(leader)}},
			{5 * Second, Settle{5 * Second}},
		})
		w.RunUntil(2*Second - 1)
		if (w.Leader() == leader) != test.leads {
			t.Errorf("S%d led, and now S%d does", leader, w.Leader())
		}
		kinds := tellAll(w)
		if w.Violation() != nil || kinds[Settled] != 1 || (kinds[ActionSkipped] == 0) != test.leads {
			t.Errorf("%v, %v", w.Violation(), kinds)
		}
		checkHistory(t, w)
	}
}
