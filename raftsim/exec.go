package raftsim

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// runAction executes a for an entry of the schedule. If a is impossible in the current state, it's reported as skipped.
// parts is the size of the action.Each that a belongs to, or 0.
func (w *World) runAction(a action.Action, statement, parts int) {
	w.running = origin{a, w.now, statement, parts}
	if disturbsCluster(a) {
		w.responses.disable()
	}
	if cause := w.exec(a); cause != trace.NoCause {
		w.reportSkip(w.running, trace.Event{Kind: trace.ActionSkipped, Action: a, Cause: cause})
		return
	}

	if w.affectsNoLink(a) {
		// This depends on the members that join later, so it stays out of the trace, which later steps never change.
		w.recordSkip(w.running, withoutEffect(a, "no member is on the other side"))
	}
	w.discardQueuedData()
	w.settle.restartAfter(w, a)
}

// traceAction records in the run's trace that action a was executed.
func (w *World) traceAction(a action.Action) { w.emit(trace.Event{Kind: trace.ActionDone, Action: a}) }

// exec executes action a, such as a crash or a partition, and records it in the trace. It returns NoCause on success,
// and otherwise the reason why the action is impossible now.
func (w *World) exec(a action.Action) (skipReason trace.Cause) {
	switch a := a.(type) {
	case action.Crash:
		return w.execCrash(a)
	case action.Kill:
		return w.onMember(a.Member, w.execKill)
	case action.Restart:
		return w.onMembers(a.Member, w.execRestart)
	case action.Pause:
		return w.onMember(a.Member, w.execPause)
	case action.Resume:
		return w.onMembers(a.Member, w.execResume)
	case action.Timeout:
		return w.onMember(a.Member, w.execTimeout)
	case action.Transfer:
		return w.execTransfer(a)
	case action.ClockRate:
		return w.onMember(a.Member, func(h *host) trace.Cause { return w.setClock(h, a.Rate, 0) })
	case action.ClockJump:
		return w.onMember(a.Member, func(h *host) trace.Cause { return w.setClock(h, h.clock.Rate(), a.By) })
	case action.SetWallClock:
		return w.execSetWallClock(a)
	case action.Partition:
		return w.execPartition(a)
	case action.MultiPartition:
		return w.execMultiPartition(a)
	case action.Heal:
		return w.execHeal(a)
	case action.Bridge:
		return w.onMember(a.Member, w.execBridge)
	case action.Ring:
		return w.execRing(a)
	case action.Flap:
		return w.execFlap(a)
	case action.SetLink:
		return w.execSetLink(a)
	case action.MessageFault:
		return w.execMessageFault(a)
	case action.SlowDisk:
		return w.onDisk(a.Member, a, func(h *host) { w.setDiskSlowdown(h, a) })
	case action.FillDisk:
		return w.onDisk(a.Member, a, func(h *host) { h.storage.LimitFreeSpace(a.Bytes) })
	case action.FailSync:
		return w.onDisk(a.Member, a, func(h *host) {
			w.markDiskFault(h)
			h.syncFault = w.running
			h.storage.FailNextSync()
		})
	case action.LoseSync:
		return w.onDisk(a.Member, a, func(h *host) {
			w.markDiskFault(h)
			h.syncFault = w.running
			h.storage.LoseNextSync()
		})
	case action.RepairDisk:
		return w.onDisk(a.Member, a, w.repairDisk)
	case action.Wipe:
		return w.onMember(a.Member, w.execWipe)
	case action.FlipBit:
		return w.execFlipBit(a)
	case action.UnreadableSector:
		return w.execUnreadableSector(a)
	case action.CopyDisk:
		return w.onDisk(a.Member, a, func(h *host) { h.storage.SaveCopy() })
	case action.RevertDisk:
		return w.onMember(a.Member, w.execRevertDisk)
	case action.CorruptValue:
		return w.execCorruptValue(a)
	case action.Invoke:
		return w.execInvoke(a)
	case action.StartWatch:
		return w.execStartWatch(a)
	case action.StopWatch:
		return w.execStopWatch(a)
	case action.RequestProgress:
		return w.execRequestProgress(a)
	case action.PauseClient:
		return w.execPauseClient(a)
	case action.ResumeClient:
		w.endPause(w.clientNamed(a.Client))
		return trace.NoCause
	case action.RequestFault:
		return w.execRequestFault(a)
	case action.Disconnect:
		return w.execDisconnect(a)
	case action.Reconfigure:
		return w.execReconfigure(a)
	case action.SaveSnapshot:
		return w.execSaveSnapshot(a)
	case action.RestoreSnapshot:
		return w.execRestoreSnapshot(a)
	case action.ForceNewCluster:
		return w.onMember(a.Member, w.execForceNewCluster)
	case action.When:
		return w.execWhen(a)
	case action.Each:
		return w.execEach(a)
	case action.Settle:
		return w.execSettle(a)
	case action.EndFaults:
		return w.execEndFaults(a)
	}
	panic(fmt.Sprintf("raftsim: World.exec has no case for %T", a))
}

// resolveTarget returns the machine of the member that t (an ID or action.Leader) selects now, or nil if there is
// none.
func (w *World) resolveTarget(t action.Target) *host {
	id := raft.ID(t)
	if t == action.Leader {
		id = w.Leader()
	}
	if id < 1 || int(id) > len(w.hosts) || w.host(id).absent {
		return nil
	}
	return w.host(id)
}

// resolveTargets returns a copy of group in which action.Leader is replaced by the leader's ID. If a target selects no
// member, the Cause says why.
func (w *World) resolveTargets(group []action.Target) ([]action.Target, trace.Cause) {
	group = slices.Clone(group) // the schedule is shared
	for i, t := range group {
		h := w.resolveTarget(t)
		if h == nil {
			return nil, missingTargetCause(t)
		}
		group[i] = action.Target(h.id)
	}
	return group, trace.NoCause
}

// onMember runs an action's body fn on the member that t selects. It returns fn's result, or the reason why t selects
// no member.
func (w *World) onMember(t action.Target, fn func(*host) trace.Cause) (skipReason trace.Cause) {
	h := w.resolveTarget(t)
	if h == nil {
		return missingTargetCause(t)
	}
	return fn(h)
}

// onMembers runs an action's body fn on the member that t selects or, for AllMembers, on each member of the current
// cluster. It returns NoCause (success) if any call of fn does.
func (w *World) onMembers(t action.Target, fn func(*host) trace.Cause) (skipReason trace.Cause) {
	if t != action.AllMembers {
		return w.onMember(t, fn)
	}

	// If fn succeeds nowhere, report that all members are running: only Restart and Resume accept AllMembers.
	cause := trace.CauseUp
	for i := range w.hosts {
		if h := &w.hosts[i]; !h.absent && !w.isAbandoned(h) && fn(h) == trace.NoCause {
			cause = trace.NoCause
		}
	}
	return cause
}

// missingTargetCause returns why target t could not be resolved: there is no leader, or no member with that ID.
func missingTargetCause(t action.Target) trace.Cause {
	if t == action.Leader {
		return trace.CauseNoLeader
	}
	return trace.CauseAbsent
}

// execWhen registers the conditional action a, so that a.Action runs once trace events match a.Pattern.
func (w *World) execWhen(a action.When) (skipReason trace.Cause) {
	w.traceAction(a)
	w.triggers = append(w.triggers, trigger{When: a, origin: w.running})
	return trace.NoCause
}

// trigger is an armed action.When: a conditional action that waits for trace events that match its pattern.
type trigger struct {
	action.When
	origin origin
	// matches counts the trace events that have matched the conditional action's pattern so far.
	matches int
	// disarmed is set once the action has fired or was canceled. A canceled action never runs, even if it has fired.
	disarmed, canceled bool
	// sender is the connection whose request fired the action, or "" if another event did.
	sender string
}

// isPending reports whether t has never fired. A Times of 0 means 1.
func (t *trigger) isPending() bool { return t.matches < max(1, t.Times) }

// fireTriggers counts e against each waiting conditional action (action.When) whose pattern it matches, and schedules
// those that have reached their required number of matches.
func (w *World) fireTriggers(e *trace.Event) {
	for w.firstArmed < len(w.triggers) && w.triggers[w.firstArmed].disarmed {
		w.firstArmed++
	}

	for i := w.firstArmed; i < len(w.triggers); i++ {
		x := &w.triggers[i]
		if x.disarmed || !e.Matches(&x.Pattern) {
			continue
		}
		if x.Client == "" && trace.IsConnectionOf(e.Client, action.ReliableClient) {
			continue
		}
		x.matches++
		if x.matches >= x.Times {
			x.disarmed = true
			if e.Kind == trace.OpInvoked || e.Kind == trace.OpArrived || e.Kind == trace.OpRetried {
				x.sender = e.Client
			}
			w.queue.add(w.now, scheduledEvent{kind: doTrigger, number: uint64(i)})
		}
	}
}

// execEach runs a.Action on each of a.Members.
func (w *World) execEach(a action.Each) (skipReason trace.Cause) {
	parts := a.Expand()
	for _, one := range parts {
		w.runAction(one, w.running.statement, len(parts))
	}
	return trace.NoCause
}
