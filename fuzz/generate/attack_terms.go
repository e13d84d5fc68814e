package generate

import (
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// AcrossElections replaces the faults of c, a result of Case, by those of the observer that it returns. That holds back
// a message of any kind, or the writes of a member, over one or two elections. Often the first leader wins the second.
func AcrossElections(core *Core, rng Source, c *fuzz.Case) fuzz.Observer {
	c.Config.Schedule = []action.Scheduled{*lastAction(&c.Config)}
	c.Config.Options.BlockingSync = false // a member must see the elections while it waits for its disk
	smallBatches(rng, &c.Config)
	c.Length = lastAction(&c.Config).At + settleLimit

	var sequences []sequence
	if rng.OneInThree("lagging") { // only then are snapshots sent, and logs truncated
		sequences = laggingMembers(rng)
	}
	if rng.OneInThree("snapshots") {
		smallSnapshots(rng, &c.Config)
	}
	for range 3 {
		sequences = append(sequences, holdAcrossElections(rng))
	}
	return &adversary{rng: rng, core: core, sequences: sequences}
}

func holdAcrossElections(rng Source) sequence {
	kind := rng.Pick("kind", raft.MessageKinds()...)
	isSent := func(_ *adversary, e *trace.Event) bool { return raft.KindOf(e.Message) == kind }
	when := trigger{trace.MessageSent, isSent}
	hold := injection(holdMessage)
	release := injection(releaseHeld)
	if rng.OneInThree("write") {
		when, hold, release = holdWrite(rng)
	}

	// The message or write concerns first and firstPeer, and usually one of them was the leader.
	elect := rng.Pick("election", forceTimeout, transferTo)
	again := elect(rng.Pick("again", first, firstPeer, anyOther))
	steps := []step{{when: when, skip: rng("skip", 4), do: together(hold, afterUpTo(20*ms, elect(other)))}}
	if !rng.OneInThree("one election") {
		steps = append(steps, step{when: isElected, maxDelay: 100 * ms, do: again})
	}

	until := rng.Pick("until", isElected, isElected, startsElection)
	steps = append(steps, step{when: until, maxDelay: 50 * ms, do: release})
	return sequence{repeats: 4, timeout: longDelay, steps: steps}
}

// holdWrite returns a trigger for the start of some kind of write, and injections that hold back and release the sync
// of the member whose event began the sequence. The log may stay fast while a snapshot is held.
func holdWrite(rng Source) (when trigger, hold, release injection) {
	isSnapshot := rng.CoinFlip("snapshot")
	when = rng.Pick("write", writesDisk, receivesEntries, receivesSnapshot, truncatesLog(), learnsTerm)
	if isSnapshot {
		when = rng.Pick("snapshot", receivesSnapshot, receivesSnapshot, appliesEntry)
	}

	release = onMember(first, func(in injector, id action.Target) {
		in.schedule(action.SlowDisk{Member: id, Factor: 1})
	})
	hold = onMember(first, func(in injector, id action.Target) {
		in.schedule(action.SlowDisk{Member: id, Factor: 1000, SnapshotsOnly: isSnapshot})
	})
	return when, together(hold, after(unit.Second, release)), release
}
