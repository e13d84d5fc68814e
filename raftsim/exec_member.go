package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

func (w *World) execCrash(a action.Crash) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		if h.replica == nil {
			return trace.CauseDown
		}
		w.crashMember(h, a.Torn)
		return trace.NoCause
	})
}

func (w *World) execKill(a action.Kill) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		if h.replica == nil {
			return trace.CauseDown
		}
		w.traceAction(action.Kill{Member: action.Target(h.id)})
		w.stopMember(h)
		return trace.NoCause
	})
}

func (w *World) execRestart(a action.Restart) trace.Cause {
	return w.onMembers(a.Member, func(h *host) trace.Cause {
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
	})
}

func (w *World) execPause(a action.Pause) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case h.replica == nil:
			return trace.CauseDown
		case h.paused:
			return trace.CausePaused
		}
		w.traceAction(action.Pause{Member: action.Target(h.id)})
		h.paused, h.timer.deadline = true, never
		return trace.NoCause
	})
}

func (w *World) execResume(a action.Resume) trace.Cause {
	return w.onMembers(a.Member, func(h *host) trace.Cause {
		if !h.paused {
			return trace.CauseUp
		}
		w.traceAction(action.Resume{Member: action.Target(h.id)})
		w.resumeMember(h)
		return trace.NoCause
	})
}

func (w *World) execTimeout(a action.Timeout) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case h.replica == nil:
			return trace.CauseDown
		case h.paused:
			return trace.CausePaused
		case h.stalled:
			return trace.CauseDiskStalled
		}
		w.traceAction(action.Timeout{Member: action.Target(h.id)})
		w.stepMember(h, replica.Campaign{})
		return trace.NoCause
	})
}

func (w *World) execTransfer(a action.Transfer) trace.Cause {
	return w.onMember(a.To, func(h *host) trace.Cause {
		leader := w.resolveTarget(action.Leader)
		switch {
		case leader == nil:
			return trace.CauseNoLeader
		case leader.stalled:
			return trace.CauseDiskStalled
		}
		w.traceAction(action.Transfer{To: action.Target(h.id)})
		w.stepMember(leader, replica.Transfer{To: h.id})
		if cause := w.transferObstacle(leader, h); cause != trace.NoCause {
			w.emit(trace.Event{Kind: trace.ActionWithoutEffect, Member: h.id, Action: a, Cause: cause})
		}
		return trace.NoCause
	})
}

// transferObstacle returns the reason why a leader can't hand over to a member now, or NoCause.
func (w *World) transferObstacle(leader, h *host) trace.Cause {
	members := leader.core().Members()
	switch {
	case h == leader:
		return trace.CauseAlreadyLeader
	case !members.IsMember(h.id):
		return trace.CauseNotMember
	case !members.IsVoter(h.id):
		return trace.CauseLearner
	case h.replica == nil:
		return trace.CauseDown
	case h.paused:
		return trace.CausePaused
	case w.network.IsBlocked(leader.id, h.id):
		return trace.CausePartition
	default:
		return trace.NoCause
	}
}

func (w *World) execClockRate(a action.ClockRate) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause { return w.setClock(h, a.Rate, 0) })
}

func (w *World) execClockJump(a action.ClockJump) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause { return w.setClock(h, h.clock.rate, a.By) })
}

func (w *World) execSetWallClock(a action.SetWallClock) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		w.traceAction(action.SetWallClock{Member: action.Target(h.id), By: a.By})
		return trace.NoCause
	})
}

// setClock changes the rate and the value of a member's clock. With lease reads, a larger drift
// than Clocks.Drift is beyond the fault model, and so is any jump: forward, it ends a follower's
// support of a lease early, and backward, it extends the leader's lease (thesis §6.4.1).
func (w *World) setClock(h *host, rate int64, by unit.Time) trace.Cause {
	drifts := by != 0 || 2*rate > w.config.Clocks.Drift || -2*rate > w.config.Clocks.Drift
	if drifts && w.config.Options.LeaseRead &&
		!w.allowBeyondModel(h, "its clock error exceeds what lease reads allow") {
		return trace.CauseBeyondModel
	}
	if by != 0 {
		w.traceAction(action.ClockJump{Member: action.Target(h.id), By: by})
	} else {
		w.traceAction(action.ClockRate{Member: action.Target(h.id), Rate: rate})
	}
	h.clock.jump(w.now, by)
	h.clock.setRate(w.now, rate)
	w.armMemberTimer(h)
	return trace.NoCause
}
