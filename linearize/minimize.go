package linearize

import (
	"math"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/minimize"
)

// These constants limit the work of reducing a non-linearizable history to a few contradicting operations.
const (
	// coreTrialSteps is the minimum step budget for each recheck of a history while a violation is being minimized.
	coreTrialSteps = 20_000
	// maxCoreSteps is the total step budget for minimizing one violation.
	maxCoreSteps = 1_500_000
	// maxCoreSize is the largest set of contradicting operations that is reported. More would be hard to read.
	maxCoreSize = 6
	// maxCoreCandidates limits how many responses are tested one by one for whether a violation depends on them.
	maxCoreCandidates = 400
)

// FindModelCore reduces the violation v, a verdict of [CheckModel], to a core: a few operations whose responses
// contradict each other, even if the outcomes of all other operations were unknown.
//
// If the core is too large or too expensive to find, FindModelCore returns the operation that can't be linearized
// instead. It adds the writes that began and ended the last state in which that operation's response would have been
// valid.
func FindModelCore[S, I, O any](m Model[S, I, O], history []Event[I, O], v Verdict, opts Options) Contradiction {
	if v.Result != Violation || len(v.Conflict) == 0 {
		return Contradiction{}
	}
	if v.Rule == RuleClientOrder && m.Partition != nil {
		return FindModelCore(m.Joined(history), history, v, opts)
	}

	c := &modelMinimizer[S, I, O]{
		Model:         m,
		history:       history,
		stepsLeft:     maxCoreSteps,
		stepsPerTrial: max(coreTrialSteps, min(v.Steps, maxCoreSteps/10)),
		poll:          opts.Poll,
	}

	// Partitions are independent, so only that of the blamed operation matters.
	name := m.partitionOf(history[v.Conflict[0]].Input)
	for i := range history {
		if history[i].Outcome != Refused && m.partitionOf(history[i].Input) == name {
			c.partition = append(c.partition, i)
		}
	}

	suspects := c.suspectOperations(v)
	found := c.minimize(c.firstViolationTime(v.Conflict), suspects)
	if !found.Minimal || len(found.Operations) > maxCoreSize {
		found = Contradiction{Operations: suspects}
	}
	slices.Sort(found.Operations)
	found.Timeouts = c.seenTimeouts(found.Operations, v.Conflict)
	return found
}

// suspectOperations returns the history indices of the likely causes of violation v. They are the operations that v
// blames and, for a stale read for example, the write of the stale value and the write that replaced it.
func (c *modelMinimizer[S, I, O]) suspectOperations(v Verdict) []int {
	// stuck is the operation that could not be linearized.
	stuck := &c.history[v.Conflict[0]]
	state := c.InitialState(stuck.Input)
	_, fitted := c.Step(state, stuck.Input, &stuck.Output)

	// Find the operations that began and ended the last period in which the response would have been valid.
	began, ended := -1, -1
	for _, i := range v.Order {
		state, _ = c.step(state, i)
		_, fits := c.Step(state, stuck.Input, &stuck.Output)
		switch {
		case fits && !fitted:
			began = i
			ended = -1
		case fitted && !fits:
			ended = i
		}
		fitted = fits
	}

	var suspects []int
	if began >= 0 && c.isReadOnly(stuck) {
		suspects = append(suspects, began)
	}
	if ended >= 0 {
		suspects = append(suspects, ended)
	}
	return appendMissing(suspects, v.Conflict...)
}

// modelMinimizer reduces a violating history to a minimal set of contradicting responses.
type modelMinimizer[S, I, O any] struct {
	modelHistory[S, I, O]
	// partition holds the history indices of the operations in the violating partition.
	partition []int
	// stepsLeft is the remaining budget of model steps. Each recheck of the history may use up to stepsPerTrial.
	stepsLeft, stepsPerTrial int64
	poll                     func(int64) bool
}

// firstViolationTime returns the earliest time at which the partition is not linearizable. blamedOps holds the history
// indices of the operations that the verdict names.
func (c *modelMinimizer[S, I, O]) firstViolationTime(blamedOps []int) int64 {
	var returns []int64
	blamedReturn := int64(math.MinInt64)
	for _, i := range c.responsesUntil(math.MaxInt64) {
		returns = append(returns, c.history[i].Return)
		if slices.Contains(blamedOps, i) {
			blamedReturn = max(blamedReturn, c.history[i].Return)
		}
	}
	slices.Sort(returns)
	violatedAt := func(k int) bool { return c.check(returns[k], c.responsesUntil(returns[k])) == Violation }

	// It is usually the return of the blamed operation, so try that before a binary search.
	last := len(returns) - 1
	if k, _ := slices.BinarySearch(returns, blamedReturn); violatedAt(k) {
		if k == 0 || !violatedAt(k-1) {
			return returns[k]
		}
		last = k
	}
	return returns[sort.Search(last, violatedAt)]
}

// responsesUntil returns the history indices of the partition's operations that had a response at endTime.
func (c *modelMinimizer[S, I, O]) responsesUntil(endTime int64) []int {
	return lists.Without(c.partition, func(i int) bool {
		return c.history[i].Outcome != Completed || c.history[i].Return > endTime
	})
}

// check checks the operations that were called by endTime, as if only those at the history indices in responses had
// a known outcome.
func (c *modelMinimizer[S, I, O]) check(endTime int64, responses []int) Result {
	if c.stepsLeft <= 0 {
		return Undecided
	}

	mc := c.relaxedChecker(endTime, responses)
	mc.resultOnly = true
	return c.run(mc).Result
}

// relaxedChecker returns a checker of the history that check describes.
func (c *modelMinimizer[S, I, O]) relaxedChecker(endTime int64, responses []int) *modelChecker[S, I, O] {
	mc := newModelChecker(c.Model, nil, Options{Steps: max(1, min(c.stepsPerTrial, c.stepsLeft)), Poll: c.poll})
	responses = slices.Sorted(slices.Values(responses))
	for _, i := range c.partition {
		op := c.history[i]
		if _, kept := slices.BinarySearch(responses, i); !kept {
			op.Outcome = Unknown
		}
		if op.Call <= endTime {
			mc.history = append(mc.history, op)
			mc.historyIndices = append(mc.historyIndices, i)
		}
	}
	return mc
}

// run returns the verdict of mc, and charges its steps to c.
func (c *modelMinimizer[S, I, O]) run(mc *modelChecker[S, I, O]) (v Verdict) {
	mc.run(&v)

	// Charge at least one step, so that the number of rechecks is bounded too.
	c.stepsLeft -= max(1, v.Steps)
	return v
}

// minimize ignores as many responses as it can while the history up to endTime stays non-linearizable, and returns
// the others. It first tries to keep only the responses at the history indices in suspects.
func (c *modelMinimizer[S, I, O]) minimize(endTime int64, suspects []int) Contradiction {
	kept := c.responsesUntil(endTime)
	likely := lists.Filter(kept, func(i int) bool { return slices.Contains(suspects, i) })
	if c.check(endTime, likely) == Violation {
		kept = likely
	}
	if len(kept)-len(likely) > maxCoreCandidates {
		// There are too many responses to test one by one.
		return Contradiction{}
	}

	core, minimal := minimize.Core(kept, func(responses []int) (violated, decided bool) {
		result := c.check(endTime, responses)
		return result == Violation, result != Undecided
	})
	return Contradiction{Operations: core, Minimal: minimal}
}
