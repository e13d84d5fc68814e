package raftsim

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ClientView describes the current state of a client.
type ClientView struct {
	Name string
	// Member is the member that the client uses, or will use next.
	Member raft.ID
	// Op is the current operation, or −1. Waiting is the number of queued manual requests.
	Op, Queued int
	// LastOp is the last finished operation, or −1.
	LastOp int
	// PausedUntil is the time at which a paused client resumes, or 0.
	PausedUntil unit.Time
	// Claim is the lock that the client believes it holds.
	Claim trace.Claim
	// Stream is the number of the client's open watch stream, or 0. Next is the first revision
	// whose events it has not received completely.
	Stream uint64
	Next   kv.Revision
	// Workload describes the workload. It is empty if there is none, or if it has finished.
	Workload string
}

// Client returns a view of client i.
func (w *World) Client(i int) ClientView {
	c := &w.clients[i]
	v := ClientView{
		Name: w.config.Clients[i].Name, Member: c.endpoint, Op: c.op, Queued: len(c.waiting),
		LastOp: c.done - 1, PausedUntil: c.sleep.until, Claim: w.claimOf(c), Stream: c.watcher.stream, Next: c.watcher.next,
	}
	if c.op >= 0 {
		v.Member = w.record.Op(c.op).Member
	} else if h := w.resolve(cmp.Or(w.config.Clients[i].Endpoint, c.entry)); h != nil {
		v.Member = h.id
	}
	if c.workload != nil {
		v.Workload = fmt.Sprint(c.workload)
	}
	return v
}

// LastOp returns the newest operation of client i, or false if there is none.
func (w *World) LastOp(i int) (record.Op, bool) {
	c := &w.clients[i]
	last := c.op
	if last < 0 {
		last = c.done - 1
	}
	if last < 0 {
		return record.Op{}, false
	}
	return w.record.Op(last), true
}
