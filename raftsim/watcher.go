package raftsim

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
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
	// watch holds the watched key range and options, or is nil if the client is not watching.
	watch  *action.Watch
	target action.Target
	caller auth.Caller
	// next is the revision at which the watch would resume: the first not fully received, or 0 if not yet known.
	next kv.Revision
	// compactRevision is the oldest available revision if compaction keeps the watch from resuming, and otherwise 0.
	compactRevision kv.Revision
	// resyncing is set while the client's operation in progress is the read that recovers from a compacted watch.
	resyncing bool
	// failures counts the failed attempts to resume the watch since the last response. It determines the backoff.
	failures int
	// stream is the ID of the client's open watch stream, or 0 if there is none.
	stream uint64
	// arrived is set once the request that creates the watch has reached the member.
	arrived bool
	// lastResponseAt is when the client last heard from the member on its watch stream.
	lastResponseAt unit.Time
	// progressRequested is set if the client has asked for a progress notification since the last watch response.
	progressRequested bool
	// busyUntil is the time until which the client processes the received responses.
	busyUntil unit.Time
}

// scheduleWatchOpen schedules client c to open its next watch stream after the given delay.
func (w *World) scheduleWatchOpen(c *client, delay unit.Time) {
	w.queue.add(w.now+delay, scheduledEvent{kind: doOpenStream, client: c.index})
}

// resumeWatch opens a watch stream for client c, unless one is open. If the revision at which to resume is compacted,
// the client first rereads the watched keys.
func (w *World) resumeWatch(c *client) {
	x := &c.watcher
	switch {
	case x.watch == nil || x.stream != 0 || x.resyncing: // stopped, open, or rereading its keys
	case x.compactRevision != 0 && w.config.Rules.Client.MustRead(x.next, x.compactRevision):
		w.startResync(c)
	default:
		// compactRevision is the higher one only if an injected bug has skipped the reread.
		w.openStream(c, max(x.next, x.compactRevision))
	}
}

// startResync makes client c reread its watched keys after missing compacted events. A busy client tries again later.
func (w *World) startResync(c *client) {
	if c.op >= 0 {
		w.scheduleWatchOpen(c, minBackoff)
		return
	}

	c.watcher.resyncing = true
	w.invoke(c, c.watcher.target, c.watcher.caller, kv.RangeRequest{Span: c.watcher.watch.Span}, false)
}

// finishResync handles the end of op, the read with which a client recovers from a compacted watch. On success, the
// watch resumes right after the read's revision; otherwise the read is retried.
func (w *World) finishResync(c *client, op *record.Op) {
	x := &c.watcher
	x.resyncing = false
	if op.Outcome != linearize.Completed {
		w.retryWatchLater(c)
		return
	}

	x.next = max(x.next, op.Response.At()+1)
	x.compactRevision = 0
	w.scheduleWatchOpen(c, 0)
}

// openStream makes client c open a watch stream that begins at startRev.
func (w *World) openStream(c *client, startRev kv.Revision) {
	x := &c.watcher
	c.endpoint = w.memberFor(c, x.target)

	create := watch.CreateRequest{Span: x.watch.Span, Start: startRev, PrevKV: x.watch.PrevKV}
	s := record.WatchStream{
		Client: c.index, Name: c.name, Member: c.endpoint, Create: create, Next: x.next,
	}
	number := w.record.OpenStream(s)

	x.stream = number
	x.compactRevision = 0
	x.lastResponseAt = w.now
	x.progressRequested = false
	x.busyUntil = w.now

	w.emit(trace.Event{
		Kind: trace.WatchOpened, Member: s.Member, Client: s.Name, N: number, Watch: &s.Create,
		Caller: callerOrNil(x.caller),
	})
	w.sendOnStream(c, doWatchCreate)

	if x.watch.Progress {
		half := w.config.Clients[c.index].Timeout / 2
		w.queue.add(w.now+half, scheduledEvent{kind: doIdleCheck, client: c.index, number: number})
	}
}

// deliverToStream delivers x, a client's message on a watch stream, to x.member. The member ignores x if it has
// restarted since the stream was opened.
func (w *World) deliverToStream(x scheduledEvent) {
	h := w.host(x.member)
	c := &w.clients[x.client]
	if h.replica == nil {
		if x.kind == doWatchCreate {
			w.sendToClient(h.id, streamLost(x.client, x.number, trace.CauseDown))
		}
		return
	}

	// From now on, a crash of the member breaks the stream, even if the request is only postponed.
	if x.kind == doWatchCreate && c.watcher.stream == x.number {
		c.watcher.arrived = true
	}
	if h.postponeIfSuspended(x) {
		return
	}
	if x.kind == doWatchCreate && c.watcher.watch == nil { // canceled while the request was in flight
		return
	}

	switch x.kind {
	case doWatchCreate:
		w.createWatch(h, x.number, &c.watcher)
	case doWatchCredit:
		w.stepMember(h, replica.WatchCredit{Stream: x.number, N: 1})
	case doWatchProgress:
		w.stepMember(h, replica.WatchProgress{Stream: x.number})
		w.sendToClient(h.id, scheduledEvent{kind: doStreamAlive, client: x.client, number: x.number})
	case doWatchClose:
		w.stepMember(h, replica.WatchClose{Stream: x.number})
	default:
		panic(fmt.Sprintf("raftsim: event %d does not belong to a stream", x.kind))
	}
}

// createWatch passes the request that opens a stream of x to member h.
func (w *World) createWatch(h *host, stream uint64, x *watcher) {
	w.stepMember(h, replica.WatchCreate{
		Stream: stream, Create: w.record.Stream(stream).Create, RequireLeader: x.watch.RequireLeader, Caller: x.caller,
	})

	// For flow control, the member sends only as many responses as it has credits.
	if h.replica != nil {
		w.stepMember(h, replica.WatchCredit{Stream: stream, N: cmp.Or(x.watch.Window, action.DefaultWindow)})
	}
}

// sendOnStream sends a message of the given kind on the open watch stream of c.
func (w *World) sendOnStream(c *client, kind scheduledKind) {
	w.sendToMember(c, c.endpoint, scheduledEvent{kind: kind, number: c.watcher.stream})
}

// streamLost returns the event that tells a client that its watch stream has broken.
func streamLost(client int, stream uint64, cause trace.Cause) scheduledEvent {
	return scheduledEvent{kind: doStreamLost, client: client, number: stream, cause: cause}
}

// sendWatchResponses sends a member's watch responses to the clients.
func (w *World) sendWatchResponses(h *host, list []replica.WatchResponse) {
	for _, x := range list {
		client := w.record.Stream(x.Stream).Client
		w.sendToClient(h.id, scheduledEvent{
			kind: doWatchResponse, client: client, number: x.Stream, response: &x.Response,
		})
	}
}

// breakStreams reports a lost connection to each client that had a watch stream open at the stopped member id.
func (w *World) breakStreams(id raft.ID) {
	for i := range w.clients {
		x := &w.clients[i].watcher
		if x.stream != 0 && x.arrived && w.record.Stream(x.stream).Member == id {
			w.sendToClient(id, streamLost(i, x.stream, trace.CauseConnection))
		}
	}
}

// handleWatcherEvent handles the messages and timers of a watching client. It ignores those of
// streams that are no longer open.
func (w *World) handleWatcherEvent(c *client, event scheduledEvent) {
	x := &c.watcher
	switch {
	case event.kind == doOpenStream:
		w.resumeWatch(c)
	case event.number != x.stream: // the stream is closed
	case event.kind == doWatchResponse:
		w.receiveWatchResponse(c, event)
	case event.kind == doResponseProcessed:
		w.sendToMember(c, event.member, scheduledEvent{kind: doWatchCredit, number: event.number})
	case event.kind == doIdleCheck:
		w.checkIdleStream(c, event)
	case event.kind == doStreamAlive:
		x.lastResponseAt = w.now
		x.progressRequested = false
	case event.kind == doStreamLost:
		w.closeStream(c, event.cause)
		w.openAtNextMember(c)
	default:
		panic(fmt.Sprintf("raftsim: event %d does not belong to a watching client", event.kind))
	}
}

// receiveWatchResponse delivers a watch response to its client. After its think time, the client sends the member a
// flow-control credit for one more response.
func (w *World) receiveWatchResponse(c *client, event scheduledEvent) {
	r := *event.response
	w.record.Deliver(record.Delivery{
		Client: event.client, Stream: event.number, Member: event.from, At: w.now, Response: r,
	})
	w.emit(trace.Event{
		Kind:          trace.WatchDelivered,
		Member:        event.from,
		Client:        c.name,
		N:             event.number,
		WatchResponse: event.response,
		Sent:          event.sent,
	})

	x := &c.watcher
	x.lastResponseAt = w.now
	x.progressRequested = false
	if !r.Created || !r.Canceled { // Created together with Canceled means that the member refused the watch
		x.failures = 0
	}
	x.next = nextRevision(x.next, &r)

	switch {
	case r.CompactRevision != 0:
		w.cancelStream(c, trace.CauseCompacted)
		if !x.watch.Once {
			x.compactRevision = r.CompactRevision
			w.scheduleWatchOpen(c, minBackoff)
		}
		return
	case r.Canceled:
		w.cancelStream(c, trace.CauseCanceled)
		w.openAtNextMember(c)
		return
	}

	x.busyUntil = max(x.busyUntil, w.now) + w.thinkTime(c)
	w.queue.add(x.busyUntil, scheduledEvent{
		kind: doResponseProcessed, client: event.client, member: event.from, number: event.number,
	})
}

// nextRevision advances resumeRev, the revision at which a broken watch would resume, past response r. If r is a
// fragment, its last revision is incomplete and must be received again.
func nextRevision(resumeRev kv.Revision, r *watch.Response) kv.Revision {
	switch {
	case len(r.Events) > 0:
		last := r.Events[len(r.Events)-1].KV.ModRevision
		if r.Fragment {
			return max(resumeRev, last)
		}
		return max(resumeRev, last+1)
	case r.Canceled:
		return resumeRev
	case r.Created && resumeRev > 0:
		return resumeRev // events before r.Revision may still follow
	default:
		// A progress notification, or the creation of a watch without a start revision.
		return max(resumeRev, r.Revision+1)
	}
}

// checkIdleStream requests a progress notification if a watch stream has been silent for half the client's timeout,
// and fails over if the member stays silent for the other half. Like etcd, a member reports no progress for a watch
// that starts in the future, so a connection-level acknowledgment (doStreamAlive) also counts as a response.
func (w *World) checkIdleStream(c *client, event scheduledEvent) {
	half := w.config.Clients[event.client].Timeout / 2
	x := &c.watcher
	switch {
	case x.progressRequested:
		w.cancelStream(c, trace.CauseTimeout)
		w.openAtNextMember(c)
	case w.now < x.lastResponseAt+half:
		w.queue.add(x.lastResponseAt+half, event)
	default:
		x.progressRequested = true
		w.sendOnStream(c, doWatchProgress)
		w.queue.add(w.now+half, event)
	}
}

// cancelStream closes client c's watch stream for the given cause, and notifies the member.
func (w *World) cancelStream(c *client, cause trace.Cause) {
	w.sendOnStream(c, doWatchClose)
	w.closeStream(c, cause)
}

// closeStream records and traces that client c's watch stream has ended, without notifying the member.
func (w *World) closeStream(c *client, cause trace.Cause) {
	x := &c.watcher
	s := w.record.CloseStream(x.stream, cause)
	w.emit(trace.Event{Kind: trace.WatchClosed, Member: s.Member, Client: s.Name, N: x.stream, Cause: cause})
	x.stream = 0
	x.arrived = false
}

// openAtNextMember reopens client c's watch at the next member, after a backoff. A watch that targets a specific
// member stays with that member, unless the member was removed from the cluster.
func (w *World) openAtNextMember(c *client) {
	if c.watcher.watch.Once {
		// A Once watch is never reopened.
		return
	}

	if h := w.resolveTarget(c.watcher.target); h != nil && h.isRemoved() {
		c.watcher.target = action.AnyMember
	}
	c.endpoint = w.nextEndpoint(c.endpoint)
	w.retryWatchLater(c)
}

// retryWatchLater resumes client c's watch after a failure, with exponential backoff.
func (w *World) retryWatchLater(c *client) {
	x := &c.watcher
	w.scheduleWatchOpen(c, backoff(x.failures))
	x.failures++
}
