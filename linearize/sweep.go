package linearize

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// sweep checks one partition in real-time order, by tracking every possible configuration. See "The sweep" in the
// package documentation.
type sweep[S, I, O any] struct {
	*modelChecker[S, I, O]
	// configs holds the current configurations. next is a buffer for their successors.
	configs, next []configuration[S]
	// inFlight holds the operations in flight that will get a response, one per slot. usedSlots has a bit for each
	// occupied slot, and readOnlySlots one for each slot whose operation changes nothing.
	inFlight                 [64]sweepOp[I, O]
	usedSlots, readOnlySlots uint64
	unknown                  []*unknownClass[I, O]
	unknownByInput           map[any]*unknownClass[I, O]
	unknownByWritten         map[any][]*unknownClass[I, O]

	// checkpoint is the last single configuration, and sinceCheckpoint holds the operations with a response that have
	// not taken effect in it. If the sweep gives up, a search continues from there.
	checkpoint      configuration[S]
	sinceCheckpoint []sweepOp[I, O]
	gaveUp          bool

	feasible func(S) bool
	// stuck is the operation that is valid in no configuration, or nil.
	stuck *sweepOp[I, O]
	// count is the number of operations so far.
	count int

	// probe is the index of an operation that is treated as a no-op, or −1. The states in which it could take effect
	// are collected in probeStates, to explain a violation.
	probe       int
	probeStates []S
}

// sweepOp is an operation with its index in the history. out is nil if its outcome is unknown or its response is
// ignored.
type sweepOp[I, O any] struct {
	*Event[I, O]
	index int
	out   *O
}

// configuration is a possible state, together with the unfinished operations that have already taken effect in it.
type configuration[S any] struct {
	state S
	hash  uint64
	// placed has a bit for the slot of each operation in flight that has taken effect. placedUnknown holds the sorted
	// indices of the operations with an unknown outcome that have taken effect since the checkpoint.
	placed        uint64
	placedUnknown []int32
	last          *orderList
	// probeState is the 1-based index in sweep.probeStates of the state in which the probe took effect, or 0.
	probeState int
}

// orderList is a linearization as a linked list, last operation first, so that configurations can share prefixes.
type orderList struct {
	prev  *orderList
	index int32
	count int32
}

// unknownClass holds equivalent operations with an unknown outcome. It is enough to try them in call order.
type unknownClass[I, O any] struct {
	ops    []sweepOp[I, O]
	access Access
}

func newSweep[S, I, O any](mc *modelChecker[S, I, O], start S, feasible func(S) bool) *sweep[S, I, O] {
	s := &sweep[S, I, O]{modelChecker: mc, feasible: feasible, probe: -1}
	s.checkpoint = configuration[S]{state: start, hash: mc.hash(start)}
	s.configs = append(s.configs, s.checkpoint)
	return s
}

// add processes the next operation in call order. It returns false if there is a violation.
func (s *sweep[S, I, O]) add(t sweepOp[I, O]) bool {
	s.count++
	if !s.advanceTo(t.Call) {
		return false
	}
	switch {
	case t.out == nil:
		s.addUnknown(t)
		return true
	case s.usedSlots == math.MaxUint64:
		s.giveUp()
	}
	s.sinceCheckpoint = append(s.sinceCheckpoint, t)
	if s.gaveUp {
		return true
	}
	slot := bits.TrailingZeros64(^s.usedSlots)
	s.inFlight[slot] = t
	s.usedSlots |= 1 << slot
	if t.index != s.probe && s.ReadOnly != nil && s.ReadOnly(t.Input, t.out) {
		s.readOnlySlots |= 1 << slot
		for k := range s.configs {
			s.placeReads(&s.configs[k])
		}
	}
	return true
}

// addUnknown adds an operation with an unknown outcome to its class.
func (s *sweep[S, I, O]) addUnknown(t sweepOp[I, O]) {
	if s.unknownByInput == nil {
		s.unknownByInput, s.unknownByWritten = map[any]*unknownClass[I, O]{}, map[any][]*unknownClass[I, O]{}
	}
	var effect Access
	var kind any
	if s.Access != nil {
		effect = s.Access(t.Input, nil)
		kind = effect
	} else {
		kind = fmt.Sprintf("%#v", t.Input)
	}
	c := s.unknownByInput[kind]
	if c == nil {
		c = &unknownClass[I, O]{access: effect}
		s.unknownByInput[kind] = c
		s.unknown = append(s.unknown, c)
		if s.Access != nil {
			s.unknownByWritten[effect.Written] = append(s.unknownByWritten[effect.Written], c)
		}
	}
	c.ops = append(c.ops, t)
}

// finish checks the operations still in flight at the end. It returns false if there is a
// violation.
func (s *sweep[S, I, O]) finish() bool { return s.advanceTo(math.MaxInt64) }

// advanceTo processes, in order, all returns before a time. It returns false if there is a violation.
func (s *sweep[S, I, O]) advanceTo(moment int64) bool {
	for s.stuck == nil && s.usedSlots != 0 {
		first := bits.TrailingZeros64(s.usedSlots)
		for slots := s.usedSlots; slots != 0; slots &= slots - 1 {
			if slot := bits.TrailingZeros64(slots); s.inFlight[slot].Return < s.inFlight[first].Return {
				first = slot
			}
		}
		if s.inFlight[first].Return >= moment && moment != math.MaxInt64 {
			break
		}
		s.processReturn(first)
	}
	return s.stuck == nil
}

// processReturn replaces the configurations by those in which the slot's operation has taken
// effect.
func (s *sweep[S, I, O]) processReturn(slot int) {
	bit, op := uint64(1)<<slot, s.inFlight[slot]
	s.next = s.next[:0]
	var relevant []*unknownClass[I, O]
	for k := 0; k < len(s.configs); k++ {
		if len(s.configs)+len(s.next) > s.maxConfigs || s.stopped {
			s.giveUp()
			return
		}
		from := s.configs[k]
		if from.placed&bit != 0 {
			from.placed &^= bit
			s.next = s.appendIfNew(s.next, &from)
			continue
		}
		if after, ok := s.place(&from, &op, bit); ok {
			after.placed &^= bit
			s.next = s.appendIfNew(s.next, &after)
			if s.readOnlySlots&bit != 0 {
				continue // the other operations in flight can take effect later
			}
		}
		for slots := s.usedSlots &^ from.placed &^ bit &^ s.readOnlySlots; slots != 0; slots &= slots - 1 {
			other := bits.TrailingZeros64(slots)
			if after, ok := s.place(&from, &s.inFlight[other], 1<<other); ok {
				s.configs = s.appendIfNew(s.configs, &after)
			}
		}
		if relevant == nil {
			relevant = s.relevantUnknown()
		}
		for _, c := range relevant {
			s.placeUnknown(&from, c)
		}
	}
	if len(s.next) == 0 {
		s.stuck = &op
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

// place returns the configuration after one more operation. It returns false if the response
// does not fit.
func (s *sweep[S, I, O]) place(from *configuration[S], t *sweepOp[I, O], bit uint64) (configuration[S], bool) {
	s.spend()
	if t.index == s.probe {
		after := *from
		after.placed, after.probeState = from.placed|bit, s.recordProbeState(from.state)
		return after, true
	}
	state, ok := s.Step(from.state, t.Input, t.out)
	if !ok || s.feasible != nil && !s.feasible(state) {
		return configuration[S]{}, false
	}
	after := configuration[S]{
		state:         state,
		hash:          s.hash(state),
		placed:        from.placed | bit,
		placedUnknown: from.placedUnknown,
		last:          s.extendOrder(from.last, t.index),
		probeState:    from.probeState,
	}
	s.placeReads(&after)
	return after, true
}

// placeUnknown adds the configuration after the next operation of a class, if it changes the
// state.
func (s *sweep[S, I, O]) placeUnknown(from *configuration[S], c *unknownClass[I, O]) {
	for k := range c.ops {
		t := &c.ops[k]
		at, placed := slices.BinarySearch(from.placedUnknown, int32(t.index))
		if placed {
			continue
		}
		after, ok := s.place(from, t, 0)
		if ok && !s.equal(after.state, from.state) {
			after.placedUnknown = slices.Insert(slices.Clone(from.placedUnknown), at, int32(t.index))
			s.configs = s.appendIfNew(s.configs, &after)
		}
		return
	}
}

// placeReads linearizes all read-only operations in flight that are valid in a configuration. Delaying them could not
// help.
func (s *sweep[S, I, O]) placeReads(c *configuration[S]) {
	for slots := s.readOnlySlots &^ c.placed; slots != 0; slots &= slots - 1 {
		slot := bits.TrailingZeros64(slots)
		t := &s.inFlight[slot]
		s.spend()
		if _, ok := s.Step(c.state, t.Input, t.out); ok {
			c.placed |= 1 << slot
			c.last = s.extendOrder(c.last, t.index)
		}
	}
}

// relevantUnknown returns the classes of operations with an unknown outcome that may be needed now. For a register,
// these write a value that an operation in flight observed; a failed compare-and-swap may need any of them.
func (s *sweep[S, I, O]) relevantUnknown() []*unknownClass[I, O] {
	if s.Access == nil {
		return s.unknown
	}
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
			return s.unknown
		}
		effect := s.Access(t.Input, t.out)
		if effect.Mismatch {
			return s.unknown
		}
		want(effect)
	}
	for k := 0; k < len(values); k++ {
		for _, c := range s.unknownByWritten[values[k]] {
			found = append(found, c)
			want(c.access)
		}
	}
	return found
}

// appendIfNew appends a configuration to a list, unless the list has an equal one that has used only a subset of its
// operations with an unknown outcome.
func (s *sweep[S, I, O]) appendIfNew(list []configuration[S], c *configuration[S]) []configuration[S] {
	for k := range list {
		old := &list[k]
		if old.hash == c.hash && old.placed == c.placed && old.probeState == c.probeState &&
			containsAll(c.placedUnknown, old.placedUnknown) && s.equal(old.state, c.state) {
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

// takeCheckpoint makes the only remaining configuration the checkpoint, and forgets the operations that have taken
// effect in it.
func (s *sweep[S, I, O]) takeCheckpoint() {
	c := &s.configs[0]
	if len(c.placedUnknown) > 0 {
		for _, class := range s.unknown {
			class.ops = slices.DeleteFunc(class.ops, func(t sweepOp[I, O]) bool {
				return slices.Contains(c.placedUnknown, int32(t.index))
			})
		}
		c.placedUnknown = nil
	}
	s.checkpoint = *c
	clear(s.sinceCheckpoint)
	s.sinceCheckpoint = s.sinceCheckpoint[:0]
	for slots := s.usedSlots &^ c.placed; slots != 0; slots &= slots - 1 {
		s.sinceCheckpoint = append(s.sinceCheckpoint, s.inFlight[bits.TrailingZeros64(slots)])
	}
}

// giveUp leaves everything after the checkpoint to a search.
func (s *sweep[S, I, O]) giveUp() {
	s.gaveUp, s.usedSlots = true, 0
	s.configs, s.next, s.inFlight = nil, nil, [64]sweepOp[I, O]{}
}

// remainingOps returns the operations that have not taken effect at the checkpoint, those with an unknown outcome last.
func (s *sweep[S, I, O]) remainingOps() []sweepOp[I, O] {
	rest := slices.Clone(s.sinceCheckpoint)
	for _, c := range s.unknown {
		rest = append(rest, c.ops...)
	}
	return rest
}

// remainingSegment returns the operations that a search has to check.
func (s *sweep[S, I, O]) remainingSegment() segment[S] {
	rest := s.remainingOps()
	ops := make([]int, len(rest))
	for n, t := range rest {
		ops[n] = t.index
	}
	return segment[S]{
		start: s.checkpoint.state, before: s.checkpoint.last, ops: ops, partitionSize: s.count, feasible: s.feasible,
	}
}

// reportViolation sets the verdict for the stuck operation. possible lists the states in which it could have taken
// effect.
func (s *sweep[S, I, O]) reportViolation(v *Verdict, possible []S) {
	longest := s.checkpoint.last
	for _, c := range s.configs {
		if c.last.length() > longest.length() {
			longest = c.last
		}
	}
	v.Result, v.Steps, v.Rule, v.Order = Violation, s.steps, RuleNoOrder, longest.order()
	v.Conflict = []int{s.stuck.index}
	v.Reason = fmt.Sprintf("%s can't be right: between its call and its return the state could %s",
		s.describeOp(s.stuck.index), formatStates(possible))
}

// extendOrder appends an operation to a linearization. It returns nil if the caller needs only the result.
func (s *sweep[S, I, O]) extendOrder(before *orderList, number int) *orderList {
	if s.resultOnly {
		return nil
	}
	return &orderList{before, int32(number), before.length() + 1}
}

// length returns the number of operations in an order.
func (l *orderList) length() int32 {
	if l == nil {
		return 0
	}
	return l.count
}

// order returns the indices of the operations, first to last.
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

// recordProbeState adds a state to probeStates if it is new, and returns its 1-based index.
func (s *sweep[S, I, O]) recordProbeState(state S) int {
	for k := range s.probeStates {
		if s.equal(s.probeStates[k], state) {
			return k + 1
		}
	}
	s.probeStates = append(s.probeStates, state)
	return len(s.probeStates)
}

// possibleStates returns the states that are possible between the call and the return of operation probe, according
// to the other responses. It returns nil if the sweep gives up.
func (mc *modelChecker[S, I, O]) possibleStates(part []int, probe int) []S {
	checker, op := *mc, &mc.history[probe]
	checker.maxSteps, checker.resultOnly = 2*mc.steps+firstRoundSteps, true
	s := newSweep(&checker, mc.InitialState(op.Input), nil)
	s.probe = probe
	for _, i := range mc.sortedByCall(part) {
		if mc.history[i].Call <= op.Return {
			s.add(mc.sweepOp(i))
		}
	}
	s.advanceTo(op.Return)
	slot := slices.IndexFunc(s.inFlight[:], func(t sweepOp[I, O]) bool { return t.Event == op })
	if slot < 0 {
		return nil
	}
	s.processReturn(slot)
	var states []S
	for k := range s.probeStates {
		if slices.ContainsFunc(s.configs, func(c configuration[S]) bool { return c.probeState == k+1 }) {
			states = append(states, s.probeStates[k])
		}
	}
	return states
}

// formatStates lists states, for example `be 1, 2 or 3`.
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
		return "have many values, none of which fits"
	case n == 1:
		return "only be " + texts[0]
	case n > maxListed:
		return fmt.Sprintf("be %s or one of %d others", strings.Join(texts, ", "), n-maxListed)
	}
	return "be " + strings.Join(texts[:len(texts)-1], ", ") + " or " + texts[len(texts)-1]
}
