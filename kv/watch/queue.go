package watch

import (
	"container/list"

	"github.com/castaway-kv/castaway/kv"
)

// queuedResponse is a response that has not been read yet.
type queuedResponse struct {
	// watcher is the recipient of the response's events, or nil if the response has no events.
	watcher  *watcher
	response Response
	// size is the estimated size of the response, in bytes.
	size int
	// numCut counts the events that have been read, but still occupy the start of the array of response.Events.
	numCut int
}

// evictable reports whether the response may be dropped: events can be read from history again, and a progress
// notification is optional.
func (q *queuedResponse) evictable() bool { return !q.response.Created && !q.response.Canceled }

// isControl reports whether this is a control response: of a kind that a client can cause by a request.
func (q *queuedResponse) isControl() bool {
	isStreamProgress := q.watcher == nil && q.response.ID == NoID
	return !q.evictable() || isStreamProgress
}

// overhead is the estimated size of a response or an event without its strings, in bytes.
// Its encoding for the network is not larger.
const overhead = 128

// eventsSize estimates the size of events, in bytes.
func eventsSize(events []kv.Event) (size int) {
	for i := range events {
		size += eventSize(&events[i])
	}
	return size
}

// eventSize estimates the size of e in bytes, including its previous key-value pair.
func eventSize(e *kv.Event) int {
	size := overhead + len(e.KV.Key) + len(e.KV.Value)
	if e.Prev != nil {
		size += overhead + len(e.Prev.Key) + len(e.Prev.Value)
	}
	return size
}

// maxUnreadControl is how many unread control responses make a stream congested. etcd buffers as many.
const maxUnreadControl = 128

// Congested reports whether the client has left many control responses unread. They can't be dropped, so the
// caller must accept no further requests for the stream until this is false again.
func (s *Stream) Congested() bool { return s.numControl >= maxUnreadControl }

// hasRoom reports whether the queue can grow by size without exceeding limit, in bytes. An empty queue always can.
func (s *Stream) hasRoom(size, limit int) bool { return s.size == 0 || size <= limit-s.size }

// push queues r, a response without events.
func (s *Stream) push(r Response) { s.enqueue(&queuedResponse{response: r, size: overhead}) }

// pushEvents queues a response with the selected events for w, and the given revision in its header.
func (s *Stream) pushEvents(w *watcher, revision kv.Revision, selected selection) *queuedResponse {
	q := &queuedResponse{
		watcher: w, response: Response{ID: w.id, Revision: revision, Events: selected.events},
		size: overhead + selected.size,
	}
	s.enqueue(q)
	return q
}

// enqueue adds q to the queue.
func (s *Stream) enqueue(q *queuedResponse) {
	s.queue.push(q)
	s.resize(q, q.size)
	if q.isControl() {
		s.numControl++
	}
	s.markReady()
}

// dequeue removes and returns the oldest response. The queue must not be empty.
func (s *Stream) dequeue() *queuedResponse {
	q := s.queue.pop()
	s.resize(q, -q.size)
	if q.isControl() {
		s.numControl--
	}
	if q.watcher != nil && q.watcher.batch == q {
		// Events from history can no longer be appended to this response.
		q.watcher.batch = nil
	}
	return q
}

// extend appends the selected events to q, which is in the queue.
func (s *Stream) extend(q *queuedResponse, selected selection) {
	s.hub.budget.spendOnEvents(len(selected.events))
	q.response.Revision = s.hub.revision
	q.response.Events = append(q.response.Events, selected.events...)
	q.size += selected.size
	s.resize(q, selected.size)
}

// resize records that the queue has grown by delta bytes because of q.
func (s *Stream) resize(q *queuedResponse, delta int) {
	s.size += delta
	if q.evictable() {
		s.addEvictable(delta)
	}
}

// addEvictable adds delta to the evictable bytes of the stream and its hub, and keeps Hub.buffering up to date.
func (s *Stream) addEvictable(delta int) {
	h := s.hub
	s.evictable += delta
	h.evictable += delta

	switch {
	case s.evictable > 0 && s.inBuffering == nil:
		s.inBuffering = h.buffering.PushBack(s)
	case s.evictable == 0 && s.inBuffering != nil:
		h.buffering.Remove(s.inBuffering)
		s.inBuffering = nil
	}
}

// streamOf returns the stream in an element of Hub.buffering.
func streamOf(e *list.Element) *Stream {
	s, _ := e.Value.(*Stream)
	return s
}

// maxBackoff is Stream.backoff after an eviction.
const maxBackoff = 8

// evict drops the stream's unread events and progress notifications. The watchers of those events lag, and will read
// them from history.
func (s *Stream) evict() {
	// The client reads too slowly, so it gets a smaller buffer for its next rounds of catching up.
	s.backoff = maxBackoff

	// Rotate through the queue once, and put back what can't be dropped.
	for range s.queue.len() {
		s.hub.budget.spend(1)
		q := s.dequeue()
		if !q.evictable() {
			s.enqueue(q)
		}
		if w := q.watcher; w != nil && w.state != canceled {
			// The watcher's first response in the queue has its oldest events.
			if first := q.response.Events[0].KV.ModRevision; w.state != lagging || first < w.next {
				w.move(lagging, first)
			}
		}
	}
}

// discardResponses releases everything that the stream has buffered.
func (s *Stream) discardResponses() {
	s.addEvictable(-s.evictable)
	s.addUnacknowledged(-s.unacknowledged)
	s.queue = fifo[*queuedResponse]{}
	s.inFlight = fifo[int]{}
	s.rest = Response{}
	s.size = 0
	s.numControl = 0
}
