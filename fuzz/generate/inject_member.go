package generate

import "github.com/castaway-kv/castaway/raftsim"

// add adds a member, or two of them one after the other.
func add(a *adversary, _ *bindings, at raftsim.Time) {
	for range 1 + a.draw("two", 2) {
		if a.newest+1 >= raftsim.MaxIDs {
			return
		}
		a.newest++
		a.plan(at, raftsim.Reconfigure{Add: []raftsim.Target{raftsim.Target(a.newest)}})
	}
}

// addTwo adds two members in one change.
func addTwo(a *adversary, _ *bindings, at raftsim.Time) {
	if a.newest+2 < raftsim.MaxIDs {
		a.newest += 2
		a.plan(at, raftsim.Reconfigure{Add: []raftsim.Target{raftsim.Target(a.newest - 1), raftsim.Target(a.newest)}})
	}
}

// addUnreachable adds a member that is cut off at first, so that the others know of it before it
// has received anything.
func addUnreachable(a *adversary, _ *bindings, at raftsim.Time) {
	if a.newest+1 >= raftsim.MaxIDs {
		return
	}
	a.newest++
	far := []raftsim.Target{raftsim.Target(a.newest)}
	a.plan(at, raftsim.Reconfigure{Add: far})
	a.plan(at+1, raftsim.Cut{A: far})
	a.plan(at+a.w.Config().Timing.Heartbeat+a.duration(200*ms), raftsim.Heal{A: far})
}

// remove removes a member if the rules allow that.
func remove(x selector) injection {
	return on(x, func(a *adversary, id raftsim.Target, at raftsim.Time) {
		if a.canRemove {
			a.plan(at, raftsim.Reconfigure{Remove: []raftsim.Target{id}})
		}
	})
}

// dismiss removes the newest member together with another one. If the newest has no vote yet, that
// gives up the change that added it.
func dismiss(x selector) injection {
	return on(x, func(a *adversary, id raftsim.Target, at raftsim.Time) {
		if newest := raftsim.Target(a.newest); a.canRemove && newest != id {
			a.plan(at, raftsim.Reconfigure{Remove: []raftsim.Target{id, newest}})
		}
	})
}

// replace replaces a member by a new one.
func replace(x selector) injection {
	return on(x, func(a *adversary, id raftsim.Target, at raftsim.Time) {
		if a.canRemove && a.newest+1 < raftsim.MaxIDs {
			a.newest++
			a.plan(at, raftsim.Reconfigure{Add: []raftsim.Target{raftsim.Target(a.newest)}, Remove: []raftsim.Target{id}})
		}
	})
}
