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
	judge *modelJudge[S, I, O]
	opts  Options
	// parts is sorted by first operation, and byName indexes it.
	parts  []*streamed[S, I, O]
	byName map[string]*streamed[S, I, O]
	// called is the latest call time, and count the number of operations so far.
	called int64
	count  int
	// held counts the operations that are kept for a search. windowSize is a field so that tests can lower it.
	held, window int
	// wrong is the partition with a violation, or nil.
	wrong   *streamed[S, I, O]
	verdict Verdict
	// around holds the operations that the last call of checkWindow examined.
	around []task[I, O]
}

// streamed is the sweep of one partition, with its latest operations in two windows.
type streamed[S, I, O any] struct {
	*sweep[S, I, O]
	older, newer window[S, I, O]
}

// window holds consecutive operations of a partition, and the state before them.
type window[S, I, O any] struct {
	start S
	tasks []task[I, O]
}

const (
	// windowMost is the number of operations after which a window ends, as soon as the sweep has a single
	// configuration.
	windowMost = 2000
	// heldMost limits the operations that are kept for a search.
	heldMost = 2_000_000
)

// NewModelStream returns a checker for one history.
func NewModelStream[S, I, O any](m Model[S, I, O], opts Options) *ModelStream[S, I, O] {
	judge := newModelJudge(m, nil, opts)
	judge.forgetful = true
	if opts.Steps <= 0 {
		judge.end = math.MaxInt64
	}
	return &ModelStream[S, I, O]{judge: judge, opts: opts, byName: map[string]*streamed[S, I, O]{}, called: math.MinInt64, window: windowMost}
}

// Add judges one more operation. It returns false when further operations can't change the
// result. An error says that the operation can't be part of a history, or is ErrNotByCall.
func (s *ModelStream[S, I, O]) Add(op Event[I, O]) (more bool, err error) {
	if err := op.validate(s.count); err != nil {
		return false, err
	}
	if op.Call < s.called {
		return false, fmt.Errorf("linearize: operation %d of client %d: %w", s.count, op.Client, ErrNotByCall)
	}
	s.called = op.Call
	s.verdict.count(op.Outcome)
	t := task[I, O]{Event: &op, number: s.count}
	s.count++
	if op.Outcome == Answered {
		t.out = &op.Output
	}
	if op.Outcome == Refused || t.out == nil && s.judge.ReadOnly != nil && s.judge.ReadOnly(op.Input, nil) {
		return true, nil
	}
	p := s.part(op.Input)
	p.newer.tasks = append(p.newer.tasks, t)
	if !p.add(t) {
		s.wrong = p
		return false, nil
	}
	if p.wide {
		s.held++
	} else if len(p.newer.tasks) >= s.window && len(p.configs) == 1 {
		p.older, p.newer = p.newer, window[S, I, O]{p.start.state, p.rest()}
	}
	return s.held < heldMost && !s.judge.stopped, nil
}

// part returns the partition that an input belongs to, and creates it if necessary.
func (s *ModelStream[S, I, O]) part(in I) *streamed[S, I, O] {
	name := ""
	if s.judge.Partition != nil {
		name = s.judge.Partition(in)
	}
	p := s.byName[name]
	if p == nil {
		start := s.judge.begin(in)
		p = &streamed[S, I, O]{sweep: newSweep(s.judge, start, nil)}
		p.newer.start = start
		s.byName[name] = p
		s.parts = append(s.parts, p)
	}
	return p
}

// Finish checks the remaining operations. The verdict has no Order. For a violation, it also returns the result of
// FindModelCore on the surrounding operations.
func (s *ModelStream[S, I, O]) Finish() (Verdict, Contradiction) {
	s.verdict.by(Sweep)
	for _, p := range s.parts {
		if s.wrong == nil && !p.finish() {
			s.wrong = p
		}
	}
	switch {
	case s.judge.stopped:
		s.verdict.Reason = fmt.Sprintf("the steps or the time ended after %d operations: give more", s.count)
		return s.verdict, Contradiction{}
	case s.wrong != nil:
		return s.search(s.wrong.last())
	case s.held >= heldMost:
		s.verdict.Reason = fmt.Sprintf("too many operations are concurrent: a search would have to keep %d of them; check a shorter history", heldMost)
		return s.verdict, Contradiction{}
	}
	for _, p := range s.parts {
		if !p.wide {
			continue
		}
		v, core := s.search(window[S, I, O]{p.start.state, p.rest()})
		if v.Result != Linearizable {
			return v, core
		}
		s.verdict.by(v.Judge)
	}
	s.verdict.Result, s.verdict.Steps = Linearizable, s.judge.steps
	return s.verdict, Contradiction{}
}

// last returns both windows as one.
func (p *streamed[S, I, O]) last() window[S, I, O] {
	if len(p.older.tasks) == 0 {
		return p.newer
	}
	all := slices.Concat(p.older.tasks, p.newer.tasks)
	byNumber := func(a, b task[I, O]) int { return cmp.Compare(a.number, b.number) }
	slices.SortFunc(all, byNumber)
	return window[S, I, O]{p.older.start, slices.CompactFunc(all, func(a, b task[I, O]) bool { return a.number == b.number })}
}

// search judges a window as a separate history.
func (s *ModelStream[S, I, O]) search(w window[S, I, O]) (Verdict, Contradiction) {
	m := s.judge.Model
	m.Init, m.Begin, m.Feasible = w.start, nil, nil // they would need all operations
	history, numbers := make([]Event[I, O], len(w.tasks)), make([]int, len(w.tasks))
	s.around = w.tasks
	for k, t := range w.tasks {
		history[k], numbers[k] = *t.Event, t.number
	}
	j := newModelJudge(m, history, s.opts)
	j.numbers = numbers
	v := s.verdict
	j.run(&v)
	core := ModelCore(m, history, v, s.opts)
	v.translate(numbers)
	for k, i := range core.Operations {
		core.Operations[k] = numbers[i]
	}
	v.Order = nil
	return v, core
}

// Around returns the operations around a violation, with their indices in the history. Call it after Finish.
func (s *ModelStream[S, I, O]) Around() iter.Seq2[int, Event[I, O]] {
	return func(yield func(int, Event[I, O]) bool) {
		for _, t := range s.around {
			if !yield(t.number, *t.Event) {
				return
			}
		}
	}
}
