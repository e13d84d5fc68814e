package replica

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raft"
)

// pendingRead is a linearizable read or lease keep-alive that waits for its read index to be confirmed and applied.
type pendingRead struct {
	Request
	sequence uint64
	// index is the commit index that must be applied before this read is served. It is valid once Raft has confirmed
	// it, which sets the ready field.
	index raft.Index
	ready bool
	// result is the leader's encoded response to a lease request that this follower forwarded, or "".
	result string
}

// IsRead reports whether a request needs no log entry, because it only reads or extends a
// lease, whose deadline only the leader keeps.
func IsRead(request kv.Request) bool {
	_, isKeepAlive := request.(kv.LeaseKeepAliveRequest)
	return isKeepAlive || kv.ReadOnly(request)
}

// startRead starts a linearizable read by requesting a read index from Raft.
func (r *Replica) startRead(now time.Duration, in Request) {
	id := r.nextID()
	id.Incarnation = r.config.Rules.ReadIncarnation(id.Incarnation)
	q := pendingRead{Request: in, sequence: id.Sequence}
	if _, ok := in.Request.(kv.LeaseKeepAliveRequest); ok && !r.config.Rules.KeepAliveWaits() {
		q.ready = true // only with an injected bug
	}

	r.reads = append(r.reads, q)
	deadline := now + cmp.Or(in.Timeout, r.requestTimeout())
	r.stepRaft(now, raft.Read{Request: id, Query: leaderQuery(in), Deadline: deadline})
}

// handleReadReady hands a confirmed read index to its pending read, forwarded query or corruption check.
func (r *Replica) handleReadReady(x raft.ReadReady) {
	if x.Query != "" {
		r.queries = append(r.queries, x)
		return
	}
	if x.Request.Sequence == r.corruptionCheck.sequence {
		r.corruptionCheck.compareHash(x.Result)
		return
	}

	for i := range r.reads {
		if q := &r.reads[i]; q.sequence == x.Request.Sequence {
			q.index = x.Index
			q.ready = true
			q.result = x.Result
		}
	}
}

// serveReads responds to the pending linearizable reads whose read index has been applied.
func (r *Replica) serveReads(now time.Duration) {
	r.reads = slices.DeleteFunc(r.reads, func(q pendingRead) bool {
		mayServe := q.ready && r.config.Rules.MayServe(q.index, r.applied.Index) // thesis §6.4, step 4
		return mayServe && r.completeRead(now, &q)
	})
}

// completeRead responds to a read whose index has been applied, and reports whether it did.
func (r *Replica) completeRead(now time.Duration, q *pendingRead) bool {
	in := q.Request
	if q.result == "" || !needsLeader(in.Request) { // an injected bug can mix up the results of two reads
		return r.serveLocally(now, in)
	}

	response, err := decodeQueryResult(in.Request, q.result)
	r.reply(Reply{Ticket: in.Ticket, Response: response, Err: err})
	return true
}

// serveLocally executes a request on the local state machine, and replies. For a keep-alive of an expired lease it
// returns false without replying. As in etcd, that reply waits for the revocation.
func (r *Replica) serveLocally(now time.Duration, in Request) bool {
	response, err := r.execute(now, in)
	switch {
	case errors.Is(err, lease.ErrExpired) && r.disk.full:
		err = kv.ErrNoSpace // the revocation won't be proposed until someone frees space
	case errors.Is(err, lease.ErrExpired):
		return false
	case errors.Is(err, kv.ErrNotLeader):
		err = notLeader(r.node.Leader())
	}
	r.reply(Reply{Ticket: in.Ticket, Response: response, Err: err})
	return true
}
