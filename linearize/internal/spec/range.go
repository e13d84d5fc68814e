package spec

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// checkRead returns an error if revision r can't be read outside a transaction, for example because it is compacted.
// Zero or less means the current revision.
func (s *Store) checkRead(r kv.Revision) error {
	if r <= 0 {
		return nil // the current revision
	}
	return s.checkReadInTxn(r)
}

// readRange executes a range request. It first applies the bounds on revisions, then sorts, then applies the limit.
// There is one exception, as in etcd: with a sort target other than the key, but no order and no bounds, only the
// first Limit+1 keys are sorted.
func (s *Store) readRange(r *kv.RangeRequest, out *responseBuffer) {
	out.revision = s.pendingRevision()
	at := out.revision
	if r.Revision > 0 {
		at = r.Revision
	}

	keep := int64(-1) // the number of pairs to collect, or −1 for all
	switch {
	case r.CountOnly:
		keep = 0
	case limitsScan(r):
		keep = r.Limit
		if r.Target != kv.SortByKey {
			keep++
		}
	}

	s.storeWith(at).eachInSpan(r.Span, func(c *KeyState) bool {
		p := c.pairAt(at)
		if p == nil {
			return true
		}
		// As in etcd, the count ignores the limit and the bounds on revisions.
		out.count++
		if (keep < 0 || int64(len(out.kvs)) < keep) && inRevisionBounds(p, r) {
			out.kvs = append(out.kvs, *p)
		}
		return true
	})

	if !r.CountOnly {
		s.finishRange(r, out)
	}
}

// finishRange sorts out.kvs, applies r.Limit, and strips the values if r.KeysOnly is set.
func (s *Store) finishRange(r *kv.RangeRequest, out *responseBuffer) {
	sortPairs(r, out.kvs)

	found := int64(len(out.kvs))
	if limitsScan(r) {
		// Collecting stopped at the limit, so only the count shows whether there are more.
		found = out.count
	}
	if r.Limit > 0 && found > r.Limit {
		out.more = true
		out.kvs = out.kvs[:min(r.Limit, int64(len(out.kvs)))]
	}

	// Record where each run of tied pairs ends, because ties may be returned in any order. If revisions and versions
	// are ignored, all pairs tie in a sort by them.
	if r.Target != kv.SortByKey {
		allTied := s.valuesOnly && r.Target != kv.SortByValue
		for end := 1; end <= len(out.kvs); end++ {
			if end == len(out.kvs) || (!allTied && compareBy(r.Target, &out.kvs[end-1], &out.kvs[end]) != 0) {
				out.tieEnds = append(out.tieEnds, end)
			}
		}
	}

	if !r.KeysOnly {
		return
	}
	for i := range out.kvs {
		out.kvs[i].Value = ""
		// A keys-only response also omits leases, unless it is sorted by value.
		if r.Target != kv.SortByValue {
			out.kvs[i].Lease = 0
		}
	}
}

// limitsScan reports whether r has a limit that etcd applies while it scans the keys in ascending order.
func limitsScan(r *kv.RangeRequest) bool {
	inKeyOrder := r.Order == kv.SortNone || (r.Order == kv.SortAscend && r.Target == kv.SortByKey)
	return r.Limit > 0 && inKeyOrder && !HasRevisionBounds(r)
}

// HasRevisionBounds reports whether a range request filters by mod or create revision.
func HasRevisionBounds(r *kv.RangeRequest) bool {
	return r.MinModRevision != 0 || r.MaxModRevision != 0 || r.MinCreateRevision != 0 || r.MaxCreateRevision != 0
}

// inRevisionBounds reports whether p passes r's filters on mod and create revision.
func inRevisionBounds(p *kv.KeyValue, r *kv.RangeRequest) bool {
	// A bound of 0 is not set.
	within := func(v, low, high kv.Revision) bool { return (low == 0 || v >= low) && (high == 0 || v <= high) }
	return within(p.ModRevision, r.MinModRevision, r.MaxModRevision) &&
		within(p.CreateRevision, r.MinCreateRevision, r.MaxCreateRevision)
}

// sortPairs sorts pairs as the request specifies. They must be in key order to begin with.
func sortPairs(r *kv.RangeRequest, pairs []kv.KeyValue) {
	if r.Order != kv.SortDescend && r.Target == kv.SortByKey {
		return
	}
	slices.SortStableFunc(pairs, func(a, b kv.KeyValue) int {
		if r.Order == kv.SortDescend {
			a, b = b, a
		}
		return compareBy(r.Target, &a, &b)
	})
}

// compareBy compares a and b by the field that target selects, and returns −1, 0 or +1.
func compareBy(target kv.SortTarget, a, b *kv.KeyValue) int {
	switch target {
	case kv.SortByVersion:
		return cmp.Compare(a.Version, b.Version)
	case kv.SortByCreate:
		return cmp.Compare(a.CreateRevision, b.CreateRevision)
	case kv.SortByMod:
		return cmp.Compare(a.ModRevision, b.ModRevision)
	case kv.SortByValue:
		return cmp.Compare(a.Value, b.Value)
	case kv.SortByKey:
	}
	return cmp.Compare(a.Key, b.Key)
}
