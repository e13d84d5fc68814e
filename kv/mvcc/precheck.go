package mvcc

import (
	"cmp"

	"github.com/castaway-kv/castaway/kv"
)

// precheck finds everything that can fail in a request before its first change, and
// evaluates all comparisons.
type precheck struct {
	store  *Store
	leases Leases
	// branches records which branch the transaction takes and, depth first, those of each
	// transaction nested in that branch.
	branches []bool
	// unboundedDeletes lists the deletions so far that have no upper bound. kv.Validate rejects a transaction that
	// changes a key twice, but overlooks these.
	unboundedDeletes []kv.Span
}

// put applies etcd's checks of a put, using the state before the request.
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

func (c *precheck) txn(r kv.TxnRequest) error {
	succeeded := c.store.allHold(r.Compare)
	c.branches = append(c.branches, succeeded)
	for _, op := range branch(r, succeeded) {
		var err error
		switch op := op.(type) {
		case kv.RangeRequest:
			err = c.readInTxn(op.Revision)
		case kv.PutRequest:
			err = c.put(op)
		case kv.DeleteRangeRequest:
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

// readInTxn applies etcd's check of a read inside a transaction. It is stricter than
// outside, where all negative revisions mean the newest one.
func (c *precheck) readInTxn(r kv.Revision) error {
	switch {
	case r == 0:
		return nil
	case r > c.store.revision:
		return kv.ErrFutureRevision
	case r < c.store.compacted:
		return kv.ErrCompacted
	default:
		return nil
	}
}

func (s *Store) allHold(compares []kv.Compare) bool {
	for _, c := range compares {
		if !s.holds(c) {
			return false
		}
	}
	return true
}

// holds reports whether a comparison is true for every key of its span, or for a missing
// key if the span is empty.
func (s *Store) holds(c kv.Compare) bool {
	found := false
	for v := range s.liveVersions(c.Span(), s.revision) {
		found = true
		if !satisfies(c.Operator, compareTarget(v, c)) {
			return false
		}
	}
	if found {
		return true
	}
	return c.Target != kv.TargetValue && satisfies(c.Operator, compareTarget(&version{}, c))
}

// compareTarget compares the actual value with the one in the comparison.
func compareTarget(v *version, c kv.Compare) int {
	switch c.Target {
	case kv.TargetVersion:
		return cmp.Compare(v.number, c.Number)
	case kv.TargetCreate:
		return cmp.Compare(int64(v.create), c.Number)
	case kv.TargetMod:
		return cmp.Compare(int64(v.mod), c.Number)
	case kv.TargetValue:
		return cmp.Compare(v.value, c.Value)
	case kv.TargetLease:
		return cmp.Compare(int64(v.lease), c.Number)
	default:
		return 0
	}
}

func satisfies(o kv.Operator, difference int) bool {
	switch o {
	case kv.Equal:
		return difference == 0
	case kv.Greater:
		return difference > 0
	case kv.Less:
		return difference < 0
	case kv.NotEqual:
		return difference != 0
	default:
		return true
	}
}
