package kvcheck

import (
	"cmp"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// candidateWrite is a write with an unknown outcome, which may have created a revision that no response accounts for.
// It records whether the search has currently assigned it such a revision.
type candidateWrite struct {
	op   int
	used bool
	// requestID is the same for writes with identical requests, so that the search tries only one of them.
	requestID int
	keys      keySet
	// reserved is set if this timed-out write must be the source of a value that a client read. The search then tries
	// it only for revisions at which a put was observed.
	reserved bool
}

// reserveCandidates marks the unacknowledged puts that are needed to explain observed values, so that the search does
// not use them elsewhere. For example, if two puts of x=1 timed out and reads show x=1 at two unacknowledged mod
// revisions, both puts are reserved.
func (f *searchFiller) reserveCandidates() {
	if len(f.unindexed) > 0 {
		return // a put that keeps the old value may match any pair
	}

	need := map[kv.KeyValue]int{}
	for _, gap := range f.gaps {
		for _, m := range f.requiredWrites[gap] {
			if m.pair == nil {
				// No client saw a value that this write stored.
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

// indexCandidate indexes f.candidates[n] by the keys and values that its request r may write.
func (f *searchFiller) indexCandidate(n int, r kv.Request) {
	// A request is unindexed if the keys or values that it writes depend on the store's contents.
	unindexed := false
	spec.EachOp(r, func(op kv.Request) {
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

// addLikelyChoices adds to fr.choices the writes that, according to reads and watch events, probably created the
// unacknowledged revision fr.gap.
func (f *searchFiller) addLikelyChoices(fr *searchFrame) {
	required := f.requiredWrites[fr.gap]
	// If a client saw a put at this revision, only matching requests need to be tried. That does not hold for a
	// deletion, which may also come from a lease expiry.
	put := slices.IndexFunc(required, func(w requiredWrite) bool { return !w.deleted })
	fr.hasRequiredPut = put >= 0

	// An acknowledged lease revoke that returned this revision may have created it. Its response does not say.
	for k := fr.pos; k < len(f.order) && f.slots[k].revision() == fr.gap; k++ {
		op := &f.history[f.order[k]]
		_, isRevoke := op.Request.(kv.LeaseRevokeRequest)
		if isRevoke && !f.earlyRevokes[f.order[k]] && op.Call <= f.firstReturn[fr.pos] {
			fr.choices = append(fr.choices, gapChoice{kind: chooseRevoke, index: f.order[k]})
		}
	}

	switch {
	case len(required) == 0:
		f.addConstrainedChoices(fr)
		return
	case !fr.hasRequiredPut:
		f.addCandidates(fr, f.byDelete[required[0].key])
	case required[put].pair == nil:
		f.addCandidates(fr, f.byKey[required[put].key])
	default:
		f.addCandidates(fr, f.byPut[kv.KeyValue{Key: required[put].key, Value: required[put].pair.Value}])
	}

	// Writes whose effect depends on the store's contents, such as range deletions, may fit in any case.
	f.addCandidates(fr, f.unindexed)
}

// addConstrainedChoices adds to fr.choices the writes that would explain a later version increase or disappearance of
// a key. If revision fr.gap is the last chance to write some key, only writes to that key are added. The latest call
// comes first, because most operations take effect soon after their call.
func (f *searchFiller) addConstrainedChoices(fr *searchFrame) {
	// The choices so far are lease revokes, which stay in any case.
	revokes := len(fr.choices)
	first := sort.Search(len(f.constraints), func(n int) bool { return f.constraints[n].to > fr.gap })
	for n := first; n < len(f.constraints); n++ {
		d := &f.constraints[n]
		if d.from >= fr.gap {
			continue
		}
		missing := f.missingWrites(d, f.store.Lookup(d.key), fr.gap)
		if missing <= 0 {
			continue
		}

		if missing > countBetween(f.gaps, fr.gap, d.to) {
			fr.choices = fr.choices[:revokes]
			f.addChoicesFor(fr, d)
			return
		}
		f.addChoicesFor(fr, d)
	}

	// Revokes come first. Among the other writes, a higher index means a later call.
	slices.SortStableFunc(fr.choices, func(a, b gapChoice) int {
		if a.kind != b.kind || a.kind != chooseCandidate {
			return cmp.Compare(b.kind, a.kind)
		}
		return cmp.Compare(b.index, a.index)
	})
}

// addChoicesFor adds to fr.choices the unacknowledged writes that may put or delete d.key, as d requires.
func (f *searchFiller) addChoicesFor(fr *searchFrame, d *gapConstraint) {
	if d.deletes {
		f.addCandidates(fr, f.byDelete[d.key])
		f.addCandidates(fr, f.unindexed)
		return
	}
	f.addCandidates(fr, f.byKey[d.key])
}

// addCandidates adds to fr.choices the unused writes in list (indices into f.candidates) that were called early
// enough to create revision fr.gap, latest call first.
func (f *searchFiller) addCandidates(fr *searchFrame, list []int) {
	for _, n := range slices.Backward(list) {
		c := &f.candidates[n]
		available := !c.used && (fr.hasRequiredPut || !c.reserved)
		if available && f.history[c.op].Call <= f.firstReturn[fr.pos] {
			fr.choices = append(fr.choices, gapChoice{kind: chooseCandidate, index: n})
		}
	}
}

// addRemainingChoices widens the search for the origin of an unacknowledged revision, fr.gap, to all unassigned
// writes. It returns false if that was already done, or is pointless because a read identifies the put.
func (f *searchFiller) addRemainingChoices(fr *searchFrame) bool {
	if fr.exhaustive || fr.hasRequiredPut {
		return false
	}
	fr.exhaustive = true

	// Candidates are sorted by call time. One that was called after a later operation returned is too late.
	calledInTime := sort.Search(len(f.candidates), func(n int) bool {
		return f.history[f.candidates[n].op].Call > f.firstReturn[fr.pos]
	})
	for n := calledInTime - 1; n >= 0; n-- {
		// A reserved write is needed at a revision where a client saw its value.
		if !f.candidates[n].used && !f.candidates[n].reserved {
			fr.choices = append(fr.choices, gapChoice{kind: chooseCandidate, index: n})
		}
	}
	return true
}

// addNextExpiry adds the expiry of one more lease to fr.choices, and reports whether there was one. Listing them all at
// once would take quadratic memory if many leases expire. The store must be in the state before revision fr.gap.
func (f *searchFiller) addNextExpiry(fr *searchFrame) bool {
	leases := f.store.LeasesWithKeys()
	if fr.hasRequiredPut || fr.numExpiries == len(leases) {
		return false
	}

	fr.choices = append(fr.choices, gapChoice{kind: chooseExpiry, lease: leases[fr.numExpiries]})
	fr.numExpiries++
	return true
}
