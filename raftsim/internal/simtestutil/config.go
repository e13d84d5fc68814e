package simtestutil

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Rand draws numbers in [0, n), with rapid or from a seed.
type Rand func(label string, n int) int

func RapidRand(t *rapid.T) Rand {
	return func(label string, n int) int { return rapid.IntRange(0, n-1).Draw(t, label) }
}

func SeededRand(seed uint64) Rand {
	state := mix.Hash(seed)
	return func(_ string, n int) int {
		state.Word(uint64(n))
		return int(state.Sum() % uint64(n))
	}
}

// FaultPeriod is the period with faults in a rough run.
const FaultPeriod = 4 * unit.Second

// FaultyConfig returns a run full of faults, on a network with which Raft can make progress.
// After the time rough, there are no cuts and all members are up.
func FaultyConfig(rng Rand) raftsim.Config {
	c := raftsim.DefaultConfig(1 + rng("members", action.MaxMembers))
	c.Seed = uint64(rng("seed", 1<<30))
	if rng("paper", 2) == 1 {
		c.Options = raft.PaperOptions()
		c.Options.NoOp = rng("no-op", 2) == 1
	}
	c.Network.Drop = unit.PerMillion(rng("drop", 200_001))
	longest := unit.Time(1+rng("latency", 20)) * unit.Millisecond
	c.Network.Latency.Range = unit.Range{Min: longest / unit.Time(1+rng("shortest", 4)), Max: longest}
	c.Disk.Sync.Max = c.Disk.Sync.Min + unit.Time(rng("sync", 20))*unit.Millisecond
	for i := range 1 + rng("clients", 4) {
		c.Clients = append(c.Clients, raftsim.Client{
			Name: fmt.Sprint("c", i), Timeout: 500 * unit.Millisecond, Think: unit.Range{Min: unit.Millisecond, Max: 40 * unit.Millisecond},
			Workload: &counter{key: fmt.Sprint("k", i/3), left: 10},
		})
	}
	c.Schedule = roughSchedule(rng, c.Members)
	return c
}

func roughSchedule(rng Rand, members int) []action.Scheduled {
	var list []action.Scheduled
	someone := func() action.Target {
		if rng("leader", 3) == 0 {
			return action.Leader
		}
		return action.Target(1 + rng("member", members))
	}
	for at := unit.Time(0); ; {
		at += unit.Time(1+rng("pause", 800)) * unit.Millisecond
		if at >= FaultPeriod {
			break
		}
		var a action.Action
		switch rng("action", 5) {
		case 0:
			a = action.Crash{Member: someone()}
		case 1, 2:
			a = action.Restart{}
		case 3:
			cut := action.Partition{A: []action.Target{someone()}}
			if other := someone(); !slices.Contains(cut.A, other) && rng("more", 2) == 1 {
				cut.A = append(cut.A, other)
			}
			a = cut
		case 4:
			a = action.Heal{}
		}
		list = append(list, action.Scheduled{At: at, Action: a})
	}
	return append(list, action.Scheduled{At: FaultPeriod, Action: action.Heal{}}, action.Scheduled{At: FaultPeriod, Action: action.Restart{}})
}

func NewWorld(t interface{ Fatal(...any) }, c raftsim.Config) *raftsim.World {
	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// SettleTimeout is the time in which a cluster must settle.
const SettleTimeout = 60 * unit.Second

// StressConfig returns a run with every fault that a cluster must survive, followed by the end
// of all faults. It does not use fuzz.Draw, which leaves out half of the faults in each run and
// changes with the search. Here all faults occur together, with up to seven members, and the
// benchmark's run stays the same.
func StressConfig(rng Rand) raftsim.Config {
	c := FaultyConfig(rng)
	c.Members = 1 + rng("members", 7)
	if c.Options.PreVote && rng("lease reads", 2) == 1 {
		c.Options.LeaseRead = true
	}
	c.Clocks = raftsim.Clocks{Offset: unit.Time(rng("offset", 2000)) * unit.Millisecond, Drift: int64(rng("drift", 20_000))}
	c.Network.Duplicate = unit.PerMillion(rng("duplicate", 100_000))
	c.Network.Reorder = unit.PerMillion(rng("reorder", 1_000_001))
	c.Network.Latency.Shape = random.Shape(rng("shape", 3))
	c.Network.Bandwidth = int64(rng("bandwidth", 3)) * 1_000_000
	c.Snapshots = raftsim.Snapshots{Every: 1 + rng("snapshots", 60), Keep: rng("keep", 20), Chunk: 64 + rng("chunk", 4000)}
	c.Schedule = append(StressSchedule(rng, &c, FaultPeriod), action.Scheduled{At: FaultPeriod, Action: action.Settle{Within: SettleTimeout}})
	return c
}

// StressSchedule returns faults and repairs up to a time.
func StressSchedule(rng Rand, c *raftsim.Config, until unit.Time) []action.Scheduled {
	var list []action.Scheduled
	next := c.Members
	for at := unit.Time(0); ; {
		at += unit.Time(1+rng("pause", 400)) * unit.Millisecond
		if at >= until {
			return list
		}
		a := harshAction(rng, c, &next)
		list = append(list, action.Scheduled{At: at, Action: a})
		if lie, ok := a.(action.LoseSync); ok && rng("power", 2) == 1 { // a lost sync is noticed only after a power failure
			at = min(at+unit.Time(1+rng("soon", 40))*unit.Millisecond, until-1)
			list = append(list, action.Scheduled{At: at, Action: action.Crash{Member: lie.Member}})
		}
	}
}

// harshAction returns a fault or a repair.
func harshAction(rng Rand, c *raftsim.Config, next *int) action.Action {
	someone := func() action.Target {
		if rng("leader", 3) == 0 {
			return action.Leader
		}
		return action.Target(1 + rng("member", c.Members))
	}
	group := func() []action.Target { return []action.Target{someone()} }
	part := action.DiskPart(rng("part", 2))
	yes := func(label string) bool { return rng(label, 2) == 1 }
	switch rng("action", 26) {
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
		return action.Flap{A: group(), OneWay: yes("one way"), Period: unit.Time(1+rng("period", 300)) * unit.Millisecond}
	case 14:
		slow := action.Link{Latency: action.Latency{Range: unit.Range{Min: unit.Millisecond, Max: unit.Time(1+rng("slow", 200)) * unit.Millisecond}}, Drop: unit.PerMillion(rng("loss", 500_000))}
		return action.SetLink{A: group(), OneWay: yes("one way"), Link: &slow}
	case 15:
		return action.SlowDisk{Member: someone(), Factor: int64(1 + rng("factor", 100))}
	case 16:
		return action.FillDisk{Member: someone(), Bytes: int64(rng("bytes", 4000))}
	case 17:
		return action.FailSync{Member: someone()}
	case 18:
		return action.LoseSync{Member: someone()}
	case 19:
		return action.FlipBit{Member: someone(), Part: part, FromEnd: int64(rng("bit", 2)*(1+rng("byte", 800))) - 1}
	case 20:
		return action.UnreadableSector{Member: someone(), Part: part, FromEnd: int64(rng("bit", 2)*(1+rng("byte", 800))) - 1}
	case 21:
		return action.RepairDisk{Member: someone()}
	case 22:
		return action.Wipe{Member: someone()}
	case 23:
		return []action.Action{action.ClockJump{Member: someone(), By: unit.Time(rng("jump", 1000)-500) * unit.Millisecond}, action.ClockRate{Member: someone(), Rate: int64(rng("rate", 40_000) - 20_000)}}[rng("clock", 2)]
	case 24:
		return []action.Action{action.Timeout{Member: someone()}, action.Transfer{To: someone()}}[rng("leadership", 2)]
	}
	return harshChange(rng, c, next)
}

// harshChange returns a membership change. If candidates are heard even while there is a
// leader, it removes nobody, because a removed member would disturb the others forever (§6).
func harshChange(rng Rand, c *raftsim.Config, next *int) action.Action {
	old := []action.Target{action.Target(1 + rng("member", c.Members))}
	if !c.Options.Stickiness {
		old = nil
	}
	if *next == action.MaxIDs {
		return action.Heal{}
	}
	switch rng("change", 4) {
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

// RecoveryConfig returns a run with all faults, in which an operator founds one or two new clusters, from a survivor or a
// snapshot.
func RecoveryConfig(rng Rand) raftsim.Config {
	c := StressConfig(rng)
	add := func(a action.Action) {
		at := unit.Time(rng("at", int(FaultPeriod/unit.Millisecond))) * unit.Millisecond
		i := slices.IndexFunc(c.Schedule, func(s action.Scheduled) bool { return s.At >= at })
		c.Schedule = slices.Insert(c.Schedule, i, action.Scheduled{At: at, Action: a})
	}
	someone := func() action.Target { return action.Target(1 + rng("member", c.Members)) }
	if kind := rng("recovery", 3); kind != 0 {
		add(action.SaveSnapshot{Name: "backup", Member: someone()})
		add(action.SaveSnapshot{Name: "backup", Member: action.Leader})
		add(action.RestoreSnapshot{Name: "backup", Members: []action.Target{someone(), someone(), someone()}, Bump: kv.Revision(1000 * rng("bump", 2))})
		if kind == 1 {
			return c
		}
	}
	add(action.ForceNewCluster{Member: someone()})
	return c
}

// CompactedWatchConfig returns a run in which a client is away while the revisions that it needs are
// compacted.
func CompactedWatchConfig() raftsim.Config {
	c := raftsim.DefaultConfig(3)
	c.Clients = []raftsim.Client{
		{Name: "you", Manual: true, Timeout: unit.Second},
		{Name: "w", Timeout: 5 * unit.Second, Endpoint: 1, Watch: &action.Watch{Span: kv.Prefix("k"), Start: 1}},
	}
	by := func(at unit.Time, r kv.Request) {
		c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: action.Invoke{Client: "you", Member: action.Leader, Request: r, Then: nil, Ranged: false, JSON: false}})
	}
	for i := range 10 {
		by(unit.Second+unit.Time(i)*100*unit.Millisecond, Put("k", fmt.Sprint(i)))
	}
	c.Schedule = append(c.Schedule, action.Scheduled{At: 1250 * unit.Millisecond, Action: action.PauseClient{Client: "w", For: 4 * unit.Second}},
		action.Scheduled{At: 2500 * unit.Millisecond, Action: action.Crash{Member: 1}}, action.Scheduled{At: 2600 * unit.Millisecond, Action: action.Restart{Member: 1}})
	for i := range 20 {
		by(2*unit.Second+unit.Time(i)*10*unit.Millisecond, Put("k", fmt.Sprint(10+i)))
	}
	by(4*unit.Second, kv.CompactRequest{Revision: 25})
	by(8*unit.Second, Put("k", "last"))
	return c
}

// TriggerConfig returns a run in which the leader crashes as soon as the third put is committed, and
// the next leader is cut off as soon as it is elected.
func TriggerConfig() raftsim.Config {
	c := raftsim.DefaultConfig(5)
	c.Clients = []raftsim.Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	committed := action.Pattern{Event: "entry-committed", Of: "put", On: "a"}
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.When{Pattern: committed, Times: 3, Action: action.Crash{Member: action.Leader}}},
		{At: unit.Second, Action: action.When{Pattern: action.Pattern{Event: "member-crashed"}, Action: action.When{Pattern: action.Pattern{Event: "becomes-leader"}, Action: action.Partition{A: []action.Target{action.Leader}}}}},
		{At: unit.Second, Action: action.When{Pattern: action.Pattern{Event: "settled"}, Action: action.Crash{Member: 1}}},
	}
	for i := range 3 {
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Time(i+2) * unit.Second, Action: action.Invoke{Client: "you", Member: action.Leader, Request: Put("a", "v")}})
	}
	return c
}

// BusyWorld returns a cluster of five members with ten clients that put as fast as they can.
func BusyWorld(b *testing.B) *raftsim.World {
	c := raftsim.DefaultConfig(5)
	for i := range 10 {
		c.Clients = append(c.Clients, raftsim.Client{Name: fmt.Sprint(i), Timeout: unit.Second, Workload: &putter{key: fmt.Sprint("k", i)}})
	}
	return NewWorld(b, c)
}
