package simserver

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// watchStream implements server.WatchStream. Each of its watchers is a separate simulated watch, so that the trace
// shows which events each watcher received. Cluster.mu guards all fields.
type watchStream struct {
	member        *Member
	client, label string
	requireLeader bool

	responses chan watch.Response
	// queue buffers watch responses while the responses channel is full.
	queue    []watch.Response
	watchers map[watch.ID]*watcher
	nextID   watch.ID
	// progressPending counts the watchers that have yet to respond to the client's progress request.
	progressPending int
	// minProgress is the lowest revision that any watcher has reported for the pending progress request.
	minProgress kv.Revision
	ended       bool
	err         error
}

// watcher is one watch of a watchStream. It forwards the simulator's events for that watch to the stream.
type watcher struct {
	stream *watchStream
	id     watch.ID
	create watch.CreateRequest
	// slotName is the name of the simulated client, such as "c1/2", that runs this watch on behalf of the real
	// client.
	slotName string
	// progressPending is set while this watcher owes a response to the client's progress request.
	progressPending bool
	// idle is set if the watcher has received no events since the last Tick, so a periodic progress notification is
	// due.
	idle bool
}

// responseBuffer is the capacity of a stream's response channel.
const responseBuffer = 16

// Watch implements server.Backend. It opens a watch stream, initially without watchers, for the client of ctx.
func (m *Member) Watch(ctx context.Context) server.WatchStream {
	s := &watchStream{
		member:        m,
		requireLeader: requiresLeader(ctx),
		responses:     make(chan watch.Response, responseBuffer),
		watchers:      map[watch.ID]*watcher{},
	}
	s.client, s.label = identifyClient(ctx)
	return s
}

// submit queues fn to be called by the simulation's goroutine, unless the stream has ended by then. sortKey orders
// simultaneous requests.
func (s *watchStream) submit(sortKey string, fn func(at unit.Time)) {
	s.member.cluster.submit(input{
		member: s.member.id, client: s.client, label: s.label, content: sortKey,
		schedule: func(at unit.Time) {
			if !s.ended {
				fn(at)
			}
		},
	})
}

// Responses implements server.WatchStream.
func (s *watchStream) Responses() <-chan watch.Response { return s.responses }

// Err implements server.WatchStream.
func (s *watchStream) Err() error {
	s.member.cluster.mu.Lock()
	defer s.member.cluster.mu.Unlock()
	return s.err
}

// Next implements server.WatchStream. It refills the Responses channel after the reader has taken a response.
func (s *watchStream) Next() {
	s.member.cluster.mu.Lock()
	defer s.member.cluster.mu.Unlock()
	s.flush()
}

// AwaitCapacity implements server.WatchStream. It never blocks, because the simulation must not depend on how fast the
// client reads.
func (*watchStream) AwaitCapacity(context.Context) error { return nil }

// send queues r for the Responses channel, without blocking.
func (s *watchStream) send(r watch.Response) {
	s.queue = append(s.queue, r)
	s.flush()
}

// flush moves queued responses into the Responses channel until it is full.
func (s *watchStream) flush() {
	for len(s.queue) > 0 && !s.ended {
		select {
		case s.responses <- s.queue[0]:
			s.queue = s.queue[1:]
		default:
			return
		}
	}
}

// finish closes the Responses channel and makes Err return err. Later calls have no effect.
func (s *watchStream) finish(err error) {
	if !s.ended {
		s.ended, s.err = true, err
		close(s.responses)
	}
}

// Create implements server.WatchStream.
func (s *watchStream) Create(r watch.CreateRequest) {
	s.submit(fmt.Sprintf("watch %+v", r), func(at unit.Time) {
		if err := s.create(r, at); err != nil {
			s.send(watch.Response{ID: watch.NoID, Created: true, Canceled: true, Reason: err.Error()})
		}
	})
}

// create validates r, assigns a watch ID if r has none, and starts the simulated watch at startTime.
func (s *watchStream) create(r watch.CreateRequest, startTime unit.Time) (err error) {
	if r.Key == "" {
		r.Key = "\x00" // as in etcd
	}
	x := &watcher{stream: s, id: r.ID, create: r}
	switch {
	case r.End != "" && r.End != "\x00" && r.End <= r.Key:
		return watch.ErrEmptyRange
	case r.ID != 0 && s.watchers[r.ID] != nil:
		return watch.ErrDuplicateID
	case r.ID == 0:
		for s.watchers[s.nextID] != nil {
			s.nextID++
		}
		x.id = s.nextID
		s.nextID++
	}
	x.slotName, err = s.member.cluster.startInSlot(s.client, startTime, x, func(name string) action.Action {
		return action.StartWatch{Client: name, Member: action.Target(s.member.id), Watch: action.Watch{
			Span: r.Span, Start: r.Start, PrevKV: r.PrevKV, RequireLeader: s.requireLeader, Once: true,
		}}
	})
	if err == nil {
		s.watchers[x.id] = x
	}
	return err
}

// Cancel implements server.WatchStream.
func (s *watchStream) Cancel(id watch.ID) {
	s.submit(fmt.Sprint("cancel ", id), func(at unit.Time) {
		if x := s.watchers[id]; x != nil {
			s.stopWatcher(x, at)
			s.send(watch.Response{ID: id, Canceled: true, Revision: s.revision()})
		}
	})
}

// stopWatcher removes x from the stream, and stops its simulated watch at stopTime.
func (s *watchStream) stopWatcher(x *watcher, stopTime unit.Time) {
	delete(s.watchers, x.id)
	s.schedule(stopTime, action.StopWatch{Client: x.slotName})
}

// revision returns the current revision of the member's store, or 0 if the member is down.
func (s *watchStream) revision() kv.Revision {
	if r := s.member.cluster.world.Replica(s.member.id); r != nil {
		return r.Store().Revision()
	}
	return 0
}

// RequestProgress implements server.WatchStream.
func (s *watchStream) RequestProgress() {
	s.submit("progress", func(at unit.Time) {
		s.progressPending, s.minProgress = len(s.watchers), 0
		if s.progressPending == 0 {
			s.send(watch.Response{ID: watch.NoID, Revision: s.revision()})
		}
		for _, id := range s.sortedIDs() {
			s.requestWatcherProgress(s.watchers[id], at)
			s.watchers[id].progressPending = true
		}
	})
}

// Tick implements server.WatchStream. It requests a progress notification for each ProgressNotify watcher that has had
// no events since the last Tick.
func (s *watchStream) Tick() {
	s.submit("tick", func(at unit.Time) {
		for _, id := range s.sortedIDs() {
			x := s.watchers[id]
			if x.create.ProgressNotify && x.idle {
				s.requestWatcherProgress(x, at)
			}
			x.idle = true
		}
	})
}

// sortedIDs returns the IDs of the stream's watchers in ascending order.
func (s *watchStream) sortedIDs() []watch.ID {
	return slices.Sorted(maps.Keys(s.watchers))
}

// requestWatcherProgress schedules a request for a progress notification on x's simulated watch.
func (s *watchStream) requestWatcherProgress(x *watcher, at unit.Time) {
	s.schedule(at, action.RequestProgress{Client: x.slotName})
}

// schedule makes the simulation execute act at virtual time t. It ignores errors, because they occur only after the
// simulation has ended.
func (s *watchStream) schedule(t unit.Time, act action.Action) {
	_ = s.member.cluster.world.Schedule(action.Scheduled{At: t, Action: act})
}

// Close implements server.WatchStream.
func (s *watchStream) Close() {
	s.submit("close", func(at unit.Time) {
		for _, id := range s.sortedIDs() {
			s.stopWatcher(s.watchers[id], at)
		}
		s.finish(nil)
	})
}

// handleEvent forwards the watch response in e, if any, to the stream. It reports whether the watch is still open.
func (x *watcher) handleEvent(e *trace.Event) bool {
	switch e.Kind {
	case trace.WatchDelivered:
		x.forward(*e.WatchResponse)
	case trace.WatchClosed:
		delete(x.stream.watchers, x.id)
		return false
	case trace.ActionDone: // the watch was stopped before it began
		_, stopped := e.Action.(action.StopWatch)
		return !stopped
	default:
	}
	return true
}

// fail ends the watcher's whole stream with err.
func (x *watcher) fail(err error) { x.stream.finish(err) }

// forward sends a response of the simulated watch to the stream, under the client's watch ID.
func (x *watcher) forward(r watch.Response) {
	s := x.stream
	switch {
	case r.ID == watch.NoID && r.Canceled && r.Reason == kv.ErrNoLeader.Error():
		s.finish(kv.ErrNoLeader) // as in etcd, this ends the whole stream
		return
	case r.ID == watch.NoID && r.Canceled:
		s.send(r)
		return
	case r.Created || r.Canceled:
	case len(r.Events) == 0:
		x.forwardProgress(r)
		return
	default:
		x.idle = false
		if r.Events = x.filterEvents(r.Events); len(r.Events) == 0 {
			return
		}
	}
	r.ID = x.id
	s.send(r)
}

// filterEvents returns events without the puts or deletes that the watch's NoPut and NoDelete options exclude.
func (x *watcher) filterEvents(events []kv.Event) []kv.Event {
	if !x.create.NoPut && !x.create.NoDelete {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e kv.Event) bool {
		return x.create.NoPut && e.Kind == kv.EventPut || x.create.NoDelete && e.Kind == kv.EventDelete
	})
}

// forwardProgress passes the progress notification r to the stream. If r answers a stream-wide RequestProgress, the
// responses of all watchers are merged into one notification with their lowest revision.
func (x *watcher) forwardProgress(r watch.Response) {
	s := x.stream
	if !x.progressPending {
		r.ID = x.id
		s.send(r)
		return
	}
	x.progressPending = false
	if s.progressPending--; s.minProgress == 0 || r.Revision < s.minProgress {
		s.minProgress = r.Revision
	}
	if s.progressPending == 0 {
		s.send(watch.Response{ID: watch.NoID, Revision: s.minProgress})
	}
}
