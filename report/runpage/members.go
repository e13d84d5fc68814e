package runpage

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/internal/spacetime"
)

// laneState returns the state to draw on member v's lane of the space-time diagram: its Raft role, or why it is not
// running.
func laneState(v raftsim.MemberView) spacetime.State {
	switch {
	case !v.Up && v.Removed:
		return spacetime.Removed
	case v.Dead:
		return spacetime.Dead
	case !v.Up:
		return spacetime.Down
	case v.Paused:
		return spacetime.Paused
	}

	switch v.Role {
	case raft.Leader:
		return spacetime.Leader
	case raft.Candidate:
		return spacetime.Candidate
	case raft.PreCandidate:
		return spacetime.PreCandidate
	case raft.Follower:
	}
	return spacetime.Follower
}

// now returns w's virtual time as a time.Duration, the type that package spacetime uses.
func now(w *raftsim.World) time.Duration { return time.Duration(w.Now()) }

// recordMemberStates starts a new segment (span) on the diagram lane of each member whose role, term or up/down state
// has changed.
func (r *Recorder) recordMemberStates(w *raftsim.World) {
	for _, id := range w.MemberIDs() {
		v := w.Member(id)
		next := spacetime.Span{
			Member: int(id), From: now(w), To: spacetime.Forever, State: laneState(v), Term: uint64(v.Term),
		}

		if k, ok := r.currentSpans[id]; ok {
			old := &r.spans[k]
			// The states from Down on are those of a member that is not running, whose term does not matter.
			if old.State == next.State && (old.Term == next.Term || next.State >= spacetime.Down) {
				continue
			}
			old.To = now(w)
		}

		r.currentSpans[id] = len(r.spans)
		r.spans = append(r.spans, next)
	}
}

// link identifies one direction of the network connection between two members.
type link struct{ from, to raft.ID }

// partitionBand is a network partition in the diagram: the period that it lasted, and the links that it blocked.
type partitionBand struct {
	spacetime.Band
	links []link
}

// recordPartitions records the start of a partition if w has newly blocked links, and the end of each partition whose
// links have all healed.
func (r *Recorder) recordPartitions(w *raftsim.World) {
	var fresh []link
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			l := link{from, to}
			isBlocked := from != to && w.Inspector().IsBlocked(from, to)
			if isBlocked && !r.blocked[l] {
				fresh = append(fresh, l)
			}
			r.blocked[l] = isBlocked
		}
	}

	stillBlocked := func(l link) bool { return r.blocked[l] }
	for i := range r.bands {
		if b := &r.bands[i]; b.To == spacetime.Forever && !slices.ContainsFunc(b.links, stillBlocked) {
			b.To = now(w)
		}
	}

	if len(fresh) > 0 {
		r.bands = append(r.bands, partitionBand{
			spacetime.Band{From: now(w), To: spacetime.Forever, Text: describePartition(w)}, fresh,
		})
	}
}

// describePartition returns a label for the network partition that w's last step created, such as "S1 is partitioned
// from S2 S3".
func describePartition(w *raftsim.World) string {
	for i := range w.Events() {
		switch e := &w.Events()[i]; e.Kind {
		case trace.LinkFlapped:
			return e.Describe()
		case trace.ActionDone:
			text, _ := e.Sentence()
			return text
		default:
		}
	}
	return "partition"
}
