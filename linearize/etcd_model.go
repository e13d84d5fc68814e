package linearize

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// stateTree adapts the specification to linearize.Model. A search keeps many states, but a spec.Store holds only one. So
// a state is a node in a tree of requests, and the store moves between nodes by undoing and applying requests.
type stateTree struct {
	history History
	store   *Store
	// path leads from the root to the store's current node. marks holds the journal mark before each node on it.
	path  []*stateNode
	marks []int
	// gaps are the revisions that an operation with an unknown outcome may have created. It is unused if only values
	// are compared.
	gaps map[kv.Revision]bool
	by   matchOptions
}

// stateNode is a state of the store, represented by the requests that led to it.
type stateNode struct {
	tree   *stateTree
	parent *stateNode
	op     int
	depth  int
	digest Digest
	// revision and compacted are not part of the digest.
	revision, compacted kv.Revision
}

// String returns the revision or, if only values are compared, the keys and values.
func (n *stateNode) String() string {
	if !n.tree.by.valuesOnly {
		return fmt.Sprintf("revision %d", n.revision)
	}
	n.tree.moveTo(n)
	var pairs []string
	//castaway:unordered they are sorted next
	for _, c := range n.tree.store.keys {
		if c.live {
			pairs = append(pairs, c.pair.String())
		}
	}
	if len(pairs) == 0 {
		return "empty"
	}
	slices.Sort(pairs)
	return strings.Join(pairs, ", ")
}

func newStateTree(h History, by matchOptions, past bool) *stateTree {
	w := &stateTree{history: h, store: newStore(), by: by}
	w.store.journaling, w.store.digesting = true, true
	w.store.valuesOnly, w.store.keepPast = by.valuesOnly, past
	for i := range h {
		w.store.offerGrant(&h[i])
	}
	w.store.grantDeadline = math.MaxInt64
	w.path = []*stateNode{{tree: w, op: -1, revision: 1, compacted: -1}}
	w.marks = []int{0}
	return w
}

// moveTo moves the store to a node.
func (w *stateTree) moveTo(n *stateNode) {
	var down []*stateNode
	for n.depth >= len(w.path) || w.path[n.depth] != n {
		down = append(down, n)
		n = n.parent
	}
	if n.depth+1 < len(w.path) {
		w.store.Undo(w.marks[n.depth+1])
		w.path, w.marks = w.path[:n.depth+1], w.marks[:n.depth+1]
	}
	for k := len(down) - 1; k >= 0; k-- {
		mark := w.store.Mark()
		op := &w.history[down[k].op]
		if IsLeaseRequest(op.Request) {
			w.store.ApplyLease(op.Request, op.Response)
		} else {
			w.store.Apply(op.Request) //nolint:errcheck // it succeeded when the node was created
		}
		w.path, w.marks = append(w.path, down[k]), append(w.marks, mark)
	}
}

// step applies operation i at a node. It compares the response only if hasResponse is set.
func (w *stateTree) step(from *stateNode, i int, hasResponse bool) (*stateNode, bool) {
	op := &w.history[i]
	if hasResponse && !w.by.valuesOnly {
		made := kv.Revision(0)
		if Wrote(op.Response) {
			made = 1
		}
		if from.revision != op.Response.At()-made {
			return from, false
		}
	}
	w.moveTo(from)
	mark := w.store.Mark()
	if !w.apply(op, hasResponse) {
		w.store.Undo(mark)
		return from, false
	}
	next := &stateNode{tree: w, parent: from, op: i, depth: from.depth + 1, digest: w.store.digest, revision: w.store.revision, compacted: w.store.compacted}
	if w.by.valuesOnly {
		next.revision = 0
	}
	if w.store.Mark() == mark {
		return from, true // nothing changed
	}
	w.path, w.marks = append(w.path, next), append(w.marks, mark)
	return next, true
}

// apply applies an operation and reports whether the specification allows it.
func (w *stateTree) apply(op *Operation, hasResponse bool) bool {
	seen := op.Response
	if !hasResponse {
		seen = nil
	}
	before := w.store.revision
	if IsLeaseRequest(op.Request) {
		if !w.store.ApplyLease(op.Request, seen) {
			return false
		}
	} else {
		if w.store.Apply(op.Request) != nil {
			return false
		}
		if hasResponse && !w.store.out.matches(op.Request, op.Response, w.by) {
			return false
		}
	}
	return hasResponse || w.by.valuesOnly || w.store.revision == before || w.gaps[w.store.revision]
}

// model returns the tree as a linearize.Model whose inputs are indices into the history.
func (w *stateTree) model() Model[*stateNode, int, struct{}] {
	return Model[*stateNode, int, struct{}]{
		Init: w.path[0],
		Step: func(s *stateNode, i int, out *struct{}) (*stateNode, bool) { return s.tree.step(s, i, out != nil) },
		Equal: func(a, b *stateNode) bool {
			return a == b || a.digest == b.digest && a.revision == b.revision && a.compacted == b.compacted
		},
		Hash: func(s *stateNode) uint64 { return s.digest.a },
		ReadOnly: func(i int, out *struct{}) bool {
			r := w.history[i].Request
			return kv.ReadOnly(r) && !IsLeaseRequest(r) || out == nil && !MayWrite(r)
		},
		Describe: func(i int, _ *struct{}) string { return w.history[i].Describe() },
	}
}

// events returns the operations to check and their indices in the history. If narrow is set, their intervals are
// shrunk to what the revision order allows.
func (w *stateTree) events(p *replayPlan, narrow bool) ([]Event[int, struct{}], []int) {
	events := make([]Event[int, struct{}], 0, len(p.order)+len(p.unknownWrites))
	var indices []int
	last := int64(math.MinInt64)
	for k := 0; k < len(p.order); {
		to := p.slotEnd(k)
		high := last
		for ; k < to; k++ {
			op := &w.history[p.order[k]]
			e := Event[int, struct{}]{Client: op.Client, Call: op.Call, Return: op.Return, Input: int(p.order[k]), Outcome: Answered}
			if narrow {
				e.Call = max(e.Call, last)
			}
			high = max(high, op.Call)
			events, indices = append(events, e), append(indices, int(p.order[k]))
		}
		last = high
	}
	if narrow {
		first := int64(math.MaxInt64)
		for to := len(p.order); to > 0; {
			from := to - 1
			for from > 0 && p.slots[from-1] == p.slots[to-1] {
				from--
			}
			low := first
			for k := from; k < to; k++ {
				low = min(low, w.history[p.order[k]].Return)
				events[k].Return = min(events[k].Return, first)
			}
			first, to = low, from
		}
	}
	for _, i := range p.unknownWrites {
		op := &w.history[i]
		events = append(events, Event[int, struct{}]{Client: op.Client, Call: op.Call, Input: int(i), Outcome: Unknown})
		indices = append(indices, int(i))
	}
	return events, indices
}

// checkAsModel checks a plan with linearize.CheckModel. It first narrows the intervals by revision order, which
// removes most of the search.
func checkAsModel(p *replayPlan, b *budget) Verdict {
	w := newStateTree(p.history, matchOptions{}, p.readsPast)
	w.gaps = make(map[kv.Revision]bool, len(p.gaps))
	for _, r := range p.gaps {
		w.gaps[r] = true
	}
	events, indices := w.events(p, true)
	v := CheckModel(w.model(), events, Options{Steps: b.Limit - b.Steps, Poll: b.Poll})
	b.Steps += v.Steps
	v.Renumber(indices)
	return v
}

// Renumber replaces each index i in Order and Conflict by indices[i]. Use it after checking a subset of a history.
func (v *Verdict) Renumber(indices []int) {
	for _, list := range [][]int{v.Order, v.Conflict} {
		for k, i := range list {
			list[k] = indices[i]
		}
	}
}

// CheckValues judges a history and ignores revisions and versions. Use it for stores that
// don't have etcd's revisions, or to see whether a violation shows in the values alone. If
// no request spans several keys, each key is judged separately.
func CheckValues(h History, opts Options) Verdict {
	if grantsLeases(h) { // only porcupine's model lets them expire
		v := NewPorcupineValues(h).Check(opts)
		v.Why = "only values are compared, and leases can expire at any time"
		return v
	}
	v := Verdict{ValuesOnly: true}
	if err := h.validate(true); err != nil {
		v.Err, v.Reason = err, err.Error()
		return v
	}
	p := newReplayPlan(h, &v)
	m, events, indices := valuesModel(p)
	found := CheckModel(m, events, opts)
	found.Renumber(indices)
	v.Result, v.Judge, v.Rule, v.Reason = found.Result, found.Judge, found.Rule, found.Reason
	v.Steps, v.Order, v.Conflict = found.Steps, found.Order, found.Conflict
	v.Why = "only values are compared"
	if m.Partition != nil {
		v.Why += ", key by key"
	}
	return v
}

func grantsLeases(h History) bool {
	return slices.ContainsFunc(h, func(op Operation) bool {
		_, grant := op.Request.(kv.LeaseGrantRequest)
		return grant && op.Outcome != Refused
	})
}

// valuesModel returns the store without revisions as a model, the operations to judge, and
// their indices in the history.
func valuesModel(p *replayPlan) (Model[*stateNode, int, struct{}], []Event[int, struct{}], []int) {
	w := newStateTree(p.history, matchOptions{valuesOnly: true}, false)
	events, indices := w.events(p, false)
	m := w.model()
	if allSingleKey(p) {
		w.partitionByKey(&m)
	}
	return m, events, indices
}

// findValuesCore implements FindCore for a violation that CheckValues found.
func findValuesCore(h History, v Verdict, opts Options) Contradiction {
	if grantsLeases(h) {
		return Contradiction{Operations: v.Conflict}
	}
	m, events, indices := valuesModel(newReplayPlan(h, new(Verdict)))
	event := make(map[int]int, len(indices))
	for k, i := range indices {
		event[i] = k
	}
	in := func(list []int) []int {
		events := make([]int, len(list))
		for k, i := range list {
			events[k] = event[i]
		}
		return events
	}
	v.Order, v.Conflict = in(v.Order), in(v.Conflict)
	c := ModelCore(m, events, v, opts)
	for k, i := range c.Operations {
		c.Operations[k] = indices[i]
	}
	return sortedCore(c)
}

// partitionByKey partitions the model by key, with a separate tree for each key.
func (w *stateTree) partitionByKey(m *Model[*stateNode, int, struct{}]) {
	m.Partition = func(i int) string { return SingleKey(w.history[i].Request) }
	roots := map[string]*stateNode{}
	step := m.Step
	m.Step = func(s *stateNode, i int, out *struct{}) (*stateNode, bool) {
		if s == w.path[0] {
			key := SingleKey(w.history[i].Request)
			if roots[key] == nil {
				roots[key] = newStateTree(w.history, w.by, false).path[0]
			}
			s = roots[key]
		}
		return step(s, i, out)
	}
}

// allSingleKey reports whether every request is about a single key.
func allSingleKey(p *replayPlan) bool {
	for _, list := range [][]int32{p.order, p.unknownWrites} {
		for _, i := range list {
			if SingleKey(p.history[i].Request) == "" {
				return false
			}
		}
	}
	return true
}

// SingleKey returns the only key that a request is about, or "" if there is not exactly one.
func SingleKey(r kv.Request) string {
	var keys keySet
	keys.addRequest(r)
	if keys.all || len(keys.named) != 1 {
		return ""
	}
	//castaway:unordered there is only one
	for key := range keys.named {
		return key
	}
	return ""
}
