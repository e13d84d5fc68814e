package verdict

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// linearizability is the property name under which the UI lists the linearizability result.
const linearizability = string(linearize.PropertyLinearizability)

// safetyProperties are the properties of the whole cluster, which are checked after every
// event.
var safetyProperties = []string{
	"ElectionSafety", "LogMatching", "LeaderCompleteness", "StateMachineSafety", "LeaderAppendOnly",
	"CommittedLogAppendOnly", "CommittedIsDurable", "ToleranceIsKept", "SyncedIsKept", "MonotonicTerm",
}

// buildVerdict converts v, the verdict on w's history up to logicalTime, for the UI. If v has no violation, it reports
// knownViolation (if not nil), which a check of a longer history may have found.
func (c *Checker) buildVerdict(
	w *raftsim.World, logicalTime int64, v *check.Verdict, knownViolation *violation,
) protocol.Verdict {
	if knownViolation != nil && !clientChecksFailed(v) {
		v = &knownViolation.verdict
	}

	names := listedGuarantees
	checked := c.coverage.exercised(w, logicalTime)
	for _, x := range c.incremental.Invariants() {
		names = append(names, x.Name)
		checked[x.Name] = x.Checked > 0 && x.CheckedSince <= logicalTime
	}

	out := protocol.Verdict{
		Operations: c.coverage.numOps(logicalTime),
		ExcusedBy:  display.Clip(w.Excuse()),
		Checks:     listChecks(w, v, names, checked),
	}
	switch {
	case w.Violation() != nil:
		out.Result, out.Reason = protocol.ResultViolation, display.Clip(w.Violation().Error())
		out.Cause = explainSafetyViolation(w)
	case clientChecksFailed(v):
		out.Result, out.Reason = protocol.ResultViolation, display.Clip(v.Reason())
		out.Cause = explainViolation(w, v)
	case passedOrSkipped(v):
		out.Result = protocol.ResultLinearizable
	default:
		out.Result, out.Reason = protocol.ResultUndecided, display.Clip(v.Store.Reason)
	}
	return out
}

// passedOrSkipped reports whether the non-incremental history check that produced v passed, or was not needed.
func passedOrSkipped(v *check.Verdict) bool {
	return clientChecksPassed(v) || (v.Result == linearize.Linearizable && v.Guarantees == nil)
}

// listedGuarantees names the client-visible guarantees, other than linearizability, for which the UI shows a result.
var listedGuarantees = slices.Clip(guarantee.Names())

// listChecks returns one UI row for each Raft safety property, for linearizability, for each of guaranteeNames, and
// for any other violated property. wasTested says which guarantees some operation has tested.
func listChecks(
	w *raftsim.World, v *check.Verdict, guaranteeNames []linearize.PropertyName,
	wasTested map[linearize.PropertyName]bool,
) (list []protocol.Check) {
	for _, name := range safetyProperties {
		list = append(list, protocol.Check{Name: name, Result: protocol.ResultLinearizable})
	}
	if x := w.Violation(); x != nil {
		violated := protocol.Check{Name: x.Property, Result: protocol.ResultViolation, Reason: display.Clip(x.Detail)}
		if i := slices.Index(safetyProperties, x.Property); i >= 0 {
			list[i] = violated
		} else {
			list = append(list, violated)
		}
	}

	c := protocol.Check{Name: linearizability, Result: protocol.ResultLinearizable}
	if v.Store.Result == linearize.Violation {
		c.Result, c.Reason = protocol.ResultViolation, display.Clip(v.Store.Reason)
	} else if !passedOrSkipped(v) && !clientChecksFailed(v) {
		c.Result, c.Reason = protocol.ResultUndecided, display.Clip(v.Store.Reason)
	}
	list = append(list, c)

	for _, name := range guaranteeNames {
		list = append(list, guaranteeCheck(name, v, wasTested[name]))
	}
	for _, p := range v.Guarantees {
		if p.Result == linearize.Violated && !slices.Contains(guaranteeNames, p.Name) {
			list = append(list, guaranteeCheck(p.Name, v, true))
		}
	}
	return list
}

// guaranteeCheck returns v's result for the named guarantee, for display. If wasTested is false, no operation tested
// the guarantee, and it is reported as undecided instead of passed.
func guaranteeCheck(name linearize.PropertyName, v *check.Verdict, wasTested bool) protocol.Check {
	for _, p := range v.Guarantees {
		if p.Name == name && p.Result == linearize.Violated {
			return protocol.Check{Name: string(name), Result: protocol.ResultViolation, Reason: display.Clip(p.Reason)}
		}
	}
	if wasTested {
		return protocol.Check{Name: string(name), Result: protocol.ResultLinearizable}
	}
	return protocol.Check{Name: string(name), Result: protocol.ResultUndecided, Reason: "there was nothing to check"}
}

// explainSafetyViolation describes the violation that has stopped w, with the members involved.
func explainSafetyViolation(w *raftsim.World) *protocol.Cause {
	x := w.Violation()
	c := &protocol.Cause{Time: int64(x.Time), Property: x.Property, Text: []string{display.Sentence(w, x.Detail)}}
	for _, id := range x.Members {
		c.Members = append(c.Members, int(id))
	}
	if x.Excuse != "" {
		excuse := "this is excused, because no replicated system survives it: " + x.Excuse
		c.Text = append(c.Text, display.Sentence(w, excuse))
	}
	return c
}

// explainViolation describes the violation in v, with the operations and members involved.
func explainViolation(w *raftsim.World, v *check.Verdict) *protocol.Cause {
	c := &protocol.Cause{Property: linearizability, Ops: slices.Sorted(slices.Values(conflictingOps(v)))}
	c.Time = int64(newViolation(w, w.Record().LogicalTime(), v).time)

	p := linearize.FirstViolated(v.Guarantees)
	switch {
	case v.Store.Result == linearize.Violation:
		c.Text = append(c.Text, display.Sentence(w, v.Store.Reason))
		if rule := v.Store.Rule.String(); rule != "" {
			c.Text = append(c.Text, display.Sentence(w, "the violated rule: "+rule))
		}
	case p != nil:
		c.Property = string(p.Name)
		c.Text = append(c.Text, display.Sentence(w, p.Reason))
	}

	for _, i := range c.Ops {
		op := w.Record().Op(i)
		c.Text = append(c.Text, display.Sentence(w, formatOp(&op, i)))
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
		_, response := display.OpResult(op)
		result = fmt.Sprintf("the result at %s is: %s", formatTime(op.Returned), response)
	}
	return display.Clip(fmt.Sprintf("operation %d: at %s, %s sends to %s: %v; %s",
		i, formatTime(op.Called), op.Name, raft.Name(op.Member), op.Request, result))
}

// formatTime formats t in seconds with millisecond precision, such as "1.250 s".
func formatTime(t unit.Time) string {
	return fmt.Sprintf("%d.%03d s", t/unit.Second, t%unit.Second/unit.Millisecond)
}
