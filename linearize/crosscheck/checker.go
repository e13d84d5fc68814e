package crosscheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/ties"
)

// Checker checks one history with porcupine alone. Create it with ForStore, ForValues or ForModel.
type Checker struct {
	// counts is a partial verdict that holds only the number of operations or, for a malformed history, an error.
	counts linearize.Verdict
	// model is the sequential specification in porcupine's format. Its states are *partialLinearization, and its
	// inputs are indices into the history.
	model porcupine.Model
	// partitions holds the independent groups of operations, which are checked separately. decided holds the
	// partitions that prove the last verdict: all of them for a pass, or the violating partition.
	partitions, decided [][]porcupine.Operation

	// join, if not nil, takes the linearizations of all partitions. If they can't keep each client's operations in
	// order, it returns a checker of all partitions together, and otherwise nil.
	join func(linearizations []int) *Checker

	// lookAhead, if set, prunes the search: a write is not linearized until all operations that returned an older
	// revision have been.
	lookAhead bool

	clientName func(int) string
	// size returns Model.Size of a state, or 0 if the model's states are small.
	size func(state any) int

	budget budget.Budget
	// maxBytes limits the memory of one search, and bytes is the amount used so far. Memory is estimated rather than
	// measured, so that the verdict is the same on every machine.
	maxBytes, bytes int64
}

// partialLinearization is the state type of the porcupine model: the operations linearized so far, and the state of
// the specification after them.
type partialLinearization struct {
	// state is the sequential model's state after the operations linearized so far.
	state any
	// pending counts the operations with a response that are not linearized yet.
	pending int
	// last is the history index of this linearization's final operation, and length is its number of operations. Both
	// ignore operations that never took effect.
	last, length int
	parent       *partialLinearization
}

// bytesPerState is the approximate size of a partialLinearization, with its state and its entry in porcupine's cache.
const bytesPerState = 256

// ForModel returns a checker for a history of your own model. It ignores the model's
// Feasible, Access and Value, which only serve the searches of [linearize.CheckModel].
func ForModel[S, I, O any](m linearize.Model[S, I, O], history []linearize.Event[I, O]) *Checker {
	if err := linearize.ValidateEvents(history); err != nil {
		return &Checker{counts: linearize.Verdict{Err: err, Reason: err.Error()}}
	}

	c := &Checker{maxBytes: budget.MaxSearchBytes}
	for i := range history {
		c.counts.Count(history[i].Outcome)
	}

	if m.Equal == nil {
		m.Equal = func(a, b S) bool { return any(a) == any(b) }
	}
	c.size = func(state any) int {
		if m.Size == nil {
			return 0
		}
		s, _ := state.(S) // fails only if S is an interface and the state is nil
		return m.Size(s)
	}

	a := &porcupineAdapter[S, I, O]{Model: m, history: history, responses: map[string]int{}}
	c.partitions = a.partitions()
	if m.SequentialClients {
		for _, ops := range c.partitions {
			a.findTies(ops)
		}
	}
	if m.SequentialClients && len(c.partitions) > 1 {
		c.join = func(linearizations []int) *Checker {
			partition := func(i int) string { return m.Partition(history[i].Input) }
			if _, ok := ties.Interleave(linearizations, len(history), a.place, partition); ok {
				return nil
			}
			return ForModel(m.Joined(history), history)
		}
	}
	c.model = a.model()
	return c
}

// porcupineAdapter translates a Model and its history into porcupine's types.
type porcupineAdapter[S, I, O any] struct {
	linearize.Model[S, I, O]
	history []linearize.Event[I, O]
	// responses counts the operations with a response, by partition.
	responses map[string]int
	// predecessors holds the ties between operations of one client and partition. See Model.SequentialClients.
	predecessors ties.Predecessors
}

// partitionOf returns the name of the partition, such as a key, that input accesses. It is "" if there are no
// partitions.
func (a *porcupineAdapter[S, I, O]) partitionOf(input I) string {
	if a.Partition == nil {
		return ""
	}
	return a.Partition(input)
}

// partitions converts the history to porcupine's operations, grouped by Model.Partition. It omits refused operations,
// and reads with an unknown outcome.
func (a *porcupineAdapter[S, I, O]) partitions() (all [][]porcupine.Operation) {
	index := map[string]int{}
	for i := range a.history {
		e := &a.history[i]
		isUnknownRead := e.Outcome == linearize.Unknown && a.ReadOnly != nil && a.ReadOnly(e.Input, nil)
		if e.Outcome == linearize.Refused || isUnknownRead {
			continue
		}

		name := a.partitionOf(e.Input)
		if _, ok := index[name]; !ok {
			index[name] = len(all)
			all = append(all, nil)
		}

		// An operation with an unknown outcome never returns, so it may take effect at any later time.
		op := porcupine.Operation{ClientId: e.Client, Input: i, Call: e.Call, Return: math.MaxInt64}
		if e.Outcome == linearize.Completed {
			op.Return = e.Return
			a.responses[name]++
		}
		all[index[name]] = append(all[index[name]], op)
	}
	return all
}

// place returns the client and the times of operation i, and whether it can have taken effect.
func (a *porcupineAdapter[S, I, O]) place(i int) (ties.Op, bool) {
	e := &a.history[i]
	op := ties.Op{Client: e.Client, Call: e.Call, Return: e.Return, IsOpen: e.Outcome == linearize.Unknown}
	return op, e.Outcome != linearize.Refused
}

// findTies adds the ties among ops, which form a partition, to a.predecessors.
func (a *porcupineAdapter[S, I, O]) findTies(ops []porcupine.Operation) {
	a.predecessors.AddPartition(len(ops), func(k int) (ties.Op, int) {
		i := ops[k].Input.(int)
		op, _ := a.place(i)
		return op, i
	})
}

// mustWait reports whether operation i has a predecessor that is missing from prefix.
func (a *porcupineAdapter[S, I, O]) mustWait(prefix *partialLinearization, i int) bool {
	before, ok := a.predecessors[i]
	if !ok {
		return false
	}

	for p := prefix; p.length > 0; p = p.parent {
		if p.last == before {
			return false
		}
		if e := &a.history[p.last]; e.Outcome == linearize.Completed && e.Return < a.history[before].Call {
			break // the predecessor can't be any earlier
		}
	}
	return true
}

// model returns a porcupine model whose states are *partialLinearization and whose inputs are history indices.
func (a *porcupineAdapter[S, I, O]) model() porcupine.Model {
	state := func(p any) S {
		s, _ := p.(*partialLinearization).state.(S) // fails only if S is an interface and the state is nil
		return s
	}

	m := porcupine.Model{
		// The initial state depends on the partition, which only the first operation reveals.
		Init: func() any { return nil },
		Step: func(from, input, _ any) (bool, any) {
			i := input.(int)
			in := a.history[i].Input
			if from == nil {
				from = &partialLinearization{state: a.InitialState(in), pending: a.responses[a.partitionOf(in)]}
			}
			next := a.step(from.(*partialLinearization), state(from), i)
			return next != nil, next
		},
		Equal:             func(p, q any) bool { return a.Equal(state(p), state(q)) },
		DescribeOperation: func(input, _ any) string { return a.DescribeEvent(&a.history[input.(int)]) },
		DescribeState:     func(p any) string { return fmt.Sprint(state(p)) },
	}
	if a.Hash != nil {
		m.Hash = func(p any) uint64 { return a.Hash(state(p)) }
	}
	return m
}

// step extends prefix, which led to the given state, by operation i. It returns nil if the model rejects i. Porcupine
// must linearize every operation, so after the last response, operations with an unknown outcome are accepted as
// no-ops.
func (a *porcupineAdapter[S, I, O]) step(prefix *partialLinearization, state S, i int) *partialLinearization {
	if prefix.pending == 0 {
		return prefix
	}
	if a.mustWait(prefix, i) {
		return nil
	}

	e := &a.history[i]
	pending := prefix.pending
	var out *O
	if e.Outcome == linearize.Completed {
		out = &e.Output
		pending--
	}

	next, ok := a.Step(state, e.Input, out)
	// An operation with an unknown outcome that changes nothing may just as well take effect later, or never.
	if !ok || (out == nil && a.Equal(state, next)) {
		return nil
	}
	return &partialLinearization{state: next, pending: pending, last: i, length: prefix.length + 1, parent: prefix}
}

// Check returns porcupine's verdict, using only the options Steps, Poll, ClientName, and SeparateKeys. Every call to
// the model counts as a step, whether or not the model accepts the operation. The verdict includes an Order unless it
// is undecided or combines the results of several partitions.
func (c *Checker) Check(opts linearize.Options) linearize.Verdict {
	v := c.counts
	if v.Err != nil {
		return v
	}

	v.Algorithm = linearize.Porcupine
	v.Rationale = "it was selected as the only checker"
	if opts.Steps <= 0 {
		opts.Steps = linearize.DefaultModelSteps(v.Operations)
	}
	c.budget = budget.Budget{Limit: opts.Steps, Poll: opts.Poll}
	c.decided = nil
	c.clientName = opts.ClientName

	linearizations := c.checkPartitions(&v)
	v.Steps = c.budget.Steps
	if v.Result != linearize.Linearizable || c.join == nil || opts.SeparateKeys {
		return v
	}
	joined := c.join(linearizations)
	if joined == nil {
		return v
	}

	joined.counts = c.counts
	*c = *joined
	if v = c.Check(opts); v.Result == linearize.Violation {
		v.Rule = linearize.RuleClientOrder
	} else if v.Result == linearize.Undecided {
		v.Reason += ", although each key is linearizable on its own: use a finer clock, or --separate-keys"
	}
	return v
}

// checkPartitions checks all partitions and stores the result in v. After a pass, it returns their linearizations, one
// after the other. It runs them one at a time, because porcupine's parallel search would spend the budget
// nondeterministically. The step limit per partition grows in rounds, so that a hard partition does not hide a
// violation in another.
func (c *Checker) checkPartitions(v *linearize.Verdict) (linearizations []int) {
	undecided := c.partitions
	for maxSteps := int64(1 << 14); len(undecided) > 0; maxSteps *= 8 {
		if len(undecided) == 1 {
			maxSteps = math.MaxInt64 // no other partition is waiting
		}

		var unfinished [][]porcupine.Operation
		for _, ops := range undecided {
			result, longest := c.search(ops, maxSteps)
			switch {
			case result == linearize.Violation:
				c.decided = [][]porcupine.Operation{ops}
				c.describeViolation(v, ops, c.withoutLookAhead(ops, longest))
				return nil
			case result == linearize.Linearizable:
				linearizations = append(linearizations, longest.order()...)
			case c.budget.Exhausted:
				v.Reason = fmt.Sprintf("porcupine ran out of budget after %d steps", c.budget.Steps)
				return nil
			case c.bytes > c.maxBytes:
				// Continue, because another partition may still have a violation.
				v.Reason = fmt.Sprintf("porcupine ran out of budget: it needs more than %d MB", c.maxBytes>>20)
			default:
				unfinished = append(unfinished, ops)
			}
		}
		undecided = unfinished
	}

	// A reason is set here only if some partition ran out of memory.
	if v.Reason == "" {
		v.Result = linearize.Linearizable
		c.decided = c.partitions
	}
	if len(c.partitions) == 1 {
		v.Order = linearizations
	}
	return linearizations
}

// search runs porcupine on the partition ops for up to maxSteps, and returns the result and the longest partial
// linearization. Only a timeout can cancel porcupine, so when the steps run out, the model rejects every operation
// and the result is Undecided. The caller waits for porcupine's goroutine, so no lock is needed.
func (c *Checker) search(ops []porcupine.Operation, maxSteps int64) (linearize.Result, *partialLinearization) {
	longest := &partialLinearization{}
	start := c.budget.Steps
	stopped := false
	var panicked any
	c.bytes = 0
	cacheEntryBytes := func(p any) int64 { // porcupine's cache has one bit per operation
		return int64(bytesPerState + len(ops)/8 + c.size(p.(*partialLinearization).state))
	}

	// Porcupine calls the model in its own goroutine, where a panic would end the process.
	catchPanic := func() {
		panicked = cmp.Or(recover(), panicked)
		stopped = stopped || panicked != nil || c.exhausted()
	}

	m := c.model
	m.Step = func(from, input, output any) (ok bool, next any) {
		stopped = stopped || c.budget.Steps-start >= maxSteps || !c.spend()
		if stopped {
			return false, nil
		}
		defer catchPanic()

		if ok, next = c.model.Step(from, input, output); ok {
			c.bytes += cacheEntryBytes(next)
			// A complete linearization wins even over a longer dead end, because it may omit unknown outcomes.
			if p := next.(*partialLinearization); p.length > longest.length || p.pending == 0 {
				longest = p
			}
		}
		return ok, next
	}
	m.Equal = func(p, q any) bool {
		defer catchPanic()
		equal := c.model.Equal(p, q)
		if equal {
			c.bytes -= cacheEntryBytes(p) // the state is already cached: refund its memory
		}
		return equal
	}
	if m.Hash != nil {
		m.Hash = func(p any) uint64 {
			defer catchPanic()
			return c.model.Hash(p)
		}
	}

	ok := porcupine.CheckOperations(m, ops)
	switch {
	case panicked != nil:
		panic(panicked) // re-panic in the caller's goroutine, where it can be recovered
	case ok:
		return linearize.Linearizable, longest
	case stopped:
		return linearize.Undecided, longest
	}
	return linearize.Violation, longest
}

// withoutLookAhead searches the non-linearizable ops again without pruning, and returns the longest partial
// linearization. This improves the explanation: it blames a stale read rather than the write that the read missed. If
// the search takes too long, it returns firstResult.
func (c *Checker) withoutLookAhead(ops []porcupine.Operation, firstResult *partialLinearization) *partialLinearization {
	if !c.lookAhead {
		return firstResult
	}

	// The second search has its own budget, and does not count toward the verdict's steps.
	defer func(b budget.Budget) { c.budget = b }(c.budget)
	c.lookAhead = false
	c.budget = budget.Budget{Limit: 10 * (c.budget.Steps + budget.YieldInterval), Poll: c.budget.Poll}
	if result, longer := c.search(ops, math.MaxInt64); result == linearize.Violation {
		// Pruning stays off, so that porcupine's visualization shows the same linearization.
		return longer
	}
	c.lookAhead = true
	return firstResult
}

// spend counts one step of porcupine's search. It returns false if the step or memory limit is reached.
func (c *Checker) spend() bool { return !c.exhausted() && c.budget.Spend() }

// exhausted reports whether the step budget or the memory limit is used up.
func (c *Checker) exhausted() bool { return c.budget.Exhausted || c.bytes > c.maxBytes }

// order returns the history indices of the linearized operations, first to last.
func (p *partialLinearization) order() []int {
	order := make([]int, p.length)
	for ; p.length > 0; p = p.parent {
		order[p.length-1] = p.last
	}
	return order
}

// describeViolation stores a violation in v. It blames the earliest-returning operation of ops that is missing from
// longestPrefix, the longest partial linearization found.
func (c *Checker) describeViolation(
	v *linearize.Verdict, ops []porcupine.Operation, longestPrefix *partialLinearization,
) {
	v.Result = linearize.Violation
	v.Rule = linearize.RuleNoOrder
	v.Order = longestPrefix.order()

	linearized := make(map[int]bool, len(v.Order))
	for _, i := range v.Order {
		linearized[i] = true
	}
	rest := lists.Without(ops, func(op porcupine.Operation) bool { return linearized[op.Input.(int)] })
	first := slices.MinFunc(rest, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })

	v.Conflict = []int{first.Input.(int)}
	client := format.Client(first.ClientId, c.clientName)
	v.Reason = fmt.Sprintf("the longest partial linearization has %d of %d operations, and %s can't follow it",
		len(v.Order), len(ops), format.Operation(v.Conflict[0], client, c.model.DescribeOperation(first.Input, nil)))
}

// Decided returns the model and the partitions for porcupine's HTML visualization of the last Check. That is all
// partitions if the history is linearizable, the failing one after a violation, and none if the check was undecided.
// The model has no step limit, and is not safe for concurrent use.
func (c *Checker) Decided() (porcupine.Model, [][]porcupine.Operation) {
	c.budget = budget.Budget{Limit: math.MaxInt64}
	// Start so low that the memory limit is never reached.
	c.bytes = math.MinInt64
	return c.model, c.decided
}
