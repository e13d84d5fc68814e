package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// randomSequences returns one to three fault sequences that pair random events with random faults from p. The
// sequences share a small pool of events and faults, so that they are likely to interact.
func randomSequences(p *Profile, rng Source) (list []sequence) {
	var some []trigger
	for range 1 + rng("triggers", 3) {
		some = append(some, rng.Pick("trigger", triggers...))
	}
	var injections []injection
	for range 1 + rng("injections", 4) {
		injections = append(injections, randomInjection(p, rng))
	}

	for range 1 + rng("sequences", 3) {
		s := sequence{repeats: rng("repeats", 8)}
		for range 1 + rng("steps", 3) {
			s.steps = append(s.steps, step{
				when:     rng.Pick("trigger", some...),
				member:   memberFilter(rng("member", int(firstPair)+1)),
				skip:     rng("skip", 2) * rng("skipped", 12),
				maxDelay: randomDelay(rng), do: rng.Pick("injection", injections...),
			})
			if rng.OneInThree("two injections") {
				step := &s.steps[len(s.steps)-1]
				step.do = together(step.do, rng.Pick("injection", injections...))
			}
		}
		list = append(list, s)
	}
	return list
}

// randomDelay returns a random upper bound for a delay: 0, 2 ms, 20 ms or longDelay.
func randomDelay(rng Source) unit.Time {
	return rng.Pick("span", 0, 2*ms, 20*ms, longDelay)
}

// randomMemberSelector returns a random rule for choosing the member that a fault targets, such as "the leader".
func randomMemberSelector(rng Source) memberSelector {
	return memberSelector(rng("who", int(anyOther)+1))
}

// randomInjection returns a random fault, repair or client request that p allows.
func randomInjection(p *Profile, rng Source) injection {
	x := randomMemberSelector(rng)
	y := randomMemberSelector(rng)
	limit := randomDelay(rng)
	all := []struct {
		needs feature
		do    injection
	}{
		{crashes, crash(x, limit)},
		{crashes, crash(x, limit)},
		{crashes, crashOnly(x)},
		{crashes, restartAll},
		{kills, kill(x, limit)},
		{pauses, pause(x, limit)},
		{timeouts, forceTimeout(x)},
		{timeouts, forceTimeout(x)},
		{transfers, transferTo(x)},
		{partitions, isolate(x)},
		{partitions, partition(x)},
		{partialPartitions, blockLink(x, y, oneOrBothWays)},
		{partialPartitions, partitionFromSome(x)},
		{partitions, healAll},
		{partitions, healAll},
		{slowDisks, slowDisk(x, longDelay)},
		{failedSyncs, failSync(x, limit)},
		{lostSyncs, loseSync(x, limit)},
		{diskDamage, damageDisk(x, limit)},
		{wipes, wipe(x)},
		{clockFaults, skewClock(x)},
		{heldMessages, delayMessage(limit)},
		{heldMessages, duplicateMessage(limit)},
		{heldMessages, dropMessage},
		{heldMessages, holdMessage},
		{heldMessages, releaseHeld},
		{membershipChanges, addMembers},
		{membershipChanges, addTwoMembers},
		{membershipChanges, removeMember(x)},
		{membershipChanges, replaceMember(x)},
		{registers, readAt(x)},
		{registers, writeAt(x)},
		{clientPauses, pauseClient(longDelay)},
	}

	// This ends, because every profile has crashes.
	for {
		if s := rng.Pick("injection", all...); slices.Contains(p.features, s.needs) {
			return s.do
		}
	}
}
