package linearize

import (
	"cmp"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/linearize/internal/ties"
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
	// predecessors holds the ties between operations of one client.
	predecessors ties.Predecessors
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
	// inBlock is set once the group has been added to a valueBlock.
	inBlock bool
}

// valueBlock is a write, the chain of compare-and-swaps that build on it, and all reads of their values. These
// operations are adjacent in every linearization.
type valueBlock struct {
	ops                       []*registerOp
	firstToReturn, lastCalled *registerOp
}

// registerViolation lists conflicting operations of a register's history, beginning with the one to blame.
type registerViolation []*registerOp

// checkRegister checks the operations in seg without a search, if the model is a register whose written values are
// unique. It returns a linearization (as history indices) or a violation. Both are nil if it can't decide.
func (mc *modelChecker[S, I, O]) checkRegister(seg segment[S]) (order []int, violation registerViolation) {
	if mc.Access == nil {
		return nil, nil
	}
	initial, known := mc.Value(seg.start)
	if !known {
		return nil, nil
	}

	r := &registerChecker{
		writers: map[any][]*registerOp{}, byValue: map[any]*valueGroup{}, ops: make([]registerOp, len(seg.ops)),
		predecessors: mc.predecessors,
	}
	for n, i := range seg.ops {
		op := &mc.history[i]
		r.ops[n] = registerOp{
			Access: mc.Access(op.Input, op.output()), index: i,
			hasResponse: op.Outcome == Completed, call: op.Call, ret: mc.returnTime(i),
		}
	}
	mc.budget.Steps += int64(len(seg.ops))

	start := registerOp{
		Writes:      true,
		Written:     initial,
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
	for _, op := range r.order {
		// Omit the synthetic write of the initial value.
		if op.index >= 0 {
			order = append(order, op.index)
		}
	}
	return order, nil
}

// check builds a linearization in r.order, unless it finds a violation or can't decide. initialWrite is a synthetic
// operation that sets the register's initial value.
func (r *registerChecker) check(initialWrite *registerOp) (decided bool, violation registerViolation) {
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
	if violation == nil && r.predecessors != nil {
		r.order = r.order[:0]
		if violation = r.concatenate(orderByTies(blocks, r.predecessors)); violation == nil {
			violation = r.findBrokenTie()
		}
	}
	if violation != nil {
		return true, violation
	}
	return r.insertFailedSwaps(), nil
}

// groupByValue groups each read with the write of its value, which may be initialWrite. A value that was read but
// never written is a violation. It can't decide if a value that was read has several writers.
func (r *registerChecker) groupByValue(initialWrite *registerOp) (decided bool, violation registerViolation) {
	var readers []*registerOp
	for n := range r.ops {
		op := &r.ops[n]
		if op.Reads && op.Read == op.Written {
			op.Writes = false // it did not change the value
		}
		switch {
		case op.Mismatch:
			r.failedSwaps = append(r.failedSwaps, op)
			continue
		case op.Writes:
			r.writers[op.Written] = append(r.writers[op.Written], op)
		}
		if op.hasResponse && op.Reads {
			readers = append(readers, op)
		}
	}

	r.byValue[initialWrite.Written] = r.newGroup(initialWrite)
	decided = true
	// The loop appends to readers.
	for k := 0; k < len(readers); k++ {
		op := readers[k]
		group := r.byValue[op.Read]
		writers := r.writers[op.Read]
		isInitial := group != nil && group.writer == initialWrite
		switch {
		case len(writers) > 1 || (len(writers) == 1 && isInitial):
			decided = false // ambiguous writer; continue, because another value may have no writer
			continue
		case group == nil && len(writers) == 0:
			return true, registerViolation{op}
		case group == nil:
			w := writers[0]
			group = r.newGroup(w)
			r.byValue[op.Read] = group
			if !w.hasResponse && w.Reads {
				readers = append(readers, w) // the compare-and-swap took effect, so it also read
			}
		}
		if !op.Writes {
			group.reads = append(group.reads, op)
		}
	}
	if !decided {
		return false, nil
	}

	// A write with an unknown outcome that nobody read gets no group: assume that it never took effect.
	for n := range r.ops {
		op := &r.ops[n]
		group := r.byValue[op.Written]
		hasGroup := group != nil && group.writer == op
		if op.hasResponse && op.Writes && !hasGroup {
			r.newGroup(op) // no operation read the written value
		}
	}
	return true, nil
}

// newGroup records and returns a group that will collect the reads of the value that writer wrote.
func (r *registerChecker) newGroup(writer *registerOp) *valueGroup {
	group := &valueGroup{writer: writer}
	r.groups = append(r.groups, group)
	return group
}

// linkGroups links each value to the value that replaced it by a compare-and-swap. It returns a violation if the same
// value was replaced twice.
func (r *registerChecker) linkGroups() registerViolation {
	for _, group := range r.groups {
		if !group.writer.Reads {
			continue
		}

		before := r.byValue[group.writer.Read]
		if before.next != nil {
			return registerViolation{group.writer, before.next.writer}
		}
		before.next = group
	}
	return nil
}

// sortedBlocks groups each write with the reads and compare-and-swaps that depend on it, because no other write can
// come between them. It sorts these blocks by real time. A cycle of compare-and-swaps is a violation.
func (r *registerChecker) sortedBlocks() ([]valueBlock, registerViolation) {
	blocks := make([]valueBlock, 0, len(r.groups))
	for _, group := range r.groups {
		if group.writer.Reads {
			continue // a compare-and-swap continues the block of the value that it replaced
		}

		b := valueBlock{firstToReturn: group.writer, lastCalled: group.writer}
		for ; group != nil; group = group.next {
			group.inBlock = true
			slices.SortStableFunc(group.reads, byCall)
			b.add(group.writer)
			for _, read := range group.reads {
				b.add(read)
			}
		}
		blocks = append(blocks, b)
	}

	for _, group := range r.groups {
		if !group.inBlock {
			return nil, registerViolation{group.writer}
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
func (r *registerChecker) concatenate(blocks []valueBlock) registerViolation {
	// latest is the operation with the latest call among those already in r.order.
	var latest *registerOp
	var latestBlock *valueBlock
	for k := range blocks {
		b := &blocks[k]
		for _, op := range b.ops {
			if latest != nil && op.ret < latest.call {
				return realTimeViolation(latestBlock, latest, b, op)
			}
			if latest == nil || op.call > latest.call {
				latest = op
				latestBlock = b
			}
			r.order = append(r.order, op)
		}
	}
	return nil
}

// realTimeViolation returns the violation that the register's values force lateOp to precede earlyOp, although lateOp
// was called after earlyOp returned. lateOp belongs to block a, and earlyOp to block b.
func realTimeViolation(a *valueBlock, lateOp *registerOp, b *valueBlock, earlyOp *registerOp) registerViolation {
	if a == b {
		return registerViolation{lateOp, earlyOp}
	}
	// Also list the write that starts each block, and the operations that force a to precede b.
	return registerViolation{lateOp, earlyOp, a.ops[0], a.firstToReturn, b.ops[0], b.lastCalled}
}

// insertFailedSwaps inserts each failed compare-and-swap into r.order at a position where the register differs from
// the expected value. It returns false if one of them has no such position.
func (r *registerChecker) insertFailedSwaps() bool {
	if len(r.failedSwaps) == 0 {
		return true
	}

	// firstReturn[k] is the earliest return in r.order[k:].
	firstReturn := make([]int64, len(r.order)+1)
	firstReturn[len(r.order)] = math.MaxInt64
	for k, op := range slices.Backward(r.order) {
		firstReturn[k] = min(firstReturn[k+1], op.ret)
	}

	// Each swap takes the first position that its value and real time allow. None can precede r.order[0], the initial
	// write.
	waiting := r.failedSwaps
	slices.SortFunc(waiting, byCall)
	var merged []*registerOp
	var value any
	swapDeadline := int64(math.MaxInt64) // the earliest return of a swap that waits for another value
	for k, op := range r.order {
		if op.call > swapDeadline {
			return false
		}
		merged = append(merged, op)
		if op.Writes {
			value = op.Written
		}

		var blocked []*registerOp
		swapDeadline = math.MaxInt64
		n := 0
		for ; n < len(waiting) && waiting[n].call <= min(firstReturn[k+1], swapDeadline); n++ {
			if swap := waiting[n]; swap.Read != value {
				merged = append(merged, swap)
			} else {
				blocked = append(blocked, swap)
				swapDeadline = min(swapDeadline, swap.ret)
			}
		}

		// Replace the n swaps just examined by those of them that are still blocked.
		waiting = waiting[n-len(blocked):]
		copy(waiting, blocked)
	}

	r.order = merged
	return len(waiting) == 0
}

func byCall(a, b *registerOp) int { return cmp.Compare(a.call, b.call) }
