package raftsim

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raft"
)

// Leases returns the leases of a member, or nil if it is down. The caller must not change them.
func (w *World) Leases(id raft.ID) *lease.Lessor {
	if r := w.host(id).replica; r != nil {
		return r.Machine().Leases()
	}
	return nil
}

// LeaseRemaining returns the remaining time of a lease in nanoseconds, by the leader's clock,
// which decides. It is 0 for an expired lease, and −1 if there is no leader or no such lease.
func (w *World) LeaseRemaining(id kv.LeaseID) int64 {
	leader := w.Leader()
	if leader == 0 {
		return -1
	}
	h := w.host(leader)
	deadline, ok := h.replica.Machine().Leases().Deadline(id)
	if !ok {
		return -1
	}
	return max(0, int64(deadline)-max(int64(h.clock.latest), int64(h.clock.ahead(w.now))))
}

// WatcherView describes the current state of a watching client.
type WatcherView struct {
	Name   string
	Member raft.ID
	Span   kv.Span
	// Next is the first revision whose events the client has not received completely, or 0 if
	// that is not known yet. Heard is the number of received events.
	Next     kv.Revision
	Received int64
}

// Watchers returns the clients that watch something, in the order of the configuration.
func (w *World) Watchers() []WatcherView {
	var list []WatcherView
	for i := range w.clients {
		x := &w.clients[i].watcher
		if x.watch == nil {
			continue
		}
		list = append(list, WatcherView{w.config.Clients[i].Name, w.clients[i].endpoint, x.watch.Span, x.next, x.events})
	}
	return list
}
