package timeline

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Mark is a category of events, such as elections or faults, that Timeline.Next and Timeline.Previous can jump to.
type Mark uint8

// The categories of events that a timeline can jump to.
const (
	// MarkElection: a member became the leader.
	MarkElection Mark = iota
	// MarkCommit: a new entry was committed.
	MarkCommit
	// MarkResponse: a client's operation ended, with or without a response.
	MarkResponse
	// MarkFault: a fault happened, was detected or ended.
	MarkFault
	numMarks
)

func (m Mark) String() string { return [...]string{"election", "commit", "response", "fault"}[m] }

// classifyEvent returns the navigation category (Mark) of e, or false if it has none. It never returns MarkCommit,
// because no trace event reports a commit.
func classifyEvent(e *trace.Event) (Mark, bool) {
	switch e.Kind {
	case trace.RoleChanged:
		return MarkElection, e.Role == raft.Leader
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		return MarkResponse, true
	case trace.MemberCrashed, trace.StartFailed, trace.MemberRemoved, trace.DataLossDetected,
		trace.DataLossUndetected, trace.BeyondModel, trace.DiskFailed, trace.SnapshotDamaged, trace.LinkFlapped,
		trace.ActionDone,
		trace.ClusterSplit, trace.PropertyViolated:
		return MarkFault, true
	case trace.MemberStarted:
		// N counts the member's starts, so this selects restarts.
		return MarkFault, e.N > 1
	default:
		return 0, false
	}
}

// Next seeks to the next event of category m, such as an election, and reports whether it found one. If not, it stops
// at endTime, or after maxNewSteps steps that were never simulated before.
func (t *Timeline) Next(m Mark, endTime unit.Time, maxNewSteps int64) bool {
	list := &t.branch.marks[m]
	if i := t.branch.marksUntil(m, t.world.Steps()); i < list.Len() {
		return t.seekStepUntil(list.At(i), endTime)
	}

	// No simulated step ahead has such an event. If those steps reach past endTime, the search is over.
	if t.branch.Head > endTime {
		t.Seek(max(endTime, t.world.Now()), 1)
		return false
	}

	// Otherwise skip to the last simulated step, and search in new ones.
	t.SeekEvent(t.branch.Events, 0)
	seen := list.Len()
	return t.Find(func(*raftsim.World) bool { return list.Len() > seen }, endTime, maxNewSteps)
}

// seekStepUntil seeks forward to targetStep, which was already simulated, and returns true. If that step is later
// than endTime, it advances only as far as endTime and returns false.
func (t *Timeline) seekStepUntil(targetStep int64, endTime unit.Time) bool {
	now := t.world.Now()
	t.SeekEvent(targetStep, 0)
	if t.world.Now() <= endTime {
		return true
	}

	// Seek needs a budget of at least 1 to advance the clock beyond the last simulated step.
	t.Seek(max(endTime, now), 1)
	return false
}

// Previous seeks back to the previous event of category m, such as an election. If there is none, it returns false and
// does not move.
func (t *Timeline) Previous(m Mark) bool {
	i := t.branch.marksUntil(m, t.world.Steps()-1)
	if i == 0 {
		return false
	}
	t.SeekEvent(t.branch.marks[m].At(i-1), 0)
	return true
}

// Find steps forward until match(w) is true, and reports whether that happened. It gives up at endTime, or after
// maxNewSteps steps that were never simulated before.
func (t *Timeline) Find(match func(*raftsim.World) bool, endTime unit.Time, maxNewSteps int64) bool {
	for last := t.stepLimit(maxNewSteps); t.world.HasStepBy(endTime); {
		if t.world.Steps() >= last {
			return false
		}
		t.advance()
		if match(t.world) {
			return true
		}
	}

	// Only the clock is left to advance, for which Seek needs a budget of at least 1.
	t.Seek(max(endTime, t.world.Now()), 1)
	return false
}
