package linearize

import (
	"runtime"

	"github.com/castaway-kv/castaway/kv"
)

// witness replays a plan on the specification and compares every response. It asks its filler for the operation in
// each gap, and backtracks when a response does not match.
type witness struct {
	*plan
	*budget
	store *store
	// placed is the order of effect so far.
	placed []int32
	// filler fills gaps. It is nil if there are none.
	filler filler
	// early holds the revokes that were placed before their read slot, because they created its revision. A revoke's
	// response does not say whether it did.
	early map[int32]bool
	// indices maps operations to their indices in the applied log. It is used only to order compactions and lease
	// requests.
	indices map[int32]uint64
	// doubt is set if another order of concurrent lease requests might have left other leases alive. A later mismatch
	// then proves nothing.
	doubt bool
	// err is the error with which the specification refused the last operation.
	err error
	// deepest is the furthest position at which the replay failed, and mismatch describes that failure.
	deepest int
	stuck   *stuck
}

// stuck describes an operation whose response the replay could not reproduce.
type stuck struct {
	op       int
	revision kv.Revision
	// want is the correct answer. It is nil for a lease request or an error.
	want kv.Response
	err  error
	// gap is the revision that could not be filled, or 0.
	gap kv.Revision
}

// filler chooses the operations that created the revisions that no response accounts for.
type filler interface {
	// fill creates the next revision, just before position at of the plan's order. It reports whether it could.
	fill(at int) bool
	// goBack revises the latest choice that could affect the keys, and undoes everything after it. It returns the
	// position at which to continue, or −1 if no choice is left.
	goBack(keys *keySet) int
	// failed returns the keys that made the last fill fail, or nil if it succeeded.
	failed() *keySet
}

// budget counts steps.
type budget struct {
	steps, limit int64
	poll         func(steps int64) bool
	// spent: the budget is used up, or poll ended the check.
	spent bool
}

// yieldSteps is the number of steps after which other goroutines can run.
const yieldSteps = 256

// spend takes one step. It returns false if there is none left.
func (b *budget) spend() bool {
	if b.spent || b.steps >= b.limit {
		b.spent = true
		return false
	}
	b.steps++
	if b.steps%yieldSteps == 0 {
		runtime.Gosched()
		if b.poll != nil && !b.poll(b.steps) {
			b.spent = true
			return false
		}
	}
	return true
}

func newWitness(p *plan, b *budget, applied []Applied) *witness {
	w := &witness{plan: p, budget: b, store: newStore(), placed: make([]int32, 0, len(p.order)+len(p.gaps)), early: map[int32]bool{}}
	w.store.keepPast = p.past
	if p.quiet {
		w.indices = make(map[int32]uint64, len(applied))
		for _, a := range applied {
			if a.Op >= 0 {
				w.indices[int32(a.Op)] = a.Index
			}
		}
	}
	for i := range p.history {
		w.store.offerGrant(&p.history[i])
	}
	return w
}

// byLog arranges for gaps to be filled from the applied log. It returns false if the log does not cover them all.
func (w *witness) byLog(applied []Applied) bool {
	f := newLogFiller(w, applied)
	if f != nil {
		w.filler = f
	}
	return f != nil
}

// bySearch arranges for gaps to be filled by a search, with watch events as additional evidence.
func (w *witness) bySearch(watched []kv.Event) {
	if len(w.gaps) > 0 {
		w.store.journaling = true
		w.filler = newSearchFiller(w, watched)
	}
}

// run replays the whole plan and reports whether all responses match. The result is meaningless if the budget is used
// up.
func (w *witness) run() bool { return w.runTo(len(w.order)) }

// runTo is like run, but stops before position end.
func (w *witness) runTo(end int) bool {
	for at := 0; at < end; {
		next := w.advance(at)
		if w.spent {
			return false
		}
		if next < 0 {
			next = w.goBack(w.failedKeys(at))
			if next < 0 {
				return false
			}
		}
		at = next
	}
	return true
}

// advance fills one gap before position at or, if there is none, replays the operation there. It returns the next
// position, or −1 on a mismatch.
func (w *witness) advance(at int) int {
	s := w.slots[at]
	before := s.revision()
	if !s.reads() {
		before--
	}
	if w.store.revision < before {
		if w.filler == nil || !w.filler.fill(at) {
			w.note(at, &stuck{op: int(w.order[at]), revision: w.store.revision, gap: w.store.revision + 1})
			return -1
		}
		return at
	}
	if s.reads() && w.quiet {
		return w.group(at)
	}
	if !w.place(at) {
		return -1
	}
	return at + 1
}

// place replays the operation at a position and, if its response matches, appends it to the linearization.
func (w *witness) place(at int) bool {
	i := w.order[at]
	op := &w.history[i]
	if !w.spend() {
		return false
	}
	if w.slots[at].reads() != (w.store.revision == w.slots[at].revision()) {
		w.note(at, &stuck{op: int(i), revision: w.store.revision})
		return false
	}
	until := op.Return
	if w.firstReturn != nil && !w.slots[at].reads() {
		until = w.firstReturn[at]
	}
	if !w.replay(op, until) {
		w.explain(at)
		return false
	}
	w.placed = append(w.placed, i)
	return true
}

// replay executes an operation and reports whether its answer fits. until is the earliest
// return of this operation and all later ones.
func (w *witness) replay(op *Operation, until int64) bool {
	w.store.until = until
	w.err = nil
	if w.quiet && isLeaseRequest(op.Request) {
		return w.store.leaseStep(op.Request, op.Response)
	}
	w.err = w.store.apply(op.Request)
	return w.err == nil && w.store.out.matches(op.Request, op.Response, comparison{})
}

// note records a mismatch, unless one at the same or a later position is known.
func (w *witness) note(at int, s *stuck) {
	if w.stuck == nil || at > w.deepest {
		w.deepest, w.stuck = at, s
	}
}

// explain records a mismatch at a position, together with the response that the specification gave.
func (w *witness) explain(at int) {
	if w.stuck != nil && at <= w.deepest {
		return
	}
	op := &w.history[w.order[at]]
	s := &stuck{op: int(w.order[at]), revision: w.store.revision}
	switch {
	case isLeaseRequest(op.Request):
	case w.err != nil:
		s.err = w.err
	default:
		s.want = w.store.out.response(op.Request)
	}
	w.note(at, s)
}

// failedKeys returns the keys on which the failure at a position depends.
func (w *witness) failedKeys(at int) *keySet {
	if w.filler != nil {
		if keys := w.filler.failed(); keys != nil {
			return keys
		}
	}
	keys := &keySet{}
	if w.quiet && w.slots[at].reads() {
		keys.all = true
		return keys
	}
	keys.addRequest(w.history[w.order[at]].Request)
	return keys
}

// goBack revises a choice of the filler. It returns the position at which to continue, or −1.
func (w *witness) goBack(keys *keySet) int {
	if w.filler == nil {
		return -1
	}
	return w.filler.goBack(keys)
}

// effects returns the order of effect so far, as indices of the history.
func (w *witness) effects() []int {
	order := make([]int, len(w.placed))
	for k, i := range w.placed {
		order[k] = int(i)
	}
	return order
}
