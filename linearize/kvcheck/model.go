package kvcheck

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// stateTree adapts the reference store to linearize.Model. A search keeps many states, but a spec.Store holds only
// one. So a state is a node in a tree of requests, and the store moves between nodes by undoing and applying requests.
type stateTree struct {
	history linearize.History
	store   *spec.Store
	// path lists the states from the empty store to the store's current state, one per applied request.
	path []*stateNode
	// marks[k] is the position in the store's undo journal to roll back to in order to undo path[k].
	marks []int
	// gaps is the set of revisions that no acknowledged write created, and that a timed-out write may therefore
	// claim. It is unused if revisions are ignored.
	gaps       map[kv.Revision]bool
	valuesOnly bool
}

// stateNode is a state of the store, represented by the requests that led to it.
type stateNode struct {
	tree   *stateTree
	parent *stateNode
	op     int
	depth  int
	digest spec.Digest
	// revision and compacted are the store's current and compaction revisions, which digest does not cover.
	revision, compacted kv.Revision
}

// String returns the revision or, if only values are compared, the keys and values.
func (n *stateNode) String() string {
	if !n.tree.valuesOnly {
		return fmt.Sprintf("revision %d", n.revision)
	}
	n.tree.moveTo(n)
	var pairs []string
	for pair := range n.tree.store.Pairs() {
		pairs = append(pairs, pair.String())
	}
	if len(pairs) == 0 {
		return "empty"
	}
	slices.Sort(pairs)
	return strings.Join(pairs, ", ")
}

// newStateTree returns a tree of the store states that h's operations can reach. At first it has only the empty store.
func newStateTree(h linearize.History, opts spec.Options) *stateTree {
	opts.Journal, opts.Digest = true, true
	tree := &stateTree{history: h, store: spec.New(opts), valuesOnly: opts.ValuesOnly}
	tree.path = []*stateNode{{tree: tree, op: -1, revision: 1, compacted: -1}}
	tree.marks = []int{0}
	return tree
}

// moveTo puts the store into state n, by undoing requests up to the common ancestor and applying those down to n.
func (tree *stateTree) moveTo(n *stateNode) {
	var down []*stateNode
	for n.depth >= len(tree.path) || tree.path[n.depth] != n {
		down = append(down, n)
		n = n.parent
	}
	if n.depth+1 < len(tree.path) {
		tree.store.Undo(tree.marks[n.depth+1])
		tree.path, tree.marks = tree.path[:n.depth+1], tree.marks[:n.depth+1]
	}
	for k := len(down) - 1; k >= 0; k-- {
		mark := tree.store.Mark()
		op := &tree.history[down[k].op]
		if spec.IsLeaseRequest(op.Request) {
			tree.store.ApplyLease(op.Request, op.Response)
		} else {
			tree.store.Apply(op.Request) //nolint:errcheck // it succeeded when the node was created
		}
		tree.path, tree.marks = append(tree.path, down[k]), append(tree.marks, mark)
	}
}

// step applies operation i of the history to the state parent. It returns the new state, and whether etcd's semantics
// allow the operation. The response is compared only if hasResponse is set.
func (tree *stateTree) step(parent *stateNode, i int, hasResponse bool) (*stateNode, bool) {
	op := &tree.history[i]
	if hasResponse && !tree.valuesOnly {
		made := kv.Revision(0)
		if kv.Wrote(op.Response) {
			made = 1
		}
		if parent.revision != op.Response.At()-made {
			return parent, false
		}
	}
	tree.moveTo(parent)
	mark := tree.store.Mark()
	if !tree.apply(op, hasResponse) {
		tree.store.Undo(mark)
		return parent, false
	}
	next := &stateNode{
		tree:      tree,
		parent:    parent,
		op:        i,
		depth:     parent.depth + 1,
		digest:    tree.store.Digest(),
		revision:  tree.store.Revision(),
		compacted: tree.store.Compacted(),
	}
	if tree.valuesOnly {
		next.revision = 0
	}
	if tree.store.Mark() == mark {
		return parent, true // nothing changed
	}
	tree.path, tree.marks = append(tree.path, next), append(tree.marks, mark)
	return next, true
}

// apply executes op on the reference store, and reports whether etcd's semantics allow it. The response is compared
// only if hasResponse is set.
func (tree *stateTree) apply(op *linearize.Operation, hasResponse bool) bool {
	seen := op.Response
	if !hasResponse {
		seen = nil
	}
	before := tree.store.Revision()
	if !tree.store.Step(op.Request, seen) {
		return false
	}
	return hasResponse || tree.valuesOnly || tree.store.Revision() == before || tree.gaps[tree.store.Revision()]
}

// model returns a linearize.Model of etcd's store, whose states are nodes of tree and whose inputs are history
// indices.
func (tree *stateTree) model() linearize.Model[*stateNode, int, struct{}] {
	return linearize.Model[*stateNode, int, struct{}]{
		Init: tree.path[0],
		Step: func(s *stateNode, i int, out *struct{}) (*stateNode, bool) { return s.tree.step(s, i, out != nil) },
		Equal: func(a, b *stateNode) bool {
			return a == b || a.digest == b.digest && a.revision == b.revision && a.compacted == b.compacted
		},
		Hash: func(s *stateNode) uint64 { return s.digest.Hash() },
		ReadOnly: func(i int, out *struct{}) bool {
			r := tree.history[i].Request
			return kv.ReadOnly(r) && !spec.IsLeaseRequest(r) || out == nil && !spec.MayWrite(r)
		},
		Describe: func(i int, _ *struct{}) string { return tree.history[i].Describe() },
	}
}

// events returns p's operations as input for linearize.CheckModel, and their indices in the history. If narrow is
// set, each interval from call to return is shrunk to what the order of revisions allows.
func (tree *stateTree) events(p *replayPlan, narrow bool) ([]linearize.Event[int, struct{}], []int) {
	events := make([]linearize.Event[int, struct{}], 0, len(p.order)+len(p.unknownWrites))
	var indices []int
	last := int64(math.MinInt64)
	for k := 0; k < len(p.order); {
		to := p.slotEnd(k)
		high := last
		for ; k < to; k++ {
			op := &tree.history[p.order[k]]
			e := linearize.Event[int, struct{}]{
				Client:  op.Client,
				Call:    op.Call,
				Return:  op.Return,
				Input:   int(p.order[k]),
				Outcome: linearize.Completed,
			}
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
				low = min(low, tree.history[p.order[k]].Return)
				events[k].Return = min(events[k].Return, first)
			}
			first, to = low, from
		}
	}
	for _, i := range p.unknownWrites {
		op := &tree.history[i]
		events = append(events, linearize.Event[int, struct{}]{
			Client: op.Client, Call: op.Call, Input: int(i), Outcome: linearize.Unknown,
		})
		indices = append(indices, int(i))
	}
	return events, indices
}

// checkAsModel checks p's history with the generic linearize.CheckModel, and charges the steps to b. It first narrows
// each operation's time interval to what the order of revisions allows, which removes most of the search.
func checkAsModel(p *replayPlan, b *budget.Budget) linearize.Verdict {
	tree := newStateTree(p.history, spec.Options{KeepPast: p.readsPast})
	tree.gaps = make(map[kv.Revision]bool, len(p.gaps))
	for _, r := range p.gaps {
		tree.gaps[r] = true
	}
	events, indices := tree.events(p, true)
	v := linearize.CheckModel(tree.model(), events, linearize.Options{Steps: b.Limit - b.Steps, Poll: b.Poll})
	b.Steps += v.Steps
	v.Renumber(indices)
	return v
}
