package verdict

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// cachedCrossCheck is porcupine's second opinion on the history up to logicalTime.
type cachedCrossCheck struct {
	logicalTime int64
	result      crosscheck.Report
	at          unit.Time
}

// maxCrossCheckOps is the length of the longest history that porcupine gets, so that it never holds up a move for long.
const maxCrossCheckOps = 2000

// CrossCheck has porcupine check w's history, unless it has done so.
func (c *Checker) CrossCheck(w *raftsim.World) {
	logicalTime := w.Record().LogicalTime()
	at := w.Now()
	if w.Record().NumOps() > maxCrossCheckOps {
		first := w.Record().Op(maxCrossCheckOps)
		logicalTime = first.Call - 1
		at = first.Called
	}
	if c.crossCheck == nil || c.crossCheck.logicalTime != logicalTime {
		c.crossCheck = &cachedCrossCheck{logicalTime, c.runCrossCheck(w, logicalTime), at}
	}
}

// AddCrossCheck returns v with the result of the last CrossCheck, unless that is about w's future.
func (c *Checker) AddCrossCheck(w *raftsim.World, v protocol.Verdict) protocol.Verdict {
	x := c.crossCheck
	if x == nil || x.logicalTime > w.Record().LogicalTime() {
		return v
	}
	if v = withCrossCheck(v, x.result, x.at); v.CrossCheck != nil {
		v.CrossCheck.Confirms = x.result.Agreement() == crosscheck.Agreed && x.logicalTime == w.Record().LogicalTime()
	}
	return v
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
		if x := &v.Checks[i]; x.Name == check.Linearizability {
			x.Result = protocol.ResultUndecided
			x.Reason = "the checkers disagree"
		}
	}
	if !slices.ContainsFunc(v.Checks, func(c protocol.Check) bool { return c.Result == protocol.ResultViolation }) {
		v.Result = protocol.ResultUndecided
		v.Reason = "The checkers disagree."
		v.Cause, v.Harm = nil, nil
	}
	return v
}
