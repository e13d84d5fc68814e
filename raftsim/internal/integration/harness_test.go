package integration

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
)

// whyNotConverged returns why the cluster has not converged yet, or "" if it has a leader, all members are equal, and
// all clients have finished.
func whyNotConverged(w *World) string {
	leader := w.Leader()
	if leader == 0 {
		return "there is no leader"
	}

	for i := range w.Config().Clients {
		if c := w.Inspector().Client(i); c.Op >= 0 || c.Workload != "" {
			return fmt.Sprintf("client %s is not done", w.Config().Clients[i].Name)
		}
	}

	last := w.Member(leader).Last
	// Without a no-op, the end of the log may stay uncommitted until there is another request. Until then, nothing
	// replaces the entries that a follower has beyond it either (§5.3).
	mayCommit := last.Term == w.Member(leader).Term
	for _, id := range w.MemberIDs() {
		m := w.Member(id)
		hasLog := m.Last == last || (!mayCommit && m.Last.Index > last.Index)
		if !m.Up || !hasLog || m.Durable != m.Last.Index || (mayCommit && m.Applied != last.Index) {
			return fmt.Sprintf("%s is not up to date: %v", raft.Name(m.ID), m.State)
		}
		if mayCommit && w.Store(m.ID).Hash() != w.Store(leader).Hash() {
			return fmt.Sprintf("%s has another store than %s", raft.Name(m.ID), raft.Name(leader))
		}
	}
	return ""
}
