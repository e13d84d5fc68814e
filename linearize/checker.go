package linearize

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/ties"
)

// modelHistory is a history with the Model that it is checked against.
type modelHistory[S, I, O any] struct {
	Model[S, I, O]
	history []Event[I, O]
}

// step applies operation i of the history to state, with Model.Step.
func (h *modelHistory[S, I, O]) step(state S, i int) (S, bool) {
	return h.Step(state, h.history[i].Input, h.history[i].output())
}

// modelChecker checks the linearizability of one history against a Model, within a budget of steps.
type modelChecker[S, I, O any] struct {
	modelHistory[S, I, O]
	// historyIndices[i] is the original index of history[i], if only a part of the history is being checked.
	// Otherwise historyIndices is nil.
	historyIndices []int
	clientName     func(int) string
	budget         budget.Budget
	// resultOnly is set if the caller needs only pass or fail, without a linearization or an explanation.
	resultOnly bool
	// maxConfigs is the most model states to track at once before falling back on a depth-first search.
	maxConfigs int
	// predecessors holds the ties between operations of one client and partition. See Model.SequentialClients.
	predecessors ties.Predecessors
}

// defaultMaxConfigs limits the possible states that the single-pass checker tracks at once. It is enough for about
// five concurrent writes of different values.
const defaultMaxConfigs = 512

// newModelChecker returns a checker of history against m. It uses the default step budget if opts sets none.
func newModelChecker[S, I, O any](m Model[S, I, O], history []Event[I, O], opts Options) *modelChecker[S, I, O] {
	if opts.Steps <= 0 {
		opts.Steps = DefaultModelSteps(len(history))
	}
	return &modelChecker[S, I, O]{
		Model: m, history: history, clientName: opts.ClientName, maxConfigs: defaultMaxConfigs,
		budget: budget.Budget{Limit: opts.Steps, Poll: opts.Poll},
	}
}

// segment is the suffix of a partition's history that needs a depth-first search, because too many operations are
// concurrent for the single-pass checker. It includes the state and the linearization that precede the suffix.
type segment[S any] struct {
	start  S
	before *orderList
	// ops holds the history indices of the operations left to linearize, in call order. It is emptied once
	// they are linearized, so that no windows are spent on them.
	ops []int
	// partitionSize is the number of operations in the whole partition.
	partitionSize int
	// feasible, if not nil, prunes the search by rejecting states that can't lead to the later responses.
	feasible func(S) bool
	// reached is the position in ops up to which a search has found a linearization, give or take concurrency.
	reached int
}

// run checks the history and stores the result in v. It checks each partition in one pass (a sweep), or by a search
// if too many operations are concurrent. It returns the segments that needed a search. The same history takes the
// same steps on every machine.
func (mc *modelChecker[S, I, O]) run(v *Verdict) (unfinished []*segment[S]) {
	v.recordAlgorithm(Sweep)
	defer func() { v.Steps = mc.budget.Steps }()

	var orders [][]int
	for _, part := range mc.partitions() {
		mc.findTies(part)
		// A solver doesn't know about ties, so it can prove a violation, but its order might break one.
		if s := mc.solve(part); s.Result == Violation || (s.Result == Linearizable && mc.predecessors.Allow(s.Order)) {
			v.recordAlgorithm(Solver)
			if s.Result == Violation {
				mc.blame(v, s.Conflict, " "+s.Reason)
				return nil
			}
			orders = append(orders, s.Order)
			continue
		}

		feasible := mc.feasibleFunc(part)
		s := mc.sweepPartition(part, feasible)
		if s.stuck >= 0 && feasible != nil {
			// Pruning looks ahead at later responses, so the check may have failed at an innocent operation. Check
			// again without pruning to find the operation to blame.
			if again := mc.sweepPartition(part, nil); again.stuck >= 0 {
				s = again
			}
		}

		switch {
		case s.stuck >= 0:
			var possible []S
			if !mc.resultOnly { // the states are needed only for Verdict.Reason
				possible = mc.possibleStates(part, s.stuck)
			}
			s.reportViolation(v, possible)
			return nil
		case s.gaveUp:
			unfinished = append(unfinished, s.remainingSegment(len(part)))
		default:
			// Every configuration that is left holds a valid linearization.
			orders = append(orders, s.configs[0].last.order())
		}
	}

	mc.searchSegments(v, unfinished, orders)
	return unfinished
}

// findTies adds the ties among the operations at opIndices, which form a partition, to mc.predecessors.
func (mc *modelChecker[S, I, O]) findTies(opIndices []int) {
	if !mc.SequentialClients {
		return
	}

	mc.predecessors.AddPartition(len(opIndices), func(k int) (ties.Op, int) {
		return mc.history[opIndices[k]].place(), opIndices[k]
	})
}

// sweepPartition checks one partition, the operations at opIndices in the history, in a single pass in time order. The
// returned checker holds the result. If feasible is not nil, states that it rejects are pruned.
func (mc *modelChecker[S, I, O]) sweepPartition(opIndices []int, feasible func(S) bool) *sweep[S, I, O] {
	s := mc.newSweep(mc.InitialState(mc.history[opIndices[0]].Input), feasible)
	for _, i := range mc.sortedByCall(opIndices) {
		s.add(i)
	}
	s.advanceTo(math.MaxInt64)
	return s
}

// rationales holds, for each algorithm of CheckModel, the text that tells the user why it was used.
var rationales = [...]string{
	Sweep:        "the responses do not show the order of the writes",
	Solver:       "it can handle these operations without trying every order",
	UniqueValues: "many operations are concurrent, and the values that matter show which operation wrote them",
	DepthFirst:   "many operations are concurrent",
}

// recordAlgorithm records that algorithm contributed to the verdict. v keeps the most expensive algorithm used.
func (v *Verdict) recordAlgorithm(algorithm Algorithm) {
	if algorithm > v.Algorithm {
		v.Algorithm = algorithm
		v.Rationale = rationales[algorithm]
	}
}

// sortedByCall returns opIndices, which index the history, in call order. It does not change its argument.
func (mc *modelChecker[S, I, O]) sortedByCall(opIndices []int) []int {
	order := func(a, b int) int { return cmp.Compare(mc.history[a].Call, mc.history[b].Call) }
	if mc.predecessors != nil { // an operation must also follow its predecessor
		order = func(a, b int) int { return ties.Compare(mc.history[a].place(), mc.history[b].place()) }
	}
	if slices.IsSortedFunc(opIndices, order) {
		return opIndices
	}

	sorted := slices.Clone(opIndices)
	slices.SortStableFunc(sorted, order)
	return sorted
}

// Step limits for the rounds of the depth-first search. Each partition gets few steps at first and more later, so
// that an obvious violation is found before a difficult partition uses up the budget.
const (
	firstRoundStepsPerOp = 48
	roundGrowthFactor    = 16
)

// searchSegments searches for linearizations of the unfinished partitions, in rounds with growing step limits, and
// stores the overall result in v. orders holds the linearizations of the finished partitions.
func (mc *modelChecker[S, I, O]) searchSegments(v *Verdict, unfinished []*segment[S], orders [][]int) {
	outOfMemory := false
	for stepsPerOp := int64(firstRoundStepsPerOp); len(unfinished) > 0; stepsPerOp *= roundGrowthFactor {
		var hard []*segment[S]
		for _, seg := range unfinished {
			// The check for registers needs no search and has no step limit, so one attempt is enough.
			if stepsPerOp == firstRoundStepsPerOp {
				v.recordAlgorithm(UniqueValues)
				order, violation := mc.checkRegister(*seg)
				if violation != nil {
					mc.reportRegisterViolation(v, *seg, violation)
					return
				}
				if order != nil && mc.predecessors.Allow(order) {
					orders = append(orders, append(seg.before.order(), order...))
					seg.ops = nil
					continue
				}
			}

			v.recordAlgorithm(DepthFirst)
			s := mc.newSearch(*seg)
			result := s.run(stepsPerOp * int64(len(seg.ops)))
			seg.reached = max(seg.reached, s.progress())
			switch {
			case result == Linearizable:
				orders = append(orders, s.deepest.order.order())
				seg.ops = nil
			case result == Violation:
				s.reportViolation(v)
				return
			case mc.budget.Exhausted:
				v.Reason = fmt.Sprintf("after %d steps, %d of %d operations were in order: "+
					"allow more steps or time, or check a shorter history",
					mc.budget.Steps, s.deepest.order.length(), seg.partitionSize)
				return
			case s.isOutOfMemory():
				outOfMemory = true // another partition may still have a violation
			default:
				hard = append(hard, seg)
			}
		}
		unfinished = hard
	}

	if outOfMemory {
		v.Reason = fmt.Sprintf("too many operations are concurrent: a search would need more than %d MB; "+
			"check a shorter history, or one with fewer clients", budget.MaxSearchBytes>>20)
		return
	}
	v.Result = Linearizable
	v.Order = mc.mergeOrders(orders)
}

// reportRegisterViolation marks v as not linearizable, and copies into it the conflicting operations of
// violation. seg is the part of a register's history in which the violation was found.
func (mc *modelChecker[S, I, O]) reportRegisterViolation(v *Verdict, seg segment[S], violation registerViolation) {
	var conflict []int
	for _, op := range violation {
		// Index −1 is the synthetic write of the initial value, which is not in the history.
		if op.index >= 0 {
			conflict = appendMissing(conflict, op.index)
		}
	}

	mc.blame(v, conflict, fitsNowhere)
	v.Algorithm = UniqueValues
	v.Rationale = rationales[UniqueValues]
	v.Order = seg.before.order()
}

// blame stores in v that no order explains the operations in conflict. The reason consists of the first operation,
// followed by predicate.
func (mc *modelChecker[S, I, O]) blame(v *Verdict, conflict []int, predicate string) {
	v.Result = Violation
	v.Rule = RuleNoOrder
	v.Conflict = conflict
	v.Reason = mc.describeOp(conflict[0]) + predicate
}

// appendMissing appends each of the operations that list doesn't contain yet.
func appendMissing(list []int, operations ...int) []int {
	for _, i := range operations {
		if !slices.Contains(list, i) {
			list = append(list, i)
		}
	}
	return list
}

// partitions groups the history's indices by Model.Partition. It omits refused operations, and reads with an unknown
// outcome.
func (mc *modelChecker[S, I, O]) partitions() [][]int {
	var parts [][]int
	numbers := map[string]int{}
	capacity := len(mc.history) // most histories have a single partition
	for i := range mc.history {
		op := &mc.history[i]
		if mc.canSkip(op) {
			continue
		}

		name := mc.partitionOf(op.Input)
		n, ok := numbers[name]
		if !ok {
			n = len(parts)
			numbers[name] = n
			parts = append(parts, make([]int, 0, capacity))
			capacity = 0
		}
		parts[n] = append(parts[n], i)
	}
	return parts
}

// mergeOrders merges the partitions' linearizations (lists of history indices) into one that respects real time. Each
// operation takes effect at the latest call time up to its position in its own list.
func (mc *modelChecker[S, I, O]) mergeOrders(orders [][]int) []int {
	if len(orders) == 1 {
		return orders[0]
	}

	effectTime := make([]int64, len(mc.history))
	for _, order := range orders {
		at := int64(math.MinInt64)
		for _, i := range order {
			at = max(at, mc.history[i].Call)
			effectTime[i] = at
		}
	}

	merged := slices.Concat(orders...)
	slices.SortStableFunc(merged, func(a, b int) int { return cmp.Compare(effectTime[a], effectTime[b]) })
	return merged
}

// feasibleFunc returns a predicate that rejects states from which the operations at opIndices can't be linearized. It
// returns nil if the model offers no such pruning (see Model.Feasible).
func (mc *modelChecker[S, I, O]) feasibleFunc(opIndices []int) func(S) bool {
	if mc.Feasible == nil {
		return nil
	}
	return mc.Feasible(mc.events(opIndices))
}

// events returns the operations at opIndices in the history.
func (mc *modelChecker[S, I, O]) events(opIndices []int) []Event[I, O] {
	ops := make([]Event[I, O], len(opIndices))
	for n, i := range opIndices {
		ops[n] = mc.history[i]
	}
	return ops
}

// returnTime returns the time at which operation i returned, or the maximum time if its outcome is unknown.
func (mc *modelChecker[S, I, O]) returnTime(i int) int64 {
	if mc.history[i].Outcome == Completed {
		return mc.history[i].Return
	}
	return math.MaxInt64
}

// describeOp formats operation i with its index, client, input and output, for Verdict.Reason.
func (mc *modelChecker[S, I, O]) describeOp(i int) string {
	op := &mc.history[i]
	number := i
	// In a window, show the index in the whole history.
	if mc.historyIndices != nil {
		number = mc.historyIndices[i]
	}
	return format.Operation(number, format.Client(op.Client, mc.clientName), mc.DescribeEvent(op))
}
