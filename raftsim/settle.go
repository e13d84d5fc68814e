package raftsim

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// The property Liveness, which docs/reference/faults.md defines, has five parts:
//
//   - liveness_progress.go observes what the cluster has achieved under its current leader, including the requests of
//     liveness_probe.go;
//   - liveness_states.go compares the members' states;
//   - liveness_conditions.go decides from the faults and the settings whether Raft guarantees any progress;
//   - liveness_load.go decides whether the workloads may be too much for a correct cluster;
//   - this file polls them after an action.Settle, and gives the verdict.
//
// None of them reads a leader's view of its followers, or any timer, so they apply to other Raft implementations too.

// settleCheck is the state of the check that action.Settle starts. Each later fault or repair starts it again.
type settleCheck struct {
	action    action.Settle
	isRunning bool
	// number counts the starts, to recognize the polls of an earlier one.
	number uint64
	// The cluster must have settled at start+within.
	start, within unit.Time
	// candidacies counts how often a member has requested votes.
	candidacies int
	// wasDisturbed is set if a fault has followed the action.Settle, and no action.EndFaults has followed that.
	wasDisturbed bool
	tenure       tenure
	// deposed counts the leaders that were replaced after a write had completed, although they could reach a quorum.
	deposed int
	// maxTransferTime is the longest time that was allowed for transferring data; see World.timeToTransfer.
	maxTransferTime unit.Time
	// exemption is a condition of Liveness that did not hold at some time in the second half of the check, or "".
	exemption string
	// unmet describes the requirements that have made the check fail.
	unmet []string
	// onlyStatesDiffer is set while the cluster meets all requirements except that its members have the same state.
	onlyStatesDiffer bool
	// overload says why the workloads may be too much for a correct cluster, or is "". isCongested is set if the reason
	// is a link's queue.
	overload    string
	isCongested bool
	// isSettled is set while all requirements are met. If they were met before, but not any more at relapsedAt, relapse
	// says what happened then.
	isSettled  bool
	relapse    string
	relapsedAt unit.Time
	// hasSkippedMembers is set if the result says that a member could not be compared with the leader.
	hasSkippedMembers bool
	// unmetAt is the last time at which a requirement was not met.
	unmetAt unit.Time
	// result is the verdict so far, or nil. While the check runs, it can only be trace.Settled.
	result *trace.Event
}

func (s *settleCheck) isInSecondHalf(now unit.Time) bool { return now >= s.start+s.within/2 }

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
	w.settle.action = a
	w.endFaults()
	w.startAfterFault(false)
	return trace.NoCause
}

// restartSettleCheck starts the check again if action a has been executed within its time. Any action may change who is
// connected, unless it is listed here.
func (w *World) restartSettleCheck(a action.Action) {
	s := &w.settle
	if s.number == 0 || w.now > s.start+s.within {
		return
	}

	switch a.(type) {
	case action.Invoke, action.StartWatch, action.StopWatch, action.RequestProgress, action.SaveSnapshot:
	case action.When, action.Each: // their inner actions get here too
	case action.Settle: // it has started its own check
	case action.EndFaults:
		if s.wasDisturbed { // otherwise there was no fault to end
			w.startAfterFault(false)
		}
	default:
		w.startAfterFault(true)
	}
}

// startAfterFault starts the check with its whole time limit. Workloads that have stopped stay stopped.
func (w *World) startAfterFault(wasDisturbed bool) {
	a := w.settle.action
	switch {
	case w.isDraining():
	case a.DrainAfter > 0:
		w.drainAt = w.now + a.DrainAfter
	default:
		w.drainAt = 0
	}
	w.startSettleCheck(a.Within, wasDisturbed)
}

// startSettleCheck gives the cluster that much time from now to settle.
func (w *World) startSettleCheck(within unit.Time, wasDisturbed bool) {
	s := &w.settle
	*s = settleCheck{
		action: s.action, isRunning: true, number: s.number + 1, start: w.now, within: within,
		wasDisturbed: wasDisturbed,
	}
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			if backlog := w.network.Backlog(w.now, from, to); backlog > s.maxTransferTime && w.areConnected(from, to) {
				s.maxTransferTime = backlog
			}
		}
	}

	// Set the limit for catching up now, so that the leader can't extend it by filling a link's queue.
	w.observeTenure()
	w.observeProgress()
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

	if w.observeLoad() {
		return // the check has started again
	}
	w.observeTenure()
	w.observeRequests()
	if s.isInSecondHalf(w.now) && s.exemption == "" {
		s.exemption = w.livenessExemption()
	}
	if w.violation != nil || w.concludeSettle(w.observeProgress()) {
		s.isRunning = false
		return
	}
	w.queue.add(min(w.sendProbes(), s.start+s.within), scheduledEvent{kind: doSettleCheck, number: number})
}

// concludeSettle updates the result of the check, given what it is waiting for, and reports whether it has ended.
func (w *World) concludeSettle(waiting []string) bool {
	s := &w.settle
	t := &w.settle.tenure
	isOver := w.now >= s.start+s.within
	// After two election timeouts, every member has had a chance to depose the leader.
	isStable := w.now >= t.start+2*w.config.Timing.Election.Max
	mayEnd := isOver || (isStable && s.relapse == "" && w.isDrained())

	// Comparing the members' states is costly, so that happens only when it decides something.
	isComparisonDue := mayEnd || (isStable && (!s.isSettled || s.hasSkippedMembers))
	if len(waiting) == 0 && isComparisonDue {
		waiting = w.describeUnawareMembers()
	}
	s.onlyStatesDiffer = false
	if len(waiting) == 0 && isComparisonDue {
		comparison := w.compareStates()
		s.onlyStatesDiffer = comparison.differing > 0 && comparison.differing == len(comparison.unmet)
		if waiting = comparison.unmet; len(waiting) == 0 {
			w.recordRequirementsMet(&comparison, isOver, isStable)
			return mayEnd
		}
		if isOver && len(w.Excuses()) == 0 { // only a corrupted store needs further progress, to raise the alarm
			w.failSettle(waiting, "")
			return true
		}
	}
	if len(waiting) == 0 {
		return false
	}

	s.unmetAt = w.now
	if s.isSettled {
		w.recordRelapse(waiting[0])
	}
	return w.giveUpSettle(waiting, isOver)
}

// recordRequirementsMet gives the result for a cluster that meets all requirements now. The first time, it has settled,
// until a relapse withdraws that. After a relapse, it must last through the second half of the check, so that recurring
// trouble does not pass.
func (w *World) recordRequirementsMet(comparison *stateComparison, isOver, isStable bool) {
	s := &w.settle
	s.isSettled = true
	hadTrouble := s.relapse != "" || (s.deposed > 0 && !isStable)
	// A result that lists members whose states could not be compared is replaced once all of them have been.
	completesComparison := s.hasSkippedMembers && len(comparison.skipped) == 0

	switch {
	case s.result != nil && !completesComparison: // the earlier result stands
	case hadTrouble && !isOver: // only the time limit decides
	case hadTrouble && s.isInSecondHalf(s.unmetAt):
		const tooShort = "it has not been stable for long; use a longer settle"
		w.failSettle(nil, cmp.Or(s.exemption, s.overloadExemption(), tooShort))
	default:
		// A queue from catching up must not excuse later failures.
		s.overload = ""
		s.isCongested = false
		s.hasSkippedMembers = len(comparison.skipped) > 0
		w.traceSettled(comparison)
	}
}

// recordRelapse withdraws the result of a cluster that had settled, because of the unmet requirement.
func (w *World) recordRelapse(unmet string) {
	s := &w.settle
	if s.tenure.start == w.now {
		unmet = "its leader, term, or configuration changed"
	}
	if s.result != nil {
		w.emit(trace.Event{Kind: trace.SettleWithdrawn, Reason: unmet})
	}

	s.isSettled = false
	s.result = nil
	s.relapsedAt = w.now
	s.relapse = fmt.Sprintf("it had settled, but at %v %s", wholeMillis(w.now), unmet)
}

// giveUpSettle ends the check of a cluster that has not settled, and returns true, if waiting longer is of no use.
func (w *World) giveUpSettle(waiting []string, isOver bool) bool {
	s := &w.settle
	t := &w.settle.tenure
	elapsed := w.now - s.start
	isStalled := (t.written == 0 || !t.hasQuorum) && elapsed >= stallTimeouts*w.config.Timing.Election.Max
	isOverdue := (s.deposed > maxDeposed || w.isCatchUpOverdue()) && s.overloadExemption() == ""

	switch {
	case (isOver || elapsed >= quorumTimeout) && !t.hasQuorum && w.hasLostQuorum():
		w.setSettleResult(trace.Event{Kind: trace.QuorumLost})
	case isOver:
		w.failSettle(waiting, cmp.Or(s.exemption, s.overloadExemption(), w.deadlineExemption()))
	case isOverdue || ((isStalled || s.relapse != "") && w.livenessExemption() != ""):
		w.failSettle(waiting, cmp.Or(s.exemption, w.livenessExemption()))
	default:
		return false
	}
	return true
}

// HasFinishedSettling reports whether the recovery check that [action.Settle] starts has ended, with any result, and no
// scheduled action remains. A caller that runs the simulation to find violations can stop at that point.
func (w *World) HasFinishedSettling() bool {
	return w.settle.number > 0 && !w.settle.isRunning && w.actionsDone == len(w.config.Schedule)
}

// SettleResult returns the result of the latest recovery check that [action.Settle] started, as a [trace.Settled],
// [trace.QuorumLost], or [trace.LivenessUnchecked] event. The event is nil if the check has no result yet or found a
// violation. hasStarted is false if no check has started.
//
// Use SettleResult instead of searching the trace, where an event might be out of date because a new fault restarted
// the check or a settled cluster lost its leader again.
func (in Inspector) SettleResult() (e *trace.Event, hasStarted bool) {
	return in.world.settle.result, in.world.settle.number > 0
}

// setSettleResult emits e as the result of the check.
func (w *World) setSettleResult(e trace.Event) {
	e.Time = w.now
	w.settle.result = &e
	w.emit(e)
}

// traceSettled reports that the cluster has settled, and without which members.
func (w *World) traceSettled(comparison *stateComparison) {
	t := &w.settle.tenure
	e := trace.Event{Kind: trace.Settled, Member: t.leader, Index: t.reached, N: uint64(w.now)}
	e.Reason = strings.Join(w.describeCaveats(comparison), ", and ")
	if others := without(t.config.Members(), t.connected); len(others) > 0 {
		e.Err = errors.New("without " + raft.Names(others))
	}
	w.setSettleResult(e)
}

// failSettle reports that the cluster has not settled. That violates Liveness, unless there is an exemption.
func (w *World) failSettle(waiting []string, exemption string) {
	if exemption != "" {
		if w.settle.relapse != "" {
			exemption = w.settle.relapse + "; " + exemption
		}
		w.setSettleResult(trace.Event{Kind: trace.LivenessUnchecked, Err: errors.New(exemption)})
		return
	}

	state := "all faults have ended"
	if w.settle.wasDisturbed {
		state = "a majority is up"
		if majority := w.connectedMajority(w.runningMembers()); len(majority) > 1 {
			state = raft.Names(majority) + " are a connected majority"
		}
	}
	w.settle.unmet = waiting
	w.settle.result = nil
	w.violate("Liveness", w.committedMembers(), "%s, but %s", state, waiting[0])
}

func wholeMillis(t unit.Time) unit.Time { return t - t%unit.Millisecond }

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
		w.endPause(i)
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
