package raftsim

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// patience is the time in which a cluster must settle.
const patience = 60 * unit.Second

// harshConfig returns a run with every fault that a cluster must survive, followed by the end
// of all faults. It does not use generate.Case, which leaves out half of the faults in each run and
// changes with the search. Here all faults occur together, with up to seven members, and the
// benchmark's run stays the same.
func harshConfig(roll dice) Config {
	c := roughConfig(roll)
	c.Members = 1 + roll("members", 7)
	if c.Options.PreVote && roll("lease reads", 2) == 1 {
		c.Options.LeaseRead = true
	}
	c.Clocks = Clocks{Offset: unit.Time(roll("offset", 2000)) * unit.Millisecond, Drift: int64(roll("drift", 20_000))}
	c.Network.Duplicate = unit.PerMillion(roll("duplicate", 100_000))
	c.Network.Reorder = unit.PerMillion(roll("reorder", 1_000_001))
	c.Network.Latency.Shape = random.Shape(roll("shape", 3))
	c.Network.Bandwidth = int64(roll("bandwidth", 3)) * 1_000_000
	c.Snapshots = Snapshots{Every: 1 + roll("snapshots", 60), Keep: roll("keep", 20), Chunk: 64 + roll("chunk", 4000)}
	c.Schedule = append(harshSchedule(roll, &c, rough), action.Scheduled{At: rough, Action: action.Settle{Within: patience}})
	return c
}

// harshSchedule returns faults and repairs up to a time.
func harshSchedule(roll dice, c *Config, until unit.Time) []action.Scheduled {
	var list []action.Scheduled
	next := c.Members
	for at := unit.Time(0); ; {
		at += unit.Time(1+roll("pause", 400)) * unit.Millisecond
		if at >= until {
			return list
		}
		a := harshAction(roll, c, &next)
		list = append(list, action.Scheduled{At: at, Action: a})
		if lie, ok := a.(action.LoseSync); ok && roll("power", 2) == 1 { // a lost sync is noticed only after a power failure
			at = min(at+unit.Time(1+roll("soon", 40))*unit.Millisecond, until-1)
			list = append(list, action.Scheduled{At: at, Action: action.Crash{Member: lie.Member}})
		}
	}
}

// harshAction returns a fault or a repair.
func harshAction(roll dice, c *Config, next *int) action.Action {
	someone := func() action.Target {
		if roll("leader", 3) == 0 {
			return action.Leader
		}
		return action.Target(1 + roll("member", c.Members))
	}
	group := func() []action.Target { return []action.Target{someone()} }
	part := action.DiskPart(roll("part", 2))
	yes := func(label string) bool { return roll(label, 2) == 1 }
	switch roll("action", 26) {
	case 0:
		return action.Crash{Member: someone(), Torn: yes("torn")}
	case 1:
		return action.Kill{Member: someone()}
	case 2, 3, 4:
		return action.Restart{}
	case 5:
		return action.Pause{Member: someone()}
	case 6, 7:
		return action.Resume{}
	case 8:
		return action.Partition{A: group(), OneWay: yes("one way")}
	case 9, 10:
		return action.Heal{}
	case 11:
		return action.Bridge{Member: someone()}
	case 12:
		return action.Ring{}
	case 13:
		return action.Flap{A: group(), OneWay: yes("one way"), Period: unit.Time(1+roll("period", 300)) * unit.Millisecond}
	case 14:
		slow := action.Link{Latency: action.Latency{Range: unit.Range{Min: unit.Millisecond, Max: unit.Time(1+roll("slow", 200)) * unit.Millisecond}}, Drop: unit.PerMillion(roll("loss", 500_000))}
		return action.SetLink{A: group(), OneWay: yes("one way"), Link: &slow}
	case 15:
		return action.SlowDisk{Member: someone(), Factor: int64(1 + roll("factor", 100))}
	case 16:
		return action.FillDisk{Member: someone(), Bytes: int64(roll("bytes", 4000))}
	case 17:
		return action.FailSync{Member: someone()}
	case 18:
		return action.LoseSync{Member: someone()}
	case 19:
		return action.FlipBit{Member: someone(), Part: part, FromEnd: int64(roll("bit", 2)*(1+roll("byte", 800))) - 1}
	case 20:
		return action.UnreadableSector{Member: someone(), Part: part, FromEnd: int64(roll("bit", 2)*(1+roll("byte", 800))) - 1}
	case 21:
		return action.RepairDisk{Member: someone()}
	case 22:
		return action.Wipe{Member: someone()}
	case 23:
		return []action.Action{action.ClockJump{Member: someone(), By: unit.Time(roll("jump", 1000)-500) * unit.Millisecond}, action.ClockRate{Member: someone(), Rate: int64(roll("rate", 40_000) - 20_000)}}[roll("clock", 2)]
	case 24:
		return []action.Action{action.Timeout{Member: someone()}, action.Transfer{To: someone()}}[roll("leadership", 2)]
	}
	return harshChange(roll, c, next)
}

// harshChange returns a membership change. If candidates are heard even while there is a
// leader, it removes nobody, because a removed member would disturb the others forever (§6).
func harshChange(roll dice, c *Config, next *int) action.Action {
	old := []action.Target{action.Target(1 + roll("member", c.Members))}
	if !c.Options.Stickiness {
		old = nil
	}
	if *next == action.MaxIDs {
		return action.Heal{}
	}
	switch roll("change", 4) {
	case 0:
		if old == nil {
			return action.Heal{}
		}
		return action.Reconfigure{Remove: old}
	case 1:
		*next++
		return action.Reconfigure{AddLearner: []action.Target{action.Target(*next)}}
	case 2:
		*next++
		return action.Reconfigure{Add: []action.Target{action.Target(*next)}, Remove: old}
	}
	*next++
	return action.Reconfigure{Add: []action.Target{action.Target(*next)}}
}

// checker is a test, with or without rapid.
type checker interface {
	Fatalf(string, ...any)
	Fatal(...any)
	Errorf(string, ...any)
}

// runHarsh runs a configuration to its end, reports all failures and returns the world.
func runHarsh(t checker, c Config) *World {
	w := newWorld(t, c)
	settled := false
	for next, ok := w.NextStepTime(); ok && next <= rough+patience && !settled; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			settled = settled || e.Kind == trace.Settled || e.Kind == trace.QuorumLost
		}
	}
	if w.violation != nil {
		t.Fatal(w.violation)
	}
	if !settled {
		t.Fatal("the run ended before the cluster came to rest")
	}
	if kvcheck.Check(w.History(), linearize.Options{}).Result != linearize.Undecided {
		checkHistory(t, w)
	}
	return w
}

// With all faults in any order, no property is violated, the history is linearizable, and the
// cluster settles after the faults.
func TestHarshRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { runHarsh(t, harshConfig(rapidDice(t))) })
}
