package watch

import (
	"container/list"
	"maps"
	"slices"
)

// Clone returns an independent copy of the hub that reads another history, which must be a clone of the store. The cost
// depends on the number of watchers and unread responses; events are shared.
func (h *Hub) Clone(history History) *Hub {
	twin := *h
	twin.history = history
	twin.buffering = list.List{}
	twin.clientWeights = maps.Clone(h.clientWeights)
	twin.streams = make(map[StreamID]*Stream, len(h.streams))

	c := cloner{&twin, map[*Stream]*Stream{}, map[*watcher]*watcher{}}
	//castaway:unordered the loop only fills maps, so iteration order has no effect
	for id, s := range h.streams {
		twin.streams[id] = c.stream(s)
	}
	for e := h.buffering.Front(); e != nil; e = e.Next() {
		s := c.stream(streamOf(e))
		s.inBuffering = twin.buffering.PushBack(s)
	}

	twin.ready = c.streamList(&h.ready)
	twin.working = c.streamList(&h.working)
	twin.fanOut.backlog = h.fanOut.backlog.clone()
	twin.fanOut.index = h.fanOut.index.clone(c.watcher)
	twin.scan.index = h.scan.index.clone(c.watcher)
	twin.scan.waiting = h.scan.waiting.clone(c.watcher)
	return &twin // the dispatches may refer to the original's watchers, but only to their spans and ages
}

// cloner copies each stream and watcher of a hub once.
type cloner struct {
	// hub is the copy of the hub.
	hub      *Hub
	streams  map[*Stream]*Stream
	watchers map[*watcher]*watcher
}

// streamList returns a list of the copies of streams.
func (c *cloner) streamList(streams *fifo[*Stream]) (copies fifo[*Stream]) {
	for _, s := range streams.all() {
		copies.push(c.stream(s))
	}
	return copies
}

// stream returns the copy of s.
func (c *cloner) stream(s *Stream) *Stream {
	if twin := c.streams[s]; twin != nil {
		return twin
	}

	twin := new(*s)
	c.streams[s] = twin // before its watchers are copied, because they refer back to it

	twin.hub = c.hub
	twin.inFlight = s.inFlight.clone()
	twin.queue = fifo[*queuedResponse]{}
	twin.watchers = s.watchers.clone(c.watcher)
	twin.lagging = s.lagging.clone(c.watcher)

	for _, q := range s.queue.all() {
		copied := new(*q)
		copied.response.Events = slices.Clip(q.response.Events) // only the original may append in place
		if q.watcher != nil {
			copied.watcher = c.watcher(q.watcher)
			if q.watcher.batch == q {
				copied.watcher.batch = copied
			}
		}
		twin.queue.push(copied)
	}
	return twin
}

// watcher returns the copy of w.
func (c *cloner) watcher(w *watcher) *watcher {
	if twin := c.watchers[w]; twin != nil {
		return twin
	}
	twin := new(*w)
	c.watchers[w] = twin // before its stream is copied, because that refers back to it
	twin.stream = c.stream(w.stream)
	return twin
}
