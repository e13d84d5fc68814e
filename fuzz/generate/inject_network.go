package generate

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// isolate partitions a member from all others.
func isolate(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		a.schedule(at, action.Partition{A: []action.Target{id}})
	})
}

// blockLinkRandomly blocks the link between two members, randomly in one direction or both.
func blockLinkRandomly(x, y memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if from, to := x.resolve(a, b), y.resolve(a, b); from != to && from != 0 && to != 0 {
			a.schedule(at, action.Partition{A: targets(from), B: targets(to), OneWay: a.rng.coinFlip("one way")})
		}
	}
}

// blockLink blocks the link between two members in both directions.
func blockLink(x, y memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if one, two := x.resolve(a, b), y.resolve(a, b); one != two && one != 0 && two != 0 {
			a.schedule(at, action.Partition{A: targets(one), B: targets(two)})
		}
	}
}

// blockOneWay blocks messages from one member to another, but not the reverse direction.
func blockOneWay(from, to memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if one, two := from.resolve(a, b), to.resolve(a, b); one != two && one != 0 && two != 0 {
			a.schedule(at, action.Partition{A: targets(one), B: targets(two), OneWay: true})
		}
	}
}

// partitionFromSome blocks the links between a member and a random set of others, in one direction or both.
func partitionFromSome(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		var some []action.Target
		for _, other := range a.membersExcept(raft.ID(id)) {
			if a.rng.coinFlip("blocked") {
				some = append(some, action.Target(other))
			}
		}
		if some != nil {
			a.schedule(at, action.Partition{A: []action.Target{id}, B: some, OneWay: a.rng.coinFlip("one way")})
		}
	})
}

// partition heals the network, and then separates the member and a random set of others from the rest.
func partition(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		side := []action.Target{id}
		for _, other := range a.membersExcept(raft.ID(id)) {
			if a.rng.oneInThree("side") {
				side = append(side, action.Target(other))
			}
		}
		a.schedule(at, action.Heal{})
		a.schedule(at, action.Partition{A: side})
	})
}

// partitionInHalves splits the cluster so that each side has half of the initial members. The member and peer
// of the first trigger are on one side, and x is on the other.
func partitionInHalves(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		one, two := b.first, x.resolve(a, b)
		if one == two || two == 0 {
			return
		}
		side, initialCount := targets(one), 1
		for _, other := range a.shuffled(a.membersExcept(one, two)) {
			joins := other == b.firstPeer || other > a.initialMembers && a.rng.coinFlip("side") ||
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

// partitionFromInitial blocks the links between a member and all initial members.
func partitionFromInitial(x memberSelector) injection { return blockLinksToInitial(x, false) }

// blockSendsToInitial drops a member's messages to the initial members, but lets it receive theirs.
func blockSendsToInitial(x memberSelector) injection { return blockLinksToInitial(x, true) }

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

func healAll(a *adversary, _ *bindings, at unit.Time) { a.schedule(at, action.Heal{}) }
