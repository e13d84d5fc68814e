package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// execInvoke starts the request, or queues it behind the client's current operation.
func (w *World) execInvoke(a action.Invoke) trace.Cause {
	i := w.clientNamed(a.Client)
	if i < 0 {
		return trace.CauseNoClient
	}
	c := &w.clients[i]
	if c.op >= 0 || w.sleeps(c) {
		if len(c.waiting) == maxWaiting {
			return trace.CauseBusy
		}
		c.waiting = append(c.waiting, a)
		return trace.NoCause
	}
	c.manual = a
	w.invoke(i, a.Member, a.Request, true)
	return trace.NoCause
}

func (w *World) execStartWatch(a action.StartWatch) trace.Cause {
	i := w.clientNamed(a.Client)
	c := &w.clients[i]
	w.done(a)
	if c.watcher.stream != 0 {
		w.cancelStream(i, trace.CauseReplaced)
	}
	watch := a.Watch
	c.watcher = watcher{watch: &watch, entry: a.Member, next: watch.Start}
	w.watchLater(i, 0)
	return trace.NoCause
}

func (w *World) execStopWatch(a action.StopWatch) trace.Cause {
	i := w.clientNamed(a.Client)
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

func (w *World) execAskProgress(a action.RequestProgress) trace.Cause {
	i := w.clientNamed(a.Client)
	c := &w.clients[i]
	if c.watcher.stream == 0 {
		return trace.CauseNoWatch
	}
	w.done(a)
	w.sendToMember(c, c.endpoint, scheduledEvent{kind: doProgress, client: i, number: c.watcher.stream})
	return trace.NoCause
}

// execPauseClient pauses the client. If it is already paused, the later end counts.
func (w *World) execPauseClient(a action.PauseClient) trace.Cause {
	i := w.clientNamed(a.Client)
	if i < 0 {
		return trace.CauseNoClient
	}
	c := &w.clients[i]
	until := w.now + a.For
	w.done(a)
	if until > c.sleep.until {
		c.sleep.until = until
		w.queue.add(until, scheduledEvent{kind: doResume, client: i})
	}
	return trace.NoCause
}

// sleep is the pause of a client.
type sleep struct {
	// until is the end of the pause, or 0 if the client is awake.
	until unit.Time
	// held are the postponed events of the client, in order.
	held []scheduledEvent
}

// sleeps reports whether a client is paused.
func (w *World) sleeps(c *client) bool { return c.sleep.until > 0 }

// postpone keeps an event of a paused client until the client resumes.
func (w *World) postpone(c *client, h scheduledEvent) {
	if h.kind == doTimeout {
		c.timer.queued = never // wakeUp checks whether it has expired
		return
	}
	c.sleep.held = append(c.sleep.held, h)
}

// wakeUp resumes a paused client. It processes the postponed events first, and then an expired
// time-out.
func (w *World) wakeUp(i int) {
	c := &w.clients[i]
	if !w.sleeps(c) || w.now < c.sleep.until {
		return // the client is already awake, or its pause was extended
	}
	held := c.sleep.held
	c.sleep = sleep{}
	w.emit(trace.Event{Kind: trace.ClientResumed, Client: w.config.Clients[i].Name})
	for _, h := range held {
		w.handleClientEvent(h)
	}
	if c.timer.due <= w.now {
		w.handleClientEvent(scheduledEvent{kind: doTimeout, client: i})
	} else if c.op < 0 {
		w.invokeWaiting(i)
	}
}

// wakeAll resumes all paused clients.
func (w *World) wakeAll() {
	for i := range w.clients {
		if c := &w.clients[i]; w.sleeps(c) {
			c.sleep.until = w.now
			w.wakeUp(i)
		}
	}
}

func (w *World) execEditRequest(a action.RequestFault) trace.Cause {
	i := w.newestCaller(a.Client)
	if i < 0 {
		return trace.CauseNotInFlight
	}
	c := &w.clients[i]
	which := newAttempt(c.op, w.record.Op(c.op).Retries)
	if !a.Response {
		if !w.queue.edit(a, i, doArrive, which) {
			return trace.CauseNotInFlight
		}
	} else if !w.queue.edit(a, i, doReply, which) {
		c.answer = answerEdit{which.ticket(), a}
	}
	w.emit(trace.Event{Kind: trace.ActionDone, Action: a, Client: w.config.Clients[i].Name})
	return trace.NoCause
}

// newestCaller returns the client that waits for the answer to the newest request, or −1. With
// a name, it considers only that client and its other connections.
func (w *World) newestCaller(name string) int {
	found := -1
	for i := range w.clients {
		if op := w.clients[i].op; op >= 0 && (name == "" || trace.IsConnectionOf(w.config.Clients[i].Name, name)) && (found < 0 || op > w.clients[found].op) {
			found = i
		}
	}
	return found
}

// answerEdit is an RequestFault that waits for the answer with a ticket.
type answerEdit struct {
	ticket uint64
	edit   action.RequestFault
}

// editAnswer changes an answer that was just sent, if an RequestFault waits for it.
func (w *World) editAnswer(c *client, which attempt) {
	if c.answer.ticket == which.ticket() {
		w.queue.edit(c.answer.edit, w.record.Op(which.op()).Client, doReply, which)
		c.answer = answerEdit{}
	}
}

// edit changes a message of a client in flight. It reports whether there is one.
func (q *queue) edit(a action.RequestFault, client int, kind scheduledKind, which attempt) bool {
	list := q.remove(func(x *scheduledEvent) bool {
		return x.kind == kind && x.client == client && attempt(x.number) == which
	})
	for _, x := range list {
		if a.Fault == action.Delay {
			q.add(x.at+a.By, x.scheduledEvent)
		}
	}
	return len(list) > 0
}

func (w *World) execDisconnect(a action.Disconnect) trace.Cause {
	i := w.clientNamed(a.Client)
	if i < 0 {
		return trace.CauseNoClient
	}
	c := &w.clients[i]
	w.done(a)
	if c.op >= 0 && !c.backingOff {
		w.handleClientEvent(scheduledEvent{kind: doBreak, client: i, number: uint64(newAttempt(c.op, w.record.Op(c.op).Retries))})
	}
	if number := c.watcher.stream; number != 0 {
		w.sendToMember(c, c.endpoint, scheduledEvent{kind: doUnwatch, client: i, number: number})
		w.handleClientEvent(scheduledEvent{kind: doWatchBreak, client: i, number: number, cause: trace.CauseConnection})
	}
	return trace.NoCause
}
