package view

import (
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// sentTracks remembers which tracks the UI has, so that only differences are sent. The zero value means none.
type sentTracks struct {
	branch   timeline.BranchID
	index    *runIndex
	scenario string
	// These counters and the time of the first violation reveal cheaply whether the tracks have changed.
	numLandmarks, numEffects int
	numClients               int
	violation                int64
	// until is the end of the tracks, 0 for the head.
	until int64
	// roles, faults and ops hold the mutable part of each element that was sent.
	roles, faults sentList[int64]
	ops           sentList[indexedOp]
}

// sentList is the suffix of a list that the UI has, starting at index first.
type sentList[T comparable] struct {
	first int
	items []T
}

// diff moves x to the last limit elements of a list of length n. It returns how many elements to remove from the
// front, and which positions then have new values. current returns the mutable part of element i.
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

// tracksUpdate returns the complete tracks of a branch, or a patch for those that the UI has, or neither if nothing
// has changed.
func (b *Builder) tracksUpdate(x *sentTracks, at playhead) (*protocol.Tracks, *protocol.TracksPatch) {
	id, idx, c := at.branch, b.updateIndex(at), b.cache(at.branch)
	text, violation := c.scenario.String(), int64(c.firstViolation())
	resend := x.index != idx || x.branch != id || x.scenario != text || x.until != b.options.Until ||
		x.numClients != len(idx.clients)
	if !resend && x.numLandmarks == idx.numLandmarks && x.numEffects == idx.numEffects && x.violation == violation {
		return nil, nil
	}
	if resend {
		*x = sentTracks{}
	}
	x.branch, x.index, x.scenario, x.until, x.numClients = id, idx, text, b.options.Until, len(idx.clients)
	x.numLandmarks, x.numEffects, x.violation = idx.numLandmarks, idx.numEffects, violation
	patch := b.patchTracks(x, id, idx)
	if resend {
		return b.Tracks(id), nil
	}
	return nil, patch
}

// patchTracks returns the patch that updates the UI's tracks, and records them as sent.
func (b *Builder) patchTracks(x *sentTracks, id timeline.BranchID, idx *runIndex) *protocol.TracksPatch {
	p := &protocol.TracksPatch{Violation: x.violation}
	roles, faults, ops := b.countUntil(id, idx, x.until)
	p.RolesRemoved, p.RolesAt = x.roles.diff(roles, maxRoleSpans, func(i int) int64 { return idx.roles[i].Until })
	for _, i := range p.RolesAt {
		p.Roles = append(p.Roles, idx.roles[x.roles.first+i])
	}
	p.FaultsRemoved, p.FaultsAt = x.faults.diff(faults, maxFaultSpans, func(i int) int64 { return idx.faults[i].Until })
	for _, i := range p.FaultsAt {
		p.Faults = append(p.Faults, idx.faults[x.faults.first+i])
	}
	p.OpsRemoved, p.OpsAt = x.ops.diff(ops, maxTrackOps, func(i int) indexedOp { return idx.ops.At(i) })
	for _, i := range p.OpsAt {
		p.Ops = append(p.Ops, b.opAt(id, idx, x.ops.first+i, afterAllEvents))
	}
	return p
}

// countUntil returns the numbers of roles, faults and operations that had started at a time; 0
// means the head.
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

// Tracks returns the complete tracks of a branch, as far as it has been indexed.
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
