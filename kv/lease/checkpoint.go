package lease

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Checkpoint applies r, and reports whether that has changed anything.
func (l *Lessor) Checkpoint(r kv.LeaseCheckpointRequest) (changed bool) {
	// The checkpoints of concurrent renewals can arrive in any order.
	if l.Granted(r.ID) && r.Time > l.RenewedAt(r.ID) {
		l.renewedAt.Set(r.ID, r.Time)
		return true
	}
	if r.ID != 0 {
		return false
	}

	for id := range l.leases.All() {
		if at := l.RenewedAt(id); at > r.Time || (at == 0 && r.Time != 0) {
			l.renewedAt.Set(id, r.Time)
			changed = true
		}
	}
	return changed
}

// RenewedAt returns the time that Checkpoint has recorded for a lease, or 0.
func (l *Lessor) RenewedAt(id kv.LeaseID) kv.WallTime {
	at, _ := l.renewedAt.Get(id)
	return at
}

// Resume shortens each lease to the time that it has left since its last checkpoint. Call it after Promote. wall is the
// reading of the wall clock at the time now. A lease whose checkpoint is missing or in the future gets its full TTL.
func (l *Lessor) Resume(now time.Duration, wall kv.WallTime) {
	for id, ttl := range l.leases.All() {
		left := ttl.Duration()
		if at := l.RenewedAt(id); at != 0 && at < wall {
			left -= time.Duration(wall - at)
		}
		l.schedule(id, saturatingAdd(now, left))
	}
}
