package lease

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Checkpoint applies r, and reports whether that has changed anything.
func (l *Lessor) Checkpoint(r kv.LeaseCheckpointRequest) (changed bool) {
	// The checkpoints of concurrent renewals can arrive in any order.
	if g, ok := l.leases.Get(r.ID); ok && r.Time > g.renewedAt {
		l.leases.Set(r.ID, grant{g.ttl, r.Time})
		return true
	}
	if r.ID != 0 {
		return false
	}

	for id, g := range l.leases.Clone().All() { // a map must not change during its own iteration
		if g.renewedAt > r.Time || (g.renewedAt == 0 && r.Time != 0) {
			l.leases.Set(id, grant{g.ttl, r.Time})
			changed = true
		}
	}
	return changed
}

// RenewedAt returns the time that Checkpoint has recorded for a lease, or 0.
func (l *Lessor) RenewedAt(id kv.LeaseID) kv.WallTime {
	g, _ := l.leases.Get(id)
	return g.renewedAt
}

// Resume shortens each lease to the time that it has left since its last checkpoint. Call it after Promote. wall is the
// reading of the wall clock at the time now. A lease whose checkpoint is missing or in the future gets its full TTL.
func (l *Lessor) Resume(now time.Duration, wall kv.WallTime) {
	for id, g := range l.leases.All() {
		left := g.ttl.Duration()
		if g.renewedAt != 0 && g.renewedAt < wall {
			left -= time.Duration(wall - g.renewedAt)
		}
		l.schedule(id, saturatingAdd(now, left))
	}
}
