package audit

import (
	"errors"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// bytesPerKey is how many compared bytes count as one key of a budget.
const bytesPerKey = 256

// checkGrowth checks the machine's estimate of what r adds to its size.
func (x *machineReplay) checkGrowth(r kv.Request) {
	want := quotaCost(r)
	x.equal("that it can grow the store", kv.Grows(r), want > 0)

	// A put that keeps the old value copies it.
	want += costOf(r, func(put kv.PutRequest) int64 {
		if put.IgnoreValue {
			if old := x.read(kv.Span{Key: put.Key}); len(old) > 0 {
				return int64(len(old[0].Value))
			}
		}
		return 0
	})
	wantCopies := costOf(r, func(put kv.PutRequest) int64 {
		if put.IgnoreValue {
			return 1
		}
		return 0
	})
	bytes, copies := x.machine.Growth(r)
	x.equal("its growth in bytes and copies", [...]int64{bytes, copies}, [...]int64{want, wantCopies})

	if kv.Validate(r) == nil && x.oneIn(8) {
		x.checkWriteCost(r)
	}
}

// checkWriteCost compares the store's estimate of the work of r with one from the list of all versions.
func (x *machineReplay) checkWriteCost(r kv.Request) {
	s := x.machine.Store().Clone()
	s.Reclaim(math.MaxInt)
	var keys []string
	for c := range s.Versions() {
		keys = append(keys, c.Key)
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)

	// A span costs as much as its keys, and at least as much as one.
	var want mvcc.WriteCost
	scan := func(span kv.Span, weight int) {
		n := 0
		if span.End != "" {
			want.Ranges++
			n = len(lists.Filter(keys, span.Contains))
		}
		want.Keys += int64(max(n, 1) * weight)
	}
	for _, op := range operations(r) {
		switch op := op.(type) {
		case kv.PutRequest:
			want.Puts++
		case kv.RangeRequest:
			if op.End != "" || op.Revision > 0 {
				want.Clones++
			}
		case kv.DeleteRangeRequest:
			scan(op.Span, 1)
		case kv.TxnRequest:
			for _, c := range op.Compare {
				scan(c.Span(), 1+len(c.Value)/bytesPerKey)
			}
		}
	}

	// The cost is exact if it is within the given limit. Otherwise it only has to exceed the limit.
	x.equal("its cost", s.WriteCost(r, int(want.Keys)+x.choose(2)), want)
	if want.Keys > 0 {
		if maxKeys := x.choose(int(want.Keys)); s.WriteCost(r, maxKeys).Keys <= int64(maxKeys) {
			x.failf("it visits %d keys, but its cost does not exceed the limit of %d", want.Keys, maxKeys)
		}
	}
}

// workBounds bounds the work of a request if nothing is deferred, in the units of mvcc.Budget.
type workBounds struct {
	// minKeys is what the request must visit besides the keys that it returns or changes.
	minKeys int
	// maxKeys is not known if it is 0.
	maxKeys int
}

// boundWork returns the bounds on the work of r, which is about to be applied.
func (x *machineReplay) boundWork(r kv.Request) (b workBounds) {
	// Every version and lease takes at least 64 bytes, so this also covers comparing all keys and values.
	everything := 1 + 3*int(x.machine.Size())/leaseCost
	switch r := r.(type) {
	case kv.TxnRequest:
		for _, c := range r.Compare {
			b.minKeys += max(1, len(x.read(c.Span()))) * (1 + len(c.Value)/bytesPerKey)
		}
	case kv.LeaseListRequest, kv.LeaseTimeToLiveRequest:
		b.maxKeys = everything
	case kv.RangeRequest:
		isSorted := r.Order == kv.SortDescend || r.Target != kv.SortByKey
		if isSorted && r.Order == kv.SortNone && r.Limit > 0 {
			return b // it is always deferred
		}
		if !x.machine.Store().Reclaiming() { // otherwise it may step over versions that no longer count
			b.maxKeys = everything
		}

		sortsCurrentRange := isSorted && !r.CountOnly && r.Revision <= 0 && r.End != ""
		if sortsCurrentRange {
			pairs := x.read(r.Span)
			bytes := 0
			for _, pair := range pairs {
				bytes += len(pair.Key)
				if r.Target == kv.SortByValue {
					bytes += len(pair.Value)
				}
			}
			b.minKeys = bytes / bytesPerKey
			if r.Limit > 0 {
				b.minKeys += int(max(0, int64(len(pairs))-r.Limit))
			}
		}
	}
	return b
}

// checkWork checks that a request was charged for its work, and that a read was deferred if and only if it is long.
func (x *machineReplay) checkWork(b workBounds, response kv.Response, changed bool, spent, numDeferred int) {
	budget := int(x.machine.Budget())
	minKeys := b.minKeys
	if changed {
		minKeys += len(x.machine.Store().LatestEvents())
	}
	switch r := response.(type) {
	case kv.LeaseListResponse:
		minKeys += len(r.Leases)
	case kv.LeaseTimeToLiveResponse:
		minKeys += len(r.Keys)
	case kv.RangeResponse, kv.TxnResponse:
		minKeys += countPairs(r)
	}

	switch {
	case numDeferred > 0 && b.maxKeys > 0 && b.maxKeys <= budget:
		x.failf("it is deferred, although it visits at most %d keys", b.maxKeys)
	case numDeferred == 0 && spent < min(minKeys, budget):
		x.failf("it is charged %d, although it visits at least %d keys", spent, minKeys)
	case numDeferred == 0 && b.maxKeys > 0 && max(spent, minKeys) > budget:
		x.failf("it is not deferred, although it visits %d keys", max(spent, minKeys))
	}
}

// countPairs returns the number of pairs in the ranges of r.
func countPairs(r kv.Response) (n int) {
	switch r := r.(type) {
	case kv.RangeResponse:
		n = len(r.KVs)
	case kv.TxnResponse:
		for _, inner := range r.Responses {
			n += countPairs(inner)
		}
	}
	return n
}

// responseSize returns the bytes of r that count against mvcc.Finisher.MaxBytes.
func responseSize(r kv.Response) (bytes int64) {
	var pairs []kv.KeyValue
	switch r := r.(type) {
	case kv.RangeResponse:
		pairs = r.KVs
	case kv.DeleteRangeResponse:
		pairs = r.PrevKVs
	case kv.TxnResponse:
		for _, inner := range r.Responses {
			bytes += responseSize(inner)
		}
	}

	for _, pair := range pairs {
		bytes += int64(len(pair.Key) + len(pair.Value) + mvcc.VersionOverhead)
	}
	return bytes
}

// errRefused is the error of a caller that refuses to read or write.
var errRefused = errors.New("refused")

// checkFinisher checks the limits of mvcc.Finisher on a response.
func (x *machineReplay) checkFinisher(unfinished, response kv.Response, numDeferred int) {
	size := responseSize(response)
	finished, err := mvcc.Finisher{MaxBytes: size}.Finish(unfinished)
	x.noError("a limit of the response's size", err)
	x.equal("the response with a limit", finished, response)

	if size > 0 {
		_, err = mvcc.Finisher{MaxBytes: size - 1}.Finish(unfinished)
		x.wantError("a limit below the response's size", err, kv.ErrResponseTooLarge)
	}
	if numDeferred > 0 {
		_, err = mvcc.Finisher{Run: func(func()) error { return errRefused }}.Finish(unfinished)
		x.wantError("refusing a deferred read", err, errRefused)
	}
}

// checkReclaiming compacts a clone of the idle store s, and checks that freeing the memory takes one unit of budget
// for each change since the last compaction.
func (x *machineReplay) checkReclaiming(s *mvcc.Store) {
	changes := 0
	for c := range s.Versions() {
		if c.ModRevision >= s.Compacted() {
			changes++
		}
	}
	if changes < 2 || s.Compacted() == s.Revision() {
		return
	}

	s = s.Clone()
	// The budget is exactly enough, or one short. Then all the work is deferred, and Reclaim leaves one change.
	budget := mvcc.Budget(changes - x.choose(2))
	isShort := int(budget) < changes
	_, err := s.ExecuteValid(kv.CompactRequest{Revision: s.Revision()}, nil, &budget)
	x.noError("a compaction", err)
	s.Reclaim(changes - 1)
	if s.Reclaiming() != isShort {
		x.failf("compacting %d changes is not limited by the budget, or deferred although it fits", changes)
	}

	if x.oneIn(2) {
		s.Reclaim(1)
	} else { // writes pay for it, so that it catches up with them
		_, err = s.Apply(kv.PutRequest{Key: "k"})
		x.noError("a put", err)
	}
	x.equal("that the store is reclaiming after enough work", s.Reclaiming(), false)
}
