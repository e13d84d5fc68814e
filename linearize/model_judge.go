package linearize

import (
	"cmp"
	"fmt"
	"math"
	"runtime"
	"slices"
)

// yieldEvery is the number of steps after which other goroutines can run and the caller can
// stop the search. In a browser all goroutines share one thread, and a search is never
// preempted.
const yieldEvery = 1024

// modelJudge holds the state of one call of CheckModel.
type modelJudge[S, I, O any] struct {
	Model[S, I, O]
	history []Event[I, O]
	// numbers maps indices in history to those in the whole history, if this is a window of a stream; otherwise it is
	// nil.
	numbers []int
	// end is the budget, and steps the part of it that is used.
	end, steps int64
	poll       func(steps int64) bool
	// stopped is set when the budget is used up or poll cancels the check.
	stopped bool
	// relaxed marks the operations whose responses are ignored, as if their outcome were unknown.
	relaxed []bool
	// forgetful is set if the caller needs neither the linearization nor the reason.
	forgetful bool
	// most is the number of configurations at which a sweep gives up.
	most int
}

// configsMost limits the configurations of a sweep. It is enough for about five concurrent writes of different
// values.
const configsMost = 512

func newModelJudge[S, I, O any](m Model[S, I, O], history []Event[I, O], opts Options) *modelJudge[S, I, O] {
	j := &modelJudge[S, I, O]{Model: m, history: history, end: opts.Steps, poll: opts.Poll, most: configsMost}
	if j.end <= 0 {
		j.end = DefaultModelSteps(len(history))
	}
	return j
}

// section is the rest of a partition after a sweep has given up: the operations since its last single configuration,
// the state at that time, and the linearization that led there.
type section[S any] struct {
	start  S
	before *link
	// ops are in the order of their calls, those without an answer last.
	ops []int
	// whole is the number of operations in the whole partition.
	whole int
	// feasible is the predicate from Model.Feasible, or nil.
	feasible func(S) bool
}

// run sweeps each partition, and then searches those with too many concurrent operations for a sweep. The same
// history takes the same steps on every machine.
func (j *modelJudge[S, I, O]) run(v *Verdict) {
	v.by(Sweep)
	parts := j.parts()
	orders := make([][]int, 0, len(parts))
	var left []section[S]
	for _, part := range parts {
		feasible := j.stateTest(part)
		s := j.sweepOver(part, feasible)
		if s.stuck != nil && feasible != nil {
			// The predicate rejects states because of later responses. Sweep again without it, to blame the right
			// operation.
			if again := j.sweepOver(part, nil); again.stuck != nil {
				s = again
			}
		}
		switch {
		case s.stuck != nil:
			var possible []S
			if !j.forgetful { // only the reason needs them
				possible = j.possible(part, s.stuck.number)
			}
			s.violation(v, possible)
			return
		case s.wide:
			left = append(left, s.section())
		default:
			orders = append(orders, s.configs[0].last.order())
		}
	}
	j.search(v, left, orders)
}

// sweepOver runs a sweep over one partition.
func (j *modelJudge[S, I, O]) sweepOver(part []int, feasible func(S) bool) *sweep[S, I, O] {
	s := newSweep(j, j.begin(j.history[part[0]].Input), feasible)
	for _, i := range j.byCall(part) {
		if !s.add(j.task(i)) {
			return s
		}
	}
	s.finish()
	return s
}

func (j *modelJudge[S, I, O]) task(i int) task[I, O] {
	t := task[I, O]{Event: &j.history[i], number: i}
	if j.known(i) {
		t.out = &t.Output
	}
	return t
}

// modelWhy holds the Verdict.Rationale for each algorithm of CheckModel.
var modelWhy = [...]string{
	Sweep:     "the answers contain no revisions",
	Values:    "many operations are concurrent, and each value shows which operation wrote it",
	Porcupine: "many operations are concurrent",
}

// by records that an algorithm contributed to the verdict. Of several, the most expensive one is reported.
func (v *Verdict) by(j Judge) {
	if j > v.Judge {
		v.Judge, v.Why = j, modelWhy[j]
	}
}

// byCall returns the operations sorted by call time. It does not modify its argument.
func (j *modelJudge[S, I, O]) byCall(part []int) []int {
	order := func(a, b int) int { return cmp.Compare(j.history[a].Call, j.history[b].Call) }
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
	quickSteps = 48 // for the quickSearch before the first round
	firstRound = 4096
	nextRounds = 16
)

// search linearizes the segments that the sweeps gave up on, and sets the verdict. orders holds the linearizations of
// the other partitions.
func (j *modelJudge[S, I, O]) search(v *Verdict, left []section[S], orders [][]int) {
	full := false
	for share := int64(0); len(left) > 0; share = max(firstRound, share*nextRounds) {
		var hard []section[S]
		for _, part := range left {
			if share == 0 {
				v.by(Values)
				order, wrong := judgeRegister(j, part)
				if wrong != nil {
					j.misfit(v, part, wrong)
					return
				}
				if order != nil {
					orders = append(orders, append(part.before.order(), order...))
					continue
				}
			}
			v.by(Porcupine)
			s, ok := j.searchFor(part, share)
			switch {
			case s.full:
				full = true
			case s.stopped && (j.stopped || j.steps >= j.end):
				v.Result, v.Steps, v.Order = Undecided, j.steps, nil
				v.Reason = fmt.Sprintf("after %d steps, %d of %d operations were in order: give more steps or time, or check a shorter history",
					j.steps, s.placed(), part.whole)
				return
			case s.stopped:
				hard = append(hard, part)
			case !ok:
				v.Result, v.Steps, v.Rule, v.Order = Violation, j.steps, RuleNoOrder, s.order()
				v.Reason, v.Conflict = s.explain()
				return
			default:
				orders = append(orders, s.order())
			}
		}
		left = hard
	}
	v.Steps = j.steps
	if full {
		v.Reason = fmt.Sprintf("too many operations are concurrent: a search would need more than %d MB; check a shorter history, or one with fewer clients", searchRoom>>20)
		return
	}
	v.Result, v.Order = Linearizable, j.weave(orders)
}

// misfit sets the verdict to a violation that checkRegister found.
func (j *modelJudge[S, I, O]) misfit(v *Verdict, part section[S], wrong *misfit) {
	v.Judge, v.Why = Values, modelWhy[Values]
	v.Result, v.Steps, v.Rule, v.Order = Violation, j.steps, RuleNoOrder, part.before.order()
	v.Reason = j.words(wrong.conflict[0].number) + " " + wrong.reason
	for _, a := range wrong.conflict {
		if a.number >= 0 && !slices.Contains(v.Conflict, a.number) {
			v.Conflict = append(v.Conflict, a.number)
		}
	}
}

// searchFor searches for a linearization of a segment within share steps. If share is 0 it uses quickSearch, whose
// steps are cheaper because it does not test which operations with an unknown outcome are needed.
func (j *modelJudge[S, I, O]) searchFor(part section[S], share int64) (*modelSearch[S, I, O], bool) {
	if share == 0 {
		s := newModelSearch(j, part, int64(quickSteps*len(part.ops)))
		return s, s.quick()
	}
	s := newModelSearch(j, part, share)
	return s, s.run()
}

// parts groups the operations to check by partition. It omits refused operations, and reads with an unknown outcome.
func (j *modelJudge[S, I, O]) parts() [][]int {
	var parts [][]int
	numbers := map[string]int{}
	room := len(j.history) // most histories have a single partition
	for i := range j.history {
		op := &j.history[i]
		if op.Outcome == Refused || !j.known(i) && j.ReadOnly != nil && j.ReadOnly(op.Input, nil) {
			continue
		}
		name := ""
		if j.Partition != nil {
			name = j.Partition(op.Input)
		}
		n, ok := numbers[name]
		if !ok {
			n = len(parts)
			numbers[name] = n
			parts = append(parts, make([]int, 0, room))
			room = 0
		}
		parts[n] = append(parts[n], i)
	}
	return parts
}

// weave merges the linearizations of the partitions into one. An operation's linearization point is the latest call
// among it and its predecessors in its partition.
func (j *modelJudge[S, I, O]) weave(orders [][]int) []int {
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
			at = max(at, j.history[i].Call)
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
func (j *modelJudge[S, I, O]) spend() bool {
	if j.stopped || j.steps >= j.end {
		j.stopped = true
		return false
	}
	j.steps++
	if j.steps%yieldEvery == 0 {
		runtime.Gosched()
		if j.poll != nil && !j.poll(j.steps) {
			j.stopped = true
		}
	}
	return !j.stopped
}

func (j *modelJudge[S, I, O]) equal(a, b S) bool {
	if j.Equal != nil {
		return j.Equal(a, b)
	}
	return any(a) == any(b)
}

func (j *modelJudge[S, I, O]) hash(state S) uint64 {
	if j.Hash == nil {
		return 0
	}
	return j.Hash(state)
}

// stateTest returns the predicate of Model.Feasible for a partition, or nil.
func (j *modelJudge[S, I, O]) stateTest(part []int) func(S) bool {
	if j.Feasible == nil {
		return nil
	}
	ops := make([]Event[I, O], len(part))
	for n, i := range part {
		ops[n] = j.history[i]
		if !j.known(i) {
			ops[n].Outcome = Unknown
		}
	}
	return j.Feasible(ops)
}

// returns returns the time at which operation i returned, or the maximum time if its outcome is unknown.
func (j *modelJudge[S, I, O]) returns(i int) int64 {
	if j.known(i) {
		return j.history[i].Return
	}
	return math.MaxInt64
}

// known reports whether operation i has a response that has not been relaxed.
func (j *modelJudge[S, I, O]) known(i int) bool {
	return j.history[i].Outcome == Answered && (j.relaxed == nil || !j.relaxed[i])
}

// words describes an operation for a verdict's reason.
func (j *modelJudge[S, I, O]) words(i int) string {
	op, number := &j.history[i], i
	if j.numbers != nil {
		number = j.numbers[i]
	}
	return fmt.Sprintf("operation %d (client %d: %s)", number, op.Client, j.Words(op))
}
