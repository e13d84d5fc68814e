package kvcheck

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
)

// Check decides whether a history is linearizable, comparing everything that the clients saw: values, counts, and
// revisions. Serializable reads and operations refused with a definite error are counted but not checked.
//
// Check starts by ordering the operations by the revisions in their responses. If there are too many ways to explain
// the revisions that appear in no response, it tries porcupine with the same budget. A history without any revisions is
// passed to CheckValues.
//
// The result is Undecided if the budget runs out or if [linearize.History.Validate] rejects the history.
func Check(h linearize.History, opts linearize.Options) linearize.Verdict {
	if h.LacksRevisions() {
		v := CheckValues(h, opts)
		v.Rationale = "no response contains a revision; " + v.Rationale
		return v
	}
	if err := h.Validate(); err != nil {
		return linearize.Verdict{Err: err, Reason: err.Error()}
	}

	c := newChecker(h, opts)
	c.run()
	if c.failedAtGap {
		c.blameFirstImpossible()
	}
	return crosscheck.Fallback(c.verdict, func() *crosscheck.Checker { return crosscheck.ForStore(h) }, opts)
}

// checker checks the linearizability of one history of etcd requests, using the revisions in its responses.
type checker struct {
	*replayPlan
	opts    linearize.Options
	verdict linearize.Verdict
	budget  budget.Budget
	// failedAtGap is set if the search found no write for an unacknowledged revision.
	failedAtGap bool
	// swapsTies is set if the verdict is undecided only because the order that was found breaks a tie.
	swapsTies bool
}

// newChecker returns a checker of h, which must be valid. It uses the default step budget if opts sets none.
func newChecker(h linearize.History, opts linearize.Options) *checker {
	c := &checker{opts: opts, budget: budget.Budget{Limit: opts.Steps, Poll: opts.Poll}}
	if opts.Steps <= 0 {
		c.budget.Limit = linearize.DefaultSteps(len(h))
	}
	c.replayPlan = newReplayPlan(h, &c.verdict)
	c.clientName = opts.ClientName
	return c
}

// run checks the history in revision order, and stores the result in c.verdict.
func (c *checker) run() {
	c.findOrder()
	c.enforceTies()
	c.verdict.Steps = c.budget.Steps
}

// findOrder is like run, but treats all operations with equal times as concurrent.
func (c *checker) findOrder() {
	v := &c.verdict
	v.Algorithm = linearize.RevisionOrder
	v.Rationale = "each response contains a revision, which shows the order of writes"

	if found := c.checkRevisions(); found != nil {
		found.report(v)
		return
	}
	if found := c.findGaps(c.maxExpiries()); found != nil {
		found.report(v)
		return
	}

	// A gap is a revision that no acknowledged write created. The applied log can name its writer, but is only a hint:
	// if that replay fails, the search decides.
	if len(c.gaps) > 0 && len(c.opts.Applied) > 0 {
		rp := newReplayer(c.replayPlan, &c.budget, c.opts.Applied)
		if rp.useLogFiller(c.opts.Applied) && rp.run() {
			v.Result = linearize.Linearizable
			v.Order = rp.linearized
			v.Rationale += fmt.Sprintf("; the applied log shows which operations created %s", c.formatGaps())
			return
		}
	}
	c.search()
}

// search replays the history in revision order, and backtracks over the writes that may have created each
// unacknowledged revision.
func (c *checker) search() {
	v := &c.verdict
	if len(c.gaps) > 0 {
		// Two responses that contradict each other on their own make the search unnecessary.
		if found := c.findConflictingPair(); found != nil {
			found.report(v)
			return
		}
		v.Rationale += fmt.Sprintf("; a search chose the operations that created %s", c.formatGaps())
	}

	rp := newReplayer(c.replayPlan, &c.budget, c.opts.Applied)
	rp.useSearchFiller(c.opts.WatchEvents)
	ok := rp.run()
	v.Order = rp.linearized

	switch {
	case c.budget.Exhausted:
		v.Reason = fmt.Sprintf("the budget of %d steps ran out with %d of %d responses linearized "+
			"and %d unacknowledged revisions: allow more steps or time, or %s",
			c.budget.Limit, rp.deepest, len(c.order), len(c.gaps), c.formatAdvice())
	case ok:
		v.Result = linearize.Linearizable
	case rp.ambiguousLeases:
		v.Reason = fmt.Sprintf("concurrent requests on leases have several possible orders, and the one that was "+
			"tried does not explain a later response (%s): %s", rp.violation().reason, c.formatAdvice())
	default:
		rp.violation().report(v)
		c.failedAtGap = rp.mismatch.gap != 0
	}
}

// formatAdvice says how to make an undecided history easier to check. It suggests the applied log only if that is
// missing, because the simulator supplies it without the user's help.
func (c *checker) formatAdvice() string {
	const advice = "try a shorter run or fewer clients"
	if len(c.opts.Applied) == 0 {
		return advice + "; the applied log may also help"
	}
	return advice
}

// formatGaps says how many revisions no acknowledged write created, as in "the 3 unacknowledged revisions".
func (c *checker) formatGaps() string {
	if len(c.gaps) == 1 {
		return "the one unacknowledged revision"
	}
	return fmt.Sprintf("the %d unacknowledged revisions", len(c.gaps))
}

// maxExpiries returns an upper bound on the number of revisions created by lease expiries and revokes.
func (c *checker) maxExpiries() int {
	n := 0
	for i := range c.history {
		op := &c.history[i]
		if op.Outcome == linearize.Refused {
			continue
		}
		switch op.Request.(type) {
		case kv.LeaseGrantRequest, kv.LeaseRevokeRequest:
			n++
		}
	}
	return n
}
