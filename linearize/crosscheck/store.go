package crosscheck

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// ForStore returns a porcupine checker for h, a history of etcd requests. It is an alternative to kvcheck.Check.
func ForStore(h linearize.History) *Checker { return newStoreChecker(h, h.LacksRevisions()) }

// ForValues returns a porcupine checker for h, a history of etcd requests, that ignores revisions and versions.
func ForValues(h linearize.History) *Checker { return newStoreChecker(h, true) }

// storeModel is a nondeterministic porcupine model of etcd's key-value store, in which leases may expire at any time.
// Its inputs are indices into the history. See the package documentation.
type storeModel struct {
	history    linearize.History
	checker    *Checker
	valuesOnly bool // revisions and versions are ignored
	readsPast  bool // some operation reads at an explicit revision
	// revisions holds the header revisions of all responses, in ascending order.
	revisions []kv.Revision
	// written is the set of revisions that acknowledged writes created.
	written map[kv.Revision]bool

	// store is the reference key-value store. Rather than copying it, the search switches between states by undoing
	// and reapplying changes.
	store *spec.Store
	// current is the search state whose contents the reference store holds now.
	current *storeVersion
}

// storeVersion is a state of the store, represented as its parent state plus one change.
type storeVersion struct {
	id     storeID
	parent *storeVersion
	change storeChange
	// journalLen is the length of the store's undo journal in this state. It is always greater than the parent's.
	journalLen int
}

// storeID is a comparable fingerprint of a store's contents, revision and compaction revision.
type storeID struct {
	digest              spec.Digest
	revision, compacted kv.Revision
}

// storeChange is one transition of the store's state: a client operation or, if op is nil, the expiry of a lease.
type storeChange struct {
	op      *linearize.Operation
	expired kv.LeaseID
	// grantsUntil is a cutoff time. A timed-out lease grant can precede this change only if it was sent by then.
	grantsUntil int64
}

// storeState is the set of states that the store can be in after a sequence of operations. There can be several,
// because clients do not see when leases expire.
type storeState struct {
	model    *storeModel
	versions []*storeVersion
	// responses counts the linearized operations that have a response.
	responses int
	// grantsUntil is the latest call time among the linearized lease grants with an unknown outcome.
	grantsUntil int64
}

// storeEvent is an operation on a storeModel.
type storeEvent = linearize.Event[int, struct{}]

// newStoreChecker returns a porcupine checker for h. If valuesOnly is set, it ignores revisions and versions.
func newStoreChecker(h linearize.History, valuesOnly bool) *Checker {
	validate := h.Validate
	if valuesOnly {
		validate = h.ValidateValues
	}
	if err := validate(); err != nil {
		return &Checker{counts: linearize.Verdict{Err: err, Reason: err.Error()}}
	}

	m := &storeModel{history: h, valuesOnly: valuesOnly, written: map[kv.Revision]bool{}}
	counts := linearize.Verdict{ValuesOnly: valuesOnly}
	events := make([]storeEvent, len(h))
	for i := range h {
		events[i] = m.addOperation(i, &counts)
	}
	slices.Sort(m.revisions)
	m.initStore()

	model := linearize.Model[storeState, int, struct{}]{
		Init: storeState{model: m, versions: []*storeVersion{m.current}, grantsUntil: math.MinInt64},
		Step: m.step, Equal: storeState.equal, Hash: storeState.hash, SequentialClients: true,
		Describe: func(i int, _ *struct{}) string { return h[i].Describe() },
	}

	// All keys share one revision counter, so they are independent only if revisions are ignored.
	spansKeys := func(op linearize.Operation) bool { return spec.SingleKey(op.Request) == "" }
	if valuesOnly && !slices.ContainsFunc(h, spansKeys) {
		model.Partition = func(i int) string { return spec.SingleKey(h[i].Request) }
	}

	m.checker = ForModel(model, events)
	m.checker.counts = counts
	m.checker.lookAhead = !valuesOnly
	return m.checker
}

// addOperation registers operation i of the history, counts it in verdict, and converts it to an event. An operation
// that porcupine should skip gets the outcome Refused.
func (m *storeModel) addOperation(i int, verdict *linearize.Verdict) storeEvent {
	op := &m.history[i]
	skipped := storeEvent{Outcome: linearize.Refused}
	if op.Outcome != linearize.Refused && spec.IsSerializable(op.Request) {
		verdict.Serializable++
		return skipped
	}
	verdict.Count(op.Outcome)

	e := storeEvent{Client: op.Client, Call: op.Call, Return: op.Return, Input: i, Outcome: op.Outcome}
	switch {
	case op.Outcome == linearize.Completed:
		m.revisions = append(m.revisions, op.Response.At())
		if kv.Wrote(op.Response) {
			m.written[op.Response.At()] = true
		}
	case isUnknownGrant(op):
		// A timed-out grant may not reveal its lease ID, so the reference store creates the lease lazily, on first
		// use. Record the grant as an instantaneous event that marks the earliest time at which the lease can exist.
		e.Outcome = linearize.Completed
		e.Return = e.Call
	case op.Outcome == linearize.Refused || !spec.MayWrite(op.Request) || spec.IsLeaseRequest(op.Request):
		// Skip operations that no response can depend on. A revoke without a response is modeled as an expiry.
		return skipped
	}

	m.readsPast = m.readsPast || spec.ReadsPast(op.Request)
	return e
}

// initStore creates the empty reference store on which m executes operations, and tells it about the lease grants with
// an unknown outcome. Call it after all operations have been added.
func (m *storeModel) initStore() {
	m.store = spec.New(spec.Options{KeepPast: m.readsPast, Journal: true, Digest: true, ValuesOnly: m.valuesOnly})
	m.current = &storeVersion{id: m.id()}
	for i := range m.history {
		if op := &m.history[i]; isUnknownGrant(op) {
			m.store.AddUnknownGrant(op.Request.(kv.LeaseGrantRequest), op.Call)
		}
	}
}

// isUnknownGrant reports whether op is a lease grant with an unknown outcome.
func isUnknownGrant(op *linearize.Operation) bool {
	_, grant := op.Request.(kv.LeaseGrantRequest)
	return grant && op.Outcome == linearize.Unknown
}

// step implements Model.Step. It returns all states that can result from s if any subset of leases expires and
// operation i then runs, and whether there is such a state.
func (m *storeModel) step(s storeState, i int, _ *struct{}) (storeState, bool) {
	op := &m.history[i]
	if isUnknownGrant(op) {
		s.grantsUntil = max(s.grantsUntil, op.Call)
		return s, true
	}

	var results versionSet
	for k, v := range m.withExpiries(s) {
		if k > 0 && !m.checker.spend() { // the search has paid for the first
			break
		}
		results.add(m.applyOperation(s, v, op))
	}

	s.versions = results.list
	if op.Outcome == linearize.Completed {
		s.responses++
	}
	// The search itself accounts for the memory of one state.
	m.checker.bytes += bytesPerState * int64(max(0, len(s.versions)-1))
	return s, len(s.versions) > 0
}

// withExpiries returns the store states in s, plus all states reachable from them by the expiry of leases with keys.
// Leases without keys need no such branching: the specification ends them when a response shows them gone.
func (m *storeModel) withExpiries(s storeState) []*storeVersion {
	all := versionSet{list: slices.Clip(s.versions)}
	// The list grows during the loop, which covers several expiries in a row.
	for k := 0; k < len(all.list); k++ {
		v := all.list[k]
		if !m.mayAdvanceUnobserved(s, v) {
			continue
		}

		m.moveTo(v)
		for _, id := range slices.Clone(m.store.LeasesWithKeys()) {
			if !m.checker.spend() {
				return nil
			}
			if all.add(m.derive(v, storeChange{expired: id})) {
				m.checker.bytes += bytesPerState
			}
		}
	}
	return all.list
}

// applyOperation returns the store state after op runs in v, one of the possible states of s. It returns nil if op
// can't take effect there.
func (m *storeModel) applyOperation(s storeState, v *storeVersion, op *linearize.Operation) *storeVersion {
	if op.Outcome == linearize.Unknown && !m.mayAdvanceUnobserved(s, v) {
		return nil
	}

	next := m.derive(v, storeChange{op: op, grantsUntil: s.grantsUntil})
	switch {
	case next == nil:
		return nil
	case op.Outcome == linearize.Unknown && next == v:
		return nil // it may just as well take effect later, or never
	case next.id.revision > v.id.revision && !m.mayAdvance(s, v):
		return nil
	}
	return next
}

// mayAdvance reports whether a write may raise the revision of v, one of the possible store states in s. This prunes
// the search: every operation that returned v's revision or a lower one must be linearized first.
func (m *storeModel) mayAdvance(s storeState, v *storeVersion) bool {
	if !m.checker.lookAhead {
		return true
	}

	// The search counts the responses in the whole history whose revision is at most v's.
	return s.responses == sort.Search(len(m.revisions), func(k int) bool { return m.revisions[k] > v.id.revision })
}

// mayAdvanceUnobserved reports whether a lease expiry or a timed-out write may create the revision after store state
// v. No acknowledged write may have that revision, and s must include all responses at lower revisions.
func (m *storeModel) mayAdvanceUnobserved(s storeState, v *storeVersion) bool {
	return m.valuesOnly || (!m.written[v.id.revision+1] && m.mayAdvance(s, v))
}

// derive returns the store state after applying c to v: v itself if nothing changed, or nil if c is impossible.
func (m *storeModel) derive(v *storeVersion, c storeChange) *storeVersion {
	m.moveTo(v)
	if !m.apply(c) {
		m.store.Undo(v.journalLen)
		return nil
	}

	// The undo journal grows only if c changed something.
	if m.store.Mark() > v.journalLen {
		m.current = &storeVersion{id: m.id(), parent: v, change: c, journalLen: m.store.Mark()}
	}
	return m.current
}

// apply executes c, an operation or a lease expiry, on the reference store. It reports whether etcd's semantics allow
// c and its recorded response.
func (m *storeModel) apply(c storeChange) bool {
	m.store.SetGrantDeadline(c.grantsUntil)
	if c.op == nil {
		return m.store.Expire(c.expired)
	}
	return m.store.Step(c.op.Request, c.op.Response)
}

// moveTo puts the store into state v. It undoes changes back to the common ancestor of m.current and v, and reapplies
// the changes that lead to v, at one budget step each.
func (m *storeModel) moveTo(v *storeVersion) {
	var redo []*storeVersion
	for ancestor := v; ancestor != m.current; {
		// A child's journal is longer than its parent's, so the side with the longer one moves up.
		if ancestor.journalLen > m.current.journalLen {
			redo = append(redo, ancestor)
			ancestor = ancestor.parent
		} else {
			m.current = m.current.parent
		}
	}

	m.store.Undo(m.current.journalLen)
	for _, next := range slices.Backward(redo) {
		m.checker.spend()
		m.apply(next.change)
	}
	m.current = v
}

// id returns the fingerprint of the store's current state.
func (m *storeModel) id() storeID {
	id := storeID{m.store.Digest(), m.store.Revision(), m.store.Compacted()}
	if m.valuesOnly {
		id.revision = 0
	}
	return id
}

// versionSet is a set of store states, in insertion order. index is built lazily, because most sets have one element.
type versionSet struct {
	list  []*storeVersion
	index map[storeID]bool
}

// add inserts the store state v into s. It returns false if v is nil or already present.
func (s *versionSet) add(v *storeVersion) bool {
	if v == nil || s.contains(v) {
		return false
	}
	s.list = append(s.list, v)
	return true
}

// contains reports whether s has a store state with the same fingerprint as v.
func (s *versionSet) contains(v *storeVersion) bool {
	if len(s.list) <= 1 {
		return len(s.list) == 1 && s.list[0].id == v.id
	}

	if s.index == nil {
		s.index = map[storeID]bool{}
	}
	// The index covers a prefix of the list. Add the states that were appended since.
	for _, added := range s.list[len(s.index):] {
		s.index[added.id] = true
	}
	return s.index[v.id]
}

// equal reports whether s and other hold the same set of possible store states.
func (s storeState) equal(other storeState) bool {
	set := versionSet{list: s.versions}
	return len(s.versions) == len(other.versions) &&
		!slices.ContainsFunc(other.versions, func(v *storeVersion) bool { return !set.contains(v) })
}

// hash returns a hash of the possible store states in s, independent of their order.
func (s storeState) hash() (sum uint64) {
	for _, v := range s.versions {
		sum += v.id.digest.Hash()
	}
	return sum
}

// String returns the first keys of one possible store, for porcupine's visualization.
func (s storeState) String() string {
	const maxKeys = 12
	store := s.model.store
	s.model.moveTo(s.versions[0])

	var pairs []string
	for pair := range store.Pairs() {
		if len(pairs) == maxKeys {
			pairs = append(pairs, "…")
			break
		}
		pairs = append(pairs, format.Shorten(pair.String()))
	}

	text := "{" + strings.Join(pairs, ", ") + "}"
	if !s.model.valuesOnly {
		text += fmt.Sprintf(" at revision %d", store.Revision())
	}
	if n := len(s.versions); n > 1 {
		text += fmt.Sprintf(" (one of %d states, depending on which leases expired)", n)
	}
	return text
}
