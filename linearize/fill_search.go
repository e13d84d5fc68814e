package linearize

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// searchFiller fills gaps by a backtracking search over the writes with an unknown outcome. See "Filling gaps" in the
// package documentation.
type searchFiller struct {
	*witness
	*evidence
	gaps []kv.Revision
	pool []candidate // sorted by call time
	// byPut, byKey and byDelete index candidates by the pair that they may put, the key that they may change, and the
	// key that they may delete. unindexed lists those whose effect can't be predicted from the request.
	byPut map[kv.KeyValue][]int32
	byKey map[string][]int32
	byDel map[string][]int32
	wide  []int32
	// frames is the search stack, with one frame for each filled gap.
	frames []frame
	// unfilled holds the keys that made the last call of fill fail.
	unfilled *keySet
}

// choice is one way to fill a gap.
type choice struct {
	kind choiceKind
	// of is an index into candidates or, for chooseRevoke, into the history.
	of    int32
	lease kv.LeaseID
}

type choiceKind uint8

const (
	chooseCandidate choiceKind = iota
	// chooseRevoke: an answered revoke. Its answer does not report whether it deleted keys.
	chooseRevoke
	// chooseExpiry: a lease expires.
	chooseExpiry
)

// frame is the state of the search at one gap.
type frame struct {
	// at is the gap's position in the plan's order. mark and placed are the lengths of the journal and of the
// linearization before the gap was filled.
at, mark, placed int
gap kv.Revision
must bool
choices []choice
next int // index of the first untried choice
	// widened is set once choices holds all possible choices, not only the likely ones.
	widened bool
	// tried are the classes of the candidates that were tried.
	tried  []int32
	chosen choice
	// conflicts are the keys that made earlier choices fail.
	conflicts keySet
}

func newSearchFiller(w *witness, watched []kv.Event) *searchFiller {
	f := &searchFiller{witness: w, evidence: newEvidence(w.plan, watched), gaps: w.gaps, byPut: map[kv.KeyValue][]int32{}, byKey: map[string][]int32{}, byDel: map[string][]int32{}}
	classes := map[string]int32{}
	f.pool = make([]candidate, len(w.writers))
	var encoded []byte
	for n, i := range w.writers {
		r := w.history[i].Request
		encoded = kv.AppendRequest(encoded[:0], r)
		class, ok := classes[string(encoded)]
		if !ok {
			class = int32(len(classes))
			classes[string(encoded)] = class
		}
		f.pool[n] = candidate{op: i, class: class}
		f.pool[n].keys.addRequest(r)
		f.enter(int32(n), r)
	}
	f.reserve()
	leases := slices.ContainsFunc(w.history, func(op Operation) bool { return isLeaseRequest(op.Request) })
	f.mayDelete = func(key string) bool { return leases || len(f.wide) > 0 || len(f.byDel[key]) > 0 }
	return f
}

func (f *searchFiller) fill(at int) bool {
	gap := f.store.revision + 1
	fr := frame{at: at, mark: f.store.mark(), placed: len(f.placed), gap: gap}
	f.likely(&fr)
	f.frames = append(f.frames, fr)
	if f.choose(&f.frames[len(f.frames)-1]) {
		return true
	}
	f.unfilled = &keySet{}
	f.blame(&f.frames[len(f.frames)-1], f.unfilled)
	f.frames = f.frames[:len(f.frames)-1]
	return false
}

func (f *searchFiller) failed() *keySet {
	keys := f.unfilled
	f.unfilled = nil
	return keys
}

// choose tries a frame's remaining choices until one works, and reports whether one did.
func (f *searchFiller) choose(fr *frame) bool {
	for {
		for fr.next < len(fr.choices) {
			c := fr.choices[fr.next]
			fr.next++
			if f.spent {
				return false
			}
			if f.try(fr, c) {
				fr.chosen = c
				return true
			}
			f.store.undo(fr.mark)
		}
		if !f.widen(fr) {
			return false
		}
	}
}

// try applies a choice and reports whether the answers allow it.
func (f *searchFiller) try(fr *frame, c choice) bool {
	f.store.until = f.firstReturn[fr.at]
	switch c.kind {
	case chooseCandidate:
		p := &f.pool[c.of]
		if p.used || slices.Contains(fr.tried, p.class) || !f.spend() {
			return false
		}
		fr.tried = append(fr.tried, p.class)
		r := f.history[p.op].Request
		if isLeaseRequest(r) {
			if !f.store.leaseStep(r, nil) {
				return false
			}
		} else if f.store.apply(r) != nil {
			return false
		}
		if f.store.revision != fr.gap || !f.fits(fr.gap) {
			return false
		}
		p.used = true
		f.placed = append(f.placed, p.op)
	case chooseRevoke:
		op := &f.history[c.of]
		if !f.spend() || !f.store.leaseStep(op.Request, op.Response) || f.store.revision != fr.gap || !f.fits(fr.gap) {
			return false
		}
		f.early[c.of] = true
		f.placed = append(f.placed, c.of)
	case chooseExpiry:
		return f.spend() && f.store.expire(c.lease) && f.fits(fr.gap)
	}
	return true
}

// fits reports whether the changes just made for a gap agree with the evidence.
func (f *searchFiller) fits(gap kv.Revision) bool {
	for _, c := range f.store.touched {
		if c.pair.ModRevision == gap && !f.allows(c, gap) {
			return false
		}
	}
	for _, m := range f.musts[gap] {
		c := f.store.keys[m.key]
		if m.deleted && c != nil && !c.live && c.pair.ModRevision == gap {
			continue
		}
		if m.deleted || c == nil || !c.live || c.pair.ModRevision != gap || m.created && c.pair.CreateRevision != gap {
			return false
		}
	}
	return true
}
