package raftsim

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ErrSkipped is returned by [World.Do] for an action that is impossible at the moment.
var ErrSkipped = errors.New("raftsim: the action was skipped")

// Skip is a requested action that never took effect, which means that the run didn't test it.
type Skip struct {
	Action action.Action
	// At is when the action was due. For an [action.When], it's the time at which the wait began.
	At unit.Time
	// Statement is the position of the action's entry in the schedule, counting from 1. It's 0 for a queued membership
	// change, in which case At is when the change was abandoned or the run ended.
	Statement int
	// IsPartial is set if the entry is an [action.Each] that did take effect on other members, or a membership
	// change whose first steps did.
	IsPartial bool
	// IsWaiting is set if the action could still take effect in a longer run.
	IsWaiting bool
	// WasReturned is set if [World.Do] has already reported the skip by returning [ErrSkipped].
	WasReturned bool
	// Event is the trace event that reported the skip. It's nil if the action waited for an event that never came.
	Event *trace.Event
	// Reason describes what happened and why, as in "this was skipped because there is no running leader".
	Reason string

	// parts is the number of members of the [action.Each] that Action is a part of, or 0.
	parts int
}

// Scheduled returns the action and its time, if known, written as in a scenario.
func (s Skip) Scheduled() string {
	if s.Statement == 0 {
		return s.Action.String()
	}
	return fmt.Sprintf("at %v %v", s.At, s.Action)
}

// WasUndone reports whether the action was a disk fault whose effect the simulator has reversed.
func (s Skip) WasUndone() bool { return s.Event != nil && s.Event.Kind == trace.FaultSkipped }

// String returns the action and the reason.
func (s Skip) String() string { return s.Scheduled() + ": " + s.Reason }

// Skips returns the actions that have been skipped or undone so far, followed by those that are still waiting for
// their event. It omits repairs that found nothing to repair.
func (w *World) Skips() []Skip {
	skips := slices.Clone(w.skips)
	for i := range w.hosts {
		if h := &w.hosts[i]; h.awaitsSyncFault() {
			skips = append(skips, h.syncFault.because(neverSynced, nil))
		}
	}
	for _, t := range w.triggers {
		if t.isPending() {
			skips = append(skips, t.origin.because("this never happened", nil))
		}
	}
	skips = append(skips, w.unfinishedChanges()...)
	for i := len(w.skips); i < len(skips); i++ {
		skips[i].IsWaiting = true
	}
	markPartial(skips)
	return skips
}

// markPartial finds the skips whose [action.Each] has taken effect on another member. An undone fault isn't one of
// them, since it's the combination that would have lost data.
func markPartial(skips []Skip) {
	type execution struct {
		statement int
		at        unit.Time
	}
	skipped := map[execution]int{}
	for _, s := range skips {
		skipped[execution{s.Statement, s.At}]++
	}

	for i, s := range skips {
		if skipped[execution{s.Statement, s.At}] < s.parts && !s.WasUndone() {
			skips[i].IsPartial = true
		}
	}
}

// unfinishedChanges returns the membership changes that the operator is still working on or hasn't begun.
func (w *World) unfinishedChanges() (skips []Skip) {
	if len(w.operator.changes) == 0 {
		return nil
	}

	members, newest := w.safety.Config(), w.newestConfig()
	isUnderway := members.Joint() || len(members.Promoting)+len(members.Removing) > 0 ||
		newest.Joint() || !slices.Equal(newest.Members(), members.Members())
	for i, change := range w.operator.changes {
		if i == 0 && w.isChangeComplete(change) { // the operator hasn't noticed yet
			continue
		}

		skip := origin{action: change, at: w.now}.because("this never happened", nil)
		if i == 0 && isUnderway {
			skip.IsPartial = true
			skip.Reason = "this began but never finished"
		}
		for _, t := range change.Remove {
			if err := w.host(raft.ID(t)).fatalErr; err != nil { // the change may come from a repair instead of the user
				skip.Reason += fmt.Sprintf(", so nothing has replaced %v, which can't start (%v). The change waits %s",
					t, err, w.describeObstacles(w.changeObstacles()))
			}
		}
		skips = append(skips, skip)
	}
	return skips
}

// origin is an action that is being executed or has been, and the entry of the schedule that it came from.
type origin struct {
	action    action.Action
	at        unit.Time
	statement int
	parts     int
}

func (o origin) because(reason string, e *trace.Event) Skip {
	return Skip{Action: o.action, At: o.at, Statement: o.statement, Event: e, Reason: reason, parts: o.parts}
}

// reportSkip emits e, which says that an action hasn't taken effect, and records that for Skips.
func (w *World) reportSkip(o origin, e trace.Event) {
	w.emit(e)
	w.recordSkip(o, e)
}

func (w *World) recordSkip(o origin, e trace.Event) {
	if o.action != nil && !isIdleRepair(o.action, e.Cause) {
		e.Time = w.now
		w.skips = append(w.skips, o.because(e.SkipClause(), new(e)))
	}
}

// dropChange reports that the operator has given up a membership change.
func (w *World) dropChange(change action.Reconfigure, cause trace.Cause, err error) {
	e := trace.Event{Kind: trace.ActionSkipped, Action: change, Cause: cause, Err: err}
	w.reportSkip(origin{action: change, at: w.now}, e)
}

// withoutEffect says that a was executed but changes nothing. The event isn't part of the run's hash.
func withoutEffect(a action.Action, why string) trace.Event {
	return trace.Event{Kind: trace.ActionWithoutEffect, Action: a, Err: errors.New(why)}
}

// isIdleRepair reports whether a was skipped only because things already are the way that it would leave them. That
// doesn't excuse resuming the leader, because a paused member never counts as the leader.
func isIdleRepair(a action.Action, cause trace.Cause) bool {
	hasNothingToEnd := cause == trace.CauseUp || cause == trace.CauseNoWatch
	return hasNothingToEnd && action.IsRepair(a) && a != action.Resume{Member: action.Leader}
}

const neverSynced = "this never happened, because the disk had nothing to sync"

// awaitsSyncFault reports whether an action.FailSync or an action.LoseSync is waiting for h's next sync.
func (h *host) awaitsSyncFault() bool { return h.syncFault.action != nil && h.storage.HasSyncFault() }

// cancelSyncFault must be called before a repair or a crash clears the faults of h's disk.
func (w *World) cancelSyncFault(h *host) {
	if h.awaitsSyncFault() {
		w.skips = append(w.skips, h.syncFault.because(neverSynced, nil))
	}
	h.syncFault = origin{}
}

// markDiskFault notes that the current action may destroy data on h's disk, in which case it may have to be undone.
func (w *World) markDiskFault(h *host) {
	h.storage.MarkFault()
	h.diskFault = w.running
}
