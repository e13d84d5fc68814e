package linearize

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/castaway-kv/castaway/linearize/internal/budget"
)

// searchNodeBytes is the approximate size of a searchNode, including its entry in the cache of visited states.
const searchNodeBytes = 256

// modelSearch is a depth-first search, by porcupine or quickSearch, for a linearization of the unchecked suffix of a
// partition. Porcupine runs it in one goroutine while the caller waits, so the fields need no lock.
//
// The search skips orders of operations that are equivalent to one that it does try; "Depth-first search" in the
// package documentation gives the rules.
type modelSearch[S, I, O any] struct {
	*modelChecker[S, I, O]
	segment[S]
	// completed is the number of operations with a response, all of which the search must linearize.
	completed int32
	deepest   *searchNode[S]
	arena     []searchNode[S]
	// stepLimit is the step count at which this search stops, and bytesLeft the memory that it may still use.
	stepLimit, bytesLeft int64
	// bytesPerNode is the memory that is charged for each new node.
	bytesPerNode int64
	// stopped is set if the search ended without a result, and outOfMemory if the memory limit was the cause.
	stopped, outOfMemory bool
	// duplicates links each operation with an unknown outcome to the previous one with the same input.
	duplicates map[int]duplicateBits
}

// duplicateBits lets the search try identical timed-out operations only in call order. It holds two masks for the bit
// set searchNode.usedUnknown: one for an operation, and one for the identical operation before it (0 if none).
type duplicateBits struct{ own, previous uint64 }

// searchNode is a partial linearization and the state that it leads to.
type searchNode[S any] struct {
	state  S
	parent *searchNode[S]
	// linearized counts the operations linearized so far, and completed counts those that have a response.
	linearized, completed int32
	// last is the history index of the operation that was linearized last.
	last int32
	// noEffect is set if the operation linearized last has an unknown outcome and left the state unchanged.
	noEffect bool
	// lastUnknown is set if the operation linearized last has an unknown outcome. To prune the search, only
	// operations that depend on its effect may follow.
	lastUnknown bool
	// usedUnknown has a bit for each linearized operation with an unknown outcome.
	usedUnknown uint64
	// closed is set once this node has been extended by a read-only operation. Linearizing a valid read at once is
	// always safe, so the search tries no other extension.
	closed bool
}

// newModelSearch prepares a depth-first search of up to maxSteps for a linearization of the operations in seg.
func newModelSearch[S, I, O any](mc *modelChecker[S, I, O], seg segment[S], maxSteps int64) *modelSearch[S, I, O] {
	s := &modelSearch[S, I, O]{
		modelChecker: mc, segment: seg, stepLimit: mc.steps + maxSteps, bytesLeft: budget.MaxSearchBytes,
	}
	for _, i := range seg.ops {
		if mc.hasResponse(i) {
			s.completed++
		}
	}
	s.deepest = &searchNode[S]{state: seg.start, last: -1}
	return s
}

// longestLength returns the length of the longest partial linearization found, counted from the partition's start.
func (s *modelSearch[S, I, O]) longestLength() int {
	return int(s.before.length() + s.deepest.linearized)
}

// newNode allocates a search node that extends parent by the operation at opIndex, and has the given state.
func (s *modelSearch[S, I, O]) newNode(state S, parent *searchNode[S], opIndex int) *searchNode[S] {
	if len(s.arena) == 0 {
		s.arena = make([]searchNode[S], min(max(32, len(s.ops)), 4096))
	}
	p := &s.arena[0]
	s.arena = s.arena[1:]
	*p = searchNode[S]{
		state:       state,
		parent:      parent,
		linearized:  parent.linearized + 1,
		completed:   parent.completed,
		last:        int32(opIndex),
		usedUnknown: parent.usedUnknown,
	}
	if p.linearized > s.deepest.linearized {
		s.deepest = p
	}
	s.bytesLeft -= s.bytesPerNode
	return p
}

// runPorcupine reports whether porcupine finds a linearization. The result is meaningless if s.stopped is set.
func (s *modelSearch[S, I, O]) runPorcupine() bool {
	start := s.deepest
	s.duplicates = s.findDuplicates()
	s.bytesPerNode = int64(len(s.ops)/8) + searchNodeBytes
	ops := make([]porcupine.Operation, len(s.ops))
	for n, i := range s.ops {
		ops[n] = porcupine.Operation{
			ClientId: s.history[i].Client, Input: i, Call: s.history[i].Call, Return: s.returnTime(i),
		}
	}
	model := porcupine.Model{
		Init: func() any { return start },
		Step: func(from, input, _ any) (bool, any) {
			next := s.step(from.(*searchNode[S]), input.(int))
			return next != nil, next
		},
		Equal: func(a, b any) bool { return s.equivalent(a.(*searchNode[S]), b.(*searchNode[S])) },
	}
	if s.Hash != nil {
		model.Hash = func(p any) uint64 { return s.Hash(p.(*searchNode[S]).state) }
	}
	return porcupine.CheckOperations(model, ops)
}

// equivalent reports whether two nodes with the same set of operations allow the same continuations.
func (s *modelSearch[S, I, O]) equivalent(a, b *searchNode[S]) bool {
	if a.lastUnknown != b.lastUnknown || !s.equal(a.state, b.state) {
		return false
	}
	return !a.lastUnknown || a.last == b.last && s.equal(a.parent.state, b.parent.state)
}

// step returns the partial linearization that extends parent by operation i. It returns nil if the model or a pruning
// rule rejects the operation.
func (s *modelSearch[S, I, O]) step(parent *searchNode[S], i int) *searchNode[S] {
	if !s.takeStep() || parent.closed {
		return nil
	}
	if !s.hasResponse(i) {
		return s.stepUnknown(parent, i)
	}
	op := &s.history[i]
	state, ok := s.Step(parent.state, op.Input, &op.Output)
	if !ok || s.feasible != nil && !s.feasible(state) || parent.lastUnknown && !s.dependsOnLast(parent, state, i) {
		return nil
	}
	if s.ReadOnly != nil && s.ReadOnly(op.Input, &op.Output) {
		parent.closed = true
	}
	next := s.newNode(state, parent, i)
	next.completed++
	return next
}

// stepUnknown extends the partial linearization parent by operation i, whose outcome is unknown. It returns nil if i
// would not change the state. But once all operations with a response are linearized, it accepts i as a no-op.
func (s *modelSearch[S, I, O]) stepUnknown(parent *searchNode[S], i int) *searchNode[S] {
	if parent.completed == s.completed {
		next := s.newNode(parent.state, parent, i)
		next.noEffect = true
		return next
	}
	t := s.duplicates[i]
	if t.previous&^parent.usedUnknown != 0 {
		return nil
	}
	state, ok := s.Step(parent.state, s.history[i].Input, nil)
	if !ok || s.equal(state, parent.state) || s.feasible != nil && !s.feasible(state) ||
		parent.lastUnknown && !s.dependsOnLast(parent, state, i) {
		return nil
	}
	next := s.newNode(state, parent, i)
	next.lastUnknown = true
	next.usedUnknown |= t.own
	return next
}

// dependsOnLast reports whether operation i, which turns parent.state into newState, depends on the last operation of
// parent. It does if omitting that operation changes the result, and so does swapping the two.
func (s *modelSearch[S, I, O]) dependsOnLast(parent *searchNode[S], newState S, i int) bool {
	op := &s.history[i]
	var out *O
	if s.hasResponse(i) {
		out = &op.Output
	}
	without, ok := s.Step(parent.parent.state, op.Input, out)
	if !ok {
		return true
	}
	if s.equal(without, newState) {
		return false
	}
	if out == nil && !s.calledBefore(i, int(parent.last)) {
		// If two operations with an unknown outcome can be swapped, the one called first comes first.
		return true
	}
	after, ok := s.Step(without, s.history[parent.last].Input, nil)
	return !ok || !s.equal(after, newState)
}

// calledBefore reports whether operation a was called before b. Ties are resolved by index.
func (s *modelSearch[S, I, O]) calledBefore(a, b int) bool {
	callA, callB := s.history[a].Call, s.history[b].Call
	return callA < callB || callA == callB && a < b
}

// findDuplicates links operations with an unknown outcome and identical inputs, so that the search tries them only in
// call order. The result is keyed by history index, and covers the first 64 operations with an unknown outcome.
func (s *modelSearch[S, I, O]) findDuplicates() map[int]duplicateBits {
	duplicates := map[int]duplicateBits{}
	latest := map[string]uint64{}
	own := uint64(1)
	for _, i := range s.sortedByCall(slices.DeleteFunc(slices.Clone(s.ops), s.hasResponse)) {
		if own == 0 {
			break
		}
		input := fmt.Sprintf("%#v", s.history[i].Input)
		duplicates[i] = duplicateBits{own, latest[input]}
		latest[input] = own
		own <<= 1
	}
	return duplicates
}

// takeStep charges one step, and returns false if the search must stop. The model then rejects everything, so that
// porcupine returns as soon as possible.
func (s *modelSearch[S, I, O]) takeStep() bool {
	if !s.stopped && (s.steps >= s.stepLimit || s.bytesLeft < 0 || !s.spend()) {
		s.stopped, s.outOfMemory = true, s.bytesLeft < 0
	}
	return !s.stopped
}

// order returns the longest linearization found, as indices into the history. It omits operations that never took
// effect.
func (s *modelSearch[S, I, O]) order() []int {
	order := make([]int, 0, s.deepest.linearized)
	for p := s.deepest; p.linearized > 0; p = p.parent {
		if !p.noEffect {
			order = append(order, int(p.last))
		}
	}
	slices.Reverse(order)
	return append(s.before.order(), order...)
}

// explain returns Verdict.Reason and Verdict.Conflict for a failed search. It blames the first operation to return
// among those that are missing from the longest partial linearization.
func (s *modelSearch[S, I, O]) explain() (string, []int) {
	placed := make(map[int]bool, s.deepest.linearized)
	for p := s.deepest; p.linearized > 0; p = p.parent {
		placed[int(p.last)] = true
	}
	stuck := -1
	for _, i := range s.ops {
		if s.hasResponse(i) && !placed[i] && (stuck < 0 || s.history[i].Return < s.history[stuck].Return) {
			stuck = i
		}
	}
	reason := s.describeOp(stuck) + fmt.Sprintf(" fits nowhere: the longest order has %d of %d operations",
		s.longestLength(), s.partitionSize)
	if s.longestLength() > 0 {
		reason += fmt.Sprintf(" and ends in the state %v", s.deepest.state)
	}
	return reason, []int{stuck}
}
