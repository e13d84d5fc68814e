package verdict

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// safetyProperties are the properties of the whole cluster that are checked after every event. StateIsPossible is only
// violated by a panic, which ends a run.
var safetyProperties = slices.DeleteFunc(check.Properties(), func(name string) bool {
	return check.IsMemberInvariant(name) || check.IsLiveness(name) || name == property.StateIsPossible
})

// buildVerdict converts v, the verdict on w's history up to logicalTime, for the UI. It reports knownViolation (if not
// nil) instead if that is worse, since it may come from an invariant or from a check of a longer history.
func (c *Checker) buildVerdict(
	w *raftsim.World, logicalTime int64, v *check.Verdict, knownViolation *violation,
) protocol.Verdict {
	if knownViolation != nil && (!clientChecksFailed(v) || (isExcused(v) && !isExcused(&knownViolation.verdict))) {
		v = &knownViolation.verdict
	}

	facts := c.gatherFacts(w, logicalTime, v)
	checks := append(check.Judge(&facts), c.sourceChecks...)
	out := protocol.Verdict{
		Operations:        facts.Coverage.Operations,
		IsEmpty:           facts.Coverage.IsEmpty(),
		SerializableReads: facts.Coverage.Serializable,
		StaleReads:        facts.Coverage.Stale,
		LeftOut:           facts.Coverage.LeftOut(),
		NumSkipped:        len(c.skips(w)),
		Checks:            listProperties(checks),
	}
	for _, x := range checks {
		if x.Kind == check.OfAction {
			out.Skipped = append(out.Skipped, display.Sentence(w, x.Text))
		}
	}

	// Some guarantees compare the responses with the committed log. After a violation of safety, there is no such log.
	if v.Store.Result == linearize.Violation || (clientChecksFailed(v) && w.Violation() == nil) {
		out.Harm = explainViolation(w, decisivePart(v))
	}
	out.Cause = out.Harm
	if w.Violation() != nil {
		out.Cause = explainSafetyViolation(w)
	}

	switch deciding := checks.Deciding(); {
	case deciding.Result == linearize.Violated:
		out.Result = protocol.ResultViolation
		out.Reason = display.Clip(decisivePart(&facts.Verdict).Reason())
		if deciding.Excuse != nil {
			out.ExcusedBy = display.Clip(deciding.Excuse.Fault)
		}
	case deciding.Need == check.InEveryRun:
		out.Result = protocol.ResultUndecided
		out.Reason = display.Clip(deciding.Reason)
	default:
		out.Result = protocol.ResultLinearizable
	}
	return out
}

// maxListedSkips is how many of the latest skipped actions the page shows.
const maxListedSkips = 3

// gatherFacts completes v, which covers w's history at most up to logicalTime, with what the incremental checker knows.
func (c *Checker) gatherFacts(w *raftsim.World, logicalTime int64, v *check.Verdict) check.Facts {
	facts := check.GatherCluster(w, *v)
	facts.Coverage = c.coverage.until(logicalTime)
	facts.Guarantees = c.listGuarantees(w, logicalTime, v)
	if clientChecksFailed(v) && v.Store.Result == linearize.Linearizable {
		facts.Store = linearize.Verdict{Reason: check.StoppedAtViolation}
	}

	facts.Skips = lists.Last(c.skips(w), maxListedSkips)
	return facts
}

// skips returns the actions that have had no effect. One that's still waiting counts only if its scenario has ended.
func (c *Checker) skips(w *raftsim.World) []raftsim.Skip {
	return slices.DeleteFunc(w.Skips(), func(s raftsim.Skip) bool {
		mightHappen := s.IsWaiting && (w.Now() < c.end || s.At >= c.end)
		return mightHappen || s.IsPartial
	})
}

// listGuarantees returns the results of the guarantees and the workloads' invariants up to logicalTime.
func (c *Checker) listGuarantees(w *raftsim.World, logicalTime int64, v *check.Verdict) (list []linearize.Property) {
	names := slices.Clone(guarantee.Names())
	wasTested := c.coverage.exercised(w, logicalTime)
	for _, x := range c.incremental.Invariants() {
		names = append(names, x.Name)
		wasTested[x.Name] = x.Checked > 0 && x.CheckedSince <= logicalTime
	}

	for _, p := range v.Guarantees {
		if p.Result == linearize.Violated {
			list = append(list, p)
			names = slices.DeleteFunc(names, func(name linearize.PropertyName) bool { return name == p.Name })
		}
	}
	for _, name := range names {
		p := linearize.Property{Name: name}
		switch {
		case !wasTested[name]:
			p.Reason = "there was nothing to check"
		case clientChecksFailed(v): // we reuse v for all later times
			p.Reason = check.StoppedAtViolation
		default:
			p.Result = linearize.Holds
		}
		list = append(list, p)
	}
	return list
}

var results = map[linearize.PropertyResult]protocol.VerdictResult{
	linearize.Holds:      protocol.ResultLinearizable,
	linearize.Violated:   protocol.ResultViolation,
	linearize.NotChecked: protocol.ResultUndecided,
}

// listProperties returns a row for each property in checks. The first check is about Raft's safety as a whole, which
// the page spells out.
func listProperties(checks check.List) (rows []protocol.Check) {
	for _, name := range safetyProperties {
		switch safety := checks[0]; {
		case safety.Result == linearize.Holds:
			rows = append(rows, protocol.Check{Name: name, Result: protocol.ResultLinearizable})
		case safety.Subject != name:
			row := protocol.Check{Name: name, Result: protocol.ResultUndecided, Reason: check.StoppedAtViolation}
			rows = append(rows, row)
		}
	}

	for _, c := range checks {
		isUntestedLiveness := c.Subject == check.Liveness && c.Result == linearize.NotChecked
		if c.Kind == check.OfProperty && c.Subject != check.Safety && !isUntestedLiveness {
			row := protocol.Check{Name: c.Subject, Result: results[c.Result], Reason: display.Clip(c.Reason)}
			rows = append(rows, row)
		}
	}
	return rows
}

// explainSafetyViolation describes the violation that has stopped w, with the members involved.
func explainSafetyViolation(w *raftsim.World) *protocol.Cause {
	x := w.Violation()
	c := &protocol.Cause{Time: int64(x.Time), Property: x.Property, Text: []string{display.Sentence(w, x.Detail)}}
	for _, id := range x.Members {
		c.Members = append(c.Members, int(id))
	}
	if x.Excuse != "" {
		excuse := "this is excused because no replicated system could survive it: " + x.Excuse
		c.Text = append(c.Text, display.Sentence(w, excuse))
	}
	return c
}

// explainViolation describes the violation in v, with the operations and members involved.
func explainViolation(w *raftsim.World, v *check.Verdict) *protocol.Cause {
	c := &protocol.Cause{Property: check.Linearizability, Ops: slices.Sorted(slices.Values(conflictingOps(v)))}
	c.Time = int64(newViolation(w, w.Record().LogicalTime(), v).time)

	p := linearize.FirstViolated(v.Guarantees)
	switch {
	case v.Store.Result == linearize.Violation && len(c.Ops) > 0:
		c.Bars = conflictBars(w, v)
		c.Text = []string{cmp.Or(formatConflict(v.Store.Rule, c.Bars), display.Sentence(w, v.Store.Reason))}
	case v.Store.Result == linearize.Violation:
		c.Text = append(c.Text, display.Sentence(w, v.Store.Reason))
	case p != nil:
		c.Property = string(p.Name)
		c.Text = append(c.Text, display.Sentence(w, p.Reason))
	}

	for _, i := range c.Ops {
		op := w.Record().Op(i)
		if c.Bars == nil {
			c.Text = append(c.Text, display.Sentence(w, formatOp(&op, i)))
		}
		if id := int(op.Member); id > 0 && !slices.Contains(c.Members, id) {
			c.Members = append(c.Members, id)
		}
	}
	return c
}

// formatOp describes the request, response and timing of op, whose history index is i.
func formatOp(op *record.Op, i int) string {
	result := "there is no response yet"
	if op.Ended {
		result = fmt.Sprintf("the result at %s is: %s", formatTime(op.Returned), display.FormatResult(op))
	}
	return display.Clip(fmt.Sprintf("operation %d: at %s, %s sends to %s: %v; %s",
		i, formatTime(op.Called), op.Name, raft.Name(op.Member), op.Request, result))
}

// formatTime formats t in seconds with millisecond precision, such as "1.250 s".
func formatTime(t unit.Time) string {
	return fmt.Sprintf("%d.%03d s", t/unit.Second, t%unit.Second/unit.Millisecond)
}
