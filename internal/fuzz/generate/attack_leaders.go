package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// splitVotes returns fault sequences that make several members candidates in the same term and delay their messages.
func splitVotes(rng Source) []sequence {
	list := []sequence{{repeats: 1 + rng("repeats", 6), steps: []step{
		{when: startsElection, maxDelay: 6 * ms, do: []injection{
			forceTimeout(anyOther),
			maybe(forceTimeout(anyOther)),
			maybe(blockLinkRandomly(self, anyOther)),
		}},
	}}}
	late := []trigger{grantsVote, requestsVote, grantsVote, requestsVote, sendsEntries}[rng("late", 5)]
	return append(list, sequence{repeats: 10, steps: []step{
		{when: late, skip: rng("skip", 2), do: []injection{
			delayMessage([]unit.Time{20 * ms, 60 * ms, longDelay}[rng("by", 3)]),
		}},
	}})
}

// rivalCandidates returns fault sequences that provoke a double vote. Two members campaign in the same term. A voter
// loses power while persisting the next term, restarts, and then receives the loser's delayed vote request.
func rivalCandidates(rng Source) []sequence {
	next := together(afterUpTo(40*ms, forceTimeout(other)), afterUpTo(80*ms, forceTimeout(other)))
	if rng("same candidate", 4) > 0 {
		next = together(
			crash(self, 4*ms),
			after(30*ms, healForHeld(self)),
			after(31*ms, afterUpTo(30*ms, forceTimeout(self))))
	}
	steps := []step{
		{when: startsElection, do: []injection{forceTimeout(other)}},
		{when: startsElection, member: otherMember, sameTerm: true},
	}
	for range 2 + rng("held", 4)/3 {
		steps = append(steps, step{when: requestsVote, member: sameMember, do: []injection{
			holdMessage,
			afterUpTo(20*ms, isolate(self)),
		}})
	}
	return oneSequence(sequence{repeats: 6, timeout: 150 * ms, steps: append(steps,
		step{when: isElected, member: firstMember, sameTerm: true, do: []injection{isolate(self), next}},
		step{when: learnsTerm, member: heldRecipient, maxDelay: 300 * unit.Microsecond, do: []injection{
			crashMidWrite(self),
		}},
		step{when: memberStarts, member: sameMember, do: []injection{releaseTo(self)}},
	)})
}

// crashesAfterAck returns fault sequences that crash a member just after an event such as granting a vote or
// acknowledging entries, and restart it before its peers notice.
func crashesAfterAck(rng Source) []sequence {
	acks := []trigger{
		grantsVote, receivesVoteRequest, learnsTerm, acceptsEntries, receivesEntries, sendsEntries,
		writesDisk, isElected, startsElection, syncsDisk, completesRequest,
	}
	when := acks[rng("ack", len(acks))]
	list := oneSequence(sequence{repeats: 1 + rng("repeats", 4), steps: []step{
		{when: when, skip: rng("skip", 4), maxDelay: 2 * ms, do: []injection{crash(self, 10*ms)}},
	}})
	if rng.CoinFlip("slow") {
		list = append(list, sequence{repeats: 3, steps: []step{{when: when, do: []injection{slowDisk(self, 30*ms)}}}})
	}
	if rng.CoinFlip("race") {
		list = append(list, sequence{repeats: 3, steps: []step{{when: startsElection, maxDelay: 5 * ms, do: []injection{
			forceTimeout(other),
		}}}})
	}
	return list
}

// deposedLeaders returns fault sequences that isolate a leader until its successor is elected, and then heal the
// network.
func deposedLeaders(rng Source) []sequence {
	return oneSequence(sequence{repeats: 1 + rng("repeats", 3), steps: []step{
		{when: isElected, maxDelay: 60 * ms, do: []injection{
			[]injection{isolate(self), partition(self), partitionFromSome(self)}[rng("partition", 3)],
			writeAt(self),
			maybe(writeAt(self)),
			maybe(writeAt(self)),
			afterUpTo(160*ms, forceTimeout(other)),
			afterUpTo(160*ms, forceTimeout(other)),
		}},
		{when: isElected, member: otherMember, maxDelay: 40 * ms, do: []injection{
			maybe(writeAt(self)),
			maybe(readAt(first)),
			maybe(crash(self, 50*ms)),
			afterUpTo(longDelay, healAll),
			maybe(afterUpTo(longDelay, forceTimeout(first))),
		}},
	}})
}

// leaderChurn returns fault sequences that depose each leader soon after its election, while its entries are only
// partly replicated, and make earlier leaders campaign again.
func leaderChurn(rng Source) []sequence {
	depose := []injection{
		together(healAll, isolate(self)),
		together(restartAll, crashOnly(self)),
		partition(self),
		together(healAll, partitionFromSome(self)),
		together(healAll, restartAll, isolate(self)),
		crash(self, 20*ms),
		together(maybe(healAll), maybe(isolate(self)), maybe(crash(self, 20*ms)), maybe(partitionFromSome(self))),
	}[rng("depose", 7)]
	soon := []unit.Time{3 * ms, 12 * ms, 40 * ms}[rng("soon", 3)]
	next := []memberSelector{previous, previous, anyOther, first}[rng("next", 4)]
	return oneSequence(sequence{repeats: 10, steps: []step{
		{
			when:     []trigger{isElected, isElected, isElected, acceptsEntries}[rng("when", 4)],
			maxDelay: soon,
			do: []injection{
				depose,
				maybe(writeAt(self)),
				afterUpTo(20*ms, forceTimeout(next)),
				afterUpTo(40*ms, forceTimeout(next)),
				afterUpTo(120*ms, forceTimeout(next)),
				maybe(afterUpTo(200*ms, forceTimeout(anyOther))),
			},
		},
	}})
}

// alternatingLeaders returns fault sequences modeled on Figure 8 of the Raft paper. Leaders A and B are each isolated
// with unreplicated entries. A is reelected and leads until a follower accepts its entries, and then B campaigns
// again.
func alternatingLeaders(rng Source) []sequence {
	return oneSequence(sequence{repeats: 3, timeout: 700 * ms, steps: []step{
		{when: isElected, maxDelay: []unit.Time{0, ms}[rng("within", 2)], do: []injection{
			isolate(self),
			maybe(writeAt(self)),
			afterUpTo(40*ms, forceTimeout(other)),
			afterUpTo(200*ms, forceTimeout(other)),
			afterUpTo(400*ms, forceTimeout(other)),
		}},
		{when: isElected, member: otherMember, maxDelay: []unit.Time{0, ms}[rng("within", 2)], do: []injection{
			healAll,
			isolate(self),
			crash(first, 5*ms),
			afterUpTo(100*ms, forceTimeout(first)),
			afterUpTo(200*ms, forceTimeout(first)),
			afterUpTo(400*ms, forceTimeout(first)),
		}},
		{when: receivesAcceptance, member: firstMember, skip: rng("skip", 2), do: []injection{
			healAll,
			isolate(self),
			afterUpTo(100*ms, forceTimeout(previous)),
			afterUpTo(200*ms, forceTimeout(previous)),
			afterUpTo(400*ms, forceTimeout(previous)),
		}},
	}})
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
	return oneSequence(sequence{repeats: 1 + rng("repeats", 5), steps: []step{
		{
			when: []trigger{
				syncsDisk, writesDisk, acceptsEntries, grantsVote, isElected, savesSnapshot,
			}[rng("when", 6)],
			skip:     rng("skip", 20),
			maxDelay: 5 * ms,
			do: []injection{
				injections[rng("injection", len(injections))],
				maybe(afterUpTo(50*ms, forceTimeout(self))),
				maybe(afterUpTo(20*ms, isolate(leader))),
				maybe(afterUpTo(longDelay, healAll)),
			},
		},
	}})
}

// lostWrites returns fault sequences in which one follower's disk loses entries that a second follower never receives.
// The leader is then isolated, so that these two followers hold an election.
func lostWrites(rng Source) []sequence {
	loss := []injection{failSync(self, 20*ms), loseSync(self, 20*ms)}[rng("injection", 2)]
	return oneSequence(sequence{repeats: 3, timeout: 300 * ms, steps: []step{
		{when: receivesEntries, skip: rng("skip", 8), do: []injection{loss, blockLink(peer, other)}},
		{when: acceptsEntries, member: sameMember, maxDelay: 10 * ms, do: []injection{
			after(10*ms, isolate(peer)),
			after(15*ms, crash(self, 4*ms)),
			after(30*ms, afterUpTo(30*ms, forceTimeout(self))),
			after(60*ms, afterUpTo(longDelay, forceTimeout(self))),
			after(100*ms, afterUpTo(longDelay, healAll)),
		}},
	}})
}
