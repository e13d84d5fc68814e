package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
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
	possible := lists.Filter(faults, func(f faultGenerator) bool { return s[f.feature] })
	for len(possible) > 0 {
		x.at += millis(rng, "pause", 1, maxPause)
		if x.at >= end {
			break
		}
		a := rng.Pick("fault", possible...).generate(&x)
		x.add(a)

		if next := followUp(a); next != nil && rng.CoinFlip("follow up") {
			x.at = min(x.at+millis(rng, "soon", 1, 40), end-1)
			x.add(next)
		}
	}

	return action.Sorted(x.actions)
}

// followUp returns an action that is of special interest just after a, or nil.
func followUp(a action.Action) action.Action {
	switch a := a.(type) {
	case action.LoseSync: // it has no effect until a power failure
		return action.Crash{Member: a.Member}
	case action.Reconfigure:
		if changing := slices.Concat(a.Remove, a.Promote); len(changing) > 0 {
			return action.Transfer{To: changing[0]}
		}
	}
	return nil
}

// Faults returns a fault schedule for c that uses a random subset of all fault types. The faults stop at faultsEnd, and
// the cluster must then recover. Sometimes a majority must first do so alone, while the faults of the others last.
func Faults(c *raftsim.Config, faultsEnd unit.Time, rng Source) []action.Scheduled {
	s := Everything.randomSubset(rng)
	x := *c
	x.Schedule = randomSchedule(rng, &s, c, faultsEnd, randomPace(rng))
	if within := 30 * c.Timing.Election.Max; within <= settleLimit && rng.OneInThree("lasting faults") {
		addAction(&x, faultsEnd, action.Settle{Within: within, DrainAfter: within / 10})
		AddLastingFaults(Everything, rng, &x)
		faultsEnd += within + ms
	}
	addAction(&x, faultsEnd, action.Settle{Within: settleLimit, DrainAfter: unit.Second})
	return x.Schedule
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

// randomTarget returns the target of a fault: the leader with probability 1/3, otherwise a random member.
func (s *scheduleBuilder) randomTarget() action.Target {
	if s.rng.OneInThree("leader") {
		return action.Leader
	}
	return s.rng.Pick("member", append(initialMembers(s.config), action.NewMembers(s.actions)...)...)
}

// randomEndpoints generates the two ends of some links, usually of one, and whether only one direction is affected. An
// empty b stands for all other members.
func (s *scheduleBuilder) randomEndpoints() (a, b []action.Target, oneWay bool) {
	if all := initialMembers(s.config); len(all) > 2 && isUnusual(s.rng, "groups") {
		split := 1 + s.rng("split", len(all)-1)
		return all[:split:split], all[split:], s.rng.CoinFlip("one way")
	}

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
	{crashes, func(*scheduleBuilder) action.Action { return action.EndFaults{} }},
	{kills, sometimesAtEvent(usuallyOnOne[action.Kill])},
	{kills, restartAction},
	{pauses, sometimesAtEvent(usuallyOnOne[action.Pause])},
	{pauses, usuallyOnAll[action.Resume]},
	{partitions, sometimesAtEvent(func(s *scheduleBuilder) action.Action {
		return action.Partition{A: targets(s.randomTarget())}
	})},
	{partitions, healAction},
	{partialPartitions, randomPartialPartition},
	{partialPartitions, healAction},
	{flaps, func(s *scheduleBuilder) action.Action {
		a, b, oneWay := s.randomEndpoints()
		period := vary(s.rng, "period", millis(s.rng, "period", 1, 300), ms, 10*unit.Second)
		return action.Flap{A: a, B: b, OneWay: oneWay, Period: period}
	}},
	{flaps, healAction},
	{slowLinks, randomLinkFault},
	{heldMessages, randomMessageFault},
	{timeouts, sometimesAtEvent(onRandomTarget[action.Timeout])},
	{transfers, sometimesAtEvent(func(s *scheduleBuilder) action.Action {
		return action.Transfer{To: s.randomTarget()}
	})},
	{slowDisks, sometimesAtEvent(randomSlowDisk)},
	{failedSyncs, sometimesAtEvent(onRandomTarget[action.FailSync])},
	{failedSyncs, restartAction},
	{lostSyncs, onRandomTarget[action.LoseSync]},
	{lostSyncs, restartAction},
	{diskDamage, randomDiskDamage},
	{diskDamage, restartAction},
	{diskDamage, func(s *scheduleBuilder) action.Action { return action.Crash{Member: s.randomTarget()} }},
	{diskDamage, onRandomTarget[action.RepairDisk]},
	{fullDisks, func(s *scheduleBuilder) action.Action {
		free := vary(s.rng, "bytes", int64(s.rng("bytes", 4000)), 0, 1<<20) - 1 // -1 removes the limit
		return action.FillDisk{Member: s.randomTarget(), Bytes: free}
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

// maxSlowdown is the largest factor by which a disk slows down.
const maxSlowdown = 1_000_000

// factorFor returns the factor by which a disk must slow down for a sync to take up to d.
func (s *scheduleBuilder) factorFor(d unit.Time) int64 {
	return min(1+int64(d/max(s.config.Disk.Sync.Max, unit.Microsecond)), maxSlowdown)
}

// randomSlowDisk returns an action that slows down a member's disk, or only its snapshots. One time in three, a sync
// then takes up to between two and sixteen election timeouts.
func randomSlowDisk(s *scheduleBuilder) action.Action {
	factor := vary(s.rng, "factor", int64(1+s.rng("factor", 100)), 1, maxSlowdown)
	if s.rng.OneInThree("stall") {
		factor = s.factorFor(2 * s.config.Timing.Election.Max << s.rng("timeouts", 4))
	}
	return action.SlowDisk{Member: s.randomTarget(), Factor: factor, SnapshotsOnly: s.rng.OneInThree("snapshots")}
}

// onRandomTarget returns an action of type A on a random member.
func onRandomTarget[A memberAction](s *scheduleBuilder) action.Action { return A{s.randomTarget()} }

// memberAction is an action whose only parameter is a member.
type memberAction interface {
	~struct{ Member action.Target }
	action.Action
}

// usuallyOnAll returns a repair of type A for all members or, sometimes, for one.
func usuallyOnAll[A memberAction](s *scheduleBuilder) action.Action {
	if isUnusual(s.rng, "one member") {
		return A{randomMember(s.rng, s.config)}
	}
	return A{action.AllMembers}
}

// usuallyOnOne returns a fault of type A for one member or, sometimes, for several.
func usuallyOnOne[A memberAction](s *scheduleBuilder) action.Action {
	if isUnusual(s.rng, "several members") {
		members := s.randomMembers()
		return onEach(members, A{members[0]})
	}
	return A{s.randomTarget()}
}

// restartAction restarts stopped members.
var restartAction = usuallyOnAll[action.Restart]

// healAction heals all partitions or, sometimes, only some links.
func healAction(s *scheduleBuilder) action.Action {
	if isUnusual(s.rng, "some links") {
		a, b, oneWay := s.randomEndpoints()
		return action.Heal{A: a, B: b, OneWay: oneWay}
	}
	return action.Heal{}
}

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
	if isUnusual(s.rng, "any event") {
		events = trace.EventNames()
	}

	member := randomMember(s.rng, s.config)
	return action.When{
		Event: s.rng.Pick("event", events...), Member: raft.ID(member),
		Times:  vary(s.rng, "times", s.rng("times", 4), 0, 100),
		Action: action.Crash{Member: member, Torn: s.rng.CoinFlip("torn")},
	}
}

// sometimesAtEvent returns a generator of the same faults as generate, some of which wait for a random event.
func sometimesAtEvent(generate func(*scheduleBuilder) action.Action) func(*scheduleBuilder) action.Action {
	events := []string{
		"becomes-candidate", "becomes-leader", "becomes-follower", "entry-committed", "disk-written", "disk-synced",
		"snapshot-saved", "snapshot-installed", "member-started", "op-arrived",
	}
	return func(s *scheduleBuilder) action.Action {
		a := generate(s)
		if !isUnusual(s.rng, "at event") {
			return a
		}
		return action.When{
			Event: s.rng.Pick("event", events...), Times: s.rng("times", 4), Action: a,
		}
	}
}

// randomLinkFault returns an action that changes some links, usually to slow and lossy ones. With probability 1/3, it
// resets links instead.
func randomLinkFault(s *scheduleBuilder) action.Action {
	var set action.SetLink
	isReset := s.rng.OneInThree("normal")
	// Typically, a fault affects some links and a reset all.
	if isReset == isUnusual(s.rng, "links") {
		set.A, set.B, set.OneWay = s.randomEndpoints()
	}
	if !isReset {
		set.Link = randomLink(s)
	}
	return set
}

// randomLink returns the settings of a link that is usually slow and lossy.
func randomLink(s *scheduleBuilder) *action.Link {
	link := s.config.Network
	slow := unit.Range{Min: ms, Max: millis(s.rng, "slow", 1, 400)}
	link.Latency.Range = varyRange(s.rng, "latency", slow, 100*unit.Microsecond, 100*unit.Second)
	link.Latency.Min = max(link.Latency.Min, action.MinLatency)
	link.Latency.Shape = random.Shape(s.rng("shape", 3))
	link.Bandwidth = vary(s.rng, "bandwidth", link.Bandwidth, 1, 16<<20)
	link.Drop = varyShare(s.rng, "loss", unit.PerMillion(s.rng("loss", 500_000)))
	link.Duplicate = varyShare(s.rng, "duplicate", link.Duplicate)
	link.Reorder = varyShare(s.rng, "reorder", link.Reorder)
	link.PacketLoss = randomPacketLoss(s.rng)
	return &link
}

// randomPacketLoss usually returns 0, and otherwise a rate from 0.5% to 64%.
func randomPacketLoss(rng Source) unit.PerMillion {
	if !isUnusual(rng, "packet loss") {
		return 0
	}
	return unit.Always / 200 << rng("packet loss", 8)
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
		Fault: action.DeliveryFault(s.rng("edit", 3)), By: varyTime(s.rng, "by", millis(s.rng, "by", 1, 1000)),
		Message: action.MessageName{
			From: raft.ID(from), To: raft.ID(to), Kind: s.rng.Pick("kind", raft.MessageKinds()...),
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
	by := varySigned(s.rng, "by", millis(s.rng, "by", -500, 500)/ms, unit.MaxDuration/ms) * ms
	if isUnusual(s.rng, "wall") {
		return action.SetWallClock{Member: s.randomTarget(), By: by}
	}
	if s.rng.CoinFlip("jump") {
		return action.ClockJump{Member: s.randomTarget(), By: by}
	}

	// The rate is in parts per million: typically up to 2% slow or fast.
	rate := varySigned(s.rng, "rate", int64(s.rng("rate", 40_000)-20_000), unit.MaxDrift)
	return action.ClockRate{Member: s.randomTarget(), Rate: rate}
}

// randomReconfigure returns a random membership change. Without leader stickiness it removes no member, and adds only
// learners at first: a former voter could disrupt the cluster forever (§6), so liveness would not be checked.
func randomReconfigure(s *scheduleBuilder) action.Action {
	old := []action.Target{action.Target(1 + s.rng("old", s.newestID))}
	if isUnusual(s.rng, "leader") {
		old[0] = action.Leader
	}
	const remove, addLearner, replaceOne, replaceTwo, promote = 0, 1, 2, 3, 5 // 4 adds a member
	kind := s.rng("change", 6)
	if kind == promote {
		return action.Reconfigure{Promote: old}
	}

	// Sometimes the operator adds a member again.
	if int(old[0]) > s.config.Members && s.rng.OneInThree("again") {
		return action.Reconfigure{Add: old}
	}

	if !s.config.Options.Stickiness {
		old = nil
	}

	// If the change is impossible, for lack of IDs or of a member to remove, substitute a harmless action.
	if s.newestID+1 >= action.MaxIDs || (kind == remove && old == nil) {
		return action.Heal{}
	}

	changesTwo := kind == replaceTwo || (kind != replaceOne && isUnusual(s.rng, "two"))
	if changesTwo && old != nil && old[0] != action.Leader && s.newestID > 1 {
		// Also remove the member with the next ID, wrapping around to 1.
		old = append(old, 1+old[0]%action.Target(s.newestID))
	}
	if kind == remove {
		return action.Reconfigure{Remove: old}
	}

	count := 1
	if changesTwo {
		count = 2
	}
	added := s.newMemberIDs(count)
	notStarted := isUnusual(s.rng, "not started")
	switch kind {
	case addLearner:
		return action.Reconfigure{AddLearner: added, NotStarted: notStarted}
	case replaceOne, replaceTwo:
		return action.Reconfigure{Add: added, Remove: old, NotStarted: notStarted}
	}
	if s.rng.OneInThree("at once") && s.config.Options.Stickiness {
		return action.Reconfigure{AddVoter: added, NotStarted: s.rng.CoinFlip("not started")}
	}
	return action.Reconfigure{Add: added, NotStarted: notStarted}
}

// newMemberIDs allocates the IDs of n new members.
func (s *scheduleBuilder) newMemberIDs(n int) (list []action.Target) {
	for range n {
		s.newestID++
		list = append(list, action.Target(s.newestID))
	}
	return list
}
