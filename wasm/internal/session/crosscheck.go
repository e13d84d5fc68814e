package session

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

// finalCheck caches the cross-check of the history at the end of a scenario.
type finalCheck struct {
	result crosscheck.Report
	// stamp is the end of the checked history, or 0 if there is no result.
	stamp int64
	// worldStamps is World.Stamps when stamp was computed, or -1 if the playhead was past the end.
	worldStamps int64
}

// verdict returns the verdict at the playhead. From the end of the scenario on, it includes the
// cross-check by porcupine. A live cluster has no end.
func (s *Session) verdict(j *Checker, w *raftsim.World) protocol.Verdict {
	v := j.Verdict(w, s.seeking)
	if s.seeking || s.live != nil || w.Now() < j.end && w.Violation() == nil {
		return v
	}
	return withCrossCheck(v, j.crossCheck(w), min(j.end, w.Now()))
}

// crossCheck compares porcupine with the checker whose verdict the playground shows: the
// incremental one up to its first doubt, and then the full one.
func (j *Checker) crossCheck(w *raftsim.World) crosscheck.Report {
	f, stamps := &j.final, w.Record().LogicalTime()
	if w.Now() > j.end {
		stamps = -1
	}
	if f.stamp != 0 && f.worldStamps == stamps {
		return f.result
	}
	f.worldStamps = stamps
	if logicalTime := lastLogicalTime(w, min(w.NumOps(), check.MaxCrossCheckOps+1), j.end); logicalTime != f.stamp {
		main := linearize.Linearizable
		if suspectedAt, _ := j.incremental.SuspectedViolation(); suspectedAt != 0 && suspectedAt <= logicalTime {
			main = check.RunUntil(w, logicalTime, linearize.Options{}).Store.Result
		}
		f.stamp, f.result = logicalTime, check.CrossCheck(w, logicalTime, main)
	}
	return f.result
}

// withCrossCheck adds the cross-check of the history up to a time to a verdict. If the checkers
// disagree, linearizability is undecided, and so is the run unless it violates another property.
func withCrossCheck(v protocol.Verdict, c crosscheck.Report, until unit.Time) protocol.Verdict {
	if c.Agreement() == crosscheck.Agreed && c.Porcupine.Operations == 0 {
		return v
	}
	v.CrossCheck = &protocol.CrossCheck{
		Text:      fmt.Sprintf("Cross-check up to %s: %v.", formatTime(until), c),
		Disagreed: c.Agreement() == crosscheck.Disagreed,
	}
	if !v.CrossCheck.Disagreed {
		return v
	}
	v.Checks = slices.Clone(v.Checks)
	for i := range v.Checks {
		if v.Checks[i].Name == linearizability {
			v.Checks[i] = protocol.Check{Name: linearizability, Result: protocol.ResultUndecided, Reason: "the checkers disagree"}
		}
	}
	if !slices.ContainsFunc(v.Checks, func(c protocol.Check) bool { return c.Result == protocol.ResultViolation }) {
		v.Result, v.Reason, v.Cause = protocol.ResultUndecided, "The checkers disagree.", nil
	}
	return v
}
