package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
)

// Result says whether a history is linearizable.
type Result uint8

const (
	// Undecided: the budget was used up, or the history is malformed. It is not a pass.
	Undecided Result = iota
	// Linearizable: some sequential order of the operations respects real time and explains every response.
	Linearizable
	// Violation: there is no such order.
	Violation
)

// String returns the result in lower case.
func (r Result) String() string {
	switch r {
	case Undecided:
		return "undecided"
	case Linearizable:
		return "linearizable"
	case Violation:
		return "violation"
	}
	return fmt.Sprintf("result %d", uint8(r))
}

// Options configure a check. The zero value selects the defaults.
type Options struct {
	// Steps is the budget in steps of the model, so that the same history and budget give
	// the same verdict on every machine. Zero or less means DefaultSteps.
	Steps int64
	// Applied is the log that the members applied, in order of index, if it is known. It
	// shows which operation made a revision that appears in no answer.
	Applied []Applied
	// Watched are events that watchers received, in any order. They show what changed in
	// revisions that appear in no answer.
	Watched []kv.Event
	// Poll, if not nil, is called from time to time with the number of steps taken. It can
	// show progress or enforce a time limit: if it returns false, the check ends undecided.
	Poll func(steps int64) bool
}

// DefaultSteps returns the default budget for a history of n operations, which takes about
// a second.
func DefaultSteps(n int) int64 { return 1<<21 + 64*int64(n) }

// Judge identifies the algorithm that reached a verdict.
type Judge uint8

const (
	// NoJudge: the history is malformed, and was not checked.
	NoJudge Judge = iota
	// Witness sorts operations by the revisions in their responses. See package kvcheck.
	Witness
	// Sweep processes operations in real-time order and tracks every possible state.
	Sweep
	// Values orders the operations on a register whose values were each written only once.
	Values
	// Porcupine is a depth-first search for a linearization.
	Porcupine
)

// String returns the algorithm's name.
func (j Judge) String() string {
	switch j {
	case NoJudge:
		return "none"
	case Witness:
		return "revision witness"
	case Sweep:
		return "sweep"
	case Values:
		return "order of values"
	case Porcupine:
		return "porcupine"
	}
	return fmt.Sprintf("judge %d", uint8(j))
}

// Verdict is the outcome of a check.
type Verdict struct {
	Result Result
	// Judge is the algorithm that reached the verdict, and Rationale says why it was chosen.
	Judge Judge
	Why   string
	// Rule is the violated rule, if Result is Violation.
	Rule Rule
	// Operations counts the checked operations: those with a response or an unknown outcome, except serializable
	// reads.
	Operations int
	// Answered counts the checked operations that have a response. A history without any is trivially linearizable.
	Answered int
	// Serializable counts the reads that were skipped because they may be stale.
	Serializable int
	// Refused counts the operations that were skipped because they did not take effect.
	Refused int
	// Steps is the part of the budget that was used.
	Steps int64
	// Order is the linearization, as indices into the history. If the history is not linearizable, it is the longest
	// partial one that was found. Operations with an unknown outcome are included only if some response depends on
	// them.
	Order []int
	// Conflict lists, for a violation, the operations that the reason is about.
	Conflict []int
	// Reason is one sentence that says why the result is not Linearizable.
	Reason string
	// Err says why the history is malformed.
	Err error
	// ValuesOnly is set if revisions and versions in the responses were ignored.
	ValuesOnly bool
}

// String returns the verdict on one line.
func (v Verdict) String() string {
	if v.Result == Linearizable {
		return fmt.Sprintf("%v (%d operations)", v.Result, v.Operations)
	}
	return fmt.Sprintf("%v (%d operations): %s", v.Result, v.Operations, v.Reason)
}

// Check decides whether a history is linearizable. It compares everything that a client saw: values, counts and
// revisions. It skips, but counts, serializable reads and operations that were refused with a definite error.
//
// Check first uses the revisions in the answers. If that leaves too many possibilities for
// revisions that appear in no answer, porcupine gets the rest of the budget. A history
// without any revision is judged by CheckValues.
//
// The result is Undecided if the budget does not suffice, or if History.Validate refuses
// the history.
func Check(h History, opts Options) Verdict {
	if withoutRevisions(h) {
		v := CheckValues(h, opts)
		v.Why = "no answer contains a revision; " + v.Why
		return v
	}
	var v Verdict
	if err := h.Validate(); err != nil {
		v.Err, v.Reason = err, err.Error()
		return v
	}
	c := &checker{opts: opts, verdict: &v, replayPlan: newReplayPlan(h, &v)}
	c.budget.Limit, c.budget.Poll = opts.Steps, opts.Poll
	if c.budget.Limit <= 0 {
		c.budget.Limit = DefaultSteps(len(h))
	}
	c.run()
	v.Steps = c.budget.Steps
	return v
}

// withoutRevisions reports whether there are answers, but none with a revision.
func withoutRevisions(h History) bool {
	answers := false
	for i := range h {
		if h[i].Outcome == Answered && h[i].Response != nil {
			if h[i].Response.At() != 0 {
				return false
			}
			answers = true
		}
	}
	return answers
}

// checker holds the state of one call of Check.
type checker struct {
	*replayPlan
	opts    Options
	verdict *Verdict
	budget  budget
}

func (c *checker) run() {
	v := c.verdict
	v.Judge = Witness
	v.Why = "each answer contains a revision, which shows the order of writes"
	if found := c.checkRevisions(); found != nil {
		c.reportViolation(found)
		return
	}
	if found := c.findGaps(c.maxExpiries()); found != nil {
		c.reportViolation(found)
		return
	}
	if len(c.gaps) > 0 && len(c.opts.Applied) > 0 {
		w := newReplayer(c.replayPlan, &c.budget, c.opts.Applied)
		if w.useLogFiller(c.opts.Applied) && w.run() {
			v.Result, v.Order = Linearizable, w.linearization()
			v.Why += fmt.Sprintf("; the applied log shows which operations made %s", c.formatGaps())
			return
		}
	}
	c.search()
}

// search replays the plan and fills its gaps by backtracking. If that takes too many steps, it falls back on
// linearize.CheckModel.
func (c *checker) search() {
	v := c.verdict
	if len(c.gaps) > 0 {
		if found := c.findConflictingPair(); found != nil {
			c.reportViolation(found)
			return
		}
		v.Why += fmt.Sprintf("; a search chose the operations that made %s", c.formatGaps())
	}
	total := c.budget.Limit
	canFallBack := len(c.gaps) > 0 && !c.hasRevisionless && !c.hasUnknownGrant && len(c.order)+len(c.unknownWrites) <= maxFallbackOps
	if canFallBack {
		c.budget.Limit = min(total, DefaultSteps(len(c.history))/2)
	}
	w := newReplayer(c.replayPlan, &c.budget, c.opts.Applied)
	w.useSearchFiller(c.opts.Watched)
	ok := w.run()
	v.Order = w.linearization()
	switch {
	case c.budget.Exhausted:
		v.Reason = fmt.Sprintf("the budget of %d steps ended with %d of %d answers in order and %d revisions open: "+
			"give more steps or time, the applied log, or a shorter history", total, w.deepest, len(c.order), len(c.gaps))
		if canFallBack && c.budget.Steps < total && (c.opts.Poll == nil || c.opts.Poll(c.budget.Steps)) {
			c.runFallback(total)
		}
	case ok:
		v.Result = Linearizable
	case w.ambiguousLeases:
		v.Reason = w.violation().reason + "; but concurrent requests on leases could have another order: add the applied log to decide"
	default:
		c.reportViolation(w.violation())
	}
}

func (c *checker) formatGaps() string {
	if len(c.gaps) == 1 {
		return "the one revision that appears in no answer"
	}
	return fmt.Sprintf("the %d revisions that appear in no answer", len(c.gaps))
}

// maxFallbackOps limits the length of the histories that are passed to the fallback search, whose memory grows
// quadratically.
const maxFallbackOps = 4000

func (c *checker) runFallback(total int64) {
	c.budget.Limit, c.budget.Exhausted = total, false
	v := checkAsModel(c.replayPlan, &c.budget)
	if v.Result == Undecided {
		return
	}
	was := c.verdict
	was.Result, was.Rule, was.Order, was.Conflict, was.Reason = v.Result, v.Rule, v.Order, v.Conflict, v.Reason
	was.Judge = v.Judge
	was.Why = "the revisions left too many orders open for the revision witness"
}

// maxExpiries returns an upper bound for the revisions made by expiring leases.
func (c *checker) maxExpiries() int {
	n := 0
	for i := range c.history {
		op := &c.history[i]
		if op.Outcome == Refused {
			continue
		}
		switch op.Request.(type) {
		case kv.LeaseGrantRequest, kv.LeaseRevokeRequest:
			n++
		}
	}
	return n
}

// reportViolation sets the verdict to a violation.
func (c *checker) reportViolation(f *violation) {
	v := c.verdict
	v.Result, v.Rule, v.Conflict = Violation, f.rule, f.conflict
	v.Reason = f.reason
	if v.Reason == "" {
		v.Reason = c.formatReason(f)
	}
}
