package raftsim

import "github.com/castaway-kv/castaway/raftsim/unit"

// timer is a timer that is cheap to postpone. The queue contains it at its expiration time or
// earlier. If it comes up too early, it is added again.
type timer struct {
	// due is the expiration time, or never. queued is the earliest time at which the timer is
	// in the queue, or never. Invariant: queued ≤ due.
	due, queued unit.Time
}

// stopped is a timer that is not running.
var stopped = timer{never, never}

// set makes the timer of event h expire at due.
func (w *World) set(t *timer, due unit.Time, h scheduledEvent) {
	t.due = due
	if t.due < t.queued {
		t.queued = max(t.due, w.now)
		w.queue.add(t.queued, h)
	}
}

// skip removes the timer of event h from the head of the queue if it is not due yet. It reports
// whether it did.
func (w *World) skip(t *timer, at unit.Time, h scheduledEvent) bool {
	if t.due <= at {
		return false
	}
	w.queue.take()
	if t.queued == at {
		t.queued = never
		w.set(t, t.due, h)
	}
	return true
}
