package session

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// comparing is the comparison with another branch.
type comparing struct {
	id timeline.BranchID
	// known reports whether the fields below are valid, for the runs up to the time until.
	// final reports that they can't change any more.
	known, parts, final bool
	until               unit.Time
	at                  unit.Time
	left, right         string
}

// compare starts the comparison with another branch; −1 ends it.
func (s *Session) compare(id timeline.BranchID) error {
	switch {
	case id < 0:
		s.compared = nil
		return nil
	case s.branches[id] == nil:
		return fmt.Errorf("there is no branch %d", id)
	case id == s.timeline.Branch():
		return fmt.Errorf("branch %d is the current one: compare it with another", id)
	}
	s.compared = &comparing{id: id}
	return nil
}

// comparison returns the state of the other branch at the playhead.
func (s *Session) comparison() *protocol.Comparison {
	c := s.compared
	if c == nil {
		s.sent.compared = sentTracks{}
		return nil
	}
	now := s.timeline.World().Now()
	w, err := s.timeline.WorldOf(c.id, now, maxEvents)
	if err != nil {
		s.sent.compared = sentTracks{}
		return nil // the branch was dropped
	}
	other := playhead{c.id, w}
	s.findParting(c)
	out := &protocol.Comparison{
		Branch: int(c.id), At: -1, Summary: ClusterSummary(w), Members: s.members(w), Store: s.store(other),
		Verdict: s.verdict(s.branches[c.id].checker, w),
	}
	out.Tracks, out.TracksPatch = s.tracksUpdate(&s.sent.compared, c.id, s.updateIndex(other))
	if c.parts {
		out.At, out.Left, out.Right = int64(c.at), c.left, c.right
	}
	return out
}

// findParting finds the first difference between the two branches, up to their heads. If there
// is none, it searches again whenever the common part has grown by an eighth, because each
// search repeats both runs.
func (s *Session) findParting(c *comparing) {
	other, current := s.timelineBranch(c.id), s.timelineBranch(s.timeline.Branch())
	until := min(current.Head, other.Head)
	forked := max(current.At, other.At)
	if c.known && (c.final || until <= c.until+max(0, c.until-forked)/8) {
		return
	}
	d, parts, err := s.timeline.Compare(s.timeline.Branch(), c.id, nil, until, maxEvents)
	c.known, c.until, c.parts = true, until, err == nil && parts
	c.final = c.parts && !d.Left.Ended && !d.Right.Ended
	if !c.parts {
		return
	}
	c.at = d.Left.Event.Time
	if d.Left.Ended || !d.Right.Ended && d.Right.Event.Time < c.at {
		c.at = d.Right.Event.Time
	}
	c.left, c.right = formatSide(&d.Left), formatSide(&d.Right)
}

func formatSide(x *timeline.Side) string {
	if x.Ended {
		return "nothing else happens"
	}
	return Clip(x.Event.Describe())
}
