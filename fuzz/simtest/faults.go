package simtest

import (
	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// drawSettings draws the seed, and the settings whose defaults would leave much of Raft unused in a short run. None of
// them changes what clients can expect, and all shrink toward their defaults. Those that [Setup] has changed stay.
func drawSettings(t *rapid.T, c *raftsim.Config) {
	c.Seed = rapid.Uint64Range(1, 1<<32).Draw(t, "seed")
	defaults := raftsim.DefaultConfig(1)
	if rapid.Bool().Draw(t, "frequent snapshots") && c.Snapshots == defaults.Snapshots {
		c.Snapshots.Every, c.Snapshots.Keep = 3, 0
	}
	if rapid.Bool().Draw(t, "one entry per message") && c.Batch == defaults.Batch {
		c.Batch = 1
	}
}

// Faults returns a generator of faults and repairs for [Cluster.Do]: partitions, crashes, pauses, slow links and disks,
// and changes of leader. A correct cluster survives any sequence of them.
func (c *Cluster) Faults() *rapid.Generator[action.Action] {
	// The leader is the most interesting target, and the one toward which a fault shrinks.
	anyMember := rapid.Map(rapid.IntRange(1, c.config.Members), target)
	member := rapid.OneOf(rapid.Just(action.Leader), anyMember)
	side := rapid.SliceOfNDistinct(member, 1, max(1, c.config.Members/2), rapid.ID)

	kinds := []func(*rapid.T) action.Action{
		func(*rapid.T) action.Action { return action.EndFaults{} },
		func(t *rapid.T) action.Action { return action.Partition{A: side.Draw(t, "side")} },
		func(t *rapid.T) action.Action { return action.Crash{Member: member.Draw(t, "member")} },
		func(*rapid.T) action.Action { return action.Restart{} },
		func(*rapid.T) action.Action { return action.Heal{} },
		func(t *rapid.T) action.Action { return action.Transfer{To: anyMember.Draw(t, "member")} },
		func(t *rapid.T) action.Action { return action.Pause{Member: member.Draw(t, "member")} },
		func(t *rapid.T) action.Action { return action.Partition{A: side.Draw(t, "side"), OneWay: true} },
		func(t *rapid.T) action.Action { return action.Timeout{Member: anyMember.Draw(t, "member")} },
		func(t *rapid.T) action.Action { return action.SlowDisk{Member: member.Draw(t, "member"), Factor: 100} },
		func(t *rapid.T) action.Action { return action.Crash{Member: member.Draw(t, "member"), Torn: true} },
		func(t *rapid.T) action.Action {
			slow := action.Link{Reorder: unit.Always, Duplicate: 10 * unit.Percent}
			slow.Latency.Range = unit.Range{Min: unit.Millisecond, Max: 300 * unit.Millisecond}
			return action.SetLink{A: side.Draw(t, "side"), Link: &slow}
		},
	}
	return rapid.Custom(func(t *rapid.T) action.Action {
		// Faults add up, and a cluster that has no leader for most of a run reveals little.
		kind := rapid.SampledFrom(kinds).Draw(t, "kind")
		if rapid.Bool().Draw(t, "repair") && !c.world.Inspector().HasWorkingLeader() {
			return action.EndFaults{}
		}
		return kind(t)
	})
}
