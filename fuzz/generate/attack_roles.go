package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// AcrossRoles returns a test case, and an observer that tries to deliver every kind of message to a member in every
// role, from an earlier term, the same, and a later one. See holdAcrossRoles.
func AcrossRoles(p *Profile, core *Core, rng Source) (fuzz.Case, fuzz.Observer) {
	c := Case(p, rng).Config
	frequentSnapshots(rng, &c)
	c.Options.Forward = true
	c.Options.PreVote = rng.CoinFlip("pre-vote")
	c.Options.Stickiness, c.Options.LeaseRead = false, false
	if rng("empty log", 4) == 3 { // then a leader takes even a member that it has never heard from for up to date
		c.Options.NoOp = false
		removeWorkloads(&c)
	}

	// The cluster is fast and its timers are slow, so that only the observer changes roles.
	standard := raftsim.DefaultConfig(c.Members)
	c.Network = standard.Network
	c.Disk = standard.Disk
	c.Timing = longTiming
	c.Network.Reorder = unit.Always // held messages must not hold up later ones
	c.Network.Bandwidth = 1_000_000 // only a link that can be busy carries pings
	c.Schedule = nil

	// Only a disk that returns to an earlier state lets a member's term decrease.
	restart := maybe(kill(first, 0))
	if slices.Contains(p.features, wipes) && rng.OneInThree("revert") {
		restart = temporary[action.RevertDisk, action.Restart](first, 0)
		for _, id := range initialMembers(&c) {
			addAction(&c, ms, action.CopyDisk{Member: id})
		}
	}

	// The others miss up to three terms of the first leader.
	addAction(&c, 0, action.Partition{A: targets(raft.ID(1))})
	for range rng("missed terms", 4) {
		addAction(&c, ms, action.Timeout{Member: 1})
	}
	addAction(&c, 10*ms, action.Heal{})
	addAction(&c, 10*ms, action.Timeout{Member: 1})

	var s sequence
	for range 4 {
		s.steps = append(s.steps, holdAcrossRoles(rng, restart)...)
	}
	return settledCase(c, 1200*ms), &adversary{rng: rng, core: core, sequences: []sequence{s}}
}

// electionTime is enough for an election on the default network and disk.
const electionTime = 25 * ms

// holdAcrossRoles returns steps that hold all messages of one member, while it and the others change their terms and
// roles independently. The others then respond to some of its old requests, and it receives some of their messages.
func holdAcrossRoles(rng Source, restart injection) []step {
	// elections returns an injection that makes member x campaign up to three times.
	elections := func(x memberSelector) injection {
		var list []injection
		for i := range unit.Time(rng.Pick("elections", 0, 0, 1, 1, 2, 3)) {
			list = append(list, after(2*ms+i*electionTime, forceTimeout(x)))
		}
		return together(list...)
	}
	// next returns a step that runs at about that time after the previous one.
	next := func(wait unit.Time, list ...injection) step {
		return step{when: anyEvent(trace.MessageSent), wait: wait, do: together(list...)}
	}

	return []step{
		next(2*electionTime, holdAtRandomMember, readAt(first), maybe(after(6*ms, forceTimeout(first)))),
		next(6*ms, maybe(deliverSome(outbound)), after(10*ms, elections(notFirst))),
		next(3*electionTime, deliverSome(outbound), maybe(transferTo(first)), restart, elections(first)),
		next(3*electionTime, deliverSome(inbound), resetLinks, after(5*ms, forceTimeout(anyOther))),
	}
}

// holdAtRandomMember binds first to a random member, often the leader, and makes its links so slow that they hold all
// messages.
func holdAtRandomMember(in injector) {
	in.first = in.pickMember(in.w.MemberIDs())
	if id := in.w.Leader(); id != 0 && in.rng.OneInThree("leader") {
		in.first = id
	}

	slow := in.w.Config().Network
	slow.Latency.Range = unit.Range{Min: longDelay, Max: 2 * longDelay}
	in.schedule(action.SetLink{A: targets(in.first), Link: &slow})
}

// resetLinks schedules the end of all changes to links.
func resetLinks(in injector) { in.schedule(action.SetLink{}) }

// inbound and outbound return the member for which a message is inbound, or outbound.
func inbound(m action.MessageName) raft.ID  { return m.To }
func outbound(m action.MessageName) raft.ID { return m.From }

// deliverSome returns an injection that delivers inbound or outbound messages of the member first, in random order.
// It chooses them by kind, because otherwise a heartbeat would nearly always come first, and make it a follower.
func deliverSome(memberOf func(action.MessageName) raft.ID) injection {
	return func(in injector) {
		byKind := make([][]action.MessageName, raft.NumMessageKinds)
		for _, m := range in.w.Inspector().InFlight() {
			if memberOf(m.Name) == in.first {
				byKind[m.Name.Kind] = append(byKind[m.Name.Kind], m.Name)
			}
		}
		byKind = slices.DeleteFunc(byKind, func(names []action.MessageName) bool { return names == nil })

		// Deliver one message of each kind, or several of one kind.
		var chosen []action.MessageName
		for _, names := range byKind {
			chosen = append(chosen, in.rng.Pick("message", names...))
		}
		if len(byKind) > 0 && in.rng.OneInThree("one kind") {
			names := in.rng.Pick("kind", byKind...)
			chosen = lists.First(names, 4)
		}

		for _, name := range chosen {
			in.after(in.randomDuration(ms)).schedule(action.MessageFault{Fault: action.Deliver, Message: name})
		}
	}
}
