package generate

// randomMembershipChange returns a randomly chosen injection that adds, removes or replaces members.
func randomMembershipChange(rng Source) injection {
	return rng.Pick("change",
		addMembers,
		addTwoMembers,
		addTwoMembers,
		removeMember(self),
		removeMember(anyOther),
		removeMember(previous),
		replaceMember(anyOther),
		removeMember(first),
	)
}

// partitionedChanges returns fault sequences that partition the cluster in the middle of a membership change.
func partitionedChanges(rng Source) []sequence {
	when := rng.Pick("when", sendsConfig, sendsConfig, receivesConfig, commitsConfig)
	split := rng.Pick("partition", partition(self), partitionFromSome(self), isolate(self), partition(peer))
	return []sequence{
		reaction(2, step{when: isElected, maxDelay: 50 * ms, do: randomMembershipChange(rng)}),
		{repeats: 2, steps: []step{
			{when: when, skip: rng("skip", 4), maxDelay: 4 * ms, do: together(
				split,
				afterUpTo(30*ms, forceTimeout(other)),
				maybe(afterUpTo(30*ms, forceTimeout(other))),
			)},
			{when: isElected, member: otherMember, maxDelay: 5 * ms, do: together(
				maybe(partitionFromSome(self)),
				maybe(randomMembershipChange(rng)),
				maybe(crash(previous, 20*ms)),
			)},
			{
				when:     rng.Pick("then", commitsConfig, appliesEntry, acceptsEntries, receivesConfig),
				maxDelay: 100 * ms,
				do: together(
					rng.Pick("heal",
						healAll,
						partition(first),
						together(healAll, isolate(self)),
						together(healAll, blockLink(self, first, oneOrBothWays)),
					),
					afterUpTo(20*ms, forceTimeout(first)),
					maybe(afterUpTo(50*ms, forceTimeout(first))),
					maybe(crash(first, 10*ms)),
				),
			},
		}},
	}
}

// conflictingChanges returns fault sequences that aim at two disjoint quorums. Leader A starts a membership change
// that few members receive, leader B starts a different change, and A then campaigns among the members that B can't
// reach.
func conflictingChanges(rng Source) []sequence {
	change := rng.Pick("change",
		addUnreachable,
		addUnreachable,
		addUnreachable,
		addTwoMembers,
		addMembers,
		removeMember(initialMember),
	)
	return []sequence{
		reaction(0, step{when: isElected, maxDelay: 50 * ms, do: change}),
		{repeats: rng("repeats", 2), timeout: 700 * ms, steps: []step{
			partialChangeStep(rng),
			{when: isElected, member: otherMember, do: together(
				removeWithNewest(first),
				afterUpTo(150*ms, partitionInHalves(self)),
				campaignAgain,
			)},
		}},
	}
}

// revertedChanges returns fault sequences in which leader A saves a snapshot during a membership change that few
// members receive. A then follows a new leader B, and is partitioned from B while B makes a different change.
func revertedChanges(rng Source) []sequence {
	begins := partialChangeStep(rng)
	begins.do = together(partitionFromInitial(self, oneWay), slowSnapshots(self, 1))
	return []sequence{
		reaction(0, step{when: isElected, maxDelay: 50 * ms, do: together(
			addUnreachable,
			slowSnapshots(self, 1000),
			repeated(writeAt(self), longDelay, longDelay, longDelay, longDelay),
		)}),
		{timeout: 700 * ms, steps: []step{
			begins,
			{when: savesSnapshot, member: sameMember, do: electInitialMember},
			{when: isElected, member: otherMember, do: together(
				removeWithNewest(first),
				healAll,
				blockLink(self, firstPeer, bothWays),
			)},
			{when: sendsConfig, member: sameMember, do: together(
				partitionInHalves(self),
				crash(first, 5*ms),
				campaignAgain,
			)},
		}},
	}
}

// campaignAgain makes a deposed leader, the member of the sequence's first step, run for election again.
var campaignAgain = together(maybe(crash(first, 5*ms)), repeated(forceTimeout(first), 100*ms, 300*ms, 600*ms, 900*ms))

// electInitialMember makes some of the initial members run for election.
var electInitialMember = repeated(forceTimeout(initialMember), 20*ms, 100*ms, 300*ms)

// partialChangeStep returns a step that partitions a leader as it sends a membership change, so that few members
// (usually only the new members) receive the change, and then forces an election.
func partialChangeStep(rng Source) step {
	if rng("otherwise", 4) < 3 {
		return step{when: sendsNewVoter, do: together(partitionFromInitial(self, bothWays), electInitialMember)}
	}
	return step{when: sendsConfig, skip: rng("skip", 15), maxDelay: 2 * ms, do: together(
		rng.Pick("partition", isolate(self), partitionFromInitial(self, bothWays), partition(self)),
		electInitialMember,
	)}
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
	return []sequence{reaction(3, step{
		when:     rng.Pick("when", isElected, commitsConfig, appliesEntry),
		skip:     rng("skip", 10),
		maxDelay: longDelay,
		do: together(
			rng.Pick("change", list...),
			maybe(afterUpTo(20*ms, partitionFromSome(leader))),
			afterUpTo(longDelay, healAll),
		),
	})}
}

// unreplicatedChanges returns fault sequences that crash a leader whose latest membership change no other member has
// received.
func unreplicatedChanges(rng Source) []sequence {
	return []sequence{
		reaction(3, step{
			when:     rng.Pick("when", isElected, commitsConfig),
			maxDelay: 100 * ms,
			do: rng.Pick("change",
				addMembers,
				addMembers,
				addTwoMembers,
				removeMember(anyOther),
				replaceMember(anyOther),
			),
		}),
		reaction(2, step{when: sendsConfig, skip: rng("skip", 8), maxDelay: ms, do: together(
			isolate(self),
			afterUpTo(30*ms, crash(self, 20*ms)),
			afterUpTo(100*ms, healAll),
			maybe(afterUpTo(100*ms, forceTimeout(self))),
		)}),
	}
}
