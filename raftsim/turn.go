package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// scheduleTurn schedules the client's next turn after its think time, at least after least.
func (w *World) scheduleTurn(c *client, i int, least unit.Time) {
	if c.thinking {
		return
	}
	c.thinking = true
	pause := max(least, w.rng.Duration(c.key(random.ThinkTime, i), w.config.Clients[i].Think))
	w.queue.add(w.now+pause, scheduledEvent{kind: doThink, client: i})
}

// think sends the workload's next request. If a manual request is in progress, it does nothing,
// because the client gets another turn afterwards.
func (w *World) think(i int) {
	c := &w.clients[i]
	c.thinking = false
	if w.draining {
		w.finish(c, i)
		return
	}
	if c.op >= 0 || c.next == nil && !w.takeTurn(c, i) {
		return
	}
	request := c.next
	c.next = nil
	w.invoke(i, w.config.Clients[i].Endpoint, request, false)
}

// takeTurn asks the workload for a request. It reports whether the request can be sent now.
func (w *World) takeTurn(c *client, i int) bool {
	t := Turn{Client: i, Name: w.config.Clients[i].Name, Now: w.now, Last: c.last, Claim: w.claimOf(c), source: &c.source}
	c.last = nil
	request, more := c.workload.Next(&t)
	if !more {
		w.finish(c, i)
		return false
	}
	w.claim(c, i, t.Claim)
	c.next = request
	pause := t.Pause
	if request == nil && pause <= 0 {
		pause = retryPause
	}
	if pause <= 0 {
		return true
	}
	c.thinking = true
	w.queue.add(w.now+min(pause, unit.MaxDuration), scheduledEvent{kind: doThink, client: i})
	return false
}

// finish ends the client's workload and gives up its lock.
func (w *World) finish(c *client, i int) {
	c.workload, c.next = nil, nil
	w.claim(c, i, trace.Claim{})
}
