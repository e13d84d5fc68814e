package kvcheck

import (
	"math"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Explain prepares verdict v of Check for display. For a violation, it also finds a minimal set of contradicting
// operations and rechecks h without revisions, both with a limited budget.
func Explain(h linearize.History, v linearize.Verdict, opts linearize.Options) linearize.Explanation {
	c := findCore(h, v, opts)
	if c.Timeouts == nil {
		c.Timeouts = seenTimeouts(h, c.Operations)
	}
	describe := func(i int) linearize.CoreOperation {
		op := &h[i]
		return linearize.CoreOperation{
			Op: i, Client: format.Client(op.Client, opts.ClientName), Call: op.Call, Return: op.Return,
			Outcome: op.Outcome, Description: op.Describe(),
		}
	}
	e := linearize.NewExplanation(v, c, describe)

	if v.Serializable > 0 {
		e.StaleReads = lists.Map(findStaleReads(h), describe)
	}
	if v.Result == linearize.Violation && v.Algorithm == linearize.RevisionOrder {
		e.ValuesResult = CheckValues(h, linearize.Options{Steps: maxValuesSteps, Poll: opts.Poll}).Result.String()
	}
	return e
}

// seenTimeouts returns the operations with an unknown outcome that are the last to put a key and value which one of
// the listed operations then read. It omits those that are listed themselves.
func seenTimeouts(h linearize.History, listed []int) (seen []int) {
	for _, i := range listed {
		lastPut := map[[2]string]int{}
		for k, op := range h {
			spec.EachOp(op.Request, func(r kv.Request) {
				if put, ok := r.(kv.PutRequest); ok && op.Outcome != linearize.Refused && op.Call <= h[i].Return {
					lastPut[[2]string{put.Key, put.Value}] = k
				}
			})
		}

		spec.EachPair(h[i].Request, h[i].Response, func(p *kv.KeyValue, _ kv.Revision) {
			k, ok := lastPut[[2]string{p.Key, p.Value}]
			if ok && h[k].Outcome == linearize.Unknown && !slices.Contains(listed, k) {
				seen = append(seen, k)
			}
		})
	}
	slices.Sort(seen)
	return slices.Compact(seen)
}

// Limits on the work of Explain and findCore.
const (
	maxValuesSteps   = 500_000   // for CheckValues
	maxTrialSteps    = 50_000    // for one check with some responses ignored
	maxMinimizeSteps = 3_000_000 // for all such checks together
	maxMinimizeOps   = 400       // longer histories are not minimized
)

// findCore returns a small set of operations in h whose responses contradict each other, like an unsatisfiable core. v
// must be a violation that Check found in h.
func findCore(h linearize.History, v linearize.Verdict, opts linearize.Options) linearize.Contradiction {
	if v.Result != linearize.Violation || len(v.Conflict) == 0 {
		return linearize.Contradiction{}
	}
	if v.ValuesOnly {
		return findValuesCore(h, v, opts)
	}

	conflict := slices.Sorted(slices.Values(v.Conflict))
	if v.Rule == linearize.RuleRealTime || v.Rule == linearize.RuleOneWriter {
		// The verdict already names the two operations whose revisions contradict each other.
		return linearize.Contradiction{Operations: conflict, Unconditional: true, Minimal: true}
	}

	plan := newReplayPlan(h, new(linearize.Verdict))
	if found := plan.findConflictingPair(); found != nil {
		slices.Sort(found.conflict)
		return linearize.Contradiction{Operations: found.conflict, Unconditional: true, Minimal: true}
	}
	if len(h) > maxMinimizeOps {
		return linearize.Contradiction{Operations: conflict}
	}

	// Start from the responses that the verdict names if they suffice, and otherwise from all.
	k := &coreMinimizer{history: h, stepsLeft: maxMinimizeSteps, trialSteps: maxTrialSteps, poll: opts.Poll}
	if violated, _ := k.check(conflict); !violated {
		conflict = slices.Sorted(slices.Values(plan.order))
	}
	core, minimal := minimize.Core(conflict, k.check)
	return linearize.Contradiction{Operations: core, Minimal: minimal}
}

// blameFirstImpossible makes the verdict name the first response, in revision order, that contradicts those before it.
// The search looks ahead, so it rejects the writes for a gap long before it reaches that response.
func (c *checker) blameFirstImpossible() {
	k := &coreMinimizer{history: c.history, stepsLeft: math.MaxInt64, poll: c.budget.Poll}
	k.trialSteps = maxTrialSteps + 2*c.budget.Steps
	n := sort.Search(len(c.order), func(n int) bool {
		violated, _ := k.check(c.order[:n+1])
		return violated
	})

	// If the responses alone fit, the contradiction involves watch events.
	if v := &c.verdict; n < len(c.order) && c.order[n] != v.Conflict[0] {
		v.Rule = linearize.RuleResponse
		v.Conflict = []int{c.order[n]}
		v.Reason = c.describe(c.order[n]) + " can't be right, whichever operations created the unacknowledged revisions"
	}
}

// coreMinimizer checks a history again and again with some responses ignored, within one budget.
type coreMinimizer struct {
	history linearize.History
	// stepsLeft is the remaining budget, of which each check may use up to trialSteps.
	stepsLeft, trialSteps int64
	poll                  func(int64) bool
}

// check reports whether the responses at opIndices in the history contradict each other, with all other responses
// ignored.
func (k *coreMinimizer) check(opIndices []int) (violated, decided bool) {
	const setupSteps = 100
	if k.stepsLeft <= 0 {
		return false, false
	}

	opts := linearize.Options{Steps: min(k.trialSteps, k.stepsLeft), Poll: k.poll}
	c := newChecker(k.relaxedHistory(opIndices), opts)
	c.run()
	v := c.verdict
	k.stepsLeft -= v.Steps + setupSteps
	if c.swapsTies {
		v = crosscheck.ForStore(c.history).Check(opts)
		k.stepsLeft -= v.Steps
	}
	return v.Result == linearize.Violation, v.Result != linearize.Undecided
}

// relaxedHistory returns a copy of the history in which only the operations at opIndices keep their responses. Other
// writes and lease requests get an unknown outcome. Other reads and refused operations are dropped.
func (k *coreMinimizer) relaxedHistory(opIndices []int) linearize.History {
	keep := make([]bool, len(k.history))
	for _, i := range opIndices {
		keep[i] = true
	}

	var h linearize.History
	for i, op := range k.history {
		switch {
		case keep[i]:
			h = append(h, op)
		case op.Outcome != linearize.Refused && (spec.MayWrite(op.Request) || spec.IsLeaseRequest(op.Request)):
			h = append(h, linearize.Operation{
				Client: op.Client, Call: op.Call, Request: op.Request, Outcome: linearize.Unknown,
			})
		}
	}
	return h
}
