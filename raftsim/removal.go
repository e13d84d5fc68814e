package raftsim

import (
	"errors"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// A removed member gets no more entries, so it rarely learns of its removal from the log. In etcd, its peers reject
// its connections with an error that says so. That is the only case in which connections between members matter, so
// they are simulated only for removed members.

// reconnectInterval is the time between two attempts of a member to connect to the others, as in etcd.
const reconnectInterval = 100 * unit.Millisecond

// isRemoved reports whether a member has stopped permanently because it was removed from the cluster.
func (h *host) isRemoved() bool { return errors.Is(h.fatalErr, replica.ErrRemoved) }

// stopRemovedMember permanently stops h, which has learned of its removal from the cluster. notifiedBy is the peer
// that reported the removal, or 0 if h applied the removal itself.
func (w *World) stopRemovedMember(h *host, notifiedBy raft.ID) {
	if h.replica == nil {
		return
	}
	h.fatalErr = replica.ErrRemoved
	w.emit(trace.Event{Kind: trace.MemberRemoved, Member: h.id, Peer: notifiedBy, Term: h.term})
	w.stopMember(h)
}

// markRemoved notes which members of oldConfig the applied membership change a removes, and at which log index.
func (w *World) markRemoved(oldConfig raft.Configuration, a *replica.AppliedEntry) {
	for _, id := range oldConfig.Members() {
		h := w.host(id)
		if !a.Members.IsMember(id) {
			h.removedAt = a.Position.Index
			w.connectLater(h)
		}
	}
}

// connectLater schedules the next attempt of removed member h to dial its peers, from which it learns of its removal.
// It does nothing without Options.Forward: in the Raft paper, a removed member is never notified (§6).
func (w *World) connectLater(h *host) {
	if h.replica != nil && h.removedAt > 0 && w.config.Options.Forward {
		w.queue.add(w.now+reconnectInterval, scheduledEvent{kind: doConnect, member: h.id, incarnation: h.incarnation})
	}
}

// markFormerPeersRemoved marks the members that ForceNewCluster left in oldCluster as removed at the given log index.
func (w *World) markFormerPeersRemoved(oldCluster int, index raft.Index) {
	for i := range w.hosts {
		if h := &w.hosts[i]; h.cluster == oldCluster && !h.absent {
			h.removedAt = index
			w.connectLater(h)
		}
	}
}

// connectsTo reports whether h, a removed member, would dial peer and so could learn of its removal. peer must be in
// the current cluster. If disaster recovery left h in an old cluster, h must also know peer as a member.
func (w *World) connectsTo(h, peer *host) bool {
	return !w.isAbandoned(peer) && (!w.isAbandoned(h) || h.replica.Node().Members().IsMember(peer.id))
}

// connectRemovedMember stops a removed member if it can reach a peer that has applied the removal, and otherwise
// tries again later.
func (w *World) connectRemovedMember(x scheduledEvent) {
	h := w.host(x.member)
	if h.replica == nil || h.incarnation != x.incarnation {
		// The process that scheduled this attempt has stopped. A restart schedules its own.
		return
	}

	mayLearn := h.isResponsive() && !w.safety.Config().IsMember(h.id)
	for i := range w.hosts {
		other := &w.hosts[i]
		knows := other != h && other.isResponsive() && other.replica.Applied() >= h.removedAt
		if mayLearn && knows && w.network.IsOpen(h.id, other.id) && w.connectsTo(h, other) {
			w.stopRemovedMember(h, other.id)
			return
		}
	}
	w.connectLater(h)
}
