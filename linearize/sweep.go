package linearize

import (
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// sweep checks one partition in a single pass in time order, by tracking every possible combination of state and
// linearized pending operations (configuration). See "The sweep" in the package documentation.
type sweep[S, I, O any] struct {
	*modelChecker[S, I, O]
	// configs holds the states that are possible at the current time. next is a buffer for their successors.
	configs, next []configuration[S]
	// inFlight holds the operations that have been called and whose response is still to come. Here and below, an
	// operation is its index in the history.
	inFlight [64]int
	// usedSlots has bit i set if inFlight[i] is occupied, and readOnlySlots if that operation is also read-only.
	usedSlots, readOnlySlots uint64
	unknown                  []*unknownClass
	unknownByInput           map[any]*unknownClass
	unknownByWritten         map[any][]*unknownClass

	// checkpoint is the model's state at the last time when only one state was possible. If there are too many states
	// to track later, a depth-first search resumes from here.
	checkpoint configuration[S]
	// sinceCheckpoint holds the completed operations that the state saved in checkpoint does not include.
	sinceCheckpoint []int
	gaveUp          bool

	feasible func(S) bool
	// stuck, unless it is −1, proves a violation: it is an operation whose response matches no possible state.
	stuck int

	// probe is the history index of an operation with an impossible response, or −1 if there is none. That operation
	// is treated as a no-op, to find out which states it could have observed.
	probe int
	// probeStates collects the states that the operation blamed for a violation could have observed.
	probeStates []S
}

// configuration is a possible state of the model, with the set of pending operations that have taken effect in it.
type configuration[S any] struct {
	state S
	hash  uint64
	// linearized has bit i set if the pending operation sweep.inFlight[i] has taken effect in this state.
	linearized uint64
	// linearizedUnknown holds the sorted history indices of the operations with an unknown outcome that have taken
	// effect since sweep.checkpoint was saved.
	linearizedUnknown []int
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
type unknownClass struct {
	ops    []int
	access Access
}

// newSweep returns a one-pass checker for a partition in state start. feasible, if not nil, prunes states.
func (mc *modelChecker[S, I, O]) newSweep(start S, feasible func(S) bool) *sweep[S, I, O] {
	s := &sweep[S, I, O]{
		modelChecker: mc, feasible: feasible, stuck: -1, probe: -1,
		unknownByInput: map[any]*unknownClass{}, unknownByWritten: map[any][]*unknownClass{},
	}
	s.checkpoint = configuration[S]{state: start, hash: mc.hash(start)}
	s.configs = append(s.configs, s.checkpoint)
	return s
}

// add processes the call of operation i, the next in call order, and the returns before it.
func (s *sweep[S, I, O]) add(i int) {
	op := &s.history[i]
	s.advanceTo(op.Call)

	switch {
	case s.stuck >= 0:
		return
	case op.Outcome == Unknown:
		// An operation with an unknown outcome never returns, so it takes no slot in s.inFlight.
		s.addUnknown(i)
		return
	case s.usedSlots == math.MaxUint64:
		// All 64 slots for operations in flight are taken.
		s.giveUp()
	}
	s.sinceCheckpoint = append(s.sinceCheckpoint, i)
	if s.gaveUp {
		return
	}

	slot := bits.TrailingZeros64(^s.usedSlots) // the first free one
	s.inFlight[slot] = i
	s.usedSlots |= 1 << slot

	// Reads take effect as early as possible. The exception is s.probe, the operation blamed for a violation, for which
	// we collect the states that it could have seen.
	if i != s.probe && s.isReadOnly(op) {
		s.readOnlySlots |= 1 << slot
		for k := range s.configs {
			s.linearizeReads(&s.configs[k])
		}
	}
}

// addUnknown records operation i, whose outcome is unknown, grouped with earlier ones that would have the same effect.
func (s *sweep[S, I, O]) addUnknown(i int) {
	var effect Access
	var kind any
	if s.Access != nil {
		effect = s.Access(s.history[i].Input, nil)
		kind = effect
	} else {
		// The input's type may not be comparable, so its text serves as the map key.
		kind = fmt.Sprintf("%#v", s.history[i].Input)
	}

	class := s.unknownByInput[kind]
	if class == nil {
		class = &unknownClass{access: effect}
		s.unknownByInput[kind] = class
		s.unknown = append(s.unknown, class)
		s.unknownByWritten[effect.Written] = append(s.unknownByWritten[effect.Written], class)
	}
	class.ops = append(class.ops, i)
}

// advanceTo processes, in time order, the operations that return before endTime. It stops at a violation.
func (s *sweep[S, I, O]) advanceTo(endTime int64) {
	returnOf := func(slot int) int64 { return s.history[s.inFlight[slot]].Return }
	for s.stuck < 0 && s.usedSlots != 0 {
		// Find the operation that returns first. slots &= slots-1 clears the lowest bit, so this visits each used slot.
		first := bits.TrailingZeros64(s.usedSlots)
		for slots := s.usedSlots; slots != 0; slots &= slots - 1 {
			if slot := bits.TrailingZeros64(slots); returnOf(slot) < returnOf(first) {
				first = slot
			}
		}

		// MaxInt64 means the end of the history, which includes a return at that very time.
		if returnOf(first) >= endTime && endTime != math.MaxInt64 {
			break
		}
		s.processReturn(first)
	}
}

// processReturn handles the return of s.inFlight[slot]. It linearizes that operation in every possible state, if
// necessary after other pending operations, and sets s.stuck if no state allows its response.
func (s *sweep[S, I, O]) processReturn(slot int) {
	bit := uint64(1) << slot
	op := s.inFlight[slot]
	s.next = s.next[:0]
	var relevant []*unknownClass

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
		if after, ok := s.linearize(&from, op, bit); ok {
			after.linearized &^= bit
			s.next = s.appendIfNew(s.next, &after)
			if s.readOnlySlots&bit != 0 {
				continue // the other operations in flight can take effect later
			}
		}

		otherWrites := s.usedSlots &^ (from.linearized | bit | s.readOnlySlots)
		for slots := otherWrites; slots != 0; slots &= slots - 1 {
			other := bits.TrailingZeros64(slots)
			if after, ok := s.linearize(&from, s.inFlight[other], 1<<other); ok {
				s.configs = s.appendIfNew(s.configs, &after)
			}
		}
		if relevant == nil {
			relevant = s.relevantUnknown()
		}
		for _, c := range relevant {
			if len(s.configs) > s.maxConfigs {
				break // the outer loop gives up next
			}
			s.linearizeUnknown(&from, c)
		}
	}

	if len(s.next) == 0 {
		s.stuck = op
		return
	}

	s.configs, s.next = s.next, s.configs
	s.usedSlots &^= bit
	s.readOnlySlots &^= bit
	if len(s.configs) == 1 {
		s.takeCheckpoint()
	}
}

// linearize returns config with operation i applied, or false if the model rejects it. inFlightMask has the bit for its
// position in s.inFlight set, and is 0 if its outcome is unknown.
func (s *sweep[S, I, O]) linearize(config *configuration[S], i int, inFlightMask uint64) (configuration[S], bool) {
	if s.mustWait(config, i) {
		return configuration[S]{}, false
	}

	s.budget.SpendOn(s.size(config.state))
	if i == s.probe {
		// This is the operation blamed for a violation. Ignore its response, and only note the state that it sees.
		after := *config
		after.linearized |= inFlightMask
		after.probeState = s.recordProbeState(config.state)
		if s.predecessors != nil { // reads may have been waiting for it
			s.linearizeReads(&after)
		}
		return after, true
	}

	state, ok := s.step(config.state, i)
	if !ok || (s.feasible != nil && !s.feasible(state)) {
		return configuration[S]{}, false
	}

	after := configuration[S]{
		state:             state,
		hash:              s.hash(state),
		linearized:        config.linearized | inFlightMask,
		linearizedUnknown: config.linearizedUnknown,
		last:              s.extendOrder(config.last, i),
		probeState:        config.probeState,
	}
	s.linearizeReads(&after)
	return after, true
}

// linearizeUnknown applies to config the first unused operation in c, a group of interchangeable operations with an
// unknown outcome. If that changes the state, it adds the result to the possible states, s.configs.
func (s *sweep[S, I, O]) linearizeUnknown(config *configuration[S], c *unknownClass) {
	for _, i := range c.ops {
		at, placed := slices.BinarySearch(config.linearizedUnknown, i)
		if placed || s.mustWait(config, i) {
			continue
		}

		after, ok := s.linearize(config, i, 0)
		if ok && !s.equal(after.state, config.state) {
			after.linearizedUnknown = slices.Insert(slices.Clone(config.linearizedUnknown), at, i)
			s.configs = s.appendIfNew(s.configs, &after)
		}
		return
	}
}

// linearizeReads linearizes all pending read-only operations that are valid in c.state. Delaying them could not help.
func (s *sweep[S, I, O]) linearizeReads(c *configuration[S]) {
	for untried := s.readOnlySlots &^ c.linearized; untried != 0; {
		var waiting uint64
		before := c.linearized
		for slots := untried; slots != 0; slots &= slots - 1 {
			slot := bits.TrailingZeros64(slots)
			if s.mustWait(c, s.inFlight[slot]) {
				waiting |= 1 << slot
				continue
			}

			s.budget.Spend()
			if _, ok := s.step(c.state, s.inFlight[slot]); ok {
				c.linearized |= 1 << slot
				c.last = s.extendOrder(c.last, s.inFlight[slot])
			}
		}

		if c.linearized == before {
			return
		}
		untried = waiting // their predecessors may be among the reads that have just taken effect
	}
}

// mustWait reports whether operation i has a predecessor that hasn't taken effect in c.
func (s *sweep[S, I, O]) mustWait(c *configuration[S], i int) bool {
	if s.predecessors == nil {
		return false
	}

	before, ok := s.predecessors[i]
	for slots := s.usedSlots &^ c.linearized; ok && slots != 0; slots &= slots - 1 {
		if s.inFlight[bits.TrailingZeros64(slots)] == before {
			return true
		}
	}
	return false
}

// relevantUnknown returns the operations with an unknown outcome that could explain a pending operation's response.
// For a register, those are usually just the writes of the values being read. For other models, it returns all.
func (s *sweep[S, I, O]) relevantUnknown() []*unknownClass {
	if s.Access == nil {
		return s.unknown
	}

	// The result is never nil from here on, because the caller takes nil to mean "not computed yet".
	found := []*unknownClass{}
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
		i := s.inFlight[bits.TrailingZeros64(slots)]
		if i == s.probe {
			// The operation blamed for a violation could have observed any write.
			return s.unknown
		}
		effect := s.Access(s.history[i].Input, s.history[i].output())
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
func containsAll(superset, subset []int) bool {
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
		isUsed := func(i int) bool { return slices.Contains(c.linearizedUnknown, i) }
		for _, class := range s.unknown {
			class.ops = slices.DeleteFunc(class.ops, isUsed)
		}
		c.linearizedUnknown = nil
	}

	s.checkpoint = *c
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
}

// remainingSegment returns the operations that an abandoned single-pass check has left for a depth-first search, with
// the state that precedes them.
func (s *sweep[S, I, O]) remainingSegment(partitionSize int) *segment[S] {
	rest := s.sinceCheckpoint
	for _, c := range s.unknown {
		rest = append(rest, c.ops...)
	}
	return &segment[S]{
		start: s.checkpoint.state, before: s.checkpoint.last, ops: s.sortedByCall(rest),
		partitionSize: partitionSize, feasible: s.feasible,
	}
}

// reportViolation stores in v that operation s.stuck can't be linearized. The message lists possibleStates, the states
// that the operation could have observed, if they are known, print differently, and all rule out its response.
func (s *sweep[S, I, O]) reportViolation(v *Verdict, possibleStates []S) {
	longest := s.checkpoint.last
	for _, c := range s.configs {
		if c.last.length() > longest.length() {
			longest = c.last
		}
	}

	v.Order = longest.order()
	s.blame(v, []int{s.stuck}, fitsNowhere)

	var texts []string
	for _, state := range possibleStates {
		if _, fits := s.step(state, s.stuck); fits {
			// Its effect contradicts another response, as with two swaps from one value. The states explain nothing.
			return
		}

		text := formatState(state)
		if slices.Contains(texts, text) {
			return // large states are abbreviated, which can hide how they differ
		}
		texts = append(texts, text)
	}
	if len(texts) > 0 {
		v.Reason = s.describeOp(s.stuck) + " can't be right: between its call and its return the state could only be " +
			formatAlternatives(texts)
	}
}

// fitsNowhere follows the blamed operation in a reason, if nothing more specific is known.
const fitsNowhere = " fits nowhere: wherever it takes effect between its call and its return, " +
	"its own response or another one is wrong"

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
	for k, old := range s.probeStates {
		if s.equal(old, state) {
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
	s := checker.newSweep(mc.InitialState(op.Input), nil)
	s.probe = probeIndex
	for _, i := range mc.sortedByCall(opIndices) {
		if mc.history[i].Call <= op.Return {
			s.add(i)
		}
	}

	s.advanceTo(op.Return)
	// Slots that were never used hold 0, but come after all others.
	slot := slices.Index(s.inFlight[:], probeIndex)
	if slot < 0 || s.usedSlots&(1<<slot) == 0 {
		return nil // the sweep gave up
	}
	s.processReturn(slot)

	// Keep the states that a surviving configuration refers to. probeState counts from 1.
	var states []S
	for k, state := range s.probeStates {
		if slices.ContainsFunc(s.configs, func(c configuration[S]) bool { return c.probeState == k+1 }) {
			states = append(states, state)
		}
	}
	return states
}

// formatState formats a state of a model.
func formatState(state any) string {
	if state == nil {
		return "nil"
	}
	return format.Shorten(fmt.Sprint(state))
}

// formatAlternatives returns a list such as "1, 2, or 3".
func formatAlternatives(texts []string) string {
	const maxListed = 4
	if others := len(texts) - maxListed; others > 1 {
		texts = append(texts[:maxListed:maxListed], fmt.Sprintf("%d others", others))
	}
	return english.Alternatives(texts)
}
