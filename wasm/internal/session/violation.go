package session

import (
	"sort"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// violation is a violated guarantee to clients.
type violation struct {
	// stamp and time are those at which it becomes visible.
	stamp   int64
	time    unit.Time
	verdict check.Verdict
}

// violationOf returns when a violation becomes visible: when the last of the contradicting
// operations has ended.
func violationOf(w *raftsim.World, stamp int64, v *check.Verdict) *violation {
	b := &violation{stamp: stamp, verdict: *v, time: -1}
	for _, i := range conflict(v) {
		if i < w.Ops() {
			op := w.Op(i)
			b.time = max(b.time, op.Called, op.Returned)
		}
	}
	if b.time < 0 {
		b.time = timeOfStamp(w, stamp)
	}
	if lost, at := w.FirstLoss(); lost > 0 && lost < stamp {
		b.time = max(b.time, at) // what was lost then was right before
	}
	return b
}

// conflict returns the operations that contradict each other.
func conflict(v *check.Verdict) []int {
	switch p := linearize.FirstBroken(v.Guarantees); {
	case v.Store.Result == linearize.Violation:
		return v.Store.Conflict
	case p != nil:
		return p.Operations
	}
	return nil
}

// timeOfStamp returns the approximate time of a stamp: the last call before it.
func timeOfStamp(w *raftsim.World, stamp int64) unit.Time {
	n := sort.Search(w.Ops(), func(i int) bool { return w.Op(i).Call > stamp })
	if n == 0 {
		return 0
	}
	return w.Op(n - 1).Called
}

// violation returns the time of the branch's first known violation, −1 if there is none.
func (s *Session) violation(p *path) int64 {
	first := int64(-1)
	note := func(at unit.Time) {
		if first < 0 || int64(at) < first {
			first = int64(at)
		}
	}
	if p.judge.broken != nil {
		note(p.judge.broken.time)
	}
	if p.history != nil && p.history.property >= 0 {
		note(p.history.property)
	}
	return first
}

// isWell reports whether the judge accepts what clients saw, regardless of the cluster's own
// properties.
func isWell(v *check.Verdict) bool {
	return v.Store.Result == linearize.Linearizable && v.Commands.Result == linearize.Linearizable && linearize.FirstBroken(v.Guarantees) == nil
}

// broken reports whether clients saw a violation.
func broken(v *check.Verdict) bool {
	return v.Store.Result == linearize.Violation || v.Commands.Result == linearize.Violation || linearize.FirstBroken(v.Guarantees) != nil
}
