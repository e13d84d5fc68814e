package raftsim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// leftBehind reports whether a member belongs to a former cluster.
func (w *World) leftBehind(h *host) bool { return h.cluster != w.cluster }

// foundCluster makes some members, which are not running, a new cluster. It has the committed log up
// to kept. What was committed after that is lost.
func (w *World) foundCluster(members raft.Configuration, kept raft.Index) {
	w.cluster++
	w.founded, w.forks = w.now, append(slices.Clip(w.forks), kept)
	for _, id := range members.Voters {
		h := w.host(id)
		h.cluster, h.dead, h.removedAt = w.cluster, nil, 0
	}
	first, before := members.Voters[0], w.safety.CommitIndex()
	w.safety.NewCluster(members, kept, w.host(first).offline.Snapshot().Last.Index)
	gone := w.record.DiscardAfter(kept, w.now)
	w.emit(trace.Event{Kind: trace.ClusterCreated, Member: first, Index: kept, N: uint64(len(gone)), Members: &members})
	for _, number := range gone {
		op := w.record.Op(number)
		w.emit(trace.Event{Kind: trace.OpLost, Member: first, Client: op.Name, Op: number, Request: op.Request})
	}
	if kept < before {
		w.excuse = cmp.Or(w.excuse, fmt.Sprintf("%s went on without what had been committed after index %d", raft.Names(members.Voters), kept))
	}
	for _, a := range w.operator.changes {
		w.emit(trace.Event{Kind: trace.ActionSkipped, Action: a, Cause: trace.CauseNewCluster})
	}
	w.operator.changes, w.operator.ticket = nil, 0
	for i := range w.hosts {
		if x := &w.hosts[i]; x.replica != nil && x.role == raft.Leader && w.leftBehind(x) {
			w.goesOn(x)
		}
	}
}

// goesOn records that a former cluster has a leader: what its clients write there is not in the
// new cluster.
func (w *World) goesOn(h *host) {
	w.excuse = cmp.Or(w.excuse, fmt.Sprintf("%s leads members that were left behind, so that there is more than one cluster", raft.Name(h.id)))
	w.emit(trace.Event{Kind: trace.ClusterSplit, Member: h.id, Term: h.term})
}

// commonWith returns the last index up to which the log of a stopped member agrees with the committed
// one.
func (w *World) commonWith(h *host) raft.Index {
	most := w.safety.CommitIndex()
	for _, kept := range w.forks[h.cluster:] { // the member may have compacted what shows the difference
		most = min(most, kept)
	}
	return w.safety.CommittedPrefix(h.offline, most)
}
