package generate

import (
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// staleReads returns fault sequences that depose a leader, and then send reads to the deposed leader and to other
// members.
func staleReads(rng Source) []sequence {
	return []sequence{{repeats: 3, steps: []step{
		{when: rng.Pick("when", isElected, isElected, completesRequest), maxDelay: 100 * ms, do: together(
			rng.Pick("partition", isolate(leader), pause(leader, longDelay), partition(leader)),
			repeated(forceTimeout(other), 100*ms, 200*ms),
		)},
		{when: isElected, member: otherMember, maxDelay: 3 * ms, do: together(
			maybe(writeAt(self)),
			readAt(self),
			repeated(readAt(first), 10*ms, 20*ms, 40*ms),
			maybe(readAt(other)),
			afterUpTo(longDelay, healAll),
		)},
	}}}
}

// staleLeases returns fault sequences that slow down a leader's clock, elect a new leader, and then read from the old
// leader, which may still trust its lease.
func staleLeases(rng Source) []sequence {
	campaign := afterElectionTimeout(forceTimeout(other))
	return []sequence{{repeats: 3, timeout: 2 * unit.Second, steps: []step{
		{when: isElected, maxDelay: 100 * ms, do: together(
			writeAt(self), slowClock(self), maybe(fastClock(other)), maybe(fastClock(other)),
			afterUpTo(50*ms, rng.Pick("partition",
				isolate(self),
				isolate(self),
				transferTo(anyOther),
				partition(self),
			)),
			campaign, campaign, campaign, campaign,
		)},
		{when: isElected, member: otherMember, do: together(
			writeAt(self),
			repeated(readAt(first), 30*ms, 60*ms, 100*ms),
			afterUpTo(longDelay, healAll),
		)},
	}}}
}

// interruptedTransfers returns fault sequences that start a leadership transfer, inject a fault when TimeoutNow is
// sent or received, and then read from the old leader.
func interruptedTransfers(rng Source) []sequence {
	list := []sequence{reaction(5, step{
		when:     rng.Pick("when", isElected, appliesEntry, sendsEntries),
		skip:     rng("skip", 20),
		maxDelay: 50 * ms,
		do:       transferTo(anyOther),
	})}

	if rng.CoinFlip("received") {
		return append(list, sequence{repeats: 5, timeout: 700 * ms, steps: []step{
			{when: receivesTimeoutNow, do: together(isolate(peer), afterUpTo(longDelay, healAll))},
			{when: isElected, member: sameMember, do: together(
				writeAt(self),
				afterUpTo(30*ms, writeAt(self)),
				repeated(readAt(firstPeer), 40*ms, 80*ms, 160*ms),
			)},
		}})
	}
	return append(list, reaction(5, step{when: sendsTimeoutNow, maxDelay: 6 * ms, do: together(
		rng.Pick("injection",
			isolate(self),
			partition(self),
			crash(self, 20*ms),
			crash(peer, 20*ms),
			pause(self, 100*ms),
			holdMessage,
		),
		maybe(writeAt(peer)),
		maybe(afterUpTo(30*ms, writeAt(peer))),
		repeated(readAt(self), 30*ms, 60*ms),
		afterUpTo(longDelay, healAll),
		afterUpTo(longDelay, releaseHeld),
	)}))
}

// pausedLockHolders returns fault sequences that pause a client soon after it acquires a lock, so that its lease may
// expire.
func pausedLockHolders(rng Source) []sequence {
	return []sequence{reaction(3, step{
		when: claimsLock, skip: rng("skip", 6), maxDelay: 200 * ms, do: pauseClient(3 * unit.Second),
	})}
}
