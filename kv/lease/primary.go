package lease

import (
	"cmp"
	"errors"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
)

const (
	// retryInterval is how long the leader waits for an expired lease to be revoked before proposing that again.
	retryInterval = 3 * time.Second
	// maxExpiriesPerSecond limits how many leases expire per second after a leader change. It is three quarters of
	// etcd's revocation rate of 1,000 per second.
	maxExpiriesPerSecond = 750
)

// Promote makes this lessor the primary, which expires leases. Call it on a new leader that has applied all earlier
// entries. It resets each lease to its TTL plus gracePeriod (in etcd, the election timeout), and staggers the
// deadlines if too many coincide.
func (l *Lessor) Promote(now, gracePeriod time.Duration) {
	l.Demote() // drop any old timers
	l.primary = true

	all := make([]queueItem, 0, l.leases.Len())
	for id, ttl := range l.All() {
		all = append(all, queueItem{l.config.Rules.PromotionDeadline(now, gracePeriod, ttl), id})
	}
	sortByFireTime(all)

	// Each lease expires at least a second after the one that is maxExpiriesPerSecond places ahead of it.
	for i := range all {
		if i >= maxExpiriesPerSecond {
			all[i].fireAt = max(all[i].fireAt, saturatingAdd(all[i-maxExpiriesPerSecond].fireAt, time.Second))
		}
		l.schedule(all[i].lease, all[i].fireAt, Terms{})
	}
}

// sortByFireTime stably sorts leases by when their expiry timers fire, earliest first.
func sortByFireTime(items []queueItem) {
	slices.SortStableFunc(items, func(a, b queueItem) int { return cmp.Compare(a.fireAt, b.fireAt) })
}

// Demote stops this member from expiring leases until the next Promote.
func (l *Lessor) Demote() {
	l.primary = false
	l.timers = cow.NewMap[kv.LeaseID, timer](cmp.Less[kv.LeaseID])
	l.queue = cow.NewMap[queueItem, struct{}](func(a, b queueItem) bool {
		if a.fireAt != b.fireAt {
			return a.fireAt < b.fireAt
		}
		return a.lease < b.lease
	})
	l.wallQueue = l.queue.Clone()
}

// Primary reports whether this member's clock decides when leases expire.
func (l *Lessor) Primary() bool { return l.primary }

// Deadline returns when a lease expires by the clock of this member. It returns false if
// this member is not primary or the lease does not exist.
func (l *Lessor) Deadline(id kv.LeaseID) (time.Duration, bool) {
	t, ok := l.timers.Get(id)
	return t.deadline, ok
}

// schedule makes lease id expire at deadline, or at the deadline on the wall clock that follows from terms.
func (l *Lessor) schedule(id kv.LeaseID, deadline time.Duration, terms Terms) {
	t := timer{deadline: deadline, fireAt: deadline}
	// A deadline after the year 2262 is out of range, and left to the TTL.
	if at := saturatingAdd(time.Duration(terms.RenewedAt), terms.TTL.Duration()); terms.RenewedAt != 0 && at != Never {
		t.wallDeadline = at
	}
	l.setTimer(id, t)
}

// setTimer replaces the expiry timer of lease id with t, and updates the expiry queue.
func (l *Lessor) setTimer(id kv.LeaseID, t timer) {
	l.unschedule(id)
	l.timers.Set(id, t)
	l.queue.Set(queueItem{t.fireAt, id}, struct{}{})
	if t.wallDeadline != 0 {
		l.wallQueue.Set(queueItem{t.wallDeadline, id}, struct{}{})
	}
}

// unschedule removes the expiry timer of lease id, if it has one.
func (l *Lessor) unschedule(id kv.LeaseID) {
	if t, ok := l.timers.Get(id); ok {
		l.timers.Delete(id)
		l.queue.Delete(queueItem{t.fireAt, id})
		l.wallQueue.Delete(queueItem{t.wallDeadline, id})
	}
}

// Renew gives a lease its full time to live again and returns it. The errors are
// kv.ErrNotLeader if this member is not primary, kv.ErrLeaseNotFound, and ErrExpired.
func (l *Lessor) Renew(now time.Duration, id kv.LeaseID) (kv.TTL, error) {
	t, err := l.timer(id)
	if err != nil {
		return 0, err
	}
	if !l.config.Rules.MayRenew(t.deadline, now) {
		return 0, ErrExpired
	}

	// The timer moves at once, because the old deadline may pass before the renewal's checkpoint is applied.
	terms := l.Terms(id)
	if terms.RenewedAt != 0 {
		terms.RenewedAt = kv.WallTime(l.epoch + now)
	}
	l.schedule(id, l.config.Rules.RenewalDeadline(now, terms.TTL), terms)
	return terms.TTL, nil
}

// Remaining returns the remaining time of a lease in whole seconds, rounded towards zero.
// It is negative while an expired lease waits for its revocation. The errors are
// kv.ErrNotLeader if this member is not primary, and kv.ErrLeaseNotFound.
func (l *Lessor) Remaining(now time.Duration, id kv.LeaseID) (kv.TTL, error) {
	t, err := l.timer(id)
	if err != nil {
		return 0, err
	}
	return kv.TTL((l.endOf(t) - now) / time.Second), nil
}

// timer returns the expiry timer of lease id, or kv.ErrNotLeader or kv.ErrLeaseNotFound.
func (l *Lessor) timer(id kv.LeaseID) (timer, error) {
	if !l.primary {
		return timer{}, kv.ErrNotLeader
	}
	t, ok := l.timers.Get(id)
	if !ok {
		return timer{}, kv.ErrLeaseNotFound
	}
	return t, nil
}

// List returns the IDs of all leases in the order in which they expire. Leases that expire
// at the same time, and all leases on a member that is not primary, are in ascending order.
func (l *Lessor) List() []kv.LeaseID {
	all := make([]queueItem, 0, l.leases.Len())
	for id := range l.leases.All() {
		t, _ := l.timers.Get(id)
		all = append(all, queueItem{l.endOf(t), id})
	}
	sortByFireTime(all)

	ids := make([]kv.LeaseID, len(all))
	for i, x := range all {
		ids[i] = x.lease
	}
	return ids
}

// Expired iterates over the expired leases, earliest first. The leader must propose their revocation. If a lease
// still exists after three seconds, it is returned again. If the caller stops early, the next call returns the rest.
func (l *Lessor) Expired(now time.Duration) iter.Seq[kv.LeaseID] {
	return func(yield func(kv.LeaseID) bool) {
		// Postponed leases stay in the queue, so its length bounds the loop.
		for range l.queue.Len() {
			next, _, ok := l.queue.Min()
			if !ok || !l.config.Rules.Expired(next.fireAt, now) {
				return
			}
			deadline, _ := l.Deadline(next.lease)
			l.setTimer(next.lease, timer{deadline: deadline, fireAt: saturatingAdd(now, retryInterval)})
			if !yield(next.lease) {
				return
			}
		}
	}
}

// Wake returns when the next lease is due for revocation, or Never if there is none. Call Expired at that time.
func (l *Lessor) Wake() time.Duration {
	next, _, ok := l.queue.Min()
	if !ok {
		return Never
	}
	return next.fireAt
}

// ErrExpired means that a lease has expired, but its revocation has not been applied yet. Do not return it to
// clients: wait for the revocation, then respond that the lease does not exist. If the leader changes first, retry on
// the new one.
var ErrExpired = errors.New("lease: expired and about to be revoked")

// Never is the deadline of a timer that is not set. It is later than any other time.
const Never = time.Duration(math.MaxInt64)

// saturatingAdd returns now plus d, or Never on overflow.
func saturatingAdd(now, d time.Duration) time.Duration {
	if sum := now + d; d < 0 || sum >= now {
		return sum
	}
	return Never
}

// MinTTL returns etcd's minimum lease TTL: 1.5 × electionTimeout, rounded up to whole seconds, so that a lease
// outlasts an election.
func MinTTL(electionTimeout time.Duration) kv.TTL {
	return kv.TTL((electionTimeout*3/2 + time.Second - 1) / time.Second)
}
