package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// network contains the links between the members.
type network struct {
	members int
	links   []link
	// messages counts the sent messages, for their IDs.
	messages uint64
	flaps    []flap
}

// link carries messages from one member to another.
type link struct {
	// cut reports whether all messages are dropped.
	cut bool
	// set reports whether quality replaces the default of the network.
	set     bool
	quality action.Link
	// latest is the arrival time of the last message that must not be overtaken. free is the
	// time at which the link has transmitted all previous messages.
	latest, free unit.Time
	// ordinals counts the messages of each kind since the highest term so far.
	ordinals [raft.NumMessageKinds]ordinal
}

type ordinal struct {
	term raft.Term
	n    uint64
}

func newNetwork(members int) network {
	return network{members: members, links: make([]link, members*members)}
}

func (n *network) clone() network {
	return network{n.members, slices.Clone(n.links), n.messages, slices.Clone(n.flaps)}
}

// grow adds one more member.
func (n *network) grow() {
	old := n.links
	n.members++
	n.links = make([]link, n.members*n.members)
	for i := range old {
		n.links[i/(n.members-1)*n.members+i%(n.members-1)] = old[i]
	}
}

func (n *network) link(from, to raft.ID) *link {
	return &n.links[(int(from)-1)*n.members+int(to)-1]
}

// sides are two sets of members, as bit masks by ID.
type sides struct{ a, b uint64 }

// between calls do for the links from a to b and, unless oneWay is set, for those from b to a.
func (n *network) between(s sides, oneWay bool, do func(l *link)) {
	for from := range n.members {
		for to := range n.members {
			x, y := uint64(1)<<(from+1), uint64(1)<<(to+1)
			if from != to && (s.a&x != 0 && s.b&y != 0 || !oneWay && s.b&x != 0 && s.a&y != 0) {
				do(&n.links[from*n.members+to])
			}
		}
	}
}

// setCut sets or removes cuts.
func (n *network) setCut(s sides, oneWay, cut bool) {
	n.between(s, oneWay, func(l *link) { l.cut = cut })
}

// setQuality replaces the quality of links, or restores the default if q is nil.
func (n *network) setQuality(s sides, oneWay bool, q *action.Link) {
	n.between(s, oneWay, func(l *link) {
		l.set = q != nil
		if l.set {
			l.quality = *q
		}
	})
}

// key returns the key for the choices about the next message. A message of an earlier term
// counts as one of the highest term so far, so that each key is unique.
func (l *link) key(from, to raft.ID, m raft.Message) random.Key {
	kind, term := raft.KindOf(m), m.MessageTerm()
	o := &l.ordinals[kind]
	if o.term < term {
		*o = ordinal{term: term}
	}
	o.n++
	return random.Key{Kind: kind, From: uint16(from), To: uint16(to), Term: uint64(o.term), Ordinal: o.n}
}

// qualityOf returns the current quality of a link.
func (w *World) qualityOf(l *link) *action.Link {
	if l.set {
		return &l.quality
	}
	return &w.config.Network
}

// send sends a message.
func (w *World) send(from, to raft.ID, m raft.Message) {
	if int(to) > len(w.hosts) {
		return // the member does not exist
	}
	l := w.network.link(from, to)
	key := l.key(from, to, m)
	w.network.messages++
	id := w.network.messages
	e := trace.Event{Kind: trace.MessageSent, Member: from, Peer: to, Term: m.MessageTerm(), Message: m, N: id, Sent: w.now}
	w.emit(e)
	e.Kind = trace.MessageDropped
	if l.cut {
		e.Cause = trace.CausePartition
		w.emit(e)
		return
	}
	q := w.qualityOf(l)
	key.Purpose = random.Drop
	if w.rng.Happens(key, q.Drop) {
		e.Cause = trace.CauseLoss
		w.emit(e)
		return
	}
	x := scheduledEvent{kind: doDeliver, from: from, member: to, number: id, sent: w.now, message: m}
	x.name = action.MessageName{From: from, To: to, Kind: key.Kind, Term: raft.Term(key.Term), Ordinal: key.Ordinal}
	key.Purpose = random.Latency
	w.queue.add(w.arrival(l, q, key, messageBytes(m)), x)
	key.Purpose = random.Duplicate
	if w.rng.Happens(key, q.Duplicate) {
		key.Purpose = random.DuplicateLatency
		w.double(x, w.now+w.rng.Sample(key, q.Latency.Range, q.Latency.Shape))
	}
}

// arrival returns the arrival time of a message that is sent now.
func (w *World) arrival(l *link, q *action.Link, key random.Key, bytes int64) unit.Time {
	at := w.now
	if q.Bandwidth > 0 {
		l.free = max(l.free, w.now) + unit.Time(bytes*int64(unit.Second)/q.Bandwidth)
		at = l.free
	}
	at += w.rng.Sample(key, q.Latency.Range, q.Latency.Shape)
	key.Purpose = random.Reorder
	if q.Reorder < unit.Always && !w.rng.Happens(key, q.Reorder) {
		l.latest = max(l.latest, at)
		return l.latest
	}
	return at
}

// double sends a duplicate of a message in flight.
func (w *World) double(x scheduledEvent, at unit.Time) {
	w.network.messages++
	x.number = w.network.messages
	w.emit(trace.Event{
		Kind: trace.MessageSent, Member: x.from, Peer: x.member, Term: x.message.MessageTerm(), Message: x.message,
		N: x.number, Cause: trace.CauseDuplicate, Sent: w.now,
	})
	w.queue.add(at, x)
}

// messageBytes estimates the size of a message on the wire.
func messageBytes(m raft.Message) int64 {
	const header = 64
	switch m := m.(type) {
	case *raft.AppendEntries:
		n := int64(header)
		for i := range m.Entries {
			n += 32 + int64(len(m.Entries[i].Data))
		}
		return n
	case *raft.InstallSnapshot:
		return header + int64(len(m.Data))
	case *raft.ForwardProposal:
		return header + int64(len(m.Data))
	}
	return header
}

// deliver delivers a message to its receiver.
func (w *World) deliver(x scheduledEvent) {
	to := w.host(x.member)
	if to.defers(x) {
		return
	}
	e := trace.Event{
		Kind: trace.MessageDelivered, Member: x.from, Peer: x.member,
		Term: x.message.MessageTerm(), Message: x.message, N: x.number, Sent: x.sent,
	}
	switch {
	case w.network.link(x.from, x.member).cut:
		e.Kind, e.Cause = trace.MessageDropped, trace.CausePartition
	case to.replica == nil:
		e.Kind, e.Cause = trace.MessageDropped, trace.CauseDown
	case w.host(x.from).cluster != to.cluster, w.cluster > 0 && to.cluster == w.cluster && x.sent <= w.founded:
		e.Kind, e.Cause = trace.MessageDropped, trace.CauseOtherCluster
	}
	w.emit(e)
	if e.Kind == trace.MessageDelivered {
		w.drive(to, replica.Receive{From: x.from, Message: x.message})
	}
}

// flap is a cut that is repeatedly made and healed.
type flap struct {
	sides  sides
	oneWay bool
	// period is the duration of each cut, and of the pause until the next one.
	period unit.Time
	on     bool
	// number identifies the flap.
	number uint64
}

// startFlap cuts the links now, and then heals and cuts them alternately.
func (w *World) startFlap(s sides, oneWay bool, period unit.Time) {
	w.network.messages++ // a unique number
	f := flap{sides: s, oneWay: oneWay, period: period, number: w.network.messages}
	w.network.flaps = append(w.network.flaps, f)
	w.toggle(f.number)
}

// toggle makes or heals a flapping cut, unless Heal has ended it.
func (w *World) toggle(number uint64) {
	i := slices.IndexFunc(w.network.flaps, func(f flap) bool { return f.number == number })
	if i < 0 {
		return
	}
	f := &w.network.flaps[i]
	f.on = !f.on
	w.network.setCut(f.sides, f.oneWay, f.on)
	w.emit(trace.Event{Kind: trace.LinkFlapped, N: bit(f.on), Action: action.Flap{A: w.targets(f.sides.a), B: w.targets(f.sides.b), OneWay: f.oneWay, Period: f.period}})
	w.queue.add(w.now+f.period, scheduledEvent{kind: doFlap, number: number})
}

// healFlaps ends the flapping cuts that share a link with s.
func (w *World) healFlaps(s sides) {
	w.network.flaps = slices.DeleteFunc(w.network.flaps, func(f flap) bool {
		return f.sides.a&s.a != 0 && f.sides.b&s.b != 0 || f.sides.a&s.b != 0 && f.sides.b&s.a != 0
	})
}

func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}
