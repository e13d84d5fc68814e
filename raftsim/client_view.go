package raftsim

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ClientView describes the current state of a client.
type ClientView struct {
	Name string
	// Member is the member that the client uses, or will use next.
	Member raft.ID
	// Op is the current operation, or −1. Waiting is the number of queued manual requests.
	Op, Waiting int
	// Last is the last finished operation, or −1.
	Last int
	// PausedUntil is the time at which a paused client resumes, or 0.
	PausedUntil unit.Time
	// Claim is the lock that the client believes it holds.
	Claim trace.Claim
	// Stream is the number of the client's open watch stream, or 0. Next is the first revision
	// whose events it has not received completely.
	Stream uint64
	Next   kv.Revision
	// About describes the workload. It is empty if there is none, or if it has finished.
	About string
}

// Client returns a view of client i.
func (w *World) Client(i int) ClientView {
	c := &w.clients[i]
	v := ClientView{
		Name: w.config.Clients[i].Name, Member: c.endpoint, Op: c.op, Waiting: len(c.waiting),
		Last: c.done - 1, PausedUntil: c.sleep.until, Claim: w.claimOf(c), Stream: c.watcher.stream, Next: c.watcher.next,
	}
	if c.op >= 0 {
		v.Member = w.ops.At(c.op).Member
	} else if h := w.resolve(cmp.Or(w.config.Clients[i].Entry, c.entry)); h != nil {
		v.Member = h.id
	}
	if c.workload != nil {
		v.About = fmt.Sprint(c.workload)
	}
	return v
}

// LastOp returns the newest operation of client i, or false if there is none.
func (w *World) LastOp(i int) (Op, bool) {
	c := &w.clients[i]
	last := c.op
	if last < 0 {
		last = c.done - 1
	}
	if last < 0 {
		return Op{}, false
	}
	return w.ops.At(last), true
}
