package kvcheck

import (
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// undoChoice retracts the search's guess about which write created the unacknowledged revision fr.gap. It rolls back
// the store and the linearization, and makes that write available again.
func (f *searchFiller) undoChoice(fr *searchFrame) {
	switch fr.chosen.kind {
	case chooseCandidate:
		f.candidates[fr.chosen.index].used = false
	case chooseRevoke:
		delete(f.earlyRevokes, fr.chosen.index)
	case chooseExpiry:
	}

	f.store.Undo(fr.journalLen)
	f.linearized = f.linearized[:fr.linearizedLen]
}

// backtrack implements gapFiller by conflict-directed backjumping, after a response did not match. keys is the
// conflict set: the keys on which that response depends. It grows as alternatives fail. The result is the index in
// f.order at which to resume, or −1 if no alternative is left.
//
// A chosen write that touches the conflict set may be replaced by any other write. Any other chosen write is replaced
// only by a write that touches the set, and is jumped over if there is none.
func (f *searchFiller) backtrack(keys *keySet) int {
	for len(f.frames) > 0 && !f.Exhausted {
		fr := &f.frames[len(f.frames)-1]
		// A lease revoke or expiry is assumed to touch every key.
		touches := keys.all || fr.chosen.kind != chooseCandidate || f.candidates[fr.chosen.index].keys.intersects(keys)
		f.undoChoice(fr)
		fr.conflicts.union(keys)

		if touches {
			if f.chooseNext(fr) {
				return fr.pos
			}
			keys.union(&fr.conflicts)
			f.addCandidateKeys(fr, keys)
		} else if f.chooseAffecting(fr, keys) {
			return fr.pos
		}
		f.frames = f.frames[:len(f.frames)-1]
	}
	return -1
}

// chooseAffecting tries to create the unacknowledged revision fr.gap with a write that touches conflictKeys, the keys
// on which a mismatched response depends, and reports whether it could. It adds the keys of every write that it
// considers to conflictKeys.
func (f *searchFiller) chooseAffecting(fr *searchFrame, conflictKeys *keySet) bool {
	if f.store.UsesLeases() {
		conflictKeys.all = true // a lease expiry could delete any key
		return f.chooseNext(fr)
	}

	var list []int
	for _, key := range slices.Sorted(maps.Keys(conflictKeys.named)) {
		list = append(list, f.byKey[key]...)
	}
	// The unindexed writes, such as range deletions, may touch any key.
	list = append(list, f.unindexed...)
	slices.Sort(list)
	list = slices.Compact(list)

	hasCandidate := false
	// Try the latest call first, but skip writes that were called after a later operation had returned.
	for _, n := range slices.Backward(list) {
		if f.history[f.candidates[n].op].Call > f.firstReturn[fr.pos] || !f.coversRequiredWrites(fr, n) {
			continue
		}
		hasCandidate = true
		conflictKeys.union(&f.candidates[n].keys)
		if !fr.hasRequiredPut && f.candidates[n].reserved {
			// A reserved write is needed at a revision where a client saw its value.
			continue
		}

		c := gapChoice{kind: chooseCandidate, index: n}
		if f.Exhausted {
			return false
		}
		if f.tryChoice(fr, c) {
			fr.chosen = c
			return true
		}
		f.store.Undo(fr.journalLen)
	}

	if hasCandidate {
		conflictKeys.union(&fr.conflicts)
	}
	return false
}

// coversRequiredWrites reports whether the timed-out write f.candidates[n] may write every key that clients saw change
// at revision fr.gap.
func (f *searchFiller) coversRequiredWrites(fr *searchFrame, n int) bool {
	for _, m := range f.requiredWrites[fr.gap] {
		if !f.candidates[n].keys.all && !f.candidates[n].keys.named[m.key] {
			return false
		}
	}
	return true
}

// addCandidateKeys adds to dst the keys of all unacknowledged writes that could have created revision fr.gap.
func (f *searchFiller) addCandidateKeys(fr *searchFrame, dst *keySet) {
	// Only a put that a client saw at this revision narrows down the writes, and only if each write's keys are known.
	// Those of range deletions and lease expiries are not.
	if !fr.hasRequiredPut || len(f.unindexed) > 0 || f.store.UsesLeases() {
		dst.all = true
		return
	}

	for _, m := range f.requiredWrites[fr.gap] {
		for _, n := range f.byKey[m.key] {
			dst.union(&f.candidates[n].keys)
		}
	}
}

// keySet is either a finite set of keys or the set of all keys.
type keySet struct {
	named map[string]bool
	all   bool
}

// add inserts key into the set.
func (k *keySet) add(key string) {
	if k.named == nil {
		k.named = map[string]bool{}
	}
	k.named[key] = true
}

// addRequest adds the keys that a request reads or changes.
func (k *keySet) addRequest(r kv.Request) {
	if !spec.EachKey(r, k.add) {
		k.all = true
	}
}

// intersects reports whether two sets may have a key in common. Its cost depends on the size of k.
func (k *keySet) intersects(other *keySet) bool {
	if k.all || other.all {
		return true
	}

	//castaway:unordered the loop only tests whether any element matches
	for key := range k.named {
		if other.named[key] {
			return true
		}
	}
	return false
}

// union adds the keys of other to k.
func (k *keySet) union(other *keySet) {
	k.all = k.all || other.all
	if k.all {
		return
	}
	//castaway:unordered a set union does not depend on iteration order
	for key := range other.named {
		k.add(key)
	}
}
