package linearize

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// Access describes what an operation does to a register.
type Access struct {
	// Reads is set if the operation observed the value Read, like a read or a successful compare-and-swap.
	Reads bool
	Read  any
	// Writes is set if the operation stored the value Written.
	Writes  bool
	Written any
	// Mismatch is set if the operation observed any value except Read, like a failed compare-and-swap.
	Mismatch bool
}

// registerChecker checks a register in O(n log n) time if every observed value was written exactly once. See "Registers
// with unique values" in the package documentation.
type registerChecker struct {
	ops     []registerOp
	writers map[any][]*registerOp // by the value written
	// groups lists all value groups. byValue indexes those whose value was observed.
	groups     []*valueGroup
	byValue    map[any]*valueGroup
	mismatches []*registerOp
	order      []*registerOp
}

// registerOp is an operation on the register. If its outcome is unknown, it never returns. The initial value counts as
// written by operation −1 before all others.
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
	// next is the group of the compare-and-swap that replaced this value, or nil.
	next *valueGroup
}

// valueBlock is a chain of value groups linked by compare-and-swaps. Its operations are adjacent in every
// linearization.
type valueBlock struct {
	ops                       []*registerOp
	firstToReturn, lastCalled *registerOp
}

// registerViolation explains why a register is not linearizable. reason is about the first operation of conflict.
type registerViolation struct {
	reason   string
	conflict []*registerOp
}

// checkRegister returns a linearization of a segment, or the reason why there is none. It returns neither if it can't
// decide.
func checkRegister[S, I, O any](
	mc *modelChecker[S, I, O], part segment[S],
) (order []int, violation *registerViolation) {
	if mc.Access == nil {
		return nil, nil
	}
	initial, known := mc.Value(part.start)
	if !known {
		return nil, nil
	}
	r := &registerChecker{
		writers: map[any][]*registerOp{}, byValue: map[any]*valueGroup{}, ops: make([]registerOp, len(part.ops)),
	}
	for n, i := range part.ops {
		a := &r.ops[n]
		a.index, a.hasResponse, a.call, a.ret = i, mc.hasResponse(i), mc.history[i].Call, mc.returnTime(i)
		var out *O
		if a.hasResponse {
			out = &mc.history[i].Output
		}
		a.Access = mc.Access(mc.history[i].Input, out)
	}
	mc.steps += int64(len(part.ops))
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

// check builds a linearization in r.order, unless it finds a violation or can't decide.
func (r *registerChecker) check(start *registerOp) (decided bool, violation *registerViolation) {
	if decided, violation = r.groupByValue(start); !decided || violation != nil {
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
	return r.insertMismatches(), nil
}

// groupByValue groups the operations by value, and finds the writer of each value.
func (r *registerChecker) groupByValue(start *registerOp) (decided bool, violation *registerViolation) {
	var readers []*registerOp
	for n := range r.ops {
		a := &r.ops[n]
		if a.Reads && a.Read == a.Written {
			a.Writes = false // it did not change the value
		}
		switch {
		case a.Mismatch:
			r.mismatches = append(r.mismatches, a)
			continue
		case a.Writes:
			r.writers[a.Written] = append(r.writers[a.Written], a)
		}
		if a.hasResponse && a.Reads {
			readers = append(readers, a)
		}
	}
	r.byValue[start.Written] = r.newGroup(start)
	decided = true
	for k := 0; k < len(readers); k++ {
		a := readers[k]
		c, writers := r.byValue[a.Read], r.writers[a.Read]
		switch {
		case len(writers) > 1 || len(writers) == 1 && c != nil && c.writer == start:
			decided = false // the writer is ambiguous; continue, because another value may have none
			continue
		case c == nil && len(writers) == 0:
			return true, &registerViolation{fmt.Sprintf("found %v, which no operation wrote", a.Read), []*registerOp{a}}
		case c == nil:
			w := writers[0]
			c = r.newGroup(w)
			r.byValue[a.Read] = c
			if !w.hasResponse && w.Reads {
				readers = append(readers, w) // it took effect, so its comparison succeeded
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
			r.newGroup(a) // no operation found its value
		}
	}
	return true, nil
}

func (r *registerChecker) newGroup(writer *registerOp) *valueGroup {
	c := &valueGroup{writer: writer}
	r.groups = append(r.groups, c)
	return c
}

// linkGroups links each group that starts with a compare-and-swap to the group whose value it replaced.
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

// sortedBlocks returns the blocks in an order that is valid if any is. A cycle of compare-and-swaps is a violation.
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
		// On a tie, a block that fits into one instant comes first.
		return cmp.Or(cmp.Compare(a.sortTime(), b.sortTime()), a.tieBreak()-b.tieBreak())
	})
	return blocks, nil
}

func (b *valueBlock) add(a *registerOp) {
	b.ops = append(b.ops, a)
	if a.ret < b.firstToReturn.ret {
		b.firstToReturn = a
	}
	if a.call > b.lastCalled.call {
		b.lastCalled = a
	}
}

// sortTime returns the earlier of the block's first return and its last call.
func (b *valueBlock) sortTime() int64 { return min(b.firstToReturn.ret, b.lastCalled.call) }

// tieBreak returns 0 if all operations of the block can take effect at one instant, and 1 otherwise.
func (b *valueBlock) tieBreak() int {
	if b.firstToReturn.ret < b.lastCalled.call {
		return 1
	}
	return 0
}

// concatenate concatenates the blocks into r.order. It returns a violation if that order contradicts real time.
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

// realTimeViolation describes a violation: late, in block a, must precede early, in block b, but was called after early
// returned.
func realTimeViolation(a *valueBlock, late *registerOp, b *valueBlock, early *registerOp) *registerViolation {
	m := &registerViolation{conflict: []*registerOp{late, early}}
	if a == b {
		m.reason = fmt.Sprintf("had to come before operation %d, which had already returned", early.index)
		return m
	}
	m.reason = "found a value that was written once and had been replaced"
	m.conflict = append(m.conflict, a.ops[0], a.firstToReturn, b.ops[0], b.lastCalled)
	return m
}

// insertMismatches inserts each failed compare-and-swap at a position where the register differs from the expected
// value. It returns false if there is no such position.
func (r *registerChecker) insertMismatches() bool {
	if len(r.mismatches) == 0 {
		return true
	}
	slices.SortFunc(r.mismatches, func(a, b *registerOp) int { return cmp.Compare(a.call, b.call) })
	places := newInsertionIndex(r.order)
	at := make(map[*registerOp]int, len(r.mismatches))
	byReturn := slices.Clone(r.mismatches)
	slices.SortFunc(byReturn, func(a, b *registerOp) int { return cmp.Compare(a.ret, b.ret) })
	floor := 0 // the highest position among the mismatches that returned earlier
	for _, a := range r.mismatches {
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
	slices.SortStableFunc(r.mismatches, func(a, b *registerOp) int { return at[a] - at[b] })
	order, remaining := make([]*registerOp, 0, len(r.order)+len(r.mismatches)), r.mismatches
	for n, a := range r.order {
		for ; len(remaining) > 0 && at[remaining[0]] == n; remaining = remaining[1:] {
			order = append(order, remaining[0])
		}
		order = append(order, a)
	}
	r.order = slices.Concat(order, remaining)
	return true
}

// insertionIndex indexes the positions at which an operation can be inserted into an order. Position n is before the
// n-th operation.
type insertionIndex struct {
	// values holds the register's value at each position, and nextChange the next position with a different value.
	values     []any
	nextChange []int
	// byReturn holds lower bounds, sorted by return time. byCall holds upper bounds, sorted by call time.
	byReturn, byCall []positionBound
}

// positionBound is the bound on insertion positions that a call or return at some time imposes.
type positionBound struct {
	time     int64
	position int
}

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

// minPosition returns the first position after all operations that returned before a time.
func (p *insertionIndex) minPosition(moment int64) int {
	k, _ := slices.BinarySearchFunc(p.byReturn, moment, func(e positionBound, m int64) int {
		return cmp.Compare(e.time, m)
	})
	if k == 0 {
		return 0
	}
	return p.byReturn[k-1].position
}

// maxPosition returns the last position before all operations that were called after a time.
func (p *insertionIndex) maxPosition(moment int64) int {
	k, _ := slices.BinarySearchFunc(p.byCall, moment+1, func(e positionBound, m int64) int {
		return cmp.Compare(e.time, m)
	})
	if k == len(p.byCall) {
		return len(p.byCall)
	}
	return p.byCall[k].position
}
