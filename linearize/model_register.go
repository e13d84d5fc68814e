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
	// Misses is set if the operation observed any value except Read, like a failed compare-and-swap.
	Misses bool
}

// registerJudge checks a register in O(n log n) time if every observed value was written exactly once. See "Registers
// with unique values" in the package documentation.
type registerJudge struct {
	all     []access
	writers map[any][]*access // by the value written
	// clusters lists all value groups. byValue indexes those whose value was observed.
	clusters []*cluster
	found    map[any]*cluster
	missed   []*access
	order    []*access
}

// access is an operation on the register. If its outcome is unknown, it never returns. The initial value counts as
// written by operation −1 before all others.
type access struct {
	Access
	number    int
	known     bool
	call, ret int64
}

// cluster holds the write of one value and the reads that observed it.
type cluster struct {
	writer *access
	reads  []*access
	// next is the group of the compare-and-swap that replaced this value, or nil.
	next *cluster
}

// block is a chain of value groups linked by compare-and-swaps. Its operations are adjacent in every linearization.
type block struct {
	ops         []*access
	first, last *access
}

// misfit explains why a register is not linearizable. reason is about the first operation of conflict.
type misfit struct {
	reason   string
	conflict []*access
}

// judgeRegister returns a linearization of a segment, or the reason why there is none. It returns neither if it can't
// decide.
func judgeRegister[S, I, O any](j *modelJudge[S, I, O], part section[S]) (order []int, wrong *misfit) {
	if j.Access == nil {
		return nil, nil
	}
	initial, known := j.Value(part.start)
	if !known {
		return nil, nil
	}
	r := &registerJudge{writers: map[any][]*access{}, found: map[any]*cluster{}, all: make([]access, len(part.ops))}
	for n, i := range part.ops {
		a := &r.all[n]
		a.number, a.known, a.call, a.ret = i, j.known(i), j.history[i].Call, j.returns(i)
		var out *O
		if a.known {
			out = &j.history[i].Output
		}
		a.Access = j.Access(j.history[i].Input, out)
	}
	j.steps += int64(len(part.ops))
	start := access{Access: Access{Writes: true, Written: initial}, number: -1, known: true, call: math.MinInt64, ret: math.MinInt64}
	sure, wrong := r.judge(&start)
	if wrong != nil || !sure {
		return nil, wrong
	}
	order = make([]int, 0, len(r.order))
	for _, a := range r.order {
		if a.number >= 0 {
			order = append(order, a.number)
		}
	}
	return order, nil
}

// judge builds a linearization in r.order, unless it finds a violation or can't decide.
func (r *registerJudge) judge(start *access) (sure bool, wrong *misfit) {
	if sure, wrong = r.cluster(start); !sure || wrong != nil {
		return sure, wrong
	}
	if wrong = r.join(); wrong != nil {
		return true, wrong
	}
	blocks, wrong := r.blocks()
	if wrong == nil {
		wrong = r.line(blocks)
	}
	if wrong != nil {
		return true, wrong
	}
	return r.placeMissed(), nil
}

// cluster groups the operations by value, and finds the writer of each value.
func (r *registerJudge) cluster(start *access) (sure bool, wrong *misfit) {
	var finders []*access
	for n := range r.all {
		a := &r.all[n]
		if a.Reads && a.Read == a.Written {
			a.Writes = false // it did not change the value
		}
		switch {
		case a.Misses:
			r.missed = append(r.missed, a)
			continue
		case a.Writes:
			r.writers[a.Written] = append(r.writers[a.Written], a)
		}
		if a.known && a.Reads {
			finders = append(finders, a)
		}
	}
	r.found[start.Written] = r.begin(start)
	sure = true
	for k := 0; k < len(finders); k++ {
		a := finders[k]
		c, writers := r.found[a.Read], r.writers[a.Read]
		switch {
		case len(writers) > 1 || len(writers) == 1 && c != nil && c.writer == start:
			sure = false // the writer is ambiguous; continue, because another value may have none
			continue
		case c == nil && len(writers) == 0:
			return true, &misfit{fmt.Sprintf("found %v, which no operation wrote", a.Read), []*access{a}}
		case c == nil:
			w := writers[0]
			c = r.begin(w)
			r.found[a.Read] = c
			if !w.known && w.Reads {
				finders = append(finders, w) // it took effect, so its comparison succeeded
			}
		}
		if !a.Writes {
			c.reads = append(c.reads, a)
		}
	}
	if !sure {
		return false, nil
	}
	for n := range r.all {
		if a := &r.all[n]; a.known && a.Writes && (r.found[a.Written] == nil || r.found[a.Written].writer != a) {
			r.begin(a) // no operation found its value
		}
	}
	return true, nil
}

func (r *registerJudge) begin(writer *access) *cluster {
	c := &cluster{writer: writer}
	r.clusters = append(r.clusters, c)
	return c
}

// join links each group that starts with a compare-and-swap to the group whose value it replaced.
func (r *registerJudge) join() *misfit {
	for _, c := range r.clusters {
		if !c.writer.Reads {
			continue
		}
		before := r.found[c.writer.Read]
		if before.next != nil {
			reason := fmt.Sprintf("replaced %v, which was written only once and had already been replaced", c.writer.Read)
			return &misfit{reason, []*access{c.writer, before.next.writer}}
		}
		before.next = c
	}
	return nil
}

// blocks returns the blocks in an order that is valid if any is. A cycle of compare-and-swaps is a violation.
func (r *registerJudge) blocks() ([]block, *misfit) {
	blocks := make([]block, 0, len(r.clusters))
	left := make(map[*cluster]bool, len(r.clusters))
	for _, c := range r.clusters {
		left[c] = true
	}
	for _, c := range r.clusters {
		if c.writer.Reads {
			continue
		}
		b := block{first: c.writer, last: c.writer}
		for ; c != nil; c = c.next {
			delete(left, c)
			slices.SortStableFunc(c.reads, func(a, b *access) int { return cmp.Compare(a.call, b.call) })
			b.add(c.writer)
			for _, a := range c.reads {
				b.add(a)
			}
		}
		blocks = append(blocks, b)
	}
	for _, c := range r.clusters {
		if left[c] {
			return nil, &misfit{fmt.Sprintf("found %v, which could only result from its own write", c.writer.Read), []*access{c.writer}}
		}
	}
	slices.SortStableFunc(blocks, func(a, b block) int {
		// On a tie, a block that fits into one instant comes first.
		return cmp.Or(cmp.Compare(a.moment(), b.moment()), a.lasts()-b.lasts())
	})
	return blocks, nil
}

func (b *block) add(a *access) {
	b.ops = append(b.ops, a)
	if a.ret < b.first.ret {
		b.first = a
	}
	if a.call > b.last.call {
		b.last = a
	}
}

// moment returns the earlier of the block's first return and its last call.
func (b *block) moment() int64 { return min(b.first.ret, b.last.call) }

// lasts returns 0 if all operations of the block can take effect at one instant, and 1 otherwise.
func (b *block) lasts() int {
	if b.first.ret < b.last.call {
		return 1
	}
	return 0
}

// line concatenates the blocks into r.order. It returns a violation if that order contradicts real time.
func (r *registerJudge) line(blocks []block) *misfit {
	var latest *access
	var of *block
	for k := range blocks {
		b := &blocks[k]
		for _, a := range b.ops {
			if latest != nil && a.ret < latest.call {
				return against(of, latest, b, a)
			}
			if latest == nil || a.call > latest.call {
				latest, of = a, b
			}
			r.order = append(r.order, a)
		}
	}
	return nil
}

// against describes a violation: late, in block a, must precede early, in block b, but was called after early
// returned.
func against(a *block, late *access, b *block, early *access) *misfit {
	m := &misfit{conflict: []*access{late, early}}
	if a == b {
		m.reason = fmt.Sprintf("had to come before operation %d, which had already returned", early.number)
		return m
	}
	m.reason = "found a value that was written once and had been replaced"
	m.conflict = append(m.conflict, a.ops[0], a.first, b.ops[0], b.last)
	return m
}

// placeMissed inserts each failed compare-and-swap at a position where the register differs from the expected value.
// It returns false if there is no such position.
func (r *registerJudge) placeMissed() bool {
	if len(r.missed) == 0 {
		return true
	}
	slices.SortFunc(r.missed, func(a, b *access) int { return cmp.Compare(a.call, b.call) })
	places := newPlaces(r.order)
	at := make(map[*access]int, len(r.missed))
	byReturn := slices.Clone(r.missed)
	slices.SortFunc(byReturn, func(a, b *access) int { return cmp.Compare(a.ret, b.ret) })
	floor := 0 // the highest position among the mismatches that returned earlier
	for _, a := range r.missed {
		for len(byReturn) > 0 && byReturn[0].ret < a.call {
			floor, byReturn = max(floor, at[byReturn[0]]), byReturn[1:]
		}
		place := max(floor, places.after(a.call))
		if places.values[place] == a.Read {
			place = places.changes[place]
		}
		if place > places.before(a.ret) {
			return false
		}
		at[a] = place
	}
	slices.SortStableFunc(r.missed, func(a, b *access) int { return at[a] - at[b] })
	order, left := make([]*access, 0, len(r.order)+len(r.missed)), r.missed
	for n, a := range r.order {
		for ; len(left) > 0 && at[left[0]] == n; left = left[1:] {
			order = append(order, left[0])
		}
		order = append(order, a)
	}
	r.order = slices.Concat(order, left)
	return true
}

// places indexes the positions at which an operation can be inserted into an order. Position n is before the n-th
// operation.
type places struct {
	// values holds the register's value at each position, and nextChange the next position with a different value.
	values  []any
	changes []int
	// byReturn holds lower bounds, sorted by return time. byCall holds upper bounds, sorted by call time.
	byReturn, byCall []placed
}

// placed is the bound on insertion positions that a call or return at some time imposes.
type placed struct {
	moment int64
	place  int
}

func newPlaces(order []*access) *places {
	n := len(order)
	p := &places{values: make([]any, n+1), changes: make([]int, n+1), byReturn: make([]placed, n), byCall: make([]placed, n)}
	for k, a := range order {
		p.values[k+1] = p.values[k]
		if a.Writes {
			p.values[k+1] = a.Written
		}
		p.byReturn[k], p.byCall[k] = placed{a.ret, k + 1}, placed{a.call, k}
	}
	p.changes[n] = n + 1
	for k := n - 1; k >= 0; k-- {
		p.changes[k] = p.changes[k+1]
		if p.values[k] != p.values[k+1] {
			p.changes[k] = k + 1
		}
	}
	byMoment := func(a, b placed) int { return cmp.Compare(a.moment, b.moment) }
	slices.SortFunc(p.byReturn, byMoment)
	slices.SortFunc(p.byCall, byMoment)
	for k := 1; k < n; k++ {
		p.byReturn[k].place = max(p.byReturn[k].place, p.byReturn[k-1].place)
		p.byCall[n-1-k].place = min(p.byCall[n-1-k].place, p.byCall[n-k].place)
	}
	return p
}

// after returns the first position after all operations that returned before a time.
func (p *places) after(moment int64) int {
	k, _ := slices.BinarySearchFunc(p.byReturn, moment, func(e placed, m int64) int { return cmp.Compare(e.moment, m) })
	if k == 0 {
		return 0
	}
	return p.byReturn[k-1].place
}

// before returns the last position before all operations that were called after a time.
func (p *places) before(moment int64) int {
	k, _ := slices.BinarySearchFunc(p.byCall, moment+1, func(e placed, m int64) int { return cmp.Compare(e.moment, m) })
	if k == len(p.byCall) {
		return len(p.byCall)
	}
	return p.byCall[k].place
}
