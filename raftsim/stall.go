package raftsim

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// In etcd, the goroutine that drives the Raft core also saves the log. While an fsync hangs, that
// goroutine sends no heartbeats, hands over no committed entries and counts no ticks, so that the
// others elect a new leader. With Options.BlockingSync, a member does the same: it stalls, and all
// its events wait.
//
// A sync that is shorter than a heartbeat interval delays no message for longer than that, which
// the others don't notice. Members don't stall for it, so that runs with healthy disks stay fast.

// stall suspends a member until the sync of its log ends after the given time.
func (w *World) stall(h *host, span unit.Time) {
	if h.stalled || !w.config.Options.BlockingSync || span <= w.config.Timing.Heartbeat {
		return
	}
	h.stalled, h.timer.due = true, never
	if h.role == raft.Leader && span >= w.config.Timing.Election.Min && len(w.present()) > 1 {
		w.emit(trace.Event{Kind: trace.DiskStalled, Member: h.id})
	}
}

// endStall continues a stalled member after the end x of its sync. It reports whether the member
// was stalled. The events that have waited come first, and x last, so that the next sync includes
// everything that they write.
func (w *World) endStall(h *host, x scheduledEvent) bool {
	if !h.stalled {
		return false
	}
	h.stalled, h.inbox = false, append(h.inbox, x)
	if !h.paused {
		w.resume(h)
	}
	return true
}

// setDiskSpeed sets the factor by which a member's disk is slower. It also applies to what is left
// of the operations in progress.
func (w *World) setDiskSpeed(h *host, slow int64) {
	before := h.diskSlowdown
	h.diskSlowdown = slow
	if slow == before {
		return
	}
	w.queue.reschedule(func(x *scheduledEvent, at unit.Time) unit.Time {
		isDisk := x.kind == doSynced || x.kind == doSaved || x.kind == doReceived
		if !isDisk || x.heard || x.member != h.id || x.incarnation != h.incarnation {
			return at
		}
		left := (at - w.now) / unit.Time(before) * unit.Time(slow)
		if x.kind == doSynced && h.replica != nil {
			w.stall(h, left)
		}
		return w.now + left
	})
}
