package linearize

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
)

// searchRoom is the memory limit of a search in bytes. The bytes are counted, not measured,
// so that a verdict does not depend on the machine.
const searchRoom = 256 << 20

// pointSize is roughly the size of a point, including its entry in the search's memory.
const pointSize = 256

// modelSearch searches for an order of a section, with porcupine or quickSearch. Porcupine
// runs it in one goroutine while the caller waits, so the fields need no lock.
//
// Many orders are equivalent. Porcupine sees only one of them:
//
//   - An operation that fits and changes nothing is placed at once (point.done).
//   - An operation without an answer takes effect as late as possible: directly before an
//     operation that needs it (needs), or never.
//   - Of equal operations without an answer, the first called comes first (twin).
type modelSearch[S, I, O any] struct {
	*modelJudge[S, I, O]
	section[S]
	// answered is the number of operations with an answer that counts.
	answered int32
	deepest  *point[S]
	arena    []point[S]
	// until is the step at which this search ends, and room the memory that it may still
	// use.
	until, room int64
	// each is the memory that a point takes, including the search's own notes.
	each int64
	// stopped: there is no verdict. full: because the memory was used up.
	stopped, full bool
	// twins contains, for an operation without an answer, its number and that of an equal
	// one called before it.
	twins map[int]twin
}

// twin contains bits of point.used. before is 0 if there is no earlier twin.
type twin struct{ own, before uint64 }

// point is the end of a partial order of operations.
type point[S any] struct {
	state  S
	before *point[S]
	// placed counts the operations in the order, and answered those with an answer.
	placed, answered int32
	// last is the index of the last operation; passed means that it changed nothing.
	last   int32
	passed bool
	// unknown: last has no answer, and the next operation must need it.
	unknown bool
	// used are the twins in the order.
	used uint64
	// done: an operation that changes nothing was placed next, so no alternative need be
	// tried.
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

// placed returns the length of the longest order, including what came before the section.
func (s *modelSearch[S, I, O]) placed() int { return int(s.before.length() + s.deepest.placed) }

// point returns a new point from the arena, because a search makes many.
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

// same reports whether two orders of the same operations lead to the same future.
func (s *modelSearch[S, I, O]) same(a, b *point[S]) bool {
	if a.unknown != b.unknown || !s.equal(a.state, b.state) {
		return false
	}
	return !a.unknown || a.last == b.last && s.equal(a.before.state, b.before.state)
}

// step appends an operation to an order. It returns nil if the operation does not fit.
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

// unknown appends an operation without an answer, whose effect must be needed. When all
// answers are placed, the remaining operations took no effect.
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

// needs reports whether operation i, which leads from a point to a state, needs the
// operation placed last, whose answer is unknown: without it, or with it placed after i,
// the state would be another one.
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

// earlier reports whether a was called before b, or has a lower index.
func (s *modelSearch[S, I, O]) earlier(a, b int) bool {
	callA, callB := s.history[a].Call, s.history[b].Call
	return callA < callB || callA == callB && a < b
}

// findTwins numbers the first 64 operations without an answer by their calls.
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

// goOn takes a step. When there are none left, the model refuses everything, so that
// porcupine stops as soon as possible.
func (s *modelSearch[S, I, O]) goOn() bool {
	if !s.stopped && (s.steps >= s.until || s.room < 0 || !s.spend()) {
		s.stopped, s.full = true, s.room < 0
	}
	return !s.stopped
}

// order returns the longest order found, as indices of the history, without operations that
// changed nothing.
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
