package network

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// MemberSet is a set of members: bit i stands for ID i.
type MemberSet uint64

// Everyone is the set of all members.
const Everyone = ^MemberSet(0)

// Has reports whether the set contains a member.
func (s MemberSet) Has(id raft.ID) bool { return s&(1<<id) != 0 }

// LinkSet selects the links from A to B and, unless OneWay is set, those from B to A.
type LinkSet struct {
	A, B   MemberSet
	OneWay bool
}

// has reports whether s includes the directed link from→to.
func (s LinkSet) has(from, to raft.ID) bool {
	return from != to && ((s.A.Has(from) && s.B.Has(to)) || (!s.OneWay && s.B.Has(from) && s.A.Has(to)))
}

// forEachLink calls update for each directed link in s.
func (n *Network) forEachLink(s LinkSet, update func(*link)) {
	for i := range n.links {
		from, to := raft.ID(i/n.members+1), raft.ID(i%n.members+1) // the row and the column of the matrix
		if s.has(from, to) {
			update(&n.links[i])
		}
	}
}

// Partition blocks the links in s, so that they drop all messages until Heal.
func (n *Network) Partition(s LinkSet) { n.forEachLink(s, func(l *link) { l.blocked = true }) }

// Heal unblocks the links in s, and ends every flapping partition that includes one of those links in either
// direction.
func (n *Network) Heal(s LinkSet) {
	n.forEachLink(s, func(l *link) { l.blocked = false })
	n.flaps = slices.DeleteFunc(n.flaps, func(f Flap) bool {
		return (f.A&s.A != 0 && f.B&s.B != 0) || (f.A&s.B != 0 && f.B&s.A != 0)
	})
}

// IsBlocked reports whether a partition blocks the link from one member to another.
func (n *Network) IsBlocked(from, to raft.ID) bool { return n.link(from, to).blocked }

// IsOpen reports whether no partition blocks either direction between two members.
func (n *Network) IsOpen(a, b raft.ID) bool { return !n.IsBlocked(a, b) && !n.IsBlocked(b, a) }

// SetLink gives the links in s their own latency, loss and bandwidth settings, or restores the defaults if settings
// is nil.
func (n *Network) SetLink(now unit.Time, s LinkSet, settings *action.Link) {
	settings = cmp.Or(settings, &n.defaults)
	n.forEachLink(s, func(l *link) {
		if settings.Bandwidth != l.settings.Bandwidth && l.control.busyUntil > now {
			l.control = stream{} // the queued messages keep their arrival times, but don't hold up new ones
		}
		l.settings = *settings
	})
}

// Override returns the settings that SetLink gave the directed link from→to, or nil if the link has the default
// settings.
func (n *Network) Override(from, to raft.ID) *action.Link {
	if l := n.link(from, to); l.settings != n.defaults {
		return &l.settings
	}
	return nil
}

// EndFaults heals all links, and gives them the default settings but without losses or duplicates. Messages that a
// fault has delayed still arrive, but no longer hold up others.
func (n *Network) EndFaults(now unit.Time) {
	all := LinkSet{A: Everyone, B: Everyone}
	reliable := n.defaults
	reliable.Drop = 0
	reliable.Duplicate = 0
	reliable.PacketLoss = 0
	n.newLink = reliable
	n.Heal(all)
	n.SetLink(now, all, &reliable)
	n.forEachLink(all, func(l *link) {
		for _, s := range []*stream{&l.data, &l.control} {
			s.lastOrderedArrival = min(s.lastOrderedArrival, max(now, s.busyUntil)+reliable.Latency.Max)
			s.retransmitsUntil = 0
			s.heartbeatQueuedUntil = min(s.heartbeatQueuedUntil, s.busyUntil)
		}
	})
}

// Flap is a flapping network partition: its links toggle between blocked and unblocked every Period.
type Flap struct {
	LinkSet
	// Period is how long the links stay blocked, and then how long they stay unblocked.
	Period unit.Time
	// Blocked is set while the flapping partition blocks its links.
	Blocked bool
	id      uint64
}

// AddFlap registers a flapping partition of the links in s, and returns its ID. The caller must call ToggleFlap now
// and after each period.
func (n *Network) AddFlap(s LinkSet, period unit.Time) uint64 {
	id := n.NextID()
	n.flaps = append(n.flaps, Flap{LinkSet: s, Period: period, id: id})
	return id
}

// ToggleFlap switches flapping partition id between blocked and unblocked, and returns its new state. It returns
// false if Heal has ended the partition.
func (n *Network) ToggleFlap(id uint64) (Flap, bool) {
	i := slices.IndexFunc(n.flaps, func(f Flap) bool { return f.id == id })
	if i < 0 {
		return Flap{}, false
	}

	f := &n.flaps[i]
	f.Blocked = !f.Blocked
	n.forEachLink(f.LinkSet, func(l *link) { l.blocked = f.Blocked })
	return *f, true
}

// FlapPeriod returns how often the link from→to toggles between blocked and unblocked, or 0 if it is not flapping.
func (n *Network) FlapPeriod(from, to raft.ID) unit.Time {
	for _, f := range n.flaps {
		if f.has(from, to) {
			return f.Period
		}
	}
	return 0
}
