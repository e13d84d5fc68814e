package kvcheck

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// searchFiller finds the write that created each unacknowledged revision (gap), by a backtracking search over the
// writes with an unknown outcome. See "Filling gaps" in the package documentation.
type searchFiller struct {
	*replayer
	*gapEvidence
	gaps       []kv.Revision
	candidates []candidateWrite // sorted by call time
	// byPut maps a key and value to the timed-out writes that may put them, as indices into candidates.
	byPut map[kv.KeyValue][]int
	// byKey maps a key to the timed-out writes that may put or delete it, as indices into candidates.
	byKey map[string][]int
	// byDelete maps a key to the timed-out writes that may delete it, as indices into candidates.
	byDelete map[string][]int
	// unindexed lists the timed-out writes whose effect depends on the store's contents, such as range deletions.
	unindexed []int
	// frames is the search stack, with one element for each unacknowledged revision that was assigned a write.
	frames []searchFrame
}

// gapChoice is a possible cause of an unacknowledged revision (gap): a write with an unknown outcome, a lease revoke
// or a lease expiry.
type gapChoice struct {
	kind choiceKind
	// index identifies the chosen operation. It indexes searchFiller.candidates for a timed-out write, and the
	// history for a lease revoke.
	index int
	lease kv.LeaseID
}

// choiceKind says whether a revision is attributed to a write with an unknown outcome, a revoke or a lease expiry.
type choiceKind uint8

const (
	chooseCandidate choiceKind = iota
	// chooseRevoke guesses that an acknowledged lease revoke created a revision by deleting keys. The response to a
	// revoke does not say whether it did.
	chooseRevoke
	// chooseExpiry guesses that a lease expired, and created a revision by deleting its keys.
	chooseExpiry
)

// searchFrame is one level of the backtracking search: the alternatives for one unacknowledged revision (gap).
type searchFrame struct {
	// These fields record where to backtrack to: the index in replayPlan.order of the next operation, the length of
	// the store's undo journal, and the length of the linearization.
	pos, journalLen, linearizedLen int
	gap                            kv.Revision
	hasRequiredPut                 bool
	choices                        []gapChoice
	next                           int // index of the first untried choice
	// exhaustive is set once every write that could have created this revision is listed, not only the likely writes.
	exhaustive bool
	// numExpiries counts the lease expiries in choices.
	numExpiries int
	// triedRequests holds the requestID of each write that was tried, so that identical writes are skipped.
	triedRequests []int
	chosen        gapChoice
	// conflicts holds the keys that led to a dead end when other writes were tried for this revision.
	conflicts keySet
}

// newSearchFiller returns a searchFiller, which matches rp's timed-out writes to the revisions that no response
// accounts for. watchEvents narrow the search.
func newSearchFiller(rp *replayer, watchEvents []kv.Event) *searchFiller {
	f := &searchFiller{
		replayer:    rp,
		gapEvidence: newGapEvidence(rp.replayPlan, watchEvents),
		gaps:        rp.gaps,
		byPut:       map[kv.KeyValue][]int{},
		byKey:       map[string][]int{},
		byDelete:    map[string][]int{},
	}

	// Identical requests share a requestID, so that the search tries only one of them for each revision.
	classes := map[string]int{}
	f.candidates = make([]candidateWrite, len(rp.unknownWrites))
	var encoded []byte
	for n, i := range rp.unknownWrites {
		r := rp.history[i].Request
		encoded = kv.AppendRequest(encoded[:0], r)
		class, ok := classes[string(encoded)]
		if !ok {
			class = len(classes)
			classes[string(encoded)] = class
		}

		f.candidates[n] = candidateWrite{op: i, requestID: class}
		f.candidates[n].keys.addRequest(r)
		f.indexCandidate(n, r)
	}
	f.reserveCandidates()

	leases := slices.ContainsFunc(rp.history, func(op linearize.Operation) bool {
		return spec.IsLeaseRequest(op.Request)
	})
	f.mayDelete = func(key string) bool { return leases || len(f.unindexed) > 0 || len(f.byDelete[key]) > 0 }
	return f
}

// fill implements gapFiller. It creates the store's next revision with the first unacknowledged write that agrees with
// what clients saw, and reports whether there is one. pos indexes the next operation in f.order.
func (f *searchFiller) fill(pos int) bool {
	gap := f.store.Revision() + 1
	fr := searchFrame{pos: pos, journalLen: f.store.Mark(), linearizedLen: len(f.linearized), gap: gap}
	f.addLikelyChoices(&fr)
	if f.chooseNext(&fr) {
		f.frames = append(f.frames, fr)
		return true
	}

	// No write fits. Record the keys involved, which determine how far to backtrack.
	f.deadEndKeys = &keySet{}
	f.addCandidateKeys(&fr, f.deadEndKeys)
	return false
}

// chooseNext applies the next untried write or lease expiry that can create the unacknowledged revision fr.gap, and
// reports whether there was one.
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
			f.store.Undo(fr.journalLen)
		}

		// The likely choices have failed, so try all others.
		if !f.addRemainingChoices(fr) && !f.addNextExpiry(fr) {
			return false
		}
	}
}

// tryChoice applies c to the store, and reports whether that creates revision fr.gap in agreement with what clients
// saw. If not, the caller must roll the store back.
func (f *searchFiller) tryChoice(fr *searchFrame, c gapChoice) bool {
	f.store.SetGrantDeadline(f.firstReturn[fr.pos])
	switch c.kind {
	case chooseCandidate:
		p := &f.candidates[c.index]
		// Of several identical requests, only one needs to be tried.
		if p.used || slices.Contains(fr.triedRequests, p.requestID) || !f.Spend() {
			return false
		}
		fr.triedRequests = append(fr.triedRequests, p.requestID)
		if !f.store.Step(f.history[p.op].Request, nil) || !f.agreesWithEvidence(fr.gap) {
			return false
		}
		p.used = true
		f.linearized = append(f.linearized, p.op)
	case chooseRevoke:
		op := &f.history[c.index]
		if !f.Spend() || !f.store.ApplyLease(op.Request, op.Response) || !f.agreesWithEvidence(fr.gap) {
			return false
		}
		f.earlyRevokes[c.index] = true
		f.linearized = append(f.linearized, c.index)
	case chooseExpiry:
		return f.Spend() && f.store.Expire(c.lease) && f.agreesWithEvidence(fr.gap)
	}
	return true
}

// agreesWithEvidence reports whether the request just applied has created revision rev, in agreement with all reads
// and watch events.
func (f *searchFiller) agreesWithEvidence(rev kv.Revision) bool {
	if f.store.Revision() != rev {
		return false
	}

	for _, c := range f.store.ChangedKeys() {
		if c.Pair.ModRevision == rev && !f.allowsKeyState(c, rev) {
			return false
		}
	}

	// Each change that a client saw at rev must have happened: a deletion leaves the key missing, a put present.
	for _, required := range f.requiredWrites[rev] {
		key := f.store.Lookup(required.key)
		if key == nil || key.Pair.ModRevision != rev || key.Exists() == required.deleted {
			return false
		}
		if required.created && key.Pair.CreateRevision != rev {
			return false
		}
	}
	return true
}
