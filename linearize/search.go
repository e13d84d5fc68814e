package linearize

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
)

// searchNodeBytes is the approximate size of a searchNode with a small state, including its entry in search.visited.
const searchNodeBytes = 256

// maxExemptBytesPerOp limits the memory of the longest order that doesn't count toward budget.MaxSearchBytes, as an
// average over its operations. That is enough for the states of the built-in models, which share most of their memory,
// but it still stops a search whose nodes keep growing, as with thousands of timed-out operations.
const maxExemptBytesPerOp = 2 << 10

// opsPerTable is the number of consecutive operations whose nodes share a table in search.visited.
const opsPerTable = 256

// search looks for a linearization of a segment. See "Depth-first search" in the package documentation.
type search[S, I, O any] struct {
	*modelChecker[S, I, O]
	segment[S]
	// An operation is its position in segment.ops here. Those that are tied to a predecessor in the segment are listed
	// in successors under that predecessor, and all others in untied.
	untied     []int32
	successors map[int32][]int32
	// visited holds all nodes by their hash, so that none is explored twice. Each stretch of opsPerTable operations
	// has its own table, because small tables are faster.
	visited []map[uint64]*searchNode[S]
	// deepest is the complete linearization if one was found, and otherwise the longest partial one.
	deepest *searchNode[S]
	// bytes is the estimated size of all nodes.
	bytes int64
	// scratch holds the candidates of a node until it turns out to be new.
	scratch []int32
}

// searchNode is a partial linearization and the state that it leads to.
type searchNode[S any] struct {
	state  S
	order  *orderList
	parent *searchNode[S]
	// candidates holds the operations that may come next, in call order. An untied operation joins them when no earlier
	// return keeps it out, and called counts those that have. A tied one joins them once its predecessor is linearized,
	// so that a long chain of ties takes only one place. It must wait if it was called after firstReturn.
	candidates []int32
	called     int
	// firstReturn is the earliest return among the candidates.
	firstReturn int64
	// tried counts the candidates that need not be tried any more.
	tried int
	// pathBytes is the estimated size of this node and its ancestors.
	pathBytes int64
	// sameHash is the previous node with the same hash, or nil.
	sameHash *searchNode[S]
}

func (mc *modelChecker[S, I, O]) newSearch(seg segment[S]) *search[S, I, O] {
	s := &search[S, I, O]{modelChecker: mc, segment: seg}
	for range len(seg.ops)/opsPerTable + 1 {
		s.visited = append(s.visited, map[uint64]*searchNode[S]{})
	}
	s.separateTies()

	root := &searchNode[S]{state: seg.start, order: seg.before}
	root.candidates, root.called, root.firstReturn = s.addCandidates(nil, 0)
	s.deepest = root
	return s
}

// separateTies fills s.untied and s.successors.
func (s *search[S, I, O]) separateTies() {
	positions := map[int]int32{}
	if s.predecessors != nil {
		s.successors = map[int32][]int32{}
		for k, i := range s.ops {
			positions[i] = int32(k)
		}
	}

	s.untied = make([]int32, 0, len(s.ops))
	for k, i := range s.ops {
		before, isTied := s.predecessors[i]
		if position, inSegment := positions[before]; isTied && inSegment {
			s.successors[position] = append(s.successors[position], int32(k))
		} else {
			s.untied = append(s.untied, int32(k))
		}
	}
}

// event returns the operation at position k of the segment.
func (s *search[S, I, O]) event(k int32) *Event[I, O] { return &s.history[s.ops[k]] }

// orderedOps returns the number of the segment's operations that are linearized in order.
func (s *search[S, I, O]) orderedOps(order *orderList) int {
	return int(order.length() - s.before.length())
}

// progress returns the position in the segment up to which the search has found an order, give or take concurrency.
func (s *search[S, I, O]) progress() int {
	return s.orderedOps(s.deepest.order) + len(s.deepest.candidates)
}

// isOutOfMemory reports whether the nodes have outgrown the memory limit. Those on the path to s.deepest are exempt, so
// that a history that needs no backtracking gets a verdict however long it is.
func (s *search[S, I, O]) isOutOfMemory() bool {
	exempt := min(s.deepest.pathBytes, maxExemptBytesPerOp*int64(s.orderedOps(s.deepest.order)))
	return s.bytes-exempt > budget.MaxSearchBytes
}

// run searches for up to maxSteps. The result is Undecided if those, the check's budget or the memory run out.
func (s *search[S, I, O]) run(maxSteps int64) Result {
	stepLimit := s.budget.Steps + maxSteps
	hasResponse := func(k int32) bool { return s.event(k).Outcome == Completed }

	for node := s.deepest; node != nil; {
		switch {
		case node.tried == 0 && !slices.ContainsFunc(node.candidates, hasResponse):
			// Only operations with an unknown outcome are left, and they need not take effect.
			s.deepest = node // a dead end may have been deeper, with more operations of unknown outcome
			return Linearizable
		case node.tried == len(node.candidates):
			node = node.parent
		case s.event(node.candidates[node.tried]).Call > node.firstReturn:
			node.tried++
		case s.budget.Steps >= stepLimit, s.isOutOfMemory(), !s.budget.SpendOn(s.size(node.state)):
			return Undecided
		default:
			// Descend to the new node, or stay here to try the next candidate.
			node = cmp.Or(s.tryNext(node), node)
		}
	}
	return Violation
}

// tryNext extends parent by its next candidate. It returns nil if that is impossible or leads to a visited node.
func (s *search[S, I, O]) tryNext(parent *searchNode[S]) *searchNode[S] {
	k := parent.tried
	parent.tried++

	op := s.event(parent.candidates[k])
	state, ok := s.step(parent.state, s.ops[parent.candidates[k]])
	switch {
	case !ok, s.feasible != nil && !s.feasible(state):
		return nil
	case op.Outcome == Unknown && s.equal(state, parent.state):
		return nil // it may just as well take effect later, or never
	case s.isReadOnly(op):
		parent.tried = len(parent.candidates) // delaying a valid read can't help
	}
	return s.visit(parent, k, state)
}

// visit returns the node in which parent.candidates[k] has led to state, or nil if an equal node exists.
func (s *search[S, I, O]) visit(parent *searchNode[S], k int, state S) *searchNode[S] {
	chosen := parent.candidates[k]
	others := slices.Delete(append(s.scratch[:0], parent.candidates...), k, k+1)
	candidates, called, firstReturn := s.addCandidates(append(others, s.successors[chosen]...), parent.called)
	s.scratch = candidates

	// The candidates determine which operations are linearized, so with the state they identify the node.
	hash := s.hash(state)
	for _, i := range candidates {
		hash += mix.Bits(^uint64(i)) // complemented, because Bits(0) is 0
	}

	// Many small tables keep the nodes near the current position in the CPU cache.
	table := s.visited[s.orderedOps(parent.order)/opsPerTable] // equal nodes have orders of equal length
	first := table[hash]
	for old := first; old != nil; old = old.sameHash {
		if slices.Equal(old.candidates, candidates) && s.equal(old.state, state) {
			return nil
		}
	}

	// Each candidate is an int32 of 4 bytes.
	bytes := int64(searchNodeBytes + s.size(state) + 4*len(candidates))
	node := &searchNode[S]{
		state: state, order: parent.order.extend(s.ops[chosen]), parent: parent, pathBytes: parent.pathBytes + bytes,
		candidates: slices.Clone(candidates), called: called, firstReturn: firstReturn, sameHash: first,
	}
	table[hash] = node
	s.bytes += bytes
	if node.order.length() > s.deepest.order.length() {
		s.deepest = node
	}
	return node
}

// addCandidates adds the operations from s.untied[next] on that were called before any candidate returned. It also
// returns the position in s.untied of the first that was not, and the earliest return among all candidates.
func (s *search[S, I, O]) addCandidates(candidates []int32, next int) (_ []int32, called int, firstReturn int64) {
	firstReturn = math.MaxInt64
	for _, k := range candidates {
		firstReturn = min(firstReturn, s.returnTime(s.ops[k]))
	}

	for ; next < len(s.untied) && s.event(s.untied[next]).Call <= firstReturn; next++ {
		candidates = append(candidates, s.untied[next])
		firstReturn = min(firstReturn, s.returnTime(s.ops[s.untied[next]]))
	}
	if len(s.successors) > 0 {
		slices.Sort(candidates)
	}
	return candidates, next, firstReturn
}

// reportViolation stores in v that the search has failed. It blames the first operation to return among those that
// are missing from the longest partial linearization.
func (s *search[S, I, O]) reportViolation(v *Verdict) {
	stuck := s.ops[slices.MinFunc(s.deepest.candidates, func(a, b int32) int {
		return cmp.Compare(s.returnTime(s.ops[a]), s.returnTime(s.ops[b]))
	})]

	v.Order = s.deepest.order.order()
	s.blame(v, []int{stuck},
		fmt.Sprintf(" fits nowhere: the longest order has %d of %d operations", len(v.Order), s.partitionSize))
	if len(v.Order) > 0 {
		v.Reason += " and ends in the state " + formatState(s.deepest.state)
	}
}
