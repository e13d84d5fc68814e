package kvcheck

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// searchFiller fills gaps by a backtracking search over the writes with an unknown outcome. See "Filling gaps" in the
// package documentation.
type searchFiller struct {
	*replayer
	*gapEvidence
	gaps       []kv.Revision
	candidates []candidateWrite // sorted by call time
	// byPut, byKey and byDelete index candidates by the pair that they may put, the key that they may change, and the
	// key that they may delete. unindexed lists those whose effect can't be predicted from the request.
	byPut     map[kv.KeyValue][]int32
	byKey     map[string][]int32
	byDelete  map[string][]int32
	unindexed []int32
	// frames is the search stack, with one frame for each filled gap.
	frames []searchFrame
	// conflictKeys holds the keys that made the last call of fill fail.
	conflictKeys *keySet
}

// gapChoice is one way to fill a gap.
type gapChoice struct {
	kind choiceKind
	// index is an index into candidates or, for chooseRevoke, into the history.
	index int32
	lease kv.LeaseID
}

type choiceKind uint8

const (
	chooseCandidate choiceKind = iota
	// chooseRevoke: an answered revoke. Its response does not report whether it deleted keys.
	chooseRevoke
	// chooseExpiry: a lease expires.
	chooseExpiry
)

// searchFrame is the state of the search at one gap.
type searchFrame struct {
	// at is the gap's position in the plan's order. mark and placed are the lengths of the journal and of the
	// linearization before the gap was filled.
	at, mark, placed int
	gap              kv.Revision
	hasRequiredPut   bool
	choices          []gapChoice
	next             int // index of the first untried choice
	// exhaustive is set once choices holds all possible choices, not only the likely ones.
	exhaustive bool
	// triedClasses are the classes of the candidates that were tried.
	triedClasses []int32
	chosen       gapChoice
	// conflicts are the keys that made earlier choices fail.
	conflicts keySet
}

func newSearchFiller(rp *replayer, watched []kv.Event) *searchFiller {
	f := &searchFiller{
		replayer:    rp,
		gapEvidence: newGapEvidence(rp.replayPlan, watched),
		gaps:        rp.gaps,
		byPut:       map[kv.KeyValue][]int32{},
		byKey:       map[string][]int32{},
		byDelete:    map[string][]int32{},
	}
	classes := map[string]int32{}
	f.candidates = make([]candidateWrite, len(rp.unknownWrites))
	var encoded []byte
	for n, i := range rp.unknownWrites {
		r := rp.history[i].Request
		encoded = kv.AppendRequest(encoded[:0], r)
		class, ok := classes[string(encoded)]
		if !ok {
			class = int32(len(classes))
			classes[string(encoded)] = class
		}
		f.candidates[n] = candidateWrite{op: i, class: class}
		f.candidates[n].keys.addRequest(r)
		f.indexCandidate(int32(n), r)
	}
	f.reserveCandidates()
	leases := slices.ContainsFunc(rp.history, func(op linearize.Operation) bool {
		return spec.IsLeaseRequest(op.Request)
	})
	f.mayDelete = func(key string) bool { return leases || len(f.unindexed) > 0 || len(f.byDelete[key]) > 0 }
	return f
}

func (f *searchFiller) fill(at int) bool {
	gap := f.store.Revision() + 1
	fr := searchFrame{at: at, mark: f.store.Mark(), placed: len(f.placed), gap: gap}
	f.addLikelyChoices(&fr)
	f.frames = append(f.frames, fr)
	if f.chooseNext(&f.frames[len(f.frames)-1]) {
		return true
	}
	f.conflictKeys = &keySet{}
	f.addCandidateKeys(&f.frames[len(f.frames)-1], f.conflictKeys)
	f.frames = f.frames[:len(f.frames)-1]
	return false
}

func (f *searchFiller) takeConflictKeys() *keySet {
	keys := f.conflictKeys
	f.conflictKeys = nil
	return keys
}

// chooseNext tries a frame's remaining choices until one works, and reports whether one did.
func (f *searchFiller) chooseNext(fr *searchFrame) bool {
	for {
		for fr.next < len(fr.choices) {
			c := fr.choices[fr.next]
			fr.next++
			if f.Exhausted {
				return false
			}
			if f.tryChoice(fr, c) {
				fr.chosen = c
				return true
			}
			f.store.Undo(fr.mark)
		}
		if !f.addRemainingChoices(fr) {
			return false
		}
	}
}

// tryChoice applies a choice and reports whether the responses allow it.
func (f *searchFiller) tryChoice(fr *searchFrame, c gapChoice) bool {
	f.store.SetGrantDeadline(f.firstReturn[fr.at])
	switch c.kind {
	case chooseCandidate:
		p := &f.candidates[c.index]
		if p.used || slices.Contains(fr.triedClasses, p.class) || !f.Spend() {
			return false
		}
		fr.triedClasses = append(fr.triedClasses, p.class)
		if !f.store.Step(f.history[p.op].Request, nil) || f.store.Revision() != fr.gap ||
			!f.agreesWithEvidence(fr.gap) {
			return false
		}
		p.used = true
		f.placed = append(f.placed, p.op)
	case chooseRevoke:
		op := &f.history[c.index]
		if !f.Spend() || !f.store.ApplyLease(op.Request, op.Response) || f.store.Revision() != fr.gap ||
			!f.agreesWithEvidence(fr.gap) {
			return false
		}
		f.earlyRevokes[c.index] = true
		f.placed = append(f.placed, c.index)
	case chooseExpiry:
		return f.Spend() && f.store.Expire(c.lease) && f.agreesWithEvidence(fr.gap)
	}
	return true
}

// agreesWithEvidence reports whether the changes just made for a gap agree with the evidence.
func (f *searchFiller) agreesWithEvidence(gap kv.Revision) bool {
	for _, c := range f.store.ChangedKeys() {
		if c.Pair().ModRevision == gap && !f.allowsKeyState(c, gap) {
			return false
		}
	}
	for _, m := range f.requiredWrites[gap] {
		c := f.store.Lookup(m.key)
		if m.deleted && c != nil && !c.Exists() && c.Pair().ModRevision == gap {
			continue
		}
		if m.deleted || c == nil || !c.Exists() || c.Pair().ModRevision != gap ||
			m.created && c.Pair().CreateRevision != gap {
			return false
		}
	}
	return true
}
