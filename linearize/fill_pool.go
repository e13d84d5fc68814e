package linearize

import "github.com/castaway-kv/castaway/kv"

// candidateWrite is a write with an unknown outcome, which may fill a gap.
type candidateWrite struct {
	op   int32
	used bool
	// class is shared by candidates with identical requests, of which only one need be tried.
	class int32
	keys  keySet
	// reserved candidates may only fill gaps that require their put.
	reserved bool
}

// reserveCandidates keeps candidates for the gaps in which a known pair was put, if there are no more
// candidates for this pair than such gaps.
func (f *searchFiller) reserveCandidates() {
	if len(f.unindexed) > 0 {
		return // a put that keeps the old value may match any pair
	}
	need := map[kv.KeyValue]int{}
	for _, gap := range f.gaps {
		for _, m := range f.requiredWrites[gap] {
			if m.pair == nil {
				continue
			}
			p := kv.KeyValue{Key: m.pair.Key, Value: m.pair.Value}
			need[p]++
			if need[p] == len(f.byPut[p]) {
				for _, n := range f.byPut[p] {
					f.candidates[n].reserved = true
				}
			}
		}
	}
}

// indexCandidate indexes candidate n by the keys and values that its request may write.
func (f *searchFiller) indexCandidate(n int32, r kv.Request) {
	unindexed := false
	EachOp(r, func(op kv.Request) {
		switch op := op.(type) {
		case kv.PutRequest:
			f.byKey[op.Key] = append(f.byKey[op.Key], n)
			if op.IgnoreValue {
				unindexed = true
				return
			}
			p := kv.KeyValue{Key: op.Key, Value: op.Value}
			f.byPut[p] = append(f.byPut[p], n)
		case kv.DeleteRangeRequest:
			if op.End == "" {
				f.byKey[op.Key] = append(f.byKey[op.Key], n)
				f.byDelete[op.Key] = append(f.byDelete[op.Key], n)
			}
			unindexed = unindexed || op.End != ""
		case kv.LeaseRevokeRequest:
			unindexed = true
		}
	})
	if unindexed {
		f.unindexed = append(f.unindexed, n)
	}
}
