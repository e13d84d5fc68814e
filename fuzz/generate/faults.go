package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// faultGenerator generates one action that injects or repairs a fault.
type faultGenerator struct {
	feature  feature
	generate func(*scheduleBuilder) action.Action
}

// scheduleBuilder is a fault schedule under construction.
type scheduleBuilder struct {
	rng    Source
	config *raftsim.Config
	// newestID is the ID of the newest member.
	newestID int
	actions  []action.Scheduled
	at       unit.Time
}

// randomSchedule generates faults up to the given time and merges them with the actions that are
// already in the schedule.
func randomSchedule(rng Source, s *featureSet, c *raftsim.Config, until unit.Time) []action.Scheduled {
	x := scheduleBuilder{rng: rng, config: c, newestID: c.Members, actions: c.Schedule}
	possible := slices.DeleteFunc(slices.Clone(faults), func(f faultGenerator) bool { return !s[f.feature] })
	pause := 50 << rng("pace", 5)
	for len(possible) > 0 {
		if x.at += rng.millis("pause", 1, pause); x.at >= until {
			break
		}
		f := &possible[rng("fault", len(possible))]
		a := f.generate(&x)
		x.actions = append(x.actions, action.Scheduled{At: x.at, Action: a})
		// a lost sync shows only after a power failure
		if lost, ok := a.(action.LoseSync); ok && rng.coinFlip("power") {
			x.at = min(x.at+rng.millis("soon", 1, 40), until-1)
			x.actions = append(x.actions, action.Scheduled{At: x.at, Action: action.Crash{Member: lost.Member}})
		}
	}
	fuzz.SortByTime(x.actions)
	return x.actions
}

// Faults generates a fault schedule for c from a random subset of all fault types. At the given time the
// faults end, and the cluster must recover.
func Faults(c *raftsim.Config, until unit.Time, rng Source) []action.Scheduled {
	s := Profiles[len(Profiles)-1].randomSubset(rng)
	settle := action.Scheduled{At: until, Action: action.Settle{Within: settleLimit}}
	return append(randomSchedule(rng, &s, c, until), settle)
}

func (s *scheduleBuilder) anyMember() action.Target {
	if s.rng.oneInThree("leader") {
		return action.Leader
	}
	return action.Target(1 + s.rng("member", s.config.Members))
}

// endpoints generates the two ends of a link and whether only one direction is affected. An empty b
// stands for all other members.
func (s *scheduleBuilder) endpoints() (a, b []action.Target, oneWay bool) {
	x, y := s.anyMember(), s.anyMember()
	if x == y {
		return []action.Target{x}, nil, false
	}
	return []action.Target{x}, []action.Target{y}, s.rng.coinFlip("one way")
}

func (s *scheduleBuilder) diskPart() action.DiskPart { return action.DiskPart(s.rng("part", 2)) }

// diskOffset generates an offset from the end of a file, or -1 for a random place.
func (s *scheduleBuilder) diskOffset() int64 {
	return int64(s.rng("bit", 2)*(1+s.rng("byte", 800))) - 1
}

// faults lists all faults. Each repair has the feature of the fault that it repairs, so that a
// run with only a few features can recover.
var faults = []faultGenerator{
	{crashes, func(s *scheduleBuilder) action.Action {
		return action.Crash{Member: s.anyMember(), Torn: s.rng.coinFlip("torn")}
	}},
	{crashes, restartAction},
	{crashes, restartAction},
	{kills, func(s *scheduleBuilder) action.Action { return action.Kill{Member: s.anyMember()} }},
	{kills, restartAction},
	{pauses, func(s *scheduleBuilder) action.Action { return action.Pause{Member: s.anyMember()} }},
	{pauses, func(*scheduleBuilder) action.Action { return action.Resume{} }},
	{partitions, func(s *scheduleBuilder) action.Action { return action.Partition{A: []action.Target{s.anyMember()}} }},
	{partitions, healAction},
	{partialPartitions, randomPartialPartition},
	{partialPartitions, healAction},
	{flaps, func(s *scheduleBuilder) action.Action {
		a, b, oneWay := s.endpoints()
		return action.Flap{A: a, B: b, OneWay: oneWay, Period: s.rng.millis("period", 1, 300)}
	}},
	{flaps, healAction},
	{slowLinks, randomLinkFault},
	{heldMessages, randomMessageFault},
	{timeouts, func(s *scheduleBuilder) action.Action { return action.Timeout{Member: s.anyMember()} }},
	{transfers, func(s *scheduleBuilder) action.Action { return action.Transfer{To: s.anyMember()} }},
	{slowDisks, func(s *scheduleBuilder) action.Action {
		return action.SlowDisk{Member: s.anyMember(), Factor: int64(1 + s.rng("factor", 100))}
	}},
	{failedSyncs, func(s *scheduleBuilder) action.Action { return action.FailSync{Member: s.anyMember()} }},
	{failedSyncs, restartAction},
	{lostSyncs, func(s *scheduleBuilder) action.Action { return action.LoseSync{Member: s.anyMember()} }},
	{lostSyncs, restartAction},
	{diskDamage, randomDiskDamage},
	{diskDamage, restartAction},
	{diskDamage, func(s *scheduleBuilder) action.Action { return action.Crash{Member: s.anyMember()} }},
	{diskDamage, func(s *scheduleBuilder) action.Action { return action.RepairDisk{Member: s.anyMember()} }},
	{fullDisks, func(s *scheduleBuilder) action.Action {
		return action.FillDisk{Member: s.anyMember(), Bytes: int64(s.rng("bytes", 4000))}
	}},
	{fullDisks, func(s *scheduleBuilder) action.Action { return action.RepairDisk{Member: s.anyMember()} }},
	{fullDisks, restartAction},
	{wipes, func(s *scheduleBuilder) action.Action { return action.Wipe{Member: s.anyMember()} }},
	{wipes, restartAction},
	{wipes, func(s *scheduleBuilder) action.Action { return action.CopyDisk{Member: s.anyMember()} }},
	{wipes, func(s *scheduleBuilder) action.Action { return action.RevertDisk{Member: s.anyMember()} }},
	{clockFaults, randomClockFault},
	{membershipChanges, randomReconfigure},
	{membershipChanges, randomReconfigure},
}

func restartAction(*scheduleBuilder) action.Action { return action.Restart{} }

func healAction(*scheduleBuilder) action.Action { return action.Heal{} }

func randomPartialPartition(s *scheduleBuilder) action.Action {
	switch s.rng("partial", 4) {
	case 0:
		return action.Bridge{Member: s.anyMember()}
	case 1:
		return action.Ring{}
	}
	a, b, oneWay := s.endpoints()
	return action.Partition{A: a, B: b, OneWay: oneWay}
}

func randomLinkFault(s *scheduleBuilder) action.Action {
	if s.rng.oneInThree("normal") {
		return action.SetLink{}
	}
	slow := s.config.Network
	slow.Latency.Range = unit.Range{Min: ms, Max: s.rng.millis("slow", 1, 400)}
	slow.Drop = unit.PerMillion(s.rng("loss", 500_000))
	a, b, oneWay := s.endpoints()
	return action.SetLink{A: a, B: b, OneWay: oneWay, Link: &slow}
}

// randomMessageFault drops, delays or duplicates a message that may be in flight.
func randomMessageFault(s *scheduleBuilder) action.Action {
	kinds := raft.MessageKinds()
	from := 1 + s.rng("from", s.config.Members)
	to := 1 + s.rng("to", s.config.Members)
	if from == to {
		return action.Timeout{Member: action.Target(from)}
	}
	return action.MessageFault{
		Fault: action.DeliveryFault(s.rng("edit", 3)), By: s.rng.millis("by", 1, 1000),
		Message: action.MessageName{
			From: raft.ID(from), To: raft.ID(to), Kind: kinds[s.rng("kind", len(kinds))],
			Term: raft.Term(1 + s.rng("term", 8)), Ordinal: uint64(1 + s.rng("ordinal", 8)),
		},
	}
}

func randomDiskDamage(s *scheduleBuilder) action.Action {
	if s.rng.oneInThree("unreadable") {
		return action.UnreadableSector{Member: s.anyMember(), Part: s.diskPart(), FromEnd: s.diskOffset()}
	}
	return action.FlipBit{Member: s.anyMember(), Part: s.diskPart(), FromEnd: s.diskOffset()}
}

func randomClockFault(s *scheduleBuilder) action.Action {
	if s.rng.coinFlip("jump") {
		return action.ClockJump{Member: s.anyMember(), By: s.rng.millis("by", -500, 500)}
	}
	return action.ClockRate{Member: s.anyMember(), Rate: int64(s.rng("rate", 40_000) - 20_000)}
}

// randomReconfigure generates a membership change. Without leader stickiness no member is removed, because
// a removed member would disturb the others with elections forever (§6).
func randomReconfigure(s *scheduleBuilder) action.Action {
	old := []action.Target{action.Target(1 + s.rng("old", s.newestID))}
	kind := s.rng("change", 6)
	if kind == 5 {
		return action.Reconfigure{Promote: old}
	}
	if !s.config.Options.Stickiness {
		old = nil
	}
	if s.newestID+1 >= action.MaxIDs || kind == 0 && old == nil {
		return action.Heal{}
	}
	switch kind {
	case 0:
		return action.Reconfigure{Remove: old}
	case 1:
		return action.Reconfigure{AddLearner: s.newMemberIDs(1)}
	case 2:
		return action.Reconfigure{Add: s.newMemberIDs(1), Remove: old}
	case 3:
		if old != nil && s.newestID > 1 {
			old = append(old, 1+old[0]%action.Target(s.newestID))
		}
		return action.Reconfigure{Add: s.newMemberIDs(2), Remove: old}
	}
	if s.rng.oneInThree("at once") {
		return action.Reconfigure{AddVoter: s.newMemberIDs(1), NotStarted: s.rng.coinFlip("not started")}
	}
	return action.Reconfigure{Add: s.newMemberIDs(1)}
}

// newMemberIDs allocates the IDs of n new members.
func (s *scheduleBuilder) newMemberIDs(n int) (list []action.Target) {
	for range n {
		s.newestID++
		list = append(list, action.Target(s.newestID))
	}
	return list
}
