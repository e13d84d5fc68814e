package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

func (w *World) execCut(a action.Partition) trace.Cause {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause == trace.NoCause {
		w.network.Partition(s)
		w.done(action.Partition{A: w.targets(s.A), B: w.targets(s.B), OneWay: a.OneWay})
	}
	return cause
}

func (w *World) execSplit(a action.MultiPartition) trace.Cause {
	for i, part := range a.Parts[:len(a.Parts)-1] {
		if cause := w.execCut(action.Partition{A: part, B: slices.Concat(a.Parts[i+1:]...)}); cause != trace.NoCause {
			return cause
		}
	}
	return trace.NoCause
}

func (w *World) execHeal(a action.Heal) trace.Cause {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause == trace.NoCause {
		w.network.Heal(s)
		w.done(action.Heal{A: w.targets(s.A), B: w.targets(s.B), OneWay: a.OneWay})
	}
	return cause
}

func (w *World) execBridge(a action.Bridge) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		others := slices.DeleteFunc(w.targets(network.Everyone), func(t action.Target) bool { return t == action.Target(h.id) })
		w.done(action.Bridge{Member: action.Target(h.id)})
		return w.execCut(action.Partition{A: others[:len(others)/2], B: others[len(others)/2:]})
	})
}

func (w *World) execRing(a action.Ring) trace.Cause {
	all := w.targets(network.Everyone)
	w.done(a)
	for i, t := range all {
		for j := i + 2; j < len(all); j++ {
			if i > 0 || j < len(all)-1 {
				w.network.Partition(network.LinkSet{A: 1 << t, B: 1 << all[j]})
			}
		}
	}
	return trace.NoCause
}

func (w *World) execFlap(a action.Flap) trace.Cause {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause == trace.NoCause {
		w.toggleFlap(w.network.AddFlap(s, a.Period))
	}
	return cause
}

// toggleFlap starts the next phase of a flapping partition, unless it has been healed.
func (w *World) toggleFlap(id uint64) {
	if f, ok := w.network.ToggleFlap(id); ok {
		a := action.Flap{A: w.targets(f.A), B: w.targets(f.B), OneWay: f.OneWay, Period: f.Period}
		w.emit(trace.Event{Kind: trace.LinkFlapped, N: bit(f.Blocked), Action: a})
		w.queue.add(w.now+f.Period, scheduledEvent{kind: doFlap, number: id})
	}
}

func (w *World) execSetLink(a action.SetLink) trace.Cause {
	s, cause := w.resolveLinks(a.A, a.B, a.OneWay)
	if cause != trace.NoCause {
		return cause
	}
	w.network.SetLink(s, a.Link)
	if len(a.A) == 0 && len(a.B) == 0 {
		w.done(a)
		return trace.NoCause
	}
	w.done(action.SetLink{A: w.targets(s.A), B: w.targets(s.B), OneWay: a.OneWay, Link: a.Link})
	return trace.NoCause
}

// resolveLinks resolves two groups of members. An empty b means all members that are not in a. If both
// are empty, both mean all members.
func (w *World) resolveLinks(a, b []action.Target, oneWay bool) (s network.LinkSet, cause trace.Cause) {
	s.OneWay = oneWay
	if s.A, cause = w.mask(a); cause != trace.NoCause {
		return s, cause
	}
	if s.B, cause = w.mask(b); cause != trace.NoCause {
		return s, cause
	}
	switch {
	case len(a) == 0:
		s.A = network.Everyone
		if len(b) == 0 {
			s.B = network.Everyone
		}
	case len(b) == 0:
		s.B = ^s.A
	}
	return s, trace.NoCause
}

// mask returns the set of the given members. The cause is set if one does not exist.
func (w *World) mask(group []action.Target) (network.MemberSet, trace.Cause) {
	side := network.MemberSet(0)
	for _, t := range group {
		h := w.resolve(t)
		if h == nil {
			return 0, absence(t)
		}
		side |= 1 << h.id
	}
	return side, trace.NoCause
}

// targets returns the members of a set.
func (w *World) targets(side network.MemberSet) []action.Target {
	var list []action.Target
	for i := range w.hosts {
		if id := w.hosts[i].id; !w.hosts[i].absent && side.Has(id) {
			list = append(list, action.Target(id))
		}
	}
	return list
}

// cutOff reports whether cuts separate a member from every majority.
func (w *World) cutOff(id raft.ID) bool {
	reached, all := 1, 0
	for i := range w.hosts {
		other := &w.hosts[i]
		if other.absent {
			continue
		}
		all++
		if other.id != id && !w.network.IsBlocked(id, other.id) && !w.network.IsBlocked(other.id, id) {
			reached++
		}
	}
	return reached <= all/2
}

func (w *World) execEditMessage(a action.MessageFault) trace.Cause {
	list := w.queue.remove(func(x *scheduledEvent) bool { return x.kind == doDeliver && x.name == a.Message })
	if len(list) == 0 {
		return trace.CauseNotInFlight
	}
	w.done(a)
	for _, x := range list {
		switch a.Fault {
		case action.Drop:
			w.emit(trace.Event{
				Kind: trace.MessageDropped, Member: x.from, Peer: x.member, Term: x.message.MessageTerm(),
				Message: x.message, N: x.number, Cause: trace.CauseManualDrop, Sent: x.sent,
			})
		case action.Duplicate:
			w.queue.add(x.at, x.scheduledEvent)
			w.double(x.scheduledEvent, x.at+a.By)
		case action.Delay:
			w.queue.add(x.at+a.By, x.scheduledEvent)
		case action.Deliver:
			w.queue.add(w.now, x.scheduledEvent)
		}
	}
	return trace.NoCause
}
