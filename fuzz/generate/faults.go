package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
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

// randomPace returns a bound on the time between two faults, in milliseconds.
func randomPace(rng Source) int { return 50 << rng("pace", 5) }

// randomSchedule returns c.Schedule merged with random faults of the types that s enables, all before end and at
// most maxPause milliseconds apart.
func randomSchedule(rng Source, s *featureSet, c *raftsim.Config, end unit.Time, maxPause int) []action.Scheduled {
	x := scheduleBuilder{rng: rng, config: c, newestID: c.Members, actions: c.Schedule}
	possible := slices.DeleteFunc(slices.Clone(faults), func(f faultGenerator) bool { return !s[f.feature] })
	for len(possible) > 0 {
		x.at += millis(rng, "pause", 1, maxPause)
		if x.at >= end {
			break
		}
		a := mix.Pick(rng, "fault", possible...).generate(&x)
		x.add(a)

		// A sync that the disk only pretended to do has no effect until a power failure, so add a crash half the
		// time.
		if lost, ok := a.(action.LoseSync); ok && rng.CoinFlip("power") {
			x.at = min(x.at+millis(rng, "soon", 1, 40), end-1)
			x.add(action.Crash{Member: lost.Member})
		}
	}

	return action.Sorted(x.actions)
}

// Faults returns a fault schedule for c that uses a random subset of all fault types. The faults stop at end,
// and the cluster must then recover.
func Faults(c *raftsim.Config, faultsEnd unit.Time, rng Source) []action.Scheduled {
	s := Everything.randomSubset(rng)
	settle := action.Scheduled{At: faultsEnd, Action: action.Settle{Within: settleLimit}}
	return append(randomSchedule(rng, &s, c, faultsEnd, randomPace(rng)), settle)
}

// AllFaults returns c.Schedule merged with faults and repairs of all types in p, rather than of a random subset. They
// are at most maxPause milliseconds apart. The last one precedes faultsEnd, and may stay in effect.
func (p *Profile) AllFaults(c *raftsim.Config, faultsEnd unit.Time, maxPause int, rng Source) []action.Scheduled {
	var s featureSet
	for _, f := range p.features {
		s[f] = true
	}
	return randomSchedule(rng, &s, c, faultsEnd, maxPause)
}

// randomTarget returns the target of a fault: the leader with probability 1/3, otherwise a random initial member.
func (s *scheduleBuilder) randomTarget() action.Target {
	if s.rng.OneInThree("leader") {
		return action.Leader
	}
	return randomMember(s.rng, s.config)
}

// randomEndpoints generates the two ends of a link and whether only one direction is affected. An empty b
// stands for all other members.
func (s *scheduleBuilder) randomEndpoints() (a, b []action.Target, oneWay bool) {
	x, y := s.randomTarget(), s.randomTarget()
	if x == y {
		return targets(x), nil, false
	}
	return targets(x), targets(y), s.rng.CoinFlip("one way")
}

// randomDiskPosition returns the file that a fault damages, and the offset from its end, or -1 to let the simulator
// choose.
func randomDiskPosition(rng Source) (part action.DiskPart, fromEnd int64) {
	// The first factor is 0 half of the time, which gives -1.
	return action.DiskPart(rng("part", 2)), int64(rng("bit", 2)*(1+rng("byte", 800))) - 1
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
	{crashes, always(action.EndFaults{})},
	{kills, onRandomTarget[action.Kill]},
	{kills, restartAction},
	{pauses, onRandomTarget[action.Pause]},
	{pauses, always(action.Resume{})},
	{partitions, func(s *scheduleBuilder) action.Action {
		return action.Partition{A: targets(s.randomTarget())}
	}},
	{partitions, healAction},
	{partialPartitions, randomPartialPartition},
	{partialPartitions, healAction},
	{flaps, func(s *scheduleBuilder) action.Action {
		a, b, oneWay := s.randomEndpoints()
		return action.Flap{A: a, B: b, OneWay: oneWay, Period: millis(s.rng, "period", 1, 300)}
	}},
	{flaps, healAction},
	{slowLinks, randomLinkFault},
	{heldMessages, randomMessageFault},
	{timeouts, onRandomTarget[action.Timeout]},
	{transfers, func(s *scheduleBuilder) action.Action { return action.Transfer{To: s.randomTarget()} }},
	{slowDisks, func(s *scheduleBuilder) action.Action {
		return action.SlowDisk{Member: s.randomTarget(), Factor: int64(1 + s.rng("factor", 100))}
	}},
	{failedSyncs, onRandomTarget[action.FailSync]},
	{failedSyncs, restartAction},
	{lostSyncs, onRandomTarget[action.LoseSync]},
	{lostSyncs, restartAction},
	{diskDamage, randomDiskDamage},
	{diskDamage, restartAction},
	{diskDamage, func(s *scheduleBuilder) action.Action { return action.Crash{Member: s.randomTarget()} }},
	{diskDamage, onRandomTarget[action.RepairDisk]},
	{fullDisks, func(s *scheduleBuilder) action.Action {
		return action.FillDisk{Member: s.randomTarget(), Bytes: int64(s.rng("bytes", 4000))}
	}},
	{fullDisks, onRandomTarget[action.RepairDisk]},
	{fullDisks, restartAction},
	{wipes, onRandomTarget[action.Wipe]},
	{wipes, restartAction},
	{wipes, onRandomTarget[action.CopyDisk]},
	{wipes, onRandomTarget[action.RevertDisk]},
	{clockFaults, randomClockFault},
	{membershipChanges, randomReconfigure},
	{membershipChanges, randomReconfigure},
}

// always returns a generator of the action a.
func always(a action.Action) func(*scheduleBuilder) action.Action {
	return func(*scheduleBuilder) action.Action { return a }
}

// onRandomTarget returns an action of type A on a random member.
func onRandomTarget[A memberAction](s *scheduleBuilder) action.Action { return A{s.randomTarget()} }

// memberAction is an action whose only parameter is a member.
type memberAction interface {
	~struct{ Member action.Target }
	action.Action
}

// These repairs restart all stopped members, and heal all partitions.
var (
	restartAction = always(action.Restart{})
	healAction    = always(action.Heal{})
)

// randomPartialPartition returns an action that blocks only some links: a bridge or ring topology, or a single link.
func randomPartialPartition(s *scheduleBuilder) action.Action {
	switch s.rng("partial", 5) {
	case 0:
		return action.Bridge{Member: s.randomTarget()}
	case 1:
		return action.Ring{}
	case 4:
		return randomMultiPartition(s)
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

	parts := make([][]action.Target, groups)
	first := s.rng("first", s.config.Members)
	for i := range s.config.Members {
		// The first three members go to different groups, so that none is empty.
		group := i
		if i >= groups {
			group = s.rng("group", groups)
		}
		parts[group] = append(parts[group], action.Target(1+(first+i)%s.config.Members))
	}
	return action.MultiPartition{Parts: parts}
}

// initialMembers returns the members that the cluster starts with.
func initialMembers(c *raftsim.Config) (list []action.Target) {
	for i := range c.Members {
		list = append(list, action.Target(1+i))
	}
	return list
}

// randomMembers returns some of the initial members: at least one, and often all.
func (s *scheduleBuilder) randomMembers() []action.Target {
	all := initialMembers(s.config)
	omitted := s.rng("some", 2) * s.rng("first", len(all))
	return all[omitted:]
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
	member := randomMember(s.rng, s.config)
	return action.When{
		Pattern: action.Pattern{Event: mix.Pick(s.rng, "event", events...), Member: raft.ID(member)},
		Times:   s.rng("times", 4),
		Action:  action.Crash{Member: member, Torn: s.rng.CoinFlip("torn")},
	}
}

// randomLinkFault returns an action that makes a link slow and lossy or, with probability 1/3, resets all links.
func randomLinkFault(s *scheduleBuilder) action.Action {
	if s.rng.OneInThree("normal") {
		return action.SetLink{}
	}

	slow := s.config.Network
	slow.Latency.Range = unit.Range{Min: ms, Max: millis(s.rng, "slow", 1, 400)}
	slow.Drop = unit.PerMillion(s.rng("loss", 500_000))
	a, b, oneWay := s.randomEndpoints()
	return action.SetLink{A: a, B: b, OneWay: oneWay, Link: &slow}
}

// randomMessageFault returns an action that drops, delays or duplicates a Raft message. The message's endpoints, kind
// and term are picked at random before the run, so often no such message is ever sent.
func randomMessageFault(s *scheduleBuilder) action.Action {
	from := 1 + s.rng("from", s.config.Members)
	to := 1 + s.rng("to", s.config.Members)
	// A member sends itself no messages, so substitute another fault.
	if from == to {
		return action.Timeout{Member: action.Target(from)}
	}
	return action.MessageFault{
		Fault: action.DeliveryFault(s.rng("edit", 3)), By: millis(s.rng, "by", 1, 1000),
		Message: action.MessageName{
			From: raft.ID(from), To: raft.ID(to), Kind: mix.Pick(s.rng, "kind", raft.MessageKinds()...),
			Term: raft.Term(1 + s.rng("term", 8)), Ordinal: uint64(1 + s.rng("ordinal", 8)),
		},
	}
}

// randomDiskDamage returns an action that flips a bit or makes a sector unreadable on a random member's disk.
func randomDiskDamage(s *scheduleBuilder) action.Action {
	isUnreadable := s.rng.OneInThree("unreadable")
	member := s.randomTarget()
	part, fromEnd := randomDiskPosition(s.rng)
	if isUnreadable {
		return action.UnreadableSector{Member: member, Part: part, FromEnd: fromEnd}
	}
	return action.FlipBit{Member: member, Part: part, FromEnd: fromEnd}
}

// randomClockFault returns an action that makes a random member's clock jump or change its rate.
func randomClockFault(s *scheduleBuilder) action.Action {
	if s.rng("wall", 8) == 7 {
		return action.SetWallClock{Member: s.randomTarget(), By: millis(s.rng, "by", -5000, 5000)}
	}
	if s.rng.CoinFlip("jump") {
		by := millis(s.rng, "by", -500, 500)
		if s.rng("far", 8) == 7 {
			by *= 500
		}
		return action.ClockJump{Member: s.randomTarget(), By: by}
	}

	// The rate is in parts per million: up to 2% slow or fast.
	return action.ClockRate{Member: s.randomTarget(), Rate: int64(s.rng("rate", 40_000) - 20_000)}
}

// randomReconfigure returns a random membership change. Without leader stickiness it removes no member, and adds only
// learners at first; see fuzz.Case.IsFair.
func randomReconfigure(s *scheduleBuilder) action.Action {
	old := []action.Target{action.Target(1 + s.rng("old", s.newestID))}
	const remove, addLearner, replaceOne, replaceTwo, promote = 0, 1, 2, 3, 5 // 4 adds a member
	kind := s.rng("change", 6)
	if kind == promote {
		return action.Reconfigure{Promote: old}
	}

	if !s.config.Options.Stickiness {
		old = nil
	}

	// If the change is impossible, for lack of IDs or of a member to remove, substitute a harmless action.
	if s.newestID+1 >= action.MaxIDs || (kind == remove && old == nil) {
		return action.Heal{}
	}

	switch kind {
	case remove:
		return action.Reconfigure{Remove: old}
	case addLearner:
		return action.Reconfigure{AddLearner: s.newMemberIDs(1)}
	case replaceOne:
		return action.Reconfigure{Add: s.newMemberIDs(1), Remove: old}
	case replaceTwo:
		if old != nil && s.newestID > 1 {
			// Also remove the member with the next ID, wrapping around to 1.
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
