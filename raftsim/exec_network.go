package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// execPartition blocks the network links between the member groups a.A and a.B.
func (w *World) execPartition(a action.Partition) (skipReason trace.Cause) {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause == trace.NoCause {
		w.network.Partition(s)
		w.traceAction(action.Partition{A: w.targetsOf(s.A), B: w.targetsOf(s.B), OneWay: a.OneWay})
	}
	return cause
}

// execMultiPartition partitions each member group in a.Parts from all the other groups.
func (w *World) execMultiPartition(a action.MultiPartition) (skipReason trace.Cause) {
	for i, part := range a.Parts[:len(a.Parts)-1] {
		rest := slices.Concat(a.Parts[i+1:]...)
		if cause := w.execPartition(action.Partition{A: part, B: rest}); cause != trace.NoCause {
			return cause
		}
	}
	return trace.NoCause
}

// execHeal unblocks the network links between the member groups a.A and a.B.
func (w *World) execHeal(a action.Heal) (skipReason trace.Cause) {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause == trace.NoCause {
		w.network.Heal(s)
		w.traceAction(action.Heal{A: w.targetsOf(s.A), B: w.targetsOf(s.B), OneWay: a.OneWay})
	}
	return cause
}

// execBridge partitions the members other than h into two halves, both of which still reach h.
func (w *World) execBridge(h *host) (skipReason trace.Cause) {
	others := w.targetsOf(network.Everyone &^ (1 << h.id))
	w.traceAction(action.Bridge{Member: action.Target(h.id)})
	return w.execPartition(action.Partition{A: others[:len(others)/2], B: others[len(others)/2:]})
}

// execRing partitions the network into a ring, in which each member reaches only its two neighbors by ID.
func (w *World) execRing(a action.Ring) (skipReason trace.Cause) {
	all := w.targetsOf(network.Everyone)
	w.traceAction(a)

	for i, t := range all {
		for j := i + 2; j < len(all); j++ {
			closesRing := i == 0 && j == len(all)-1
			if !closesRing {
				w.network.Partition(network.LinkSet{A: 1 << t, B: 1 << all[j]})
			}
		}
	}
	return trace.NoCause
}

// execFlap starts a partition between the member groups a.A and a.B that toggles on and off every a.Period.
func (w *World) execFlap(a action.Flap) (skipReason trace.Cause) {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause == trace.NoCause {
		w.toggleFlap(w.network.AddFlap(s, a.Period))
	}
	return cause
}

// toggleFlap blocks or unblocks flapping partition id and schedules the next toggle, unless it has been healed.
func (w *World) toggleFlap(id uint64) {
	if f, ok := w.network.ToggleFlap(id); ok {
		a := action.Flap{A: w.targetsOf(f.A), B: w.targetsOf(f.B), OneWay: f.OneWay, Period: f.Period}
		w.emit(trace.Event{Kind: trace.LinkFlapped, N: bit(f.Blocked), Action: a})
		w.discardQueuedData()
		w.queue.add(w.now+f.Period, scheduledEvent{kind: doFlap, number: id})
	}
}

// execSetLink applies the settings a.Link, such as latency and loss, to the links between groups a.A and a.B.
func (w *World) execSetLink(a action.SetLink) (skipReason trace.Cause) {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause != trace.NoCause {
		return cause
	}

	w.network.SetLink(w.now, s, a.Link)

	// Two empty groups mean all links, so there are no members to resolve for the trace.
	if len(a.A) == 0 && len(a.B) == 0 {
		w.traceAction(a)
		return trace.NoCause
	}
	w.traceAction(action.SetLink{A: w.targetsOf(s.A), B: w.targetsOf(s.B), OneWay: a.OneWay, Link: a.Link})
	return trace.NoCause
}

// resolveLinks returns the network links between two groups of members. groupA defaults to all members. groupB
// defaults to the members outside groupA, or to all members if both groups are empty. If a target can't be resolved,
// such as Leader during an election, cause says why.
func (w *World) resolveLinks(groupA, groupB []action.Target, oneWay bool) (s network.LinkSet, cause trace.Cause) {
	s.OneWay = oneWay
	if s.A, cause = w.resolveSet(groupA); cause != trace.NoCause {
		return s, cause
	}
	if s.B, cause = w.resolveSet(groupB); cause != trace.NoCause {
		return s, cause
	}

	switch {
	case len(groupA) == 0:
		s.A = network.Everyone
		if len(groupB) == 0 {
			s.B = network.Everyone
		}
	case len(groupB) == 0:
		s.B = ^s.A
	}
	return s, trace.NoCause
}

// affectsNoLink reports whether a is a fault of the network that has no link to apply to.
func (w *World) affectsNoLink(a action.Action) bool {
	var s network.LinkSet
	switch a := a.(type) {
	case action.Partition:
		s, _ = w.resolveLinks(a.A, a.B, false)
	case action.Flap:
		s, _ = w.resolveLinks(a.A, a.B, false)
	case action.SetLink:
		s, _ = w.resolveLinks(a.A, a.B, false)
	case action.Ring:
		return len(w.MemberIDs()) <= 3 // all of them are neighbors
	default:
		return false
	}

	// Isolating all members still cuts them off from those that join later.
	for _, t := range append(w.targetsOf(s.B), action.NewMembers(w.config.Schedule)...) {
		if s.B.Has(raft.ID(t)) && s.A != 1<<t {
			return false
		}
	}
	return true
}

// resolveSet converts group to a set of member IDs. If a target selects no member, the Cause says why.
func (w *World) resolveSet(group []action.Target) (set network.MemberSet, cause trace.Cause) {
	group, cause = w.resolveTargets(group)
	for _, t := range group {
		set |= 1 << t
	}
	return set, cause
}

// targetsOf lists the existing members in set as action targets, in order of ID.
func (w *World) targetsOf(set network.MemberSet) (list []action.Target) {
	for _, id := range w.MemberIDs() {
		if set.Has(id) {
			list = append(list, action.Target(id))
		}
	}
	return list
}

// isIsolated reports whether partitions keep member id from exchanging messages directly with a majority.
func (w *World) isIsolated(id raft.ID) bool {
	// The member counts toward its own majority.
	reached, all := 1, 0
	for i := range w.hosts {
		other := &w.hosts[i]
		if other.absent {
			continue
		}
		all++
		if other.id != id && w.network.IsOpen(id, other.id) {
			reached++
		}
	}
	return reached <= all/2
}

// execMessageFault drops, duplicates, delays or immediately delivers the in-flight Raft message a.Message.
func (w *World) execMessageFault(a action.MessageFault) (skipReason trace.Cause) {
	// There can be several matches, because duplicates have the name of their original.
	list := w.queue.remove(func(x *scheduledEvent) bool { return x.kind == doDeliver && x.name == a.Message })
	if len(list) == 0 {
		return trace.CauseNotInFlight
	}

	w.traceAction(a)
	for _, x := range list {
		switch a.Fault {
		case action.Drop:
			w.traceDrop(&x.scheduledEvent, trace.CauseManualDrop)
		case action.Duplicate:
			w.queue.add(x.at, x.scheduledEvent)
			w.duplicateMessage(x.scheduledEvent, x.at+a.By)
		case action.Delay:
			w.queue.add(x.at+a.By, x.scheduledEvent)
		case action.Deliver:
			w.queue.add(w.now, x.scheduledEvent)
		}
	}
	return trace.NoCause
}
