package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// execInvoke makes a.Client send a.Request, or queues the request if the client is busy or paused.
func (w *World) execInvoke(a action.Invoke) (skipReason trace.Cause) {
	c := w.clientNamed(a.Client)
	if c == nil {
		return trace.CauseNoClient
	}

	// A client has one operation at a time, and c.op is -1 between them.
	if c.op >= 0 || c.isPaused() {
		if len(c.queued) == maxQueuedRequests {
			return trace.CauseBusy
		}
		c.queued = append(c.queued, a)
		return trace.NoCause
	}

	c.manual = a
	w.invoke(c, a.Member, a.Caller, a.Request, true)
	return trace.NoCause
}

// execStartWatch makes a.Client start watching, replacing its current watch, if any.
func (w *World) execStartWatch(a action.StartWatch) (skipReason trace.Cause) {
	c := w.clientNamed(a.Client)
	w.traceAction(a)
	if c.watcher.stream != 0 {
		w.cancelStream(c, trace.CauseReplaced)
	}

	c.watcher = watcher{watch: &a.Watch, target: a.Member, caller: a.Caller, next: a.Watch.Start}
	w.scheduleWatchOpen(c, 0)
	return trace.NoCause
}

// execStopWatch cancels the watch of a.Client.
func (w *World) execStopWatch(a action.StopWatch) (skipReason trace.Cause) {
	c := w.clientNamed(a.Client)
	if c.watcher.watch == nil {
		return trace.CauseNoWatch
	}

	w.emit(trace.Event{Kind: trace.ActionDone, Action: a, Client: a.Client})
	if c.watcher.stream != 0 {
		w.cancelStream(c, trace.CauseStopped)
	}
	c.watcher = watcher{}
	return trace.NoCause
}

// execRequestProgress makes a.Client request a progress notification on its open watch stream.
func (w *World) execRequestProgress(a action.RequestProgress) (skipReason trace.Cause) {
	c := w.clientNamed(a.Client)
	if c.watcher.stream == 0 {
		return trace.CauseNoWatch
	}
	w.traceAction(a)
	w.sendOnStream(c, doWatchProgress)
	return trace.NoCause
}

// execPauseClient suspends a.Client for the duration a.For. It never shortens a pause in progress.
func (w *World) execPauseClient(a action.PauseClient) (skipReason trace.Cause) {
	c := w.clientNamed(a.Client)
	if c == nil {
		return trace.CauseNoClient
	}

	until := w.now + a.For
	w.traceAction(a)
	if until > c.pause.until {
		c.pause.until = until
		w.queue.add(until, scheduledEvent{kind: doResume, client: c.index})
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

// isPaused reports whether action.PauseClient has suspended c.
func (c *client) isPaused() bool { return c.pause.until > 0 }

// postpone buffers x, a message or timer for the paused client c, until c resumes.
func (c *client) postpone(x scheduledEvent) {
	if x.kind == doTimeout {
		c.timer.queuedAt = never // resumeClient checks whether the request has timed out
		return
	}
	c.pause.postponed = append(c.pause.postponed, x)
}

// resumeClient ends client c's pause if it is over. Postponed events run first, and then an expired request timeout.
func (w *World) resumeClient(c *client) {
	if !c.isPaused() || w.now < c.pause.until {
		return // the client has already resumed, or its pause was extended
	}

	postponed := c.pause.postponed
	c.pause = clientPause{}
	w.emit(trace.Event{Kind: trace.ClientResumed, Client: c.name})

	for _, x := range postponed {
		w.handleClientEvent(x)
	}
	if c.timer.deadline <= w.now {
		w.handleClientEvent(scheduledEvent{kind: doTimeout, client: c.index})
	} else if c.op < 0 {
		w.invokeQueued(c)
	}
}

// endPause resumes client c early, if it is paused.
func (w *World) endPause(c *client) {
	if c.isPaused() {
		c.pause.until = w.now
		w.resumeClient(c)
	}
}

// execRequestFault drops or delays the request or response of a pending operation of a.Client. A request must still be
// in flight. A response need not exist yet: the fault then waits until the member sends it.
func (w *World) execRequestFault(a action.RequestFault) (skipReason trace.Cause) {
	c := w.clientToHit(a.Client)
	if c == nil {
		return trace.CauseNotInFlight
	}

	current := w.currentAttempt(c)
	kind := doRequest
	if a.Response {
		kind = doReply
	}

	wasInFlight := w.queue.applyRequestFault(a, kind, current)
	switch {
	case wasInFlight: // the fault has taken effect
	case a.Response:
		c.responseFault = pendingResponseFault{current.ticket(), a} // see applyResponseFault
	default:
		return trace.CauseNotInFlight // it is too late for the request
	}

	w.emit(trace.Event{Kind: trace.ActionDone, Action: a, Client: c.name})
	return trace.NoCause
}

// clientToHit returns the client whose pending operation a fault applies to, or nil. That is the operation that has
// triggered the fault, or else the newest. If name is not empty, only that client and its extra connections (name/2,
// name/3, …) are considered.
func (w *World) clientToHit(name string) (found *client) {
	for i := range w.clients {
		c := &w.clients[i]
		if c.op < 0 || (name != "" && !trace.IsConnectionOf(c.name, name)) {
			continue
		}
		if c.name == w.triggeringSender {
			return c
		}
		if found == nil || c.op > found.op {
			found = c
		}
	}
	return found
}

// pendingResponseFault is a drop or delay to apply once a member responds to the request whose ID is ticket.
type pendingResponseFault struct {
	ticket uint64
	fault  action.RequestFault
}

// applyResponseFault drops or delays the response just sent for request attempt a, if an earlier action.RequestFault
// has asked for that.
func (w *World) applyResponseFault(c *client, a attempt) {
	if c.responseFault.ticket == a.ticket() {
		w.queue.applyRequestFault(c.responseFault.fault, doReply, a)
		c.responseFault = pendingResponseFault{}
	}
}

// applyRequestFault drops or delays, as a specifies, the request (kind doRequest) or response (doReply) of a
// client's current attempt. It reports whether that message was in flight.
func (q *queue) applyRequestFault(a action.RequestFault, kind scheduledKind, current attempt) bool {
	// Removing the message drops it. A delayed one is added again.
	list := q.remove(func(x *scheduledEvent) bool { return x.kind == kind && attempt(x.number) == current })
	for _, x := range list {
		if a.Fault == action.Delay {
			q.add(x.at+a.By, x.scheduledEvent)
		}
	}
	return len(list) > 0
}

// execDisconnect breaks a.Client's connection, which ends its request in flight and its watch stream.
func (w *World) execDisconnect(a action.Disconnect) (skipReason trace.Cause) {
	c := w.clientNamed(a.Client)
	if c == nil {
		return trace.CauseNoClient
	}

	w.traceAction(a)

	// A client that waits to retry has no request in flight.
	if c.op >= 0 && !c.backingOff {
		w.handleClientEvent(w.connectionLost(c))
	}

	if c.watcher.stream != 0 {
		w.sendOnStream(c, doWatchClose)
		w.handleClientEvent(streamLost(c.index, c.watcher.stream, trace.CauseConnection))
	}
	return trace.NoCause
}
