package mvcc

import (
	"errors"
	"math"

	"github.com/castaway-kv/castaway/kv"
)

// Store is an in-memory MVCC key-value store with its history since the last compaction. Create one with New or
// Restore.
type Store struct {
	index index
	// log lists the versions written at or after the revision reclaimed, in revision order.
	log changelog
	// revision is the store's current revision. No version has a higher mod revision.
	revision kv.Revision
	// compacted is the oldest revision that can be read.
	compacted kv.Revision
	// superseded holds the sub-revisions of the changes at the compacted revision that a later change of the same
	// revision replaced. Clones share the map, so it is never modified.
	superseded map[int64]bool
	// reclaimed is the revision of the last compaction whose memory has been freed. Each key has at most one version
	// at or before it. It is at most compacted.
	reclaimed kv.Revision
	// rewrite is the progress of Reclaim, or nil if it has not begun.
	rewrite *rewrite
	// size is the approximate size of all versions that are not compacted, in bytes.
	size int64
	// deletionBytes is the part of size that the deletions at the compacted revision take.
	deletionBytes int64
}

// neverCompacted is the compacted revision of a store without a compaction, as in etcd.
const neverCompacted kv.Revision = -1

// New returns an empty store, at revision 1 as in etcd.
func New() *Store {
	return &Store{index: newIndex(), revision: 1, compacted: neverCompacted, reclaimed: neverCompacted}
}

// Revision returns the current revision. Every request that changes something raises it by one.
func (s *Store) Revision() kv.Revision { return s.revision }

// Compacted returns the revision of the last compaction, which is the oldest one that can
// be read. If there was none, it returns -1 as in etcd.
func (s *Store) Compacted() kv.Revision { return s.compacted }

// Size returns the approximate size of the store in bytes. It is the sum over all versions
// that are kept, and the same on every member. Quotas refer to it.
func (s *Store) Size() int64 { return s.size }

// DeletionBytes returns how much of Size the deletions at the compacted revision take. They are kept for watchers, and
// only a compaction after another write can discard them.
func (s *Store) DeletionBytes() int64 { return s.deletionBytes }

// Changes returns the number of puts and deletions in the store's history. It may include some that are compacted.
func (s *Store) Changes() int64 { return int64(s.log.len()) }

// ObsoleteBytes returns the size of the replaced values and the deletions in the store's history, in constant time. It
// may include some that are compacted.
func (s *Store) ObsoleteBytes() int64 { return s.log.garbage }

// Len returns the number of keys at the current revision.
func (s *Store) Len() int64 { return s.index.count(kv.Prefix(""), latest) }

// Clone returns an independent copy of the store, in constant time. The first writes to
// either store copy the parts of the index that they change.
func (s *Store) Clone() *Store {
	c := *s
	c.index = s.index.clone()
	c.log = s.log.clone()
	c.rewrite = s.rewrite.clone()
	return &c
}

// ErrNotForStore is returned when Apply receives a request on leases or alarms, which the store does not manage.
// Package machine does.
var ErrNotForStore = errors.New("mvcc: the store has no leases and no alarms: apply the request to a machine.Machine")

// Leases knows which leases exist. A put can attach its key only to these.
type Leases interface {
	// Granted reports whether the lease exists.
	Granted(id kv.LeaseID) bool
}

// Apply executes a request on keys atomically, assuming that no leases exist. Use Execute if a put may name a lease.
func (s *Store) Apply(r kv.Request) (kv.Response, error) { return s.Execute(r, nil) }

// Execute applies a request on keys as one atomic step and returns the response of the corresponding type. If it makes
// a new revision, Events returns the changes. The errors are
//
//   - those of kv.Validate,
//   - kv.ErrFutureRevision and kv.ErrCompacted for a read or a compaction at a revision
//     that can't be read,
//   - kv.ErrLeaseNotFound for a put with a lease that does not exist; nil leases means that
//     there are none,
//   - kv.ErrKeyNotFound for a put that keeps the value or the lease of a missing key,
//   - ErrNotForStore.
//
// After an error, the store is unchanged.
func (s *Store) Execute(r kv.Request, leases Leases) (kv.Response, error) {
	if err := kv.Validate(r); err != nil {
		return nil, err
	}
	return s.ExecuteValid(r, leases, nil)
}

// ExecuteValid is like Execute, but skips validation. The request must have passed kv.Limits.Validate.
//
// It charges its work to budget, unless that is nil. Writes are always executed. Reads that exceed the budget, also
// those in a transaction that writes, are deferred: the response must then be passed to Finisher.Finish. A compaction
// that exceeds it leaves the rest to Reclaim.
func (s *Store) ExecuteValid(r kv.Request, leases Leases, budget *Budget) (kv.Response, error) {
	switch x := r.(type) {
	case kv.RangeRequest:
		if err := s.checkRead(x.Revision); err != nil {
			return nil, err
		}
		return s.readOrDefer(x, s.revision, budget), nil
	case kv.CompactRequest:
		if err := s.compact(x.Revision); err != nil {
			return nil, err
		}
		if budget.TrySpend(s.log.len()) {
			s.Reclaim(math.MaxInt)
		}
		return kv.CompactResponse{Revision: s.revision}, nil
	case kv.TxnRequest:
		if budget != nil && kv.ReadOnly(r) && s.compareCost(x.Compare, budget) > int(*budget) {
			return s.Clone().deferTxn(x), nil
		}
		return s.write(r, leases, budget)
	case kv.PutRequest, kv.DeleteRangeRequest:
		return s.write(r, leases, budget)
	default:
		return nil, ErrNotForStore
	}
}

// write executes a put, a delete or a transaction.
func (s *Store) write(r kv.Request, leases Leases, budget *Budget) (response kv.Response, err error) {
	// The precheck finds every error before the writer changes anything, so no rollback is needed.
	c := precheck{store: s, leases: leases, budget: budget}
	w := writer{store: s, budget: budget}

	switch r := r.(type) {
	case kv.PutRequest:
		if err := c.put(r); err != nil {
			return nil, err
		}
		response = w.put(r)
	case kv.DeleteRangeRequest:
		response = w.deleteRange(r)
	case kv.TxnRequest:
		if err := c.txn(r); err != nil {
			return nil, err
		}
		txn, _ := w.txn(r, c.branches)
		txn.Revision = w.revision()
		response = txn
	}

	w.commit()
	return response, nil
}

// Delete deletes the given keys in order, in one revision, as revoking a lease does. It returns how many of them
// existed. If none did, the revision is unchanged.
func (s *Store) Delete(keys []string) (deleted int64) {
	w := writer{store: s}
	for _, key := range keys {
		if p := s.index.find(key); p.newest().live() {
			w.remove(p)
			deleted++
		}
	}
	w.commit()
	return deleted
}
