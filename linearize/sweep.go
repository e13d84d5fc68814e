package linearize

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// sweep checks one partition in a single pass in time order, by tracking every possible combination of state and
// linearized pending operations (configuration). See "The sweep" in the package documentation.
type sweep[S, I, O any] struct {
	*modelChecker[S, I, O]
	// configs holds the states that are possible at the current time. next is a buffer for their successors.
	configs, next []configuration[S]
	// inFlight holds the operations that have been called and whose response is still to come.
	inFlight [64]sweepOp[I, O]
	// usedSlots has bit i set if inFlight[i] is occupied, and readOnlySlots if that operation is also read-only.
	usedSlots, readOnlySlots uint64
	unknown                  []*unknownClass[I, O]
	unknownByInput           map[any]*unknownClass[I, O]
	unknownByWritten         map[any][]*unknownClass[I, O]

	// checkpoint is the model's state at the last time when only one state was possible. If there are too many states
	// to track later, a depth-first search resumes from here.
	checkpoint configuration[S]
	// sinceCheckpoint holds the completed operations that the state saved in checkpoint does not include.
	sinceCheckpoint []sweepOp[I, O]
	gaveUp          bool

	feasible func(S) bool
	// stuck, if not nil, proves a violation: it is an operation whose response matches no possible state.
	stuck *sweepOp[I, O]
	// count is the number of operations that have been added to this checker.
	count int

	// probe is the history index of an operation with an impossible response, or −1 if there is none. That operation
	// is treated as a no-op, to find out which states it could have observed.
	probe int
	// probeStates collects the states that the operation blamed for a violation could have observed.
	probeStates []S
}

// sweepOp is an operation with its index in the history. out is nil if its outcome is unknown.
type sweepOp[I, O any] struct {
	*Event[I, O]
	index int
	out   *O
}

// configuration is a possible state of the model, with the set of pending operations that have taken effect in it.
type configuration[S any] struct {
	state S
	hash  uint64
	// linearized has bit i set if the pending operation sweep.inFlight[i] has taken effect in this state.
	linearized uint64
	// linearizedUnknown holds the sorted history indices of the operations with an unknown outcome that have taken
	// effect since sweep.checkpoint was saved.
	linearizedUnknown []int32
	last              *orderList
	// probeState identifies the state that the operation blamed for a violation saw in this linearization. It is a
	// 1-based index into sweep.probeStates, or 0 if that operation is not linearized.
	probeState int
}

// orderList is a linearization as a linked list, last operation first, so that linearizations can share prefixes.
type orderList struct {
	prev  *orderList
	index int32
	count int32
}

// unknownClass groups operations with an unknown outcome that would have the same effect. Being interchangeable, they
// need only be tried in call order.
type unknownClass[I, O any] struct {
	ops    []sweepOp[I, O]
	access Access
}

// newSweep returns a one-pass checker for a partition in state start. feasible, if not nil, prunes states.
func newSweep[S, I, O any](mc *modelChecker[S, I, O], start S, feasible func(S) bool) *sweep[S, I, O] {
	s := &sweep[S, I, O]{modelChecker: mc, feasible: feasible, probe: -1}
	s.checkpoint = configuration[S]{state: start, hash: mc.hash(start)}
	s.configs = append(s.configs, s.checkpoint)
	return s
}

// add feeds op, the next operation in call order, to the single-pass checker. It returns false if the history so far is
// not linearizable.
func (s *sweep[S, I, O]) add(op sweepOp[I, O]) bool {
	s.count++
	if !s.advanceTo(op.Call) {
		return false
	}

	switch {
	case op.out == nil:
		// An operation with an unknown outcome never returns, so it takes no slot in s.inFlight.
		s.addUnknown(op)
		return true
	case s.usedSlots == math.MaxUint64:
		// All 64 slots for operations in flight are taken.
		s.giveUp()
	}
	s.sinceCheckpoint = append(s.sinceCheckpoint, op)
	if s.gaveUp {
		return true
	}

	slot := bits.TrailingZeros64(^s.usedSlots) // the first free one
	s.inFlight[slot] = op
	s.usedSlots |= 1 << slot

	// Reads take effect as early as possible. The exception is s.probe, the operation blamed for a violation, for which
	// we collect the states that it could have seen.
	if op.index != s.probe && s.isReadOnly(op.Event) {
		s.readOnlySlots |= 1 << slot
		for k := range s.configs {
			s.linearizeReads(&s.configs[k])
		}
	}
	return true
}

// addUnknown records op, whose outcome is unknown, grouped with earlier operations that would have the same effect.
func (s *sweep[S, I, O]) addUnknown(op sweepOp[I, O]) {
	if s.unknownByInput == nil {
		s.unknownByInput = map[any]*unknownClass[I, O]{}
		s.unknownByWritten = map[any][]*unknownClass[I, O]{}
	}

	var effect Access
	var kind any
	if s.Access != nil {
		effect = s.Access(op.Input, nil)
		kind = effect
	} else {
		// The input's type may not be comparable, so its text serves as the map key.
		kind = fmt.Sprintf("%#v", op.Input)
	}

	class := s.unknownByInput[kind]
	if class == nil {
		class = &unknownClass[I, O]{access: effect}
		s.unknownByInput[kind] = class
		s.unknown = append(s.unknown, class)
		if s.Access != nil {
			s.unknownByWritten[effect.Written] = append(s.unknownByWritten[effect.Written], class)
		}
	}
	class.ops = append(class.ops, op)
}

// finish checks the operations still in flight at the end. It returns false if there is a violation.
func (s *sweep[S, I, O]) finish() bool { return s.advanceTo(math.MaxInt64) }

// advanceTo processes, in time order, the operations that return before endTime. It returns false on a violation.
func (s *sweep[S, I, O]) advanceTo(endTime int64) bool {
	for s.stuck == nil && s.usedSlots != 0 {
		// Find the operation that returns first. slots &= slots-1 clears the lowest bit, so this visits each used slot.
		first := bits.TrailingZeros64(s.usedSlots)
		for slots := s.usedSlots; slots != 0; slots &= slots - 1 {
			if slot := bits.TrailingZeros64(slots); s.inFlight[slot].Return < s.inFlight[first].Return {
				first = slot
			}
		}

		// MaxInt64 means the end of the history, which includes a return at that very time.
		if s.inFlight[first].Return >= endTime && endTime != math.MaxInt64 {
			break
		}
		s.processReturn(first)
	}
	return s.stuck == nil
}

// processReturn handles the return of s.inFlight[slot]. It linearizes that operation in every possible state, if
// necessary after other pending operations, and sets s.stuck if no state allows its response.
func (s *sweep[S, I, O]) processReturn(slot int) {
	bit := uint64(1) << slot
	op := s.inFlight[slot]
	s.next = s.next[:0]
	var relevant []*unknownClass[I, O]

	// A configuration that includes op goes to s.next. One in which another operation comes first is appended to
	// s.configs, where this loop reaches it later.
	for k := 0; k < len(s.configs); k++ {
		if len(s.configs)+len(s.next) > s.maxConfigs || s.budget.Exhausted {
			s.giveUp()
			return
		}

		from := s.configs[k]
		if from.linearized&bit != 0 {
			// op has already taken effect here. Clear its bit, because the slot will be reused.
			from.linearized &^= bit
			s.next = s.appendIfNew(s.next, &from)
			continue
		}
		if after, ok := s.linearize(&from, &op, bit); ok {
			after.linearized &^= bit
			s.next = s.appendIfNew(s.next, &after)
			if s.readOnlySlots&bit != 0 {
				continue // the other operations in flight can take effect later
			}
		}

		otherWrites := s.usedSlots &^ (from.linearized | bit | s.readOnlySlots)
		for slots := otherWrites; slots != 0; slots &= slots - 1 {
			other := bits.TrailingZeros64(slots)
			if after, ok := s.linearize(&from, &s.inFlight[other], 1<<other); ok {
				s.configs = s.appendIfNew(s.configs, &after)
			}
		}
		if relevant == nil {
			relevant = s.relevantUnknown()
		}
		for _, c := range relevant {
			s.linearizeUnknown(&from, c)
		}
	}

	if len(s.next) == 0 {
		s.stuck = new(op)
		return
	}

	s.configs, s.next = s.next, s.configs
	s.inFlight[slot] = sweepOp[I, O]{}
	s.usedSlots &^= bit
	s.readOnlySlots &^= bit
	if len(s.configs) == 1 {
		s.takeCheckpoint()
	}
}

// linearize returns config with operation t applied, or false if the model rejects t. inFlightMask has the bit for t's
// position in s.inFlight set, and is 0 if t's outcome is unknown.
func (s *sweep[S, I, O]) linearize(
	config *configuration[S], t *sweepOp[I, O], inFlightMask uint64,
) (configuration[S], bool) {
	s.budget.SpendOn(s.size(config.state))
	if t.index == s.probe {
		// t is the operation blamed for a violation. Ignore its response, and only note the state that it sees.
		after := *config
		after.linearized = config.linearized | inFlightMask
		after.probeState = s.recordProbeState(config.state)
		return after, true
	}

	state, ok := s.Step(config.state, t.Input, t.out)
	if !ok || s.feasible != nil && !s.feasible(state) {
		return configuration[S]{}, false
	}

	after := configuration[S]{
		state:             state,
		hash:              s.hash(state),
		linearized:        config.linearized | inFlightMask,
		linearizedUnknown: config.linearizedUnknown,
		last:              s.extendOrder(config.last, t.index),
		probeState:        config.probeState,
	}
	s.linearizeReads(&after)
	return after, true
}

// linearizeUnknown applies to config the first unused operation in c, a group of interchangeable operations with an
// unknown outcome. If that changes the state, it adds the result to the possible states, s.configs.
func (s *sweep[S, I, O]) linearizeUnknown(config *configuration[S], c *unknownClass[I, O]) {
	for k := range c.ops {
		t := &c.ops[k]
		at, placed := slices.BinarySearch(config.linearizedUnknown, int32(t.index))
		if placed {
			continue
		}

		after, ok := s.linearize(config, t, 0)
		if ok && !s.equal(after.state, config.state) {
			after.linearizedUnknown = slices.Insert(slices.Clone(config.linearizedUnknown), at, int32(t.index))
			s.configs = s.appendIfNew(s.configs, &after)
		}
		return
	}
}

// linearizeReads linearizes all pending read-only operations that are valid in c.state. Delaying them could not help.
func (s *sweep[S, I, O]) linearizeReads(c *configuration[S]) {
	for slots := s.readOnlySlots &^ c.linearized; slots != 0; slots &= slots - 1 {
		slot := bits.TrailingZeros64(slots)
		t := &s.inFlight[slot]
		s.budget.Spend()
		if _, ok := s.Step(c.state, t.Input, t.out); ok {
			c.linearized |= 1 << slot
			c.last = s.extendOrder(c.last, t.index)
		}
	}
}

// relevantUnknown returns the operations with an unknown outcome that could explain a pending operation's response.
// For a register, those are usually just the writes of the values being read. For other models, it returns all.
func (s *sweep[S, I, O]) relevantUnknown() []*unknownClass[I, O] {
	if s.Access == nil {
		return s.unknown
	}

	// The result is never nil from here on, because the caller takes nil to mean "not computed yet".
	found := []*unknownClass[I, O]{}
	if len(s.unknown) == 0 {
		return found
	}

	var values []any
	want := func(a Access) {
		if a.Reads && !slices.Contains(values, a.Read) {
			values = append(values, a.Read)
		}
	}
	for slots := s.usedSlots; slots != 0; slots &= slots - 1 {
		t := &s.inFlight[bits.TrailingZeros64(slots)]
		if t.index == s.probe {
			// The operation blamed for a violation could have observed any write.
			return s.unknown
		}
		effect := s.Access(t.Input, t.out)
		if effect.Mismatch {
			return s.unknown // any write can have made a compare-and-swap fail
		}
		want(effect)
	}

	// A compare-and-swap that writes a wanted value makes its old value wanted too.
	for k := 0; k < len(values); k++ {
		for _, c := range s.unknownByWritten[values[k]] {
			found = append(found, c)
			want(c.access)
		}
	}
	return found
}

// appendIfNew appends c to list, unless c is redundant: an element of list reaches the same state with the same
// pending operations, and uses no operation with an unknown outcome that c does not use.
func (s *sweep[S, I, O]) appendIfNew(list []configuration[S], c *configuration[S]) []configuration[S] {
	for k := range list {
		old := &list[k]
		if old.hash != c.hash || old.linearized != c.linearized || old.probeState != c.probeState {
			continue
		}
		if containsAll(c.linearizedUnknown, old.linearizedUnknown) && s.equal(old.state, c.state) {
			return list
		}
	}
	return append(list, *c)
}

// containsAll reports whether superset contains every element of subset. Both must be sorted.
func containsAll(superset, subset []int32) bool {
	for _, n := range subset {
		k, ok := slices.BinarySearch(superset, n)
		if !ok {
			return false
		}
		superset = superset[k+1:]
	}
	return true
}

// takeCheckpoint is called when only one state is possible. It saves that state as the starting point for a later
// search, and forgets the operations that led to it.
func (s *sweep[S, I, O]) takeCheckpoint() {
	c := &s.configs[0]
	// An operation with an unknown outcome takes effect at most once, so drop those that now have.
	if len(c.linearizedUnknown) > 0 {
		for _, class := range s.unknown {
			class.ops = slices.DeleteFunc(class.ops, func(t sweepOp[I, O]) bool {
				return slices.Contains(c.linearizedUnknown, int32(t.index))
			})
		}
		c.linearizedUnknown = nil
	}

	s.checkpoint = *c
	clear(s.sinceCheckpoint)
	s.sinceCheckpoint = s.sinceCheckpoint[:0]
	// Only the operations in flight that have not taken effect remain to be linearized.
	for slots := s.usedSlots &^ c.linearized; slots != 0; slots &= slots - 1 {
		s.sinceCheckpoint = append(s.sinceCheckpoint, s.inFlight[bits.TrailingZeros64(slots)])
	}
}

// giveUp abandons the single-pass check, and leaves all operations after s.checkpoint to a depth-first search.
func (s *sweep[S, I, O]) giveUp() {
	s.gaveUp = true
	s.usedSlots = 0
	s.configs, s.next = nil, nil
	clear(s.inFlight[:])
}

// remainingSegment returns the operations that an abandoned single-pass check has left for a depth-first search, with
// the state that precedes them.
func (s *sweep[S, I, O]) remainingSegment() *segment[S] {
	rest := s.sinceCheckpoint
	for _, c := range s.unknown {
		rest = append(rest, c.ops...)
	}

	ops := make([]int, len(rest))
	for n, t := range rest {
		ops[n] = t.index
	}
	return &segment[S]{
		start: s.checkpoint.state, before: s.checkpoint.last, ops: s.sortedByCall(ops),
		partitionSize: s.count, feasible: s.feasible,
	}
}

// reportViolation stores in v that operation s.stuck can't be linearized. The message lists possibleStates, the states
// that the operation could have observed.
func (s *sweep[S, I, O]) reportViolation(v *Verdict, possibleStates []S) {
	longest := s.checkpoint.last
	for _, c := range s.configs {
		if c.last.length() > longest.length() {
			longest = c.last
		}
	}

	v.Result, v.Rule = Violation, RuleNoOrder
	v.Order = longest.order()
	v.Conflict = []int{s.stuck.index}
	v.Reason = fmt.Sprintf("%s can't be right: between its call and its return the state could %s",
		s.describeOp(s.stuck.index), formatStates(possibleStates))
}

// extendOrder appends opIndex to the partial linearization prefix. It returns nil if s does not record linearizations.
func (s *sweep[S, I, O]) extendOrder(prefix *orderList, opIndex int) *orderList {
	if s.resultOnly {
		return nil
	}
	return prefix.extend(opIndex)
}

// extend returns the linearization in which opIndex follows l.
func (l *orderList) extend(opIndex int) *orderList {
	return &orderList{l, int32(opIndex), l.length() + 1}
}

// length returns the number of operations in the linearization. A nil list is empty.
func (l *orderList) length() int32 {
	if l == nil {
		return 0
	}
	return l.count
}

// order returns the linearization as history indices, first to last.
func (l *orderList) order() []int {
	if l == nil {
		return nil
	}
	order := make([]int, l.count)
	for ; l != nil; l = l.prev {
		order[l.count-1] = int(l.index)
	}
	return order
}

// recordProbeState records state as one that the operation blamed for a violation could have observed, for use in the
// error message. It returns the state's 1-based index in s.probeStates, which has no duplicates.
func (s *sweep[S, I, O]) recordProbeState(state S) int {
	for k := range s.probeStates {
		if s.equal(s.probeStates[k], state) {
			return k + 1
		}
	}
	s.probeStates = append(s.probeStates, state)
	return len(s.probeStates)
}

// possibleStates returns the states that the operation at probeIndex in the history could have observed, given the
// responses of the other operations at opIndices. It returns nil if there are too many states to track.
func (mc *modelChecker[S, I, O]) possibleStates(opIndices []int, probeIndex int) []S {
	// Repeat the sweep, with somewhat more steps than the check has taken so far.
	const extraSteps = 4096
	checker := *mc
	checker.budget.Limit = 2*mc.budget.Steps + extraSteps
	checker.resultOnly = true
	// A model may merge states that no response can tell apart, but the reader can.
	checker.Equal = func(a, b S) bool { return mc.equal(a, b) && fmt.Sprint(a) == fmt.Sprint(b) }

	op := &mc.history[probeIndex]
	s := newSweep(&checker, mc.InitialState(op.Input), nil)
	s.probe = probeIndex
	for _, i := range mc.sortedByCall(opIndices) {
		if mc.history[i].Call <= op.Return {
			s.add(mc.sweepOp(i))
		}
	}

	s.advanceTo(op.Return)
	slot := slices.IndexFunc(s.inFlight[:], func(t sweepOp[I, O]) bool { return t.Event == op })
	if slot < 0 {
		// The sweep gave up, which clears inFlight.
		return nil
	}
	s.processReturn(slot)

	// Keep the states that a surviving configuration refers to. probeState counts from 1.
	var states []S
	for k := range s.probeStates {
		if slices.ContainsFunc(s.configs, func(c configuration[S]) bool { return c.probeState == k+1 }) {
			states = append(states, s.probeStates[k])
		}
	}
	return states
}

// formatStates completes the sentence "the state could …", for example with "be 1, 2 or 3".
func formatStates[S any](states []S) string {
	const maxListed = 4
	texts := make([]string, 0, maxListed)
	for _, s := range states[:min(len(states), maxListed)] {
		if any(s) == nil {
			texts = append(texts, "nil")
			continue
		}
		texts = append(texts, format.Shorten(fmt.Sprint(s)))
	}

	switch n := len(states); {
	case n == 0:
		// An empty list means that there were too many states to track.
		return "have many values, none of which fits"
	case n == 1:
		return "only be " + texts[0]
	case n > maxListed:
		return fmt.Sprintf("be %s or one of %d others", strings.Join(texts, ", "), n-maxListed)
	}
	return "be " + strings.Join(texts[:len(texts)-1], ", ") + " or " + texts[len(texts)-1]
}
