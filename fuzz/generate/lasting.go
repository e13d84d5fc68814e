package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// AddLastingFaults gives a minority of the members faults that never end, so that the others must settle without them.
// The schedule of c must end with an action.Settle. The faults follow at the same moment, so no message gets through
// in between.
func AddLastingFaults(p *Profile, rng Source, c *raftsim.Config) {
	s := extendSchedule(c, rng)
	s.at = lastAction(c).At

	kinds := cleanFaults
	if o := &c.Options; o.PreVote && o.CheckQuorum && o.Stickiness {
		kinds = slices.Concat(cleanFaults, partialFaults, partialFaults)
	}
	kinds = lists.Filter(kinds, func(f lastingFault) bool {
		return slices.Contains(p.features, f.feature)
	})

	for i := range (c.Members - 1) / 2 {
		member := randomMember(rng, c)
		if i == 0 {
			member = s.randomTarget()
		}
		rng.Pick("lasting fault", kinds...).inject(s, member)
	}
	s.finish()
}

// lastingFault schedules a fault that affects only one member, or its links.
type lastingFault struct {
	feature feature
	inject  func(s *scheduleBuilder, member action.Target)
}

// cleanFaults silence a member completely. Raft makes progress despite them with any options.
var cleanFaults = []lastingFault{
	{crashes, func(s *scheduleBuilder, m action.Target) { s.add(action.Crash{Member: m}) }},
	{pauses, func(s *scheduleBuilder, m action.Target) { s.add(action.Pause{Member: m}) }},
	{partitions, func(s *scheduleBuilder, m action.Target) { s.add(action.Partition{A: targets(m)}) }},
	// A member stops at the first write or sync that fails.
	{fullDisks, func(s *scheduleBuilder, m action.Target) { s.add(action.FillDisk{Member: m}) }},
	{failedSyncs, func(s *scheduleBuilder, m action.Target) { s.add(action.FailSync{Member: m}) }},
}

// partialFaults leave a member able to disturb the others.
var partialFaults = []lastingFault{
	{partialPartitions, blockRandomLinks},
	{partialPartitions, blockRandomLinks},
	{partialPartitions, blockRandomLinks},
	{flaps, func(s *scheduleBuilder, m action.Target) {
		period := s.config.Timing.Election.Min / 4 << s.rng("period", 6)
		s.add(action.Flap{A: targets(m), Period: max(ms, min(period, unit.MaxDuration))})
	}},
	{slowLinks, func(s *scheduleBuilder, m action.Target) {
		s.add(action.SetLink{A: targets(m), Link: randomLink(s)})
	}},
	{slowDisks, func(s *scheduleBuilder, m action.Target) {
		s.add(action.SlowDisk{Member: m, Factor: 2 << s.rng("factor", 16)})
	}},
	{clockFaults, func(s *scheduleBuilder, m action.Target) {
		s.add(action.ClockRate{Member: m, Rate: int64(s.rng("rate", 2*unit.MaxDrift) - unit.MaxDrift)})
	}},
}

// blockRandomLinks blocks each direction of each link of a member with probability 1/2.
func blockRandomLinks(s *scheduleBuilder, member action.Target) {
	for _, other := range initialMembers(s.config) {
		for _, link := range [][2]action.Target{{member, other}, {other, member}} {
			if other != member && s.rng.CoinFlip("blocked") {
				s.add(action.Partition{A: targets(link[0]), B: targets(link[1]), OneWay: true})
			}
		}
	}
}
