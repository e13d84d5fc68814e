package watch

import (
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Stream contains watchers that share one reader, like the watches on one client connection. Create one with Hub.Open.
type Stream struct {
	hub      *Hub
	id       StreamID
	watchers map[ID]*watcher
	// nextID is the next watch ID to try when a client leaves the choice to the server.
	nextID ID
	// index finds this stream's active watchers of a key.
	index index

	queue queue
	// lagging lists the watchers that must catch up from the store's history (etcd's "unsynced"; invariant 2).
	lagging []*watcher
	// full is set when the stream's response queue overflows. New events are then not queued until all lagging
	// watchers have caught up, so that those watchers are not starved.
	full bool
	// inReadyList is set while the stream is in Hub.ready, the list of streams that may have responses to read.
	inReadyList bool
}

// watcher is a subscription to the changes in one span.
type watcher struct {
	stream   *Stream
	id       ID
	sequence uint64
	span     kv.Span
	// start is the requested first revision, or 0 if there is none.
	start kv.Revision
	// next is the lowest revision whose events the watcher accepts. A lagging watcher resumes reading history there.
	// It is not advanced while the watcher is up to date.
	next    kv.Revision
	lagging bool
	// canceled is set once the watcher gets no more events. If a compaction was the cause, the watch ID stays in use
	// until the client cancels it too.
	canceled bool

	prevKV, fragment bool
	noPut, noDelete  bool
	// progressNotify is set if the client requested periodic progress notifications.
	progressNotify bool
	// notifyOnTick is set if the next Stream.Tick should send this watcher a progress notification.
	notifyOnTick bool
	// batch collects the events for the watcher's next response.
	batch []kv.Event
}

// ID returns the stream's ID.
func (s *Stream) ID() StreamID { return s.id }

// Create adds a watcher. Next returns the response, which has Created set, before any event. If the request is refused,
// the response also has Canceled set, the ID NoID and a Reason: kv.ErrCompacted for a negative start, ErrEmptyRange or
// ErrDuplicateID. A watcher whose start has been compacted is first created, and then canceled when its events would be
// read.
func (s *Stream) Create(r CreateRequest) {
	if r.Key == "" {
		r.Key = "\x00"
	}
	if err := s.validateCreate(r); err != nil {
		s.respond(Response{ID: NoID, Created: true, Canceled: true, Reason: err.Error()})
		return
	}
	s.hub.ensureIndexes()
	w := s.hub.newWatcher(s, r)
	s.watchers[w.id] = w
	s.index.add(w)
	s.hub.index.add(w)
	s.respond(Response{ID: w.id, Created: true})
	if w.start > 0 && w.start <= s.hub.revision {
		w.fallBehind(w.start)
	}
}

// validateCreate returns an error if r has a negative start revision, an empty key range, or a watch ID in use.
func (s *Stream) validateCreate(r CreateRequest) error {
	if r.Start < 0 {
		return kv.ErrCompacted
	}
	if r.End != "" && r.End != unbounded && r.Key >= r.End {
		return ErrEmptyRange
	}
	if r.ID != 0 && s.watchers[r.ID] != nil {
		return ErrDuplicateID
	}
	return nil
}

// newWatcher builds the watcher that r requests on stream s. It allocates a watch ID if r.ID is 0.
func (h *Hub) newWatcher(s *Stream, r CreateRequest) *watcher {
	if r.ID == 0 {
		r.ID = s.allocateID()
	}
	h.numCreated++
	return &watcher{
		stream: s, id: r.ID, sequence: h.numCreated, span: r.Span,
		start: r.Start, next: max(r.Start, h.revision+1),
		prevKV: r.PrevKV, fragment: r.Fragment, noPut: r.NoPut, noDelete: r.NoDelete,
		progressNotify: r.ProgressNotify, notifyOnTick: r.ProgressNotify,
	}
}

// allocateID allocates the next unused watch ID.
func (s *Stream) allocateID() ID {
	for s.watchers[s.nextID] != nil {
		s.nextID++
	}
	s.nextID++
	return s.nextID - 1
}

// Cancel removes a watcher. The response has Canceled set. It follows the events that are
// already in the queue, and no events come after it. There is no response for an unknown ID,
// but there is one for a watcher that a compaction has canceled.
func (s *Stream) Cancel(id ID) {
	w := s.watchers[id]
	if w == nil {
		return
	}
	s.drop(w)
	delete(s.watchers, id)
	s.respond(Response{ID: id, Canceled: true})
}

// drop marks w canceled and stops its events. Its watch ID stays in use.
func (s *Stream) drop(w *watcher) {
	if w.canceled {
		return
	}
	s.hub.ensureIndexes()
	w.canceled = true
	s.index.remove(w)
	s.hub.index.remove(w)
	if w.lagging {
		w.lagging = false
		s.lagging = slices.DeleteFunc(s.lagging, func(x *watcher) bool { return x == w })
	}
}

// RequestProgress requests a notification that everything up to the current revision has
// been sent. The stream sends it only if it has watchers, and all of them are up to date
// and have started. Otherwise there is no response, not even later.
func (s *Stream) RequestProgress() {
	if len(s.watchers) == 0 || s.queue.size > s.hub.config.Buffer {
		return
	}
	//castaway:unordered every watcher must pass the same check, in any order
	for _, w := range s.watchers {
		if !w.mayReportProgress() {
			return
		}
	}
	s.respond(Response{ID: NoID})
}

// Tick sends a progress notification to each watcher that requested them, received no events since the last tick, is up
// to date, and has started. etcd does this every ten minutes, plus a random delay.
func (s *Stream) Tick() {
	for _, id := range slices.Sorted(maps.Keys(s.watchers)) {
		w := s.watchers[id]
		if w.notifyOnTick && w.mayReportProgress() && s.queue.size <= s.hub.config.Buffer {
			s.respond(Response{ID: id})
		}
		w.notifyOnTick = w.progressNotify
	}
}

// mayReportProgress reports whether w may get a progress notification: it has started, and all its events up to the
// current revision have been queued.
func (w *watcher) mayReportProgress() bool {
	return w.stream.hub.config.Rules.MayReportProgress(!w.lagging && !w.canceled, w.start, w.stream.hub.revision)
}

// Close removes the stream and all its watchers. Unread responses are lost.
func (s *Stream) Close() {
	for _, id := range slices.Sorted(maps.Keys(s.watchers)) {
		s.drop(s.watchers[id])
	}
	delete(s.hub.streams, s.id)
	s.watchers, s.queue = nil, queue{}
}

// respond queues r, a response without events, for the client to read.
func (s *Stream) respond(r Response) {
	r.Revision = s.hub.revision
	s.push(nil, r)
}

// offer queues w's events of the newest revision. If the queue is full, w lags and reads them from history later.
func (s *Stream) offer(w *watcher, events []kv.Event) {
	size := responseSize(events)
	if s.full || s.queue.size > 0 && s.queue.size+size > s.hub.config.Buffer {
		s.full = true
		w.fallBehind(s.hub.revision)
		return
	}
	s.push(w, Response{ID: w.id, Revision: s.hub.revision, Events: events})
}

// push queues r for the client. w is the watcher whose events r carries, or nil if r has none.
func (s *Stream) push(w *watcher, r Response) {
	s.queue.push(queuedResponse{watcher: w, response: r, size: responseSize(r.Events)})
	s.markReady()
}

// markReady adds the stream to the hub's list of streams with responses to read.
func (s *Stream) markReady() {
	if !s.inReadyList {
		s.inReadyList = true
		s.hub.ready = append(s.hub.ready, s)
	}
}

// pending reports whether s has unread responses, or watchers that must still catch up on past events.
func (s *Stream) pending() bool { return s.queue.len() > 0 || len(s.lagging) > 0 }

// fallBehind marks w as lagging, so that it catches up from the store's history starting at nextRev.
func (w *watcher) fallBehind(nextRev kv.Revision) {
	w.lagging, w.next = true, nextRev
	w.stream.lagging = append(w.stream.lagging, w)
	w.stream.markReady()
}

// wantsEvent reports whether an event in the watcher's span passes its filters and start revision.
func (w *watcher) wantsEvent(e *kv.Event) bool {
	if w.noPut && e.Kind == kv.EventPut || w.noDelete && e.Kind == kv.EventDelete {
		return false
	}
	return e.KV.ModRevision >= w.next
}

// addToBatch adds e to w's next response. As in etcd, a newly created key has no previous pair, even if the same
// revision deleted it first.
func (w *watcher) addToBatch(e kv.Event) {
	if !w.prevKV || e.Kind == kv.EventPut && e.KV.CreateRevision == e.KV.ModRevision {
		e.Prev = nil
	}
	w.batch = append(w.batch, e)
}

// clone returns a copy of s for the cloned hub h. It maps each original watcher to its copy in watcherCopies.
func (s *Stream) clone(h *Hub, watcherCopies map[*watcher]*watcher) *Stream {
	c := &Stream{
		hub: h, id: s.id, nextID: s.nextID, full: s.full, inReadyList: s.inReadyList,
		watchers: make(map[ID]*watcher, len(s.watchers)), index: newIndex(),
	}
	//castaway:unordered the loop only fills maps, so iteration order has no effect
	for id, w := range s.watchers {
		c.watchers[id] = w.copyTo(c, watcherCopies)
	}
	for _, w := range s.lagging {
		c.lagging = append(c.lagging, watcherCopies[w])
	}
	c.queue = s.queue.clone(c, watcherCopies)
	return c
}

// copyTo returns w's copy for the cloned stream s. It creates the copy unless watcherCopies already has one.
func (w *watcher) copyTo(s *Stream, watcherCopies map[*watcher]*watcher) *watcher {
	if watcherCopies[w] == nil {
		twin := *w
		twin.stream = s
		watcherCopies[w] = &twin
	}
	return watcherCopies[w]
}
