package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// execSettle ends all injected faults, and starts checking that the cluster recovers within a.Within.
func (w *World) execSettle(a action.Settle) (skipReason trace.Cause) {
	w.traceAction(a)
	w.settle.action = a
	w.endFaults()
	w.settle.startAfterFault(w, false)
	return trace.NoCause
}

// execEndFaults ends all injected faults. Unlike execSettle, it does not check that the cluster recovers.
func (w *World) execEndFaults(a action.EndFaults) (skipReason trace.Cause) {
	w.traceAction(a)
	w.endFaults()
	return trace.NoCause
}

// endFaults heals the network, repairs and restarts members, resumes clients, and disarms pending When actions.
func (w *World) endFaults() {
	w.network.EndFaults(w.now)
	w.discardQueuedData()
	for i := range w.hosts {
		if h := &w.hosts[i]; !h.absent {
			w.endMemberFaults(h)
		}
	}

	for i := range w.clients {
		w.endPause(&w.clients[i])
		w.clients[i].responseFault = pendingResponseFault{}
	}
	for i := range w.triggers {
		w.triggers[i].disarmed, w.triggers[i].canceled = true, true // one that has just fired must not run either
	}
}

// endMemberFaults repairs member h's disk and clock, and resumes or restarts h. If h can never start again, a new
// member replaces it.
func (w *World) endMemberFaults(h *host) {
	h.mustRun, h.hasClockFault = true, false
	w.repairDisk(h)
	h.clock.Repair(w.now)
	switch {
	case h.paused:
		w.resumeMember(h)
	case h.replica == nil && h.fatalErr == nil && !w.isAbandoned(h):
		w.startMember(h)
	default:
		w.armMemberTimer(h)
	}
	w.replaceIfDead(h)
}

// replaceIfDead queues a membership change that replaces h, if h can never start again. It is called repeatedly,
// because an earlier change may still add a dead member to the configuration.
func (w *World) replaceIfDead(h *host) {
	needsReplacement := h.fatalErr != nil && !w.operator.hasPendingRemoval(h.id) && w.safety.Config().IsMember(h.id)
	if needsReplacement && len(w.hosts) < action.MaxIDs {
		w.execReconfigure(action.Reconfigure{
			Add: []action.Target{action.Target(len(w.hosts) + 1)}, Remove: []action.Target{action.Target(h.id)},
		})
	}
}
