package report

import (
	"time"

	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// stateOf returns the current state of a member.
func stateOf(v raftsim.MemberView) spacetime.State {
	switch {
	case !v.Up && v.Removed:
		return spacetime.IsRemoved
	case v.Dead:
		return spacetime.IsDead
	case !v.Up:
		return spacetime.IsDown
	case v.Paused:
		return spacetime.IsPaused
	}
	switch v.Role {
	case raft.Leader:
		return spacetime.Leads
	case raft.Candidate:
		return spacetime.AsksForVotes
	case raft.PreCandidate:
		return spacetime.AsksForPreVotes
	case raft.Follower:
	}
	return spacetime.Follows
}

// now returns the time of the world, for pictures.
func now(w *raftsim.World) time.Duration { return time.Duration(w.Now()) }

// lookAtMembers begins a new span for each member whose state or term has changed.
func (r *Recorder) lookAtMembers(w *raftsim.World) {
	for _, id := range w.MemberIDs() {
		for len(r.present) <= int(id) {
			r.present = append(r.present, 0)
		}
		v := w.Member(id)
		next := spacetime.Span{Member: int(id), From: now(w), To: spacetime.Forever, State: stateOf(v), Term: uint64(v.Term)}
		if k := r.present[id]; k > 0 {
			old := &r.spans[k-1]
			if old.State == next.State && (old.Term == next.Term || next.State >= spacetime.IsDown) {
				continue
			}
			old.To = now(w)
		}
		r.spans = append(r.spans, next)
		r.present[id] = len(r.spans)
	}
}

// link is the link from one member to another.
type link struct{ from, to raft.ID }

// band is a period during which links were cut.
type band struct {
	spacetime.Band
	links []link
}

// lookAtLinks begins a band for new cuts, and ends the bands whose links have all healed.
func (r *Recorder) lookAtLinks(w *raftsim.World) {
	var fresh []link
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			l := link{from, to}
			is, was := from != to && w.IsBlocked(from, to), r.cuts[l]
			if is && !was {
				fresh = append(fresh, l)
			}
			if is != was {
				r.cuts[l] = is
			}
		}
	}
	for i := range r.bands {
		if b := &r.bands[i]; b.To == spacetime.Forever && !r.stands(b) {
			b.To = now(w)
		}
	}
	if len(fresh) > 0 {
		r.bands = append(r.bands, band{spacetime.Band{From: now(w), To: spacetime.Forever, Text: cause(w)}, fresh})
	}
}

// stands reports whether some link of a cut is still cut.
func (r *Recorder) stands(b *band) bool {
	for _, l := range b.links {
		if r.cuts[l] {
			return true
		}
	}
	return false
}

// cause returns the action that has just cut the links.
func cause(w *raftsim.World) string {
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
	return "cut"
}
