package shrink

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// removeMembers shrinks the cluster one member at a time, trying the highest ID first, as long as the case still
// fails.
func (s *Shrinker) removeMembers() {
	n := s.Best.Config.Members
	for m := n; m > 0 && n > 1; m-- {
		if s.tryWithSeeds(func(c *fuzz.Case) { removeMember(c, action.Target(m)) }) {
			s.removeMembers()
			return
		}
	}
}

// removeMember removes member m and its actions from c, and decrements all higher member IDs.
func removeMember(c *fuzz.Case, m action.Target) {
	c.Config.Members--

	namesRemoved := false
	rename := func(t action.Target) action.Target {
		switch {
		case t == m:
			namesRemoved = true
			return 0 // as the endpoint of a client, this is any member
		case t > m:
			return t - 1
		}
		return t
	}

	var kept []action.Scheduled
	for _, x := range c.Config.Schedule {
		namesRemoved = false
		x.Action = action.Retarget(x.Action, rename)
		if !namesRemoved {
			kept = append(kept, x)
		}
	}
	c.Config.Schedule = kept

	for i, x := range c.Config.Clients {
		c.Config.Clients[i].Endpoint = rename(x.Endpoint)
	}
	dropInvalidActions(c)
}

// dropInvalidActions removes the actions that refer to missing members and clients.
func dropInvalidActions(c *fuzz.Case) {
	for i := range c.Config.Clients {
		if x := &c.Config.Clients[i]; int(x.Endpoint) > c.Config.Members {
			// With endpoint 0, the client may use any member.
			x.Endpoint = 0
		}
	}

	whole := c.Config // the scope refers to the schedule as it is now
	scope := whole.Scope()
	c.Config.Schedule = lists.Filter(whole.Schedule, func(x action.Scheduled) bool {
		return x.Validate(scope) == nil
	})
}

// resetSettings tries to reset each cluster setting to its default or a rounder value, and to find a seed below 100.
func (s *Shrinker) resetSettings() {
	defaults := raftsim.DefaultConfig(3)
	for _, simplify := range []func(*raftsim.Config){
		func(c *raftsim.Config) { c.Options = raft.EtcdOptions() },
		func(c *raftsim.Config) { c.Options = raft.PaperOptions() },
		func(c *raftsim.Config) { c.Clocks = defaults.Clocks },
		func(c *raftsim.Config) { c.Clocks.Offset = 0 },
		func(c *raftsim.Config) { c.Clocks.Drift = 0 },
		func(c *raftsim.Config) { c.Network = defaults.Network },
		func(c *raftsim.Config) { c.Network.Drop = 0 },
		func(c *raftsim.Config) { c.Network.Duplicate = 0 },
		func(c *raftsim.Config) { c.Network.PacketLoss = 0 },
		func(c *raftsim.Config) { c.Network.Bandwidth = 0 },
		func(c *raftsim.Config) { c.Network.Reorder = unit.Always },
		func(c *raftsim.Config) { c.Network.Reorder = 0 },
		func(c *raftsim.Config) { c.Network.Latency.Shape = random.Uniform },
		func(c *raftsim.Config) { c.Network.Latency = defaults.Network.Latency },
		func(c *raftsim.Config) { c.Network.Latency.Range = wholeMillis(c.Network.Latency.Range) },
		func(c *raftsim.Config) { c.Network.Latency.Min = min(ms, c.Network.Latency.Max) },
		func(c *raftsim.Config) { c.Network.Latency.Min = c.Network.Latency.Max },
		func(c *raftsim.Config) { c.Network.Drop = unit.Always / 10 },
		func(c *raftsim.Config) { c.Network.Drop = roundProbability(c.Network.Drop) },
		func(c *raftsim.Config) { c.Network.Duplicate = roundProbability(c.Network.Duplicate) },
		func(c *raftsim.Config) { c.Disk = defaults.Disk },
		func(c *raftsim.Config) { c.Disk.Write = defaults.Disk.Write },
		func(c *raftsim.Config) { c.Disk.Sync = wholeMillis(c.Disk.Sync) },
		func(c *raftsim.Config) { c.Disk.Sync.Max = max(c.Disk.Sync.Min, c.Disk.Sync.Max/(10*ms)*10*ms) },
		func(c *raftsim.Config) { c.Disk.Sync.Max = (c.Disk.Sync.Max/(10*ms) + 1) * 10 * ms },
		func(c *raftsim.Config) { c.Snapshots = defaults.Snapshots },
		func(c *raftsim.Config) { c.Snapshots.Keep = defaults.Snapshots.Keep },
		func(c *raftsim.Config) { c.Snapshots.Keep = 0 },
		func(c *raftsim.Config) { c.Snapshots.Chunk = defaults.Snapshots.Chunk },
		func(c *raftsim.Config) { c.Snapshots.Every = max(1, c.Snapshots.Every/10*10) },
		func(c *raftsim.Config) { c.Quota = 0 },
		func(c *raftsim.Config) { c.StepBudget = 0 },
		func(c *raftsim.Config) { c.CorruptCheckTime = 0 },
		func(c *raftsim.Config) { c.Timing = defaults.Timing },
		func(c *raftsim.Config) { c.Batch = defaults.Batch },
		func(c *raftsim.Config) { c.RaftLimits = defaults.RaftLimits },
		func(c *raftsim.Config) { c.Options.EmptyHeartbeat = false },
		func(c *raftsim.Config) { c.BeyondModel = false },
		func(c *raftsim.Config) { c.Members = 3 },
		func(c *raftsim.Config) { c.Seed = 1 },
	} {
		s.tryIfShorter(func(c *fuzz.Case) { simplify(&c.Config) })
	}

	for seed := uint64(2); s.Best.Config.Seed > 99 && seed <= 99; seed++ {
		s.trySameSeed(func(c *fuzz.Case) { c.Config.Seed = seed })
	}
}

// snapshotMoreOften tries to lower the snapshot interval, so that fewer requests are needed to expose a snapshot bug.
func (s *Shrinker) snapshotMoreOften() {
	if s.Best.Config.Snapshots == raftsim.DefaultConfig(1).Snapshots {
		return // the violation does not depend on snapshots
	}
	for _, every := range []int{1, 2, 3, 4, 5, 10} {
		change := func(c *fuzz.Case) { c.Config.Snapshots.Every, c.Config.Snapshots.Keep = every, 0 }
		if every >= s.Best.Config.Snapshots.Every || s.tryWithSeeds(change) {
			return
		}
	}
}

// removeConfigWords tries to delete whole configuration lines, or a few of their words, from the scenario text. This
// also simplifies settings that no other pass knows about.
func (s *Shrinker) removeConfigWords() {
	if s.hasCustomCode {
		return // user code would be lost in a round trip through scenario text
	}

	for i := 0; !s.isDone && i < len(s.Best.Draft().Setup); i++ {
		for s.shortenSetting(i) {
		}
	}
}

// shortenSetting tries to delete setting i of the scenario, or a few of its words. It reports whether a deletion
// preserved the failure.
func (s *Shrinker) shortenSetting(i int) bool {
	draft := s.Best.Draft()
	// Other passes shrink these lines, or they must stay.
	kept := []string{"bug", "client", "pin", "seed", "max-steps"}
	if i >= len(draft.Setup) || slices.Contains(kept, draft.Setup[i].Keyword) {
		return false
	}

	setting := draft.Setup[i]
	if s.tryDraft(draft.WithoutSetting(setting)) {
		return true
	}
	for shorter := range setting.Shortenings() {
		if s.tryDraft(draft.WithSetting(shorter)) {
			return true
		}
	}
	return false
}

// tryDraft parses a draft. If the scenario fails and is shorter than s.Best, the smallest failing case so far, it
// replaces s.Best and tryDraft returns true.
func (s *Shrinker) tryDraft(draft scenario.Draft) bool {
	x, err := fuzz.Parse(draft.String())
	// The text lacks these settings.
	x.CrossCheck = s.Best.CrossCheck
	x.Clones = s.Best.Clones
	x.Audit = s.Best.Audit
	x.Config.Core = s.Best.Config.Core
	return err == nil && s.tryIfShorter(func(c *fuzz.Case) { *c = x.Clone() })
}

// tryIfShorter is like tryWithSeeds, but runs nothing unless editFn shortens the text of the case.
func (s *Shrinker) tryIfShorter(editFn func(*fuzz.Case)) bool {
	return s.makesShorter(editFn) && s.tryWithSeeds(editFn)
}

// makesShorter reports whether editFn would shorten the text of the smallest failing case so far. It does not run the
// case.
func (s *Shrinker) makesShorter(editFn func(*fuzz.Case)) bool {
	if s.isDone {
		return false
	}

	changed := s.Best.Clone()
	editFn(&changed)
	return len(changed.String()) < len(s.Best.String())
}

// wholeMillis widens a range of times to whole milliseconds.
func wholeMillis(s unit.Range) unit.Range {
	longest := roundUp(s.Max, ms)
	return unit.Range{Min: min(max(1, s.Min/ms)*ms, longest), Max: longest}
}

// roundProbability rounds c up to a multiple of 1%.
func roundProbability(c unit.PerMillion) unit.PerMillion { return roundUp(c, unit.Always/100) }

// roundUp returns the lowest multiple of step that is not below x, which must not be negative.
func roundUp[T unit.Time | unit.PerMillion](x, step T) T { return (x + step - 1) / step * step }
