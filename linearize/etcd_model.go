package linearize

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// world adapts the specification to linearize.Model. A search keeps many states, but a spec.Store holds only one. So
// a state is a node in a tree of requests, and the store moves between nodes by undoing and applying requests.
type world struct {
	history History
	store   *store
	// path leads from the root to the store's current node. marks holds the journal mark before each node on it.
	path  []*node
	marks []int
	// gaps are the revisions that an operation with an unknown outcome may have created. It is unused if only values
	// are compared.
	gaps map[kv.Revision]bool
	by   comparison
}

// node is a state of the store, represented by the requests that led to it.
type node struct {
	world  *world
	parent *node
	op     int
	depth  int
	digest digest
	// revision and compacted are not part of the digest.
	revision, compacted kv.Revision
}

// String returns the revision or, if only values are compared, the keys and values.
func (n *node) String() string {
	if !n.world.by.valuesOnly {
		return fmt.Sprintf("revision %d", n.revision)
	}
	n.world.goTo(n)
	var pairs []string
	//castaway:unordered they are sorted next
	for _, c := range n.world.store.keys {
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

func newWorld(h History, by comparison, past bool) *world {
	w := &world{history: h, store: newStore(), by: by}
	w.store.journaling, w.store.digesting = true, true
	w.store.valuesOnly, w.store.keepPast = by.valuesOnly, past
	for i := range h {
		w.store.offerGrant(&h[i])
	}
	w.store.until = math.MaxInt64
	w.path = []*node{{world: w, op: -1, revision: 1, compacted: -1}}
	w.marks = []int{0}
	return w
}

// goTo moves the store to a node.
func (w *world) goTo(n *node) {
	var down []*node
	for n.depth >= len(w.path) || w.path[n.depth] != n {
		down = append(down, n)
		n = n.parent
	}
	if n.depth+1 < len(w.path) {
		w.store.undo(w.marks[n.depth+1])
		w.path, w.marks = w.path[:n.depth+1], w.marks[:n.depth+1]
	}
	for k := len(down) - 1; k >= 0; k-- {
		mark := w.store.mark()
		op := &w.history[down[k].op]
		if isLeaseRequest(op.Request) {
			w.store.leaseStep(op.Request, op.Response)
		} else {
			w.store.apply(op.Request) //nolint:errcheck // it succeeded when the node was created
		}
		w.path, w.marks = append(w.path, down[k]), append(w.marks, mark)
	}
}

// step applies operation i at a node. It compares the response only if hasResponse is set.
func (w *world) step(from *node, i int, known bool) (*node, bool) {
	op := &w.history[i]
	if known && !w.by.valuesOnly {
		made := kv.Revision(0)
		if Wrote(op.Response) {
			made = 1
		}
		if from.revision != op.Response.At()-made {
			return from, false
		}
	}
	w.goTo(from)
	mark := w.store.mark()
	if !w.run(op, known) {
		w.store.undo(mark)
		return from, false
	}
	next := &node{world: w, parent: from, op: i, depth: from.depth + 1, digest: w.store.digest, revision: w.store.revision, compacted: w.store.compacted}
	if w.by.valuesOnly {
		next.revision = 0
	}
	if w.store.mark() == mark {
		return from, true // nothing changed
	}
	w.path, w.marks = append(w.path, next), append(w.marks, mark)
	return next, true
}

// run applies an operation and reports whether the specification allows it.
func (w *world) run(op *Operation, known bool) bool {
	seen := op.Response
	if !known {
		seen = nil
	}
	before := w.store.revision
	if isLeaseRequest(op.Request) {
		if !w.store.leaseStep(op.Request, seen) {
			return false
		}
	} else {
		if w.store.apply(op.Request) != nil {
			return false
		}
		if known && !w.store.out.matches(op.Request, op.Response, w.by) {
			return false
		}
	}
	return known || w.by.valuesOnly || w.store.revision == before || w.gaps[w.store.revision]
}

// model returns the tree as a linearize.Model whose inputs are indices into the history.
func (w *world) model() Model[*node, int, struct{}] {
	return Model[*node, int, struct{}]{
		Init: w.path[0],
		Step: func(s *node, i int, out *struct{}) (*node, bool) { return s.world.step(s, i, out != nil) },
		Equal: func(a, b *node) bool {
			return a == b || a.digest == b.digest && a.revision == b.revision && a.compacted == b.compacted
		},
		Hash: func(s *node) uint64 { return s.digest.a },
		ReadOnly: func(i int, out *struct{}) bool {
			r := w.history[i].Request
			return kv.ReadOnly(r) && !isLeaseRequest(r) || out == nil && !mayWrite(r)
		},
		Describe: func(i int, _ *struct{}) string { return w.history[i].words() },
	}
}

// events returns the operations to check and their indices in the history. If narrow is set, their intervals are
// shrunk to what the revision order allows.
func (w *world) events(p *plan, tight bool) ([]Event[int, struct{}], []int) {
	events := make([]Event[int, struct{}], 0, len(p.order)+len(p.writers))
	var indices []int
	last := int64(math.MinInt64)
	for k := 0; k < len(p.order); {
		to := p.end(k)
		high := last
		for ; k < to; k++ {
			op := &w.history[p.order[k]]
			e := Event[int, struct{}]{Client: op.Client, Call: op.Call, Return: op.Return, Input: int(p.order[k]), Outcome: Answered}
			if tight {
				e.Call = max(e.Call, last)
			}
			high = max(high, op.Call)
			events, indices = append(events, e), append(indices, int(p.order[k]))
		}
		last = high
	}
	if tight {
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
	for _, i := range p.writers {
		op := &w.history[i]
		events = append(events, Event[int, struct{}]{Client: op.Client, Call: op.Call, Input: int(i), Outcome: Unknown})
		indices = append(indices, int(i))
	}
	return events, indices
}

// byPorcupine checks a plan with linearize.CheckModel. It first narrows the intervals by revision order, which
// removes most of the search.
func byPorcupine(p *plan, b *budget) Verdict {
	w := newWorld(p.history, comparison{}, p.past)
	w.gaps = make(map[kv.Revision]bool, len(p.gaps))
	for _, r := range p.gaps {
		w.gaps[r] = true
	}
	events, indices := w.events(p, true)
	v := CheckModel(w.model(), events, Options{Steps: b.limit - b.steps, Poll: b.poll})
	b.steps += v.Steps
	v.translate(indices)
	return v
}

// translate replaces each index i in Order and Conflict by indices[i]. Use it after checking a subset of a history.
func (v *Verdict) translate(indices []int) {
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
	v := Verdict{valuesOnly: true}
	if err := h.validate(true); err != nil {
		v.Err, v.Reason = err, err.Error()
		return v
	}
	p := makePlan(h, &v)
	m, events, indices := valuesModel(p)
	found := CheckModel(m, events, opts)
	found.translate(indices)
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
func valuesModel(p *plan) (Model[*node, int, struct{}], []Event[int, struct{}], []int) {
	w := newWorld(p.history, comparison{valuesOnly: true}, false)
	events, indices := w.events(p, false)
	m := w.model()
	if singleKeys(p) {
		w.split(&m)
	}
	return m, events, indices
}

// valuesCore implements FindCore for a violation that CheckValues found.
func valuesCore(h History, v Verdict, opts Options) Contradiction {
	if grantsLeases(h) {
		return Contradiction{Operations: v.Conflict}
	}
	m, events, indices := valuesModel(makePlan(h, new(Verdict)))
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
	return sorted(c)
}

// split partitions the model by key, with a separate tree for each key.
func (w *world) split(m *Model[*node, int, struct{}]) {
	m.Partition = func(i int) string { return theKey(w.history[i].Request) }
	roots := map[string]*node{}
	step := m.Step
	m.Step = func(s *node, i int, out *struct{}) (*node, bool) {
		if s == w.path[0] {
			key := theKey(w.history[i].Request)
			if roots[key] == nil {
				roots[key] = newWorld(w.history, w.by, false).path[0]
			}
			s = roots[key]
		}
		return step(s, i, out)
	}
}

// singleKeys reports whether every request is about a single key.
func singleKeys(p *plan) bool {
	for _, list := range [][]int32{p.order, p.writers} {
		for _, i := range list {
			if theKey(p.history[i].Request) == "" {
				return false
			}
		}
	}
	return true
}

// theKey returns the only key that a request is about, or "" if there is not exactly one.
func theKey(r kv.Request) string {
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
