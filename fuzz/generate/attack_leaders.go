package generate

import (
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// splitVotes returns fault sequences that make several members candidates in the same term and delay their messages.
func splitVotes(rng Source) []sequence {
	list := []sequence{reaction(1+rng("repeats", 6), step{when: startsElection, maxDelay: 6 * ms, do: together(
		forceTimeout(anyOther),
		maybe(forceTimeout(anyOther)),
		maybe(blockLink(self, anyOther, oneOrBothWays)),
	)})}

	late := rng.Pick("late", grantsVote, requestsVote, grantsVote, requestsVote, sendsEntries)
	return append(list, reaction(10, step{
		when: late, skip: rng("skip", 2), do: delayMessage(rng.Pick("by", 20*ms, 60*ms, longDelay)),
	}))
}

// rivalCandidates returns fault sequences that provoke a double vote. Two members campaign in the same term. A voter
// loses power while persisting the next term, restarts, and then receives the loser's delayed vote request.
func rivalCandidates(rng Source) []sequence {
	next := repeated(forceTimeout(other), 40*ms, 80*ms)
	if rng("same candidate", 4) > 0 {
		next = together(
			crash(self, 4*ms),
			after(30*ms, healForHeld(self)),
			after(31*ms, afterUpTo(30*ms, forceTimeout(self))))
	}

	steps := []step{
		{when: startsElection, do: forceTimeout(other)},
		{when: startsElection, member: otherMember, sameTerm: true},
	}

	// Hold some of the rival's vote requests.
	for range rng.Pick("held", 2, 2, 2, 3) {
		steps = append(steps, step{when: requestsVote, member: sameMember, do: together(
			holdMessage,
			afterUpTo(20*ms, isolate(self)),
		)})
	}

	return []sequence{{repeats: 6, timeout: 150 * ms, steps: append(steps,
		step{when: isElected, member: firstMember, sameTerm: true, do: together(isolate(self), next)},
		step{when: learnsTerm, member: heldRecipient, maxDelay: 300 * unit.Microsecond, do: crashMidWrite(self)},
		step{when: memberStarts, member: sameMember, do: releaseTo(self)},
	)}}
}

// crashesAfterAck returns fault sequences that crash a member just after an event such as granting a vote or
// acknowledging entries, and restart it before its peers notice.
func crashesAfterAck(rng Source) []sequence {
	acks := []trigger{
		grantsVote, receivesVoteRequest, learnsTerm, acceptsEntries, receivesEntries, sendsEntries,
		writesDisk, isElected, startsElection, syncsDisk, completesRequest,
	}
	when := rng.Pick("ack", acks...)
	list := []sequence{reaction(1+rng("repeats", 4), step{
		when: when, skip: rng("skip", 4), maxDelay: 2 * ms, do: crash(self, 10*ms),
	})}

	if rng.CoinFlip("slow") {
		list = append(list, reaction(3, step{when: when, do: slowDisk(self, 30*ms)}))
	}
	if rng.CoinFlip("race") {
		list = append(list, reaction(3, step{when: startsElection, maxDelay: 5 * ms, do: forceTimeout(other)}))
	}
	return list
}

// deposedLeaders returns fault sequences that isolate a leader until its successor is elected, and then heal the
// network.
func deposedLeaders(rng Source) []sequence {
	return []sequence{{repeats: 1 + rng("repeats", 3), steps: []step{
		{when: isElected, maxDelay: 60 * ms, do: together(
			rng.Pick("partition", isolate(self), partition(self), partitionFromSome(self)),
			writeAt(self),
			maybe(writeAt(self)),
			maybe(writeAt(self)),
			repeated(forceTimeout(other), 160*ms, 160*ms),
		)},
		{when: isElected, member: otherMember, maxDelay: 40 * ms, do: together(
			maybe(writeAt(self)),
			maybe(readAt(first)),
			maybe(crash(self, 50*ms)),
			afterUpTo(longDelay, healAll),
			maybe(afterUpTo(longDelay, forceTimeout(first))),
		)},
	}}}
}

// leaderChurn returns fault sequences that depose each leader soon after its election, while its entries are only
// partly replicated, and make earlier leaders campaign again.
func leaderChurn(rng Source) []sequence {
	depose := rng.Pick("depose",
		together(healAll, isolate(self)),
		together(restartAll, crashOnly(self)),
		partition(self),
		together(healAll, partitionFromSome(self)),
		together(healAll, restartAll, isolate(self)),
		crash(self, 20*ms),
		together(maybe(healAll), maybe(isolate(self)), maybe(crash(self, 20*ms)), maybe(partitionFromSome(self))),
	)
	soon := rng.Pick("soon", 3*ms, 12*ms, 40*ms)
	next := rng.Pick("next", previous, previous, anyOther, first)

	return []sequence{reaction(10, step{
		when:     rng.Pick("when", isElected, isElected, isElected, acceptsEntries),
		maxDelay: soon,
		do: together(
			depose,
			maybe(writeAt(self)),
			repeated(forceTimeout(next), 20*ms, 40*ms, 120*ms),
			maybe(afterUpTo(200*ms, forceTimeout(anyOther))),
		),
	})}
}

// alternatingLeaders returns fault sequences modeled on Figure 8 of the Raft paper. Leaders A and B are each isolated
// with unreplicated entries. A is reelected and leads until a follower accepts its entries, and then B campaigns
// again.
func alternatingLeaders(rng Source) []sequence {
	return []sequence{{repeats: 3, timeout: 700 * ms, steps: []step{
		{when: isElected, maxDelay: rng.Pick("within", 0, ms), do: together(
			isolate(self),
			maybe(writeAt(self)),
			repeated(forceTimeout(other), 40*ms, 200*ms, 400*ms),
		)},
		{when: isElected, member: otherMember, maxDelay: rng.Pick("within", 0, ms), do: together(
			healAll,
			isolate(self),
			crash(first, 5*ms),
			repeated(forceTimeout(first), 100*ms, 200*ms, 400*ms),
		)},
		{when: receivesAcceptance, member: firstMember, skip: rng("skip", 2), do: together(
			healAll,
			isolate(self),
			repeated(forceTimeout(previous), 100*ms, 200*ms, 400*ms),
		)},
	}}}
}

// diskFaults returns fault sequences that damage or lose a member's persisted state, and restart the member.
func diskFaults(rng Source) []sequence {
	injections := []injection{
		failSync(self, 20*ms),
		loseSync(self, 20*ms),
		damageDisk(self, 20*ms),
		wipe(self),
		crash(self, 5*ms),
		together(failSync(self, 20*ms), afterUpTo(20*ms, crash(self, 5*ms))),
	}
	return []sequence{reaction(1+rng("repeats", 5), step{
		when: rng.Pick("when",
			syncsDisk, writesDisk, acceptsEntries, grantsVote, isElected, savesSnapshot,
		),
		skip:     rng("skip", 20),
		maxDelay: 5 * ms,
		do: together(
			rng.Pick("injection", injections...),
			maybe(afterUpTo(50*ms, forceTimeout(self))),
			maybe(afterUpTo(20*ms, isolate(leader))),
			maybe(afterUpTo(longDelay, healAll)),
		),
	})}
}

// lostWrites returns fault sequences in which one follower's disk loses entries that a second follower never receives.
// The leader is then isolated, so that these two followers hold an election.
func lostWrites(rng Source) []sequence {
	loss := rng.Pick("injection", failSync(self, 20*ms), loseSync(self, 20*ms))
	return []sequence{{repeats: 3, timeout: 300 * ms, steps: []step{
		{when: receivesEntries, skip: rng("skip", 8), do: together(loss, blockLink(peer, other, bothWays))},
		{when: acceptsEntries, member: sameMember, maxDelay: 10 * ms, do: together(
			after(10*ms, isolate(peer)),
			after(15*ms, crash(self, 4*ms)),
			after(30*ms, afterUpTo(30*ms, forceTimeout(self))),
			after(60*ms, afterUpTo(longDelay, forceTimeout(self))),
			after(100*ms, afterUpTo(longDelay, healAll)),
		)},
	}}}
}
