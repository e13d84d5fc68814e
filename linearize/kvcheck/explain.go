package kvcheck

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Explain prepares verdict v of Check for display. For a violation, it also finds a minimal set of contradicting
// operations and rechecks h without revisions, both with a limited budget.
func Explain(h linearize.History, v linearize.Verdict, opts linearize.Options) linearize.Explanation {
	c := FindCore(h, v, opts)
	e := linearize.NewExplanation(v, c, func(i int) linearize.CoreOperation {
		op := &h[i]
		w := linearize.CoreOperation{
			Op: i, Client: fmt.Sprint(op.Client), Call: op.Call, Return: op.Return, Description: op.Describe(),
		}
		if op.Outcome == linearize.Unknown {
			w.Return = 0
		}
		return w
	})
	if v.Result == linearize.Violation && v.Algorithm == linearize.RevisionOrder {
		e.ValuesResult = CheckValues(h, linearize.Options{Steps: maxValuesSteps, Poll: opts.Poll}).Result.String()
	}
	return e
}

// Limits on the work of Explain and FindCore.
const (
	maxValuesSteps   = 500_000   // for CheckValues
	maxTrialSteps    = 50_000    // for one check with some responses ignored
	maxMinimizeSteps = 3_000_000 // for all such checks together
	maxMinimizeOps   = 400       // longer histories are not minimized
)

// FindCore returns a small set of operations in h whose responses contradict each other, like an unsatisfiable core. v
// must be a violation that Check found in h.
func FindCore(h linearize.History, v linearize.Verdict, opts linearize.Options) linearize.Contradiction {
	if v.Result != linearize.Violation || len(v.Conflict) == 0 {
		return linearize.Contradiction{}
	}
	if v.ValuesOnly {
		return findValuesCore(h, v, opts)
	}
	k := &coreMinimizer{history: h, stepsLeft: maxMinimizeSteps, poll: opts.Poll}
	if v.Rule == linearize.RuleRealTime || v.Rule == linearize.RuleOneWriter {
		return sortedCore(linearize.Contradiction{
			Operations: slices.Clone(v.Conflict), Unconditional: true, Minimal: true,
		})
	}
	var scratch linearize.Verdict
	if found := newReplayPlan(h, &scratch).findConflictingPair(); found != nil {
		return sortedCore(linearize.Contradiction{Operations: found.conflict, Unconditional: true, Minimal: true})
	}
	if len(h) > maxMinimizeOps {
		return sortedCore(linearize.Contradiction{Operations: slices.Clone(v.Conflict)})
	}
	k.minimize(v)
	return sortedCore(linearize.Contradiction{Operations: k.kept, Minimal: k.minimal})
}

// sortedCore sorts c.Operations in place and returns c.
func sortedCore(c linearize.Contradiction) linearize.Contradiction {
	slices.Sort(c.Operations)
	return c
}

// coreMinimizer searches for a minimal set of contradicting responses.
type coreMinimizer struct {
	history   linearize.History
	kept      []int // history indices of the responses that are not ignored
	stepsLeft int64
	poll      func(int64) bool
	minimal   bool // every kept response was shown to be necessary
}

// minimize reduces k.kept to the responses that violation v depends on. It discards halves, quarters, and so on down
// to single responses, as long as the history stays non-linearizable.
func (k *coreMinimizer) minimize(v linearize.Verdict) {
	for i := range k.history {
		op := &k.history[i]
		if op.Outcome == linearize.Completed && !spec.IsSerializable(op.Request) {
			k.kept = append(k.kept, i)
		}
	}
	if k.isViolation(v.Conflict) {
		k.kept = slices.Clone(v.Conflict)
	}
	for size := max(1, len(k.kept)/2); ; size /= 2 {
		k.minimal = true
		for from := 0; from < len(k.kept); {
			to := min(from+size, len(k.kept))
			rest := slices.Concat(k.kept[:from], k.kept[to:])
			if len(rest) > 0 && k.isViolation(rest) {
				k.kept = rest
			} else {
				from = to
			}
		}
		if size <= 1 {
			return
		}
	}
}

// isViolation reports whether the responses at opIndices in the history contradict each other, with all other
// responses ignored. It returns false if the step budget runs out.
func (k *coreMinimizer) isViolation(opIndices []int) bool {
	if k.stepsLeft <= 0 {
		k.minimal = false
		return false
	}
	var v linearize.Verdict
	c := &checker{verdict: &v, replayPlan: newReplayPlan(k.relaxedHistory(opIndices), &v)}
	c.budget.Limit, c.budget.Poll = min(maxTrialSteps, k.stepsLeft), k.poll
	c.run()
	k.stepsLeft -= c.budget.Steps + 100
	if v.Result == linearize.Undecided {
		k.minimal = false
	}
	return v.Result == linearize.Violation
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
