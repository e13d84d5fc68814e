package raftsim

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// watcher is the state of a watching client.
//
//	open ─► created ─► events … ─┬─ crash, no response ─► open at the next member
//	                             └─ compacted ────────► read the keys, then open
type watcher struct {
	// watch is what the client watches, or nil. target selects the member.
	watch  *action.Watch
	target action.Target
	// next is the first revision whose events the client does not know completely, or 0 if
	// there is none yet.
	next kv.Revision
	// compactRevision is the oldest available revision if next is compacted, and otherwise 0. The client then resyncs
	// by reading the keys; resyncOpPlusOne is the index of that operation plus one, or 0.
	compactRevision kv.Revision
	resyncOpPlusOne int
	// failures counts the attempts since the last response.
	failures int
	// stream is the number of the open stream, or 0. arrived reports whether its request has
	// reached the member.
	stream  uint64
	arrived bool
	// lastResponseAt is the time of the last response. progressRequested reports whether the client has requested a
	// progress notification since then.
	lastResponseAt    unit.Time
	progressRequested bool
	// events counts the received events.
	events int64
	// busyUntil is the time until which the client processes the received responses.
	busyUntil unit.Time
}

// watchLater opens a client's next stream after a pause.
func (w *World) watchLater(i int, pause unit.Time) {
	w.queue.add(w.now+pause, scheduledEvent{kind: doOpenStream, client: i})
}

// resumeWatch opens a client's next stream, unless there is one. If events that the client needs are
// compacted, it first reads the keys.
func (w *World) resumeWatch(i int) {
	x := &w.clients[i].watcher
	switch {
	case x.watch == nil || x.stream != 0 || x.resyncOpPlusOne != 0:
	case x.compactRevision != 0 && w.config.Rules.Client.MustRead(x.next, x.compactRevision):
		w.startResync(i)
	default:
		w.openStream(i, max(x.next, x.compactRevision))
	}
}

// startResync reads the watched keys. If the client has another request in progress, it tries
// again later.
func (w *World) startResync(i int) {
	c := &w.clients[i]
	if c.op >= 0 {
		w.watchLater(i, minBackoff)
		return
	}
	c.watcher.resyncOpPlusOne = w.record.NumOps() + 1
	w.invoke(i, c.watcher.target, kv.RangeRequest{Span: c.watcher.watch.Span}, false)
}

// finishResync handles the end of the read that startResync sent. The watch resumes right after the revision of that
// read.
func (w *World) finishResync(op *record.Op) {
	x := &w.clients[op.Client].watcher
	x.resyncOpPlusOne = 0
	if op.Outcome != linearize.Answered {
		w.retryWatchLater(op.Client)
		return
	}
	x.next, x.compactRevision = max(x.next, op.Response.At()+1), 0
	w.watchLater(op.Client, 0)
}

// openStream opens a stream at a member, starting with a revision.
func (w *World) openStream(i int, start kv.Revision) {
	c, config := &w.clients[i], &w.config.Clients[i]
	x := &c.watcher
	c.endpoint = w.memberFor(c, x.target)
	create := watch.CreateRequest{Span: x.watch.Span, Start: start, PrevKV: x.watch.PrevKV}
	s := record.WatchStream{
		Client: i, Name: config.Name, Member: c.endpoint, Create: create, Next: x.next,
	}
	number := w.record.OpenStream(s)
	x.stream, x.compactRevision, x.lastResponseAt, x.progressRequested, x.busyUntil = number, 0, w.now, false, w.now
	w.emit(trace.Event{Kind: trace.WatchOpened, Member: s.Member, Client: s.Name, N: number, Watch: &s.Create})
	w.sendToMember(c, s.Member, scheduledEvent{kind: doWatchCreate, client: i, number: number})
	if x.watch.Progress {
		w.queue.add(w.now+config.Timeout/2, scheduledEvent{kind: doIdleCheck, client: i, number: number})
	}
}

// deliverToStream delivers a client's watch message to its member. The member ignores it if the
// stream belongs to an earlier incarnation.
func (w *World) deliverToStream(x scheduledEvent) {
	h, c := w.host(x.member), &w.clients[x.client]
	if x.kind == doWatchCreate && h.replica != nil && c.watcher.stream == x.number {
		c.watcher.arrived = true
	}
	if h.postponeIfSuspended(x) {
		return
	}
	switch {
	case x.kind == doWatchCreate && h.replica == nil:
		w.sendToClient(x.member, scheduledEvent{
			kind: doStreamLost, client: x.client, number: x.number, cause: trace.CauseDown,
		})
	case x.kind == doWatchCreate:
		w.stepMember(h, replica.WatchCreate{
			Stream: x.number, Create: w.record.Stream(x.number).Create, RequireLeader: c.watcher.watch.RequireLeader,
		})
		w.stepIfUp(h, replica.WatchCredit{Stream: x.number, N: cmp.Or(c.watcher.watch.Window, action.DefaultWindow)})
	case x.kind == doWatchCredit:
		w.stepIfUp(h, replica.WatchCredit{Stream: x.number, N: 1})
	case x.kind == doWatchProgress && h.replica != nil:
		w.stepMember(h, replica.WatchProgress{Stream: x.number})
		w.sendToClient(x.member, scheduledEvent{kind: doStreamAlive, client: x.client, number: x.number})
	case x.kind == doWatchProgress:
	case x.kind == doWatchClose:
		w.stepIfUp(h, replica.WatchClose{Stream: x.number})
	default:
		panic(fmt.Sprintf("raftsim: event %d does not belong to a stream", x.kind))
	}
}

func (w *World) stepIfUp(h *host, in replica.Input) {
	if h.replica != nil {
		w.stepMember(h, in)
	}
}

// sendWatchResponses sends a member's watch responses to the clients.
func (w *World) sendWatchResponses(h *host, list []replica.WatchResponse) {
	for i := range list {
		x := list[i]
		client := w.record.Stream(x.Stream).Client
		w.sendToClient(h.id, scheduledEvent{
			kind: doWatchResponse, client: client, number: x.Stream, response: &x.Response,
		})
	}
}

// breakStreams notifies the clients that watch at a stopped member.
func (w *World) breakStreams(id raft.ID) {
	for i := range w.clients {
		x := &w.clients[i].watcher
		if x.stream != 0 && x.arrived && w.record.Stream(x.stream).Member == id {
			w.sendToClient(id, scheduledEvent{
				kind: doStreamLost, client: i, number: x.stream, cause: trace.CauseConnection,
			})
		}
	}
}

// handleWatcherEvent handles the messages and timers of a watching client. It ignores those of
// streams that are no longer open.
func (w *World) handleWatcherEvent(event scheduledEvent) {
	x := &w.clients[event.client].watcher
	switch {
	case event.kind == doOpenStream:
		w.resumeWatch(event.client)
	case event.number != x.stream:
	case event.kind == doWatchResponse:
		w.receiveWatchResponse(event)
	case event.kind == doResponseProcessed:
		w.sendToMember(&w.clients[event.client], event.member, scheduledEvent{
			kind: doWatchCredit, client: event.client, number: event.number,
		})
	case event.kind == doIdleCheck:
		w.checkIdleStream(event)
	case event.kind == doStreamAlive:
		x.lastResponseAt, x.progressRequested = w.now, false
	case event.kind == doStreamLost:
		w.closeStream(event.client, event.cause)
		w.openAtNextMember(event.client)
	default:
		panic(fmt.Sprintf("raftsim: event %d does not belong to a watching client", event.kind))
	}
}

// receiveWatchResponse processes a response. After the think time, it allows the member to send
// another one.
func (w *World) receiveWatchResponse(event scheduledEvent) {
	c, r := &w.clients[event.client], *event.response
	w.record.Deliver(record.Delivery{
		Client: event.client, Stream: event.number, Member: event.from, At: w.now, Response: r,
	})
	w.emit(trace.Event{
		Kind:          trace.WatchDelivered,
		Member:        event.from,
		Client:        w.config.Clients[event.client].Name,
		N:             event.number,
		WatchResponse: event.response,
		Sent:          event.sent,
	})
	x := &c.watcher
	x.lastResponseAt, x.progressRequested = w.now, false
	if !r.Created || !r.Canceled { // else the member refuses the watch
		x.failures = 0
	}
	x.events += int64(len(r.Events))
	x.next = nextRevision(x.next, &r)
	switch {
	case r.CompactRevision != 0:
		w.cancelStream(event.client, trace.CauseCompacted)
		if !x.watch.Once {
			x.compactRevision = r.CompactRevision
			w.watchLater(event.client, minBackoff)
		}
		return
	case r.Canceled:
		w.cancelStream(event.client, trace.CauseCanceled)
		w.openAtNextMember(event.client)
		return
	}
	think := w.rng.Duration(c.nextKey(random.ThinkTime, event.client), w.config.Clients[event.client].Think)
	x.busyUntil = max(x.busyUntil, w.now) + think
	w.queue.add(x.busyUntil, scheduledEvent{
		kind: doResponseProcessed, client: event.client, member: event.from, number: event.number,
	})
}

// nextRevision returns the client's next revision after a response, where next is the one before it.
// If the response is a fragment, its last revision is not complete yet.
func nextRevision(next kv.Revision, r *watch.Response) kv.Revision {
	switch {
	case len(r.Events) > 0:
		last := r.Events[len(r.Events)-1].KV.ModRevision
		if r.Fragment {
			return max(next, last)
		}
		return max(next, last+1)
	case r.Canceled:
		return next
	case r.Created && next > 0:
		return next // events before r.Revision may still follow
	default:
		return max(next, r.Revision+1)
	}
}

// checkIdleStream requests a progress notification if a stream has been silent for half of the
// client's timeout. If the member does not react within the other half, it closes the stream. A
// member that can't report progress reacts as well: like etcd, it is silent about a watch that
// starts after the newest revision, but its connection is alive.
func (w *World) checkIdleStream(event scheduledEvent) {
	c, half := &w.clients[event.client], w.config.Clients[event.client].Timeout/2
	x := &c.watcher
	switch {
	case x.progressRequested:
		w.cancelStream(event.client, trace.CauseTimeout)
		w.openAtNextMember(event.client)
	case w.now < x.lastResponseAt+half:
		w.queue.add(x.lastResponseAt+half, event)
	default:
		x.progressRequested = true
		w.sendToMember(c, c.endpoint, scheduledEvent{kind: doWatchProgress, client: event.client, number: x.stream})
		w.queue.add(w.now+half, event)
	}
}

// cancelStream closes a stream from the client's side.
func (w *World) cancelStream(i int, cause trace.Cause) {
	c := &w.clients[i]
	w.sendToMember(c, c.endpoint, scheduledEvent{kind: doWatchClose, client: i, number: c.watcher.stream})
	w.closeStream(i, cause)
}

// closeStream records the end of a stream.
func (w *World) closeStream(i int, cause trace.Cause) {
	x := &w.clients[i].watcher
	s := w.record.CloseStream(x.stream, cause)
	w.emit(trace.Event{Kind: trace.WatchClosed, Member: s.Member, Client: s.Name, N: x.stream, Cause: cause})
	x.stream, x.arrived = 0, false
}

// openAtNextMember opens a stream at the next member, after a pause. A client that watches at a
// certain member stays there, unless that one was removed and never comes back.
func (w *World) openAtNextMember(i int) {
	c := &w.clients[i]
	if c.watcher.watch.Once {
		return
	}
	if h := w.resolveTarget(c.watcher.target); h != nil && h.isRemoved() {
		c.watcher.target = action.AnyMember
	}
	c.endpoint = w.nextEndpoint(c.endpoint)
	w.retryWatchLater(i)
}

// retryWatchLater continues the client's watch after a pause.
func (w *World) retryWatchLater(i int) {
	x := &w.clients[i].watcher
	w.watchLater(i, backoff(x.failures))
	x.failures++
}
