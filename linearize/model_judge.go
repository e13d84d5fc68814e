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

// modelJudge is one run over a history.
type modelJudge[S, I, O any] struct {
	Model[S, I, O]
	history []Event[I, O]
	// numbers maps operations to the whole history, if this is a part of it; otherwise nil.
	numbers []int
	// end is the budget of steps, and steps the number taken so far.
	end, steps int64
	poll       func(steps int64) bool
	// stopped: the budget is used up, or poll ended the search.
	stopped bool
	// relaxed operations are judged as if they had no answer.
	relaxed []bool
	// forgetful: only the result matters, not the order of effect or the reason.
	forgetful bool
	// most is the number of configurations at which a sweep gives up.
	most int
}

// configsMost is enough for about five clients that write different values at once.
const configsMost = 512

func newModelJudge[S, I, O any](m Model[S, I, O], history []Event[I, O], opts Options) *modelJudge[S, I, O] {
	j := &modelJudge[S, I, O]{Model: m, history: history, end: opts.Steps, poll: opts.Poll, most: configsMost}
	if j.end <= 0 {
		j.end = DefaultModelSteps(len(history))
	}
	return j
}

// section is the part of a history that a sweep leaves to a search: the operations since
// its last single configuration, and the state at that time.
type section[S any] struct {
	start  S
	before *link
	// ops are in the order of their calls, those without an answer last.
	ops []int
	// whole is the number of operations in the whole part.
	whole int
	// feasible is the model's test of states, or nil.
	feasible func(S) bool
}

// run judges each part with a sweep. If too many operations were concurrent for that, it
// then searches. The same history takes the same steps on every machine.
func (j *modelJudge[S, I, O]) run(v *Verdict) {
	v.by(Sweep)
	parts := j.parts()
	orders := make([][]int, 0, len(parts))
	var left []section[S]
	for _, part := range parts {
		feasible := j.stateTest(part)
		s := j.sweepOver(part, feasible)
		if s.stuck != nil && feasible != nil {
			// The test excludes states because of later answers. Without it, the sweep
			// finds the answer that is wrong.
			if again := j.sweepOver(part, nil); again.stuck != nil {
				s = again
			}
		}
		switch {
		case s.stuck != nil:
			var possible []S
			if !j.forgetful { // else nobody reads the reason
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

// sweepOver judges a part with a sweep.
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

// modelWhy explains why each judge was needed.
var modelWhy = [...]string{
	Sweep:     "the answers contain no revisions",
	Values:    "many operations are concurrent, and each value shows which operation wrote it",
	Porcupine: "many operations are concurrent",
}

// by records that a judge was needed for the verdict. If there are several, the last one in
// the order of the constants is reported.
func (v *Verdict) by(j Judge) {
	if j > v.Judge {
		v.Judge, v.Why = j, modelWhy[j]
	}
}

// byCall returns the operations of a part in the order of their calls.
func (j *modelJudge[S, I, O]) byCall(part []int) []int {
	order := func(a, b int) int { return cmp.Compare(j.history[a].Call, j.history[b].Call) }
	if slices.IsSortedFunc(part, order) {
		return part
	}
	sorted := slices.Clone(part)
	slices.SortStableFunc(sorted, order)
	return sorted
}

// Rounds of a search. Each section gets few steps at first and more later, so that an
// obvious violation is found before a difficult section uses up the budget.
const (
	quickSteps = 48 // for each operation, in a round before the first
	firstRound = 4096
	nextRounds = 16
)

// search looks for orders of the sections that sweeps left, and appends them to the orders
// of the sweeps.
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

// misfit sets the verdict for a register that has no order.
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

// searchFor looks for an order of a section. The first round uses a simpler search. It does
// not check which operations without an answer are needed, because that takes too long for
// the many histories that are easy.
func (j *modelJudge[S, I, O]) searchFor(part section[S], share int64) (*modelSearch[S, I, O], bool) {
	if share == 0 {
		s := newModelSearch(j, part, int64(quickSteps*len(part.ops)))
		return s, s.quick()
	}
	s := newModelSearch(j, part, share)
	return s, s.run()
}

// parts lists the operations to judge, part by part. It omits operations without an answer
// that can't change anything.
func (j *modelJudge[S, I, O]) parts() [][]int {
	var parts [][]int
	numbers := map[string]int{}
	room := len(j.history) // most histories have a single part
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

// weave merges the orders of the parts into one. Each operation takes effect at its own
// call, or at the latest call before it in its part's order.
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

// stateTest returns the model's test for the states of a part, or nil.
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

// returns gives the time at which an operation returned: never, if its outcome is unknown.
func (j *modelJudge[S, I, O]) returns(i int) int64 {
	if j.known(i) {
		return j.history[i].Return
	}
	return math.MaxInt64
}

// known reports whether an operation has an answer that counts.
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
