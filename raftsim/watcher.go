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
//	open ─► created ─► events … ─┬─ crash, no answer ─► open at the next member
//	                             └─ compacted ────────► read the keys, then open
type watcher struct {
	// watch is what the client watches, or nil. entry selects the member.
	watch *action.Watch
	entry action.Target
	// next is the first revision whose events the client does not know completely, or 0 if
	// there is none yet.
	next kv.Revision
	// oldest is the oldest revision that is left if next is compacted, and otherwise 0. read is
	// one more than the number of the operation that reads the keys in that case, or 0.
	oldest kv.Revision
	read   int
	// failures counts the attempts since the last response.
	failures int
	// stream is the number of the open stream, or 0. arrived reports whether its request has
	// reached the member.
	stream  uint64
	arrived bool
	// heard is the time of the last response. asked reports whether the client has requested a
	// progress notification since then.
	heard unit.Time
	asked bool
	// events counts the received events.
	events int64
	// busy is the time until which the client processes the received responses.
	busy unit.Time
}

// watchLater opens a client's next stream after a pause.
func (w *World) watchLater(i int, pause unit.Time) {
	w.queue.add(w.now+pause, scheduledEvent{kind: doOpen, client: i})
}

// watchOn opens a client's next stream, unless there is one. If events that the client needs are
// compacted, it first reads the keys.
func (w *World) watchOn(i int) {
	x := &w.clients[i].watcher
	switch {
	case x.watch == nil || x.stream != 0 || x.read != 0:
	case x.oldest != 0 && w.config.Rules.Client.MustRead(x.next, x.oldest):
		w.readAgain(i)
	default:
		w.openStream(i, max(x.next, x.oldest))
	}
}

// readAgain reads the watched keys. If the client has another request in progress, it tries
// again later.
func (w *World) readAgain(i int) {
	c := &w.clients[i]
	if c.op >= 0 {
		w.watchLater(i, retryPause)
		return
	}
	c.watcher.read = w.record.NumOps() + 1
	w.invoke(i, c.watcher.entry, kv.RangeRequest{Span: c.watcher.watch.Span}, false)
}

// hasRead handles the end of the operation that readAgain started. The watch continues right
// after the revision of the answer.
func (w *World) hasRead(op *record.Op) {
	x := &w.clients[op.Client].watcher
	x.read = 0
	if op.Outcome != linearize.Answered {
		w.tryAgainLater(op.Client)
		return
	}
	x.next, x.oldest = max(x.next, op.Response.At()+1), 0
	w.watchLater(op.Client, 0)
}

// openStream opens a stream at a member, starting with a revision.
func (w *World) openStream(i int, start kv.Revision) {
	c, config := &w.clients[i], &w.config.Clients[i]
	x := &c.watcher
	c.endpoint = w.memberFor(c, x.entry)
	create := watch.CreateRequest{Span: x.watch.Span, Start: start, PrevKV: x.watch.PrevKV}
	s := record.WatchStream{
		Client: i, Name: config.Name, Member: c.endpoint, Create: create, Next: x.next,
	}
	number := w.record.OpenStream(s)
	x.stream, x.oldest, x.heard, x.asked, x.busy = number, 0, w.now, false, w.now
	w.emit(trace.Event{Kind: trace.WatchOpened, Member: s.Member, Client: s.Name, N: number, Watch: &s.Create})
	w.sendToMember(c, s.Member, scheduledEvent{kind: doWatch, client: i, number: number})
	if x.watch.Progress {
		w.queue.add(w.now+config.Timeout/2, scheduledEvent{kind: doSilence, client: i, number: number})
	}
}

// deliverToStream delivers a client's watch message to its member. The member ignores it if the
// stream belongs to an earlier incarnation.
func (w *World) deliverToStream(x scheduledEvent) {
	h, c := w.host(x.member), &w.clients[x.client]
	if x.kind == doWatch && h.replica != nil && c.watcher.stream == x.number {
		c.watcher.arrived = true
	}
	if h.defers(x) {
		return
	}
	switch {
	case x.kind == doWatch && h.replica == nil:
		w.sendToClient(x.member, scheduledEvent{kind: doWatchBreak, client: x.client, number: x.number, cause: trace.CauseDown})
	case x.kind == doWatch:
		w.drive(h, replica.WatchCreate{
			Stream: x.number, Create: w.record.Stream(x.number).Create, RequireLeader: c.watcher.watch.RequireLeader,
		})
		w.stepIfUp(h, replica.WatchCredit{Stream: x.number, N: cmp.Or(c.watcher.watch.Window, action.DefaultWindow)})
	case x.kind == doPull:
		w.stepIfUp(h, replica.WatchCredit{Stream: x.number, N: 1})
	case x.kind == doProgress && h.replica != nil:
		w.drive(h, replica.WatchProgress{Stream: x.number})
		w.sendToClient(x.member, scheduledEvent{kind: doAlive, client: x.client, number: x.number})
	case x.kind == doProgress:
	case x.kind == doUnwatch:
		w.stepIfUp(h, replica.WatchClose{Stream: x.number})
	default:
		panic(fmt.Sprintf("raftsim: event %d does not belong to a stream", x.kind))
	}
}

func (w *World) stepIfUp(h *host, in replica.Input) {
	if h.replica != nil {
		w.drive(h, in)
	}
}

// sendResponses sends a member's watch responses to the clients.
func (w *World) sendResponses(h *host, list []replica.WatchResponse) {
	for i := range list {
		x := list[i]
		client := w.record.Stream(x.Stream).Client
		w.sendToClient(h.id, scheduledEvent{kind: doWatched, client: client, number: x.Stream, response: &x.Response})
	}
}

// breakStreams notifies the clients that watch at a stopped member.
func (w *World) breakStreams(id raft.ID) {
	for i := range w.clients {
		x := &w.clients[i].watcher
		if x.stream != 0 && x.arrived && w.record.Stream(x.stream).Member == id {
			w.sendToClient(id, scheduledEvent{kind: doWatchBreak, client: i, number: x.stream, cause: trace.CauseConnection})
		}
	}
}

// handleWatcherEvent handles the messages and timers of a watching client. It ignores those of
// streams that are no longer open.
func (w *World) handleWatcherEvent(h scheduledEvent) {
	x := &w.clients[h.client].watcher
	switch {
	case h.kind == doOpen:
		w.watchOn(h.client)
	case h.number != x.stream:
	case h.kind == doWatched:
		w.receiveResponse(h)
	case h.kind == doTook:
		w.sendToMember(&w.clients[h.client], h.member, scheduledEvent{kind: doPull, client: h.client, number: h.number})
	case h.kind == doSilence:
		w.checkSilence(h)
	case h.kind == doAlive:
		x.heard, x.asked = w.now, false
	case h.kind == doWatchBreak:
		w.closeStream(h.client, h.cause)
		w.openAtNextMember(h.client)
	default:
		panic(fmt.Sprintf("raftsim: event %d does not belong to a watching client", h.kind))
	}
}

// receiveResponse processes a response. After the think time, it allows the member to send
// another one.
func (w *World) receiveResponse(h scheduledEvent) {
	c, r := &w.clients[h.client], *h.response
	w.record.Deliver(record.Delivery{
		Client: h.client, Stream: h.number, Member: h.from, At: w.now, Response: r,
	})
	w.emit(trace.Event{Kind: trace.WatchDelivered, Member: h.from, Client: w.config.Clients[h.client].Name, N: h.number, WatchResponse: h.response, Sent: h.sent})
	x := &c.watcher
	x.heard, x.asked = w.now, false
	if !r.Created || !r.Canceled { // else the member refuses the watch
		x.failures = 0
	}
	x.events += int64(len(r.Events))
	x.next = after(x.next, &r)
	switch {
	case r.CompactRevision != 0:
		w.cancelStream(h.client, trace.CauseCompacted)
		if !x.watch.Once {
			x.oldest = r.CompactRevision
			w.watchLater(h.client, retryPause)
		}
		return
	case r.Canceled:
		w.cancelStream(h.client, trace.CauseCanceled)
		w.openAtNextMember(h.client)
		return
	}
	x.busy = max(x.busy, w.now) + w.rng.Duration(c.key(random.ThinkTime, h.client), w.config.Clients[h.client].Think)
	w.queue.add(x.busy, scheduledEvent{kind: doTook, client: h.client, member: h.from, number: h.number})
}

// after returns the client's next revision after a response, where next is the one before it.
// If the response is a fragment, its last revision is not complete yet.
func after(next kv.Revision, r *watch.Response) kv.Revision {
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

// checkSilence requests a progress notification if a stream has been silent for half of the
// client's time-out. If the member does not react within the other half, it closes the stream. A
// member that can't report progress reacts as well: like etcd, it is silent about a watch that
// starts after the newest revision, but its connection is alive.
func (w *World) checkSilence(h scheduledEvent) {
	c, half := &w.clients[h.client], w.config.Clients[h.client].Timeout/2
	x := &c.watcher
	switch {
	case x.asked:
		w.cancelStream(h.client, trace.CauseTimeout)
		w.openAtNextMember(h.client)
	case w.now < x.heard+half:
		w.queue.add(x.heard+half, h)
	default:
		x.asked = true
		w.sendToMember(c, c.endpoint, scheduledEvent{kind: doProgress, client: h.client, number: x.stream})
		w.queue.add(w.now+half, h)
	}
}

// cancelStream closes a stream from the client's side.
func (w *World) cancelStream(i int, cause trace.Cause) {
	c := &w.clients[i]
	w.sendToMember(c, c.endpoint, scheduledEvent{kind: doUnwatch, client: i, number: c.watcher.stream})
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
	if h := w.resolve(c.watcher.entry); h != nil && h.removed() {
		c.watcher.entry = action.AnyMember
	}
	c.endpoint = w.nextEndpoint(c.endpoint)
	w.tryAgainLater(i)
}

// tryAgainLater continues the client's watch after a pause.
func (w *World) tryAgainLater(i int) {
	x := &w.clients[i].watcher
	w.watchLater(i, pauseAfter(x.failures))
	x.failures++
}
