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
const FaultPeriod = 4 * raftsim.Second

// FaultyConfig returns a run full of faults, on a network with which Raft can make progress.
// After the time rough, there are no cuts and all members are up.
func FaultyConfig(rng Rand) raftsim.Config {
	c := raftsim.Default(1 + rng("members", raftsim.MaxMembers))
	c.Seed = uint64(rng("seed", 1<<30))
	if rng("paper", 2) == 1 {
		c.Options = raft.PaperOptions()
		c.Options.NoOp = rng("no-op", 2) == 1
	}
	c.Network.Drop = raftsim.PerMillion(rng("drop", 200_001))
	longest := raftsim.Time(1+rng("latency", 20)) * raftsim.Millisecond
	c.Network.Latency.Range = raftsim.Range{Min: longest / raftsim.Time(1+rng("shortest", 4)), Max: longest}
	c.Disk.Sync.Max = c.Disk.Sync.Min + raftsim.Time(rng("sync", 20))*raftsim.Millisecond
	for i := range 1 + rng("clients", 4) {
		c.Clients = append(c.Clients, raftsim.Client{
			Name: fmt.Sprint("c", i), Timeout: 500 * raftsim.Millisecond, Think: raftsim.Range{Min: raftsim.Millisecond, Max: 40 * raftsim.Millisecond},
			Workload: &counter{key: fmt.Sprint("k", i/3), left: 10},
		})
	}
	c.Schedule = roughSchedule(rng, c.Members)
	return c
}

func roughSchedule(rng Rand, members int) []raftsim.Scheduled {
	var list []raftsim.Scheduled
	someone := func() raftsim.Target {
		if rng("leader", 3) == 0 {
			return raftsim.TheLeader
		}
		return raftsim.Target(1 + rng("member", members))
	}
	for at := raftsim.Time(0); ; {
		at += raftsim.Time(1+rng("pause", 800)) * raftsim.Millisecond
		if at >= FaultPeriod {
			break
		}
		var a raftsim.Action
		switch rng("action", 5) {
		case 0:
			a = raftsim.Crash{Member: someone()}
		case 1, 2:
			a = raftsim.Restart{}
		case 3:
			cut := raftsim.Cut{A: []raftsim.Target{someone()}}
			if other := someone(); !slices.Contains(cut.A, other) && rng("more", 2) == 1 {
				cut.A = append(cut.A, other)
			}
			a = cut
		case 4:
			a = raftsim.Heal{}
		}
		list = append(list, raftsim.Scheduled{At: at, Action: a})
	}
	return append(list, raftsim.Scheduled{At: FaultPeriod, Action: raftsim.Heal{}}, raftsim.Scheduled{At: FaultPeriod, Action: raftsim.Restart{}})
}

func NewWorld(t interface{ Fatal(...any) }, c raftsim.Config) *raftsim.World {
	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// SettleTimeout is the time in which a cluster must settle.
const SettleTimeout = 60 * raftsim.Second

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
	c.Clocks = raftsim.Clocks{Offset: raftsim.Time(rng("offset", 2000)) * raftsim.Millisecond, Drift: int64(rng("drift", 20_000))}
	c.Network.Duplicate = raftsim.PerMillion(rng("duplicate", 100_000))
	c.Network.Reorder = raftsim.PerMillion(rng("reorder", 1_000_001))
	c.Network.Latency.Shape = raftsim.Shape(rng("shape", 3))
	c.Network.Bandwidth = int64(rng("bandwidth", 3)) * 1_000_000
	c.Snapshots = raftsim.Snapshots{Every: 1 + rng("snapshots", 60), Keep: rng("keep", 20), Chunk: 64 + rng("chunk", 4000)}
	c.Schedule = append(StressSchedule(rng, &c, FaultPeriod), raftsim.Scheduled{At: FaultPeriod, Action: raftsim.Settle{Within: SettleTimeout}})
	return c
}

// StressSchedule returns faults and repairs up to a time.
func StressSchedule(rng Rand, c *raftsim.Config, until raftsim.Time) []raftsim.Scheduled {
	var list []raftsim.Scheduled
	next := c.Members
	for at := raftsim.Time(0); ; {
		at += raftsim.Time(1+rng("pause", 400)) * raftsim.Millisecond
		if at >= until {
			return list
		}
		a := harshAction(rng, c, &next)
		list = append(list, raftsim.Scheduled{At: at, Action: a})
		if lie, ok := a.(raftsim.LoseSync); ok && rng("power", 2) == 1 { // a lost sync is noticed only after a power failure
			at = min(at+raftsim.Time(1+rng("soon", 40))*raftsim.Millisecond, until-1)
			list = append(list, raftsim.Scheduled{At: at, Action: raftsim.Crash{Member: lie.Member}})
		}
	}
}

// harshAction returns a fault or a repair.
func harshAction(rng Rand, c *raftsim.Config, next *int) raftsim.Action {
	someone := func() raftsim.Target {
		if rng("leader", 3) == 0 {
			return raftsim.TheLeader
		}
		return raftsim.Target(1 + rng("member", c.Members))
	}
	group := func() []raftsim.Target { return []raftsim.Target{someone()} }
	part := raftsim.Damaged(rng("part", 2))
	yes := func(label string) bool { return rng(label, 2) == 1 }
	switch rng("action", 26) {
	case 0:
		return raftsim.Crash{Member: someone(), Torn: yes("torn")}
	case 1:
		return raftsim.Kill{Member: someone()}
	case 2, 3, 4:
		return raftsim.Restart{}
	case 5:
		return raftsim.Pause{Member: someone()}
	case 6, 7:
		return raftsim.Resume{}
	case 8:
		return raftsim.Cut{A: group(), OneWay: yes("one way")}
	case 9, 10:
		return raftsim.Heal{}
	case 11:
		return raftsim.Bridge{Member: someone()}
	case 12:
		return raftsim.Ring{}
	case 13:
		return raftsim.Flap{A: group(), OneWay: yes("one way"), Period: raftsim.Time(1+rng("period", 300)) * raftsim.Millisecond}
	case 14:
		slow := raftsim.Link{Latency: raftsim.Latency{Range: raftsim.Range{Min: raftsim.Millisecond, Max: raftsim.Time(1+rng("slow", 200)) * raftsim.Millisecond}}, Drop: raftsim.PerMillion(rng("loss", 500_000))}
		return raftsim.SetLink{A: group(), OneWay: yes("one way"), Link: &slow}
	case 15:
		return raftsim.SlowDisk{Member: someone(), Factor: int64(1 + rng("factor", 100))}
	case 16:
		return raftsim.FillDisk{Member: someone(), Bytes: int64(rng("bytes", 4000))}
	case 17:
		return raftsim.FailSync{Member: someone()}
	case 18:
		return raftsim.LoseSync{Member: someone()}
	case 19:
		return raftsim.FlipBit{Member: someone(), Part: part, FromEnd: int64(rng("bit", 2)*(1+rng("byte", 800))) - 1}
	case 20:
		return raftsim.BreakSector{Member: someone(), Part: part, FromEnd: int64(rng("bit", 2)*(1+rng("byte", 800))) - 1}
	case 21:
		return raftsim.MendDisk{Member: someone()}
	case 22:
		return raftsim.Wipe{Member: someone()}
	case 23:
		return []raftsim.Action{raftsim.ClockJump{Member: someone(), By: raftsim.Time(rng("jump", 1000)-500) * raftsim.Millisecond}, raftsim.ClockRate{Member: someone(), Rate: int64(rng("rate", 40_000) - 20_000)}}[rng("clock", 2)]
	case 24:
		return []raftsim.Action{raftsim.TimeOut{Member: someone()}, raftsim.Transfer{To: someone()}}[rng("leadership", 2)]
	}
	return harshChange(rng, c, next)
}

// harshChange returns a membership change. If candidates are heard even while there is a
// leader, it removes nobody, because a removed member would disturb the others forever (§6).
func harshChange(rng Rand, c *raftsim.Config, next *int) raftsim.Action {
	old := []raftsim.Target{raftsim.Target(1 + rng("member", c.Members))}
	if !c.Options.Stickiness {
		old = nil
	}
	if *next == raftsim.MaxIDs {
		return raftsim.Heal{}
	}
	switch rng("change", 4) {
	case 0:
		if old == nil {
			return raftsim.Heal{}
		}
		return raftsim.Reconfigure{Remove: old}
	case 1:
		*next++
		return raftsim.Reconfigure{AddLearner: []raftsim.Target{raftsim.Target(*next)}}
	case 2:
		*next++
		return raftsim.Reconfigure{Add: []raftsim.Target{raftsim.Target(*next)}, Remove: old}
	}
	*next++
	return raftsim.Reconfigure{Add: []raftsim.Target{raftsim.Target(*next)}}
}

// RecoveryConfig returns a run with all faults, in which an operator founds one or two new clusters, from a survivor or a
// snapshot.
func RecoveryConfig(rng Rand) raftsim.Config {
	c := StressConfig(rng)
	add := func(a raftsim.Action) {
		at := raftsim.Time(rng("at", int(FaultPeriod/raftsim.Millisecond))) * raftsim.Millisecond
		i := slices.IndexFunc(c.Schedule, func(s raftsim.Scheduled) bool { return s.At >= at })
		c.Schedule = slices.Insert(c.Schedule, i, raftsim.Scheduled{At: at, Action: a})
	}
	someone := func() raftsim.Target { return raftsim.Target(1 + rng("member", c.Members)) }
	if kind := rng("recovery", 3); kind != 0 {
		add(raftsim.SaveSnapshot{Name: "backup", Member: someone()})
		add(raftsim.SaveSnapshot{Name: "backup", Member: raftsim.TheLeader})
		add(raftsim.RestoreSnapshot{Name: "backup", Members: []raftsim.Target{someone(), someone(), someone()}, Bump: kv.Revision(1000 * rng("bump", 2))})
		if kind == 1 {
			return c
		}
	}
	add(raftsim.ForceNewCluster{Member: someone()})
	return c
}

// CompactedWatchConfig returns a run in which a client is away while the revisions that it needs are
// compacted.
func CompactedWatchConfig() raftsim.Config {
	c := raftsim.Default(3)
	c.Clients = []raftsim.Client{
		{Name: "you", Manual: true, Timeout: raftsim.Second},
		{Name: "w", Timeout: 5 * raftsim.Second, Entry: 1, Watch: &raftsim.Watch{Span: kv.Prefix("k"), Start: 1}},
	}
	by := func(at raftsim.Time, r kv.Request) {
		c.Schedule = append(c.Schedule, raftsim.Scheduled{At: at, Action: raftsim.Invoke{Client: "you", Member: raftsim.TheLeader, Request: r, Then: nil, Ranged: false, JSON: false}})
	}
	for i := range 10 {
		by(raftsim.Second+raftsim.Time(i)*100*raftsim.Millisecond, Put("k", fmt.Sprint(i)))
	}
	c.Schedule = append(c.Schedule, raftsim.Scheduled{At: 1250 * raftsim.Millisecond, Action: raftsim.PauseClient{Client: "w", For: 4 * raftsim.Second}},
		raftsim.Scheduled{At: 2500 * raftsim.Millisecond, Action: raftsim.Crash{Member: 1}}, raftsim.Scheduled{At: 2600 * raftsim.Millisecond, Action: raftsim.Restart{Member: 1}})
	for i := range 20 {
		by(2*raftsim.Second+raftsim.Time(i)*10*raftsim.Millisecond, Put("k", fmt.Sprint(10+i)))
	}
	by(4*raftsim.Second, kv.CompactRequest{Revision: 25})
	by(8*raftsim.Second, Put("k", "last"))
	return c
}

// TriggerConfig returns a run in which the leader crashes as soon as the third put is committed, and
// the next leader is cut off as soon as it is elected.
func TriggerConfig() raftsim.Config {
	c := raftsim.Default(5)
	c.Clients = []raftsim.Client{{Name: "you", Manual: true, Timeout: raftsim.Second}}
	committed := raftsim.Pattern{Event: "entry-committed", Of: "put", On: "a"}
	c.Schedule = []raftsim.Scheduled{
		{At: raftsim.Second, Action: raftsim.When{Pattern: committed, Times: 3, Action: raftsim.Crash{Member: raftsim.TheLeader}}},
		{At: raftsim.Second, Action: raftsim.When{Pattern: raftsim.Pattern{Event: "member-crashed"}, Action: raftsim.When{Pattern: raftsim.Pattern{Event: "becomes-leader"}, Action: raftsim.Cut{A: []raftsim.Target{raftsim.TheLeader}}}}},
		{At: raftsim.Second, Action: raftsim.When{Pattern: raftsim.Pattern{Event: "settled"}, Action: raftsim.Crash{Member: 1}}},
	}
	for i := range 3 {
		c.Schedule = append(c.Schedule, raftsim.Scheduled{At: raftsim.Time(i+2) * raftsim.Second, Action: raftsim.Invoke{Client: "you", Member: raftsim.TheLeader, Request: Put("a", "v")}})
	}
	return c
}

// BusyWorld returns a cluster of five members with ten clients that put as fast as they can.
func BusyWorld(b *testing.B) *raftsim.World {
	c := raftsim.Default(5)
	for i := range 10 {
		c.Clients = append(c.Clients, raftsim.Client{Name: fmt.Sprint(i), Timeout: raftsim.Second, Workload: &putter{key: fmt.Sprint("k", i)}})
	}
	return NewWorld(b, c)
}
