package generate

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// isolate returns an injection that partitions member x from all other members.
func isolate(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Partition{A: []action.Target{id}})
	})
}

// blockLinkRandomly returns an injection that blocks messages from member x to y and, with probability 1/2, from y to
// x.
func blockLinkRandomly(x, y memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if from, to := x.resolve(a, b), y.resolve(a, b); from != to && from != 0 && to != 0 {
			a.schedule(at, action.Partition{A: targets(from), B: targets(to), OneWay: a.rng.CoinFlip("one way")})
		}
	}
}

// blockLink returns an injection that blocks the link between members x and y in both directions.
func blockLink(x, y memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if one, two := x.resolve(a, b), y.resolve(a, b); one != two && one != 0 && two != 0 {
			a.schedule(at, action.Partition{A: targets(one), B: targets(two)})
		}
	}
}

// blockOneWay returns an injection that blocks the link between two members only in the direction from → to.
func blockOneWay(from, to memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if one, two := from.resolve(a, b), to.resolve(a, b); one != two && one != 0 && two != 0 {
			a.schedule(at, action.Partition{A: targets(one), B: targets(two), OneWay: true})
		}
	}
}

// partitionFromSome returns an injection that blocks the links from member x to a random subset of its peers, in one
// direction or both.
func partitionFromSome(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		var some []action.Target
		for _, other := range a.membersExcept(raft.ID(id)) {
			if a.rng.CoinFlip("blocked") {
				some = append(some, action.Target(other))
			}
		}
		if some != nil {
			a.schedule(at, action.Partition{A: []action.Target{id}, B: some, OneWay: a.rng.CoinFlip("one way")})
		}
	})
}

// partition returns an injection that replaces all partitions with a random two-way split, in which each other member
// is on the side of x with probability 1/3.
func partition(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		side := []action.Target{id}
		for _, other := range a.membersExcept(raft.ID(id)) {
			if a.rng.OneInThree("side") {
				side = append(side, action.Target(other))
			}
		}
		a.schedule(at, action.Heal{})
		a.schedule(at, action.Partition{A: side})
	})
}

// partitionInHalves returns an injection that splits the initial members evenly, so that two leaders can compete.
// Member x is on one side. The sender and recipient of the message that started the fault sequence are on the other.
func partitionInHalves(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		one, two := b.first, x.resolve(a, b)
		if one == two || two == 0 {
			return
		}
		side, initialCount := targets(one), 1
		for _, other := range a.shuffled(a.membersExcept(one, two)) {
			joins := other == b.firstPeer || other > a.initialMembers && a.rng.CoinFlip("side") ||
				other <= a.initialMembers && initialCount < int(a.initialMembers)/2
			if joins {
				side = append(side, action.Target(other))
			}
			if joins && other <= a.initialMembers {
				initialCount++
			}
		}
		a.schedule(at, action.Heal{})
		a.schedule(at, action.Partition{A: side})
	}
}

// partitionFromInitial returns an injection that partitions member x from the cluster's initial members, but not from
// members added later.
func partitionFromInitial(x memberSelector) injection { return blockLinksToInitial(x, false) }

// blockSendsToInitial returns an injection that blocks messages from member x to the cluster's initial members, in
// that direction only.
func blockSendsToInitial(x memberSelector) injection { return blockLinksToInitial(x, true) }

// blockLinksToInitial returns an injection that blocks messages from member x to the cluster's initial members and,
// unless oneWay is set, in the reverse direction.
func blockLinksToInitial(x memberSelector, oneWay bool) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		var old []action.Target
		for i := range a.w.Config().Members {
			if other := action.Target(i + 1); other != id {
				old = append(old, other)
			}
		}
		if old != nil {
			a.schedule(at, action.Partition{A: []action.Target{id}, B: old, OneWay: oneWay})
		}
	})
}

// healAll schedules the end of all network partitions.
func healAll(a *adversary, _ *bindings, at unit.Time) { a.schedule(at, action.Heal{}) }
