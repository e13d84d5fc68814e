package mvcc

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// Range reads the keys of a span, at the current revision or an older one. It returns the
// errors of kv.Validate, kv.ErrFutureRevision and kv.ErrCompacted.
func (s *Store) Range(r kv.RangeRequest) (kv.RangeResponse, error) {
	if err := kv.Validate(r); err != nil {
		return kv.RangeResponse{}, err
	}
	if err := s.checkRead(r.Revision); err != nil {
		return kv.RangeResponse{}, err
	}
	return s.read(r, s.revision), nil
}

// All iterates over the keys that exist at the current revision, in ascending order. The
// store must not be changed during the iteration, but a clone may be.
func (s *Store) All() iter.Seq[kv.KeyValue] {
	return func(yield func(kv.KeyValue) bool) {
		for v := range s.liveVersions(kv.Prefix(""), s.revision) {
			if !yield(v.keyValue()) {
				return
			}
		}
	}
}

// History iterates over all changes of a key that are kept, the oldest first. A deletion is
// a pair with only Key and ModRevision.
func (s *Store) History(key string) iter.Seq[kv.KeyValue] {
	return func(yield func(kv.KeyValue) bool) {
		var versions []*version
		for v := s.index.get(key); v != nil; v = v.older {
			// A compaction discards the tombstones before its revision.
			if v.live() || v.mod >= s.compacted {
				versions = append(versions, v)
			}
			if v.mod <= s.compacted {
				break // older versions are compacted, even if their memory has not been reclaimed yet
			}
		}

		for _, v := range slices.Backward(versions) {
			if !yield(v.keyValue()) {
				return
			}
		}
	}
}

// checkRead returns an error if revision r is compacted or in the future. r ≤ 0 means the current revision.
func (s *Store) checkRead(r kv.Revision) error {
	switch {
	case r > s.revision:
		return kv.ErrFutureRevision
	case r > 0 && r < s.compacted:
		return kv.ErrCompacted
	default:
		return nil
	}
}

// liveVersions iterates, in key order, over the versions in span that are visible at rev. It skips tombstones.
func (s *Store) liveVersions(span kv.Span, rev kv.Revision) iter.Seq[*version] {
	return s.index.live(span, rev, kv.SortAscend)
}

// read executes r, whose revision must be readable. currentRev goes into the response header. It is the store's
// revision, plus one inside a transaction that has already written.
func (s *Store) read(r kv.RangeRequest, currentRev kv.Revision) kv.RangeResponse {
	at := currentRev
	if r.Revision > 0 {
		at = r.Revision
	}
	response := kv.RangeResponse{Revision: currentRev}
	if r.CountOnly {
		response.Count = s.count(&r, at)
		return response
	}

	// limit is 0 to fetch all keys, and otherwise one more than requested, to detect whether there are more.
	limit := fetchLimit(r)
	found := s.fetch(make([]*version, 0, 1), &r, at, limit) // a single key stays on the stack
	response.Count = int64(len(found))
	if limit > 0 && response.Count == limit { // the fetch stopped early, but Count covers the whole span
		response.Count = s.count(&r, at)
	}

	found = filterAndSort(found, r)
	if r.Limit > 0 && int64(len(found)) > r.Limit {
		found = found[:r.Limit]
		response.More = true
	}
	response.KVs = toKeyValues(found, r)
	return response
}

// count returns the number of r's keys that are live at rev.
func (s *Store) count(r *kv.RangeRequest, rev kv.Revision) int64 {
	n := s.index.count(r.Span, rev)
	if r.Except != "" {
		for v := range s.liveVersions(kv.Prefix(r.Except), rev) {
			if r.Contains(v.key) {
				n--
			}
		}
	}
	return n
}

// fetch fills the empty slice found with the first maxKeys of r's keys that are live at rev, or all of them if maxKeys
// is 0. If the order is kv.SortDescend, it starts at the last key.
func (s *Store) fetch(found []*version, r *kv.RangeRequest, rev kv.Revision, maxKeys int64) []*version {
	// An empty End means a single key.
	if r.End == "" {
		if v := s.index.get(r.Key).liveAt(rev); v != nil && !v.isExcepted(r.Except) {
			found = append(found, v)
		}
		return found
	}

	for v := range s.index.live(r.Span, rev, r.Order) {
		if v.isExcepted(r.Except) {
			continue
		}
		found = append(found, v)
		if int64(len(found)) == maxKeys {
			break
		}
	}
	return found
}

// isExcepted reports whether a request leaves v out, given its field Except.
func (v *version) isExcepted(prefix string) bool {
	return prefix != "" && strings.HasPrefix(v.key, prefix)
}

// fetchLimit returns how many keys to fetch for r: r.Limit+1, to detect whether there are more, or 0 (all) if r has no
// limit, or must be filtered or sorted first.
func fetchLimit(r kv.RangeRequest) int64 {
	inKeyOrder := r.Order == kv.SortNone || r.Target == kv.SortByKey
	switch {
	case r.Limit <= 0, hasRevisionBounds(r), !inKeyOrder:
		return 0
	case r.Limit == math.MaxInt64: // adding one would overflow
		return r.Limit
	default:
		return r.Limit + 1
	}
}

// hasRevisionBounds reports whether r filters keys by a minimum or maximum mod revision or create revision.
func hasRevisionBounds(r kv.RangeRequest) bool {
	return r.MinModRevision != 0 || r.MaxModRevision != 0 || r.MinCreateRevision != 0 || r.MaxCreateRevision != 0
}

// filterAndSort applies r's revision filters and sort order to the result of fetch. Ties are in ascending key
// order. If r has a limit, the result may end one version after it.
func filterAndSort(versions []*version, r kv.RangeRequest) []*version {
	if hasRevisionBounds(r) {
		versions = slices.DeleteFunc(versions, func(v *version) bool {
			return outOfBounds(v.mod, r.MinModRevision, r.MaxModRevision) ||
				outOfBounds(v.create, r.MinCreateRevision, r.MaxCreateRevision)
		})
	}

	if r.Target == kv.SortByKey {
		return versions
	}

	// A sort target without an order means ascending.
	sign := 1
	if r.Order == kv.SortDescend {
		sign = -1
	}
	compare := func(a, b *version) int {
		if c := compareBy(r.Target, a, b); c != 0 {
			return sign * c
		}
		return strings.Compare(a.key, b.key)
	}

	if r.Limit > 0 && r.Limit < int64(len(versions)) {
		// The extra version tells the caller that there are more.
		return smallest(versions, int(r.Limit)+1, compare)
	}
	slices.SortFunc(versions, compare)
	return versions
}

// smallest returns the n smallest of versions in order, in O(len(versions) log n) time. It overwrites versions.
func smallest(versions []*version, n int, compare func(a, b *version) int) []*version {
	best := versions[:0]
	var cutoff *version // the n-th smallest so far
	for _, v := range versions {
		if cutoff != nil && compare(v, cutoff) > 0 {
			continue
		}

		// Collect 2n candidates, and then drop the larger half.
		best = append(best, v)
		if len(best) == 2*n {
			slices.SortFunc(best, compare)
			best = best[:n]
			cutoff = best[n-1]
		}
	}

	slices.SortFunc(best, compare)
	return best[:n]
}

// outOfBounds reports whether r is outside [lower, upper]. A bound of 0 is no limit.
func outOfBounds(r, lower, upper kv.Revision) bool {
	tooLow := lower != 0 && r < lower
	tooHigh := upper != 0 && r > upper
	return tooLow || tooHigh
}

// compareBy compares the field that t selects in two key versions, and returns -1, 0 or +1.
func compareBy(t kv.SortTarget, a, b *version) int {
	switch t {
	case kv.SortByVersion:
		return cmp.Compare(a.number, b.number)
	case kv.SortByCreate:
		return cmp.Compare(a.create, b.create)
	case kv.SortByMod:
		return cmp.Compare(a.mod, b.mod)
	case kv.SortByValue:
		return strings.Compare(a.value, b.value)
	default:
		return strings.Compare(a.key, b.key)
	}
}

// toKeyValues converts versions to the pairs of a response to r. It returns nil if there are none.
func toKeyValues(found []*version, r kv.RangeRequest) []kv.KeyValue {
	if len(found) == 0 {
		return nil
	}

	kvs := make([]kv.KeyValue, len(found))
	for i, v := range found {
		kvs[i] = v.keyValue()
		if r.KeysOnly {
			kvs[i].Value = ""
			// Unless it sorts by value, etcd serves KeysOnly from its index, which has no leases.
			if r.Target != kv.SortByValue {
				kvs[i].Lease = 0
			}
		}
	}
	return kvs
}
