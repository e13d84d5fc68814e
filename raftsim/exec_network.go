package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

func (w *World) execCut(a action.Partition) trace.Cause { return w.setCut(a.A, a.B, a.OneWay, true) }

func (w *World) execSplit(a action.MultiPartition) trace.Cause {
	for i, part := range a.Parts[:len(a.Parts)-1] {
		if cause := w.setCut(part, slices.Concat(a.Parts[i+1:]...), false, true); cause != trace.NoCause {
			return cause
		}
	}
	return trace.NoCause
}

func (w *World) execHeal(a action.Heal) trace.Cause { return w.setCut(a.A, a.B, a.OneWay, false) }

// setCut sets or removes cuts between all of a and all of b.
func (w *World) setCut(a, b []action.Target, oneWay, cut bool) trace.Cause {
	s, cause := w.sides(a, b)
	if cause != trace.NoCause {
		return cause
	}
	w.network.setCut(s, oneWay, cut)
	if cut {
		w.done(action.Partition{A: w.targets(s.a), B: w.targets(s.b), OneWay: oneWay})
		return trace.NoCause
	}
	w.healFlaps(s)
	w.done(action.Heal{A: w.targets(s.a), B: w.targets(s.b), OneWay: oneWay})
	return trace.NoCause
}

func (w *World) execBridge(a action.Bridge) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		others := slices.DeleteFunc(w.targets(everyone), func(t action.Target) bool { return t == action.Target(h.id) })
		w.done(action.Bridge{Member: action.Target(h.id)})
		return w.setCut(others[:len(others)/2], others[len(others)/2:], false, true)
	})
}

func (w *World) execRing(a action.Ring) trace.Cause {
	all := w.targets(everyone)
	w.done(a)
	for i, t := range all {
		for j := i + 2; j < len(all); j++ {
			if i > 0 || j < len(all)-1 {
				w.network.setCut(sides{1 << t, 1 << all[j]}, false, true)
			}
		}
	}
	return trace.NoCause
}

func (w *World) execFlap(a action.Flap) trace.Cause {
	s, cause := w.sides(a.A, a.B)
	if cause == trace.NoCause {
		w.startFlap(s, a.OneWay, a.Period)
	}
	return cause
}

func (w *World) execSetLink(a action.SetLink) trace.Cause {
	s, cause := w.sides(a.A, a.B)
	if cause != trace.NoCause {
		return cause
	}
	w.network.setQuality(s, a.OneWay, a.Link)
	if len(a.A) == 0 && len(a.B) == 0 {
		w.done(a)
		return trace.NoCause
	}
	w.done(action.SetLink{A: w.targets(s.a), B: w.targets(s.b), OneWay: a.OneWay, Link: a.Link})
	return trace.NoCause
}

// everyone is the set of all members.
const everyone = ^uint64(0)

// sides resolves two groups of members. An empty b means all members that are not in a. If both
// are empty, both mean all members.
func (w *World) sides(a, b []action.Target) (s sides, cause trace.Cause) {
	if s.a, cause = w.mask(a); cause != trace.NoCause {
		return s, cause
	}
	if s.b, cause = w.mask(b); cause != trace.NoCause {
		return s, cause
	}
	switch {
	case len(a) == 0:
		s.a = everyone
		if len(b) == 0 {
			s.b = everyone
		}
	case len(b) == 0:
		s.b = ^s.a
	}
	return s, trace.NoCause
}

// mask returns the set of the given members. The cause is set if one does not exist.
func (w *World) mask(group []action.Target) (uint64, trace.Cause) {
	side := uint64(0)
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
func (w *World) targets(side uint64) []action.Target {
	var list []action.Target
	for i := range w.hosts {
		if id := w.hosts[i].id; !w.hosts[i].absent && side&(1<<id) != 0 {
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
		if other.id != id && !w.network.link(id, other.id).cut && !w.network.link(other.id, id).cut {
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
