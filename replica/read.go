package replica

import (
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raft"
)

// read is a request that needs no log entry.
type read struct {
	sequence uint64
	ticket   uint64
	request  kv.Request
	// index must be applied first. It is valid once ready is set.
	index raft.Index
	ready bool
	// answer is that of the leader, if it was asked a question.
	answer string
}

// isRead reports whether a request needs no log entry, because it only reads or extends a
// lease, whose deadline only the leader keeps.
func isRead(request kv.Request) bool {
	if _, ok := request.(kv.LeaseKeepAliveRequest); ok {
		return true
	}
	return kv.ReadOnly(request)
}

// read asks the core for the index that the read must wait for.
func (r *Replica) read(now time.Duration, in Request) {
	id := r.nextID()
	id.Incarnation = r.config.Rules.ReadIncarnation(id.Incarnation)
	q := read{sequence: id.Sequence, ticket: in.Ticket, request: in.Request}
	if _, ok := in.Request.(kv.LeaseKeepAliveRequest); ok && !r.config.Rules.KeepAliveWaits() {
		q.ready = true
	}
	r.reads = append(r.reads, q)
	r.stepCore(now, raft.Read{Request: id, Query: question(in.Request)})
}

// readReady records the index that a read must wait for.
func (r *Replica) readReady(x raft.ReadReady) {
	if x.Query != "" {
		r.questions = append(r.questions, x)
		return
	}
	if x.Request.Sequence == r.comparison.sequence {
		r.comparison.compared(x.Result)
		return
	}
	for i := range r.reads {
		if r.reads[i].sequence == x.Request.Sequence {
			r.reads[i].index, r.reads[i].ready, r.reads[i].answer = x.Index, true, x.Result
		}
	}
}

// takeRead removes a read.
func (r *Replica) takeRead(sequence uint64) (read, bool) {
	i := slices.IndexFunc(r.reads, func(q read) bool { return q.sequence == sequence })
	if i < 0 {
		return read{}, false
	}
	q := r.reads[i]
	r.reads = slices.Delete(r.reads, i, i+1)
	return q, true
}

// serveReads answers the reads whose index has been applied.
func (r *Replica) serveReads(now time.Duration) {
	if len(r.reads) == 0 {
		return
	}
	kept := r.reads[:0]
	for _, q := range r.reads {
		if q.ready && r.config.Rules.MayServe(q.index, r.applied.Index) && r.complete(now, &q) {
			continue
		}
		kept = append(kept, q)
	}
	clear(r.reads[len(kept):])
	r.reads = kept
}

// complete responds to a read whose index has been applied, and reports whether it did.
func (r *Replica) complete(now time.Duration, q *read) bool {
	if q.answer == "" || question(q.request) == "" { // a replaced rule can mix up the answers of two reads
		return r.serve(now, q.ticket, q.request)
	}
	response, err := decodeAnswer(q.request, q.answer)
	r.reply(Reply{Ticket: q.ticket, Response: response, Err: err})
	return true
}

// serve responds to a request from the current state, and reports whether it did. As in etcd, a
// keep-alive of an expired lease has to wait until the lease is revoked.
func (r *Replica) serve(now time.Duration, ticket uint64, request kv.Request) bool {
	response, err := r.machine.Apply(now, request)
	switch {
	case errors.Is(err, lease.ErrExpired):
		return false
	case errors.Is(err, kv.ErrNotLeader):
		err = notLeader(r.node.Leader())
	}
	r.reply(Reply{Ticket: ticket, Response: response, Err: err})
	return true
}
