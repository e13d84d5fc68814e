package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// Churn returns a random test case in which faults are more frequent than writes. In other cases, each new leader soon
// commits an entry, which overwrites whatever the faults have left behind. Here, a small cluster with any combination
// of options has short faults in quick succession, and its client is quiet for much of the time.
func Churn(p *Profile, rng Source) fuzz.Case {
	c := raftsim.DefaultConfig(rng.Pick("members", 3, 3, 3, 3, 4, 5))
	c.Seed = uint64(rng("seed", 1<<30))
	c.Network.Reorder = unit.Always
	for _, option := range independentOptions(&c.Options) {
		*option = rng.CoinFlip("option")
	}
	// Usually, a new leader commits nothing by itself, and does not keep the others from deposing it.
	c.Options.NoOp = c.Options.NoOp && rng.CoinFlip("no-op")
	c.Options.Stickiness = c.Options.Stickiness && rng.CoinFlip("stickiness")
	c.Clients = []raftsim.Client{{
		Name: "c0", Timeout: 50 * ms, Think: unit.Range{Min: ms, Max: 5 * ms},
		Workload: &workload.Register{Keys: 2, Prefix: "k", Writes: unit.Always / 4 * 3},
	}}

	warmUp := millis(rng, "warm-up", 30, 120)
	end := warmUp + millis(rng, "length", 200, 800)
	s := extendSchedule(&c, rng)
	s.add(action.Timeout{Member: 1})
	if slices.Contains(p.features, snapshots) {
		c.Snapshots.Every = 1 + rng("every", 4)
		c.Snapshots.Keep = rng("keep", 2)
		s.addSlowSnapshots(end)
	}
	if rng("lagging", 4) > 0 {
		s.addLaggingMember(warmUp)
	}
	s.addQuietPeriods(warmUp, end)
	s.addShortFaults(p, warmUp, end)
	s.finish()
	return settledCase(c, end)
}

// addSlowSnapshots makes most members slow to sync snapshots, for a part of the time until end, or all of it. It spares
// S1, the first leader, which would otherwise never compact its log, and so never send a snapshot.
func (s *scheduleBuilder) addSlowSnapshots(end unit.Time) {
	for _, member := range initialMembers(s.config)[1:] {
		if s.rng("slow snapshots", 4) > 0 {
			factor := s.factorFor(4 * end >> s.rng("shorter", 4))
			s.add(action.SlowDisk{Member: member, Factor: factor, SnapshotsOnly: true})
		}
	}
}

// addLaggingMember isolates the last member until end.
func (s *scheduleBuilder) addLaggingMember(end unit.Time) {
	member := targets(action.Target(s.config.Members))
	s.add(action.Partition{A: member})
	s.at = end
	s.add(action.Heal{A: member})
}

// addQuietPeriods pauses all workloads at the same times, for most of the time from start to end.
func (s *scheduleBuilder) addQuietPeriods(start, end unit.Time) {
	timeout := s.config.Timing.Election.Max
	for s.at = start; s.at < end; s.at += s.upTo(timeout) {
		quiet := s.upTo(2 * end)
		for _, x := range s.config.Clients {
			if x.Workload != nil {
				s.add(action.PauseClient{Client: x.Name, For: quiet})
			}
		}
		s.at += quiet
	}
}

// upTo returns a random duration of whole milliseconds, from 1 ms to limit.
func (s *scheduleBuilder) upTo(limit unit.Time) unit.Time {
	return millis(s.rng, "duration", 1, max(1, int(limit/ms)))
}

// shortFault generates a fault of one member, and its repair if it needs one.
type shortFault struct {
	feature  feature
	generate func(m action.Target) (fault, repair action.Action)
}

// shortFaults lists the faults of Churn. All of them can change the leader.
var shortFaults = []shortFault{
	{crashes, func(m action.Target) (_, _ action.Action) {
		return action.Crash{Member: m}, action.Restart{Member: m}
	}},
	{kills, faultAndRepair[action.Kill, action.Restart]},
	{pauses, faultAndRepair[action.Pause, action.Resume]},
	{partitions, func(m action.Target) (_, _ action.Action) {
		return action.Partition{A: targets(m)}, action.Heal{A: targets(m)}
	}},
	{timeouts, func(m action.Target) (_, _ action.Action) { return action.Timeout{Member: m}, nil }},
	{timeouts, func(m action.Target) (_, _ action.Action) { return action.Timeout{Member: m}, nil }},
	{transfers, func(m action.Target) (_, _ action.Action) { return action.Transfer{To: m}, nil }},
}

func faultAndRepair[Fault, Repair memberAction](m action.Target) (_, _ action.Action) {
	return Fault{m}, Repair{m}
}

// addShortFaults schedules faults of random members from start to end. Those of a minority may last. The others are
// repaired within an election timeout, and often the member then campaigns before it has heard from anybody.
func (s *scheduleBuilder) addShortFaults(p *Profile, start, end unit.Time) {
	members := initialMembers(s.config)
	pace := 50 * ms << s.rng("pace", 2)
	for at := start + s.upTo(pace); at < end; at += s.upTo(pace) {
		kind := s.rng.Pick("fault", shortFaults...)
		if !slices.Contains(p.features, kind.feature) {
			continue
		}

		i := s.rng("member", len(members))
		fault, repair := kind.generate(members[i])
		s.at = at
		s.add(fault)

		s.at += s.upTo(s.config.Timing.Election.Min >> s.rng("shorter", 3))
		mayLast := len(members)-1 > s.config.Members/2
		switch {
		case repair == nil || s.at >= end:
		case mayLast && s.rng.CoinFlip("lasts"):
			members = slices.Delete(members, i, i+1)
		default:
			s.add(repair)
			if s.rng.CoinFlip("campaign") {
				s.add(action.Timeout{Member: members[i]})
			}
		}
	}
}
