package raftsim

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// Settle ends all faults of the run. It heals all cuts, makes links and disks fast and
// reliable, corrects the clocks, restarts or resumes members, replaces members that can never
// start again, and wakes paused clients. Nothing waits for an event any more, and workloads start
// nothing new. If there is no leader, an
// unanswered client or a difference between members after that time, Liveness is violated.
type Settle struct{ Within Time }

func (a Settle) String() string { return "settle " + a.Within.String() }

func (a Settle) validate(*Config) error {
	if a.Within <= 0 || a.Within > MaxSpan {
		return fmt.Errorf("settle: %d ns is not more than 0 and at most 1 h", a.Within)
	}
	return nil
}

// do ends all faults.
func (a Settle) do(w *World) Cause {
	w.done(a)
	w.settleDeadline, w.draining = w.now+a.Within, true
	w.quorumDeadline = min(w.settleDeadline, w.now+quorumTimeout)
	w.endFaults()
	w.queue.add(w.now+settleStep, scheduledEvent{kind: doSettle})
	return NoCause
}

// endFaults ends all faults, and the waiting for events.
func (w *World) endFaults() {
	w.network.setCut(sides{everyone, everyone}, false, false)
	w.network.flaps = nil
	calm := w.config.Network
	calm.Drop, calm.Duplicate = 0, 0
	w.network.setQuality(sides{everyone, everyone}, false, &calm)
	for i := range w.hosts {
		if h := &w.hosts[i]; !h.absent {
			w.revive(h)
		}
	}
	w.wakeAll()
	for i := range w.clients {
		w.clients[i].answer = answerEdit{}
	}
	for i := range w.awaited {
		w.awaited[i].over = true
	}
}

func (a Settle) retarget(func(Target) Target) Action { return a }

// Calm ends all faults as Settle does, and requires nothing: workloads continue.
type Calm struct{}

func (Calm) String() string { return "calm" }

func (Calm) validate(*Config) error { return nil }

func (a Calm) do(w *World) Cause {
	w.done(a)
	w.endFaults()
	return NoCause
}

func (a Calm) retarget(func(Target) Target) Action { return a }

// settleStep is the time between two checks of a settling cluster.
const settleStep = 50 * Millisecond

// quorumTimeout is the time that a cluster without an intact quorum gets to settle. Such a
// cluster may stay without a leader, so that waiting longer would prove nothing.
const quorumTimeout = 5 * Second

// revive ends all faults of a member.
func (w *World) revive(h *host) {
	w.mendDisk(h)
	h.clock.setRate(w.now, 0)
	switch {
	case h.paused:
		w.resume(h)
	case h.replica == nil && h.dead == nil && !w.leftBehind(h):
		w.start(h)
	default:
		w.arm(h)
	}
	w.replaceIfDead(h)
}

// replaceIfDead requests a new member in the place of one that can never start again. It is
// called repeatedly, because an earlier change may still add a dead member to the
// configuration.
func (w *World) replaceIfDead(h *host) {
	if h.dead != nil && !w.operator.removes(h.id) && w.checks.members.IsMember(h.id) && len(w.hosts) < MaxIDs {
		Reconfigure{Add: []Target{Target(len(w.hosts) + 1)}, Remove: []Target{Target(h.id)}}.do(w)
	}
}

// settle checks whether the cluster has settled. At the deadline, it reports a violation if it
// has not.
func (w *World) settle() {
	for i := range w.hosts {
		w.replaceIfDead(w.host(raft.ID(i + 1)))
	}
	w.writeFirst()
	missing := w.unsettled()
	switch {
	case w.violation != nil: // the run has ended
	case missing == "":
		w.emit(Event{Kind: Settled, Member: w.Leader(), N: uint64(w.now)})
		w.settleDeadline = 0
	case w.now >= w.quorumDeadline && !w.hasIntactQuorum():
		w.emit(Event{Kind: QuorumLost})
		w.settleDeadline = 0
	case w.now >= w.settleDeadline:
		w.violate("Liveness", w.present(), "no faults any more, and yet %s", missing)
	default:
		w.queue.add(min(w.now+settleStep, w.settleDeadline), scheduledEvent{kind: doSettle})
	}
}

// writeFirst writes an entry if the leader has none of its term. Without raft.Options.NoOp, it could
// otherwise not commit earlier entries, although nothing is broken: in a real cluster, a client sends
// a request sooner or later. Lease 0 never exists, so this request changes nothing.
func (w *World) writeFirst() {
	if h := w.resolve(TheLeader); h != nil && h.up() && h.node().Last().Term < h.term {
		w.drive(h, replica.Request{Ticket: operatorTicket, Request: kv.LeaseRevokeRequest{}})
	}
}

// hasIntactQuorum reports whether enough voters have all the data that they ever acknowledged.
// Otherwise the cluster may have to stay without a leader: after a detected loss, it gives up
// availability to preserve safety.
func (w *World) hasIntactQuorum() bool {
	var intact []raft.ID
	for i := range w.hosts {
		if h := &w.hosts[i]; h.replica != nil && !w.leftBehind(h) && h.replica.Node().State().Lost == (raft.Position{}) {
			intact = append(intact, h.id)
		}
	}
	for i := range w.hosts {
		if n := w.hosts[i].node(); n != nil && !w.hosts[i].removed() && !w.leftBehind(&w.hosts[i]) && !isQuorum(intact, n.Members()) {
			return false
		}
	}
	return w.Leader() != 0 || slices.ContainsFunc(intact, func(id raft.ID) bool { return w.canWin(id, intact) })
}

// canWin reports whether the intact members can elect a member, judging by their logs. During a
// membership change, it is possible that nobody can be elected although each configuration has
// a majority: only a learner has the newest entries, and the leader that sent them is gone. A
// learner does not campaign, because it can't know that another member counts on its vote
// (etcd#10998). A removed member that may not know about its removal does campaign (thesis
// §4.2.2).
func (w *World) canWin(id raft.ID, intact []raft.ID) bool {
	n := w.host(id).replica.Node()
	var votes []raft.ID
	for _, other := range intact {
		if raft.UpToDate(n.Last(), w.host(other).replica.Node().Last()) {
			votes = append(votes, other)
		}
	}
	return !slices.Contains(n.Members().Learners, id) && isQuorum(votes, n.Members())
}

// unsettled returns what prevents the cluster from being settled, or "". It can find a
// violation.
func (w *World) unsettled() string {
	leader := w.Leader()
	switch {
	case leader == 0:
		return "nobody leads"
	case !w.checks.members.IsVoter(leader) && w.checks.term >= w.host(leader).term:
		return Name(leader) + " leads and is no voter any more"
	case len(w.operator.changes) > 0:
		return "a change of the members is not done"
	case w.isChanging():
		return "the members are still changing"
	}
	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 {
			return fmt.Sprintf("client %s has no answer", w.config.Clients[i].Name)
		}
	}
	if pending := w.responses.pending; len(pending) > 0 {
		return w.formatPending(pending[0])
	}
	last := w.host(leader).replica.Node().Last()
	for _, id := range w.present() {
		if text := w.behind(w.host(id), last); text != "" {
			return text
		}
		if w.host(id).replica.Machine().Hash() != w.host(leader).replica.Machine().Hash() {
			w.checkUserState(id, leader)
			return fmt.Sprintf("%s has another state than %s", Name(id), Name(leader))
		}
	}
	return ""
}

// behind returns what a member lacks compared with a log that ends at last, or "".
func (w *World) behind(h *host, last raft.Position) string {
	if h.replica == nil {
		return Name(h.id) + " is down"
	}
	n := h.replica.Node()
	if n.Last() != last || h.replica.Applied() != last.Index || n.Durable() != last.Index {
		return fmt.Sprintf("%s has the log up to %v, durable up to %d, applied up to %d; the leader's ends at %v",
			Name(h.id), n.Last(), n.Durable(), h.replica.Applied(), last)
	}
	if n.State().Lost != (raft.Position{}) {
		return Name(h.id) + " has not got back what it had lost"
	}
	return ""
}
