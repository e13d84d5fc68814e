package view

import (
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// sentTracks records the timeline panel data (protocol.Tracks) last sent to the UI, so that only changes need to be
// sent. The zero value means that nothing was sent.
type sentTracks struct {
	branch   timeline.BranchID
	index    *runIndex
	scenario string
	// These counts and the time of the first violation are as of the last update. If they are all unchanged, the
	// timeline panel needs no new data.
	numLandmarks, numEffects int
	numClients               int
	violation                int64
	// until is the simulated time at which the sent data was cut off (ViewOptions.Until), or 0 for no limit.
	until int64
	// roles, faults and ops hold the part of each sent element that can still change: the end time of a role or
	// fault, and the progress of an operation.
	roles, faults sentList[int64]
	ops           sentList[indexedOp]
}

// sentList mirrors the part of a growing list that was last sent to the UI: the elements from index first on.
type sentList[T comparable] struct {
	first int
	items []T
}

// diff updates x to mirror the last limit elements of a list of length n, whose element i is current(i). It returns
// how many elements the UI must drop from the front, and the indexes that are then new or changed.
func (x *sentList[T]) diff(n, limit int, current func(i int) T) (removed int, at []int) {
	first := max(0, n-limit)
	removed = min(first-x.first, len(x.items))
	x.first, x.items = first, x.items[removed:]
	for i := range n - first {
		switch value := current(first + i); {
		case i == len(x.items):
			x.items, at = append(x.items, value), append(at, i)
		case x.items[i] != value:
			x.items[i], at = value, append(at, i)
		}
	}
	return removed, at
}

// tracksUpdate returns the timeline panel's data for at.branch: in full, as a patch against sent, or neither if
// nothing has changed. It updates sent accordingly.
func (b *Builder) tracksUpdate(sent *sentTracks, at playhead) (*protocol.Tracks, *protocol.TracksPatch) {
	id, idx, c := at.branch, b.updateIndex(at), b.cache(at.branch)
	text, violation := c.scenario.String(), int64(c.firstViolation())
	resend := sent.index != idx || sent.branch != id || sent.scenario != text || sent.until != b.options.Until ||
		sent.numClients != len(idx.clients)
	if !resend && sent.numLandmarks == idx.numLandmarks && sent.numEffects == idx.numEffects &&
		sent.violation == violation {
		return nil, nil
	}
	if resend {
		*sent = sentTracks{}
	}
	sent.branch, sent.index, sent.scenario, sent.until, sent.numClients =
		id, idx, text, b.options.Until, len(idx.clients)
	sent.numLandmarks, sent.numEffects, sent.violation = idx.numLandmarks, idx.numEffects, violation
	patch := b.patchTracks(sent, id, idx)
	if resend {
		return b.Tracks(id), nil
	}
	return nil, patch
}

// patchTracks returns the changes to the timeline panel's data for branch id since sent, and updates sent.
func (b *Builder) patchTracks(sent *sentTracks, id timeline.BranchID, idx *runIndex) *protocol.TracksPatch {
	p := &protocol.TracksPatch{Violation: sent.violation}
	roles, faults, ops := b.countUntil(id, idx, sent.until)
	p.RolesRemoved, p.RolesAt = sent.roles.diff(roles, maxRoleSpans, func(i int) int64 { return idx.roles[i].Until })
	for _, i := range p.RolesAt {
		p.Roles = append(p.Roles, idx.roles[sent.roles.first+i])
	}
	p.FaultsRemoved, p.FaultsAt = sent.faults.diff(faults, maxFaultSpans,
		func(i int) int64 { return idx.faults[i].Until })
	for _, i := range p.FaultsAt {
		p.Faults = append(p.Faults, idx.faults[sent.faults.first+i])
	}
	p.OpsRemoved, p.OpsAt = sent.ops.diff(ops, maxTrackOps, func(i int) indexedOp { return idx.ops.At(i) })
	for _, i := range p.OpsAt {
		p.Ops = append(p.Ops, b.opAt(id, idx, sent.ops.first+i, afterAllEvents))
	}
	return p
}

// countUntil returns how many role periods, faults and operations of branch id had started by time at, in nanoseconds.
// If at is 0, it counts all that idx holds.
func (b *Builder) countUntil(id timeline.BranchID, idx *runIndex, at int64) (roles, faults, ops int) {
	if at == 0 {
		return len(idx.roles), len(idx.faults), idx.ops.Len()
	}
	return sort.Search(len(idx.roles), func(i int) bool { return idx.roles[i].From > at }),
		sort.Search(len(idx.faults), func(i int) bool { return idx.faults[i].From > at }),
		sort.Search(idx.ops.Len(), func(i int) bool {
			return int64(b.timeline.LandmarkOf(id, int(idx.ops.At(i).called-1)).Time) > at
		})
}

// Tracks returns the timeline panel's data for branch id (roles, faults and operations), as far as it is indexed.
func (b *Builder) Tracks(id timeline.BranchID) *protocol.Tracks {
	c := b.cache(id)
	idx := c.index
	roles, faults, ops := b.countUntil(id, idx, b.options.Until)
	out := &protocol.Tracks{
		Roles:     cloneTail(idx.roles[:roles], maxRoleSpans),
		Faults:    cloneTail(idx.faults[:faults], maxFaultSpans),
		Clients:   idx.clients,
		Marks:     Marks(c.scenario),
		Violation: int64(c.firstViolation()),
	}
	for i := max(0, ops-maxTrackOps); i < ops; i++ {
		out.Ops = append(out.Ops, b.opAt(id, idx, i, afterAllEvents))
	}
	return out
}

// cloneTail returns a copy of the last n elements of a list.
func cloneTail[T any](list []T, n int) []T { return slices.Clone(list[max(0, len(list)-n):]) }
