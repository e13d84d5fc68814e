package generate

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// cutOff isolates a member.
func cutOff(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		a.plan(at, action.Partition{A: []action.Target{id}})
	})
}

// cutBetween cuts the link between two members, in one direction or both.
func cutBetween(x, y selector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if from, to := x.resolve(a, b), y.resolve(a, b); from != to && from != 0 && to != 0 {
			a.plan(at, action.Partition{A: []action.Target{action.Target(from)}, B: []action.Target{action.Target(to)}, OneWay: a.draw.yes("one way")})
		}
	}
}

// cutLink cuts the link between two members in both directions.
func cutLink(x, y selector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if one, two := x.resolve(a, b), y.resolve(a, b); one != two && one != 0 && two != 0 {
			a.plan(at, action.Partition{A: []action.Target{action.Target(one)}, B: []action.Target{action.Target(two)}})
		}
	}
}

// cutOneWay cuts the link from one member to another in that direction only.
func cutOneWay(from, to selector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		if one, two := from.resolve(a, b), to.resolve(a, b); one != two && one != 0 && two != 0 {
			a.plan(at, action.Partition{A: []action.Target{action.Target(one)}, B: []action.Target{action.Target(two)}, OneWay: true})
		}
	}
}

// cutFromSome cuts the links between a member and a random set of others, in one direction or
// both.
func cutFromSome(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		var some []action.Target
		for _, other := range a.others(raft.ID(id)) {
			if a.draw.yes("cut") {
				some = append(some, action.Target(other))
			}
		}
		if some != nil {
			a.plan(at, action.Partition{A: []action.Target{id}, B: some, OneWay: a.draw.yes("one way")})
		}
	})
}

// partition splits the cluster into two sides, with the member and some others on one side.
// Earlier cuts are repaired.
func partition(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		side := []action.Target{id}
		for _, other := range a.others(raft.ID(id)) {
			if a.draw.oneInThree("side") {
				side = append(side, action.Target(other))
			}
		}
		a.plan(at, action.Heal{})
		a.plan(at, action.Partition{A: side})
	})
}

// partitionInHalves splits the cluster into two sides with half of the founders each. The first
// two members of the sequence are on one side, and x is on the other.
func partitionInHalves(x selector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		one, two := b.first, x.resolve(a, b)
		if one == two || two == 0 {
			return
		}
		side, founders := []action.Target{action.Target(one)}, 1
		for _, other := range a.shuffled(a.others(one, two)) {
			joins := other == b.firstPeer || other > a.founders && a.draw.yes("side") || other <= a.founders && founders < int(a.founders)/2
			if joins {
				side = append(side, action.Target(other))
			}
			if joins && other <= a.founders {
				founders++
			}
		}
		a.plan(at, action.Heal{})
		a.plan(at, action.Partition{A: side})
	}
}

// cutFromFounders cuts the links between a member and all founders.
func cutFromFounders(x selector) injection { return isolateFromFounders(x, false) }

// muteToFounders lets a member receive messages from the founders, but not send any to them.
func muteToFounders(x selector) injection { return isolateFromFounders(x, true) }

func isolateFromFounders(x selector, oneWay bool) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		var old []action.Target
		for i := range a.w.Config().Members {
			if other := action.Target(i + 1); other != id {
				old = append(old, other)
			}
		}
		if old != nil {
			a.plan(at, action.Partition{A: []action.Target{id}, B: old, OneWay: oneWay})
		}
	})
}

func healAll(a *adversary, _ *bindings, at unit.Time) { a.plan(at, action.Heal{}) }
