package mvcc

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// precheck is a read-only first pass over a write request. It evaluates the comparisons and finds any error, so that
// the write itself never needs a rollback.
type precheck struct {
	store  *Store
	leases Leases
	budget *Budget
	// branches records whether the comparisons succeeded, for the transaction and then, depth first, for each nested
	// transaction that runs.
	branches []bool
	// unboundedDeletes lists the transaction's range deletions so far that have no upper bound. Like etcd,
	// kv.Validate ignores such deletions when it looks for keys that are changed twice.
	unboundedDeletes []kv.Span
}

// put returns an error if r names an unknown lease, or sets IgnoreValue or IgnoreLease for a missing key.
func (c *precheck) put(r kv.PutRequest) error {
	if r.Lease != 0 && (c.leases == nil || !c.leases.Granted(r.Lease)) {
		return kv.ErrLeaseNotFound
	}
	if (r.IgnoreValue || r.IgnoreLease) && !c.keyExists(r.Key) {
		return kv.ErrKeyNotFound
	}
	return nil
}

// keyExists reports whether a key exists at this point of the transaction. etcd 3.7 panics if an unbounded deletion
// is followed by a put with IgnoreValue or IgnoreLease. Here the key is not found.
func (c *precheck) keyExists(key string) bool {
	for _, span := range c.unboundedDeletes {
		if span.Contains(key) {
			return false
		}
	}
	return c.store.index.get(key).live()
}

// txn evaluates r's comparisons, records the chosen branch, and returns the first error that branch would cause.
func (c *precheck) txn(r kv.TxnRequest) error {
	c.budget.Spend(c.store.compareCost(r.Compare, c.budget))
	succeeded := !slices.ContainsFunc(r.Compare, c.store.compareFails)
	c.branches = append(c.branches, succeeded)

	for _, op := range branch(r, succeeded) {
		var err error
		switch op := op.(type) {
		case kv.RangeRequest:
			err = c.readInTxn(op.Revision)
		case kv.PutRequest:
			err = c.put(op)
		case kv.DeleteRangeRequest:
			// The range end "\x00" means no upper bound. Validation allows a later put in such a range.
			if op.End == "\x00" {
				c.unboundedDeletes = append(c.unboundedDeletes, op.Span)
			}
		case kv.TxnRequest:
			err = c.txn(op)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readInTxn returns an error if a range inside a transaction can't read revision r. As in etcd, only 0 means the
// current revision here. Outside a transaction, negative revisions mean that too.
func (c *precheck) readInTxn(r kv.Revision) error {
	// compacted is -1 before the first compaction, so until then -1 is still accepted.
	if r < 0 && r < c.store.compacted {
		return kv.ErrCompacted
	}
	return c.store.checkRead(r)
}

// compareFails reports whether c is false for a live key in its span or, if there is none, for a missing key.
func (s *Store) compareFails(c kv.Compare) bool {
	found := false
	for v := range s.liveVersions(c.Span(), s.revision) {
		if v.isExcepted(c.Except) {
			continue
		}
		found = true
		if !c.Holds(v.keyValue()) {
			return true
		}
	}
	return !found && !c.Holds(kv.KeyValue{})
}
