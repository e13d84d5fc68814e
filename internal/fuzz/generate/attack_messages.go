package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// delayedMessages returns fault sequences that delay, duplicate or drop Raft messages of one or two random kinds.
func delayedMessages(rng Source) []sequence {
	by := []unit.Time{10 * ms, 50 * ms, longDelay}[rng("by", 3)]
	edit := []injection{
		delayMessage(by),
		duplicateMessage(by),
		together(duplicateMessage(by), delayMessage(by/2)),
		dropMessage,
	}[rng("edit", 4)]
	var list []sequence
	for range 1 + rng("kinds", 2) {
		list = append(list, sequence{repeats: 40, steps: []step{
			{when: messageTriggers[rng("kind", len(messageTriggers))], skip: rng("skip", 4), do: []injection{edit}},
		}})
	}
	return list
}

// heldBackMessages returns fault sequences that delay a few messages until a later event, such as an election or a
// restart.
func heldBackMessages(rng Source) []sequence {
	until := []trigger{
		isElected, startsElection, memberStarts, learnsTerm, installsSnapshot, commitsConfig, syncsDisk,
		requestsReadIndex,
		triggers[rng("trigger", len(triggers))],
	}
	kind := messageTriggers[rng("kind", len(messageTriggers))]
	s := sequence{repeats: 4, timeout: unit.Second}
	for range 1 + rng("messages", 3) {
		s.steps = append(s.steps, step{when: kind, skip: rng("skip", 4), do: []injection{holdMessage}})
	}
	s.steps = append(s.steps, step{when: until[rng("until", len(until))], maxDelay: 10 * ms, do: []injection{
		releaseHeld,
	}})
	list := oneSequence(s)
	if rng.CoinFlip("elections") {
		list = append(list, sequence{repeats: 5, steps: []step{{when: isElected, maxDelay: 100 * ms, do: []injection{
			forceTimeout(anyOther),
		}}}})
	}
	return list
}

// repliesAcrossRestart returns fault sequences that delay a reply until the requesting member has restarted and sent a
// new request.
func repliesAcrossRestart(rng Source) []sequence {
	kind := rng("kind", 6)
	reply := []trigger{
		repliesToReadIndex, repliesToReadIndex, repliesToReadIndex, acceptsEntries, acksSnapshot,
		grantsVote,
	}[kind]
	again := []trigger{
		requestsReadIndex, requestsReadIndex, requestsReadIndex, sendsEntries, sendsSnapshot, requestsVote,
	}[kind]
	return oneSequence(sequence{repeats: 5, timeout: 700 * ms, steps: []step{
		{when: reply, skip: rng("skip", 3), do: []injection{holdMessage, afterUpTo(10*ms, crash(peer, 5*ms))}},
		{when: memberStarts, member: peerMember},
		{when: receivesAppend, member: sameMember, maxDelay: 10 * ms, do: []injection{
			blockOneWay(leader, self),
			writeAt(leader),
			afterUpTo(100*ms, readAt(self)),
			maybe(afterUpTo(100*ms, readAt(self))),
		}},
		{when: again, member: sameMember, maxDelay: 10 * ms, do: []injection{healAll, releaseHeld}},
	}})
}

// laggingMembers returns fault sequences that isolate or pause a member, possibly with unreplicated entries, until its
// log is far behind.
func laggingMembers(rng Source) []sequence {
	return oneSequence(sequence{repeats: 3, steps: []step{
		{when: isElected, maxDelay: 50 * ms, do: []injection{
			[]injection{
				isolate(self),
				isolate(anyOther),
				pause(anyOther, longDelay),
				partition(self),
			}[rng("partition", 4)],
			writeAt(self), writeAt(self), maybe(writeAt(self)), afterUpTo(longDelay, forceTimeout(other)),
		}},
		{
			when:     []trigger{savesSnapshot, appliesEntry, isElected}[rng("then", 3)],
			skip:     rng("skip", 30),
			maxDelay: 100 * ms,
			do: []injection{
				healAll, maybe(forceTimeout(first)), maybe(crash(first, 20*ms)),
			},
		},
	}})
}

// overtakenAppends returns fault sequences that delay several AppendEntries to one follower and drop the later
// appends. The delayed messages are delivered when the leader falls back to sending that follower a snapshot.
func overtakenAppends(rng Source) []sequence {
	holdStep := step{when: sendsEntries, member: firstPair, do: []injection{holdMessage}}
	dropStep := step{when: sendsEntries, member: firstPair, do: []injection{dropMessage}}
	return oneSequence(sequence{repeats: 5, timeout: 700 * ms, steps: []step{
		{
			when:     []trigger{appliesEntry, completesRequest, savesSnapshot}[rng("when", 3)],
			skip:     rng("skip", 8),
			maxDelay: 50 * ms,
			do: []injection{
				writeAt(leader), writeAt(leader), afterUpTo(2*ms, writeAt(leader)), afterUpTo(2*ms, writeAt(leader)),
			},
		},
		{when: sendsEntries, do: []injection{holdMessage, bindFirst}},
		{when: receivesAcceptance, member: firstMember, skip: rng("acks", 6), whileWaiting: &holdStep, do: []injection{
			blockLink(self, peer),
		}},
		{when: sendsSnapshot, member: firstPair, whileWaiting: &dropStep, do: []injection{
			releaseHeld,
			maybe(afterUpTo(10*ms, slowDisk(self, longDelay))),
			after(50*ms, afterUpTo(50*ms, isolate(self))),
			after(110*ms, forceTimeout(peer)),
			afterUpTo(longDelay, healAll),
		}},
	}})
}

// snapshotFaults returns fault sequences that inject faults while snapshots are saved, sent and installed.
func snapshotFaults(rng Source) []sequence {
	when := []trigger{
		savesSnapshot, sendsSnapshot, sendsSnapshot, receivesSnapshot, acksSnapshot, installsSnapshot,
	}[rng("when", 6)]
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
		{when: when, skip: rng("skip", 4), maxDelay: []unit.Time{0, 5 * ms}[rng("within", 2)], do: []injection{
			injections[rng("injection", len(injections))],
		}},
		{
			when:     []trigger{receivesEntries, acceptsEntries, isElected, sendsEntries}[rng("then", 4)],
			maxDelay: 10 * ms,
			do: []injection{
				releaseHeld,
				maybe(injections[rng("injection", len(injections))]),
			},
		},
	}})
}
