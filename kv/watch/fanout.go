package watch

import (
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// fanOut delivers new revisions to the watchers that are up to date.
type fanOut struct {
	// index contains the watchers that are up to date, ordered by span.
	index tree
	// backlog lists the jobs that are not finished. It holds their events, so a compaction does not affect them.
	backlog fifo[job]
	// size is the estimated size of the backlog's events, in bytes.
	size int
	// begun and finished are the newest revisions whose delivery has begun and finished.
	begun, finished kv.Revision
	// started is set once the first job of the backlog has begun.
	started  bool
	dispatch dispatch
	// served counts the watchers that the first job has visited, and visits those that all jobs so far have.
	served, visits int64
}

// job is a revision to deliver, a gap in the revisions, or a request for a progress notification.
type job struct {
	// revision is the store's revision when the job was added.
	revision kv.Revision
	// events are the changes of the revision, and size is their estimated size in bytes. A job without events and
	// stream is a gap: the store has skipped to the revision.
	events []kv.Event
	size   int
	// stream is the stream that has requested a progress notification, if hasStream is set.
	stream    StreamID
	hasStream bool
	// visits is the value of fanOut.visits when the job was added.
	visits int64
}

// minServed is how many watchers of a revision receive it directly even if the fan-out is overloaded. So a key with few
// watchers is not affected by one with many.
const minServed = 16

// Notify sends the events of one revision to the watchers. The events are in order and contain their previous pairs.
// Call it for every revision, directly after the store has made it. The hub retains the slice.
func (h *Hub) Notify(events []kv.Event) {
	revision := events[0].KV.ModRevision
	if h.TrySkip(revision) {
		return
	}

	h.revision = revision
	if h.overloaded() { // writers pay for more than they add, so that the backlog shrinks
		h.budget.limit = max(h.budget.limit, h.budget.spent+int64(2*len(events)+4*minServed))
	}
	h.addJob(job{events: events, size: eventsSize(events)})
}

// TrySkip takes the place of Notify if there is nobody to deliver the revision to, and reports whether it did. It saves
// the caller from collecting the events.
func (h *Hub) TrySkip(revision kv.Revision) bool {
	if revision != h.revision+1 {
		panic(say.Sprintf("watch: notified of revision %d after %d", revision, h.revision))
	}

	f := &h.fanOut
	if f.index.len() > 0 || f.backlog.len() > 0 {
		return false
	}
	h.revision, f.begun, f.finished = revision, revision, revision
	return true
}

// Restore replaces the store that the hub reads, after a newer snapshot was installed.
// Watchers continue where they were, unless the snapshot's users and roles deny them.
func (h *Hub) Restore(history History) {
	h.history = history
	h.revision = history.Revision()
	h.CancelDenied()
	h.addJob(job{}) // a gap
}

// addJob adds j to the backlog, and works on the backlog as far as the budget allows.
func (h *Hub) addJob(j job) {
	h.fanOut.add(j, h.revision)
	h.runFanOut()
}

// add appends j to the backlog. revision is the store's revision.
func (f *fanOut) add(j job, revision kv.Revision) {
	j.revision = revision
	j.visits = f.visits
	f.size += j.size
	f.backlog.push(j)
}

// overloaded reports whether revisions arrive faster than they are delivered: the waiting ones exceed TotalBuffer, or
// one of them has waited for as many responses as would fill it.
func (h *Hub) overloaded() bool {
	f := &h.fanOut
	limit := h.config.TotalBuffer
	jobs := f.backlog.all()
	// jobs[0] is being delivered, so it does not count as waiting. A response with one event takes at least 2*overhead.
	return len(jobs) > 1 && (f.size-jobs[0].size > limit || f.visits-jobs[1].visits > int64(limit/(2*overhead)))
}

// runFanOut works on the backlog as far as the budget allows.
func (h *Hub) runFanOut() {
	for f := &h.fanOut; f.backlog.len() > 0 && h.budget.available(); {
		j := f.backlog.front()
		if !f.started {
			f.started = true
			f.begun = j.revision
			f.served = 0
			f.dispatch.start(j.events)
		}

		// A job is a progress request, a gap in the revisions after a snapshot (no events), or a revision to deliver.
		// If the budget runs out, it stays at the front of the backlog.
		switch {
		case j.hasStream:
			h.budget.spend(1)
			h.reportProgress(j.stream)
		case j.events == nil:
			if !h.skipGap() {
				return
			}
		default:
			if !h.deliver() {
				return
			}
		}

		f.backlog.pop()
		f.started = false
		f.finished = j.revision
		f.size -= j.size
	}
}

// deliver queues the events of the current revision for their watchers. A watcher whose stream has no room lags. It
// reports whether it has finished.
func (h *Hub) deliver() bool {
	f := &h.fanOut
	for {
		w := f.dispatch.next(&f.index, &h.budget)
		if w == nil {
			// The dispatch is still active if it stopped only because the budget ran out.
			return !f.dispatch.active()
		}

		f.served++
		f.visits++
		s := w.stream
		selected := f.dispatch.selectFor(w, &h.budget)
		// Under overload, only the first few watchers are served now. The others read the revision from history later.
		shed := f.served > minServed && h.overloaded()
		switch {
		case s.closed:
			w.move(canceled, w.next)
		case len(selected.events) == 0 && !shed: // a watcher whose filters drop the events still takes time
		case s.full || !s.hasRoom(overhead+selected.size, h.config.Buffer):
			s.full = true
			w.move(lagging, f.begun)
		case shed:
			w.move(lagging, f.begun) // it will get many revisions in one response, which costs less
		default:
			w.next = f.begun + 1
			s.pushEvents(w, f.begun, selected)
		}
	}
}

// skipGap makes the watchers lag that have missed revisions because the store was replaced. It reports whether it has
// finished.
func (h *Hub) skipGap() bool {
	f := &h.fanOut
	for h.budget.available() {
		// dispatch.last keeps the position, so that the next call can resume there.
		w := f.index.after(f.dispatch.last)
		f.dispatch.last = w
		if w == nil {
			return true
		}

		h.budget.spend(w.weight())
		// The skipped revisions are those after f.finished, up to f.begun.
		if next := max(w.next, f.finished+1); next <= f.begun {
			w.move(lagging, next)
		}
	}
	return false
}

// reportProgress responds to the progress request of a stream, now that the revisions before it have been delivered.
func (h *Hub) reportProgress(id StreamID) {
	switch s := h.streams[id]; {
	case s == nil: // it has been closed
	case s.minProgress > h.fanOut.finished: // the stream has made another request meanwhile
		h.fanOut.add(job{stream: id, hasStream: true}, h.revision)
	default:
		s.progressRequested = false
		s.reportProgress()
	}
}
