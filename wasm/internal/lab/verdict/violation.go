package verdict

import (
	"sort"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// violation is a failed check of linearizability or another client-visible guarantee, and when the failure occurred.
type violation struct {
	// logicalTime is the end of the history prefix in which the violation was found. time is the simulated time at
	// which clients could first observe it.
	logicalTime int64
	time        unit.Time
	verdict     check.Verdict
}

// newViolation wraps v, a failed verdict on w's history up to logicalTime. The violation's time is when the last of
// the conflicting operations completed.
func newViolation(w *raftsim.World, logicalTime int64, v *check.Verdict) *violation {
	found := &violation{logicalTime: logicalTime, verdict: *v, time: -1}
	for _, i := range conflictingOps(decisivePart(v)) {
		if i < w.Record().NumOps() {
			op := w.Record().Op(i)
			found.time = max(found.time, op.Called, op.Returned)
		}
	}
	// The time is still -1 if the verdict names no operations.
	if found.time < 0 {
		found.time = approximateTime(w, logicalTime)
	}
	if lost, at := w.Record().FirstLoss(); lost > 0 && lost < logicalTime {
		found.time = max(found.time, at) // the history was correct until the data was lost
	}
	return found
}

// conflictingOps returns the history indexes of the operations that prove v's violation, or nil if there are none.
func conflictingOps(v *check.Verdict) []int {
	switch p := linearize.FirstViolated(v.Guarantees); {
	case v.Store.Result == linearize.Violation:
		return v.Store.Conflict
	case p != nil:
		return p.Operations
	}
	return nil
}

// approximateTime converts logicalTime to simulated time, using the last client call at or before it.
func approximateTime(w *raftsim.World, logicalTime int64) unit.Time {
	n := sort.Search(w.Record().NumOps(), func(i int) bool { return w.Record().Op(i).Call > logicalTime })
	if n == 0 {
		return 0
	}
	return w.Record().Op(n - 1).Called
}

// clientChecksPassed reports whether the history passed all client-visible checks. It ignores Raft's safety
// properties.
func clientChecksPassed(v *check.Verdict) bool {
	return v.Store.Result == linearize.Linearizable && v.Commands.Result == linearize.Linearizable &&
		linearize.FirstViolated(v.Guarantees) == nil
}

// clientChecksFailed reports whether v contains a violation of linearizability or of another client-visible guarantee.
func clientChecksFailed(v *check.Verdict) bool {
	return v.Store.Result == linearize.Violation || v.Commands.Result == linearize.Violation ||
		linearize.FirstViolated(v.Guarantees) != nil
}

// withoutExcused returns a copy of v in which the properties with an excuse count as having held.
func withoutExcused(v *check.Verdict) *check.Verdict {
	rest := *v
	if v.Excuses[check.Linearizability] != nil {
		rest.Store = linearize.Verdict{Result: linearize.Linearizable}
		rest.Commands = rest.Store
	}
	rest.Guarantees = lists.Filter(v.Guarantees, func(p linearize.Property) bool {
		return v.Excuses[string(p.Name)] == nil
	})
	return &rest
}

// isExcused reports whether v contains violations that clients can see, and all of them have an excuse.
func isExcused(v *check.Verdict) bool {
	return clientChecksFailed(v) && !clientChecksFailed(withoutExcused(v))
}

// decisivePart returns the part of v to explain. Excused violations matter only if there are no others.
func decisivePart(v *check.Verdict) *check.Verdict {
	if isExcused(v) {
		return v
	}
	return withoutExcused(v)
}
