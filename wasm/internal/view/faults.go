package view

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// openBand is a period in the timeline panel that has not ended. index is its place in runIndex.faults, and faults
// holds those of its faults that are still in effect.
type openBand struct {
	index  int
	faults []timeline.Fault
}

// updateBands ends the bands that have no fault left at m, and starts bands for the new faults. Many actions stop a
// member or heal a link on the side, so only m.Faults decides that. An action just groups and labels the links.
func (idx *runIndex) updateBands(m *timeline.Landmark) {
	uncovered := slices.Clone(m.Faults)
	open := idx.openBands[:0]
	for _, b := range idx.openBands {
		b.faults = slices.DeleteFunc(b.faults, func(f timeline.Fault) bool { return !slices.Contains(m.Faults, f) })
		uncovered = slices.DeleteFunc(uncovered, func(f timeline.Fault) bool { return slices.Contains(b.faults, f) })
		if len(b.faults) > 0 {
			open = append(open, b)
		} else {
			idx.faults[b.index].Until = endTime(m)
		}
	}
	idx.openBands = open

	var links []timeline.Fault
	for _, f := range uncovered {
		id, shown := raft.ID(f.Member), []action.Target{action.Target(f.Member)}
		switch {
		case f.Kind == timeline.LinkBlocked:
			links = append(links, f)
		case f.Kind == timeline.MemberPaused:
			idx.addBand(m, raft.Name(id)+" paused", shown, f)
		case idx.roleSpan[id] > 0: // a member that has never started has no outage
			idx.addBand(m, raft.Name(id)+" down", shown, f)
		}
	}
	idx.addPartition(m, links)
}

// addPartition starts a band for the links that m has blocked, if any. newLinks are blocked, but in no band yet.
func (idx *runIndex) addPartition(m *timeline.Landmark, newLinks []timeline.Fault) {
	if m.Kind == trace.ActionSkipped {
		return
	}

	switch a := m.Action.(type) {
	case action.Partition:
		idx.addBand(m, a.String(), affectedMembers(a), blockedBetween(m, a.A, a.B, a.OneWay)...)
	case action.Flap:
		idx.addBand(m, a.String(), nil, blockedBetween(m, a.A, a.B, a.OneWay)...)
	case action.Ring:
		idx.addBand(m, "ring", nil, newLinks...)
	case action.Bridge: // its Partition follows
	default: // a new member can join behind an earlier partition
		idx.addBand(m, "partition", nil, newLinks...)
	}
}

// blockedBetween returns the links from group a to group b, and back unless oneWay is set, that are blocked at m.
func blockedBetween(m *timeline.Landmark, a, b []action.Target, oneWay bool) (links []timeline.Fault) {
	connects := func(from, to uint8) bool {
		return slices.Contains(a, action.Target(from)) && slices.Contains(b, action.Target(to))
	}
	for _, f := range m.Faults {
		if connects(f.Member, f.Peer) || (!oneWay && connects(f.Peer, f.Member)) {
			links = append(links, f)
		}
	}
	return links
}

// addBand starts a band at m for faults, if there are any. The UI draws it on the shown members.
func (idx *runIndex) addBand(m *timeline.Landmark, label string, shown []action.Target, faults ...timeline.Fault) {
	if len(faults) == 0 {
		return
	}

	span := protocol.FaultSpan{From: int64(m.Time), Label: display.Clip(label)}
	for _, id := range shown {
		span.Members = append(span.Members, int(id))
	}
	idx.openBands = append(idx.openBands, openBand{len(idx.faults), faults})
	idx.faults = append(idx.faults, span)
}

// endTime returns the Until of a period that m ends. It is never 0, which would mean that the period continues.
func endTime(m *timeline.Landmark) int64 { return max(1, int64(m.Time)) }
