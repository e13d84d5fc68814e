package lease

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// Config configures a lessor. All members of a cluster must have the same configuration;
// otherwise they grant different times to live.
type Config struct {
	// MinTTL is the shortest time to live. A lease that requests less gets MinTTL.
	MinTTL kv.TTL
	Rules  Rules
}

// Lessor manages the leases of one member and the keys attached to them. Create one with New.
type Lessor struct {
	config Config
	leases cow.Map[kv.LeaseID, Terms]
	// leaseOf maps each attached key to its lease, which always exists (invariant 2).
	leaseOf cow.Map[string, kv.LeaseID]
	// attached holds the same key-lease pairs as leaseOf (invariant 1), ordered by lease to find a lease's keys.
	attached cow.Map[attachment, struct{}]

	// primary reports whether this member's clock decides when leases expire.
	primary bool
	// timers holds each lease's expiry timer. It is empty except on the leader.
	timers cow.Map[kv.LeaseID, timer]
	// queue orders all lease expiry timers by when they fire, with one item per timer (invariant 3).
	queue cow.Map[queueItem, struct{}]
	// wallQueue orders the timers that have a wallDeadline by that.
	wallQueue cow.Map[queueItem, struct{}]
	// epoch is what the wall clock would have read at the time 0, going by the last call of SetWallClock.
	epoch time.Duration
}

// Terms is what all members know about a lease, apart from its keys. In a cluster, only TTL is ever set.
type Terms struct {
	TTL kv.TTL
	// RenewedAt is when the lease was last granted or renewed, which is a TTL before its deadline on the wall clock. It
	// is 0 if the lease has no such deadline.
	RenewedAt kv.WallTime
	// IsImplicit is set if the lease was granted with a write, and ends once it has no keys.
	IsImplicit bool
}

// attachment records that a key is attached to a lease.
type attachment struct {
	lease kv.LeaseID
	key   string
}

// timer tracks when one lease expires. Only the Raft leader keeps timers.
type timer struct {
	// deadline is when the lease expires.
	deadline time.Duration
	// fireAt is when the leader next proposes to revoke the lease: first at the lease's deadline, and then every
	// retryInterval until the revocation is applied.
	fireAt time.Duration
	// wallDeadline is the lease's deadline on the wall clock, as the time since 1970. It is 0 if the lease has none, or
	// has expired. Once the wall clock reaches it, SetWallClock brings the other two forward.
	wallDeadline time.Duration
}

// queueItem is a lease in the expiry queue.
type queueItem struct {
	fireAt time.Duration
	lease  kv.LeaseID
}

// New returns a lessor without leases. It does not expire leases until Promote is called.
func New(config Config) *Lessor {
	l := &Lessor{
		config:  config,
		leases:  cow.NewMap[kv.LeaseID, Terms](cmp.Less[kv.LeaseID]),
		leaseOf: cow.NewMap[string, kv.LeaseID](cmp.Less[string]),
		attached: cow.NewMap[attachment, struct{}](func(a, b attachment) bool {
			if a.lease != b.lease {
				return a.lease < b.lease
			}
			return a.key < b.key
		}),
	}
	l.Demote()
	return l
}

// Clone returns an independent copy of the lessor, in constant time.
func (l *Lessor) Clone() *Lessor {
	c := *l
	c.leases = l.leases.Clone()
	c.timers = l.timers.Clone()
	c.queue = l.queue.Clone()
	c.wallQueue = l.wallQueue.Clone()
	c.leaseOf = l.leaseOf.Clone()
	c.attached = l.attached.Clone()
	return &c
}

// Grant creates a lease and returns its time to live, which is at least the minimum. The errors are kv.ErrTTLTooLarge,
// kv.ErrLeaseExists, and kv.ErrLeaseNotFound for the ID 0, because the caller must choose an ID.
func (l *Lessor) Grant(now time.Duration, id kv.LeaseID, ttl kv.TTL) (kv.TTL, error) {
	return l.GrantWith(now, id, Terms{TTL: ttl})
}

// GrantWith is like Grant. A lease with a deadline gets exactly its TTL, so that a restart with another minimum can't
// move the deadline.
func (l *Lessor) GrantWith(now time.Duration, id kv.LeaseID, terms Terms) (kv.TTL, error) {
	if id == 0 {
		return 0, kv.ErrLeaseNotFound
	}
	if terms.TTL > kv.MaxTTL {
		return 0, kv.ErrTTLTooLarge
	}
	if l.Granted(id) {
		return 0, kv.ErrLeaseExists
	}

	if terms.RenewedAt == 0 {
		terms.TTL = max(terms.TTL, l.config.MinTTL)
	}
	l.leases.Set(id, terms)
	// Only the leader's lessor is primary, and keeps expiry timers.
	if l.primary {
		l.schedule(id, l.config.Rules.RenewalDeadline(now, terms.TTL), terms)
	}
	return terms.TTL, nil
}

// Revoke removes a lease and returns its keys in ascending order. The caller deletes them
// in one revision. The error is kv.ErrLeaseNotFound.
func (l *Lessor) Revoke(id kv.LeaseID) (keys []string, err error) {
	if !l.Granted(id) {
		return nil, kv.ErrLeaseNotFound
	}

	keys = slices.Collect(l.Keys(id))
	for _, key := range keys {
		l.detach(key, id)
	}

	l.leases.Delete(id)
	l.unschedule(id)
	return keys, nil
}

// EndIfUnused removes a lease if it is implicit and has no keys.
func (l *Lessor) EndIfUnused(id kv.LeaseID) {
	if !l.Terms(id).IsImplicit {
		return
	}
	if _, isUsed := l.NextKey(id, ""); !isUsed {
		_, _ = l.Revoke(id) // it exists
	}
}

// Len returns the number of leases.
func (l *Lessor) Len() int { return l.leases.Len() }

// Granted reports whether the lease exists.
func (l *Lessor) Granted(id kv.LeaseID) bool {
	_, ok := l.leases.Get(id)
	return ok
}

// Keys iterates over the keys attached to a lease, in ascending order. The lessor must not
// be changed during the iteration.
func (l *Lessor) Keys(id kv.LeaseID) iter.Seq[string] {
	return func(yield func(string) bool) {
		for a := range l.attached.From(attachment{lease: id}) {
			if a.lease != id || !yield(a.key) {
				return
			}
		}
	}
}

// NextKey returns the first key, not below from, that is attached to the lease id, or to any lease if id is 0.
func (l *Lessor) NextKey(id kv.LeaseID, from string) (key string, found bool) {
	// Each loop only takes the first element of its iterator.
	if id == 0 {
		for key := range l.leaseOf.From(from) {
			return key, true
		}
	}
	for a := range l.attached.From(attachment{id, from}) {
		return a.key, a.lease == id
	}
	return "", false
}

// TTL returns the TTL with which lease id was granted, or 0 if it does not exist.
func (l *Lessor) TTL(id kv.LeaseID) kv.TTL { return l.Terms(id).TTL }

// Terms returns those of lease id, which are zero if it does not exist.
func (l *Lessor) Terms(id kv.LeaseID) Terms {
	terms, _ := l.leases.Get(id)
	return terms
}

// All iterates over the leases in ascending order, with their full times to live. The
// lessor must not be changed during the iteration.
func (l *Lessor) All() iter.Seq2[kv.LeaseID, kv.TTL] {
	return func(yield func(kv.LeaseID, kv.TTL) bool) {
		l.leases.All()(func(id kv.LeaseID, terms Terms) bool { return yield(id, terms.TTL) })
	}
}

// Observe updates which lease the key of the store event e is attached to. A deletion, or a put without a lease,
// detaches the key.
func (l *Lessor) Observe(e *kv.Event) {
	if e.KV.Lease == 0 && l.leaseOf.Len() == 0 {
		return
	}
	l.Attach(e.KV.Key, e.KV.Lease)
}

// Attach attaches key to the lease id, which must exist. An id of 0 detaches the key.
func (l *Lessor) Attach(key string, id kv.LeaseID) {
	// current is 0 if the key has no lease.
	current, _ := l.leaseOf.Get(key)
	if current == id {
		return
	}

	if current != 0 {
		l.detach(key, current)
	}
	if id != 0 {
		if !l.Granted(id) {
			panic(say.Sprintf("lease: %q is attached to lease %v, which does not exist", key, id))
		}
		l.leaseOf.Set(key, id)
		l.attached.Set(attachment{id, key}, struct{}{})
	}
}

// detach detaches key from its lease id.
func (l *Lessor) detach(key string, id kv.LeaseID) {
	l.leaseOf.Delete(key)
	l.attached.Delete(attachment{id, key})
}

// Hash returns a 64-bit hash of the state that all members share: the leases, their times to live and their keys.
func (l *Lessor) Hash() uint64 {
	var h mix.Hash
	h.Word(uint64(l.leases.Len()))
	for id, ttl := range l.All() {
		h.Word(uint64(id))
		h.Word(uint64(ttl))
	}
	for a := range l.attached.All() {
		h.Word(uint64(a.lease))
		h.String(a.key)
	}
	return h.Sum()
}
