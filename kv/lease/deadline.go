package lease

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Checkpoint applies r. It changes no timer, because Renew has done that.
func (l *Lessor) Checkpoint(r kv.LeaseCheckpointRequest) {
	if r.ID != 0 {
		l.SetTerms(r.ID, r.Time, l.Terms(r.ID).IsImplicit)
		return
	}

	for id, terms := range l.leases.Clone().All() { // a map must not change during its own iteration
		if terms.RenewedAt == 0 || terms.RenewedAt > r.Time {
			l.SetTerms(id, r.Time, terms.IsImplicit)
		}
	}
}

// SetTerms changes the terms of a lease, if that exists.
func (l *Lessor) SetTerms(id kv.LeaseID, renewedAt kv.WallTime, isImplicit bool) {
	if terms, ok := l.leases.Get(id); ok {
		l.leases.Set(id, Terms{terms.TTL, renewedAt, isImplicit})
	}
}

// Resume makes each lease that has a deadline expire then, or after its TTL if that comes first. Call it after Promote.
func (l *Lessor) Resume(now time.Duration, wall kv.WallTime) {
	for id, terms := range l.leases.All() {
		if terms.RenewedAt != 0 {
			l.schedule(id, renewalDeadline(now, terms.TTL), terms)
		}
	}
	l.SetWallClock(now, wall)
}

// SetWallClock tells the primary what the wall clock reads at the time now. That expires the leases whose deadlines
// have passed, even if the clock is set back later.
func (l *Lessor) SetWallClock(now time.Duration, wall kv.WallTime) {
	l.epoch = time.Duration(wall) - now
	for {
		next, _, ok := l.wallQueue.Min()
		if !ok || next.fireAt > time.Duration(wall) {
			return
		}
		l.schedule(next.lease, now, Terms{})
	}
}

// Reschedule is for a lease whose renewal or revocation could not be logged. It returns to the terms that were logged
// last, ends at the time latest or before, and is returned by Expired as soon as it has ended.
func (l *Lessor) Reschedule(id kv.LeaseID, latest time.Duration) {
	if deadline, ok := l.Deadline(id); ok {
		l.schedule(id, min(deadline, latest), l.Terms(id))
	}
}

// endOf returns when a timer's lease will expire, unless somebody sets the wall clock.
func (l *Lessor) endOf(t timer) time.Duration {
	if t.wallDeadline == 0 {
		return t.deadline
	}
	return min(t.deadline, saturatingAdd(t.wallDeadline, -l.epoch))
}

// HasExpired reports whether a lease has expired, and has yet to be revoked.
func (l *Lessor) HasExpired(now time.Duration, id kv.LeaseID) bool {
	deadline, ok := l.Deadline(id)
	return ok && deadline <= now
}

// MayHaveExpiredKey reports whether span contains a key of such a lease. It gives up and reports true if the span has
// more than maxKeys keys with leases.
func (l *Lessor) MayHaveExpiredKey(now time.Duration, span kv.Span, maxKeys int) bool {
	for key, id := range l.leaseOf.From(span.Key) {
		if !span.Contains(key) {
			break
		}
		if maxKeys--; maxKeys < 0 || l.HasExpired(now, id) {
			return true
		}
	}
	return false
}
