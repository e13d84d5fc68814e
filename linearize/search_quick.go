package linearize

import (
	"cmp"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
)

// quickSearch is a cheaper version of porcupine's memoized depth-first search, which runs first because most
// histories are easy. Calls and returns form a linked list, ordered by time. Linearizing an operation unlinks both,
// and reaching a return means that the search must backtrack.
//
// It exists for long histories. Porcupine stores a bit for every operation with every state, which is quadratic, and
// exceeds budget.MaxSearchBytes for repeatedValues in package model's BenchmarkRegister.
//
// An operation with an unknown outcome has no return. It can be linearized anywhere after its call,
// or never, and it may change nothing.
type quickSearch[S, I, O any] struct {
	*modelSearch[S, I, O]
	// next and prev form a doubly linked list of calls and returns. Element 2n is the call of ops[n], and 2n+1 its
	// return. The last element is the list's head.
	next, prev []int32
	// linearized is a bit set of the operations that have been linearized.
	linearized []uint64
	// low and high delimit the mixed words of the bit set: linearized[:low] is all ones, linearized[high:] zero.
	low, high int
	// hash is the Zobrist hash of the set of linearized operations.
	hash uint64
	// seen memoizes the visited search states, so that none is explored twice.
	seen []visitedState[S]
	// bits stores, back to back, each visited state's bit set of linearized operations.
	bits []uint64
	// table is a hash table for looking up visited states.
	table []int32
}

// visitedState is a memoized state with its bit set of linearized operations. To save memory, the set's leading
// all-ones words are only counted, and the remaining words are stored in quickSearch.bits[from:to].
type visitedState[S any] struct {
	hash          uint64
	state         S
	low, from, to int32
}

// runQuick reports whether a quickSearch finds a linearization. The result is meaningless if s.stopped is set.
func (s *modelSearch[S, I, O]) runQuick() bool {
	q := &quickSearch[S, I, O]{
		modelSearch: s, linearized: make([]uint64, (len(s.ops)+63)/64), table: make([]int32, 512),
	}
	s.bytesPerNode = searchNodeBytes
	q.buildEventList()
	head := int32(2 * len(s.ops))
	at := s.deepest
	stack := make([]int32, 0, len(s.ops)) // the linearized operations, as indices into s.ops
	for e := q.next[head]; at.completed < s.completed; {
		if e != head && e&1 == 0 && !at.closed {
			if next := q.linearize(at, e/2); next != nil {
				stack = append(stack, e/2)
				at, e = next, q.next[head]
				continue
			}
			if s.stopped {
				return false
			}
			e = q.next[e]
			continue
		}
		if len(stack) == 0 {
			return false
		}
		n := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		q.toggleLinearized(n)
		q.relink(n)
		at, e = at.parent, q.next[2*n]
	}
	s.deepest = at // a dead end may have been deeper, with more operations of unknown outcome
	return true
}

// buildEventList links the calls and returns of q.ops into one list, in time order.
func (q *quickSearch[S, I, O]) buildEventList() {
	type event struct {
		at int64
		e  int32
	}
	events := make([]event, 0, 2*len(q.ops))
	for n, i := range q.ops {
		events = append(events, event{q.history[i].Call, int32(2 * n)})
		if q.hasResponse(i) {
			events = append(events, event{q.history[i].Return, int32(2*n + 1)})
		}
	}
	slices.SortFunc(events, func(a, b event) int {
		if a.at != b.at {
			return cmp.Compare(a.at, b.at)
		}
		return cmp.Or(cmp.Compare(a.e&1, b.e&1), cmp.Compare(a.e, b.e)) // at equal times, calls come first
	})
	links := make([]int32, 2*(2*len(q.ops)+1))
	q.next, q.prev = links[:len(links)/2], links[len(links)/2:]
	last := int32(2 * len(q.ops))
	for _, v := range events {
		q.next[last], q.prev[v.e] = v.e, last
		last = v.e
	}
	q.next[last], q.prev[2*len(q.ops)] = int32(2*len(q.ops)), last
}

// linearize returns the partial linearization that extends parent by operation q.ops[n]. It returns nil if the model
// rejects the operation, or if the resulting node was visited before.
func (q *quickSearch[S, I, O]) linearize(parent *searchNode[S], n int32) *searchNode[S] {
	if !q.takeStep() {
		return nil
	}
	i := q.ops[n]
	op := &q.history[i]
	known := q.hasResponse(i)
	var out *O
	if known {
		out = &op.Output
	}
	state, ok := q.Step(parent.state, op.Input, out)
	if !known && !ok {
		state, ok = parent.state, true
	}
	if !ok || q.feasible != nil && !q.feasible(state) {
		return nil
	}
	q.toggleLinearized(n)
	if !q.markVisited(state) {
		q.toggleLinearized(n)
		return nil
	}
	if known && q.ReadOnly != nil && q.ReadOnly(op.Input, out) {
		parent.closed = true
	}
	next := q.newNode(state, parent, i)
	if known {
		next.completed++
	}
	next.noEffect = !known && q.equal(state, parent.state)
	q.unlink(n)
	return next
}

// toggleLinearized flips the bit of q.ops[n] in the set of linearized operations, and updates the set's hash.
func (q *quickSearch[S, I, O]) toggleLinearized(n int32) {
	word := int(n / 64)
	q.linearized[word] ^= 1 << (n % 64)
	q.hash ^= mix.Bits(uint64(n) + 1)
	q.low, q.high = min(q.low, word), max(q.high, word+1)
	for q.low < q.high && q.linearized[q.low] == math.MaxUint64 {
		q.low++
	}
	for q.high > q.low && q.linearized[q.high-1] == 0 {
		q.high--
	}
}

// unlink removes the call and return of q.ops[n] from the linked list of events.
func (q *quickSearch[S, I, O]) unlink(n int32) {
	for e := 2 * n; e <= q.lastEvent(n); e++ {
		q.next[q.prev[e]], q.prev[q.next[e]] = q.next[e], q.prev[e]
	}
}

// relink restores the call and return of q.ops[n] to the event list. Unlinks must be undone in reverse order.
func (q *quickSearch[S, I, O]) relink(n int32) {
	for e := q.lastEvent(n); e >= 2*n; e-- {
		q.next[q.prev[e]], q.prev[q.next[e]] = e, e
	}
}

// lastEvent returns the event list index of the return of q.ops[n], or of its call if it has no response.
func (q *quickSearch[S, I, O]) lastEvent(n int32) int32 {
	if q.hasResponse(q.ops[n]) {
		return 2*n + 1
	}
	return 2 * n
}

// markVisited memoizes state with the current set of linearized operations, and reports whether the pair is new.
func (q *quickSearch[S, I, O]) markVisited(state S) bool {
	hash := q.hash
	if q.Hash != nil {
		hash ^= q.Hash(state)
	}
	if 2*len(q.seen) >= len(q.table) {
		q.growTable()
	}
	placed := q.linearized[q.low:q.high]
	slot := hash & uint64(len(q.table)-1)
	for ; q.table[slot] != 0; slot = (slot + 1) & uint64(len(q.table)-1) {
		r := &q.seen[q.table[slot]-1]
		if r.hash == hash && int(r.low) == q.low && slices.Equal(q.bits[r.from:r.to], placed) &&
			q.equal(r.state, state) {
			return false
		}
	}
	from := len(q.bits)
	q.bits = append(q.bits, placed...)
	q.seen = append(q.seen, visitedState[S]{hash, state, int32(q.low), int32(from), int32(len(q.bits))})
	q.bytesLeft -= int64(8 * len(placed))
	q.table[slot] = int32(len(q.seen))
	return true
}

// growTable quadruples the hash table of visited states.
func (q *quickSearch[S, I, O]) growTable() {
	q.table = make([]int32, 4*len(q.table))
	for k := range q.seen {
		slot := q.seen[k].hash & uint64(len(q.table)-1)
		for q.table[slot] != 0 {
			slot = (slot + 1) & uint64(len(q.table)-1)
		}
		q.table[slot] = int32(k + 1)
	}
}
