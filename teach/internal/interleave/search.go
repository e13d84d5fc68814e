package interleave

import (
	"errors"
	"slices"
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

// Search checks all schedules of a task, in portions.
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
	// violated has a bit for each rule that some step violates, even after an earlier violation.
	violated uint32
	// shortest holds, for each rule, the first edge at which a schedule begins to fail by violating it, or -1.
	shortest []int32
	// ended counts the schedules that have been followed to their end.
	ended     int64
	maxStates int
	overflow  bool
}

// node is a state, without its contents.
type node struct {
	// The node's edges are edges[first:last], in the order of State.Moves.
	first, last int32
	// via is the last edge of the first path that gets here without a violation, or -1.
	via int32
	// reached counts the paths that lead here. total counts those from here to an end, and passing those of them
	// without a violation.
	reached, total, passing int64
}

type edge struct {
	from, to int32
	violates bool
}

// NewSearch prepares to check a task whose blanks have been filled.
func NewSearch(t *Task) (*Search, error) {
	switch {
	case t.Limit == 0:
		return nil, errors.New(`schedules could be endless: add a line such as "limit 10 requests"`)
	case t.hasStatement(Statement.isWatch):
		return nil, errors.New("a watch never finishes, so only a lesson can have one: read the key instead")
	case len(t.Rules) == 0:
		return nil, errors.New(`there is nothing to check: add a "rule"`)
	}

	start, err := t.Start()
	if err != nil {
		return nil, err
	}
	return &Search{
		start: start, withHistory: t.readsHistory(), maxStates: maxStates,
		nodes: []node{{via: -1, reached: 1}}, queue: []*State{start}, level: map[string]int32{},
		// The extra element is for the built-in rule that every client finishes.
		shortest: slices.Repeat([]int32{-1}, len(t.Rules)+1),
	}, nil
}

// Advance expands up to n states, and reports whether the search has ended.
func (s *Search) Advance(n int) (ended bool) {
	for ; n > 0 && len(s.queue) > 0; n-- {
		s.expand()
		s.overflow = s.overflow || len(s.nodes) > s.maxStates || s.levelBytes > maxLevelBytes
		if s.overflow {
			s.queue, s.level = nil, nil
		} else if len(s.queue) == 0 {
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

	reached := s.nodes[from].reached
	clean := from == 0 || s.nodes[from].via >= 0 // some path gets here without a violation
	moves := state.Moves()
	s.nodes[from].first = int32(len(s.edges))
	s.nodes[from].last = int32(len(s.edges) + len(moves))
	if len(moves) == 0 {
		s.ended = s.add(s.ended, reached)
	}

	for _, m := range moves {
		step := state.apply(m)
		e := int32(len(s.edges))
		to := s.find(step.After)
		s.edges = append(s.edges, edge{from, to, step.Violations != nil})
		next := &s.nodes[to]
		next.reached = s.add(next.reached, reached)
		if clean && step.Violations == nil && next.via < 0 {
			next.via = e
		}

		for _, v := range step.Violations {
			s.violated |= 1 << v.Rule
			if clean && s.shortest[v.Rule] < 0 {
				s.shortest[v.Rule] = e
			}
		}
	}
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
		s.nodes = append(s.nodes, node{via: -1})
		s.queue = append(s.queue, state)
		s.levelBytes += stateBytes + identityFactor*len(s.identity)
	}
	return i
}

// count computes total and passing, from the ends backwards.
func (s *Search) count() {
	for i := len(s.nodes) - 1; i >= 0; i-- {
		n := &s.nodes[i]
		// A node without edges ends exactly one schedule.
		if n.first == n.last {
			n.total, n.passing = 1, 1
		}
		for _, e := range s.edges[n.first:n.last] {
			n.total += s.nodes[e.to].total
			if !e.violates {
				n.passing += s.nodes[e.to].passing
			}
		}
	}
}

// Verdict is the result of a search, or what it has found for one rule.
type Verdict uint8

// The verdicts.
const (
	// Undecided: no violation was found, but the search has not ended or hit a limit.
	Undecided Verdict = iota
	Passed
	Failed
)

// Complete reports whether the search has covered all schedules. Only then are they counted and numbered.
func (s *Search) Complete() bool { return len(s.queue) == 0 && !s.overflow }

// Verdict returns the result so far.
func (s *Search) Verdict() Verdict {
	switch {
	case s.violated != 0:
		return Failed
	case s.Complete():
		return Passed
	default:
		return Undecided
	}
}

// RuleVerdict returns the result for one rule; see [Violation]. A rule is undecided if it is violated only in schedules
// that had already failed. It is also undecided if it may hold vacuously: if every schedule fails for other reasons,
// or if some client does not finish.
func (s *Search) RuleVerdict(rule int) Verdict {
	// The bit after the task's own rules is set if some client does not finish.
	ruleOrUnfinished := uint32(1<<rule | 1<<len(s.start.Task.Rules))
	switch {
	case s.shortest[rule] >= 0:
		return Failed
	case s.Complete() && s.violated&ruleOrUnfinished == 0 && s.nodes[0].passing > 0:
		return Passed
	default:
		return Undecided
	}
}

// States returns the number of states found so far.
func (s *Search) States() int { return len(s.nodes) }

// Schedules returns the number of schedules that have been followed to their end.
func (s *Search) Schedules() int64 { return s.ended }

// Path identifies a schedule, or its beginning, by the position of each move in [State.Moves].
type Path []int

// Counterexample returns a shortest path whose last step is the first to violate a rule, or nil if none was found.
func (s *Search) Counterexample() Path {
	// shortest has an edge for each rule, or -1. Edges are numbered breadth first, so the lowest is the nearest.
	found := slices.DeleteFunc(slices.Clone(s.shortest), func(e int32) bool { return e < 0 })
	if len(found) == 0 {
		return nil
	}
	return s.pathTo(slices.Min(found))
}

// RuleCounterexample is like Counterexample, for one rule.
func (s *Search) RuleCounterexample(rule int) Path { return s.pathTo(s.shortest[rule]) }

// pathTo returns the first path without a violation that leads to an edge, followed by that edge.
func (s *Search) pathTo(e int32) (path Path) {
	for e >= 0 {
		from := s.nodes[s.edges[e].from]
		path = append(path, int(e-from.first))
		e = from.via
	}
	slices.Reverse(path)
	return path
}

// Schedule returns the schedule with the given number, which counts from 0 in the order of the paths, and how many of
// those before it fail. The search must be complete. With the number of schedules, it returns nil and all failures.
func (s *Search) Schedule(number int64) (path Path, failingBefore int64) {
	n, clean := s.nodes[0], true
	if number >= n.total {
		return nil, n.total - n.passing
	}

	// At each node, skip the edges whose schedules all come before the one that is wanted.
	for n.first < n.last {
		for i, e := range s.edges[n.first:n.last] {
			next := s.nodes[e.to]
			if number < next.total {
				path = append(path, i)
				n = next
				clean = clean && !e.violates
				break
			}
			number -= next.total
			// The skipped schedules all fail if the path to them has a violation. Otherwise next.passing of them pass.
			failingBefore += next.total
			if clean && !e.violates {
				failingBefore -= next.passing
			}
		}
	}
	return path, failingBefore
}

// Failing returns how many of the schedules with the numbers [from, to) fail. The search must be complete.
func (s *Search) Failing(from, to int64) int64 {
	_, before := s.Schedule(from)
	_, through := s.Schedule(to)
	return through - before
}

// FirstFailing returns the number of the first schedule in [from, to) that fails, or from if all of them pass.
func (s *Search) FirstFailing(from, to int64) int64 {
	if s.Failing(from, to) == 0 {
		return from
	}

	// Bisect: [from, to) always contains the first failure.
	for to-from > 1 {
		if middle := from + (to-from)/2; s.Failing(from, middle) > 0 {
			to = middle
		} else {
			from = middle
		}
	}
	return from
}

// Number returns the number of the first schedule that begins with a valid path. The search must be complete.
func (s *Search) Number(path Path) (number int64) {
	n := s.nodes[0]
	for _, i := range path {
		edges := s.edges[n.first:n.last]
		for _, e := range edges[:i] {
			number += s.nodes[e.to].total
		}
		n = s.nodes[edges[i].to]
	}
	return number
}

// Replay returns the steps of a path from s, up to its first violation. The error is ErrImpossibleMove.
func (s *State) Replay(path Path) (steps []*Step, err error) {
	for _, i := range path {
		moves := s.Moves()
		if i < 0 || i >= len(moves) {
			return nil, ErrImpossibleMove
		}
		step := s.apply(moves[i])
		steps = append(steps, step)
		s = step.After
		if step.Violations != nil {
			break
		}
	}
	return steps, nil
}

// Start returns the state at which all schedules begin.
func (s *Search) Start() *State { return s.start }
