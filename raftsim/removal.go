package raftsim

import (
	"errors"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// A removed member gets no more entries, so that it rarely learns of its removal from the log. In
// etcd, the others then refuse its connections and say why. Connections between members matter only
// in that case, so that only removed members make some.

// reconnectInterval is the time between two attempts of a member to connect to the others, as in etcd.
const reconnectInterval = 100 * unit.Millisecond

// isRemoved reports whether a member has stopped for good because it was removed from the cluster.
func (h *host) isRemoved() bool { return errors.Is(h.fatalErr, replica.ErrRemoved) }

// stopRemovedMember stops a member for good. It has heard of its removal from another member, or has applied it
// if by is 0.
func (w *World) stopRemovedMember(h *host, by raft.ID) {
	if h.replica == nil {
		return
	}
	h.fatalErr = replica.ErrRemoved
	w.emit(trace.Event{Kind: trace.MemberRemoved, Member: h.id, Peer: by, Term: h.term})
	w.stopMember(h)
}

// markRemoved records which members an entry removes from a configuration.
func (w *World) markRemoved(before raft.Configuration, a *replica.AppliedEntry) {
	for _, id := range before.Members() {
		if h := w.host(id); !a.Members.IsMember(id) {
			h.removedAt = a.Position.Index
			w.connectLater(h)
		}
	}
}

// connectLater lets a removed member connect to the others after a pause. With the rules of the
// paper, nobody tells it (§6).
func (w *World) connectLater(h *host) {
	if h.replica != nil && h.removedAt > 0 && w.config.Options.Forward {
		w.queue.add(w.now+reconnectInterval, scheduledEvent{kind: doConnect, member: h.id, incarnation: h.incarnation})
	}
}

// markFormerPeersRemoved lets a member that goes on alone remove those with which it was a cluster. Its log has them removed at an index.
func (w *World) markFormerPeersRemoved(cluster int, at raft.Index) {
	for i := range w.hosts {
		if h := &w.hosts[i]; h.cluster == cluster && !h.absent {
			h.removedAt = at
			w.connectLater(h)
		}
	}
}

// connectsTo reports whether a removed member connects to another one that can tell it. Members that were left behind know only
// those of their own cluster.
func (w *World) connectsTo(h, other *host) bool {
	return !w.isAbandoned(other) && (!w.isAbandoned(h) || h.replica.Node().Members().IsMember(other.id))
}

// connectRemovedMember connects a removed member to the others. The first one that it can reach and that has
// applied the removal refuses.
func (w *World) connectRemovedMember(x scheduledEvent) {
	h := w.host(x.member)
	if h.replica == nil || h.incarnation != x.incarnation {
		return
	}
	for i := range w.hosts {
		other := &w.hosts[i]
		reachable := other != h && h.isResponsive() && other.isResponsive() && !w.IsBlocked(h.id, other.id) && !w.IsBlocked(other.id, h.id)
		if reachable && other.replica.Applied() >= h.removedAt && w.connectsTo(h, other) {
			w.stopRemovedMember(h, other.id)
			return
		}
	}
	w.connectLater(h)
}
