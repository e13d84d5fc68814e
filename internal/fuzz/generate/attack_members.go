package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// randomMembershipChange returns a randomly chosen injection that adds, removes or replaces members.
func randomMembershipChange(rng Source) injection {
	return []injection{
		addMembers,
		addTwoMembers,
		addTwoMembers,
		removeMember(self),
		removeMember(anyOther),
		removeMember(previous),
		replaceMember(anyOther),
		removeMember(first),
	}[rng("change", 8)]
}

// partitionedChanges returns fault sequences that partition the cluster in the middle of a membership change.
func partitionedChanges(rng Source) []sequence {
	when := []trigger{sendsConfig, sendsConfig, receivesConfig, commitsConfig}[rng("when", 4)]
	split := []injection{partition(self), partitionFromSome(self), isolate(self), partition(peer)}[rng("partition", 4)]
	return []sequence{
		{repeats: 2, steps: []step{{when: isElected, maxDelay: 50 * ms, do: []injection{randomMembershipChange(rng)}}}},
		{repeats: 2, steps: []step{
			{when: when, skip: rng("skip", 4), maxDelay: 4 * ms, do: []injection{
				split,
				afterUpTo(30*ms, forceTimeout(other)),
				maybe(afterUpTo(30*ms, forceTimeout(other))),
			}},
			{when: isElected, member: otherMember, maxDelay: 5 * ms, do: []injection{
				maybe(partitionFromSome(self)),
				maybe(randomMembershipChange(rng)),
				maybe(crash(previous, 20*ms)),
			}},
			{
				when:     []trigger{commitsConfig, appliesEntry, acceptsEntries, receivesConfig}[rng("then", 4)],
				maxDelay: 100 * ms,
				do: []injection{
					[]injection{
						healAll,
						partition(first),
						together(healAll, isolate(self)),
						together(healAll, blockLinkRandomly(self, first)),
					}[rng("heal", 4)],
					afterUpTo(20*ms, forceTimeout(first)),
					maybe(afterUpTo(50*ms, forceTimeout(first))),
					maybe(crash(first, 10*ms)),
				},
			},
		}},
	}
}

// conflictingChanges returns fault sequences that aim at two disjoint quorums. Leader A starts a membership change
// that few members receive, leader B starts a different change, and A then campaigns among the members that B can't
// reach.
func conflictingChanges(rng Source) []sequence {
	change := []injection{
		addUnreachable,
		addUnreachable,
		addUnreachable,
		addTwoMembers,
		addMembers,
		removeMember(initialMember),
	}[rng("change", 6)]
	return []sequence{
		{steps: []step{{when: isElected, maxDelay: 50 * ms, do: []injection{change}}}},
		{repeats: rng("repeats", 2), timeout: 700 * ms, steps: []step{
			partialChangeStep(rng),
			{when: isElected, member: otherMember, do: []injection{
				removeWithNewest(first),
				afterUpTo(150*ms, partitionInHalves(self)),
				campaignAgain,
			}},
		}},
	}
}

// revertedChanges returns fault sequences in which leader A saves a snapshot during a membership change that few
// members receive. A then follows a new leader B, and is partitioned from B while B makes a different change.
func revertedChanges(rng Source) []sequence {
	begins := partialChangeStep(rng)
	others := begins.do[1:]
	begins.do = []injection{blockSendsToInitial(self)}
	return []sequence{
		{steps: []step{{when: isElected, maxDelay: 50 * ms, do: []injection{
			addUnreachable,
			slowDisk(self, longDelay),
			afterUpTo(longDelay, writeAt(self)),
			afterUpTo(longDelay, writeAt(self)),
			afterUpTo(longDelay, writeAt(self)),
			afterUpTo(longDelay, writeAt(self)),
		}}}},
		{timeout: 700 * ms, steps: []step{
			begins,
			{when: savesSnapshot, member: sameMember, do: others},
			{when: isElected, member: otherMember, do: []injection{
				removeWithNewest(first),
				healAll,
				blockLink(self, firstPeer),
			}},
			{when: sendsConfig, member: sameMember, do: []injection{
				partitionInHalves(self),
				crash(first, 5*ms),
				campaignAgain,
			}},
		}},
	}
}

// campaignAgain schedules four election timeouts, within 900 ms, at member b.first. Fault sequences use it to make a
// deposed leader run for election again.
func campaignAgain(a *adversary, b *bindings, at unit.Time) {
	do := together(
		maybe(crash(first, 5*ms)),
		afterUpTo(100*ms, forceTimeout(first)),
		afterUpTo(300*ms, forceTimeout(first)),
		afterUpTo(600*ms, forceTimeout(first)),
		afterUpTo(900*ms, forceTimeout(first)),
	)
	do(a, b, at)
}

// partialChangeStep returns a step that partitions a leader as it sends a membership change, so that few members
// (usually only the new members) receive the change, and then forces an election.
func partialChangeStep(rng Source) step {
	m := step{when: sendsNewVoter, do: []injection{
		partitionFromInitial(self),
		afterUpTo(20*ms, forceTimeout(initialMember)),
		afterUpTo(100*ms, forceTimeout(initialMember)),
		afterUpTo(300*ms, forceTimeout(initialMember)),
	}}
	if rng("otherwise", 4) == 3 {
		m.when, m.skip, m.maxDelay = sendsConfig, rng("skip", 15), 2*ms
		m.do[0] = []injection{isolate(self), partitionFromInitial(self), partition(self)}[rng("partition", 3)]
	}
	return m
}

// lateChanges returns fault sequences that change the membership repeatedly, so that a change may still be in progress
// when fault injection stops and the cluster must recover.
func lateChanges(rng Source) []sequence {
	list := []injection{
		removeMember(leader),
		removeMember(leader),
		removeMember(anyOther),
		replaceMember(leader),
		replaceMember(anyOther),
		addMembers,
		addTwoMembers,
	}
	return oneSequence(sequence{repeats: 3, steps: []step{
		{
			when:     []trigger{isElected, commitsConfig, appliesEntry}[rng("when", 3)],
			skip:     rng("skip", 10),
			maxDelay: longDelay,
			do: []injection{
				list[rng("change", len(list))],
				maybe(afterUpTo(20*ms, partitionFromSome(leader))),
				afterUpTo(longDelay, healAll),
			},
		},
	}})
}

// unreplicatedChanges returns fault sequences that crash a leader whose latest membership change no other member has
// received.
func unreplicatedChanges(rng Source) []sequence {
	return []sequence{
		{repeats: 3, steps: []step{{
			when:     []trigger{isElected, commitsConfig}[rng("when", 2)],
			maxDelay: 100 * ms,
			do: []injection{
				[]injection{
					addMembers,
					addMembers,
					addTwoMembers,
					removeMember(anyOther),
					replaceMember(anyOther),
				}[rng("change", 5)],
			},
		}}},
		{repeats: 2, steps: []step{{when: sendsConfig, skip: rng("skip", 8), maxDelay: ms, do: []injection{
			isolate(self),
			afterUpTo(30*ms, crash(self, 20*ms)),
			afterUpTo(100*ms, healAll),
			maybe(afterUpTo(100*ms, forceTimeout(self))),
		}}}},
	}
}
