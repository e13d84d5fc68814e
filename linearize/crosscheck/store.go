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

// ForStore returns a checker for a history of the store, as an alternative to kvcheck.Check.
func ForStore(h linearize.History) *Checker { return newStoreChecker(h, h.LacksRevisions()) }

// ForValues returns a checker that ignores revisions and versions, like kvcheck.CheckValues.
func ForValues(h linearize.History) *Checker { return newStoreChecker(h, true) }

// storeModel is the specification as a nondeterministic model for porcupine. Its inputs are indices into the history.
// See the package documentation.
type storeModel struct {
	history    linearize.History
	checker    *Checker
	valuesOnly bool // revisions and versions are ignored
	readsPast  bool // some operation reads at an explicit revision
	// revisions are those in the headers of all responses, sorted. written are the revisions that
	// a response says its own request made.
	revisions []kv.Revision
	written   map[kv.Revision]bool

	// store is changed in place. It holds the version current, and moveTo takes it to another.
	store   *spec.Store
	current *storeVersion
}

// storeVersion is a state of the specification, represented by the change that led to it.
type storeVersion struct {
	id     storeID
	parent *storeVersion
	change storeChange
	// mark is the length of the store's journal in this version. It exceeds that of the parent.
	mark int
}

// storeID is equal for equal states of the specification.
type storeID struct {
	digest              spec.Digest
	revision, compacted kv.Revision
}

// storeChange is an operation, or the expiry of a lease if op is nil.
type storeChange struct {
	op      *linearize.Operation
	expired kv.LeaseID
	// grantsUntil is the grant deadline with which op is applied: see spec.Store.SetGrantDeadline.
	grantsUntil int64
}

// storeState is a state of a storeModel. Only versions depends on the order of the operations.
type storeState struct {
	model    *storeModel
	versions []*storeVersion
	// responses counts the linearized operations that have a response.
	responses int
	// grantsUntil is the latest call of a linearized grant with an unknown outcome.
	grantsUntil int64
}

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
	events := make([]linearize.Event[int, struct{}], len(h))
	for i := range h {
		events[i] = m.add(i, &counts)
	}
	slices.Sort(m.revisions)
	m.initStore()
	model := linearize.Model[storeState, int, struct{}]{
		Init: storeState{model: m, versions: []*storeVersion{m.current}, grantsUntil: math.MinInt64},
		Step: m.step, Equal: storeState.equal, Hash: storeState.hash,
		Describe: func(i int, _ *struct{}) string { return h[i].Describe() },
	}
	spansKeys := func(op linearize.Operation) bool { return spec.SingleKey(op.Request) == "" }
	if valuesOnly && !slices.ContainsFunc(h, spansKeys) {
		model.Partition = func(i int) string { return spec.SingleKey(h[i].Request) }
	}
	m.checker = ForModel(model, events)
	m.checker.counts, m.checker.lookAhead = counts, !valuesOnly
	return m.checker
}

// add counts operation i and returns its event, with the outcome Refused if porcupine skips it.
func (m *storeModel) add(i int, counts *linearize.Verdict) linearize.Event[int, struct{}] {
	op := &m.history[i]
	skipped := linearize.Event[int, struct{}]{Outcome: linearize.Refused}
	if op.Outcome != linearize.Refused && spec.IsSerializable(op.Request) {
		counts.Serializable++
		return skipped
	}
	counts.Count(op.Outcome)
	e := linearize.Event[int, struct{}]{
		Client: op.Client, Call: op.Call, Return: op.Return, Input: i, Outcome: op.Outcome,
	}
	switch {
	case op.Outcome == linearize.Answered:
		m.revisions = append(m.revisions, op.Response.At())
		if linearize.Wrote(op.Response) {
			m.written[op.Response.At()] = true
		}
	case isUnknownGrant(op):
		// The lease's ID may be unknown too, so the specification creates the lease when another
		// operation needs it. This event only marks the time from which it may do so.
		e.Outcome, e.Return = linearize.Answered, e.Call
	case op.Outcome == linearize.Refused || !spec.MayWrite(op.Request) || spec.IsLeaseRequest(op.Request):
		// No response can depend on it. A revoke without a response looks like an expiry.
		return skipped
	}
	m.readsPast = m.readsPast || spec.ReadsPast(op.Request)
	return e
}

// initStore creates the empty store, after all operations have been added.
func (m *storeModel) initStore() {
	m.store = spec.New(spec.Options{KeepPast: m.readsPast, Journal: true, Digest: true, ValuesOnly: m.valuesOnly})
	m.current = &storeVersion{id: m.id()}
	for i := range m.history {
		if op := &m.history[i]; isUnknownGrant(op) {
			m.store.AddUnknownGrant(op.Request.(kv.LeaseGrantRequest), op.Call)
		}
	}
}

func isUnknownGrant(op *linearize.Operation) bool {
	_, grant := op.Request.(kv.LeaseGrantRequest)
	return grant && op.Outcome == linearize.Unknown
}

// step lets any leases expire, and then runs operation i.
func (m *storeModel) step(s storeState, i int, _ *struct{}) (storeState, bool) {
	op := &m.history[i]
	if isUnknownGrant(op) {
		s.grantsUntil = max(s.grantsUntil, op.Call)
		return s, true
	}
	var results versionSet
	for k, v := range m.withExpiries(s) {
		if k > 0 && !m.checker.spend() {
			break
		}
		results.add(m.run(s, v, op))
	}
	if s.versions = results.list; op.Outcome == linearize.Answered {
		s.responses++
	}
	m.checker.bytes += bytesPerState * int64(max(0, len(s.versions)-1))
	return s, len(s.versions) > 0
}

// withExpiries returns the versions of s, and all that follow from them if leases with keys
// expire. The specification itself ends a lease without keys, when a response shows it gone.
func (m *storeModel) withExpiries(s storeState) []*storeVersion {
	all := versionSet{list: slices.Clip(s.versions)}
	for k := 0; k < len(all.list); k++ {
		v := all.list[k]
		if !m.mayAdvanceUnobserved(s, v) {
			continue
		}
		m.moveTo(v)
		for _, id := range m.store.LeasesWithKeys() {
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

// run returns the version after an operation, or nil if the operation can't take effect in v.
func (m *storeModel) run(s storeState, v *storeVersion, op *linearize.Operation) *storeVersion {
	if op.Outcome == linearize.Unknown && !m.mayAdvanceUnobserved(s, v) {
		return nil
	}
	next := m.derive(v, storeChange{op: op, grantsUntil: s.grantsUntil})
	if next == nil || op.Outcome == linearize.Unknown && next == v ||
		next.id.revision > v.id.revision && !m.mayAdvance(s, v) {
		return nil
	}
	return next
}

// mayAdvance reports whether all responses up to the revision of v are linearized. None of them
// could follow the next revision.
func (m *storeModel) mayAdvance(s storeState, v *storeVersion) bool {
	if !m.checker.lookAhead {
		return true
	}
	return s.responses == sort.Search(len(m.revisions), func(k int) bool { return m.revisions[k] > v.id.revision })
}

// mayAdvanceUnobserved reports whether an expiry or an operation without a response may make the
// revision after v. It may not if a response claims that revision.
func (m *storeModel) mayAdvanceUnobserved(s storeState, v *storeVersion) bool {
	return m.valuesOnly || !m.written[v.id.revision+1] && m.mayAdvance(s, v)
}

// derive returns the version after a change: v if nothing changed, nil if the change is impossible.
func (m *storeModel) derive(v *storeVersion, c storeChange) *storeVersion {
	m.moveTo(v)
	if !m.apply(c) {
		m.store.Undo(v.mark)
		return nil
	}
	if m.store.Mark() > v.mark {
		m.current = &storeVersion{id: m.id(), parent: v, change: c, mark: m.store.Mark()}
	}
	return m.current
}

// apply makes a change, and reports whether the specification allows it and its response.
func (m *storeModel) apply(c storeChange) bool {
	m.store.SetGrantDeadline(c.grantsUntil)
	if c.op == nil {
		return m.store.Expire(c.expired)
	}
	return m.store.Step(c.op.Request, c.op.Response)
}

// moveTo undoes changes back to the common ancestor of the current version and v, and repeats those
// that lead to v. Each of them costs a step.
func (m *storeModel) moveTo(v *storeVersion) {
	var redo []*storeVersion
	for ancestor := v; ancestor != m.current; {
		if ancestor.mark > m.current.mark {
			redo, ancestor = append(redo, ancestor), ancestor.parent
		} else {
			m.current = m.current.parent
		}
	}
	m.store.Undo(m.current.mark)
	for _, next := range slices.Backward(redo) {
		m.checker.spend()
		m.apply(next.change)
	}
	m.current = v
}

func (m *storeModel) id() storeID {
	id := storeID{m.store.Digest(), m.store.Revision(), m.store.Compacted()}
	if m.valuesOnly {
		id.revision = 0
	}
	return id
}

// versionSet is a list of distinct versions. Most have one element, and need no index.
type versionSet struct {
	list  []*storeVersion
	index map[storeID]bool
}

// add adds v unless it is nil or in the set, and reports whether it did.
func (s *versionSet) add(v *storeVersion) bool {
	if v == nil || s.contains(v) {
		return false
	}
	s.list = append(s.list, v)
	return true
}

func (s *versionSet) contains(v *storeVersion) bool {
	if len(s.list) <= 1 {
		return len(s.list) == 1 && s.list[0].id == v.id
	}
	if s.index == nil {
		s.index = map[storeID]bool{}
	}
	for _, added := range s.list[len(s.index):] {
		s.index[added.id] = true
	}
	return s.index[v.id]
}

func (s storeState) equal(other storeState) bool {
	set := versionSet{list: s.versions}
	return len(s.versions) == len(other.versions) &&
		!slices.ContainsFunc(other.versions, func(v *storeVersion) bool { return !set.contains(v) })
}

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
