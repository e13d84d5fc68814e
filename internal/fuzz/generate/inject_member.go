package generate

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// addMembers schedules one or two membership changes, each of which adds one member.
func addMembers(a *adversary, _ *bindings, at unit.Time) {
	for range 1 + a.rng("two", 2) {
		if a.newest+1 >= action.MaxIDs {
			return
		}
		a.newest++
		a.schedule(at, action.Reconfigure{Add: targets(a.newest)})
	}
}

// addTwoMembers schedules a single membership change that adds two members.
func addTwoMembers(a *adversary, _ *bindings, at unit.Time) {
	if a.newest+2 < action.MaxIDs {
		a.newest += 2
		a.schedule(at, action.Reconfigure{Add: []action.Target{action.Target(a.newest - 1), action.Target(a.newest)}})
	}
}

// addUnreachable schedules the addition of a member that is briefly isolated, so that it is in the configuration
// before it has received any message.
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

// removeMember returns an injection that removes member x from the cluster. The injection does nothing without leader
// stickiness, because x could then disrupt the cluster with elections forever (Raft paper, §6).
func removeMember(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		if a.canRemove {
			a.schedule(at, action.Reconfigure{Remove: []action.Target{id}})
		}
	})
}

// removeWithNewest returns an injection that removes both member x and the most recently added member. If the added
// member is not a voter yet, this aborts its addition.
func removeWithNewest(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		if newest := action.Target(a.newest); a.canRemove && newest != id {
			a.schedule(at, action.Reconfigure{Remove: []action.Target{id, newest}})
		}
	})
}

// replaceMember returns an injection that removes member x and adds a new member, in a single membership change.
func replaceMember(x memberSelector) injection {
	return onMember(x, func(a *adversary, id action.Target, at unit.Time) {
		if a.canRemove && a.newest+1 < action.MaxIDs {
			a.newest++
			a.schedule(at, action.Reconfigure{Add: targets(a.newest), Remove: []action.Target{id}})
		}
	})
}
