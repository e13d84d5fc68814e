package mvcc

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Budget is the work that the caller can still afford, in keys and versions visited. A write is never refused for its
// cost, so a budget can become negative. A nil *Budget is unlimited.
type Budget int

// Spend subtracts n from the budget.
func (b *Budget) Spend(n int) {
	if b != nil {
		*b -= Budget(n)
	}
}

// TrySpend subtracts n from the budget and reports true, unless less than n is left.
func (b *Budget) TrySpend(n int) bool {
	if b != nil && n > int(*b) {
		return false
	}
	b.Spend(n)
	return true
}

// Counting chunksPerCost chunks, or comparing bytesPerKey bytes, takes as long as visiting one key.
const chunksPerCost, bytesPerKey = 16, 256

// scanCost returns how many keys a scan of span visits, or any number above the budget if that is less. If maxKeys is
// not 0, the scan only counts the rest of the span once it has found that many live keys.
func (s *Store) scanCost(span kv.Span, maxKeys int64, budget *Budget) (keys int) {
	// An empty End means a single key. A nil budget is unlimited, so the cost does not matter.
	if span.End == "" || budget == nil {
		return 1
	}

	var live int64
	countedChunks := 0
	s.index.visitChunks(span, kv.SortAscend, func(c *chunk, i, j int) bool {
		if maxKeys == 0 || live < maxKeys {
			keys += j - i
			live += int64(c.live.count(i, j))
		} else {
			countedChunks++
			if countedChunks%chunksPerCost == 0 {
				keys++
			}
		}
		return keys <= int(*budget)
	})
	return max(keys, 1)
}

// compareCost is the scanCost of a transaction's comparisons. Comparing a long value counts as several keys.
func (s *Store) compareCost(compares []kv.Compare, budget *Budget) (keys int) {
	for _, c := range compares {
		// The exact cost does not matter if the budget is unlimited (nil) or already exceeded.
		if budget == nil || keys > int(*budget) {
			break
		}
		cost := int64(s.scanCost(c.Span(), 0, budget)) * int64(1+len(c.Value)/bytesPerKey)
		keys += int(min(cost, int64(max(*budget, 0))+1)) // capped, so that it fits an int on 32 bits
	}
	return keys
}

// WriteCost estimates the work of a write that can't be deferred. It counts both branches of a transaction.
type WriteCost struct {
	// Keys is how many of the store's keys its comparisons and deletions visit.
	Keys int64
	// Ranges is the number of additional visits that the write needs for each key that is added before it runs. Puts is
	// the number of puts in the write itself.
	Ranges, Puts int64
	// Clones counts its reads that may be deferred, each with a clone of the store.
	Clones int64
}

// WriteCost returns the cost of r on this store. It stops counting once Keys exceeds maxKeys.
func (s *Store) WriteCost(r kv.Request, maxKeys int) (c WriteCost) {
	budget := Budget(maxKeys)
	s.addWriteCost(r, &c, &budget)
	c.Keys = int64(maxKeys) - int64(budget)
	return c
}

// addWriteCost adds r's operations to the counters in c, and charges the keys that r visits to budget. It stops early
// once the budget is negative.
func (s *Store) addWriteCost(r kv.Request, c *WriteCost, budget *Budget) {
	switch r := r.(type) {
	case kv.PutRequest:
		c.Puts++
	case kv.RangeRequest:
		// Only a read of a range or of a past revision can be deferred, which takes a clone of the store.
		if r.End != "" || r.Revision > 0 {
			c.Clones++
		}
	case kv.DeleteRangeRequest:
		budget.Spend(s.scanCost(r.Span, 0, budget))
		if r.End != "" {
			c.Ranges++
		}
	case kv.TxnRequest:
		budget.Spend(s.compareCost(r.Compare, budget))
		for _, compare := range r.Compare {
			if compare.End != "" {
				c.Ranges++
			}
		}
		for _, ops := range [...][]kv.Request{r.Success, r.Failure} {
			for i := 0; i < len(ops) && *budget >= 0; i++ {
				s.addWriteCost(ops[i], c, budget)
			}
		}
	}
}

// readOrDefer is like read, but defers the read if it may cost more than the budget.
func (s *Store) readOrDefer(r kv.RangeRequest, currentRev kv.Revision, budget *Budget) kv.Response {
	var cost int
	switch {
	case budget == nil:
		// The budget is unlimited, so the cost does not matter.
	case r.Revision > 0 && r.Revision != currentRev: // any later change can be a version to step over
		cost = s.scanCost(r.Span, 0, budget) + s.log.len() - s.log.search(r.Revision+1)
	case r.End == "": // cheaper than a clone
		budget.Spend(1)
		return s.read(r, currentRev)
	case r.Order == kv.SortDescend: // scanCost can only stop early in ascending order
		cost = s.scanCost(r.Span, 0, budget)
	default:
		cost = s.scanCost(r.Span, fetchLimit(r), budget)
	}

	if budget.TrySpend(cost) && budget.TrySpend(s.sortCost(r, currentRev, budget)) {
		return s.read(r, currentRev)
	}
	return s.Clone().deferRead(r, currentRev)
}

// sortCost returns the cost of comparing long keys and values to sort the result of r, which must visit few keys.
func (s *Store) sortCost(r kv.RangeRequest, currentRev kv.Revision, budget *Budget) int {
	inIndexOrder := r.Order != kv.SortDescend && r.Target == kv.SortByKey
	if budget == nil || r.CountOnly || inIndexOrder {
		return 0
	}
	if r.Order == kv.SortNone && fetchLimit(r) > 0 { // only the first keys are sorted, but the span may be long
		// Exceed the budget, so that the read is deferred.
		return int(*budget) + 1
	}

	bytes := int64(0)
	// A revision of 0 or less means the current one.
	for v := range s.liveVersions(r.Span, cmp.Or(max(r.Revision, 0), currentRev)) {
		bytes += int64(len(v.key))
		if r.Target == kv.SortByValue {
			bytes += int64(len(v.value))
		}
	}
	return int(min(bytes/bytesPerKey, int64(*budget)+1))
}

// deferRead returns a placeholder for a read of s, which must never change again.
func (s *Store) deferRead(r kv.RangeRequest, currentRev kv.Revision) kv.Response {
	return Defer(func() (kv.Response, error) { return s.read(r, currentRev), nil })
}

// deferTxn returns a placeholder for the read-only transaction r on s, which must never change again.
func (s *Store) deferTxn(r kv.TxnRequest) kv.Response {
	return Defer(func() (kv.Response, error) {
		c := precheck{store: s}
		if err := c.txn(r); err != nil {
			return nil, err
		}

		// A read-only transaction contains only ranges, so c.branches has just its own result.
		response := kv.TxnResponse{Revision: s.revision, Succeeded: c.branches[0]}
		for _, op := range branch(r, response.Succeeded) {
			response.Responses = append(response.Responses, s.deferRead(op.(kv.RangeRequest), s.revision))
		}
		return response, nil
	})
}

// deferred is the placeholder for a response that has not been computed yet.
type deferred struct {
	kv.Response // always nil; it only makes the placeholder fit where a response does
	compute     func() (kv.Response, error)
}

// Defer returns a placeholder for the response that compute returns. compute may be called any number of times from any
// goroutine, so it must read only data that never changes. Only Finisher.Finish may use the placeholder.
func Defer(compute func() (kv.Response, error)) kv.Response { return &deferred{compute: compute} }

// Finisher completes responses in which long reads were deferred. The zero value sets no limits.
type Finisher struct {
	// MaxBytes, if not 0, limits the size of a response's keys and values, plus an overhead for each pair.
	MaxBytes int64
	// Run, if not nil, is called for each long read, and must either call it or return an error. It can limit how
	// many reads run at a time.
	Run func(read func()) error
}

// Finish returns r, which may be nil, with its deferred reads executed. They see the store as it was when they were
// deferred. Finish does not modify r, and is safe to call while the store is in use. The errors are those of a
// read-only transaction, those of f.Run, and kv.ErrResponseTooLarge.
func (f Finisher) Finish(r kv.Response) (kv.Response, error) {
	r, _, err := f.finish(r, new(int64))
	return r, err
}

// finish is Finish, and adds the size of the response to bytes. replaced reports whether r had a placeholder.
func (f Finisher) finish(r kv.Response, bytes *int64) (finished kv.Response, replaced bool, err error) {
	switch x := r.(type) {
	case *deferred:
		if r, err = f.compute(x); err == nil {
			r, _, err = f.finish(r, bytes) // a deferred transaction contains deferred reads
		}
		return r, true, err
	case kv.TxnResponse:
		for i, op := range x.Responses {
			op, opReplaced, err := f.finish(op, bytes)
			if err != nil {
				return nil, false, err
			}
			if opReplaced {
				if !replaced { // copy on the first change, because r must not be modified
					x.Responses = slices.Clone(x.Responses)
					replaced = true
				}
				x.Responses[i] = op
			}
		}
		if replaced {
			return x, true, nil
		}
	case kv.RangeResponse:
		err = f.count(x.KVs, bytes)
	case kv.DeleteRangeResponse:
		err = f.count(x.PrevKVs, bytes)
	}

	if err != nil {
		return nil, false, err
	}
	return r, false, nil
}

// compute executes one deferred read, through f.Run if that is set.
func (f Finisher) compute(d *deferred) (r kv.Response, err error) {
	if f.Run == nil {
		return d.compute()
	}
	if runErr := f.Run(func() { r, err = d.compute() }); runErr != nil {
		return nil, runErr
	}
	return r, err
}

// count adds the size of pairs to bytes, and returns kv.ErrResponseTooLarge if that exceeds the limit.
func (f Finisher) count(pairs []kv.KeyValue, bytes *int64) error {
	if f.MaxBytes == 0 {
		return nil
	}

	for i := range pairs {
		*bytes += int64(len(pairs[i].Key) + len(pairs[i].Value) + VersionOverhead)
	}
	if *bytes > f.MaxBytes {
		return kv.ErrResponseTooLarge
	}
	return nil
}
