package linearize

import (
	"cmp"
	"fmt"
	"math"
	"runtime"
	"slices"

	"github.com/castaway-kv/castaway/linearize/internal/budget"
)

// yieldInterval is the number of steps after which other goroutines can run and the caller can
// stop the search. In a browser all goroutines share one thread, and a search is never
// preempted.
const yieldInterval = 1024

// modelChecker holds the state of one call of CheckModel.
type modelChecker[S, I, O any] struct {
	Model[S, I, O]
	history []Event[I, O]
	// historyIndices maps indices in history to those in the whole history, if this is a window of a stream;
	// otherwise it is nil.
	historyIndices []int
	// maxSteps is the budget, and steps the part of it that is used.
	maxSteps, steps int64
	poll            func(steps int64) bool
	// stopped is set when the budget is used up or poll cancels the check.
	stopped bool
	// relaxed marks the operations whose responses are ignored, as if their outcome were unknown.
	relaxed []bool
	// resultOnly is set if the caller needs neither the linearization nor the reason.
	resultOnly bool
	// maxConfigs is the number of configurations at which a sweep gives up.
	maxConfigs int
}

// defaultMaxConfigs limits the configurations of a sweep. It is enough for about five concurrent writes of different
// values.
const defaultMaxConfigs = 512

func newModelChecker[S, I, O any](m Model[S, I, O], history []Event[I, O], opts Options) *modelChecker[S, I, O] {
	mc := &modelChecker[S, I, O]{
		Model: m, history: history, maxSteps: opts.Steps, poll: opts.Poll, maxConfigs: defaultMaxConfigs,
	}
	if mc.maxSteps <= 0 {
		mc.maxSteps = DefaultModelSteps(len(history))
	}
	return mc
}

// segment is the rest of a partition after a sweep has given up: the operations since its last single configuration,
// the state at that time, and the linearization that led there.
type segment[S any] struct {
	start  S
	before *orderList
	// ops are in the order of their calls, those without a response last.
	ops []int
	// partitionSize is the number of operations in the whole partition.
	partitionSize int
	// feasible is the predicate from Model.Feasible, or nil.
	feasible func(S) bool
}

// run sweeps each partition, and then searches those with too many concurrent operations for a sweep. The same
// history takes the same steps on every machine.
func (mc *modelChecker[S, I, O]) run(v *Verdict) {
	v.recordAlgorithm(Sweep)
	parts := mc.partitions()
	orders := make([][]int, 0, len(parts))
	var unfinished []segment[S]
	for _, part := range parts {
		feasible := mc.feasibleFunc(part)
		s := mc.sweepPartition(part, feasible)
		if s.stuck != nil && feasible != nil {
			// The predicate rejects states because of later responses. Sweep again without it, to blame the right
			// operation.
			if again := mc.sweepPartition(part, nil); again.stuck != nil {
				s = again
			}
		}
		switch {
		case s.stuck != nil:
			var possible []S
			if !mc.resultOnly { // only the reason needs them
				possible = mc.possibleStates(part, s.stuck.index)
			}
			s.reportViolation(v, possible)
			return
		case s.gaveUp:
			unfinished = append(unfinished, s.remainingSegment())
		default:
			orders = append(orders, s.configs[0].last.order())
		}
	}
	mc.searchSegments(v, unfinished, orders)
}

// sweepPartition runs a sweep over one partition.
func (mc *modelChecker[S, I, O]) sweepPartition(part []int, feasible func(S) bool) *sweep[S, I, O] {
	s := newSweep(mc, mc.InitialState(mc.history[part[0]].Input), feasible)
	for _, i := range mc.sortedByCall(part) {
		if !s.add(mc.sweepOp(i)) {
			return s
		}
	}
	s.finish()
	return s
}

func (mc *modelChecker[S, I, O]) sweepOp(i int) sweepOp[I, O] {
	t := sweepOp[I, O]{Event: &mc.history[i], index: i}
	if mc.hasResponse(i) {
		t.out = &t.Output
	}
	return t
}

// rationales holds the Verdict.Rationale for each algorithm of CheckModel.
var rationales = [...]string{
	Sweep:        "the responses contain no revisions",
	UniqueValues: "many operations are concurrent, and each value shows which operation wrote it",
	Porcupine:    "many operations are concurrent",
}

// recordAlgorithm records that an algorithm contributed to the verdict. Of several, the most expensive one is reported.
func (v *Verdict) recordAlgorithm(mc Algorithm) {
	if mc > v.Algorithm {
		v.Algorithm, v.Rationale = mc, rationales[mc]
	}
}

// sortedByCall returns the operations sorted by call time. It does not modify its argument.
func (mc *modelChecker[S, I, O]) sortedByCall(part []int) []int {
	order := func(a, b int) int { return cmp.Compare(mc.history[a].Call, mc.history[b].Call) }
	if slices.IsSortedFunc(part, order) {
		return part
	}
	sorted := slices.Clone(part)
	slices.SortStableFunc(sorted, order)
	return sorted
}

// Step limits for the rounds of a search. Each segment gets few steps at first and more later, so that an obvious
// violation is found before a difficult segment uses up the budget.
const (
	quickStepsPerOp   = 48 // for the quickSearch before the first round
	firstRoundSteps   = 4096
	roundGrowthFactor = 16
)

// searchSegments linearizes the segments that the sweeps gave up on, and sets the verdict. orders holds the
// linearizations of the other partitions.
func (mc *modelChecker[S, I, O]) searchSegments(v *Verdict, unfinished []segment[S], orders [][]int) {
	outOfMemory := false
	for share := int64(0); len(unfinished) > 0; share = max(firstRoundSteps, share*roundGrowthFactor) {
		var hard []segment[S]
		for _, part := range unfinished {
			if share == 0 {
				v.recordAlgorithm(UniqueValues)
				order, violation := checkRegister(mc, part)
				if violation != nil {
					mc.reportRegisterViolation(v, part, violation)
					return
				}
				if order != nil {
					orders = append(orders, append(part.before.order(), order...))
					continue
				}
			}
			v.recordAlgorithm(Porcupine)
			s, ok := mc.searchSegment(part, share)
			switch {
			case s.outOfMemory:
				outOfMemory = true
			case s.stopped && (mc.stopped || mc.steps >= mc.maxSteps):
				v.Result, v.Steps, v.Order = Undecided, mc.steps, nil
				v.Reason = fmt.Sprintf("after %d steps, %d of %d operations were in order: "+
					"give more steps or time, or check a shorter history",
					mc.steps, s.longestLength(), part.partitionSize)
				return
			case s.stopped:
				hard = append(hard, part)
			case !ok:
				v.Result, v.Steps, v.Rule, v.Order = Violation, mc.steps, RuleNoOrder, s.order()
				v.Reason, v.Conflict = s.explain()
				return
			default:
				orders = append(orders, s.order())
			}
		}
		unfinished = hard
	}
	v.Steps = mc.steps
	if outOfMemory {
		v.Reason = fmt.Sprintf("too many operations are concurrent: a search would need more than %d MB; "+
			"check a shorter history, or one with fewer clients", budget.MaxSearchBytes>>20)
		return
	}
	v.Result, v.Order = Linearizable, mc.mergeOrders(orders)
}

// reportRegisterViolation sets the verdict to a violation that checkRegister found.
func (mc *modelChecker[S, I, O]) reportRegisterViolation(v *Verdict, part segment[S], violation *registerViolation) {
	v.Algorithm, v.Rationale = UniqueValues, rationales[UniqueValues]
	v.Result, v.Steps, v.Rule, v.Order = Violation, mc.steps, RuleNoOrder, part.before.order()
	v.Reason = mc.describeOp(violation.conflict[0].index) + " " + violation.reason
	for _, a := range violation.conflict {
		if a.index >= 0 && !slices.Contains(v.Conflict, a.index) {
			v.Conflict = append(v.Conflict, a.index)
		}
	}
}

// searchSegment searches for a linearization of a segment within share steps. If share is 0 it uses quickSearch, whose
// steps are cheaper because it does not test which operations with an unknown outcome are needed.
func (mc *modelChecker[S, I, O]) searchSegment(part segment[S], share int64) (*modelSearch[S, I, O], bool) {
	if share == 0 {
		s := newModelSearch(mc, part, int64(quickStepsPerOp*len(part.ops)))
		return s, s.runQuick()
	}
	s := newModelSearch(mc, part, share)
	return s, s.runPorcupine()
}

// partitions groups the operations to check by partition. It omits refused operations, and reads with an unknown
// outcome.
func (mc *modelChecker[S, I, O]) partitions() [][]int {
	var parts [][]int
	numbers := map[string]int{}
	capacity := len(mc.history) // most histories have a single partition
	for i := range mc.history {
		op := &mc.history[i]
		if op.Outcome == Refused || !mc.hasResponse(i) && mc.ReadOnly != nil && mc.ReadOnly(op.Input, nil) {
			continue
		}
		name := ""
		if mc.Partition != nil {
			name = mc.Partition(op.Input)
		}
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

// mergeOrders merges the linearizations of the partitions into one. An operation's linearization point is the latest
// call among it and its predecessors in its partition.
func (mc *modelChecker[S, I, O]) mergeOrders(orders [][]int) []int {
	if len(orders) == 1 {
		return orders[0]
	}
	type placement struct {
		number int
		at     int64
	}
	var placed []placement
	for _, order := range orders {
		at := int64(math.MinInt64)
		for _, i := range order {
			at = max(at, mc.history[i].Call)
			placed = append(placed, placement{i, at})
		}
	}
	slices.SortStableFunc(placed, func(a, b placement) int { return cmp.Compare(a.at, b.at) })
	all := make([]int, len(placed))
	for i, p := range placed {
		all[i] = p.number
	}
	return all
}

// spend takes a step from the budget. It returns false when the budget is used up.
func (mc *modelChecker[S, I, O]) spend() bool {
	if mc.stopped || mc.steps >= mc.maxSteps {
		mc.stopped = true
		return false
	}
	mc.steps++
	if mc.steps%yieldInterval == 0 {
		runtime.Gosched()
		if mc.poll != nil && !mc.poll(mc.steps) {
			mc.stopped = true
		}
	}
	return !mc.stopped
}

func (mc *modelChecker[S, I, O]) equal(a, b S) bool {
	if mc.Equal != nil {
		return mc.Equal(a, b)
	}
	return any(a) == any(b)
}

func (mc *modelChecker[S, I, O]) hash(state S) uint64 {
	if mc.Hash == nil {
		return 0
	}
	return mc.Hash(state)
}

// feasibleFunc returns the predicate of Model.Feasible for a partition, or nil.
func (mc *modelChecker[S, I, O]) feasibleFunc(part []int) func(S) bool {
	if mc.Feasible == nil {
		return nil
	}
	ops := make([]Event[I, O], len(part))
	for n, i := range part {
		ops[n] = mc.history[i]
		if !mc.hasResponse(i) {
			ops[n].Outcome = Unknown
		}
	}
	return mc.Feasible(ops)
}

// returnTime returns the time at which operation i returned, or the maximum time if its outcome is unknown.
func (mc *modelChecker[S, I, O]) returnTime(i int) int64 {
	if mc.hasResponse(i) {
		return mc.history[i].Return
	}
	return math.MaxInt64
}

// hasResponse reports whether operation i has a response that has not been relaxed.
func (mc *modelChecker[S, I, O]) hasResponse(i int) bool {
	return mc.history[i].Outcome == Answered && (mc.relaxed == nil || !mc.relaxed[i])
}

// describeOp describes an operation for a verdict's reason.
func (mc *modelChecker[S, I, O]) describeOp(i int) string {
	op, number := &mc.history[i], i
	if mc.historyIndices != nil {
		number = mc.historyIndices[i]
	}
	return fmt.Sprintf("operation %d (client %d: %s)", number, op.Client, mc.DescribeEvent(op))
}
