package clients

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
)

// IsDecided reports whether the linearizability checker reaches a verdict on ops within its step budget. If not, a nil
// result of Check proves nothing.
func IsDecided(ops []*Operation) bool { return verdict(ops).Result != linearize.Undecided }

// Check returns a few operations that show that a history is not linearizable, or none if it finds no violation.
func Check(ops []*Operation) (conflicting []*Operation) {
	if !isViolation(ops) {
		return nil
	}

	ops, last := shortestViolatingPrefix(ops)
	core := linearize.FindModelCore(storeModel, toEvents(ops), verdict(ops), linearize.Options{})
	for i, o := range ops {
		// A write is shown if a response ends with its value, or has it twice.
		showsWrite := func(j int) bool {
			read := ops[j].Response.Value
			return o.Kind != Get && (strings.HasSuffix(read, o.Value) || strings.Count(read, o.Value) > 1)
		}
		if o == last || slices.Contains(core.Operations, i) || slices.ContainsFunc(core.Operations, showsWrite) {
			conflicting = append(conflicting, o)
		}
	}
	return conflicting
}

func verdict(ops []*Operation) linearize.Verdict {
	return linearize.CheckModel(storeModel, toEvents(ops), linearize.Options{})
}

// isViolation reports whether the checker proves that the history ops is not linearizable.
func isViolation(ops []*Operation) bool { return verdict(ops).Result == linearize.Violation }

// shortestViolatingPrefix returns the shortest prefix of the history ops that is not linearizable, and the operation
// whose response ends that prefix.
func shortestViolatingPrefix(ops []*Operation) (prefix []*Operation, violating *Operation) {
	completed := lists.Filter(ops, func(o *Operation) bool { return o.Outcome == Completed })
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
