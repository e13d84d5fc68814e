package linearize

import "slices"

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

// FindModelCore returns, for a violation v, operations whose responses contradict each other even if all other
// outcomes were unknown. If that set is too large or too expensive to find, it returns the operation that can't be
// linearized, and the writes that began and ended the last state in which its response would have been valid.
func FindModelCore[S, I, O any](m Model[S, I, O], history []Event[I, O], v Verdict, opts Options) Contradiction {
	if v.Result != Violation || len(v.Conflict) == 0 {
		return Contradiction{}
	}
	c := &modelMinimizer[S, I, O]{
		model:         m,
		stepsLeft:     maxCoreSteps,
		stepsPerTrial: max(coreTrialSteps, min(v.Steps, maxCoreSteps/10)),
		poll:          opts.Poll,
	}
	suspects := suspectOperations(m, history, v)
	c.ops = c.shortestViolatingPrefix(partitionContaining(m, history, v.Conflict[0]), v.Conflict)
	c.minimize(suspects)
	found := Contradiction{Minimal: c.minimal}
	for n, op := range c.ops {
		if !c.relaxed[n] {
			found.Operations = append(found.Operations, op.index)
		}
	}
	if !found.Minimal || len(found.Operations) > maxCoreSize {
		found = Contradiction{Operations: suspects}
	}
	slices.Sort(found.Operations)
	return found
}

// suspectOperations returns the history indices of the likely causes of violation v. They are the operations that v
// blames and, for a stale read for example, the write of the stale value and the write that replaced it.
func suspectOperations[S, I, O any](m Model[S, I, O], history []Event[I, O], v Verdict) []int {
	stuck := &history[v.Conflict[0]]
	state := m.InitialState(stuck.Input)
	_, fitted := m.Step(state, stuck.Input, &stuck.Output)
	made, ended := -1, -1
	for _, i := range v.Order {
		var out *O
		if history[i].Outcome == Completed {
			out = &history[i].Output
		}
		state, _ = m.Step(state, history[i].Input, out)
		_, fits := m.Step(state, stuck.Input, &stuck.Output)
		switch {
		case fits && !fitted:
			made, ended = i, -1
		case fitted && !fits:
			ended = i
		}
		fitted = fits
	}
	var suspects []int
	if made >= 0 && m.ReadOnly != nil && m.ReadOnly(stuck.Input, &stuck.Output) {
		suspects = append(suspects, made)
	}
	if ended >= 0 {
		suspects = append(suspects, ended)
	}
	for _, i := range v.Conflict {
		if !slices.Contains(suspects, i) {
			suspects = append(suspects, i)
		}
	}
	return suspects
}

// modelMinimizer reduces a violating history to a minimal set of contradicting responses.
type modelMinimizer[S, I, O any] struct {
	model   Model[S, I, O]
	ops     []indexedEvent[I, O]
	relaxed []bool
	// stepsLeft is the remaining budget of model steps. Each recheck of the history may use up to stepsPerTrial.
	stepsLeft, stepsPerTrial int64
	poll                     func(int64) bool
	// minimal is set if every remaining response was shown to be necessary, without running out of budget.
	minimal bool
}

// indexedEvent is an operation with its index in the original history.
type indexedEvent[I, O any] struct {
	Event[I, O]
	index int
}

// partitionContaining returns the operations in the same partition as operation i.
func partitionContaining[S, I, O any](m Model[S, I, O], history []Event[I, O], i int) []indexedEvent[I, O] {
	var ops []indexedEvent[I, O]
	for n := range history {
		op := &history[n]
		if op.Outcome == Refused || m.Partition != nil && m.Partition(op.Input) != m.Partition(history[i].Input) {
			continue
		}
		ops = append(ops, indexedEvent[I, O]{*op, n})
	}
	return ops
}

// shortestViolatingPrefix truncates ops at the earliest time at which they are not linearizable. The search for that
// time starts from blamedOps, the history indices of the operations that the verdict names.
func (c *modelMinimizer[S, I, O]) shortestViolatingPrefix(
	ops []indexedEvent[I, O], blamedOps []int,
) []indexedEvent[I, O] {
	last := int64(0)
	var returns []int64
	for _, op := range ops {
		if op.Outcome == Completed {
			returns = append(returns, op.Return)
			if slices.Contains(blamedOps, op.index) {
				last = max(last, op.Return)
			}
		}
	}
	slices.Sort(returns)
	// Binary search for the first return at which the history stops being linearizable. That is usually the return of
	// the conflicting operation, so try it first.
	low, high := 0, len(returns)-1
	at, _ := slices.BinarySearch(returns, last)
	if c.isViolation(truncateAt(ops, last), nil) {
		high = at
		if at > 0 && !c.isViolation(truncateAt(ops, returns[at-1]), nil) {
			low = at
		}
	}
	for low < high {
		mid := (low + high) / 2
		if c.isViolation(truncateAt(ops, returns[mid]), nil) {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return truncateAt(ops, returns[high])
}

// truncateAt returns ops as they were known at endTime: later calls are dropped, and pending ones become Unknown.
func truncateAt[I, O any](ops []indexedEvent[I, O], endTime int64) []indexedEvent[I, O] {
	var truncated []indexedEvent[I, O]
	for _, op := range ops {
		if op.Call > endTime {
			continue
		}
		if op.Outcome == Completed && op.Return > endTime {
			op.Outcome = Unknown
		}
		truncated = append(truncated, op)
	}
	return truncated
}

// isViolation reports whether ops is not linearizable, even without the response of each ops[i] for which
// ignoreResponse[i] is set. It returns false if the step budget runs out.
func (c *modelMinimizer[S, I, O]) isViolation(ops []indexedEvent[I, O], ignoreResponse []bool) bool {
	if c.stepsLeft <= 0 {
		return false
	}
	history := make([]Event[I, O], len(ops))
	for i := range ops {
		history[i] = ops[i].Event
	}
	mc := newModelChecker(c.model, history, Options{Steps: min(c.stepsPerTrial, c.stepsLeft), Poll: c.poll})
	mc.relaxed, mc.resultOnly = ignoreResponse, true
	var v Verdict
	mc.run(&v)
	c.stepsLeft -= max(1, mc.steps)
	if v.Result == Undecided {
		c.minimal = false
	}
	return v.Result == Violation
}

// minimize ignores as many responses as it can while the history stays non-linearizable. It first tries to keep only
// the responses at the history indices in suspects, and then drops ever smaller chunks.
func (c *modelMinimizer[S, I, O]) minimize(suspects []int) {
	c.relaxed = make([]bool, len(c.ops))
	var kept, others []int
	for i, op := range c.ops {
		switch {
		case op.Outcome != Completed:
			c.relaxed[i] = true
		case slices.Contains(suspects, op.index):
			kept = append(kept, i)
		default:
			others = append(others, i)
		}
	}
	if rest := c.relaxChunks(others, max(1, len(others))); len(rest) > 0 {
		if len(rest) > maxCoreCandidates {
			return
		}
		kept = append(kept, rest...)
		slices.Sort(kept)
	}
	for size := max(1, len(kept)/2); ; size /= 2 {
		c.minimal = true
		kept = c.relaxChunks(kept, size)
		if size == 1 {
			break
		}
	}
	if c.stepsLeft <= 0 {
		c.minimal = false
	}
}

// relaxChunks splits opIndices, which index c.ops, into chunks of the given size, and ignores the responses of each
// chunk that the violation does not depend on. It returns the indices whose responses are still needed.
func (c *modelMinimizer[S, I, O]) relaxChunks(opIndices []int, size int) []int {
	var stay []int
	for chunk := range slices.Chunk(opIndices, max(1, size)) {
		trial := slices.Clone(c.relaxed)
		for _, i := range chunk {
			trial[i] = true
		}
		if c.isViolation(c.ops, trial) {
			c.relaxed = trial
		} else {
			stay = append(stay, chunk...)
		}
	}
	return stay
}
