package view

import (
	"sort"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// sentTracks records the timeline panel data (protocol.Tracks) last sent to the UI, so that only changes need to be
// sent. The zero value means that nothing was sent.
type sentTracks struct {
	basis    tracksBasis
	progress tracksProgress
	// roles and faults hold the end time last sent to the UI for each period of a Raft role or a fault. No other
	// field of a period can change.
	roles, faults sentList[int64]
	// ops holds each client operation's progress (called, applied, returned) as last sent to the UI.
	ops sentList[indexedOp]
}

// tracksBasis is what a patch can't change. If it differs, the tracks are sent in full.
type tracksBasis struct {
	// index also identifies the branch.
	index      *runIndex
	scenario   string
	numClients int
	// until is the simulated time at which the data is cut off (ViewOptions.Until), or 0 for no limit.
	until int64
}

// tracksProgress changes whenever there is something to patch.
type tracksProgress struct {
	numLandmarks, numEffects, numEnds int
	violation                         unit.Time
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
	x.first = first
	x.items = x.items[removed:]

	for i := range n - first {
		switch value := elementAt(first + i); {
		case i == len(x.items):
			x.items = append(x.items, value)
			changed = append(changed, i)
		case x.items[i] != value:
			x.items[i] = value
			changed = append(changed, i)
		}
	}
	return removed, changed
}

// tracksUpdate returns the timeline panel's data for pos.branch, either in full or as a patch against lastSent, and
// updates lastSent. Both results are nil if nothing has changed.
func (b *Builder) tracksUpdate(lastSent *sentTracks, pos playhead) (*protocol.Tracks, *protocol.TracksPatch) {
	idx := b.updateIndex(pos)
	c := b.cache(pos.branch)
	basis := tracksBasis{idx, c.scenario.String(), len(idx.clients), b.options.Until}
	progress := tracksProgress{idx.numLandmarks, idx.numEffects, idx.numEnds, c.firstViolationTime()}

	switch {
	case basis != lastSent.basis:
		*lastSent = sentTracks{basis: basis, progress: progress}
		b.patchTracks(lastSent, pos.branch) // records what is sent
		return b.Tracks(pos.branch), nil
	case progress != lastSent.progress:
		lastSent.progress = progress
		return nil, b.patchTracks(lastSent, pos.branch)
	}
	return nil, nil
}

// patchTracks returns how the timeline panel's data for branch id differs from lastSent, and updates lastSent.
func (b *Builder) patchTracks(lastSent *sentTracks, id timeline.BranchID) *protocol.TracksPatch {
	c := b.cache(id)
	idx := c.index
	p := &protocol.TracksPatch{Violation: int64(c.firstViolationTime())}
	roles, faults, ops := b.countUntil(id, idx, b.options.Until)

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

	p.OpsRemoved, p.OpsAt = lastSent.ops.diff(ops, maxTrackOps, idx.ops.At)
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
			return int64(b.timeline.LandmarkOf(id, int(idx.ops.At(i).called)).Time) > timeNanos
		})
}

// Tracks returns the timeline panel's data for branch id (roles, faults and operations), as far as it is indexed.
func (b *Builder) Tracks(id timeline.BranchID) *protocol.Tracks {
	c := b.cache(id)
	all := b.patchTracks(&sentTracks{}, id) // a patch against nothing has everything
	return &protocol.Tracks{
		Roles: all.Roles, Faults: all.Faults, Ops: all.Ops, Violation: all.Violation,
		Clients: c.index.clients, Marks: Marks(c.scenario),
	}
}

// tail returns the last n elements of a list.
func tail[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
