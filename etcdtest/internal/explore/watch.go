package explore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/api"
)

// watcher is a watch of a stream.
type watcher struct {
	// request has the revision at which clientv3 would resume.
	request watch.CreateRequest
	// identity is that of the message that has created the watcher.
	identity mix.Hash
	recorded *steps.Watch
	// createdAt is the revision of its member at that time.
	createdAt   kv.Revision
	isConfirmed bool
}

// resumption is the body of the message with which a disconnected stream comes back.
type resumption struct{}

func (s *stream) newMessage(body any, traits outcome.Traits) *message {
	traits |= s.traits | outcome.Message
	return &message{client: s.client, ctx: s.ctx, body: body, traits: traits, stream: s, results: s.results}
}

// watcher returns the watcher with an ID, or nil if it has been canceled.
func (s *stream) watcher(id watch.ID) *watcher {
	if i := slices.IndexFunc(s.watchers, func(w *watcher) bool { return w.request.ID == id }); i >= 0 {
		return s.watchers[i]
	}
	return nil
}

func (s *stream) remove(id watch.ID) {
	s.watchers = slices.DeleteFunc(s.watchers, func(w *watcher) bool { return w.request.ID == id })
}

// connect opens a stream at the store and resumes its watchers, unless it is open.
func (r *Run) connect(s *stream) {
	if s.watchStream != nil {
		return
	}

	store := r.machine
	if s.client.isReliable {
		store = r.uncompactedMachine()
	}
	s.watchStream = store.Watches().Open()
	for _, w := range s.watchers {
		s.watchStream.Create(w.request)
	}
	if s.next != nil {
		r.observe(s.next, fmt.Append(nil, store.Store().Revision()))
		s.next = nil
	}
}

// disconnect drops the undelivered responses of a stream, and queues its resumption. Each watcher then gets all events
// that it has missed in one response.
//
// The run resumes the watchers itself, without telling clientv3. The program can't tell the difference, and clientv3
// would resume them in the random order of a map.
func (r *Run) disconnect(s *stream) {
	s.watchStream.Close()
	r.pending = without(r.pending, s.next)
	s.watchStream = nil
	s.backlog = nil

	s.next = s.newMessage(resumption{}, outcome.NeedsHistory)
	s.next.identity = s.watchers[0].identity
	r.pending = append(r.pending, s.next)
	r.recordFault(s.next, "the watch of "+s.client.name+" is disconnected")
}

// cancelStream ends all watchers of a stream with an error after which clientv3 does not resume.
func (r *Run) cancelStream(s *stream, err error) {
	m := s.newMessage(nil, 0)
	for _, w := range s.watchers {
		m.identity += w.identity
		r.recordWatchEnd(w, err)
	}

	for len(s.results) > 0 { // unread responses are lost
		<-s.results
	}
	r.respond(m, result{err: err})
	s.isBroken = true
}

// createWatcher serves a request for a watcher, at a member with the given revision.
func (r *Run) createWatcher(m *message, request watch.CreateRequest, revision kv.Revision) {
	s := m.stream
	r.connect(s)
	// Move the stream to the end of the list. Go's scheduler decides whether clientv3 reuses a stream, so a reused one
	// must get the same position as a new one.
	r.streams = append(without(r.streams, s), s)

	request.Fragment = false // there is no limit on the size of a message
	s.lastID++
	request.ID = cmp.Or(request.ID, s.lastID)
	w := &watcher{request: request, identity: m.identity, recorded: m.recordedWatch(request), createdAt: revision}
	s.watchers = append(s.watchers, w)
	r.record(steps.WatchRequested{Watch: w.recorded})
	if request.Start == 0 {
		w.request.Start = revision // clientv3 resumes one revision early
	}
	if revision < r.machine.Store().Revision() {
		request.Start = revision + 1
	}
	s.watchStream.Create(request)

	r.watchesNeighbour = r.watchesNeighbour || request.Contains(outcome.NeighbourKey)
	if !s.traits.Has(outcome.RequiresLeader) && !s.client.isReliable && r.couldHave(outcome.SilentWatch) {
		r.trace.Caveats |= SilentWatch
	}
	r.observe(m, fmt.Append(nil, revision))

	// The confirmation is part of this step, unless it has to wait behind events.
	if next := s.takeResponse(); next != nil {
		r.pending = slices.Insert(r.pending, 0, next)
		if response := next.body.(watch.Response); response.Created {
			r.deliver(next, response)
			return
		}
	}
	r.recordEvent(m, s.client.name+" requests a watch, whose confirmation waits behind other responses")
}

// deliver passes a response to its client, and notes where its watchers would resume.
func (r *Run) deliver(m *message, response watch.Response) {
	s := m.stream
	for _, w := range s.watchers {
		switch n := len(response.Events); {
		case response.Canceled, response.ID != w.request.ID && response.ID != watch.NoID:
		case response.Created:
			w.isConfirmed = true
			response.Revision = w.createdAt
		case n > 0:
			w.request.Start = response.Events[n-1].KV.ModRevision + 1
		default:
			w.request.Start = response.Revision + 1
		}
	}

	id := response.ID
	if response.Canceled && response.Created { // a refusal has no ID
		id = s.lastID
	}
	for _, w := range s.watchers {
		if id == w.request.ID || id == watch.NoID {
			r.record(steps.WatchResponded{Watch: w.recorded, Response: response})
		}
	}
	if response.Canceled {
		s.remove(id)
	}

	s.next = nil
	r.observe(m, nil) // the identity has the content
	m.results <- encode(api.WatchToWire(response))
}

// deliverBacklog turns the undelivered responses of a stream into those of a lagging one, and delivers the first.
func (r *Run) deliverBacklog(m *message) {
	s := m.stream
	revision := r.machine.Store().Revision()
	var parts []watch.Response
	for response, ok := m.body.(watch.Response), true; ok; response, ok = s.nextResponse() {
		parts = append(parts, outcome.Split(response, revision)...)
	}

	s.backlog = parts[1:]
	lag := fmt.Sprint("lags behind revision ", revision)
	r.recordFault(m, "the watch of "+s.client.name+" "+lag)
	r.deliverInstead(m, parts[0], lag)
}

func (r *Run) deliverWithoutPrevKV(m *message) {
	response := m.body.(watch.Response)
	revision := response.Events[0].KV.ModRevision
	r.compact(m, revision)
	r.deliverInstead(m, outcome.AfterCompaction(response, revision), "without PrevKv")
}

// deliverInstead delivers response in place of the body of m. change marks the replacement in the hash.
func (r *Run) deliverInstead(m *message, response watch.Response, change string) {
	m.identity.String(change)
	r.deliver(m, response)
}

// watchResponses discards what nobody waits for any more, and returns the responses that have become pending.
func (r *Run) watchResponses() (list []*message) {
	r.streams = slices.DeleteFunc(r.streams, func(s *stream) bool {
		isClosed := s.isBroken || s.ctx.Err() != nil
		if isClosed && s.watchStream != nil {
			s.watchStream.Close()
		}
		if isClosed && !s.isBroken {
			for _, w := range s.watchers {
				r.recordWatchEnd(w, context.Canceled)
			}
		}
		return isClosed
	})

	for _, s := range r.streams {
		if s.next != nil && !s.wants(s.next.body) {
			r.pending = without(r.pending, s.next)
			s.next = nil
		}
		if m := s.takeResponse(); m != nil {
			list = append(list, m)
		}
	}
	return list
}

// wants reports whether the client still needs a response or a resumption.
func (s *stream) wants(body any) bool {
	response, isResponse := body.(watch.Response)
	if !isResponse || response.ID == watch.NoID {
		return len(s.watchers) > 0
	}

	w := s.watcher(response.ID)
	return w != nil && (!response.Created || !w.isConfirmed)
}

// nextResponse removes the first response that is not pending yet.
func (s *stream) nextResponse() (response watch.Response, ok bool) {
	if len(s.backlog) > 0 {
		response = s.backlog[0]
		s.backlog = s.backlog[1:]
		return response, true
	}

	for s.watchStream != nil {
		response, ok = s.watchStream.Next()
		hadEvents := len(response.Events) > 0
		response.Events = outcome.WithoutNeighbour(response.Events)
		if !hadEvents || len(response.Events) > 0 {
			break
		}
	}
	return response, ok
}

// takeResponse returns a message with the next response. It is nil if there is none, or an earlier one is pending or
// unread.
func (s *stream) takeResponse() *message {
	for s.next == nil && len(s.results) == 0 {
		response, ok := s.nextResponse()
		if !ok {
			return nil
		}
		if !s.wants(response) {
			continue
		}

		s.next = s.newMessage(response, 0)
		if len(response.Events) > 0 {
			s.next.traits |= outcome.Events | outcome.NeedsHistory | outcome.PrevKV.If(response.Events[0].Prev != nil)
		}
		if w := s.watcher(response.ID); w != nil {
			s.next.identity = w.identity
			s.next.origin = w.recorded.Origin
		}
		response.ID = 0
		response.Events = sorted(response.Events)
		s.next.identity.String(fmt.Sprint(response))
		return s.next
	}
	return nil
}
