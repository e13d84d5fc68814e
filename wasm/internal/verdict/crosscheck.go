package verdict

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// cachedCrossCheck is porcupine's second opinion on the history up to logicalTime.
type cachedCrossCheck struct {
	logicalTime int64
	result      crosscheck.Report
	// final is set if the run had passed the end of the scenario, so that the checked history can't grow.
	final bool
}

// AddCrossCheck returns v with a second opinion on w's history from the porcupine linearizability checker. It returns
// v unchanged until w has reached the end of its scenario or was stopped by a safety violation.
func (c *Checker) AddCrossCheck(w *raftsim.World, v protocol.Verdict) protocol.Verdict {
	if w.Now() < c.end && w.Violation() == nil {
		return v
	}

	// A result from past the scenario's end is final, and is reused while the playhead stays past the end.
	if pastEnd := w.Now() > c.end; c.crossCheck == nil || !c.crossCheck.final || !pastEnd {
		// One operation beyond the limit is enough to show that the history is too long.
		logicalTime := lastLogicalTime(w, min(w.Record().NumOps(), check.MaxCrossCheckOps+1), c.end)
		if c.crossCheck == nil || c.crossCheck.logicalTime != logicalTime {
			c.crossCheck = &cachedCrossCheck{logicalTime: logicalTime, result: c.runCrossCheck(w, logicalTime)}
		}
		c.crossCheck.final = pastEnd
	}
	return withCrossCheck(v, c.crossCheck.result, min(c.end, w.Now()))
}

// runCrossCheck runs porcupine on w's history up to logicalTime, and compares its result with Castaway's: that of the
// incremental checker or, once a violation is suspected, that of the full checker.
func (c *Checker) runCrossCheck(w *raftsim.World, logicalTime int64) crosscheck.Report {
	main := linearize.Verdict{Result: linearize.Linearizable}
	if suspectedAt, _ := c.incremental.SuspectedViolation(); suspectedAt != 0 && suspectedAt <= logicalTime {
		main = check.RunUntil(w, logicalTime, linearize.Options{}).Store
	}
	return check.CrossCheck(w, logicalTime, main)
}

// withCrossCheck returns v with porcupine's report c added, which covers the history up to endTime. If the checkers
// disagree, linearizability becomes undecided. So does the whole verdict, unless another property is violated.
func withCrossCheck(v protocol.Verdict, c crosscheck.Report, endTime unit.Time) protocol.Verdict {
	// There is nothing to say about an empty history.
	if c.Agreement() == crosscheck.Agreed && c.Porcupine.Operations == 0 {
		return v
	}

	v.CrossCheck = &protocol.CrossCheck{
		Text:      fmt.Sprintf("Cross-check up to %s: %v.", formatTime(endTime), c),
		Disagreed: c.Agreement() == crosscheck.Disagreed,
	}
	if !v.CrossCheck.Disagreed {
		return v
	}

	v.Checks = slices.Clone(v.Checks)
	for i := range v.Checks {
		if x := &v.Checks[i]; x.Name == linearizability {
			x.Result, x.Reason = protocol.ResultUndecided, "the checkers disagree"
		}
	}
	if !slices.ContainsFunc(v.Checks, func(c protocol.Check) bool { return c.Result == protocol.ResultViolation }) {
		v.Result = protocol.ResultUndecided
		v.Reason = "The checkers disagree."
		v.Cause = nil
	}
	return v
}
