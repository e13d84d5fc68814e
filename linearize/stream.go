package linearize

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
)

// ModelStream checks a history against a model while it is being read. Operations must arrive in call order. It keeps
// the operations in flight, and the last few thousand of each partition to explain a violation. If too many
// operations are concurrent, it buffers all further ones for a search at the end.
type ModelStream[S, I, O any] struct {
	checker *modelChecker[S, I, O]
	opts    Options
	// partitions holds a checker for each independent part of the state, such as a key, in order of first use.
	partitions []*streamPartition[S, I, O]
	byName     map[string]*streamPartition[S, I, O]
	// lastCall is the call time of the most recently added operation.
	lastCall int64
	count    int
	// buffered counts the operations that are saved for a depth-first search at the end of the stream. windowSize is
	// the minimum size of a batch of recent operations that is kept to explain a violation.
	buffered, windowSize int
	// violated is the partition that was found not to be linearizable, or nil if there is none.
	violated *streamPartition[S, I, O]
	verdict  Verdict
	// lastWindow is the most recently rechecked excerpt of the history. It provides context for a violation.
	lastWindow []sweepOp[I, O]
}

// streamPartition checks one independent part of a streamed history, such as the operations on one key. It keeps its
// last two batches of operations to explain a violation.
type streamPartition[S, I, O any] struct {
	*sweep[S, I, O]
	older, newer opWindow[S, I, O]
}

// opWindow holds consecutive operations of a partition, and the state before them.
type opWindow[S, I, O any] struct {
	start S
	ops   []sweepOp[I, O]
}

const (
	// defaultWindowSize is the minimum number of operations in a batch that is kept to explain a violation. The batch
	// ends at the next point where only one state is possible.
	defaultWindowSize = 2000
	// maxBufferedOps limits the operations that are kept for the search in Finish. Beyond it, the result is
	// Undecided.
	maxBufferedOps = 2_000_000
)

// NewModelStream returns a checker for one history.
func NewModelStream[S, I, O any](m Model[S, I, O], opts Options) *ModelStream[S, I, O] {
	checker := newModelChecker(m, nil, opts)
	checker.resultOnly = true
	if opts.Steps <= 0 {
		// The default budget depends on the history's length, which is not known yet.
		checker.budget.Limit = math.MaxInt64
	}

	return &ModelStream[S, I, O]{
		checker:    checker,
		opts:       opts,
		byName:     map[string]*streamPartition[S, I, O]{},
		lastCall:   math.MinInt64,
		windowSize: defaultWindowSize,
	}
}

// Add checks op, the next operation in call order, and reports whether further operations can still change the result.
// It returns an error if op is malformed or out of order (ErrNotInCallOrder).
func (s *ModelStream[S, I, O]) Add(op Event[I, O]) (more bool, err error) {
	if err := op.validate(s.count); err != nil {
		return false, err
	}
	if op.Call < s.lastCall {
		return false, fmt.Errorf("linearize: operation %d of client %d: %w", s.count, op.Client, ErrNotInCallOrder)
	}

	s.lastCall = op.Call
	s.verdict.Count(op.Outcome)
	t := sweepOp[I, O]{Event: &op, index: s.count, out: op.output()}
	s.count++
	if s.checker.Size != nil && s.opts.Steps <= 0 {
		// Without a limit, a state that keeps growing would take quadratic time.
		s.checker.budget.Limit = DefaultModelSteps(s.count)
	}
	if s.checker.canSkip(&op) {
		return true, nil
	}

	p := s.partitionFor(op.Input)
	p.newer.ops = append(p.newer.ops, t)
	if !p.add(t) {
		s.violated = p
		return false, nil
	}

	if p.gaveUp {
		// Too many operations were concurrent, so this one waits for the search in Finish.
		s.buffered++
	} else if len(p.newer.ops) >= s.windowSize && len(p.configs) == 1 {
		// Only one state is possible, so a new batch can start from it.
		p.older = p.newer
		p.newer = opWindow[S, I, O]{p.checkpoint.state, p.remainingOps()}
	}
	return s.buffered < maxBufferedOps && !s.checker.budget.Exhausted, nil
}

// partitionFor returns the partition that an input belongs to, and creates it if necessary.
func (s *ModelStream[S, I, O]) partitionFor(in I) *streamPartition[S, I, O] {
	name := s.checker.partitionOf(in)
	p := s.byName[name]
	if p == nil {
		start := s.checker.InitialState(in)
		p = &streamPartition[S, I, O]{sweep: newSweep(s.checker, start, nil)}
		p.newer.start = start
		s.byName[name] = p
		s.partitions = append(s.partitions, p)
	}
	return p
}

// Finish checks the remaining operations and returns the verdict, which includes no linearization. For a violation, it
// also returns a small set of operations whose responses contradict each other.
func (s *ModelStream[S, I, O]) Finish() (Verdict, Contradiction) {
	s.verdict.recordAlgorithm(Sweep)
	for _, p := range s.partitions {
		if s.violated == nil && !p.finish() {
			s.violated = p
		}
	}

	switch {
	case s.checker.budget.Exhausted:
		s.verdict.Reason = fmt.Sprintf("the budget ran out after %d operations: give more steps or time", s.count)
		return s.verdict, Contradiction{}
	case s.violated != nil:
		// The streaming pass records no linearization. Recheck the recent operations to explain the violation.
		return s.checkWindow(s.violated.mergedWindows())
	case s.buffered >= maxBufferedOps:
		s.verdict.Reason = fmt.Sprintf("too many operations are concurrent: a search would have to keep %d of them; "+
			"check a shorter history", maxBufferedOps)
		return s.verdict, Contradiction{}
	}

	// Search the partitions that had too many concurrent operations for a single pass.
	for _, p := range s.partitions {
		if !p.gaveUp {
			continue
		}
		v, core := s.checkWindow(opWindow[S, I, O]{p.checkpoint.state, p.remainingOps()})
		if v.Result != Linearizable {
			return v, core
		}
		s.verdict.recordAlgorithm(v.Algorithm)
	}

	s.verdict.Result = Linearizable
	s.verdict.Steps = s.checker.budget.Steps
	return s.verdict, Contradiction{}
}

// mergedWindows returns the last two batches of operations that p has kept, joined without duplicates.
func (p *streamPartition[S, I, O]) mergedWindows() opWindow[S, I, O] {
	if len(p.older.ops) == 0 {
		return p.newer
	}

	// Operations that were pending when the newer batch began are in both.
	all := slices.Concat(p.older.ops, p.newer.ops)
	byNumber := func(a, b sweepOp[I, O]) int { return cmp.Compare(a.index, b.index) }
	slices.SortFunc(all, byNumber)
	all = slices.CompactFunc(all, func(a, b sweepOp[I, O]) bool { return a.index == b.index })
	return opWindow[S, I, O]{p.older.start, all}
}

// checkWindow checks the operations in w, starting from w.start. The results use indices into the whole history.
func (s *ModelStream[S, I, O]) checkWindow(w opWindow[S, I, O]) (Verdict, Contradiction) {
	m := s.checker.Model
	m.Init, m.InitPartition = w.start, nil
	m.Feasible = nil // it would need the whole history

	history := make([]Event[I, O], len(w.ops))
	numbers := make([]int, len(w.ops))
	s.lastWindow = w.ops
	for k, t := range w.ops {
		history[k] = *t.Event
		numbers[k] = t.index
	}

	mc := newModelChecker(m, history, s.opts)
	mc.historyIndices = numbers
	v := s.verdict
	mc.run(&v)
	core := FindModelCore(m, history, v, s.opts)

	for k, i := range v.Conflict {
		v.Conflict[k] = numbers[i]
	}
	for k, i := range core.Operations {
		core.Operations[k] = numbers[i]
	}
	v.Order = nil
	return v, core
}

// AroundViolation returns the operations around a violation, with their indices in the history. Call it after Finish.
func (s *ModelStream[S, I, O]) AroundViolation() iter.Seq2[int, Event[I, O]] {
	return func(yield func(int, Event[I, O]) bool) {
		for _, t := range s.lastWindow {
			if !yield(t.index, *t.Event) {
				return
			}
		}
	}
}
