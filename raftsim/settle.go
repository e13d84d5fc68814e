package raftsim

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/timing"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// The property Liveness, which doc.go and docs/reference/faults.md define, has these parts:
//
//   - liveness_progress.go observes what the cluster has achieved under its current leader, including the requests of
//     liveness_probe.go;
//   - liveness_states.go compares the members' states;
//   - liveness_conditions.go decides from the faults and the settings whether Raft guarantees any progress;
//   - liveness_load.go decides whether the workloads may be too much for a correct cluster;
//   - liveness_exemption.go lists the reasons that those two can give;
//   - this file polls them after an action.Settle, and gives the verdict.
//
// None of them reads a leader's view of its followers, or any timer, so they apply to other Raft implementations too.

// settleCheck is the check that action.Settle starts. Each later fault or repair starts it again, which resets all but
// action and number. Its methods take the World as an argument, because a clone of that copies the check by value.
type settleCheck struct {
	action    action.Settle
	isRunning bool
	// number counts the starts, to recognize the polls of an earlier one. It is 0 before the first.
	number uint64
	// The cluster must have settled at start+within. within is less than action.Within if the check has started again
	// because the workloads have stopped.
	start, within unit.Time
	// wasDisturbed is set if a fault has followed the action.Settle, and no action.EndFaults has followed that. Members
	// that are down then count as crashed, rather than as about to start.
	wasDisturbed bool

	// leadership is what has happened under the current leader, and starts over with the next.
	leadership leadership
	// candidacies counts how often a member has requested votes. More than one suggests split votes, which need time.
	candidacies int
	// deposed counts the leaders that were replaced after a write had completed, although they could reach a quorum.
	deposed int
	// maxTransferTime is the longest time that was allowed for transferring data; see timeToTransfer.
	maxTransferTime unit.Time

	// exemption is the first condition of Liveness that did not hold in the second half of the check. It stays even if
	// the condition holds again, because the cluster has then had less than half of its time.
	exemption exemption
	// bottleneck is why the workloads may be too much for a correct cluster. Settling clears it.
	bottleneck bottleneck

	// isSettled is set while all requirements are met, and unmetAt is the last time at which one was not.
	isSettled bool
	unmetAt   unit.Time
	relapse   relapse
	// onlyStatesDiffer is set while the cluster meets all requirements except that its members have the same state.
	// That is all that a corrupted value can excuse.
	onlyStatesDiffer bool
	// hasSkippedMembers is set if the result says that a member could not be compared with the leader.
	hasSkippedMembers bool

	// result is the verdict so far, or nil. While the check runs, it can only be trace.Settled. If the check has
	// failed, it is nil, and unmet describes the requirements that have made it fail.
	result *trace.Event
	unmet  []string
}

// relapse is the latest moment at which a cluster that had settled ceased to meet a requirement. From then on, it has
// to stay settled through the second half of the check.
type relapse struct {
	// at is 0 if there has been none.
	at    unit.Time
	unmet string
}

func (r relapse) exists() bool { return r.at > 0 }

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

// restartAfter starts the check again if action a has been executed within its time. Any action may change who is
// connected, unless it is listed here.
func (s *settleCheck) restartAfter(w *World, a action.Action) {
	if s.number == 0 || w.now > s.start+s.within {
		return
	}

	switch a.(type) {
	case action.Invoke, action.StartWatch, action.StopWatch, action.RequestProgress, action.SaveSnapshot:
	case action.When, action.Each: // their inner actions get here too
	case action.Settle: // it has started its own check
	case action.EndFaults:
		if s.wasDisturbed { // otherwise there was no fault to end
			s.startAfterFault(w, false)
		}
	default:
		s.startAfterFault(w, true)
	}
}

// startAfterFault starts the check with its whole time limit. Workloads that have stopped stay stopped.
func (s *settleCheck) startAfterFault(w *World, wasDisturbed bool) {
	a := s.action
	switch {
	case w.isDraining():
	case a.DrainAfter > 0:
		w.drainAt = w.now + a.DrainAfter
	default:
		w.drainAt = 0
	}
	s.begin(w, a.Within, wasDisturbed)
}

// begin gives the cluster that much time from now to settle.
func (s *settleCheck) begin(w *World, within unit.Time, wasDisturbed bool) {
	*s = settleCheck{
		action: s.action, isRunning: true, number: s.number + 1, start: w.now, within: within,
		wasDisturbed: wasDisturbed,
	}
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			backlog := w.network.Backlog(w.now, from, to)
			if backlog > s.maxTransferTime && s.areConnected(w, from, to) {
				s.maxTransferTime = backlog
			}
		}
	}

	// Set the limit for catching up now, so that the leader can't extend it by filling a link's queue.
	s.observeLeadership(w)
	s.observeProgress(w)
	w.queue.add(w.now+min(within, settlePollInterval), scheduledEvent{kind: doSettleCheck, number: s.number})
}

// poll observes the cluster for the check with that number, and ends the check if its result is known.
func (s *settleCheck) poll(w *World, number uint64) {
	if number != s.number {
		return
	}
	for i := range w.hosts {
		w.replaceIfDead(&w.hosts[i])
	}

	if s.observeLoad(w) {
		return // the check has started again
	}
	s.observeLeadership(w)
	s.observeRequests(w)
	if s.isInSecondHalf(w.now) && !s.exemption.exists() {
		s.exemption = s.livenessExemption(w)
	}
	if w.violation != nil || s.conclude(w, s.observeProgress(w)) {
		s.isRunning = false
		return
	}
	w.queue.add(min(s.sendProbes(w), s.start+s.within), scheduledEvent{kind: doSettleCheck, number: number})
}

// conclude updates the result of the check, given what it is waiting for, and reports whether it has ended.
func (s *settleCheck) conclude(w *World, waiting []string) bool {
	l := &s.leadership
	isOver := w.now >= s.start+s.within
	// After two election timeouts, every member has had a chance to depose the leader.
	isStable := w.now >= l.start+2*w.config.Timing.Election.Max
	mayEnd := isOver || (isStable && !s.relapse.exists() && s.isDrained(w))

	// Comparing the members' states is costly, so that happens only when it decides something.
	isComparisonDue := mayEnd || (isStable && (!s.isSettled || s.hasSkippedMembers))
	if len(waiting) == 0 && isComparisonDue {
		waiting = s.describeUnawareMembers(w)
	}
	s.onlyStatesDiffer = false
	if len(waiting) == 0 && isComparisonDue {
		comparison := s.compareStates(w)
		s.onlyStatesDiffer = comparison.differing > 0 && comparison.differing == len(comparison.unmet)
		if waiting = comparison.unmet; len(waiting) == 0 {
			s.recordRequirementsMet(w, &comparison, isOver, isStable)
			return mayEnd
		}
		if isOver && len(w.Excuses()) == 0 { // only a corrupted store needs further progress, to raise the alarm
			s.fail(w, waiting, exemption{})
			return true
		}
	}
	if len(waiting) == 0 {
		return false
	}

	s.unmetAt = w.now
	if s.isSettled {
		s.recordRelapse(w, waiting[0])
	}
	return s.giveUp(w, waiting, isOver)
}

// recordRequirementsMet gives the result for a cluster that meets all requirements now. The first time, it has settled,
// until a relapse withdraws that. After a relapse, it must last through the second half of the check, so that recurring
// trouble does not pass.
func (s *settleCheck) recordRequirementsMet(w *World, comparison *stateComparison, isOver, isStable bool) {
	s.isSettled = true
	hadTrouble := s.relapse.exists() || (s.deposed > 0 && !isStable)
	// A result that lists members whose states could not be compared is replaced once all of them have been.
	completesComparison := s.hasSkippedMembers && len(comparison.skipped) == 0

	switch {
	case s.result != nil && !completesComparison: // the earlier result stands
	case hadTrouble && !isOver: // only the time limit decides
	case hadTrouble && s.isInSecondHalf(s.unmetAt):
		s.fail(w, nil, cmp.Or(s.exemption, s.overloadExemption(), exemption{kind: recentRelapse}))
	default:
		// A queue from catching up must not excuse later failures.
		s.bottleneck = bottleneck{}
		s.hasSkippedMembers = len(comparison.skipped) > 0
		s.traceSettled(w, comparison)
	}
}

// recordRelapse withdraws the result of a cluster that had settled, because of the unmet requirement.
func (s *settleCheck) recordRelapse(w *World, unmet string) {
	if s.leadership.start == w.now {
		unmet = "its leader, term, or configuration changed"
	}
	if s.result != nil {
		w.emit(trace.Event{Kind: trace.SettleWithdrawn, Reason: unmet})
	}

	s.isSettled = false
	s.result = nil
	s.relapse = relapse{w.now, unmet}
}

// giveUp ends the check of a cluster that has not settled, and returns true, if waiting longer is of no use.
func (s *settleCheck) giveUp(w *World, waiting []string, isOver bool) bool {
	l := &s.leadership
	elapsed := w.now - s.start
	isStalled := (l.written == 0 || !l.hasQuorum) && elapsed >= stallTimeouts*w.config.Timing.Election.Max
	isOverdue := (s.deposed > maxDeposed || s.isCatchUpOverdue(w)) && !s.overloadExemption().exists()

	switch {
	case (isOver || elapsed >= quorumTimeout) && !l.hasQuorum && s.hasLostQuorum(w):
		s.setResult(w, trace.Event{Kind: trace.QuorumLost})
	case isOver:
		s.fail(w, waiting, cmp.Or(s.exemption, s.overloadExemption(), s.deadlineExemption(w)))
	case isOverdue || ((isStalled || s.relapse.exists()) && s.livenessExemption(w).exists()):
		s.fail(w, waiting, cmp.Or(s.exemption, s.livenessExemption(w)))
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

// setResult emits e as the result of the check.
func (s *settleCheck) setResult(w *World, e trace.Event) {
	e.Time = w.now
	s.result = &e
	w.emit(e)
}

// traceSettled reports that the cluster has settled, and without which members.
func (s *settleCheck) traceSettled(w *World, comparison *stateComparison) {
	l := &s.leadership
	e := trace.Event{Kind: trace.Settled, Member: l.leader, Index: l.reached, N: uint64(w.now)}
	e.Reason = strings.Join(s.describeCaveats(w, comparison), ", and ")
	if others := without(l.config.Members(), l.connected); len(others) > 0 {
		e.Err = errors.New("without " + raft.Names(others))
	}
	s.setResult(w, e)
}

// fail reports that the cluster has not settled. That violates Liveness, unless there is an exemption.
func (s *settleCheck) fail(w *World, waiting []string, e exemption) {
	if e.exists() {
		text := e.String()
		if r := s.relapse; r.exists() {
			text = fmt.Sprintf("it had settled, but at %v %s; %s", timing.WholeMillis(r.at), r.unmet, text)
		}
		s.setResult(w, trace.Event{Kind: trace.LivenessUnchecked, Err: errors.New(text)})
		return
	}

	state := "all faults have ended"
	if s.wasDisturbed {
		state = "a majority is up"
		if majority := s.connectedMajority(w, runningMembers(w)); len(majority) > 1 {
			state = raft.Names(majority) + " are a connected majority"
		}
	}
	s.unmet = waiting
	s.result = nil
	w.violate(property.Liveness, w.committedMembers(), "%s, but %s", state, waiting[0])
}
