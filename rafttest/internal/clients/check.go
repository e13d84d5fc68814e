package clients

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Linearizability is the property that Check checks: each operation appears to take effect atomically between its
// call and its return.
const Linearizability = "Linearizability"

// IsDecided reports whether the linearizability checker reaches a verdict on ops within its step budget. If not, a nil
// result of Check proves nothing.
func IsDecided(ops []*Operation) bool { return verdict(ops, 0).Result != linearize.Undecided }

// Check explains why a client history is not linearizable, or returns nil if it finds no violation.
func Check(ops []*Operation) *trace.Finding {
	if !isViolation(ops) {
		return nil
	}

	ops, violating := shortestViolatingPrefix(ops)
	cause, affected := diagnose(ops, violating)
	if affected.Kind == Get {
		// A stale read is the wrong response, even if only a later one has proved that.
		violating = affected
	}

	conflicting := conflictingOps(ops, affected, violating)
	f := &trace.Finding{Property: Linearizability, Summary: formatViolation(cause, affected, violating, conflicting)}
	cause.Explain(f)
	for _, o := range conflicting {
		f.Steps = append(f.Steps, operationStep(o))
		f.Subject.Value = cmp.Or(f.Subject.Value, o.Value) // the affected operation is the first
	}
	trace.SortSteps(f.Steps)
	return f
}

// verdict checks the history ops with a budget of steps, or with the default one if that is 0.
func verdict(ops []*Operation, steps int64) linearize.Verdict {
	return linearize.CheckModel(storeModel, toEvents(ops), linearize.Options{Steps: steps})
}

// isViolation reports whether the checker proves that the history ops is not linearizable.
func isViolation(ops []*Operation) bool { return verdict(ops, 0).Result == linearize.Violation }

// isClearlyLinearizable reports whether the checker finds a linearization of ops within a small step budget.
func isClearlyLinearizable(ops []*Operation) bool {
	return verdict(ops, 50_000).Result == linearize.Linearizable
}

// shortestViolatingPrefix returns the shortest prefix of the history ops that is not linearizable, and the operation
// whose response ends that prefix.
func shortestViolatingPrefix(ops []*Operation) (prefix []*Operation, violating *Operation) {
	var completed []*Operation
	for _, o := range ops {
		if o.Outcome == Completed {
			completed = append(completed, o)
		}
	}
	slices.SortStableFunc(completed, func(a, b *Operation) int { return cmp.Compare(a.Return, b.Return) })

	// The whole history is a violation, so the last operation needs no check.
	n := sort.Search(len(completed)-1, func(i int) bool { return isViolation(historyAt(ops, completed[i].Return)) })
	return historyAt(ops, completed[n].Return), completed[n]
}

// historyAt returns the history ops as of time t: operations called later are omitted, and operations in flight are
// marked Pending.
func historyAt(ops []*Operation, t time.Duration) []*Operation {
	var known []*Operation
	for _, o := range ops {
		if o.Call > t {
			continue
		}
		if o.Return > t {
			o = modifiedCopy(o, func(o *Operation) { o.Outcome = Pending })
		}
		known = append(known, o)
	}
	return known
}

// modifiedCopy returns a copy of o to which change has been applied.
func modifiedCopy(o *Operation, change func(*Operation)) *Operation {
	c := *o
	change(&c)
	return &c
}

// conflictingOps returns the operations to show in a report: suspects, plus a small subset of ops whose responses
// contradict each other.
func conflictingOps(ops []*Operation, suspects ...*Operation) []*Operation {
	core := linearize.FindModelCore(storeModel, toEvents(ops), verdict(ops, 0), linearize.Options{})
	conflicting := slices.Compact(suspects)
	for _, i := range core.Operations {
		if !slices.Contains(conflicting, ops[i]) {
			conflicting = append(conflicting, ops[i])
		}
	}
	return conflicting
}
