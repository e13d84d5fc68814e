package watch

import (
	"math"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// scan reads the store's history for the lagging watchers of all streams. It works in passes, like an elevator that
// only carries passengers upward. A pass starts at the oldest revision that a watcher waits for, picks up the others on
// its way, and ends when no watcher is left in it.
type scan struct {
	// waiting contains the watchers that wait to be picked up, ordered by their next revision.
	waiting tree
	// index contains the watchers in the pass, ordered by span.
	index tree
	// position is the next revision to read.
	position kv.Revision
	// end is the last revision at which the pass picks up watchers. Without it, newcomers could prolong a pass forever.
	end      kv.Revision
	dispatch dispatch
	// numStreams counts the streams that have watchers in waiting or index.
	numStreams int
}

// busy reports whether the scan has work to do.
func (c *scan) busy() bool { return c.waiting.len() > 0 || c.index.len() > 0 || c.dispatch.active() }

// nextWaiting returns the next watcher that this pass picks up, or nil.
func (c *scan) nextWaiting() *watcher {
	w, _ := c.waiting.search(func(w *watcher) bool { return w.next >= c.position })
	if w == nil || w.next > c.end {
		return nil
	}
	return w
}

// runScan continues the scan as far as the budget allows.
func (h *Hub) runScan() {
	for c := &h.scan; c.busy() && h.budget.available(); {
		switch w := c.nextWaiting(); {
		case c.dispatch.active(): // finish the revision that was read last
			h.deliverPast()
		case w != nil && (c.index.len() == 0 || w.next == c.position): // an empty pass jumps ahead to w
			h.pickUp(w)
		case c.index.len() == 0: // the pass has ended; start the next one
			c.position = c.waiting.first().next
			c.end = max(c.position, h.revision)
		case c.position > h.fanOut.begun: // the pass has caught up with the fan-out
			w = c.index.first()
			w.move(upToDate, c.position)
		case h.isCompacted(c.position):
			h.cancelCompacted(c.index.first())
		case w != nil: // stop where w joins
			h.readHistory(min(w.next-1, h.fanOut.begun))
		default:
			h.readHistory(h.fanOut.begun)
		}
	}
}

// pickUp adds the waiting watcher w to the pass, unless it needs no history or its history is gone.
func (h *Hub) pickUp(w *watcher) {
	switch {
	case h.isCompacted(w.next):
		h.cancelCompacted(w)
	case w.next > h.fanOut.begun:
		// The delivery of new revisions (the fan-out) has not reached w.next yet, so w misses nothing.
		w.move(upToDate, w.next)
	default:
		h.scan.position = w.next
		w.move(scanning, w.next)
	}
}

// isCompacted reports whether the events of a revision are gone.
func (h *Hub) isCompacted(revision kv.Revision) bool {
	return h.config.Rules.IsCompacted(revision, h.history.Compacted())
}

// cancelCompacted cancels w because its next events have been compacted.
func (h *Hub) cancelCompacted(w *watcher) {
	w.move(canceled, w.next)
	if !w.stream.closed {
		w.stream.push(Response{ID: w.id, Canceled: true, CompactRevision: h.history.Compacted()})
	}
}

// readHistory delivers the revisions from the scan's position to last, as far as the budget allows.
func (h *Hub) readHistory(last kv.Revision) {
	c := &h.scan
	history, err := h.history.Events(max(c.position, h.history.Compacted()))
	if err != nil {
		panic(say.Sprintf("watch: the events from revision %d on: %v", c.position, err))
	}
	h.budget.spend(1)

	for revision, events := range history {
		h.budget.spend(len(events) / 2) // the store builds them, which costs more than a copy
		if revision > last {
			break
		}
		c.position = revision + 1
		c.dispatch.start(events)
		h.deliverPast()
		if revision == last || !h.budget.available() || c.index.len() == 0 {
			return
		}
	}
	c.position = last + 1
}

// deliverPast queues the events of the revision that the scan has read, as far as the budget allows. A watcher whose
// stream has no room leaves the pass.
func (h *Hub) deliverPast() {
	c := &h.scan
	for {
		w := c.dispatch.next(&c.index, &h.budget)
		if w == nil {
			return
		}

		s := w.stream
		selected := c.dispatch.selectFor(w, &h.budget)
		// Streams that catch up together share half of the total, so that they don't evict each other's events.
		limit := min(h.config.Buffer>>s.backoff, h.config.TotalBuffer/2/c.numStreams)
		switch {
		case s.closed:
			w.move(canceled, w.next)
		case len(selected.events) == 0: // its filters have dropped all events
		case w.batch != nil && s.hasRoom(selected.size, limit):
			// w has an unread response from this scan, which can take these events too.
			s.extend(w.batch, selected)
		case s.hasRoom(overhead+selected.size, limit):
			w.batch = s.pushEvents(w, h.revision, selected)
		default:
			s.full = true
			w.move(lagging, c.dispatch.revision())
		}
	}
}

// mayCatchUp reports whether s has lagging watchers, and has finished the last round of catching up.
func (s *Stream) mayCatchUp() bool {
	return s.lagging.len() > 0 && s.numToEnlist == 0 && s.numInScan == 0
}

// catchUp begins a round, in which the stream's oldest lagging watchers read history until they are up to date or the
// queue is full. Their number is limited, because a few large events may end the round for all of them.
func (s *Stream) catchUp() {
	s.numToEnlist = min(s.lagging.len(), s.hub.config.Budget)
	// backoff is how often the stream's buffer limit is halved after an eviction. Each round undoes one halving.
	s.backoff = max(0, s.backoff-1)

	busy := s.hub.scan.busy()
	s.work()
	if !busy { // otherwise this step would do the work of other streams
		s.hub.runScan()
	}
}

// enlist passes the stream's oldest lagging watcher to the scan.
func (s *Stream) enlist() {
	w := s.lagging.first()
	if w == nil { // the client has canceled the rest
		s.numToEnlist = 0
		return
	}
	s.numToEnlist--
	w.move(waiting, w.next)
}

// OldestNeeded returns the oldest revision that a watcher has yet to read from the history, or math.MaxInt64 if there
// is none. It ignores watchers whose next events are gone already.
func (h *Hub) OldestNeeded() kv.Revision {
	oldest := kv.Revision(math.MaxInt64)
	include := func(byRevision *tree) {
		if w, _ := byRevision.search(func(w *watcher) bool { return !h.isCompacted(w.next) }); w != nil {
			oldest = min(oldest, w.next)
		}
	}

	if h.scan.index.len() > 0 && !h.isCompacted(h.scan.position) {
		oldest = h.scan.position
	}
	if h.fanOut.backlog.len() > 0 { // a watcher can still begin to lag there
		oldest = min(oldest, h.fanOut.finished+1)
	}
	include(&h.scan.waiting)
	for _, s := range h.streams { //castaway:unordered a minimum does not depend on the order
		include(&s.lagging)
	}
	return oldest
}
