package timeline

import (
	"sort"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Mark is a kind of event to which the playhead can move.
type Mark uint8

// The marks.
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

// markOf returns the mark of an event, or false if it has none. Commits are not visible in
// events.
func markOf(e *trace.Event) (Mark, bool) {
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
		return MarkFault, e.N > 1
	default:
		return 0, false
	}
}

// Next moves the playhead to the next event with the mark m, no further than until. It returns
// false if there is none. Then the playhead is at until, or where the budget of new events was
// used up.
func (t *Timeline) Next(m Mark, until unit.Time, budget int64) bool {
	list, now := &t.branch.marks[m], t.world.Steps()
	if i := sort.Search(list.Len(), func(i int) bool { return list.At(i) > now }); i < list.Len() {
		return t.seekEventUntil(list.At(i), until)
	}
	if t.branch.head > until {
		t.Seek(max(until, t.world.Now()), 1)
		return false
	}
	t.SeekEvent(t.branch.count, 0)
	seen := list.Len()
	return t.Find(func(*raftsim.World) bool { return list.Len() > seen }, until, budget)
}

// seekEventUntil moves the playhead to an event before the head. If the event lies after until, the
// playhead moves only to until, and never backward.
func (t *Timeline) seekEventUntil(count int64, until unit.Time) bool {
	now := t.world.Now()
	t.SeekEvent(count, 0)
	if t.world.Now() <= until {
		return true
	}
	t.Seek(max(until, now), 1)
	return false
}

// Previous moves the playhead back to the previous event with the mark m. If there is none, it
// returns false and the playhead does not move.
func (t *Timeline) Previous(m Mark) bool {
	list, now := &t.branch.marks[m], t.world.Steps()
	i := sort.Search(list.Len(), func(i int) bool { return list.At(i) >= now })
	if i == 0 {
		return false
	}
	t.SeekEvent(list.At(i-1), 0)
	return true
}

// Find moves the playhead forward to the next step after which match returns true, no further than until. It returns
// false if there is none; the playhead is then at until, or where the budget of new events ran out.
func (t *Timeline) Find(match func(*raftsim.World) bool, until unit.Time, budget int64) bool {
	for last := t.eventLimit(budget); t.hasEventUntil(until); {
		if t.world.Steps() >= last {
			return false
		}
		if t.advance(); match(t.world) {
			return true
		}
	}
	t.Seek(max(until, t.world.Now()), 1)
	return false
}
