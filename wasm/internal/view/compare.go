package view

import (
	"math"

	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// divergence is the result of searching two branches for their first differing event.
type divergence struct {
	current, other timeline.BranchID
	searchedUntil  unit.Time
	// at is the simulated time at which the two branches first differ, or -1 if they don't.
	at unit.Time
	// left describes the first differing event in the current branch, and right its counterpart in the other branch.
	left, right string
	// final is set if simulating more of the branches can't change the result.
	final bool
}

// comparison describes the timeline branch that the user has chosen to see beside the current one, at the same
// simulated time. It returns nil if there is none.
func (b *Builder) comparison() *protocol.Comparison {
	other, ok := b.comparedPlayhead()
	if !ok {
		b.sentCompared = sentTracks{}
		b.divergence = nil
		return nil
	}

	d := b.findDivergence(b.timeline.Branch(), other.branch)
	out := &protocol.Comparison{
		Branch:  int(other.branch),
		At:      int64(d.at),
		Left:    d.left,
		Right:   d.right,
		Members: b.entryCache.Members(other.world, b.options.Key),
		Store:   b.store(other),
		Verdict: b.verdictAt(other),
	}
	out.Tracks, out.TracksPatch = b.tracksUpdate(&b.sentCompared, other)
	return out
}

// comparedPlayhead simulates the timeline branch that is shown beside the current one (Options.Compared) towards the
// current playback time, and returns its state. It returns false if there is no such branch.
func (b *Builder) comparedPlayhead() (playhead, bool) {
	id := b.options.Compared
	if id == timeline.NoBranch {
		return playhead{}, false
	}
	w, err := b.timeline.WorldOf(id, b.timeline.World().Now(), b.eventBudget)
	return playhead{id, w}, err == nil
}

// findDivergence finds the first event in which branches currentID and otherID differ. That requires replaying both.
// If they are equal so far, it therefore retries only once the time since the fork has grown by an eighth.
func (b *Builder) findDivergence(currentID, otherID timeline.BranchID) *divergence {
	forkedAt, until := unit.Time(0), unit.Time(math.MaxInt64)
	for _, br := range b.timeline.Branches() {
		if br.ID == currentID || br.ID == otherID {
			forkedAt = max(forkedAt, br.At)
			until = min(until, br.Head)
		}
	}

	if d := b.divergence; d != nil && d.current == currentID && d.other == otherID {
		retryAfter := d.searchedUntil + max(0, d.searchedUntil-forkedAt)/8
		if d.final || until <= retryAfter {
			return d
		}
	}

	d := &divergence{current: currentID, other: otherID, searchedUntil: until, at: -1}
	if diff, found, err := b.timeline.Compare(currentID, otherID, nil, until, b.eventBudget); err == nil && found {
		// Take the earlier of the two events. A side that has ended has none.
		d.at = diff.Left.Event.Time
		if diff.Left.Ended || (!diff.Right.Ended && diff.Right.Event.Time < d.at) {
			d.at = diff.Right.Event.Time
		}
		d.left, d.right = formatSide(&diff.Left), formatSide(&diff.Right)
		d.final = !diff.Left.Ended && !diff.Right.Ended
	}

	b.divergence = d
	return d
}

// formatSide describes x, one branch's event at the point where two branches diverge.
func formatSide(x *timeline.Side) string {
	if x.Ended {
		return "nothing else happens"
	}
	return display.Clip(x.Event.Describe())
}
