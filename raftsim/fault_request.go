package raftsim

import (
	"fmt"
)

// EditRequest changes what happens to the request that a client has in progress, or to its
// answer. Neither the client nor the member notices.
type EditRequest struct {
	// Edit is DropIt or DelayIt.
	Edit Edit
	// Answer selects the answer, wherever it is. A request can only be changed on its way.
	Answer bool
	// Client is whose request it is; "" stands for the client that has sent the newest one.
	Client string
	// By is the delay of DelayIt.
	By Time
}

func (a EditRequest) String() string {
	text := a.Edit.String() + " " + [...]string{"request", "answer"}[bit(a.Answer)]
	if a.Client != "" {
		text += " of " + a.Client
	}
	if a.Edit == DelayIt {
		text += " by " + a.By.String()
	}
	return text
}

func (a EditRequest) validate(c *Config) error {
	if a.Edit != DropIt && a.Edit != DelayIt {
		return fmt.Errorf("%v: a request can only be dropped or delayed", a)
	}
	if a.By < 0 || a.By > MaxSpan {
		return fmt.Errorf("%v: %d ns is not between 0 and 1 h", a.Edit, a.By)
	}
	if a.Client == "" {
		return nil
	}
	return c.checkClient(a.Client)
}

func (a EditRequest) do(w *World) Cause {
	i := w.newestCaller(a.Client)
	if i < 0 {
		return CauseNotInFlight
	}
	c := &w.clients[i]
	which := newAttempt(c.op, w.ops.At(c.op).Retries)
	if !a.Answer {
		if !w.queue.edit(a, i, doArrive, which) {
			return CauseNotInFlight
		}
	} else if !w.queue.edit(a, i, doReply, which) {
		c.answer = answerEdit{which.ticket(), a}
	}
	w.emit(Event{Kind: ActionDone, Action: a, Client: w.config.Clients[i].Name})
	return NoCause
}

func (a EditRequest) retarget(func(Target) Target) Action { return a }

// newestCaller returns the client that waits for the answer to the newest request, or −1. With
// a name, it considers only that client and its other connections.
func (w *World) newestCaller(name string) int {
	found := -1
	for i := range w.clients {
		if op := w.clients[i].op; op >= 0 && (name == "" || isConnection(w.config.Clients[i].Name, name)) && (found < 0 || op > w.clients[found].op) {
			found = i
		}
	}
	return found
}

// answerEdit is an EditRequest that waits for the answer with a ticket.
type answerEdit struct {
	ticket uint64
	edit   EditRequest
}

// editAnswer changes an answer that was just sent, if an EditRequest waits for it.
func (w *World) editAnswer(c *client, which attempt) {
	if c.answer.ticket == which.ticket() {
		w.queue.edit(c.answer.edit, w.ops.At(which.op()).Client, doReply, which)
		c.answer = answerEdit{}
	}
}

// edit changes a message of a client in flight. It reports whether there is one.
func (q *queue) edit(a EditRequest, client int, kind scheduledKind, which attempt) bool {
	list := q.remove(func(x *scheduledEvent) bool {
		return x.kind == kind && x.client == client && attempt(x.number) == which
	})
	for _, x := range list {
		if a.Edit == DelayIt {
			q.add(x.at+a.By, x.scheduledEvent)
		}
	}
	return len(list) > 0
}

// Disconnect breaks the connection of a client. It learns nothing about a request in progress,
// and its watches end.
type Disconnect struct{ Client string }

func (a Disconnect) String() string { return "disconnect " + a.Client }

func (a Disconnect) validate(c *Config) error { return c.checkClient(a.Client) }

func (a Disconnect) do(w *World) Cause {
	i := w.clientNamed(a.Client)
	if i < 0 {
		return CauseNoClient
	}
	c := &w.clients[i]
	w.done(a)
	if c.op >= 0 && !c.backingOff {
		w.handleClientEvent(scheduledEvent{kind: doBreak, client: i, number: uint64(newAttempt(c.op, w.ops.At(c.op).Retries))})
	}
	if number := c.watcher.stream; number != 0 {
		w.sendToMember(c, c.endpoint, scheduledEvent{kind: doUnwatch, client: i, number: number})
		w.handleClientEvent(scheduledEvent{kind: doWatchBreak, client: i, number: number, cause: CauseConnection})
	}
	return NoCause
}

func (a Disconnect) retarget(func(Target) Target) Action { return a }
