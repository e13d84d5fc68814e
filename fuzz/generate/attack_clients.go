package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// staleReads reads from a deposed leader and from members that lag behind.
func staleReads(draw Source) []sequence {
	return single(sequence{repeats: 3, steps: []step{
		{when: []trigger{isElected, isElected, answersRequest}[draw("when", 3)], within: 100 * ms, do: []injection{
			[]injection{cutOff(leader), pause(leader, longest), partition(leader)}[draw("cut", 3)], later(100*ms, timeOut(other)), later(200*ms, timeOut(other)),
		}},
		{when: isElected, member: otherMember, within: 3 * ms, do: []injection{
			maybe(writeAt(self)), readAt(self), later(10*ms, readAt(first)), later(20*ms, readAt(first)), later(40*ms, readAt(first)), maybe(readAt(other)),
			later(longest, healAll),
		}},
	}})
}

// staleLeases reads from a leader whose lease relies on a slow clock while the others elect a
// new one.
func staleLeases(draw Source) []sequence {
	return single(sequence{repeats: 3, timeout: 2 * unit.Second, steps: []step{
		{when: isElected, within: 100 * ms, do: []injection{
			writeAt(self), slowClock(self), maybe(fastClock(other)), maybe(fastClock(other)),
			later(50*ms, []injection{cutOff(self), cutOff(self), transferTo(anyOther), partition(self)}[draw("cut", 4)]),
			afterElectionTimeout(timeOut(other)), afterElectionTimeout(timeOut(other)), afterElectionTimeout(timeOut(other)), afterElectionTimeout(timeOut(other)),
		}},
		{when: isElected, member: otherMember, do: []injection{
			writeAt(self), later(30*ms, readAt(first)), later(60*ms, readAt(first)), later(100*ms, readAt(first)), later(longest, healAll),
		}},
	}})
}

// interruptedTransfers transfers leadership while other work is in progress, or cuts off the
// old leader as soon as the new one has received the request.
func interruptedTransfers(draw Source) []sequence {
	list := single(sequence{repeats: 5, steps: []step{
		{when: []trigger{isElected, appliesEntry, sendsEntries}[draw("when", 3)], skip: draw("skip", 20), within: 50 * ms, do: []injection{transferTo(anyOther)}},
	}})
	if draw.yes("heard") {
		return append(list, sequence{repeats: 5, timeout: 700 * ms, steps: []step{
			{when: receivesTimeoutNow, do: []injection{cutOff(peer), later(longest, healAll)}},
			{when: isElected, member: sameMember, do: []injection{
				writeAt(self), later(30*ms, writeAt(self)), later(40*ms, readAt(firstPeer)), later(80*ms, readAt(firstPeer)), later(160*ms, readAt(firstPeer)),
			}},
		}})
	}
	return append(list, sequence{repeats: 5, steps: []step{
		{when: sendsTimeoutNow, within: 6 * ms, do: []injection{
			[]injection{cutOff(self), partition(self), crash(self, 20*ms), crash(peer, 20*ms), pause(self, 100*ms), hold}[draw("injection", 6)],
			maybe(writeAt(peer)), maybe(later(30*ms, writeAt(peer))), later(30*ms, readAt(self)), later(60*ms, readAt(self)), later(longest, healAll),
			later(longest, release),
		}},
	}})
}

// pausedLockHolders pauses clients that hold a lock.
func pausedLockHolders(draw Source) []sequence {
	return single(sequence{repeats: 3, steps: []step{
		{when: claimsLock, skip: draw("skip", 6), within: 200 * ms, do: []injection{pauseClient(3 * unit.Second)}},
	}})
}
