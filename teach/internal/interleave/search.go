package interleave

import (
	"errors"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Limits of a search. They count states and bytes, not seconds, so that a verdict is the same everywhere.
const (
	maxStates = 1_000_000
	// maxLevelBytes limits the estimated memory of the states of one depth. Older states are dropped.
	maxLevelBytes = 128 << 20
	// A state takes about stateBytes of memory, plus identityFactor times the length of its identity.
	stateBytes, identityFactor = 2 << 10, 4
	// maxSchedules is the largest count that JavaScript represents exactly.
	maxSchedules = 1<<53 - 1
)

// Search checks all schedules from one starting state, in portions.
type Search struct {
	start       *State
	withHistory bool
	// nodes is the graph in breadth-first order, so that every edge leads to a higher index.
	nodes []node
	edges []edge
	// queue holds the states of the last len(queue) nodes, which have not been expanded.
	queue []*State
	// level finds the nodes of the greatest depth by their identity. levelStart is the first of them.
	level      map[string]int32
	levelStart int
	levelBytes int
	identity   []byte
	// tried has a bit for each kind of move that occurs.
	tried uint
	// ran holds the names of the blanks that some step sends.
	ran map[string]bool
	// constants has the blanks' compares with a constant, as they were written, and says whether each has been false.
	constants map[string]bool
	maxStates int
	overflow  bool
}

// node is a state, without its contents.
type node struct {
	// The node's edges are edges[first:last], in the order of State.Moves.
	first, last int32
	// distance is the length of the shortest path from here that ends with a violation, or 0 if there is none.
	distance int32
	// total counts the paths from here to an end, and passing those of them without a violation.
	total, passing int64
}

type edge struct {
	to       int32
	violates bool
}

// NewSearch prepares to check a task whose blanks have been filled, given an index into t.Variants.
func NewSearch(t *Task, variant int) (*Search, error) {
	switch {
	case t.Variants[0].limit == 0:
		return nil, errors.New(`schedules could be endless: add a line such as "limit 10 requests" before any variant`)
	case len(t.Rules) == 0:
		return nil, errors.New(`there is nothing to check: add a "rule"`)
	}

	start, err := t.Start(variant)
	if err != nil {
		return nil, err
	}
	return &Search{
		start: start, withHistory: t.readsHistory(), maxStates: maxStates,
		nodes: []node{{}}, queue: []*State{start}, level: map[string]int32{}, ran: map[string]bool{},
		constants: map[string]bool{},
	}, nil
}

// Advance expands up to n states, and reports whether the search has ended.
func (s *Search) Advance(n int) (ended bool) {
	for ; n > 0 && len(s.queue) > 0; n-- {
		s.expand()
		s.overflow = len(s.nodes) > s.maxStates || s.levelBytes > maxLevelBytes
		if s.overflow || len(s.queue) == 0 {
			s.queue = nil
			s.level = nil
			s.count()
		}
	}
	return len(s.queue) == 0
}

// expand adds the successors of the first state in the queue.
func (s *Search) expand() {
	from := int32(len(s.nodes) - len(s.queue))
	state := s.queue[0]
	s.queue[0] = nil
	s.queue = s.queue[1:]

	// Only states of the same depth are merged, so the index starts afresh with each depth.
	if int(from) == s.levelStart {
		clear(s.level)
		s.levelStart = len(s.nodes)
		s.levelBytes = 0
	}

	s.nodes[from].first = int32(len(s.edges))
	for _, m := range state.Moves() {
		step := state.Apply(m)
		s.edges = append(s.edges, edge{s.find(step.After), step.violated != nil})
		s.tried |= 1 << m.Kind
		s.ran[step.Blank()] = true
		s.observeConstants(step)
	}
	s.nodes[from].last = int32(len(s.edges))
}

func (s *Search) observeConstants(step *Step) {
	txn, isTxn := step.Request.(kv.TxnRequest)
	if !isTxn || step.Blank() == "" {
		return
	}

	for i, pattern := range step.statement().compares {
		if pattern.hasConstant() && !s.constants[pattern.source] {
			s.constants[pattern.source] = step.Failed() && !allHold(step.Before.Store().Clone(), txn.Compare[i])
		}
	}
}

// UntestedCompare returns the text of a compare that has a constant and was true throughout all searches, or "". A task
// tries only a few values, so for an untried value that compare might still make the transaction fail.
func UntestedCompare(searches []*Search) string {
	wasFalse := map[string]bool{}
	for _, s := range searches {
		for source, was := range s.constants {
			wasFalse[source] = wasFalse[source] || was
		}
	}

	for _, source := range slices.Sorted(maps.Keys(wasFalse)) {
		if !wasFalse[source] {
			return source
		}
	}
	return ""
}

// add adds two counts. Every path extends to a schedule, so no partial count exceeds the total.
func (s *Search) add(a, b int64) int64 {
	s.overflow = s.overflow || a+b > maxSchedules
	return min(a+b, maxSchedules)
}

// find returns the node of a state of the greatest depth, and adds it if it is new.
func (s *Search) find(state *State) int32 {
	s.identity = state.appendIdentity(s.identity[:0], s.withHistory)
	i, found := s.level[string(s.identity)]
	if !found {
		i = int32(len(s.nodes))
		s.level[string(s.identity)] = i
		s.nodes = append(s.nodes, node{})
		s.queue = append(s.queue, state)
		s.levelBytes += stateBytes + identityFactor*len(s.identity)
	}
	return i
}

// count computes distance, total and passing, from the ends backwards.
func (s *Search) count() {
	for i := len(s.nodes) - 1; i >= 0; i-- {
		n := &s.nodes[i]
		// A node without edges ends exactly one schedule.
		if n.first == n.last {
			n.total, n.passing = 1, 1
		}
		for _, e := range s.edges[n.first:n.last] {
			n.total = s.add(n.total, s.nodes[e.to].total)
			if !e.violates {
				n.passing = s.add(n.passing, s.nodes[e.to].passing)
			}
			if d := s.distanceVia(e); d > 0 && (n.distance == 0 || d < n.distance) {
				n.distance = d
			}
		}
	}
}

// distanceVia is like node.distance, for the paths that begin with e.
func (s *Search) distanceVia(e edge) int32 {
	switch rest := s.nodes[e.to].distance; {
	case e.violates:
		return 1
	case rest == 0:
		return 0
	default:
		return rest + 1
	}
}

// Complete reports whether the search has covered all schedules. Otherwise, the lack of a counterexample is no pass.
func (s *Search) Complete() bool { return len(s.queue) == 0 && !s.overflow }

// States returns the number of states found so far.
func (s *Search) States() int { return len(s.nodes) }

// Schedules returns the number of all schedules, and of those with a violation. The search must be complete.
func (s *Search) Schedules() (total, failing int64) {
	return s.nodes[0].total, s.nodes[0].total - s.nodes[0].passing
}

// Tried reports whether some schedule has a move of this kind.
func (s *Search) Tried(kind MoveKind) bool { return s.tried&(1<<kind) != 0 }

// Ran reports whether some schedule sends the transaction of a blank.
func (s *Search) Ran(blank string) bool { return s.ran[blank] }

// Counterexample returns a shortest way to a violation after some steps from the start, or nil if the search has found
// none. The search must have ended.
func (s *Search) Counterexample(after []*Step) (steps []*Step) {
	n := s.nodes[0]
	state := s.start
	for _, step := range after {
		if n.distance == 0 {
			return nil
		}
		i := slices.Index(state.Moves(), step.Move)
		n = s.nodes[s.edges[int(n.first)+i].to]
		state = step.After
	}

	for distance := n.distance; distance > 0; distance-- {
		edges := s.edges[n.first:n.last]
		i := slices.IndexFunc(edges, func(e edge) bool { return s.distanceVia(e) == distance })
		step := state.Apply(state.Moves()[i])
		steps = append(steps, step)
		n = s.nodes[edges[i].to]
		state = step.After
	}
	return steps
}

// Start returns the state at which all schedules begin.
func (s *Search) Start() *State { return s.start }
