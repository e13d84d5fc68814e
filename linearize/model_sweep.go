package linearize

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
)

// sweep checks one partition in real-time order, by tracking every possible configuration. See "The sweep" in the
// package documentation.
type sweep[S, I, O any] struct {
	*modelJudge[S, I, O]
	// configs holds the current configurations. next is a buffer for their successors.
	configs, next []config[S]
	// open holds the operations in flight that will get a response, one per slot. usedSlots has a bit for each
	// occupied slot, and readOnlySlots one for each slot whose operation changes nothing.
	open          [64]task[I, O]
	used, readers uint64
	lost          []*lostClass[I, O]
	lostByKind    map[any]*lostClass[I, O]
	lostByWritten map[any][]*lostClass[I, O]

	// start is the last single configuration, and sinceCheckpoint holds the operations with a response that have not
	// taken effect in it. If the sweep gives up, a search continues from there.
	start config[S]
	held  []task[I, O]
	wide  bool

	feasible func(S) bool
	// stuck is the operation that is valid in no configuration, or nil.
	stuck *task[I, O]
	// count is the number of operations so far.
	count int

	// asked is the index of an operation that is treated as a no-op, or −1. The states in which it could take effect
	// are collected in probeStates, to explain a violation.
	asked int
	met   []S
}

// task is an operation with its index in the history. out is nil if its outcome is unknown or its response is
// ignored.
type task[I, O any] struct {
	*Event[I, O]
	number int
	out    *O
}

// config is a possible state, together with the unfinished operations that have already taken effect in it.
type config[S any] struct {
	state S
	hash  uint64
	// placed has a bit for the slot of each operation in flight that has taken effect. placedUnknown holds the sorted
	// indices of the operations with an unknown outcome that have taken effect since the checkpoint.
	placed uint64
	lost   []int32
	last   *link
	// met is the 1-based index in sweep.probeStates of the state in which the probe took effect, or 0.
	met int
}

// link is a linearization as a linked list, last operation first, so that configurations can share prefixes.
type link struct {
	before *link
	number int32
	count  int32
}

// lostClass holds equivalent operations with an unknown outcome. It is enough to try them in call order.
type lostClass[I, O any] struct {
	tasks []task[I, O]
	does  Access
}

func newSweep[S, I, O any](j *modelJudge[S, I, O], start S, feasible func(S) bool) *sweep[S, I, O] {
	s := &sweep[S, I, O]{modelJudge: j, feasible: feasible, asked: -1}
	s.start = config[S]{state: start, hash: j.hash(start)}
	s.configs = append(s.configs, s.start)
	return s
}

// add processes the next operation in call order. It returns false if there is a violation.
func (s *sweep[S, I, O]) add(t task[I, O]) bool {
	s.count++
	if !s.returnsBefore(t.Call) {
		return false
	}
	switch {
	case t.out == nil:
		s.lose(t)
		return true
	case s.used == math.MaxUint64:
		s.giveUp()
	}
	s.held = append(s.held, t)
	if s.wide {
		return true
	}
	slot := bits.TrailingZeros64(^s.used)
	s.open[slot] = t
	s.used |= 1 << slot
	if t.number != s.asked && s.ReadOnly != nil && s.ReadOnly(t.Input, t.out) {
		s.readers |= 1 << slot
		for k := range s.configs {
			s.read(&s.configs[k])
		}
	}
	return true
}

// lose adds an operation with an unknown outcome to its class.
func (s *sweep[S, I, O]) lose(t task[I, O]) {
	if s.lostByKind == nil {
		s.lostByKind, s.lostByWritten = map[any]*lostClass[I, O]{}, map[any][]*lostClass[I, O]{}
	}
	var does Access
	var kind any
	if s.Access != nil {
		does = s.Access(t.Input, nil)
		kind = does
	} else {
		kind = fmt.Sprintf("%#v", t.Input)
	}
	c := s.lostByKind[kind]
	if c == nil {
		c = &lostClass[I, O]{does: does}
		s.lostByKind[kind] = c
		s.lost = append(s.lost, c)
		if s.Access != nil {
			s.lostByWritten[does.Written] = append(s.lostByWritten[does.Written], c)
		}
	}
	c.tasks = append(c.tasks, t)
}

// finish judges the operations still under way at the end. It returns false if there is a
// violation.
func (s *sweep[S, I, O]) finish() bool { return s.returnsBefore(math.MaxInt64) }

// returnsBefore processes, in order, all returns before a time. It returns false if there is a violation.
func (s *sweep[S, I, O]) returnsBefore(moment int64) bool {
	for s.stuck == nil && s.used != 0 {
		first := bits.TrailingZeros64(s.used)
		for left := s.used; left != 0; left &= left - 1 {
			if slot := bits.TrailingZeros64(left); s.open[slot].Return < s.open[first].Return {
				first = slot
			}
		}
		if s.open[first].Return >= moment && moment != math.MaxInt64 {
			break
		}
		s.returned(first)
	}
	return s.stuck == nil
}

// returned replaces the configurations by those in which the slot's operation has taken
// effect.
func (s *sweep[S, I, O]) returned(slot int) {
	bit, op := uint64(1)<<slot, s.open[slot]
	s.next = s.next[:0]
	var lost []*lostClass[I, O]
	for k := 0; k < len(s.configs); k++ {
		if len(s.configs)+len(s.next) > s.most || s.stopped {
			s.giveUp()
			return
		}
		from := s.configs[k]
		if from.placed&bit != 0 {
			from.placed &^= bit
			s.next = s.keep(s.next, &from)
			continue
		}
		if after, ok := s.place(&from, &op, bit); ok {
			after.placed &^= bit
			s.next = s.keep(s.next, &after)
			if s.readers&bit != 0 {
				continue // the other operations under way can take effect later
			}
		}
		for left := s.used &^ from.placed &^ bit &^ s.readers; left != 0; left &= left - 1 {
			other := bits.TrailingZeros64(left)
			if after, ok := s.place(&from, &s.open[other], 1<<other); ok {
				s.configs = s.keep(s.configs, &after)
			}
		}
		if lost == nil {
			lost = s.wanted()
		}
		for _, c := range lost {
			s.placeLost(&from, c)
		}
	}
	if len(s.next) == 0 {
		s.stuck = &op
		return
	}
	s.configs, s.next = s.next, s.configs
	s.open[slot] = task[I, O]{}
	s.used &^= bit
	s.readers &^= bit
	if len(s.configs) == 1 {
		s.settle()
	}
}

// place returns the configuration after one more operation. It returns false if the answer
// does not fit.
func (s *sweep[S, I, O]) place(from *config[S], t *task[I, O], bit uint64) (config[S], bool) {
	s.spend()
	if t.number == s.asked {
		after := *from
		after.placed, after.met = from.placed|bit, s.meet(from.state)
		return after, true
	}
	state, ok := s.Step(from.state, t.Input, t.out)
	if !ok || s.feasible != nil && !s.feasible(state) {
		return config[S]{}, false
	}
	after := config[S]{state: state, hash: s.hash(state), placed: from.placed | bit, lost: from.lost, last: s.link(from.last, t.number), met: from.met}
	s.read(&after)
	return after, true
}

// placeLost adds the configuration after the next operation of a class, if it changes the
// state.
func (s *sweep[S, I, O]) placeLost(from *config[S], c *lostClass[I, O]) {
	for k := range c.tasks {
		t := &c.tasks[k]
		at, placed := slices.BinarySearch(from.lost, int32(t.number))
		if placed {
			continue
		}
		after, ok := s.place(from, t, 0)
		if ok && !s.equal(after.state, from.state) {
			after.lost = slices.Insert(slices.Clone(from.lost), at, int32(t.number))
			s.configs = s.keep(s.configs, &after)
		}
		return
	}
}

// read linearizes all read-only operations in flight that are valid in a configuration. Delaying them could not help.
func (s *sweep[S, I, O]) read(c *config[S]) {
	for left := s.readers &^ c.placed; left != 0; left &= left - 1 {
		slot := bits.TrailingZeros64(left)
		t := &s.open[slot]
		s.spend()
		if _, ok := s.Step(c.state, t.Input, t.out); ok {
			c.placed |= 1 << slot
			c.last = s.link(c.last, t.number)
		}
	}
}

// wanted returns the classes of operations with an unknown outcome that may be needed now. For a register, these
// write a value that an operation in flight observed; a failed compare-and-swap may need any of them.
func (s *sweep[S, I, O]) wanted() []*lostClass[I, O] {
	if s.Access == nil {
		return s.lost
	}
	found := []*lostClass[I, O]{}
	if len(s.lost) == 0 {
		return found
	}
	var values []any
	want := func(a Access) {
		if a.Reads && !slices.Contains(values, a.Read) {
			values = append(values, a.Read)
		}
	}
	for left := s.used; left != 0; left &= left - 1 {
		t := &s.open[bits.TrailingZeros64(left)]
		if t.number == s.asked {
			return s.lost
		}
		does := s.Access(t.Input, t.out)
		if does.Misses {
			return s.lost
		}
		want(does)
	}
	for k := 0; k < len(values); k++ {
		for _, c := range s.lostByWritten[values[k]] {
			found = append(found, c)
			want(c.does)
		}
	}
	return found
}

// keep appends a configuration to a list, unless the list has an equal one that has used only a subset of its
// operations with an unknown outcome.
func (s *sweep[S, I, O]) keep(list []config[S], c *config[S]) []config[S] {
	for k := range list {
		old := &list[k]
		if old.hash == c.hash && old.placed == c.placed && old.met == c.met && containsAll(c.lost, old.lost) && s.equal(old.state, c.state) {
			return list
		}
	}
	return append(list, *c)
}

// containsAll reports whether an ascending list contains all elements of another.
func containsAll(all, some []int32) bool {
	for _, n := range some {
		k, ok := slices.BinarySearch(all, n)
		if !ok {
			return false
		}
		all = all[k+1:]
	}
	return true
}

// settle makes the only remaining configuration the checkpoint, and forgets the operations that have taken effect in
// it.
func (s *sweep[S, I, O]) settle() {
	c := &s.configs[0]
	if len(c.lost) > 0 {
		for _, class := range s.lost {
			class.tasks = slices.DeleteFunc(class.tasks, func(t task[I, O]) bool { return slices.Contains(c.lost, int32(t.number)) })
		}
		c.lost = nil
	}
	s.start = *c
	clear(s.held)
	s.held = s.held[:0]
	for left := s.used &^ c.placed; left != 0; left &= left - 1 {
		s.held = append(s.held, s.open[bits.TrailingZeros64(left)])
	}
}

// giveUp leaves everything after the checkpoint to a search.
func (s *sweep[S, I, O]) giveUp() {
	s.wide, s.used = true, 0
	s.configs, s.next, s.open = nil, nil, [64]task[I, O]{}
}

// rest returns the operations that have not taken effect at the checkpoint, those with an unknown outcome last.
func (s *sweep[S, I, O]) rest() []task[I, O] {
	rest := slices.Clone(s.held)
	for _, c := range s.lost {
		rest = append(rest, c.tasks...)
	}
	return rest
}

// section returns the operations that a search has to judge.
func (s *sweep[S, I, O]) section() section[S] {
	rest := s.rest()
	ops := make([]int, len(rest))
	for n, t := range rest {
		ops[n] = t.number
	}
	return section[S]{start: s.start.state, before: s.start.last, ops: ops, whole: s.count, feasible: s.feasible}
}

// violation sets the verdict for the stuck operation. possible lists the states in which it could have taken effect.
func (s *sweep[S, I, O]) violation(v *Verdict, possible []S) {
	longest := s.start.last
	for _, c := range s.configs {
		if c.last.length() > longest.length() {
			longest = c.last
		}
	}
	v.Result, v.Steps, v.Rule, v.Order = Violation, s.steps, RuleNoOrder, longest.order()
	v.Conflict = []int{s.stuck.number}
	v.Reason = fmt.Sprintf("%s can't be right: between its call and its answer the state could %s", s.words(s.stuck.number), statesWords(possible))
}

// link appends an operation to a linearization. It returns nil if the caller needs only the result.
func (s *sweep[S, I, O]) link(before *link, number int) *link {
	if s.forgetful {
		return nil
	}
	return &link{before, int32(number), before.length() + 1}
}

// length returns the number of operations in an order.
func (l *link) length() int32 {
	if l == nil {
		return 0
	}
	return l.count
}

// order returns the indices of the operations, first to last.
func (l *link) order() []int {
	if l == nil {
		return nil
	}
	order := make([]int, l.count)
	for ; l != nil; l = l.before {
		order[l.count-1] = int(l.number)
	}
	return order
}
