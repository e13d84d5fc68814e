package generate

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// add adds a member, or two of them one after the other.
func add(a *adversary, _ *bindings, at unit.Time) {
	for range 1 + a.draw("two", 2) {
		if a.newest+1 >= action.MaxIDs {
			return
		}
		a.newest++
		a.plan(at, action.Reconfigure{Add: []action.Target{action.Target(a.newest)}})
	}
}

// addTwo adds two members in one change.
func addTwo(a *adversary, _ *bindings, at unit.Time) {
	if a.newest+2 < action.MaxIDs {
		a.newest += 2
		a.plan(at, action.Reconfigure{Add: []action.Target{action.Target(a.newest - 1), action.Target(a.newest)}})
	}
}

// addUnreachable adds a member that is cut off at first, so that the others know of it before it
// has received anything.
func addUnreachable(a *adversary, _ *bindings, at unit.Time) {
	if a.newest+1 >= action.MaxIDs {
		return
	}
	a.newest++
	far := []action.Target{action.Target(a.newest)}
	a.plan(at, action.Reconfigure{Add: far})
	a.plan(at+1, action.Partition{A: far})
	a.plan(at+a.w.Config().Timing.Heartbeat+a.duration(200*ms), action.Heal{A: far})
}

// remove removes a member if the rules allow that.
func remove(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		if a.canRemove {
			a.plan(at, action.Reconfigure{Remove: []action.Target{id}})
		}
	})
}

// dismiss removes the newest member together with another one. If the newest has no vote yet, that
// gives up the change that added it.
func dismiss(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		if newest := action.Target(a.newest); a.canRemove && newest != id {
			a.plan(at, action.Reconfigure{Remove: []action.Target{id, newest}})
		}
	})
}

// replace replaces a member by a new one.
func replace(x selector) injection {
	return on(x, func(a *adversary, id action.Target, at unit.Time) {
		if a.canRemove && a.newest+1 < action.MaxIDs {
			a.newest++
			a.plan(at, action.Reconfigure{Add: []action.Target{action.Target(a.newest)}, Remove: []action.Target{id}})
		}
	})
}
