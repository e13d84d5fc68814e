package raftsim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// The property Liveness, which docs/reference/faults.md defines, has three parts:
//
//   - liveness_progress.go observes what the cluster has achieved under its current leader;
//   - liveness_conditions.go decides from the faults and the settings whether Raft guarantees any progress;
//   - this file polls both after an action.Settle, and gives the verdict.
//
// None of them reads a leader's view of its followers, or any timer, so they apply to other Raft implementations too.

// settleCheck is the state of the check that action.Settle starts. Each later fault starts it again.
type settleCheck struct {
	isRunning bool
	// number counts the starts, to recognize the polls of an earlier one.
	number uint64
	// The cluster must have settled at start+within.
	start, within unit.Time
	// wasDisturbed is set if a fault has followed the action.Settle.
	wasDisturbed bool
	tenure       tenure
	// deposed counts the leaders that were replaced after a write had completed, although they could reach a quorum.
	deposed int
	// transferTime is the longest time that was allowed for transferring data; see World.transferTime.
	transferTime unit.Time
	// exemption is a condition of Liveness that did not hold at some time in the second half of the check, or "".
	exemption string
}

const (
	// settlePollInterval is how often the check looks at the cluster.
	settlePollInterval = 50 * unit.Millisecond
	// quorumTimeout is how long the check waits without a quorum. Waiting longer would prove nothing.
	quorumTimeout = 5 * unit.Second
	// stallTimeouts is how many election timeouts the check waits for a write if Raft does not guarantee one.
	stallTimeouts = 30
	// maxDeposed is the number of working leaders that may be deposed. It is not 0, because a member or a late message
	// can bring a higher term from the time of the faults.
	maxDeposed = 5
)

// execSettle ends all injected faults, and starts checking that the cluster recovers within a.Within.
func (w *World) execSettle(a action.Settle) (skipReason trace.Cause) {
	w.traceAction(a)
	w.draining = true
	w.endFaults()
	w.startSettleCheck(a.Within)
	return trace.NoCause
}

// startSettleCheck gives the cluster that much time from now to settle.
func (w *World) startSettleCheck(within unit.Time) {
	s := &w.settle
	*s = settleCheck{isRunning: true, number: s.number + 1, start: w.now, within: within}
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			if backlog := w.network.Backlog(w.now, from, to); backlog > s.transferTime && w.areConnected(from, to) {
				s.transferTime = backlog
			}
		}
	}
	w.queue.add(w.now+min(within, settlePollInterval), scheduledEvent{kind: doSettleCheck, number: s.number})
}

// pollSettle observes the cluster for the check with that number, and ends the check if its result is known.
func (w *World) pollSettle(number uint64) {
	s := &w.settle
	if number != s.number {
		return
	}
	for i := range w.hosts {
		w.replaceIfDead(&w.hosts[i])
	}

	w.observeTenure()
	waiting := w.observeProgress()
	if w.now >= s.start+s.within/2 && s.exemption == "" {
		s.exemption = w.livenessExemption()
	}

	deadline := s.start + s.within
	lacksQuorum := func() bool { return !s.tenure.hasQuorum() && !w.canElect(w.runningMembers()) }
	isStalled := s.tenure.written == 0 && w.now >= s.start+stallTimeouts*w.config.Timing.Election.Max
	s.isRunning = false
	switch {
	case w.violation != nil: // there is nothing left to check
	case len(waiting) == 0 && (w.now >= deadline || w.isStableAndIdle()):
		w.traceSettled()
	case w.now >= min(deadline, s.start+quorumTimeout) && lacksQuorum():
		w.emit(trace.Event{Kind: trace.QuorumLost})
	case w.now >= deadline:
		w.failSettle(waiting, cmp.Or(s.exemption, w.deadlineExemption()))
	case s.deposed > maxDeposed || w.isCatchUpOverdue() || (isStalled && w.livenessExemption() != ""):
		w.failSettle(waiting, w.livenessExemption())
	default:
		s.isRunning = true
		w.queue.add(min(w.sendProbes(), deadline), scheduledEvent{kind: doSettleCheck, number: number})
	}
}

// HasFinishedSettling reports whether the check of an [action.Settle] has ended, with any result, and no scheduled
// action remains. The rest of the run is then of no interest.
func (w *World) HasFinishedSettling() bool {
	return w.draining && !w.settle.isRunning && w.actionsDone == len(w.config.Schedule)
}

// traceSettled reports that the cluster has settled, and without which members.
func (w *World) traceSettled() {
	t := &w.settle.tenure
	e := trace.Event{Kind: trace.Settled, Member: t.leader, N: uint64(w.now)}
	if others := without(t.config.Members(), t.connected); len(others) > 0 {
		e.Err = errors.New("without " + raft.Names(others))
	}
	w.emit(e)
}

// failSettle reports that the cluster has not settled. That violates Liveness, unless there is an exemption.
func (w *World) failSettle(waiting []string, exemption string) {
	if exemption != "" {
		w.emit(trace.Event{Kind: trace.LivenessUnchecked, Err: errors.New(exemption)})
		return
	}

	state := "all faults have ended"
	if w.settle.wasDisturbed {
		majority := w.connectedMajority(w.runningMembers())
		state = fmt.Sprintf("%s %s a connected majority", raft.Names(majority), english.Plural(len(majority), "is", "are"))
	}
	w.reportViolation(&trace.Violation{
		Property: "Liveness", Members: w.committedMembers(), Detail: state + ", but " + waiting[0],
		Evidence: []trace.Table{w.reachabilityTable(), w.waitingTable(waiting)},
	})
}

// reachabilityTable shows the state of each member, and of its links to the others.
func (w *World) reachabilityTable() trace.Table {
	ids := slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool { return w.host(id).isRemoved() })
	t := trace.Table{Title: "Who could reach whom", Header: []string{"from", "state"}}
	for _, from := range ids {
		t.Header = append(t.Header, "to "+raft.Name(from))
		row := []string{raft.Name(from), w.formatHostState(w.host(from))}
		for _, to := range ids {
			row = append(row, w.formatLinkState(from, to))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// formatHostState returns the role, term and faults of member h.
func (w *World) formatHostState(h *host) string {
	if h.replica == nil {
		return "down"
	}

	text := fmt.Sprintf("%v in term %d", h.role, h.term)
	if h.paused {
		text += ", paused"
	}
	if h.slowDisk.Factor > 1 {
		text += ", slow disk"
	}
	if h.hasClockFault {
		text += ", wrong clock"
	}
	return text
}

// formatLinkState says whether messages get from one member to another, and what hinders them.
func (w *World) formatLinkState(from, to raft.ID) string {
	switch {
	case from == to:
		return "-"
	case w.network.FlapPeriod(from, to) > 0:
		return "flapping"
	case w.network.IsBlocked(from, to), w.host(from).replica == nil, w.host(to).replica == nil,
		w.host(from).cluster != w.host(to).cluster:
		return "no"
	}

	text, link := "yes", w.network.Settings(from, to)
	if link.Drop > 0 {
		text = fmt.Sprintf("drops %v", link.Drop)
	}
	if link.Latency != w.config.Network.Latency {
		text += fmt.Sprintf(", %v", link.Latency.Range)
	}
	if link.Bandwidth > 0 {
		text += fmt.Sprintf(", %s/s", unit.FormatSize(link.Bandwidth))
	}
	if backlog := w.network.Backlog(w.now, from, to); backlog >= w.config.Timing.Heartbeat {
		text += fmt.Sprintf(", %v queued", wholeMillis(backlog))
	}
	return text
}

// waitingTable lists what the check was waiting for, and the first of the clients that were waiting.
func (w *World) waitingTable(waiting []string) trace.Table {
	const maxRows = 20
	t := trace.Table{Title: fmt.Sprintf("What was waiting after %v", wholeMillis(w.now-w.settle.start))}
	for _, text := range waiting {
		t.Rows = append(t.Rows, []string{text})
	}
	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 && len(t.Rows) < maxRows {
			op := w.record.Op(c.op)
			t.Rows = append(t.Rows, []string{fmt.Sprintf("client %s has no response from %s to its request at %v",
				op.Name, raft.Name(op.Member), wholeMillis(op.Called))})
		}
	}
	return t
}

func wholeMillis(t unit.Time) unit.Time { return t - t%unit.Millisecond }

// endFaults heals the network, repairs and restarts members, resumes clients, and disarms pending When actions.
func (w *World) endFaults() {
	w.network.EndFaults(w.now)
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
