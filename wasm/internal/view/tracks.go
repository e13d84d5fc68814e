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
	// numLandmarks and numEffects count the notable events and the applied operations at the time of the last UI
	// update. They are compared with the current counts to detect new data.
	numLandmarks, numEffects int
	numClients               int
	violation                int64
	// until is the simulated time at which the sent data was cut off (ViewOptions.Until), or 0 for no limit.
	until int64
	// roles and faults hold the end time last sent to the UI for each period of a Raft role or a fault. No other
	// field of a period can change.
	roles, faults sentList[int64]
	// ops holds each client operation's progress (called, applied, returned) as last sent to the UI.
	ops sentList[indexedOp]
}

// sentList mirrors the part of a growing list that was last sent to the UI: the elements from index first on.
type sentList[T comparable] struct {
	first int
	items []T
}

// diff updates x to mirror the last maxLen of a list's n elements, which it reads with elementAt. It returns how many
// elements the UI must drop from the front, and the indexes that are then new or changed.
func (x *sentList[T]) diff(n, maxLen int, elementAt func(i int) T) (removed int, changed []int) {
	first := max(0, n-maxLen)
	removed = min(first-x.first, len(x.items))
	x.first, x.items = first, x.items[removed:]
	for i := range n - first {
		switch value := elementAt(first + i); {
		case i == len(x.items):
			x.items, changed = append(x.items, value), append(changed, i)
		case x.items[i] != value:
			x.items[i], changed = value, append(changed, i)
		}
	}
	return removed, changed
}

// tracksUpdate returns the timeline panel's data for pos.branch, either in full or as a patch against lastSent, and
// updates lastSent. Both results are nil if nothing has changed.
func (b *Builder) tracksUpdate(lastSent *sentTracks, pos playhead) (*protocol.Tracks, *protocol.TracksPatch) {
	id, idx, c := pos.branch, b.updateIndex(pos), b.cache(pos.branch)
	text, violation := c.scenario.String(), int64(c.firstViolationTime())
	resend := lastSent.index != idx || lastSent.branch != id || lastSent.scenario != text ||
		lastSent.until != b.options.Until ||
		lastSent.numClients != len(idx.clients)
	if !resend && lastSent.numLandmarks == idx.numLandmarks && lastSent.numEffects == idx.numEffects &&
		lastSent.violation == violation {
		return nil, nil
	}
	if resend {
		*lastSent = sentTracks{}
	}
	lastSent.branch, lastSent.index, lastSent.scenario, lastSent.until, lastSent.numClients =
		id, idx, text, b.options.Until, len(idx.clients)
	lastSent.numLandmarks, lastSent.numEffects, lastSent.violation = idx.numLandmarks, idx.numEffects, violation
	patch := b.patchTracks(lastSent, id, idx)
	if resend {
		return b.Tracks(id), nil
	}
	return nil, patch
}

// patchTracks returns how the timeline panel's data for branch id differs from lastSent, and updates lastSent.
func (b *Builder) patchTracks(lastSent *sentTracks, id timeline.BranchID, idx *runIndex) *protocol.TracksPatch {
	p := &protocol.TracksPatch{Violation: lastSent.violation}
	roles, faults, ops := b.countUntil(id, idx, lastSent.until)
	p.RolesRemoved, p.RolesAt = lastSent.roles.diff(roles, maxRoleSpans,
		func(i int) int64 { return idx.roles[i].Until })
	for _, i := range p.RolesAt {
		p.Roles = append(p.Roles, idx.roles[lastSent.roles.first+i])
	}
	p.FaultsRemoved, p.FaultsAt = lastSent.faults.diff(faults, maxFaultSpans,
		func(i int) int64 { return idx.faults[i].Until })
	for _, i := range p.FaultsAt {
		p.Faults = append(p.Faults, idx.faults[lastSent.faults.first+i])
	}
	p.OpsRemoved, p.OpsAt = lastSent.ops.diff(ops, maxTrackOps, func(i int) indexedOp { return idx.ops.At(i) })
	for _, i := range p.OpsAt {
		p.Ops = append(p.Ops, b.opAt(id, idx, lastSent.ops.first+i, afterAllEvents))
	}
	return p
}

// countUntil returns how many role periods, faults and operations of branch id had started by timeNanos. If timeNanos
// is 0, it counts everything in idx.
func (b *Builder) countUntil(id timeline.BranchID, idx *runIndex, timeNanos int64) (roles, faults, ops int) {
	if timeNanos == 0 {
		return len(idx.roles), len(idx.faults), idx.ops.Len()
	}
	return sort.Search(len(idx.roles), func(i int) bool { return idx.roles[i].From > timeNanos }),
		sort.Search(len(idx.faults), func(i int) bool { return idx.faults[i].From > timeNanos }),
		sort.Search(idx.ops.Len(), func(i int) bool {
			return int64(b.timeline.LandmarkOf(id, int(idx.ops.At(i).called-1)).Time) > timeNanos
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
		Violation: int64(c.firstViolationTime()),
	}
	for i := max(0, ops-maxTrackOps); i < ops; i++ {
		out.Ops = append(out.Ops, b.opAt(id, idx, i, afterAllEvents))
	}
	return out
}

// cloneTail returns a copy of the last n elements of a list.
func cloneTail[T any](list []T, n int) []T { return slices.Clone(list[max(0, len(list)-n):]) }
