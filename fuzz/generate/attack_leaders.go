package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// splitVotes makes several members candidates in one term and delays their votes.
func splitVotes(draw Source) []sequence {
	list := []sequence{{repeats: 1 + draw("repeats", 6), steps: []step{
		{when: startsElection, within: 6 * ms, do: []injection{timeOut(anyOther), maybe(timeOut(anyOther)), maybe(cutBetween(self, anyOther))}},
	}}}
	late := []trigger{grantsVote, requestsVote, grantsVote, requestsVote, sendsEntries}[draw("late", 5)]
	return append(list, sequence{repeats: 10, steps: []step{
		{when: late, skip: draw("skip", 2), do: []injection{delay([]unit.Time{20 * ms, 60 * ms, longest}[draw("by", 3)])}},
	}})
}

// rivalCandidates makes two members candidates in one term and separates them. A voter learns
// of the next term, loses power before that is on its disk, and is then asked for the same vote
// again.
func rivalCandidates(draw Source) []sequence {
	next := together(later(40*ms, timeOut(other)), later(80*ms, timeOut(other)))
	if draw("same candidate", 4) > 0 {
		next = together(crash(self, 4*ms), after(30*ms, healForHeld(self)), after(31*ms, later(30*ms, timeOut(self))))
	}
	steps := []step{
		{when: startsElection, do: []injection{timeOut(other)}},
		{when: startsElection, member: otherMember, sameTerm: true},
	}
	for range 2 + draw("held", 4)/3 {
		steps = append(steps, step{when: requestsVote, member: sameMember, do: []injection{hold, later(20*ms, cutOff(self))}})
	}
	return single(sequence{repeats: 6, timeout: 150 * ms, steps: append(steps,
		step{when: isElected, member: firstMember, sameTerm: true, do: []injection{cutOff(self), next}},
		step{when: learnsTerm, member: heldRecipient, within: 300 * unit.Microsecond, do: []injection{crashMidWrite(self)}},
		step{when: starts, member: sameMember, do: []injection{releaseTo(self)}},
	)})
}

// forgottenPromises cuts the power of a member that has just promised something, and restarts
// it before the others notice.
func forgottenPromises(draw Source) []sequence {
	promises := []trigger{
		grantsVote, receivesVoteRequest, learnsTerm, acceptsEntries, receivesEntries, sendsEntries, writesDisk, isElected,
		startsElection, syncsDisk, answersRequest,
	}
	when := promises[draw("promise", len(promises))]
	list := single(sequence{repeats: 1 + draw("repeats", 4), steps: []step{
		{when: when, skip: draw("skip", 4), within: 2 * ms, do: []injection{crash(self, 10*ms)}},
	}})
	if draw.yes("slow") {
		list = append(list, sequence{repeats: 3, steps: []step{{when: when, do: []injection{slowDisk(self, 30*ms)}}}})
	}
	if draw.yes("race") {
		list = append(list, sequence{repeats: 3, steps: []step{{when: startsElection, within: 5 * ms, do: []injection{timeOut(other)}}}})
	}
	return list
}

// deposedLeaders isolates a leader while the others elect a new one, and then reconnects it.
func deposedLeaders(draw Source) []sequence {
	return single(sequence{repeats: 1 + draw("repeats", 3), steps: []step{
		{when: isElected, within: 60 * ms, do: []injection{
			[]injection{cutOff(self), partition(self), cutFromSome(self)}[draw("cut", 3)],
			writeAt(self), maybe(writeAt(self)), maybe(writeAt(self)), later(160*ms, timeOut(other)), later(160*ms, timeOut(other)),
		}},
		{when: isElected, member: otherMember, within: 40 * ms, do: []injection{
			maybe(writeAt(self)), maybe(readAt(first)), maybe(crash(self, 50*ms)), later(longest, healAll), maybe(later(longest, timeOut(first))),
		}},
	}})
}

// leaderChurn makes leaders fail soon after their election, when only some members have their
// entries, and brings back earlier leaders.
func leaderChurn(draw Source) []sequence {
	fall := []injection{
		together(healAll, cutOff(self)), together(restartAll, crashOnly(self)), partition(self), together(healAll, cutFromSome(self)), together(healAll, restartAll, cutOff(self)),
		crash(self, 20*ms), together(maybe(healAll), maybe(cutOff(self)), maybe(crash(self, 20*ms)), maybe(cutFromSome(self))),
	}[draw("fall", 7)]
	soon := []unit.Time{3 * ms, 12 * ms, 40 * ms}[draw("soon", 3)]
	next := []selector{previous, previous, anyOther, first}[draw("next", 4)]
	return single(sequence{repeats: 10, steps: []step{
		{when: []trigger{isElected, isElected, isElected, acceptsEntries}[draw("when", 4)], within: soon, do: []injection{
			fall, maybe(writeAt(self)), later(20*ms, timeOut(next)), later(40*ms, timeOut(next)), later(120*ms, timeOut(next)), maybe(later(200*ms, timeOut(anyOther))),
		}},
	}})
}

// alternatingLeaders makes two leaders take turns. Each fails with entries that no other member
// has. The first returns until another member has accepted its entries, and then the second one
// returns.
func alternatingLeaders(draw Source) []sequence {
	return single(sequence{repeats: 3, timeout: 700 * ms, steps: []step{
		{when: isElected, within: []unit.Time{0, ms}[draw("within", 2)], do: []injection{
			cutOff(self), maybe(writeAt(self)), later(40*ms, timeOut(other)), later(200*ms, timeOut(other)), later(400*ms, timeOut(other)),
		}},
		{when: isElected, member: otherMember, within: []unit.Time{0, ms}[draw("within", 2)], do: []injection{
			healAll, cutOff(self), crash(first, 5*ms), later(100*ms, timeOut(first)), later(200*ms, timeOut(first)), later(400*ms, timeOut(first)),
		}},
		{when: receivesAcceptance, member: firstMember, skip: draw("skip", 2), do: []injection{
			healAll, cutOff(self), later(100*ms, timeOut(previous)), later(200*ms, timeOut(previous)), later(400*ms, timeOut(previous)),
		}},
	}})
}

// diskFaults damages what a member has promised to keep, and restarts it.
func diskFaults(draw Source) []sequence {
	injections := []injection{failSync(self, 20*ms), loseSync(self, 20*ms), damageDisk(self, 20*ms), wipe(self), crash(self, 5*ms), together(failSync(self, 20*ms), later(20*ms, crash(self, 5*ms)))}
	return single(sequence{repeats: 1 + draw("repeats", 5), steps: []step{
		{when: []trigger{syncsDisk, writesDisk, acceptsEntries, grantsVote, isElected, savesSnapshot}[draw("when", 6)], skip: draw("skip", 20), within: 5 * ms, do: []injection{
			injections[draw("injection", len(injections))], maybe(later(50*ms, timeOut(self))), maybe(later(20*ms, cutOff(leader))), maybe(later(longest, healAll)),
		}},
	}})
}

// lostWrites makes one member lose the entries that it accepts while another member does not
// receive them. Then these two elect a leader.
func lostWrites(draw Source) []sequence {
	loss := []injection{failSync(self, 20*ms), loseSync(self, 20*ms)}[draw("injection", 2)]
	return single(sequence{repeats: 3, timeout: 300 * ms, steps: []step{
		{when: receivesEntries, skip: draw("skip", 8), do: []injection{loss, cutLink(peer, other)}},
		{when: acceptsEntries, member: sameMember, within: 10 * ms, do: []injection{
			after(10*ms, cutOff(peer)), after(15*ms, crash(self, 4*ms)), after(30*ms, later(30*ms, timeOut(self))), after(60*ms, later(longest, timeOut(self))),
			after(100*ms, later(longest, healAll)),
		}},
	}})
}
