package generate

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// addMembers adds a member, or two of them one after the other.
func addMembers(a *adversary, _ *bindings, at unit.Time) {
	for range 1 + a.rng("two", 2) {
		if a.newest+1 >= action.MaxIDs {
			return
		}
		a.newest++
		a.schedule(at, action.Reconfigure{Add: targets(a.newest)})
	}
}

// addTwoMembers adds two members in one change.
func addTwoMembers(a *adversary, _ *bindings, at unit.Time) {
	if a.newest+2 < action.MaxIDs {
		a.newest += 2
		a.schedule(at, action.Reconfigure{Add: []action.Target{action.Target(a.newest - 1), action.Target(a.newest)}})
	}
}

// addUnreachable adds a member that is initially isolated, so that the others know of it before it has
// received anything.
func addUnreachable(a *adversary, _ *bindings, at unit.Time) {
	if a.newest+1 >= action.MaxIDs {
		return
	}
	a.newest++
	added := targets(a.newest)
	a.schedule(at, action.Reconfigure{Add: added})
	a.schedule(at+1, action.Partition{A: added})
	a.schedule(at+a.w.Config().Timing.Heartbeat+a.randomDuration(200*ms), action.Heal{A: added})
}

// removeMember removes a member, provided that leader stickiness is enabled.
func removeMember(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		if a.canRemove {
			a.schedule(at, action.Reconfigure{Remove: []action.Target{id}})
		}
	})
}

// removeWithNewest removes the selected member and the newest one. If the newest is not a voter yet, this aborts the
// change that added it.
func removeWithNewest(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		if newest := action.Target(a.newest); a.canRemove && newest != id {
			a.schedule(at, action.Reconfigure{Remove: []action.Target{id, newest}})
		}
	})
}

// replaceMember replaces a member by a new one.
func replaceMember(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		if a.canRemove && a.newest+1 < action.MaxIDs {
			a.newest++
			a.schedule(at, action.Reconfigure{Add: targets(a.newest), Remove: []action.Target{id}})
		}
	})
}
