package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/timing"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// execCrash cuts the power of a.Member, which may lose unsynced writes.
func (w *World) execCrash(a action.Crash) (skipReason trace.Cause) {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		if h.replica == nil {
			return trace.CauseDown
		}
		w.crashMember(h, a.Torn)
		return trace.NoCause
	})
}

// execKill ends h's process. Unlike in a crash, unsynced writes survive in the page cache.
func (w *World) execKill(h *host) (skipReason trace.Cause) {
	if h.replica == nil {
		return trace.CauseDown
	}
	w.traceAction(action.Kill{Member: action.Target(h.id)})
	w.stopMember(h)
	return trace.NoCause
}

// execRestart starts the stopped member h from its disk.
func (w *World) execRestart(h *host) (skipReason trace.Cause) {
	switch {
	case h.replica != nil:
		return trace.CauseUp
	case h.isRemoved():
		return trace.CauseRemoved
	case h.fatalErr != nil:
		return trace.CauseDead
	}
	w.startMember(h)
	return trace.NoCause
}

// execPause suspends h's process, like SIGSTOP.
func (w *World) execPause(h *host) (skipReason trace.Cause) {
	switch {
	case h.replica == nil:
		return trace.CauseDown
	case h.paused:
		return trace.CausePaused
	}

	w.traceAction(action.Pause{Member: action.Target(h.id)})
	h.paused = true
	h.timer.deadline = never
	return trace.NoCause
}

// execResume continues the paused member h, like SIGCONT.
func (w *World) execResume(h *host) (skipReason trace.Cause) {
	if !h.paused {
		return trace.CauseUp
	}
	w.traceAction(action.Resume{Member: action.Target(h.id)})
	w.resumeMember(h)
	return trace.NoCause
}

// execTimeout makes h campaign, as if its election timeout had expired.
func (w *World) execTimeout(h *host) (skipReason trace.Cause) {
	if !h.isResponsive() {
		return h.unresponsiveCause()
	}

	w.traceAction(action.Timeout{Member: action.Target(h.id)})
	w.stepMember(h, replica.Campaign{})
	return trace.NoCause
}

// execTransfer asks the current leader to transfer leadership to a.To.
func (w *World) execTransfer(a action.Transfer) (skipReason trace.Cause) {
	return w.onMember(a.To, func(h *host) trace.Cause {
		leader := w.resolveTarget(action.Leader)
		switch {
		case leader == nil:
			return trace.CauseNoLeader
		case leader.stalled:
			return trace.CauseDiskStalled
		}

		w.traceAction(action.Transfer{To: action.Target(h.id)})
		refusal := transferRefusal(leader, h)
		if refusal != trace.NoCause {
			e := trace.Event{Kind: trace.ActionWithoutEffect, Member: h.id, Action: a, Cause: refusal}
			w.reportSkip(w.running, e)
		}
		w.stepMember(leader, replica.Transfer{To: h.id})

		if refusal == trace.NoCause && leader.replica != nil && leader.core().State().TransferTo == h.id {
			leader.transferTo = h.id
			if cause := w.transferObstacle(leader, h); cause != trace.NoCause {
				w.emit(trace.Event{Kind: trace.TransferBlocked, Member: leader.id, Peer: h.id, Cause: cause})
			}
		}
		return trace.NoCause
	})
}

// transferRefusal returns why leader ignores a request to transfer leadership to member h, or NoCause.
func transferRefusal(leader, h *host) trace.Cause {
	s := leader.core().State()
	switch {
	case h == leader:
		return trace.CauseAlreadyLeader
	case !s.Members.IsMember(h.id):
		return trace.CauseNotMember
	case !s.Members.IsVoter(h.id):
		return trace.CauseLearner
	case !slices.Contains(s.Members.Voters, h.id):
		return trace.CauseLeaving
	case s.TransferTo != 0:
		return trace.CauseTransferring
	default:
		return trace.NoCause
	}
}

// transferObstacle returns why member h can't receive leader's messages now, or NoCause. That may change in time for
// a transfer.
func (w *World) transferObstacle(leader, h *host) trace.Cause {
	// The leader needs a reply only if h has yet to acknowledge its last entry.
	s := leader.core().State()
	lags := func(f raft.FollowerState) bool { return f.ID == h.id && f.Match < s.Last.Index }
	missesReply := w.network.IsBlocked(h.id, leader.id) && slices.ContainsFunc(s.Followers, lags)
	if h.isResponsive() && (missesReply || w.network.IsBlocked(leader.id, h.id)) {
		return trace.CausePartition
	}
	return h.unresponsiveCause()
}

// traceTransferEnd emits TransferAborted if h still leads after the transfer that an action has requested. Any other
// end shows as a change of role.
func (w *World) traceTransferEnd(h *host) {
	if h.transferTo == 0 || h.core().State().TransferTo == h.transferTo {
		return
	}
	if h.role == raft.Leader {
		w.emit(trace.Event{Kind: trace.TransferAborted, Member: h.id, Peer: h.transferTo, Term: h.term})
	}
	h.transferTo = 0
}

// execSetWallClock only traces the action, because members use nothing but their monotonic clocks.
func (w *World) execSetWallClock(a action.SetWallClock) (skipReason trace.Cause) {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		w.traceAction(action.SetWallClock{Member: action.Target(h.id), By: a.By})
		return trace.NoCause
	})
}

// setClock sets the drift of h's clock to rate parts per million, and steps the clock by delta. With lease reads, a
// drift above Clocks.Drift is outside the fault model, and so is any step: forward, it ends a follower's support of a
// lease early, and backward, it extends the leader's lease (thesis §6.4.1).
func (w *World) setClock(h *host, rate int64, delta unit.Time) (skipReason trace.Cause) {
	// Drift bounds the difference between two clocks, so each may deviate by half of it.
	drifts := delta != 0 || 2*rate > w.config.Clocks.Drift || -2*rate > w.config.Clocks.Drift
	if drifts && w.config.Options.LeaseRead &&
		!w.allowBeyondModel(h, "its clock error exceeds what lease reads allow", property.StaleLeader) {
		return trace.CauseBeyondModel
	}

	if delta != 0 {
		w.traceAction(action.ClockJump{Member: action.Target(h.id), By: delta})
	} else {
		w.traceAction(action.ClockRate{Member: action.Target(h.id), Rate: rate})
	}

	if delta != 0 || max(rate, -rate) > timing.MaxHarmlessRate {
		h.hasClockFault = true
	}
	h.clock.Jump(w.now, delta)
	h.clock.SetRate(w.now, rate)
	w.armMemberTimer(h)
	return trace.NoCause
}
