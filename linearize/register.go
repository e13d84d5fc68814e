package linearize

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// Access describes what an operation does to a register.
type Access struct {
	// Reads is set for a read or a successful compare-and-swap. The field Read then holds the observed value.
	Reads bool
	Read  any
	// Writes is set if the operation wrote to the register. The field Written then holds the new value.
	Writes  bool
	Written any
	// Mismatch is set for a failed compare-and-swap. The field Read then holds the value that it expected.
	Mismatch bool
}

// registerChecker checks a register in O(n log n) time if every observed value was written exactly once. See "Registers
// with unique values" in the package documentation.
type registerChecker struct {
	ops     []registerOp
	writers map[any][]*registerOp // by the value written
	// groups has one element per write, which also lists the reads that returned the written value.
	groups []*valueGroup
	// byValue maps each value that was read to its write and its reads.
	byValue     map[any]*valueGroup
	failedSwaps []*registerOp
	order       []*registerOp
}

// registerOp is an operation on the register, with its history index and its call and return times. ret is MaxInt64
// if the outcome is unknown. The initial value is modeled as a write with index −1 that precedes all operations.
type registerOp struct {
	Access
	index       int
	hasResponse bool
	call, ret   int64
}

// valueGroup holds the write of one value and the reads that observed it.
type valueGroup struct {
	writer *registerOp
	reads  []*registerOp
	// next is the valueGroup of the value that replaced this one by a compare-and-swap, or nil.
	next *valueGroup
}

// valueBlock is a write, the chain of compare-and-swaps that build on it, and all reads of their values. These
// operations are adjacent in every linearization.
type valueBlock struct {
	ops                       []*registerOp
	firstToReturn, lastCalled *registerOp
}

// registerViolation explains why a register's history is not linearizable. It lists the conflicting operations, and
// says what is wrong with the first of them.
type registerViolation struct {
	reason   string
	conflict []*registerOp
}

// checkRegister checks the operations in seg without a search, if the model is a register whose written values are
// unique. It returns a linearization (as history indices) or a violation. Both are nil if it can't decide.
func checkRegister[S, I, O any](
	mc *modelChecker[S, I, O], seg segment[S],
) (order []int, violation *registerViolation) {
	if mc.Access == nil {
		return nil, nil
	}
	initial, known := mc.Value(seg.start)
	if !known {
		return nil, nil
	}
	r := &registerChecker{
		writers: map[any][]*registerOp{}, byValue: map[any]*valueGroup{}, ops: make([]registerOp, len(seg.ops)),
	}
	for n, i := range seg.ops {
		a := &r.ops[n]
		a.index, a.hasResponse, a.call, a.ret = i, mc.hasResponse(i), mc.history[i].Call, mc.returnTime(i)
		var out *O
		if a.hasResponse {
			out = &mc.history[i].Output
		}
		a.Access = mc.Access(mc.history[i].Input, out)
	}
	mc.steps += int64(len(seg.ops))
	start := registerOp{
		Access:      Access{Writes: true, Written: initial},
		index:       -1,
		hasResponse: true,
		call:        math.MinInt64,
		ret:         math.MinInt64,
	}
	decided, violation := r.check(&start)
	if violation != nil || !decided {
		return nil, violation
	}
	order = make([]int, 0, len(r.order))
	for _, a := range r.order {
		if a.index >= 0 {
			order = append(order, a.index)
		}
	}
	return order, nil
}

// check builds a linearization in r.order, unless it finds a violation or can't decide. initialWrite is a synthetic
// operation that sets the register's initial value.
func (r *registerChecker) check(initialWrite *registerOp) (decided bool, violation *registerViolation) {
	if decided, violation = r.groupByValue(initialWrite); !decided || violation != nil {
		return decided, violation
	}
	if violation = r.linkGroups(); violation != nil {
		return true, violation
	}
	blocks, violation := r.sortedBlocks()
	if violation == nil {
		violation = r.concatenate(blocks)
	}
	if violation != nil {
		return true, violation
	}
	return r.insertFailedSwaps(), nil
}

// groupByValue groups each read with the write of its value, which may be initialWrite. A value that was read but
// never written is a violation. It can't decide if a value that was read has several writers.
func (r *registerChecker) groupByValue(initialWrite *registerOp) (decided bool, violation *registerViolation) {
	var readers []*registerOp
	for n := range r.ops {
		a := &r.ops[n]
		if a.Reads && a.Read == a.Written {
			a.Writes = false // it did not change the value
		}
		switch {
		case a.Mismatch:
			r.failedSwaps = append(r.failedSwaps, a)
			continue
		case a.Writes:
			r.writers[a.Written] = append(r.writers[a.Written], a)
		}
		if a.hasResponse && a.Reads {
			readers = append(readers, a)
		}
	}
	r.byValue[initialWrite.Written] = r.newGroup(initialWrite)
	decided = true
	for k := 0; k < len(readers); k++ {
		a := readers[k]
		c, writers := r.byValue[a.Read], r.writers[a.Read]
		switch {
		case len(writers) > 1 || len(writers) == 1 && c != nil && c.writer == initialWrite:
			decided = false // ambiguous writer; continue, because another value may have no writer
			continue
		case c == nil && len(writers) == 0:
			return true, &registerViolation{fmt.Sprintf("found %v, which no operation wrote", a.Read), []*registerOp{a}}
		case c == nil:
			w := writers[0]
			c = r.newGroup(w)
			r.byValue[a.Read] = c
			if !w.hasResponse && w.Reads {
				readers = append(readers, w) // the compare-and-swap took effect, so it also read
			}
		}
		if !a.Writes {
			c.reads = append(c.reads, a)
		}
	}
	if !decided {
		return false, nil
	}
	for n := range r.ops {
		a := &r.ops[n]
		if a.hasResponse && a.Writes && (r.byValue[a.Written] == nil || r.byValue[a.Written].writer != a) {
			r.newGroup(a) // no operation read the written value
		}
	}
	return true, nil
}

// newGroup records and returns a group that will collect the reads of the value that writer wrote.
func (r *registerChecker) newGroup(writer *registerOp) *valueGroup {
	c := &valueGroup{writer: writer}
	r.groups = append(r.groups, c)
	return c
}

// linkGroups links each value to the value that replaced it by a compare-and-swap. It returns a violation if the same
// value was replaced twice.
func (r *registerChecker) linkGroups() *registerViolation {
	for _, c := range r.groups {
		if !c.writer.Reads {
			continue
		}
		before := r.byValue[c.writer.Read]
		if before.next != nil {
			reason := fmt.Sprintf("replaced %v, which was written only once and had already been replaced",
				c.writer.Read)
			return &registerViolation{reason, []*registerOp{c.writer, before.next.writer}}
		}
		before.next = c
	}
	return nil
}

// sortedBlocks groups each write with the reads and compare-and-swaps that depend on it, because no other write can
// come between them. It sorts these blocks by real time. A cycle of compare-and-swaps is a violation.
func (r *registerChecker) sortedBlocks() ([]valueBlock, *registerViolation) {
	blocks := make([]valueBlock, 0, len(r.groups))
	unreached := make(map[*valueGroup]bool, len(r.groups))
	for _, c := range r.groups {
		unreached[c] = true
	}
	for _, c := range r.groups {
		if c.writer.Reads {
			continue
		}
		b := valueBlock{firstToReturn: c.writer, lastCalled: c.writer}
		for ; c != nil; c = c.next {
			delete(unreached, c)
			slices.SortStableFunc(c.reads, func(a, b *registerOp) int { return cmp.Compare(a.call, b.call) })
			b.add(c.writer)
			for _, a := range c.reads {
				b.add(a)
			}
		}
		blocks = append(blocks, b)
	}
	for _, c := range r.groups {
		if unreached[c] {
			reason := fmt.Sprintf("found %v, which could only result from its own write", c.writer.Read)
			return nil, &registerViolation{reason, []*registerOp{c.writer}}
		}
	}
	slices.SortStableFunc(blocks, func(a, b valueBlock) int {
		// On a tie, prefer the block whose operations can all take effect at the same instant.
		return cmp.Or(cmp.Compare(a.sortTime(), b.sortTime()), a.tieBreak()-b.tieBreak())
	})
	return blocks, nil
}

// add appends op to b, and updates which of b's operations returned first and which was called last.
func (b *valueBlock) add(op *registerOp) {
	b.ops = append(b.ops, op)
	if op.ret < b.firstToReturn.ret {
		b.firstToReturn = op
	}
	if op.call > b.lastCalled.call {
		b.lastCalled = op
	}
}

// sortTime returns b's sort key: the earlier of the first return and the last call among its operations.
func (b *valueBlock) sortTime() int64 { return min(b.firstToReturn.ret, b.lastCalled.call) }

// tieBreak returns b's secondary sort key: 0 if all its operations can take effect at one instant, and 1 otherwise.
func (b *valueBlock) tieBreak() int {
	if b.firstToReturn.ret < b.lastCalled.call {
		return 1
	}
	return 0
}

// concatenate stores the operations of all blocks, one block after another, as the linearization r.order. It returns a
// violation if that order contradicts real time.
func (r *registerChecker) concatenate(blocks []valueBlock) *registerViolation {
	var latest *registerOp
	var latestBlock *valueBlock
	for k := range blocks {
		b := &blocks[k]
		for _, a := range b.ops {
			if latest != nil && a.ret < latest.call {
				return realTimeViolation(latestBlock, latest, b, a)
			}
			if latest == nil || a.call > latest.call {
				latest, latestBlock = a, b
			}
			r.order = append(r.order, a)
		}
	}
	return nil
}

// realTimeViolation returns the violation that the register's values force lateOp to precede earlyOp, although lateOp
// was called after earlyOp returned. lateOp belongs to block a, and earlyOp to block b.
func realTimeViolation(a *valueBlock, lateOp *registerOp, b *valueBlock, earlyOp *registerOp) *registerViolation {
	m := &registerViolation{conflict: []*registerOp{lateOp, earlyOp}}
	if a == b {
		m.reason = fmt.Sprintf("had to come before operation %d, which had already returned", earlyOp.index)
		return m
	}
	m.reason = "found a value that was written once and had been replaced"
	m.conflict = append(m.conflict, a.ops[0], a.firstToReturn, b.ops[0], b.lastCalled)
	return m
}

// insertFailedSwaps inserts each failed compare-and-swap into r.order at a position where the register differs from
// the expected value. It returns false if one of them has no such position.
func (r *registerChecker) insertFailedSwaps() bool {
	if len(r.failedSwaps) == 0 {
		return true
	}
	slices.SortFunc(r.failedSwaps, func(a, b *registerOp) int { return cmp.Compare(a.call, b.call) })
	places := newInsertionIndex(r.order)
	at := make(map[*registerOp]int, len(r.failedSwaps))
	byReturn := slices.Clone(r.failedSwaps)
	slices.SortFunc(byReturn, func(a, b *registerOp) int { return cmp.Compare(a.ret, b.ret) })
	floor := 0 // the highest position of a failed compare-and-swap that has already returned
	for _, a := range r.failedSwaps {
		for len(byReturn) > 0 && byReturn[0].ret < a.call {
			floor, byReturn = max(floor, at[byReturn[0]]), byReturn[1:]
		}
		place := max(floor, places.minPosition(a.call))
		if places.values[place] == a.Read {
			place = places.nextChange[place]
		}
		if place > places.maxPosition(a.ret) {
			return false
		}
		at[a] = place
	}
	slices.SortStableFunc(r.failedSwaps, func(a, b *registerOp) int { return at[a] - at[b] })
	order, remaining := make([]*registerOp, 0, len(r.order)+len(r.failedSwaps)), r.failedSwaps
	for n, a := range r.order {
		for ; len(remaining) > 0 && at[remaining[0]] == n; remaining = remaining[1:] {
			order = append(order, remaining[0])
		}
		order = append(order, a)
	}
	r.order = slices.Concat(order, remaining)
	return true
}

// insertionIndex finds the positions at which an operation can be inserted into a linearization without violating
// real-time order. Position n is before the n-th operation.
type insertionIndex struct {
	// values holds the register's value at each position in the linearization.
	values []any
	// nextChange[n] is the first position after n in the linearization at which the register's value differs.
	nextChange []int
	// byReturn and byCall say where real-time order allows an operation to be inserted into the linearization.
	// byReturn holds lower bounds, sorted by return time. byCall holds upper bounds, sorted by call time.
	byReturn, byCall []positionBound
}

// positionBound pairs a time with a position in a linearization. As a lower bound, it says that operations called
// after that time can't be inserted earlier. As an upper bound, it applies to operations that returned before that
// time.
type positionBound struct {
	time     int64
	position int
}

// newInsertionIndex indexes order, a linearization of a register's operations, by call time, return time and value.
func newInsertionIndex(order []*registerOp) *insertionIndex {
	n := len(order)
	p := &insertionIndex{
		values:     make([]any, n+1),
		nextChange: make([]int, n+1),
		byReturn:   make([]positionBound, n),
		byCall:     make([]positionBound, n),
	}
	for k, a := range order {
		p.values[k+1] = p.values[k]
		if a.Writes {
			p.values[k+1] = a.Written
		}
		p.byReturn[k], p.byCall[k] = positionBound{a.ret, k + 1}, positionBound{a.call, k}
	}
	p.nextChange[n] = n + 1
	for k := n - 1; k >= 0; k-- {
		p.nextChange[k] = p.nextChange[k+1]
		if p.values[k] != p.values[k+1] {
			p.nextChange[k] = k + 1
		}
	}
	byMoment := func(a, b positionBound) int { return cmp.Compare(a.time, b.time) }
	slices.SortFunc(p.byReturn, byMoment)
	slices.SortFunc(p.byCall, byMoment)
	for k := 1; k < n; k++ {
		p.byReturn[k].position = max(p.byReturn[k].position, p.byReturn[k-1].position)
		p.byCall[n-1-k].position = min(p.byCall[n-1-k].position, p.byCall[n-k].position)
	}
	return p
}

// minPosition returns the first position in the linearization after all operations that returned before callTime.
func (p *insertionIndex) minPosition(callTime int64) int {
	k, _ := slices.BinarySearchFunc(p.byReturn, callTime, func(e positionBound, m int64) int {
		return cmp.Compare(e.time, m)
	})
	if k == 0 {
		return 0
	}
	return p.byReturn[k-1].position
}

// maxPosition returns the last position in the linearization before all operations called after returnTime.
func (p *insertionIndex) maxPosition(returnTime int64) int {
	k, _ := slices.BinarySearchFunc(p.byCall, returnTime+1, func(e positionBound, m int64) int {
		return cmp.Compare(e.time, m)
	})
	if k == len(p.byCall) {
		return len(p.byCall)
	}
	return p.byCall[k].position
}
