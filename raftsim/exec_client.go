package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// execInvoke starts the request, or queues it behind the client's current operation.
func (w *World) execInvoke(a action.Invoke) trace.Cause {
	i := w.clientIndex(a.Client)
	if i < 0 {
		return trace.CauseNoClient
	}
	c := &w.clients[i]
	if c.op >= 0 || w.isPaused(c) {
		if len(c.queued) == maxQueuedRequests {
			return trace.CauseBusy
		}
		c.queued = append(c.queued, a)
		return trace.NoCause
	}
	c.manual = a
	w.invoke(i, a.Member, a.Request, true)
	return trace.NoCause
}

func (w *World) execStartWatch(a action.StartWatch) trace.Cause {
	i := w.clientIndex(a.Client)
	c := &w.clients[i]
	w.traceAction(a)
	if c.watcher.stream != 0 {
		w.cancelStream(i, trace.CauseReplaced)
	}
	watch := a.Watch
	c.watcher = watcher{watch: &watch, target: a.Member, next: watch.Start}
	w.watchLater(i, 0)
	return trace.NoCause
}

func (w *World) execStopWatch(a action.StopWatch) trace.Cause {
	i := w.clientIndex(a.Client)
	if w.clients[i].watcher.watch == nil {
		return trace.CauseNoWatch
	}
	w.emit(trace.Event{Kind: trace.ActionDone, Action: a, Client: a.Client})
	if w.clients[i].watcher.stream != 0 {
		w.cancelStream(i, trace.CauseStopped)
	}
	w.clients[i].watcher = watcher{}
	return trace.NoCause
}

func (w *World) execRequestProgress(a action.RequestProgress) trace.Cause {
	i := w.clientIndex(a.Client)
	c := &w.clients[i]
	if c.watcher.stream == 0 {
		return trace.CauseNoWatch
	}
	w.traceAction(a)
	w.sendToMember(c, c.endpoint, scheduledEvent{kind: doWatchProgress, client: i, number: c.watcher.stream})
	return trace.NoCause
}

// execPauseClient pauses the client. If it is already paused, the later end counts.
func (w *World) execPauseClient(a action.PauseClient) trace.Cause {
	i := w.clientIndex(a.Client)
	if i < 0 {
		return trace.CauseNoClient
	}
	c := &w.clients[i]
	until := w.now + a.For
	w.traceAction(a)
	if until > c.pause.until {
		c.pause.until = until
		w.queue.add(until, scheduledEvent{kind: doResume, client: i})
	}
	return trace.NoCause
}

// clientPause is the state of a client that action.PauseClient has suspended.
type clientPause struct {
	// until is the end of the pause, or 0 if the client is not paused.
	until unit.Time
	// postponed holds the events to handle when the client resumes, in order.
	postponed []scheduledEvent
}

// isPaused reports whether a client is paused.
func (w *World) isPaused(c *client) bool { return c.pause.until > 0 }

// postpone keeps an event of a paused client until the client resumes.
func (w *World) postpone(c *client, x scheduledEvent) {
	if x.kind == doTimeout {
		c.timer.queuedAt = never // resumeClient checks whether it has expired
		return
	}
	c.pause.postponed = append(c.pause.postponed, x)
}

// resumeClient resumes a paused client. It processes the postponed events first, and then an expired
// timeout.
func (w *World) resumeClient(i int) {
	c := &w.clients[i]
	if !w.isPaused(c) || w.now < c.pause.until {
		return // the client has already resumed, or its pause was extended
	}
	postponed := c.pause.postponed
	c.pause = clientPause{}
	w.emit(trace.Event{Kind: trace.ClientResumed, Client: w.config.Clients[i].Name})
	for _, x := range postponed {
		w.handleClientEvent(x)
	}
	if c.timer.deadline <= w.now {
		w.handleClientEvent(scheduledEvent{kind: doTimeout, client: i})
	} else if c.op < 0 {
		w.invokeQueued(i)
	}
}

// resumeAllClients resumes all paused clients.
func (w *World) resumeAllClients() {
	for i := range w.clients {
		if c := &w.clients[i]; w.isPaused(c) {
			c.pause.until = w.now
			w.resumeClient(i)
		}
	}
}

func (w *World) execRequestFault(a action.RequestFault) trace.Cause {
	i := w.clientWithNewestOp(a.Client)
	if i < 0 {
		return trace.CauseNotInFlight
	}
	c := &w.clients[i]
	current := newAttempt(c.op, w.record.Op(c.op).Retries)
	if !a.Response {
		if !w.queue.applyRequestFault(a, i, doRequest, current) {
			return trace.CauseNotInFlight
		}
	} else if !w.queue.applyRequestFault(a, i, doReply, current) {
		c.responseFault = pendingResponseFault{current.ticket(), a}
	}
	w.emit(trace.Event{Kind: trace.ActionDone, Action: a, Client: w.config.Clients[i].Name})
	return trace.NoCause
}

// clientWithNewestOp returns the client whose operation in progress began last, or −1. With a name, it considers only
// that client's connections.
func (w *World) clientWithNewestOp(name string) int {
	found := -1
	for i := range w.clients {
		selected := name == "" || trace.IsConnectionOf(w.config.Clients[i].Name, name)
		if op := w.clients[i].op; op >= 0 && selected && (found < 0 || op > w.clients[found].op) {
			found = i
		}
	}
	return found
}

// pendingResponseFault is a fault for a response that has not been sent yet. ticket identifies the attempt.
type pendingResponseFault struct {
	ticket uint64
	fault  action.RequestFault
}

// applyResponseFault applies the client's pending fault, if any, to the response that was just sent.
func (w *World) applyResponseFault(c *client, current attempt) {
	if c.responseFault.ticket == current.ticket() {
		w.queue.applyRequestFault(c.responseFault.fault, w.record.Op(current.op()).Client, doReply, current)
		c.responseFault = pendingResponseFault{}
	}
}

// applyRequestFault drops or delays a request or a response. It reports whether that message was in flight.
func (q *queue) applyRequestFault(a action.RequestFault, client int, kind scheduledKind, current attempt) bool {
	list := q.remove(func(x *scheduledEvent) bool {
		return x.kind == kind && x.client == client && attempt(x.number) == current
	})
	for _, x := range list {
		if a.Fault == action.Delay {
			q.add(x.at+a.By, x.scheduledEvent)
		}
	}
	return len(list) > 0
}

func (w *World) execDisconnect(a action.Disconnect) trace.Cause {
	i := w.clientIndex(a.Client)
	if i < 0 {
		return trace.CauseNoClient
	}
	c := &w.clients[i]
	w.traceAction(a)
	if c.op >= 0 && !c.backingOff {
		current := newAttempt(c.op, w.record.Op(c.op).Retries)
		w.handleClientEvent(scheduledEvent{kind: doConnectionLost, client: i, number: uint64(current)})
	}
	if number := c.watcher.stream; number != 0 {
		w.sendToMember(c, c.endpoint, scheduledEvent{kind: doWatchClose, client: i, number: number})
		w.handleClientEvent(scheduledEvent{kind: doStreamLost, client: i, number: number, cause: trace.CauseConnection})
	}
	return trace.NoCause
}
