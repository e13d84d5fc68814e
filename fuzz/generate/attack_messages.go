package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// delayedMessages delays, duplicates or drops messages of one or two kinds.
func delayedMessages(draw Source) []sequence {
	by := []unit.Time{10 * ms, 50 * ms, longest}[draw("by", 3)]
	fate := []injection{delay(by), duplicate(by), together(duplicate(by), delay(by/2)), drop}[draw("fate", 4)]
	var list []sequence
	for range 1 + draw("kinds", 2) {
		list = append(list, sequence{repeats: 40, steps: []step{
			{when: messageTriggers[draw("kind", len(messageTriggers))], skip: draw("skip", 4), do: []injection{fate}},
		}})
	}
	return list
}

// blockedMessages holds messages back until some other event happens.
func blockedMessages(draw Source) []sequence {
	until := []trigger{
		isElected, startsElection, starts, learnsTerm, installsSnapshot, commitsConfig, syncsDisk, requestsReadIndex,
		triggers[draw("trigger", len(triggers))],
	}
	kind := messageTriggers[draw("kind", len(messageTriggers))]
	s := sequence{repeats: 4, timeout: unit.Second}
	for range 1 + draw("messages", 3) {
		s.steps = append(s.steps, step{when: kind, skip: draw("skip", 4), do: []injection{hold}})
	}
	s.steps = append(s.steps, step{when: until[draw("until", len(until))], within: 10 * ms, do: []injection{release}})
	list := single(s)
	if draw.yes("elections") {
		list = append(list, sequence{repeats: 5, steps: []step{{when: isElected, within: 100 * ms, do: []injection{timeOut(anyOther)}}}})
	}
	return list
}

// repliesAcrossRestart delivers a reply after the member that asked has restarted and asked
// again.
func repliesAcrossRestart(draw Source) []sequence {
	kind := draw("kind", 6)
	answer := []trigger{answersReadIndex, answersReadIndex, answersReadIndex, acceptsEntries, acksSnapshot, grantsVote}[kind]
	again := []trigger{requestsReadIndex, requestsReadIndex, requestsReadIndex, sendsEntries, sendsSnapshot, requestsVote}[kind]
	return single(sequence{repeats: 5, timeout: 700 * ms, steps: []step{
		{when: answer, skip: draw("skip", 3), do: []injection{hold, later(10*ms, crash(peer, 5*ms))}},
		{when: starts, member: peerMember},
		{when: receivesAppend, member: sameMember, within: 10 * ms, do: []injection{
			cutOneWay(leader, self), writeAt(leader), later(100*ms, readAt(self)), maybe(later(100*ms, readAt(self))),
		}},
		{when: again, member: sameMember, within: 10 * ms, do: []injection{healAll, release}},
	}})
}

// laggingMembers isolates a member that has entries nobody else has, until the others are far
// ahead.
func laggingMembers(draw Source) []sequence {
	return single(sequence{repeats: 3, steps: []step{
		{when: isElected, within: 50 * ms, do: []injection{
			[]injection{cutOff(self), cutOff(anyOther), pause(anyOther, longest), partition(self)}[draw("cut", 4)],
			writeAt(self), writeAt(self), maybe(writeAt(self)), later(longest, timeOut(other)),
		}},
		{when: []trigger{savesSnapshot, appliesEntry, isElected}[draw("then", 3)], skip: draw("skip", 30), within: 100 * ms, do: []injection{
			healAll, maybe(timeOut(first)), maybe(crash(first, 20*ms)),
		}},
	}})
}

// overtakenAppends holds back several AppendEntries to one member until another member has
// answered, and drops the following ones. The leader therefore sends a snapshot, which the held
// messages follow.
func overtakenAppends(draw Source) []sequence {
	keeps := step{when: sendsEntries, member: firstPair, do: []injection{hold}}
	loses := step{when: sendsEntries, member: firstPair, do: []injection{drop}}
	return single(sequence{repeats: 5, timeout: 700 * ms, steps: []step{
		{when: []trigger{appliesEntry, answersRequest, savesSnapshot}[draw("when", 3)], skip: draw("skip", 8), within: 50 * ms, do: []injection{
			writeAt(leader), writeAt(leader), later(2*ms, writeAt(leader)), later(2*ms, writeAt(leader)),
		}},
		{when: sendsEntries, do: []injection{hold, bindFirst}},
		{when: receivesAcceptance, member: firstMember, skip: draw("answers", 6), meanwhile: &keeps, do: []injection{cutLink(self, peer)}},
		{when: sendsSnapshot, member: firstPair, meanwhile: &loses, do: []injection{
			release, maybe(later(10*ms, slowDisk(self, longest))), after(50*ms, later(50*ms, cutOff(self))), after(110*ms, timeOut(peer)), later(longest, healAll),
		}},
	}})
}

// snapshotFaults injects faults while snapshots are saved, sent and installed.
func snapshotFaults(draw Source) []sequence {
	when := []trigger{savesSnapshot, sendsSnapshot, sendsSnapshot, receivesSnapshot, acksSnapshot, installsSnapshot}[draw("when", 6)]
	injections := []injection{
		crash(self, 20*ms), crash(peer, 20*ms), delay(longest), duplicate(longest), cutOff(self), timeOut(anyOther), slowDisk(self, longest), pause(peer, 100*ms), hold,
		damageDisk(self, 20*ms), together(delay(50*ms), duplicate(longest)),
	}
	return append(laggingMembers(draw), sequence{repeats: 8, steps: []step{
		{when: when, skip: draw("skip", 4), within: []unit.Time{0, 5 * ms}[draw("within", 2)], do: []injection{injections[draw("injection", len(injections))]}},
		{when: []trigger{receivesEntries, acceptsEntries, isElected, sendsEntries}[draw("then", 4)], within: 10 * ms, do: []injection{release, maybe(injections[draw("injection", len(injections))])}},
	}})
}
