package linearize

import "slices"

// Limits of ModelCore.
const (
	// coreSteps limits each check of a reduced history, unless the verdict itself took more steps. maxCoreSteps
	// limits all of them together.
	coreSteps = 20_000
	coreTotal = 1_500_000
	// coreMost is the size of the largest core that is still easy to read.
	coreMost = 6
// maxCoreCandidates is the largest number of responses that are minimized one by one.
maxCoreCandidates = 400
)

// ModelCore returns, for a violation, operations whose responses contradict each other even if the outcomes of all
// others were unknown. If that set is too large or too expensive to find, it returns what led to the violation: the
// operation that can't be linearized, the last one after which it would have been valid, and the one that made it
// invalid.
func ModelCore[S, I, O any](m Model[S, I, O], history []Event[I, O], v Verdict, opts Options) Contradiction {
	if v.Result != Violation || len(v.Conflict) == 0 {
		return Contradiction{}
	}
	c := &modelCore[S, I, O]{model: m, left: coreTotal, each: max(coreSteps, min(v.Steps, coreTotal/10)), poll: opts.Poll}
	led := ledTo(m, history, v)
	c.ops = c.shortest(part(m, history, v.Conflict[0]), v.Conflict)
	c.relax(led)
	found := Contradiction{Minimal: c.exact}
	for n, op := range c.ops {
		if !c.relaxed[n] {
			found.Operations = append(found.Operations, op.index)
		}
	}
	if !found.Minimal || len(found.Operations) > coreMost {
		found = Contradiction{Operations: led}
	}
	slices.Sort(found.Operations)
	return found
}

// ledTo returns the violation's conflict, plus up to two operations of the longest partial linearization: the last
// one that produced a state in which the stuck operation is valid, and the one that ended that state.
func ledTo[S, I, O any](m Model[S, I, O], history []Event[I, O], v Verdict) []int {
	stuck := &history[v.Conflict[0]]
	state := m.begin(stuck.Input)
	_, fitted := m.Step(state, stuck.Input, &stuck.Output)
	made, ended := -1, -1
	for _, i := range v.Order {
		var out *O
		if history[i].Outcome == Answered {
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
	var led []int
	if made >= 0 && m.ReadOnly != nil && m.ReadOnly(stuck.Input, &stuck.Output) {
		led = append(led, made)
	}
	if ended >= 0 {
		led = append(led, ended)
	}
	for _, i := range v.Conflict {
		if !slices.Contains(led, i) {
			led = append(led, i)
		}
	}
	return led
}

// modelCore reduces a violating history to a minimal set of contradicting responses.
type modelCore[S, I, O any] struct {
	model   Model[S, I, O]
	ops     []indexed[I, O]
	relaxed []bool
	// left is the remaining budget, and stepsPerTrial the limit for one check.
	left, each int64
	poll       func(int64) bool
	// exact is set if no check of the latest pass was undecided.
	exact bool
}

type indexed[I, O any] struct {
	Event[I, O]
	index int
}

// part returns the operations in the same partition as operation i.
func part[S, I, O any](m Model[S, I, O], history []Event[I, O], i int) []indexed[I, O] {
	var ops []indexed[I, O]
	for n := range history {
		op := &history[n]
		if op.Outcome == Refused || m.Partition != nil && m.Partition(op.Input) != m.Partition(history[i].Input) {
			continue
		}
		ops = append(ops, indexed[I, O]{*op, n})
	}
	return ops
}

// shortest returns the shortest prefix in time that is not linearizable. Operations that are in flight at its end get
// an unknown outcome.
func (c *modelCore[S, I, O]) shortest(ops []indexed[I, O], conflict []int) []indexed[I, O] {
	last := int64(0)
	var returns []int64
	for _, op := range ops {
		if op.Outcome == Answered {
			returns = append(returns, op.Return)
			if slices.Contains(conflict, op.index) {
				last = max(last, op.Return)
			}
		}
	}
	slices.Sort(returns)
	// Binary search for the first return at which the history stops being linearizable. That is usually the return of
	// the conflicting operation, so try it first.
	low, high := 0, len(returns)-1
	if at, _ := slices.BinarySearch(returns, last); c.wrong(until(ops, last), nil) {
		high = at
		if at > 0 && !c.wrong(until(ops, returns[at-1]), nil) {
			low = at
		}
	}
	for low < high {
		mid := (low + high) / 2
		if c.wrong(until(ops, returns[mid]), nil) {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return until(ops, returns[high])
}

func until[I, O any](ops []indexed[I, O], stamp int64) []indexed[I, O] {
	var cut []indexed[I, O]
	for _, op := range ops {
		if op.Call > stamp {
			continue
		}
		if op.Outcome == Answered && op.Return > stamp {
			op.Outcome = Unknown
		}
		cut = append(cut, op)
	}
	return cut
}

// wrong reports whether ops is not linearizable when the relaxed responses are ignored. It returns false if the
// budget runs out.
func (c *modelCore[S, I, O]) wrong(ops []indexed[I, O], relaxed []bool) bool {
	if c.left <= 0 {
		return false
	}
	history := make([]Event[I, O], len(ops))
	for i := range ops {
		history[i] = ops[i].Event
	}
	j := newModelJudge(c.model, history, Options{Steps: min(c.each, c.left), Poll: c.poll})
	j.relaxed, j.forgetful = relaxed, true
	var v Verdict
	j.run(&v)
	c.left -= max(1, j.steps)
	if v.Result == Undecided {
		c.exact = false
	}
	return v.Result == Violation
}

// relax discards as many responses as it can while the violation remains. It first tries all but the suspects at
// once, then halves, quarters, and so on down to single ones.
func (c *modelCore[S, I, O]) relax(led []int) {
	c.relaxed = make([]bool, len(c.ops))
	var kept, others []int
	for i, op := range c.ops {
		switch {
		case op.Outcome != Answered:
			c.relaxed[i] = true
		case slices.Contains(led, op.index):
			kept = append(kept, i)
		default:
			others = append(others, i)
		}
	}
	if rest := c.pass(others, max(1, len(others))); len(rest) > 0 {
		if len(rest) > maxCoreCandidates {
			return
		}
		kept = append(kept, rest...)
		slices.Sort(kept)
	}
	for size := max(1, len(kept)/2); ; size /= 2 {
		c.exact = true
		kept = c.pass(kept, size)
		if size == 1 {
			break
		}
	}
	if c.left <= 0 {
		c.exact = false
	}
}

// pass tries to drop the answers of each chunk of operations. It returns the operations
// that keep theirs.
func (c *modelCore[S, I, O]) pass(kept []int, size int) []int {
	var stay []int
	for chunk := range slices.Chunk(kept, max(1, size)) {
		trial := slices.Clone(c.relaxed)
		for _, i := range chunk {
			trial[i] = true
		}
		if c.wrong(c.ops, trial) {
			c.relaxed = trial
		} else {
			stay = append(stay, chunk...)
		}
	}
	return stay
}
