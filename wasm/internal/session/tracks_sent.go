package session

import (
	"sort"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// sentTracks describes the tracks that the page has. It has none if history is nil. Tracks change
// with every event, but mostly at their end, so only the difference is sent.
type sentTracks struct {
	branch   timeline.BranchID
	history  *history
	scenario string
	// marks, effects and violation change when the tracks do. clients is the number of clients.
	marks, effects int
	clients        int
	violation      int64
	// until is the end of the tracks, 0 for the head.
	until int64
	// roles, faults and ops hold the parts of the page's elements that can change.
	roles, faults sentList[int64]
	ops           sentList[tracedOp]
}

// sentList is the end of a list, starting with element first.
type sentList[T comparable] struct {
	first int
	items []T
}

// diff updates x to the last most of n elements and returns the difference: how many elements to
// delete at the beginning, and which indices have new values then. now returns the part of an
// element that can change.
func (x *sentList[T]) diff(n, most int, now func(i int) T) (gone int, at []int) {
	first := max(0, n-most)
	gone = min(first-x.first, len(x.items))
	x.first, x.items = first, x.items[gone:]
	at = []int{}
	for i := range n - first {
		switch value := now(first + i); {
		case i == len(x.items):
			x.items, at = append(x.items, value), append(at, i)
		case x.items[i] != value:
			x.items[i], at = value, append(at, i)
		}
	}
	return gone, at
}

// send returns what the page needs to show a branch: its tracks, or a patch for those that it has,
// or neither if nothing has changed.
func (s *Session) send(x *sentTracks, id timeline.BranchID, h *history) (*protocol.Tracks, *protocol.TracksPatch) {
	p := s.paths[id]
	text, violation := p.scenario.String(), s.violation(p)
	whole := x.history != h || x.branch != id || x.scenario != text || x.until != s.look.Until || x.clients != len(h.clients)
	if !whole && x.marks == h.marks && x.effects == h.effects && x.violation == violation {
		return nil, nil
	}
	if whole {
		*x = sentTracks{}
	}
	x.branch, x.history, x.scenario, x.marks, x.effects, x.violation, x.until = id, h, text, h.marks, h.effects, violation, s.look.Until
	x.clients = len(h.clients)
	patch := s.diff(x, id, h)
	if whole {
		return s.wholeLanes(id, h), nil
	}
	return nil, patch
}

// diff returns the patch that updates the page's tracks, and notes that the page has them.
func (s *Session) diff(x *sentTracks, id timeline.BranchID, h *history) *protocol.TracksPatch {
	p := &protocol.TracksPatch{Roles: []protocol.RoleSpan{}, Faults: []protocol.FaultSpan{}, Ops: []protocol.Op{}, Violation: x.violation}
	roles, faults, ops := s.countUntil(id, h, x.until)
	p.RolesRemoved, p.RolesAt = x.roles.diff(roles, maxRoles, func(i int) int64 { return h.roles[i].Until })
	for _, i := range p.RolesAt {
		p.Roles = append(p.Roles, h.roles[x.roles.first+i])
	}
	p.FaultsRemoved, p.FaultsAt = x.faults.diff(faults, maxFaults, func(i int) int64 { return h.faults[i].Until })
	for _, i := range p.FaultsAt {
		p.Faults = append(p.Faults, h.faults[x.faults.first+i])
	}
	p.OpsRemoved, p.OpsAt = x.ops.diff(ops, maxOps, func(i int) tracedOp { return h.ops.At(i) })
	for _, i := range p.OpsAt {
		p.Ops = append(p.Ops, s.op(id, h, x.ops.first+i, atHead))
	}
	return p
}

// countUntil returns the numbers of roles, faults and operations that had started at a time; 0
// means the head.
func (s *Session) countUntil(id timeline.BranchID, h *history, at int64) (roles, faults, ops int) {
	if at == 0 {
		return len(h.roles), len(h.faults), h.ops.Len()
	}
	return sort.Search(len(h.roles), func(i int) bool { return h.roles[i].From > at }),
		sort.Search(len(h.faults), func(i int) bool { return h.faults[i].From > at }),
		sort.Search(h.ops.Len(), func(i int) bool { return int64(s.timeline.LandmarkOf(id, int(h.ops.At(i).called-1)).Time) > at })
}
