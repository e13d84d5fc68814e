package raftsim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ClientView describes the current state of a client.
type ClientView struct {
	Name string
	// Member is the member that the client uses, or will use next.
	Member raft.ID
	// Op is the history index of the pending operation, or −1 if idle. Queued counts the requests waiting behind it.
	Op, Queued int
	// PausedUntil is the time at which a paused client resumes, or 0 if there is none.
	PausedUntil unit.Time
	// Claim is the lock that the client believes it holds.
	Claim trace.Claim
	// Stream is the ID of the client's open watch stream, or 0 if there is none.
	Stream uint64
	// Next is the first revision whose watch events the client has not received completely.
	Next kv.Revision
	// Workload is the client's workload formatted with %v, or "" if there is none or it has finished.
	Workload string
}

// Client returns the current state of the client at index i of Config.Clients.
func (in Inspector) Client(i int) ClientView {
	w := in.world
	c := &w.clients[i]
	v := ClientView{
		Name:        c.name,
		Member:      c.endpoint,
		Op:          c.op,
		Queued:      len(c.queued),
		PausedUntil: c.pause.until,
		Claim:       w.claimOf(c),
		Stream:      c.watcher.stream,
		Next:        c.watcher.next,
	}

	if c.op >= 0 {
		v.Member = w.record.Op(c.op).Member
	} else if h := w.resolveTarget(cmp.Or(w.config.Clients[i].Endpoint, c.target)); h != nil {
		v.Member = h.id
	}
	if c.workload != nil {
		v.Workload = fmt.Sprint(c.workload)
	}
	return v
}

// LastOp returns the newest operation of client i, or false if there is none.
func (in Inspector) LastOp(i int) (record.Op, bool) {
	c := &in.world.clients[i]
	last := max(c.op, c.lastOp) // each is -1 if there is no such operation
	if last < 0 {
		return record.Op{}, false
	}
	return in.world.record.Op(last), true
}

// Leases returns the leases of a member, or nil if it is down. The caller must not change them.
func (in Inspector) Leases(id raft.ID) *lease.Lessor {
	if r := in.world.host(id).replica; r != nil {
		return r.Machine().Leases()
	}
	return nil
}

// LeaseRemaining returns the remaining TTL of lease id in nanoseconds, by the leader's clock. It returns 0 for an
// expired lease, and −1 if there is no leader or no such lease.
func (in Inspector) LeaseRemaining(id kv.LeaseID) int64 {
	w := in.world
	leader := w.Leader()
	if leader == 0 {
		return -1
	}
	h := w.host(leader)
	deadline, ok := h.replica.Machine().Leases().Deadline(id)
	if !ok {
		return -1
	}
	return max(0, int64(deadline-h.clock.Peek(w.now)))
}

// WatcherView describes the current state of a watching client.
type WatcherView struct {
	Name   string
	Member raft.ID
	Span   kv.Span
	// Next is the first revision whose events the client has not received completely, or 0 if that is not known yet.
	Next kv.Revision
}

// Watchers returns the clients that watch something, in the order of the configuration.
func (in Inspector) Watchers() (list []WatcherView) {
	for i := range in.world.clients {
		if c := &in.world.clients[i]; c.watcher.watch != nil {
			list = append(list, WatcherView{c.name, c.endpoint, c.watcher.watch.Span, c.watcher.next})
		}
	}
	return list
}

// isStaleRead reports whether a read missed a change that was committed before the client sent the request. It
// returns false if compaction makes that impossible to determine.
func (w *World) isStaleRead(op *record.Op) bool {
	read, ok := op.Request.(kv.RangeRequest)
	response, isRange := op.Response.(kv.RangeResponse)
	// A read of an explicit revision is meant to return old data.
	if !ok || !isRange || op.Outcome != linearize.Completed || read.Revision > 0 {
		return false
	}

	committed, ok := w.record.RevisionBefore(op.Call)
	if !ok || committed <= response.At() {
		return false
	}

	// The response is from an older revision, which matters only if the requested keys have changed since.
	read.Revision = committed
	expected, err := w.CommittedStore().Range(read)
	return err == nil && (expected.Count != response.Count || !slices.Equal(expected.KVs, response.KVs))
}

// IsStoreCurrent reports whether some running member has applied every entry that was ever applied. If not,
// World.CommittedStore is missing some writes.
func (in Inspector) IsStoreCurrent() bool {
	w := in.world
	for i := range w.hosts {
		h := &w.hosts[i]
		if h.replica != nil && !w.isAbandoned(h) && h.replica.Applied() >= w.safety.AppliedIndex() {
			return true
		}
	}
	return w.safety.AppliedIndex() == 0
}

// HasCheckedResponse reports whether any request so far has been checked for the Responsiveness property.
func (in Inspector) HasCheckedResponse() bool { return in.world.responses.hasChecked }

// UnfinishedRequests returns the scripted requests that are still waiting for a response, and those that haven't been
// sent because their client is busy or paused.
func (in Inspector) UnfinishedRequests() (waiting, unsent []action.Invoke) {
	for i := range in.world.clients {
		c := &in.world.clients[i]
		if c.op >= 0 && c.isManual {
			waiting = append(waiting, c.manual)
		}
		unsent = append(unsent, c.queued...)
	}
	return waiting, unsent
}

// HasLostWrite reports whether the leader's log lacks a write that was acknowledged to a client.
func (in Inspector) HasLostWrite() bool {
	w := in.world
	leader := w.Leader()
	last := w.safety.CommitIndex()
	if leader == 0 || w.safety.HasCommitted(leader, last) {
		return false
	}

	for i := range w.record.NumOps() {
		op := w.record.Op(i)
		if op.Outcome == linearize.Completed && op.Effect.Applied && !w.safety.HasCommitted(leader, op.Effect.Index) {
			return true
		}
	}
	return false
}
