package generate

import (
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// delayedMessages returns fault sequences that delay, duplicate or drop Raft messages of one or two random kinds.
func delayedMessages(rng Source) []sequence {
	by := rng.Pick("by", 10*ms, 50*ms, longDelay)
	edit := rng.Pick("edit",
		delayMessage(by),
		duplicateMessage(by),
		together(duplicateMessage(by), delayMessage(by/2)),
		dropMessage,
	)

	var list []sequence
	for range 1 + rng("kinds", 2) {
		list = append(list, reaction(40, step{
			when: rng.Pick("kind", messageTriggers...), skip: rng("skip", 4), do: edit,
		}))
	}
	return list
}

// heldBackMessages returns fault sequences that delay a few messages until a later event, such as an election or a
// restart.
func heldBackMessages(rng Source) []sequence {
	until := []trigger{
		isElected, startsElection, memberStarts, learnsTerm, installsSnapshot, commitsConfig, syncsDisk,
		requestsReadIndex,
		rng.Pick("trigger", triggers...),
	}
	kind := rng.Pick("kind", messageTriggers...)

	s := sequence{repeats: 4, timeout: unit.Second}
	for range 1 + rng("messages", 3) {
		s.steps = append(s.steps, step{when: kind, skip: rng("skip", 4), do: holdMessage})
	}
	s.steps = append(s.steps, step{when: rng.Pick("until", until...), maxDelay: 10 * ms, do: releaseHeld})

	list := []sequence{s}
	if rng.CoinFlip("elections") {
		list = append(list, reaction(5, step{when: isElected, maxDelay: 100 * ms, do: forceTimeout(anyOther)}))
	}
	return list
}

// repliesAcrossRestart returns fault sequences that delay a reply until the requesting member has restarted and sent a
// new request.
func repliesAcrossRestart(rng Source) []sequence {
	type exchange struct{ request, reply trigger }
	read := exchange{requestsReadIndex, repliesToReadIndex}
	kind := rng.Pick("kind", read, read, read,
		exchange{sendsEntries, acceptsEntries},
		exchange{sendsSnapshot, acksSnapshot},
		exchange{requestsVote, grantsVote},
	)

	return []sequence{{repeats: 5, timeout: 700 * ms, steps: []step{
		{when: kind.reply, skip: rng("skip", 3), do: together(holdMessage, afterUpTo(10*ms, crash(peer, 5*ms)))},
		{when: memberStarts, member: peerMember},
		{when: receivesAppend, member: sameMember, maxDelay: 10 * ms, do: together(
			blockLink(leader, self, oneWay),
			writeAt(leader),
			afterUpTo(100*ms, readAt(self)),
			maybe(afterUpTo(100*ms, readAt(self))),
		)},
		{when: kind.request, member: sameMember, maxDelay: 10 * ms, do: together(healAll, releaseHeld)},
	}}}
}

// laggingMembers returns fault sequences that isolate or pause a member, possibly with unreplicated entries, until its
// log is far behind.
func laggingMembers(rng Source) []sequence {
	return []sequence{{repeats: 3, steps: []step{
		{when: isElected, maxDelay: 50 * ms, do: together(
			rng.Pick("partition",
				isolate(self),
				isolate(anyOther),
				pause(anyOther, longDelay),
				partition(self),
			),
			writeAt(self), writeAt(self), maybe(writeAt(self)), afterUpTo(longDelay, forceTimeout(other)),
		)},
		{
			when:     rng.Pick("then", savesSnapshot, appliesEntry, isElected),
			skip:     rng("skip", 30),
			maxDelay: 100 * ms,
			do: together(
				healAll, maybe(forceTimeout(first)), maybe(crash(first, 20*ms)),
			),
		},
	}}}
}

// overtakenAppends returns fault sequences that delay several AppendEntries to one follower and drop the later
// appends. The delayed messages are delivered when the leader falls back to sending that follower a snapshot.
func overtakenAppends(rng Source) []sequence {
	holdStep := step{when: sendsEntries, member: firstPair, do: holdMessage}
	dropStep := step{when: sendsEntries, member: firstPair, do: dropMessage}
	return []sequence{{repeats: 5, timeout: 700 * ms, steps: []step{
		{
			when:     rng.Pick("when", appliesEntry, completesRequest, savesSnapshot),
			skip:     rng("skip", 8),
			maxDelay: 50 * ms,
			do: together(
				writeAt(leader), writeAt(leader), repeated(writeAt(leader), 2*ms, 2*ms),
			),
		},
		{when: sendsEntries, do: together(holdMessage, bindFirst)},
		{
			when: receivesAcceptance, member: firstMember, skip: rng("acks", 6), whileWaiting: &holdStep,
			do: blockLink(self, peer, bothWays),
		},
		{when: sendsSnapshot, member: firstPair, whileWaiting: &dropStep, do: together(
			releaseHeld,
			maybe(afterUpTo(10*ms, slowDisk(self, longDelay))),
			after(50*ms, afterUpTo(50*ms, isolate(self))),
			after(110*ms, forceTimeout(peer)),
			afterUpTo(longDelay, healAll),
		)},
	}}}
}

// snapshotFaults returns fault sequences that inject faults while snapshots are saved, sent and installed.
func snapshotFaults(rng Source) []sequence {
	when := rng.Pick("when",
		savesSnapshot, sendsSnapshot, sendsSnapshot, receivesSnapshot, acksSnapshot, installsSnapshot,
	)
	injections := []injection{
		crash(self, 20*ms),
		crash(peer, 20*ms),
		delayMessage(longDelay),
		duplicateMessage(longDelay),
		isolate(self),
		forceTimeout(anyOther),
		slowDisk(self, longDelay),
		pause(peer, 100*ms),
		holdMessage,
		damageDisk(self, 20*ms), together(delayMessage(50*ms), duplicateMessage(longDelay)),
	}

	return append(laggingMembers(rng), sequence{repeats: 8, steps: []step{
		{
			when: when, skip: rng("skip", 4), maxDelay: rng.Pick("within", 0, 5*ms),
			do: rng.Pick("injection", injections...),
		},
		{
			when:     rng.Pick("then", receivesEntries, acceptsEntries, isElected, sendsEntries),
			maxDelay: 10 * ms,
			do: together(
				releaseHeld,
				maybe(rng.Pick("injection", injections...)),
			),
		},
	}})
}
