package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// withCopies adds copies of disks to a schedule, some of which are put back.
func withCopies(roll dice, c *Config) {
	var list []action.Scheduled
	for _, s := range c.Schedule {
		member := action.Target(1 + roll("member", c.Members))
		switch roll("copy", 5) {
		case 0:
			list = append(list, action.Scheduled{At: s.At, Action: action.CopyDisk{Member: member}})
		case 1:
			list = append(list, action.Scheduled{At: s.At, Action: action.RevertDisk{Member: member}}, action.Scheduled{At: s.At, Action: action.Restart{Member: member}})
		}
		list = append(list, s)
	}
	c.Schedule = list
}

// A member whose files are put back from an old copy loses nothing that the cluster needs, whatever
// else happens.
func TestOldCopiesWithFaults(t *testing.T) {
	seen := map[trace.Kind]int{}
	for seed := range uint64(100) {
		roll := seededDice(seed)
		c := harshConfig(roll)
		withCopies(roll, &c)
		w := newWorld(t, c)
		for w.violation == nil && w.now <= rough+patience && !w.hasSettled() {
			w.Step()
			for _, e := range w.Events() {
				seen[e.Kind]++
			}
		}
		if w.violation != nil {
			t.Fatalf("seed %d: %v", seed, w.violation)
		}
		checkHistory(t, w)
	}
	if seen[trace.DataLossUndetected] == 0 || seen[trace.FaultSkipped] == 0 {
		t.Errorf("members forgot something %d times, and got it back %d times", seen[trace.DataLossUndetected], seen[trace.FaultSkipped])
	}
}

// hasSettled reports whether the run has come to rest after all faults.
func (w *World) hasSettled() bool { return w.draining && w.settleDeadline == 0 }
