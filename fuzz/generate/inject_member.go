package generate

import "github.com/castaway-kv/castaway/raftsim/action"

// addMembers schedules one or two membership changes, each of which adds one member.
func addMembers(in injector) {
	for range 1 + in.rng("two", 2) {
		if in.newest+1 >= action.MaxIDs {
			return
		}
		in.newest++
		in.schedule(action.Reconfigure{Add: targets(in.newest)})
	}
}

// addTwoMembers schedules a single membership change that adds two members.
func addTwoMembers(in injector) {
	if in.newest+2 < action.MaxIDs {
		in.newest += 2
		in.schedule(action.Reconfigure{Add: []action.Target{action.Target(in.newest - 1), action.Target(in.newest)}})
	}
}

// addUnreachable schedules the addition of a member that is briefly isolated, so that it is in the configuration
// before it has received any message.
func addUnreachable(in injector) {
	if in.newest+1 >= action.MaxIDs {
		return
	}
	in.newest++
	added := targets(in.newest)
	in.schedule(action.Reconfigure{Add: added})
	// The partition follows a nanosecond later, so that it comes after the addition.
	in.after(1).schedule(action.Partition{A: added})
	in.after(in.w.Config().Timing.Heartbeat + in.randomDuration(200*ms)).schedule(action.Heal{A: added})
}

// removeMember returns an injection that removes member x from the cluster. The injection does nothing without leader
// stickiness, because x could then disrupt the cluster with elections forever (Raft paper, §6).
func removeMember(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		if in.canRemove {
			in.schedule(action.Reconfigure{Remove: targets(id)})
		}
	})
}

// removeWithNewest returns an injection that removes both member x and the most recently added member. If the added
// member is not a voter yet, this aborts its addition.
func removeWithNewest(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		if newest := action.Target(in.newest); in.canRemove && newest != id {
			in.schedule(action.Reconfigure{Remove: []action.Target{id, newest}})
		}
	})
}

// replaceMember returns an injection that removes member x and adds a new member, in a single membership change.
func replaceMember(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		if in.canRemove && in.newest+1 < action.MaxIDs {
			in.newest++
			in.schedule(action.Reconfigure{Add: targets(in.newest), Remove: targets(id)})
		}
	})
}
