package check

import (
	"math"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Facts holds everything that [Judge] needs to know about a run.
type Facts struct {
	Verdict
	// ViolationExcuse is the fault that can explain Violation, or nil.
	ViolationExcuse *raftsim.Excuse
	// Coverage counts the operations that were checked for linearizability, and those that were left out.
	Coverage linearize.Coverage
	// CrossCheck is porcupine's opinion, if the caller has asked for it.
	CrossCheck crosscheck.Report
	// HasRequests is set if any client has sent a request.
	HasRequests bool
	// Waiting and Unsent are the scripted requests that got no response before the end, or were never sent.
	Waiting, Unsent []action.Invoke
	Skips           []raftsim.Skip
	// HasSettleAction is set if a liveness check has begun, and Settle is the event that ended it.
	HasSettleAction bool
	Settle          *trace.Event
}

// Gather returns the facts about w, whose history has the verdict v.
func Gather(w *raftsim.World, v Verdict) Facts {
	f := GatherCluster(w, v)
	f.Coverage = coverage(w, &v)
	f.HasRequests = w.Record().NumOps() > 0
	f.Waiting, f.Unsent = w.Inspector().UnfinishedRequests()
	f.Skips = w.Skips()
	return f
}

// GatherCluster is like Gather but collects only the facts about the members, so it's fast even for a long run.
func GatherCluster(w *raftsim.World, v Verdict) Facts {
	f := Facts{Verdict: v}
	if f.Violation = w.Violation(); f.Violation != nil && f.Violation.Excuse != "" {
		f.ViolationExcuse = w.ExcuseFor(f.Violation.Property, math.MaxInt64)
	}
	f.Settle, f.HasSettleAction = w.Inspector().SettleResult()
	return f
}

// coverage returns the checkers' own counts, which say what their verdicts cover, and adds two that they can't know.
func coverage(w *raftsim.World, v *Verdict) linearize.Coverage {
	c := v.Store.Coverage()
	c.Add(v.Commands.Coverage())
	if c.Operations+c.Refused == len(v.History) { // no operation is left that could be stale or unmodeled
		return c
	}

	for i := range v.History {
		op := CoverageOf(new(w.Record().Op(i)))
		c.Stale += op.Stale
		c.Unmodeled += op.Unmodeled
	}
	if w.Config().Machine != nil { // the commands of a user's state machine have their own check
		c.Unmodeled = 0
	}
	return c
}

// WhyUnsettled explains why the liveness check has no result. It returns "" if the cluster has settled or if there was
// no such check.
func (f *Facts) WhyUnsettled() string {
	switch {
	case !f.HasSettleAction:
		return ""
	case f.Settle == nil:
		return "the run ended before the cluster had settled"
	case f.Settle.Kind == trace.Settled:
		return ""
	}
	return f.Settle.Describe()
}
