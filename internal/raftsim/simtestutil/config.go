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

// Rand returns a random number in [0, n). The label names the choice in rapid's output.
type Rand func(label string, n int) int

// RapidRand returns a Rand that draws from the property test t, so that package rapid can shrink the choices.
func RapidRand(t *rapid.T) Rand {
	return func(label string, n int) int { return rapid.IntRange(0, n-1).Draw(t, label) }
}

// SeededRand returns a Rand whose choices depend only on the seed.
func SeededRand(seed uint64) Rand {
	state := mix.Hash(seed)
	return func(_ string, n int) int {
		state.Word(uint64(n))
		return int(state.Sum() % uint64(n))
	}
}

// FaultPeriod is the initial part of a randomly generated test run during which faults are injected.
const FaultPeriod = 4 * unit.Second

// FaultyConfig returns a run with crashes and partitions, on a network that lets Raft make progress. After
// FaultPeriod, all partitions are healed and all members are up.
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
			Name: fmt.Sprint("c", i), Timeout: 500 * unit.Millisecond,
			Think:    unit.Range{Min: unit.Millisecond, Max: 40 * unit.Millisecond},
			Workload: &Counter{Key: fmt.Sprint("k", i/3), Remaining: 10},
		})
	}
	c.Schedule = faultySchedule(rng, c.Members)
	return c
}

// faultySchedule returns random crashes, restarts and partitions for a cluster with the given number of members. All
// faults end at FaultPeriod.
func faultySchedule(rng Rand, members int) []action.Scheduled {
	var list []action.Scheduled
	anyMember := func() action.Target {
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
			a = action.Crash{Member: anyMember()}
		case 1, 2:
			a = action.Restart{}
		case 3:
			partition := action.Partition{A: []action.Target{anyMember()}}
			if other := anyMember(); !slices.Contains(partition.A, other) && rng("more", 2) == 1 {
				partition.A = append(partition.A, other)
			}
			a = partition
		case 4:
			a = action.Heal{}
		}
		list = append(list, action.Scheduled{At: at, Action: a})
	}
	return append(list,
		action.Scheduled{
			At: FaultPeriod, Action: action.Heal{},
		}, action.Scheduled{At: FaultPeriod, Action: action.Restart{}})
}

// NewWorld is like raftsim.New, but fails the test on an error.
func NewWorld(t interface{ Fatal(...any) }, c raftsim.Config) *raftsim.World {
	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// SettleTimeout is how long a cluster may take to recover after action.Settle has ended all faults.
const SettleTimeout = 60 * unit.Second

// StressConfig returns a run with every fault that a cluster must survive, followed by Settle. It does not use the
// fuzzer's generator, which omits half of the faults in each run and changes as the fuzzer evolves. Here all faults
// occur together, with up to seven members, and benchmarks stay comparable.
func StressConfig(rng Rand) raftsim.Config {
	c := FaultyConfig(rng)
	c.Members = 1 + rng("members", 7)
	if c.Options.PreVote && rng("lease reads", 2) == 1 {
		c.Options.LeaseRead = true
	}
	c.Clocks.Offset = unit.Time(rng("offset", 2000)) * unit.Millisecond
	c.Clocks.Drift = int64(rng("drift", 20_000))
	c.Network.Duplicate = unit.PerMillion(rng("duplicate", 100_000))
	c.Network.Reorder = unit.PerMillion(rng("reorder", 1_000_001))
	c.Network.Latency.Shape = random.Shape(rng("shape", 3))
	c.Network.Bandwidth = int64(rng("bandwidth", 3)) * 1_000_000
	c.Snapshots = raftsim.Snapshots{
		Every: 1 + rng("snapshots", 60), Keep: rng("keep", 20), Chunk: 64 + rng("chunk", 4000),
	}
	settle := action.Scheduled{At: FaultPeriod, Action: action.Settle{Within: SettleTimeout}}
	c.Schedule = append(StressSchedule(rng, &c, FaultPeriod), settle)
	return c
}

// StressSchedule returns a random schedule of faults, repairs and membership changes for cluster c, all before
// endTime.
func StressSchedule(rng Rand, c *raftsim.Config, endTime unit.Time) []action.Scheduled {
	var list []action.Scheduled
	lastID := c.Members
	for at := unit.Time(0); ; {
		at += unit.Time(1+rng("pause", 400)) * unit.Millisecond
		if at >= endTime {
			return list
		}
		a := stressAction(rng, c, &lastID)
		list = append(list, action.Scheduled{At: at, Action: a})
		// An fsync that persists nothing matters only if a power failure follows, so schedule one half of the time.
		if lostSync, ok := a.(action.LoseSync); ok && rng("power", 2) == 1 {
			at = min(at+unit.Time(1+rng("soon", 40))*unit.Millisecond, endTime-1)
			list = append(list, action.Scheduled{At: at, Action: action.Crash{Member: lostSync.Member}})
		}
	}
}

// stressAction returns a random fault, repair or membership change for cluster c. *lastID is the highest member ID so
// far, and is incremented if the action adds a member.
func stressAction(rng Rand, c *raftsim.Config, lastID *int) action.Action {
	anyMember := func() action.Target {
		if rng("leader", 3) == 0 {
			return action.Leader
		}
		return action.Target(1 + rng("member", c.Members))
	}
	group := func() []action.Target { return []action.Target{anyMember()} }
	part := action.DiskPart(rng("part", 2))
	randomBool := func(label string) bool { return rng(label, 2) == 1 }
	switch rng("action", 26) {
	case 0:
		return action.Crash{Member: anyMember(), Torn: randomBool("torn")}
	case 1:
		return action.Kill{Member: anyMember()}
	case 2, 3, 4:
		return action.Restart{}
	case 5:
		return action.Pause{Member: anyMember()}
	case 6, 7:
		return action.Resume{}
	case 8:
		return action.Partition{A: group(), OneWay: randomBool("one way")}
	case 9, 10:
		return action.Heal{}
	case 11:
		return action.Bridge{Member: anyMember()}
	case 12:
		return action.Ring{}
	case 13:
		return action.Flap{
			A: group(), OneWay: randomBool("one way"), Period: unit.Time(1+rng("period", 300)) * unit.Millisecond,
		}
	case 14:
		latency := unit.Range{Min: unit.Millisecond, Max: unit.Time(1+rng("slow", 200)) * unit.Millisecond}
		slow := action.Link{Latency: action.Latency{Range: latency}, Drop: unit.PerMillion(rng("loss", 500_000))}
		return action.SetLink{A: group(), OneWay: randomBool("one way"), Link: &slow}
	case 15:
		return action.SlowDisk{Member: anyMember(), Factor: int64(1 + rng("factor", 100))}
	case 16:
		return action.FillDisk{Member: anyMember(), Bytes: int64(rng("bytes", 4000))}
	case 17:
		return action.FailSync{Member: anyMember()}
	case 18:
		return action.LoseSync{Member: anyMember()}
	case 19:
		return action.FlipBit{Member: anyMember(), Part: part, FromEnd: int64(rng("bit", 2)*(1+rng("byte", 800))) - 1}
	case 20:
		return action.UnreadableSector{
			Member: anyMember(), Part: part, FromEnd: int64(rng("bit", 2)*(1+rng("byte", 800))) - 1,
		}
	case 21:
		return action.RepairDisk{Member: anyMember()}
	case 22:
		return action.Wipe{Member: anyMember()}
	case 23:
		return []action.Action{
			action.ClockJump{Member: anyMember(), By: unit.Time(rng("jump", 1000)-500) * unit.Millisecond},
			action.ClockRate{Member: anyMember(), Rate: int64(rng("rate", 40_000) - 20_000)},
		}[rng("clock", 2)]
	case 24:
		return []action.Action{
			action.Timeout{Member: anyMember()}, action.Transfer{To: anyMember()},
		}[rng("leadership", 2)]
	}
	return randomReconfigure(rng, c, lastID)
}

// randomReconfigure returns a random membership change, or Heal if the chosen change is impossible. A new member gets
// the ID after *lastID, which is updated. Without leader stickiness nobody is removed, because a removed member would
// disrupt the others forever (§6).
func randomReconfigure(rng Rand, c *raftsim.Config, lastID *int) action.Action {
	old := []action.Target{action.Target(1 + rng("member", c.Members))}
	if !c.Options.Stickiness {
		old = nil
	}
	if *lastID == action.MaxIDs {
		return action.Heal{}
	}
	switch rng("change", 4) {
	case 0:
		if old == nil {
			return action.Heal{}
		}
		return action.Reconfigure{Remove: old}
	case 1:
		*lastID++
		return action.Reconfigure{AddLearner: []action.Target{action.Target(*lastID)}}
	case 2:
		*lastID++
		return action.Reconfigure{Add: []action.Target{action.Target(*lastID)}, Remove: old}
	}
	*lastID++
	return action.Reconfigure{Add: []action.Target{action.Target(*lastID)}}
}

// RecoveryConfig returns a run with all faults, in which an operator creates one or two new clusters from a surviving
// member or a snapshot.
func RecoveryConfig(rng Rand) raftsim.Config {
	c := StressConfig(rng)
	add := func(a action.Action) {
		at := unit.Time(rng("at", int(FaultPeriod/unit.Millisecond))) * unit.Millisecond
		i := slices.IndexFunc(c.Schedule, func(s action.Scheduled) bool { return s.At >= at })
		c.Schedule = slices.Insert(c.Schedule, i, action.Scheduled{At: at, Action: a})
	}
	anyMember := func() action.Target { return action.Target(1 + rng("member", c.Members)) }
	if kind := rng("recovery", 3); kind != 0 {
		add(action.SaveSnapshot{Name: "backup", Member: anyMember()})
		add(action.SaveSnapshot{Name: "backup", Member: action.Leader})
		add(action.RestoreSnapshot{
			Name:    "backup",
			Members: []action.Target{anyMember(), anyMember(), anyMember()},
			Bump:    kv.Revision(1000 * rng("bump", 2)),
		})
		if kind == 1 {
			return c
		}
	}
	add(action.ForceNewCluster{Member: anyMember()})
	return c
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
			Pattern: action.Pattern{Event: "member-crashed"},
			Action: action.When{
				Pattern: action.Pattern{Event: "becomes-leader"},
				Action:  action.Partition{A: []action.Target{action.Leader}},
			},
		}},
		{
			At:     unit.Second,
			Action: action.When{Pattern: action.Pattern{Event: "settled"}, Action: action.Crash{Member: 1}},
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

// BusyWorld returns a cluster of five members with ten clients that put as fast as they can.
func BusyWorld(b *testing.B) *raftsim.World {
	c := raftsim.DefaultConfig(5)
	for i := range 10 {
		c.Clients = append(c.Clients, raftsim.Client{
			Name: fmt.Sprint(i), Timeout: unit.Second, Workload: &Putter{Key: fmt.Sprint("k", i)},
		})
	}
	return NewWorld(b, c)
}
