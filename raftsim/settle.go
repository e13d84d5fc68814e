package raftsim

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// execSettle ends all injected faults, and starts checking that the cluster recovers within a.Within.
func (w *World) execSettle(a action.Settle) (skipReason trace.Cause) {
	w.traceAction(a)
	w.settleDeadline = w.now + a.Within
	w.draining = true
	w.quorumDeadline = min(w.settleDeadline, w.now+quorumTimeout)
	w.endFaults()
	w.queue.add(w.now+settleCheckInterval, scheduledEvent{kind: doSettleCheck})
	return trace.NoCause
}

// endFaults heals the network, repairs and restarts members, resumes clients, and disarms pending When actions.
func (w *World) endFaults() {
	w.network.EndFaults()
	for i := range w.hosts {
		if h := &w.hosts[i]; !h.absent {
			w.endMemberFaults(h)
		}
	}

	w.resumeAllClients()
	for i := range w.clients {
		w.clients[i].responseFault = pendingResponseFault{}
	}
	for i := range w.triggers {
		w.triggers[i].disarmed, w.triggers[i].canceled = true, true // one that has just fired must not run either
	}
}

// execEndFaults ends all injected faults. Unlike execSettle, it does not check that the cluster recovers.
func (w *World) execEndFaults(a action.EndFaults) (skipReason trace.Cause) {
	w.traceAction(a)
	w.endFaults()
	return trace.NoCause
}

// settleCheckInterval is how often action.Settle checks whether the cluster has recovered from its faults.
const settleCheckInterval = 50 * unit.Millisecond

// quorumTimeout is how long action.Settle waits for recovery if no quorum of voters still has all its acknowledged
// data. Such a cluster may rightly stay leaderless, so waiting longer would prove nothing.
const quorumTimeout = 5 * unit.Second

// endMemberFaults repairs member h's disk and clock, and resumes or restarts h. If h can never start again, a new
// member replaces it.
func (w *World) endMemberFaults(h *host) {
	h.crashedOnRequest = false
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

// checkSettled polls whether the cluster has recovered after action.Settle. Missing the deadline violates Liveness.
func (w *World) checkSettled() {
	for i := range w.hosts {
		w.replaceIfDead(&w.hosts[i])
	}
	w.proposeNoOp()

	missing := w.whyNotSettled()
	switch {
	case w.violation != nil: // there is nothing left to check
	case missing == "":
		w.emit(trace.Event{Kind: trace.Settled, Member: w.Leader(), N: uint64(w.now)})
		w.settleDeadline = 0
	case w.now >= w.quorumDeadline && !w.hasIntactQuorum():
		// Too many members have lost data to elect a leader safely, which is not a violation.
		w.emit(trace.Event{Kind: trace.QuorumLost})
		w.settleDeadline = 0
	case w.now >= w.settleDeadline:
		state := "all faults have ended"
		if slices.ContainsFunc(w.hosts, func(h host) bool { return h.crashedOnRequest }) {
			state = "a majority is up"
		}
		w.violate("Liveness", w.committedMembers(), "%s, but %s", state, missing)
	default:
		w.queue.add(min(w.now+settleCheckInterval, w.settleDeadline), scheduledEvent{kind: doSettleCheck})
	}
}

// proposeNoOp proposes an entry if the leader has none in its term. Without raft.Options.NoOp, it could otherwise
// never commit earlier entries; in a real cluster, a client would send a request sooner or later. Lease 0 never
// exists, so revoking it changes nothing.
func (w *World) proposeNoOp() {
	if h := w.resolveTarget(action.Leader); h != nil && h.isResponsive() && h.core().Last().Term < h.term {
		// No operator request has the bare operatorTicket, so the reply is ignored.
		w.stepMember(h, replica.Request{Ticket: operatorTicket, Request: kv.LeaseRevokeRequest{}})
	}
}

// hasIntactQuorum reports whether enough voters have all the data that they ever acknowledged. Otherwise the cluster
// may have to stay without a leader: after a detected loss, it gives up availability to preserve safety.
func (w *World) hasIntactQuorum() bool {
	var intact []raft.ID
	for i := range w.hosts {
		h := &w.hosts[i]
		// Lost is zero unless the member knows that it is missing entries.
		if h.replica != nil && !w.isAbandoned(h) && h.replica.Node().State().Lost == (raft.Position{}) {
			intact = append(intact, h.id)
		}
	}

	// Members can disagree on the configuration. Each one that is in use needs a quorum.
	for i := range w.hosts {
		h := &w.hosts[i]
		if n := h.core(); n != nil && !h.isRemoved() && !w.isAbandoned(h) && !safety.IsQuorum(intact, n.Members()) {
			return false
		}
	}

	return w.Leader() != 0 || slices.ContainsFunc(intact, func(id raft.ID) bool { return w.canWinElection(id, intact) })
}

// canWinElection reports whether member id can be elected by intactMembers, which are up and have lost no data. A
// majority of them is not always enough: during a membership change, only a learner may have the newest entries, and
// learners never campaign (etcd#10998). Removed members do campaign (thesis §4.2.2).
func (w *World) canWinElection(id raft.ID, intactMembers []raft.ID) bool {
	n := w.host(id).replica.Node()
	var votes []raft.ID
	for _, other := range intactMembers {
		if raft.UpToDate(n.Last(), w.host(other).replica.Node().Last()) {
			votes = append(votes, other)
		}
	}
	return !slices.Contains(n.Members().Learners, id) && safety.IsQuorum(votes, n.Members())
}

// whyNotSettled describes why the cluster has not fully recovered, such as a lagging member, or returns "" if it has.
// As a side effect, it reports a violation if the members' copies of Config.Machine differ.
func (w *World) whyNotSettled() string {
	leader := w.Leader()
	switch {
	case leader == 0:
		return "there is no leader"
	// A removed leader must step down, but only after it has committed an entry of its own term.
	case !w.safety.Config().IsVoter(leader) && w.safety.CommitTerm() >= w.host(leader).term:
		return raft.Name(leader) + " leads and is no voter any more"
	case len(w.operator.changes) > 0:
		return "a membership change is not complete"
	case w.safety.IsReconfiguring():
		return "the configuration is still changing"
	}

	for i := range w.clients {
		c := &w.config.Clients[i]
		if w.clients[i].op >= 0 {
			return fmt.Sprintf("client %s has no response, and its timeout of %v has not passed", c.Name, c.Timeout)
		}
	}
	if pending := w.responses.pending; len(pending) > 0 {
		return w.formatPending(pending[0])
	}

	last := w.host(leader).replica.Node().Last()
	for _, id := range w.committedMembers() {
		if h := w.host(id); h.crashedOnRequest && h.replica == nil {
			continue
		}
		if text := w.describeLag(w.host(id), last); text != "" {
			return text
		}
		if m, want := w.Replica(id).Machine(), w.Replica(leader).Machine(); !w.hasSettledState(m, want) {
			w.checkUserState(id, leader)
			return fmt.Sprintf("%s has a different state than %s", raft.Name(id), raft.Name(leader))
		}
	}
	return ""
}

// describeLag describes how member h lags behind the leader, whose log ends at leaderLast. It returns "" if h is
// caught up.
func (w *World) describeLag(h *host, leaderLast raft.Position) string {
	if h.replica == nil {
		return raft.Name(h.id) + " is down"
	}

	n := h.replica.Node()
	if last := n.Last(); last != leaderLast {
		return fmt.Sprintf("the log of %s ends at index %d of term %d, and the leader's at index %d of term %d",
			raft.Name(h.id), last.Index, last.Term, leaderLast.Index, leaderLast.Term)
	}
	if h.replica.Applied() != leaderLast.Index || n.Durable() != leaderLast.Index {
		return fmt.Sprintf("%s has stored %d and applied %d of the %d entries in its log",
			raft.Name(h.id), n.Durable(), h.replica.Applied(), leaderLast.Index)
	}
	if n.Leader() != w.Leader() {
		return fmt.Sprintf("%s does not know that %s leads", raft.Name(h.id), raft.Name(w.Leader()))
	}
	return w.safety.WhyNotRecovered(h.id, n)
}
