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
	// newestID is the highest member ID so far, including the members that the schedule adds.
	newestID int
	actions  []action.Scheduled
	at       unit.Time
}

// randomSchedule returns c.Schedule merged with random faults of the types that s enables, all before faultsEnd.
func randomSchedule(rng Source, s *featureSet, c *raftsim.Config, faultsEnd unit.Time) []action.Scheduled {
	x := scheduleBuilder{rng: rng, config: c, newestID: c.Members, actions: c.Schedule}
	possible := slices.DeleteFunc(slices.Clone(faults), func(f faultGenerator) bool { return !s[f.feature] })
	pause := 50 << rng("pace", 5)
	for len(possible) > 0 {
		if x.at += rng.Millis("pause", 1, pause); x.at >= faultsEnd {
			break
		}
		f := &possible[rng("fault", len(possible))]
		a := f.generate(&x)
		x.actions = append(x.actions, action.Scheduled{At: x.at, Action: a})
		// A sync that the disk only pretended to do has no effect until a power failure, so add a crash half the
		// time.
		if lost, ok := a.(action.LoseSync); ok && rng.CoinFlip("power") {
			x.at = min(x.at+rng.Millis("soon", 1, 40), faultsEnd-1)
			x.actions = append(x.actions, action.Scheduled{At: x.at, Action: action.Crash{Member: lost.Member}})
		}
	}
	fuzz.SortByTime(x.actions)
	return x.actions
}

// Faults returns a fault schedule for c that uses a random subset of all fault types. The faults stop at faultsEnd,
// and the cluster must then recover.
func Faults(c *raftsim.Config, faultsEnd unit.Time, rng Source) []action.Scheduled {
	s := Profiles[len(Profiles)-1].randomSubset(rng)
	settle := action.Scheduled{At: faultsEnd, Action: action.Settle{Within: settleLimit}}
	return append(randomSchedule(rng, &s, c, faultsEnd), settle)
}

// randomTarget returns the target of a fault: the leader with probability 1/3, otherwise a random initial member.
func (s *scheduleBuilder) randomTarget() action.Target {
	if s.rng.OneInThree("leader") {
		return action.Leader
	}
	return action.Target(1 + s.rng("member", s.config.Members))
}

// randomEndpoints generates the two ends of a link and whether only one direction is affected. An empty b
// stands for all other members.
func (s *scheduleBuilder) randomEndpoints() (a, b []action.Target, oneWay bool) {
	x, y := s.randomTarget(), s.randomTarget()
	if x == y {
		return []action.Target{x}, nil, false
	}
	return []action.Target{x}, []action.Target{y}, s.rng.CoinFlip("one way")
}

// randomDiskPart picks at random which of a member's files a disk fault damages.
func (s *scheduleBuilder) randomDiskPart() action.DiskPart { return action.DiskPart(s.rng("part", 2)) }

// randomDiskOffset returns the position of disk damage as a random offset from the end of the file, or -1 to let the
// simulator choose.
func (s *scheduleBuilder) randomDiskOffset() int64 {
	return int64(s.rng("bit", 2)*(1+s.rng("byte", 800))) - 1
}

// faults lists the generators of random faults and repairs. A repair is enabled by the same feature as its fault, so
// that every run can repair the faults that it injects.
var faults = []faultGenerator{
	{crashes, func(s *scheduleBuilder) action.Action {
		return action.Crash{Member: s.randomTarget(), Torn: s.rng.CoinFlip("torn")}
	}},
	{crashes, restartAction},
	{crashes, restartAction},
	{crashes, randomOutage},
	{crashes, randomConditionalCrash},
	{crashes, func(*scheduleBuilder) action.Action { return action.EndFaults{} }},
	{kills, func(s *scheduleBuilder) action.Action { return action.Kill{Member: s.randomTarget()} }},
	{kills, restartAction},
	{pauses, func(s *scheduleBuilder) action.Action { return action.Pause{Member: s.randomTarget()} }},
	{pauses, func(*scheduleBuilder) action.Action { return action.Resume{} }},
	{partitions, func(s *scheduleBuilder) action.Action {
		return action.Partition{A: []action.Target{s.randomTarget()}}
	}},
	{partitions, healAction},
	{partialPartitions, randomPartialPartition},
	{partialPartitions, healAction},
	{flaps, func(s *scheduleBuilder) action.Action {
		a, b, oneWay := s.randomEndpoints()
		return action.Flap{A: a, B: b, OneWay: oneWay, Period: s.rng.Millis("period", 1, 300)}
	}},
	{flaps, healAction},
	{slowLinks, randomLinkFault},
	{heldMessages, randomMessageFault},
	{timeouts, func(s *scheduleBuilder) action.Action { return action.Timeout{Member: s.randomTarget()} }},
	{transfers, func(s *scheduleBuilder) action.Action { return action.Transfer{To: s.randomTarget()} }},
	{slowDisks, func(s *scheduleBuilder) action.Action {
		return action.SlowDisk{Member: s.randomTarget(), Factor: int64(1 + s.rng("factor", 100))}
	}},
	{failedSyncs, func(s *scheduleBuilder) action.Action { return action.FailSync{Member: s.randomTarget()} }},
	{failedSyncs, restartAction},
	{lostSyncs, func(s *scheduleBuilder) action.Action { return action.LoseSync{Member: s.randomTarget()} }},
	{lostSyncs, restartAction},
	{diskDamage, randomDiskDamage},
	{diskDamage, restartAction},
	{diskDamage, func(s *scheduleBuilder) action.Action { return action.Crash{Member: s.randomTarget()} }},
	{diskDamage, func(s *scheduleBuilder) action.Action { return action.RepairDisk{Member: s.randomTarget()} }},
	{fullDisks, func(s *scheduleBuilder) action.Action {
		return action.FillDisk{Member: s.randomTarget(), Bytes: int64(s.rng("bytes", 4000))}
	}},
	{fullDisks, func(s *scheduleBuilder) action.Action { return action.RepairDisk{Member: s.randomTarget()} }},
	{fullDisks, restartAction},
	{wipes, func(s *scheduleBuilder) action.Action { return action.Wipe{Member: s.randomTarget()} }},
	{wipes, restartAction},
	{wipes, func(s *scheduleBuilder) action.Action { return action.CopyDisk{Member: s.randomTarget()} }},
	{wipes, func(s *scheduleBuilder) action.Action { return action.RevertDisk{Member: s.randomTarget()} }},
	{clockFaults, randomClockFault},
	{membershipChanges, randomReconfigure},
	{membershipChanges, randomReconfigure},
}

// restartAction returns an action that restarts all stopped members.
func restartAction(*scheduleBuilder) action.Action { return action.Restart{} }

// healAction returns an action that heals all partitions.
func healAction(*scheduleBuilder) action.Action { return action.Heal{} }

// randomPartialPartition returns an action that blocks only some links: a bridge or ring topology, or a single link.
func randomPartialPartition(s *scheduleBuilder) action.Action {
	switch s.rng("partial", 5) {
	case 4:
		return randomMultiPartition(s)
	case 0:
		return action.Bridge{Member: s.randomTarget()}
	case 1:
		return action.Ring{}
	}
	a, b, oneWay := s.randomEndpoints()
	return action.Partition{A: a, B: b, OneWay: oneWay}
}

// randomMultiPartition returns an action that splits the initial members into three groups, if there are that many.
func randomMultiPartition(s *scheduleBuilder) action.Action {
	const groups = 3
	if s.config.Members < groups {
		return action.Ring{}
	}
	parts, first := make([][]action.Target, groups), s.rng("first", s.config.Members)
	for i := range s.config.Members {
		group := i
		if i >= groups {
			group = s.rng("group", groups)
		}
		parts[group] = append(parts[group], action.Target(1+(first+i)%s.config.Members))
	}
	return action.MultiPartition{Parts: parts}
}

// initialMembers returns the members that the cluster starts with.
func (s *scheduleBuilder) initialMembers() (list []action.Target) {
	for i := range s.config.Members {
		list = append(list, action.Target(1+i))
	}
	return list
}

// randomMembers returns some of the initial members: at least one, and often all.
func (s *scheduleBuilder) randomMembers() []action.Target {
	all := s.initialMembers()
	return all[s.rng("some", 2)*s.rng("first", len(all)):]
}

// randomOutage returns an action that cuts the power of several members at the same moment.
func randomOutage(s *scheduleBuilder) action.Action {
	members := s.randomMembers()
	return onEach(members, action.Crash{Member: members[0], Torn: s.rng.CoinFlip("torn")})
}

// onEach returns an action that repeats a, an action on the first of the members, for all of them.
func onEach(members []action.Target, a action.Action) action.Action {
	if len(members) == 1 {
		return a
	}
	return action.Each{Action: a, Members: members}
}

// randomConditionalCrash returns an action that crashes a member right after one of its next events of a random kind.
func randomConditionalCrash(s *scheduleBuilder) action.Action {
	events := []string{"disk-written", "disk-synced", "snapshot-saved", "snapshot-installed", "member-started"}
	member := 1 + s.rng("member", s.config.Members)
	return action.When{
		Pattern: action.Pattern{Event: events[s.rng("event", len(events))], Member: raft.ID(member)},
		Times:   s.rng("times", 4),
		Action:  action.Crash{Member: action.Target(member), Torn: s.rng.CoinFlip("torn")},
	}
}

// randomLinkFault returns an action that makes a link slow and lossy or, with probability 1/3, resets all links.
func randomLinkFault(s *scheduleBuilder) action.Action {
	if s.rng.OneInThree("normal") {
		return action.SetLink{}
	}
	slow := s.config.Network
	slow.Latency.Range = unit.Range{Min: ms, Max: s.rng.Millis("slow", 1, 400)}
	slow.Drop = unit.PerMillion(s.rng("loss", 500_000))
	a, b, oneWay := s.randomEndpoints()
	return action.SetLink{A: a, B: b, OneWay: oneWay, Link: &slow}
}

// randomMessageFault returns an action that drops, delays or duplicates a Raft message. The message's endpoints, kind
// and term are picked at random before the run, so often no such message is ever sent.
func randomMessageFault(s *scheduleBuilder) action.Action {
	kinds := raft.MessageKinds()
	from := 1 + s.rng("from", s.config.Members)
	to := 1 + s.rng("to", s.config.Members)
	if from == to {
		return action.Timeout{Member: action.Target(from)}
	}
	return action.MessageFault{
		Fault: action.DeliveryFault(s.rng("edit", 3)), By: s.rng.Millis("by", 1, 1000),
		Message: action.MessageName{
			From: raft.ID(from), To: raft.ID(to), Kind: kinds[s.rng("kind", len(kinds))],
			Term: raft.Term(1 + s.rng("term", 8)), Ordinal: uint64(1 + s.rng("ordinal", 8)),
		},
	}
}

// randomDiskDamage returns an action that flips a bit or makes a sector unreadable on a random member's disk.
func randomDiskDamage(s *scheduleBuilder) action.Action {
	if s.rng.OneInThree("unreadable") {
		return action.UnreadableSector{
			Member: s.randomTarget(), Part: s.randomDiskPart(), FromEnd: s.randomDiskOffset(),
		}
	}
	return action.FlipBit{Member: s.randomTarget(), Part: s.randomDiskPart(), FromEnd: s.randomDiskOffset()}
}

// randomClockFault returns an action that makes a random member's clock jump or change its rate.
func randomClockFault(s *scheduleBuilder) action.Action {
	if s.rng("wall", 8) == 7 {
		return action.SetWallClock{Member: s.randomTarget(), By: s.rng.Millis("by", -5000, 5000)}
	}
	if s.rng.CoinFlip("jump") {
		by := s.rng.Millis("by", -500, 500)
		if s.rng("far", 8) == 7 {
			by *= 500
		}
		return action.ClockJump{Member: s.randomTarget(), By: by}
	}
	return action.ClockRate{Member: s.randomTarget(), Rate: int64(s.rng("rate", 40_000) - 20_000)}
}

// randomReconfigure returns a random membership change. Without leader stickiness it removes no member, and adds only
// learners at first; see fuzz.Case.IsFair.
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
	if s.rng.OneInThree("at once") && s.config.Options.Stickiness {
		return action.Reconfigure{AddVoter: s.newMemberIDs(1), NotStarted: s.rng.CoinFlip("not started")}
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
