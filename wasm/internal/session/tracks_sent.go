package session

import (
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
	at = []int{}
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
func (s *Session) tracksUpdate(x *sentTracks, id timeline.BranchID, h *runIndex) (*protocol.Tracks, *protocol.TracksPatch) {
	p := s.branches[id]
	text, violation := p.scenario.String(), s.violation(p)
	resend := x.index != h || x.branch != id || x.scenario != text || x.until != s.options.Until || x.numClients != len(h.clients)
	if !resend && x.numLandmarks == h.numLandmarks && x.numEffects == h.numEffects && x.violation == violation {
		return nil, nil
	}
	if resend {
		*x = sentTracks{}
	}
	x.branch, x.index, x.scenario, x.numLandmarks, x.numEffects, x.violation, x.until = id, h, text, h.numLandmarks, h.numEffects, violation, s.options.Until
	x.numClients = len(h.clients)
	patch := s.patchTracks(x, id, h)
	if resend {
		return s.Tracks(id, h), nil
	}
	return nil, patch
}

// patchTracks returns the patch that updates the UI's tracks, and records them as sent.
func (s *Session) patchTracks(x *sentTracks, id timeline.BranchID, h *runIndex) *protocol.TracksPatch {
	p := &protocol.TracksPatch{Roles: []protocol.RoleSpan{}, Faults: []protocol.FaultSpan{}, Ops: []protocol.Op{}, Violation: x.violation}
	roles, faults, ops := s.countUntil(id, h, x.until)
	p.RolesRemoved, p.RolesAt = x.roles.diff(roles, maxRoleSpans, func(i int) int64 { return h.roles[i].Until })
	for _, i := range p.RolesAt {
		p.Roles = append(p.Roles, h.roles[x.roles.first+i])
	}
	p.FaultsRemoved, p.FaultsAt = x.faults.diff(faults, maxFaultSpans, func(i int) int64 { return h.faults[i].Until })
	for _, i := range p.FaultsAt {
		p.Faults = append(p.Faults, h.faults[x.faults.first+i])
	}
	p.OpsRemoved, p.OpsAt = x.ops.diff(ops, maxTrackOps, func(i int) indexedOp { return h.ops.At(i) })
	for _, i := range p.OpsAt {
		p.Ops = append(p.Ops, s.opAt(id, h, x.ops.first+i, afterAllEvents))
	}
	return p
}

// countUntil returns the numbers of roles, faults and operations that had started at a time; 0
// means the head.
func (s *Session) countUntil(id timeline.BranchID, h *runIndex, at int64) (roles, faults, ops int) {
	if at == 0 {
		return len(h.roles), len(h.faults), h.ops.Len()
	}
	return sort.Search(len(h.roles), func(i int) bool { return h.roles[i].From > at }),
		sort.Search(len(h.faults), func(i int) bool { return h.faults[i].From > at }),
		sort.Search(h.ops.Len(), func(i int) bool { return int64(s.timeline.LandmarkOf(id, int(h.ops.At(i).called-1)).Time) > at })
}
