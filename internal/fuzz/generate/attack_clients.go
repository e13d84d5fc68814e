package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// staleReads returns fault sequences that depose a leader, and then send reads to the deposed leader and to other
// members.
func staleReads(rng Source) []sequence {
	return oneSequence(sequence{repeats: 3, steps: []step{
		{when: []trigger{isElected, isElected, completesRequest}[rng("when", 3)], maxDelay: 100 * ms, do: []injection{
			[]injection{isolate(leader), pause(leader, longDelay), partition(leader)}[rng("partition", 3)],
			afterUpTo(100*ms, forceTimeout(other)),
			afterUpTo(200*ms, forceTimeout(other)),
		}},
		{when: isElected, member: otherMember, maxDelay: 3 * ms, do: []injection{
			maybe(writeAt(self)),
			readAt(self),
			afterUpTo(10*ms, readAt(first)),
			afterUpTo(20*ms, readAt(first)),
			afterUpTo(40*ms, readAt(first)),
			maybe(readAt(other)),
			afterUpTo(longDelay, healAll),
		}},
	}})
}

// staleLeases returns fault sequences that slow down a leader's clock, elect a new leader, and then read from the old
// leader, which may still trust its lease.
func staleLeases(rng Source) []sequence {
	return oneSequence(sequence{repeats: 3, timeout: 2 * unit.Second, steps: []step{
		{when: isElected, maxDelay: 100 * ms, do: []injection{
			writeAt(self), slowClock(self), maybe(fastClock(other)), maybe(fastClock(other)),
			afterUpTo(50*ms, []injection{
				isolate(self),
				isolate(self),
				transferTo(anyOther),
				partition(self),
			}[rng("partition", 4)]),
			afterElectionTimeout(forceTimeout(other)),
			afterElectionTimeout(forceTimeout(other)),
			afterElectionTimeout(forceTimeout(other)),
			afterElectionTimeout(forceTimeout(other)),
		}},
		{when: isElected, member: otherMember, do: []injection{
			writeAt(self),
			afterUpTo(30*ms, readAt(first)),
			afterUpTo(60*ms, readAt(first)),
			afterUpTo(100*ms, readAt(first)),
			afterUpTo(longDelay, healAll),
		}},
	}})
}

// interruptedTransfers returns fault sequences that start a leadership transfer, inject a fault when TimeoutNow is
// sent or received, and then read from the old leader.
func interruptedTransfers(rng Source) []sequence {
	list := oneSequence(sequence{repeats: 5, steps: []step{
		{
			when:     []trigger{isElected, appliesEntry, sendsEntries}[rng("when", 3)],
			skip:     rng("skip", 20),
			maxDelay: 50 * ms,
			do: []injection{
				transferTo(anyOther),
			},
		},
	}})
	if rng.CoinFlip("received") {
		return append(list, sequence{repeats: 5, timeout: 700 * ms, steps: []step{
			{when: receivesTimeoutNow, do: []injection{isolate(peer), afterUpTo(longDelay, healAll)}},
			{when: isElected, member: sameMember, do: []injection{
				writeAt(self),
				afterUpTo(30*ms, writeAt(self)),
				afterUpTo(40*ms, readAt(firstPeer)),
				afterUpTo(80*ms, readAt(firstPeer)),
				afterUpTo(160*ms, readAt(firstPeer)),
			}},
		}})
	}
	return append(list, sequence{repeats: 5, steps: []step{
		{when: sendsTimeoutNow, maxDelay: 6 * ms, do: []injection{
			[]injection{
				isolate(self),
				partition(self),
				crash(self, 20*ms),
				crash(peer, 20*ms),
				pause(self, 100*ms),
				holdMessage,
			}[rng("injection", 6)],
			maybe(writeAt(peer)),
			maybe(afterUpTo(30*ms, writeAt(peer))),
			afterUpTo(30*ms, readAt(self)),
			afterUpTo(60*ms, readAt(self)),
			afterUpTo(longDelay, healAll),
			afterUpTo(longDelay, releaseHeld),
		}},
	}})
}

// pausedLockHolders returns fault sequences that pause a client soon after it acquires a lock, so that its lease may
// expire.
func pausedLockHolders(rng Source) []sequence {
	return oneSequence(sequence{repeats: 3, steps: []step{
		{when: claimsLock, skip: rng("skip", 6), maxDelay: 200 * ms, do: []injection{pauseClient(3 * unit.Second)}},
	}})
}
