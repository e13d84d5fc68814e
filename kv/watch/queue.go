package watch

import "github.com/castaway-kv/castaway/kv"

// queuedResponse is a response that has not been read yet.
type queuedResponse struct {
	// watcher is the recipient of the response's events, or nil if the response has no events.
	watcher  *watcher
	response Response
	size     int
}

// queue contains the unread responses of a stream, first in, first out.
type queue struct {
	items []queuedResponse
	head  int
	// size is the estimated total size of the queued responses, in bytes.
	size int
}

// len returns the number of unread responses.
func (q *queue) len() int { return len(q.items) - q.head }

// front returns the oldest unread response. The queue must not be empty.
func (q *queue) front() *queuedResponse { return &q.items[q.head] }

// push adds d to the back of the queue.
func (q *queue) push(d queuedResponse) {
	if q.head > 0 && len(q.items) == cap(q.items) {
		n := copy(q.items, q.items[q.head:])
		clear(q.items[n:])
		q.items, q.head = q.items[:n], 0
	}
	q.items = append(q.items, d)
	q.size += d.size
}

// pop discards the oldest response. The queue must not be empty.
func (q *queue) pop() {
	q.size -= q.front().size
	q.items[q.head] = queuedResponse{}
	q.head++
	if q.len() == 0 {
		q.items, q.head = q.items[:0], 0
	}
}

// clone copies the response queue for the cloned stream s. watcherCopies maps original watchers to their copies.
func (q *queue) clone(s *Stream, watcherCopies map[*watcher]*watcher) queue {
	c := queue{items: append([]queuedResponse(nil), q.items[q.head:]...), size: q.size}
	for i := range c.items {
		if w := c.items[i].watcher; w != nil {
			c.items[i].watcher = w.copyTo(s, watcherCopies)
		}
	}
	return c
}

// overhead is the estimated size of a response or an event without its strings, in bytes.
// Its encoding for the network is not larger.
const overhead = 128

// responseSize estimates the size of a response with these events, in bytes.
func responseSize(events []kv.Event) int {
	size := overhead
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

// FragmentBytes is the size from which a response is split if its watcher allows it. It is
// etcd's limit for a request plus 512 KiB for the rest of the message.
const FragmentBytes = 2 * 1024 * 1024

// Next removes and returns the next response. It returns false if there is none at the moment.
func (s *Stream) Next() (Response, bool) {
	for s.queue.len() == 0 {
		if len(s.lagging) == 0 {
			return Response{}, false
		}
		s.catchUp()
	}
	d := s.queue.front()
	if d.watcher == nil {
		defer s.queue.pop()
		return d.response, true
	}
	d.watcher.notifyOnTick = false
	if part, ok := d.split(); ok {
		return part, true
	}
	defer s.queue.pop()
	return d.response, true
}

// split removes and returns the first fragment of a response larger than FragmentBytes. It returns false if the
// response fits, or its watcher did not allow fragments.
func (d *queuedResponse) split() (Response, bool) {
	if !d.watcher.fragment {
		return Response{}, false
	}
	size := overhead
	for i := range d.response.Events {
		size += eventSize(&d.response.Events[i])
		if i > 0 && size > FragmentBytes {
			part := d.response
			part.Fragment = true
			part.Events, d.response.Events = part.Events[:i:i], part.Events[i:]
			return part, true
		}
	}
	return Response{}, false
}
