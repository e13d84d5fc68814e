package generate

import "github.com/castaway-kv/castaway/raftsim/unit"

// randomChange draws a membership change.
func randomChange(draw Source) injection {
	return []injection{add, addTwo, addTwo, remove(self), remove(anyOther), remove(previous), replace(anyOther), remove(first)}[draw("change", 8)]
}

// partitionedChanges changes the members while the cluster is partitioned.
func partitionedChanges(draw Source) []sequence {
	when := []trigger{sendsConfig, sendsConfig, receivesConfig, commitsConfig}[draw("when", 4)]
	cut := []injection{partition(self), cutFromSome(self), cutOff(self), partition(peer)}[draw("cut", 4)]
	return []sequence{
		{repeats: 2, steps: []step{{when: isElected, within: 50 * ms, do: []injection{randomChange(draw)}}}},
		{repeats: 2, steps: []step{
			{when: when, skip: draw("skip", 4), within: 4 * ms, do: []injection{cut, later(30*ms, timeOut(other)), maybe(later(30*ms, timeOut(other)))}},
			{when: isElected, member: otherMember, within: 5 * ms, do: []injection{maybe(cutFromSome(self)), maybe(randomChange(draw)), maybe(crash(previous, 20*ms))}},
			{when: []trigger{commitsConfig, appliesEntry, acceptsEntries, receivesConfig}[draw("then", 4)], within: 100 * ms, do: []injection{
				[]injection{healAll, partition(first), together(healAll, cutOff(self)), together(healAll, cutBetween(self, first))}[draw("heal", 4)],
				later(20*ms, timeOut(first)), maybe(later(50*ms, timeOut(first))), maybe(crash(first, 10*ms)),
			}},
		}},
	}
}

// conflictingChanges makes a leader begin a membership change that few members receive. Another
// leader makes a different change, and then the first one returns with the members that the
// second has not reached.
func conflictingChanges(draw Source) []sequence {
	change := []injection{addUnreachable, addUnreachable, addUnreachable, addTwo, add, remove(founder)}[draw("change", 6)]
	return []sequence{
		{steps: []step{{when: isElected, within: 50 * ms, do: []injection{change}}}},
		{repeats: draw("repeats", 2), timeout: 700 * ms, steps: []step{
			startsChange(draw),
			{when: isElected, member: otherMember, do: []injection{dismiss(first), later(150*ms, partitionInHalves(self)), campaignAgain}},
		}},
	}
}

// revertedChanges makes a leader begin a membership change that few members receive, and save a
// snapshot during it. That leader then follows the next one, before the two are separated and
// the members are changed in a different way.
func revertedChanges(draw Source) []sequence {
	begins := startsChange(draw)
	others := begins.do[1:]
	begins.do = []injection{muteToFounders(self)}
	return []sequence{
		{steps: []step{{when: isElected, within: 50 * ms, do: []injection{
			addUnreachable, slowDisk(self, longest), later(longest, writeAt(self)), later(longest, writeAt(self)), later(longest, writeAt(self)), later(longest, writeAt(self)),
		}}}},
		{timeout: 700 * ms, steps: []step{
			begins,
			{when: savesSnapshot, member: sameMember, do: others},
			{when: isElected, member: otherMember, do: []injection{dismiss(first), healAll, cutLink(self, firstPeer)}},
			{when: sendsConfig, member: sameMember, do: []injection{partitionInHalves(self), crash(first, 5*ms), campaignAgain}},
		}},
	}
}

// campaignAgain makes the leader that began the change a candidate several times.
func campaignAgain(a *adversary, b *bindings, at unit.Time) {
	do := together(maybe(crash(first, 5*ms)), later(100*ms, timeOut(first)), later(300*ms, timeOut(first)), later(600*ms, timeOut(first)), later(900*ms, timeOut(first)))
	do(a, b, at)
}

// startsChange returns the step in which a leader sends a membership change that only new
// members receive.
func startsChange(draw Source) step {
	m := step{when: sendsNewVoter, do: []injection{
		cutFromFounders(self), later(20*ms, timeOut(founder)), later(100*ms, timeOut(founder)), later(300*ms, timeOut(founder)),
	}}
	if draw("otherwise", 4) == 3 {
		m.when, m.skip, m.within = sendsConfig, draw("skip", 15), 2*ms
		m.do[0] = []injection{cutOff(self), cutFromFounders(self), partition(self)}[draw("cut", 3)]
	}
	return m
}

// lateChanges keeps changing the members until all faults end.
func lateChanges(draw Source) []sequence {
	list := []injection{remove(leader), remove(leader), remove(anyOther), replace(leader), replace(anyOther), add, addTwo}
	return single(sequence{repeats: 3, steps: []step{
		{when: []trigger{isElected, commitsConfig, appliesEntry}[draw("when", 3)], skip: draw("skip", 10), within: longest, do: []injection{
			list[draw("change", len(list))], maybe(later(20*ms, cutFromSome(leader))), later(longest, healAll),
		}},
	}})
}

// unsharedChanges makes leaders fail with a membership change that no other member has
// received.
func unsharedChanges(draw Source) []sequence {
	return []sequence{
		{repeats: 3, steps: []step{{when: []trigger{isElected, commitsConfig}[draw("when", 2)], within: 100 * ms, do: []injection{
			[]injection{add, add, addTwo, remove(anyOther), replace(anyOther)}[draw("change", 5)],
		}}}},
		{repeats: 2, steps: []step{{when: sendsConfig, skip: draw("skip", 8), within: ms, do: []injection{
			cutOff(self), later(30*ms, crash(self, 20*ms)), later(100*ms, healAll), maybe(later(100*ms, timeOut(self))),
		}}}},
	}
}
