package simserver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server/frontend"
)

// watchStream implements frontend.WatchStream with simulated watches.
//
// Each watcher is a separate simulated watch, so that the trace shows which events each watcher received. Separate
// watches have separate latencies, but a real stream keeps its order. So each response is delivered a constant time
// after it was sent, about the longest latency, and watchers are announced in the order of the client's requests.
type watchStream struct {
	cluster *Cluster
	member  raft.ID
	// ctx identifies the client. Each watcher checks its token again, because that can expire while the stream is open.
	ctx context.Context // that of the stream
	// recorded is nil if the client records its own watches.
	recorded *steps.Stream
	origin   steps.Origin

	// Cluster.mu guards the remaining fields, and the watchers.

	responses chan watch.Response
	// queue holds the responses that are not yet due or don't fit into the channel, in the order of delivery. timer
	// expires when the first is due.
	queue []timedResponse
	timer *time.Timer
	// isHeld is set while a fault keeps the queue from the client.
	isHeld bool
	// complete is the time up to which the simulation had run when the timer last expired.
	complete unit.Time
	// Goroutines that wake in the same instant run in random order. So the next response waits at least until
	// nextDelivery, and each stream is late by a skew of its own, which comes from its first latency.
	nextDelivery, skew unit.Time

	watchers map[watch.ID]*watcher
	nextID   watch.ID
	// unannounced holds the oldest watcher that has had no response yet, and all watchers after it.
	unannounced []*watcher
	// lastAnnounced is the position of the last response to a request for a watcher.
	lastAnnounced position
	// progressWanted is set while the client waits for a progress notification for the whole stream.
	progressWanted bool
	// lastEvent is the highest revision of any event that has been delivered. progressOvertaken is set when a progress
	// notification for an earlier revision has been dropped, because a client that resumes from it gets
	// events twice.
	lastEvent         kv.Revision
	progressOvertaken bool
	ended             bool
	err               error
}

// position orders the responses of a stream: by the time at which they are due, and then by their first revision.
type position struct {
	due      unit.Time
	revision kv.Revision
	// isProgress puts a progress notification behind the events of its revision.
	isProgress bool
}

func (p position) after(q position) bool {
	order := cmp.Or(cmp.Compare(p.due, q.due), cmp.Compare(p.revision, q.revision))
	return order > 0 || (order == 0 && p.isProgress && !q.isProgress)
}

func later(p, q position) position {
	if p.after(q) {
		return p
	}
	return q
}

type timedResponse struct {
	position
	response watch.Response
}

// watcher is one watch of a watchStream. It forwards the simulator's events for that watch to the stream.
type watcher struct {
	stream *watchStream
	id     watch.ID
	create watch.CreateRequest
	// slotName is the name of the simulated client, such as "c1/2", that runs this watch on behalf of the real
	// client. It is "" before and after that.
	slotName string
	// backlog holds the watcher's responses until it is announced. last is the position of the last one after that.
	backlog   []timedResponse
	announced bool
	last      position
	// missed holds the compacted events that a watcher of the reliable client gets right after its first response.
	missed []kv.Event
	// canceled is set once the client has canceled the watcher.
	canceled bool
	// progressPending is set while this watcher owes a response to the client's progress request, and progress is the
	// revision of its last one.
	progressPending bool
	progress        kv.Revision
	// idle is set if the watcher has received no events since the last Tick, so a periodic progress notification is
	// due.
	idle bool
}

// spacing is the least time between two responses, and maxSkew bounds watchStream.skew.
const spacing, maxSkew = 10 * unit.Nanosecond, 100 * unit.Microsecond

// responseBuffer is the capacity of a stream's response channel.
const responseBuffer = 16

// Watch implements backend.Backend. It opens a watch stream, initially without watchers, for the client of ctx.
func (m *Member) Watch(ctx context.Context) frontend.WatchStream {
	s := &watchStream{
		cluster: m.cluster, member: m.orLeader(ctx).id, ctx: ctx,
		responses: make(chan watch.Response, responseBuffer), watchers: map[watch.ID]*watcher{},
	}
	if from, mustRecord := m.origin(ctx); mustRecord {
		s.recorded = m.cluster.recorder.NewStream(requiresLeader(ctx))
		s.origin = from
	}
	return s
}

// submit makes the simulation call f soon, with the lock held. sortKey orders the calls of one instant.
func (s *watchStream) submit(sortKey string, f func(at unit.Time)) {
	client, label := identifyClient(s.ctx)
	s.cluster.submit(input{member: s.member, client: client, label: label, content: sortKey, schedule: f})
}

// schedule makes the simulation execute an action.
func (s *watchStream) schedule(at unit.Time, a action.Action) {
	_ = s.cluster.world.Schedule(action.Scheduled{At: at, Action: a}) // fails only after the simulation has ended
}

// revision returns the current revision of the member's store, or 0 if the member is down.
func (s *watchStream) revision() kv.Revision {
	if r := s.cluster.world.Replica(s.member); r != nil {
		return r.Store().Revision()
	}
	return 0
}

// Responses implements frontend.WatchStream.
func (s *watchStream) Responses() <-chan watch.Response { return s.responses }

// Err implements frontend.WatchStream.
func (s *watchStream) Err() (err error) {
	s.cluster.Locked(func() { err = s.err })
	return err
}

// Next implements frontend.WatchStream. It refills the Responses channel after the reader has taken a response.
func (s *watchStream) Next() {
	again := false
	s.cluster.Locked(func() {
		s.flush()
		again = s.progressOvertaken
		s.progressOvertaken = false
	})
	if again {
		s.RequestProgress()
	}
}

// AwaitCapacity implements frontend.WatchStream. It never blocks, because the simulation must not depend on how fast
// the client reads.
func (*watchStream) AwaitCapacity(context.Context) error { return nil }

// sentAt returns the position of a response that the member sends at the given time.
func (s *watchStream) sentAt(t unit.Time) position {
	return position{due: t + s.cluster.config.Network.Latency.Max + 1}
}

// afterRoundTrip returns the position of a response that is not simulated, to a request that the client sends at t. It
// is not after that of any simulated response to a request of the same time.
func (s *watchStream) afterRoundTrip(t unit.Time) position {
	return s.sentAt(t + s.cluster.config.Network.Latency.Min - 1)
}

// send queues r for the Responses channel, behind all responses that are not after p.
func (s *watchStream) send(p position, r watch.Response) {
	if s.ended {
		return
	}
	i := sort.Search(len(s.queue), func(i int) bool { return s.queue[i].after(p) })
	s.queue = slices.Insert(s.queue, i, timedResponse{p, r})
	if i == 0 {
		s.flush()
	}
}

// flush moves the responses that are due into the Responses channel until it is full.
func (s *watchStream) flush() {
	for !s.isHeld && len(s.queue) > 0 && len(s.responses) < cap(s.responses) {
		due := max(s.queue[0].due+s.skew, s.nextDelivery)
		// The simulation may still produce an earlier response, so wait until it has run that far.
		if due > s.complete {
			delay := time.Duration(due - s.cluster.now())
			if s.timer == nil {
				s.timer = time.AfterFunc(delay, s.wake)
			} else {
				s.timer.Reset(delay)
			}
			return
		}

		r := s.queue[0].response
		s.queue[0] = timedResponse{} // for the garbage collector
		s.queue = s.queue[1:]
		s.nextDelivery = due + spacing

		if len(r.Events) > 0 {
			s.lastEvent = max(s.lastEvent, r.Events[len(r.Events)-1].KV.ModRevision)
		}
		if r.ID == watch.NoID && !r.Canceled && r.Revision < s.lastEvent {
			// Drop a progress notification that is older than a delivered event. Next requests a new one.
			s.progressOvertaken = true
		} else {
			s.recorded.Receive(r)
			s.responses <- r
		}
	}
}

// offerToFaults lets a fault hold back a response with events, and with it the whole stream.
func (s *watchStream) offerToFaults(r watch.Response) {
	client, _ := identifyClient(s.ctx)
	s.isHeld = s.isHeld || s.cluster.member(s.member).hold(s.ctx, Call{Events, client, r}, s.release)
}

// release continues a stream that was held.
func (s *watchStream) release(at unit.Time, fault CallFault) {
	var newest kv.Revision
	for _, r := range s.queue {
		newest = max(newest, r.response.Revision)
	}

	var queue []timedResponse
	for _, r := range s.queue {
		parts := []watch.Response{outcome.AfterCompaction(r.response, fault.Compacted)}
		if fault.IsLagging {
			parts = outcome.Split(parts[0], newest)
		}
		for _, part := range parts {
			queue = append(queue, timedResponse{r.position, part})
		}
	}

	s.isHeld = false
	s.queue = queue
	s.nextDelivery = max(s.nextDelivery, at+spacing)
	s.flush()
}

// wake delivers the responses that are due. In real time the simulation may be late, and must first produce those that
// come before them.
func (s *watchStream) wake() {
	now := s.cluster.now()
	s.cluster.advance()
	s.cluster.Locked(func() { s.complete = max(s.complete, now) })
	s.Next()
}

// finish closes the Responses channel and makes Err return err. Later calls have no effect.
func (s *watchStream) finish(err error) {
	if !s.ended {
		s.ended = true
		s.err = err
		s.queue = nil
		s.recorded.End(err)
		close(s.responses)
	}
}

// Create implements frontend.WatchStream.
func (s *watchStream) Create(r watch.CreateRequest) {
	if r.Key == "" {
		r.Key = "\x00" // as in etcd
	}
	s.recorded.Create(s.origin, r)
	x := &watcher{stream: s, id: r.ID, create: r}
	var err error
	s.cluster.Locked(func() { err = s.add(x) })

	client, _ := identifyClient(s.ctx)
	request := action.Watch{Span: r.Span, Start: r.Start, PrevKV: r.PrevKV, Once: true}
	start := func(at unit.Time, _ CallFault) {
		if client == Reliable {
			x.missed, request.Start = s.cluster.discarded.missedBy(r)
		}
		if err == nil && !s.ended {
			x.slotName, err = s.cluster.startInSlot(client, at, x, func(name string) action.Action {
				return action.StartWatch{
					Client: name, Member: action.Target(s.member),
					Caller: frontend.Caller(s.ctx), // not simulatedCaller, since authentication might be enabled later
					Watch:  request,
				}
			})
		}
		if err != nil {
			s.remove(x, at)
			x.send(s.afterRoundTrip(at), watch.Response{
				ID: watch.NoID, Created: true, Canceled: true, Reason: err.Error(), Revision: s.revision(),
			})
		}
	}

	s.submit(fmt.Sprintf("watch %+v %d", r, x.id), func(at unit.Time) {
		text := "watch " + kv.Quote(r.Key) // without the revision, which may differ each time in a storm
		a := &s.cluster.activity
		a.watchesNeighbour = a.watchesNeighbour || r.Contains(outcome.NeighbourKey)
		if client != Reliable {
			a.traffic.Calls++
			a.traffic.Work++
			a.noteRepetition(at, client, text, text)
		}

		if !s.cluster.member(s.member).hold(s.ctx, Call{Watch, client, text}, start) {
			start(at, CallFault{})
		}
	})
}

// add validates a new watcher, and assigns it an ID if it has none. That happens in the order of the client's requests.
func (s *watchStream) add(x *watcher) error {
	// Even an invalid watcher is queued, because its error must keep its place among the responses.
	s.unannounced = append(s.unannounced, x)
	switch r := &x.create; {
	case r.End != "" && r.End != "\x00" && r.End <= r.Key:
		// An End of "" means a single key, and "\x00" all keys from Key on.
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

	s.watchers[x.id] = x
	x.progressPending = s.progressWanted // the notification will apply to x too
	return nil
}

// remove takes x out of the stream, which then no longer waits for its progress.
func (s *watchStream) remove(x *watcher, at unit.Time) {
	if s.watchers[x.id] == x {
		delete(s.watchers, x.id)
	}
	s.mergeProgress(s.sentAt(at))
}

// Cancel implements frontend.WatchStream.
func (s *watchStream) Cancel(id watch.ID) {
	s.recorded.Cancel(id)
	var x *watcher
	s.cluster.Locked(func() {
		if x = s.watchers[id]; x != nil {
			delete(s.watchers, id) // the client may use the ID again at once
		}
	})

	s.submit(fmt.Sprint("cancel ", id), func(at unit.Time) {
		if x != nil {
			x.canceled = true
			// Otherwise forward cancels it after its first response.
			if x.isCreated() {
				x.cancel(at)
			}
		}
	})
}

// isCreated reports whether the watcher has had its first response.
func (x *watcher) isCreated() bool { return x.announced || len(x.backlog) > 0 }

// cancel stops the watcher, and confirms that to the client.
func (x *watcher) cancel(at unit.Time) {
	s := x.stream
	x.stop(at)
	x.send(s.afterRoundTrip(at), watch.Response{ID: x.id, Canceled: true, Revision: s.revision()})
	// A new watcher may reuse the ID, so it must be announced after this response.
	s.lastAnnounced = later(s.lastAnnounced, x.last)
	s.remove(x, at)
}

// stop ends the simulated watch, if it runs.
func (x *watcher) stop(at unit.Time) {
	if x.slotName != "" {
		x.stream.schedule(at, action.StopWatch{Client: x.slotName})
	}
	x.slotName = ""
}

// RequestProgress implements frontend.WatchStream.
func (s *watchStream) RequestProgress() { s.submit("progress", s.requestProgress) }

// requestProgress asks all watchers for their progress. Those that are not yet created are asked when they are.
func (s *watchStream) requestProgress(at unit.Time) {
	s.progressWanted = len(s.watchers) > 0 // as in etcd, there is no response without one
	for _, x := range s.sortedWatchers() {
		x.progressPending = true
		if x.isCreated() {
			x.requestProgress(at)
		}
	}
}

// mergeProgress sends the progress notification that the client waits for, once all watchers have reported theirs. It
// has their lowest revision.
func (s *watchStream) mergeProgress(p position) {
	if !s.progressWanted {
		return
	}

	var lowest kv.Revision
	for _, x := range s.watchers {
		if x.progressPending || !x.announced {
			return
		}
		lowest = min(cmp.Or(lowest, x.progress), x.progress)
		p = later(p, x.last)
	}

	s.progressWanted = false
	// lowest is 0 if no watcher is left. NoID addresses the whole stream.
	if lowest != 0 {
		s.send(p, watch.Response{ID: watch.NoID, Revision: lowest})
	}
}

// Tick implements frontend.WatchStream. It requests a progress notification for each ProgressNotify watcher that has
// had no events since the last Tick.
func (s *watchStream) Tick() {
	s.submit("tick", func(at unit.Time) {
		for _, x := range s.sortedWatchers() {
			if x.create.ProgressNotify && x.idle {
				x.requestProgress(at)
			}
			x.idle = true
		}
	})
}

// sortedWatchers returns the stream's watchers in the order of their IDs.
func (s *watchStream) sortedWatchers() []*watcher {
	return slices.SortedFunc(maps.Values(s.watchers), func(a, b *watcher) int { return cmp.Compare(a.id, b.id) })
}

// requestProgress schedules a request for a progress notification on x's simulated watch.
func (x *watcher) requestProgress(at unit.Time) {
	if x.slotName != "" {
		x.stream.schedule(at, action.RequestProgress{Client: x.slotName})
	}
}

// Close implements frontend.WatchStream.
func (s *watchStream) Close() {
	s.submit("close", func(at unit.Time) {
		for _, x := range append(s.sortedWatchers(), s.unannounced...) {
			x.stop(at)
		}
		s.finish(nil)
	})
}

// handleEvent forwards the watch response in e, if any, to the stream. It reports whether the watch is still open.
func (x *watcher) handleEvent(e *trace.Event) bool {
	switch e.Kind {
	case trace.WatchDelivered:
		if x.stream.skew == 0 {
			// Each stream is late by an amount of its own, so that streams don't wake in the same instant. 0 means not
			// yet chosen.
			x.stream.skew = 1 + (e.Time-e.Sent)%maxSkew
		}
		// A watcher that has been stopped has no slot, and gets no more responses.
		if x.slotName != "" {
			x.forward(x.stream.sentAt(e.Sent), *e.WatchResponse, e.Time+1)
		}
	case trace.WatchClosed:
		if e.Cause == trace.CauseConnection || e.Cause == trace.CauseDown {
			x.fail(connectionError(e.Cause))
		}
		x.slotName = ""
		x.stream.remove(x, e.Time+1)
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

// forward sends a response of the simulated watch to the stream, under the client's watch ID. next is the earliest
// time for further actions.
func (x *watcher) forward(p position, r watch.Response, next unit.Time) {
	// The refusal of a new watcher keeps NoID.
	if r.ID != watch.NoID || !r.Canceled {
		r.ID = x.id
	}

	switch {
	case r.Canceled:
		x.send(p, r)
	case r.Created:
		x.send(p, r)
		x.forwardEvents(p, watch.Response{ID: r.ID, Revision: r.Revision, Events: x.missed})
		x.missed = nil
		if x.canceled {
			x.cancel(next)
		} else if x.progressPending {
			x.requestProgress(next)
		}
	case len(r.Events) > 0:
		x.forwardEvents(p, r)
	case x.progressPending:
		// This is the watcher's share of a progress notification for the whole stream.
		x.progressPending = false
		x.progress = r.Revision
	default:
		// All that a member sends during an fsync is due at the same time.
		p.revision = r.Revision
		p.isProgress = true
		x.send(p, r)
	}
	if len(r.Events) == 0 {
		x.stream.mergeProgress(p)
	}
}

// forwardEvents sends the events that the watcher's filters let pass, in fragments if it allows them.
func (x *watcher) forwardEvents(p position, r watch.Response) {
	r.Events = outcome.WithoutNeighbour(r.Events)
	if x.create.NoPut || x.create.NoDelete {
		r.Events = lists.Without(r.Events, func(e kv.Event) bool {
			return (x.create.NoPut && e.Kind == kv.EventPut) || (x.create.NoDelete && e.Kind == kv.EventDelete)
		})
	}
	if len(r.Events) == 0 {
		return
	}

	x.stream.offerToFaults(r)
	x.idle = false
	p.revision = r.Events[0].KV.ModRevision
	if !x.create.Fragment {
		x.send(p, r)
		return
	}
	for _, part := range r.Fragments() {
		x.send(p, part)
	}
}

// send passes r to the stream, behind the watcher's earlier responses and the first one of each earlier watcher.
func (x *watcher) send(p position, r watch.Response) {
	s := x.stream
	if x.announced {
		x.last = later(p, x.last)
		s.send(x.last, r)
		return
	}

	x.backlog = append(x.backlog, timedResponse{p, r})
	// A watcher is announced by its first response. Announce, in the order of their requests, all that now have one.
	for len(s.unannounced) > 0 && len(s.unannounced[0].backlog) > 0 {
		next := s.unannounced[0]
		s.unannounced = s.unannounced[1:]
		backlog := next.backlog
		next.backlog = nil

		s.lastAnnounced = later(backlog[0].position, s.lastAnnounced)
		next.last = s.lastAnnounced
		next.announced = true
		for _, r := range backlog {
			next.send(r.position, r.response)
		}
	}
}
