package linearize

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
)

// searchRoom is the memory limit of a search in bytes. The bytes are counted, not measured,
// so that a verdict does not depend on the machine.
const searchRoom = 256 << 20

// pointSize is the approximate size of a searchNode, including its entry in the cache of visited states.
const pointSize = 256

// modelSearch searches for a linearization of a segment, with porcupine or quickSearch. Porcupine runs it in one
// goroutine while the caller waits, so the fields need no lock.
//
// The fields searchNode.closed and duplicates, and the method dependsOnLast, prune equivalent orders. See
// "Depth-first search" in the package documentation.
type modelSearch[S, I, O any] struct {
	*modelJudge[S, I, O]
	section[S]
	// answered counts the operations of the segment that have a response.
	answered int32
	deepest  *point[S]
	arena    []point[S]
	// until is the step count at which this search stops, and bytesLeft the memory that it may still use.
	until, room int64
	// each is the memory that is charged for each new node.
	each int64
	// stopped is set if the search ended without a result, and outOfMemory if the memory limit was the cause.
	stopped, full bool
	// twins links each operation with an unknown outcome to the previous one with the same input.
	twins map[int]twin
}

// twin holds the bits in searchNode.usedUnknown of an operation and of its previous duplicate, or 0 if there is none.
type twin struct{ own, before uint64 }

// point is a partial linearization and the state that it leads to.
type point[S any] struct {
	state  S
	before *point[S]
	// placed counts the linearized operations, and completed counts those among them that have a response.
	placed, answered int32
	// last is the index of the last operation. noEffect is set if its outcome is unknown and it changed nothing.
	last   int32
	passed bool
	// unknown is set if the last operation's outcome is unknown, so that the next operation must depend on it.
	unknown bool
	// used has a bit for each linearized operation with an unknown outcome.
	used uint64
	// done is set once a read-only operation has been accepted as the successor, so that no other need be tried.
	done bool
}

func newModelSearch[S, I, O any](j *modelJudge[S, I, O], part section[S], budget int64) *modelSearch[S, I, O] {
	s := &modelSearch[S, I, O]{modelJudge: j, section: part, until: j.steps + budget, room: searchRoom}
	for _, i := range part.ops {
		if j.known(i) {
			s.answered++
		}
	}
	s.deepest = &point[S]{state: part.start, last: -1}
	return s
}

// placed returns the length of the longest partial linearization, including the operations before the segment.
func (s *modelSearch[S, I, O]) placed() int { return int(s.before.length() + s.deepest.placed) }

// point allocates a child node from the arena.
func (s *modelSearch[S, I, O]) point(state S, before *point[S], last int) *point[S] {
	if len(s.arena) == 0 {
		s.arena = make([]point[S], min(max(32, len(s.ops)), 4096))
	}
	p := &s.arena[0]
	s.arena = s.arena[1:]
	*p = point[S]{state: state, before: before, placed: before.placed + 1, answered: before.answered, last: int32(last), used: before.used}
	if p.placed > s.deepest.placed {
		s.deepest = p
	}
	s.room -= s.each
	return p
}

// run reports whether porcupine finds an order. The result is meaningless if the search was
// stopped.
func (s *modelSearch[S, I, O]) run() bool {
	start := s.deepest
	s.twins = s.findTwins()
	s.each = int64(len(s.ops)/8) + pointSize
	ops := make([]porcupine.Operation, len(s.ops))
	for n, i := range s.ops {
		ops[n] = porcupine.Operation{ClientId: s.history[i].Client, Input: i, Call: s.history[i].Call, Return: s.returns(i)}
	}
	model := porcupine.Model{
		Init: func() any { return start },
		Step: func(from, input, _ any) (bool, any) {
			next := s.step(from.(*point[S]), input.(int))
			return next != nil, next
		},
		Equal: func(a, b any) bool { return s.same(a.(*point[S]), b.(*point[S])) },
	}
	if s.Hash != nil {
		model.Hash = func(p any) uint64 { return s.Hash(p.(*point[S]).state) }
	}
	return porcupine.CheckOperations(model, ops)
}

// same reports whether two nodes with the same set of operations allow the same continuations.
func (s *modelSearch[S, I, O]) same(a, b *point[S]) bool {
	if a.unknown != b.unknown || !s.equal(a.state, b.state) {
		return false
	}
	return !a.unknown || a.last == b.last && s.equal(a.before.state, b.before.state)
}

// step appends operation i to a partial linearization. It returns nil if the model or a pruning rule rejects it.
func (s *modelSearch[S, I, O]) step(from *point[S], i int) *point[S] {
	if !s.goOn() || from.done {
		return nil
	}
	if !s.known(i) {
		return s.unknown(from, i)
	}
	op := &s.history[i]
	state, ok := s.Step(from.state, op.Input, &op.Output)
	if !ok || s.feasible != nil && !s.feasible(state) || from.unknown && !s.needs(from, state, i) {
		return nil
	}
	if s.ReadOnly != nil && s.ReadOnly(op.Input, &op.Output) {
		from.done = true
	}
	next := s.point(state, from, i)
	next.answered++
	return next
}

// unknown appends an operation with an unknown outcome. It must change the state, unless all responses are already
// placed: then it counts as never having taken effect.
func (s *modelSearch[S, I, O]) unknown(from *point[S], i int) *point[S] {
	if from.answered == s.answered {
		next := s.point(from.state, from, i)
		next.passed = true
		return next
	}
	t := s.twins[i]
	if t.before&^from.used != 0 {
		return nil
	}
	state, ok := s.Step(from.state, s.history[i].Input, nil)
	if !ok || s.equal(state, from.state) || s.feasible != nil && !s.feasible(state) || from.unknown && !s.needs(from, state, i) {
		return nil
	}
	next := s.point(state, from, i)
	next.unknown = true
	next.used |= t.own
	return next
}

// needs reports whether operation i, which leads from a node to state, depends on the node's last operation, whose
// outcome is unknown. It does if omitting that operation, or swapping the two, gives a different result.
func (s *modelSearch[S, I, O]) needs(from *point[S], state S, i int) bool {
	op := &s.history[i]
	var out *O
	if s.known(i) {
		out = &op.Output
	}
	without, ok := s.Step(from.before.state, op.Input, out)
	if !ok {
		return true
	}
	if s.equal(without, state) {
		return false
	}
	if out == nil && !s.earlier(i, int(from.last)) {
		// If two operations without an answer can be swapped, the one called first comes
		// first.
		return true
	}
	after, ok := s.Step(without, s.history[from.last].Input, nil)
	return !ok || !s.equal(after, state)
}

// earlier reports whether operation a was called before b. Ties are resolved by index.
func (s *modelSearch[S, I, O]) earlier(a, b int) bool {
	callA, callB := s.history[a].Call, s.history[b].Call
	return callA < callB || callA == callB && a < b
}

// findTwins assigns bits to the first 64 operations with an unknown outcome, in call order.
func (s *modelSearch[S, I, O]) findTwins() map[int]twin {
	twins := map[int]twin{}
	latest := map[string]uint64{}
	own := uint64(1)
	for _, i := range s.byCall(slices.DeleteFunc(slices.Clone(s.ops), s.known)) {
		if own == 0 {
			break
		}
		words := fmt.Sprintf("%#v", s.history[i].Input)
		twins[i] = twin{own, latest[words]}
		latest[words] = own
		own <<= 1
	}
	return twins
}

// goOn charges one step, and returns false if the search must stop. The model then rejects everything, so that
// porcupine returns as soon as possible.
func (s *modelSearch[S, I, O]) goOn() bool {
	if !s.stopped && (s.steps >= s.until || s.room < 0 || !s.spend()) {
		s.stopped, s.full = true, s.room < 0
	}
	return !s.stopped
}

// order returns the longest linearization found, as indices into the history. It omits operations that never took
// effect.
func (s *modelSearch[S, I, O]) order() []int {
	order := make([]int, 0, s.deepest.placed)
	for p := s.deepest; p.placed > 0; p = p.before {
		if !p.passed {
			order = append(order, int(p.last))
		}
	}
	slices.Reverse(order)
	return append(s.before.order(), order...)
}

// explain says where the longest order ends, and which operation can't follow.
func (s *modelSearch[S, I, O]) explain() (string, []int) {
	placed := make(map[int]bool, s.deepest.placed)
	for p := s.deepest; p.placed > 0; p = p.before {
		placed[int(p.last)] = true
	}
	stuck := -1
	for _, i := range s.ops {
		if s.known(i) && !placed[i] && (stuck < 0 || s.history[i].Return < s.history[stuck].Return) {
			stuck = i
		}
	}
	reason := s.words(stuck) + fmt.Sprintf(" fits nowhere: the longest order has %d of %d operations", s.placed(), s.whole)
	if s.placed() > 0 {
		reason += fmt.Sprintf(" and ends in the state %v", s.deepest.state)
	}
	return reason, []int{stuck}
}
