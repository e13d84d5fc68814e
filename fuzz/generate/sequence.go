package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// sequence is a fault sequence: its steps run in order, each when its trigger occurs.
type sequence struct {
	steps []step
	// repeats is how often the sequence starts again after its last step.
	repeats int
	// timeout is how long a step waits for its trigger before the sequence starts again. 0
	// means for ever.
	timeout unit.Time

	// advanced is when the latest step ran.
	advanced unit.Time
	// next is the step that waits, and skipped how many of its triggers were skipped.
	next, skipped int
	bindings      bindings
}

// step injects faults when its trigger occurs.
type step struct {
	when   trigger
	member memberFilter
	// sameTerm requires the trigger to have the term of the previous step's.
	sameTerm bool
	// skip is how many matching triggers are skipped first.
	skip int
	// within is the longest delay between the trigger and the faults.
	within unit.Time
	do     []injection
	// meanwhile is a step that runs at each of its own triggers while this one waits; nil for
	// none.
	meanwhile *step
}

// bindings are the members that a sequence refers to: the member and the peer of the latest
// trigger, the member of the previous one, and both of the first.
type bindings struct {
	member, peer, previous, first, firstPeer raft.ID
	// client is the client of the latest trigger, "" if it had none, and term its term.
	client string
	term   raft.Term
	// message is the number of the latest trigger's message.
	message uint64
	// held lists the messages that the sequence holds back.
	held []action.MessageName
}

// bindFirst makes the members of this trigger the first two.
func bindFirst(_ *adversary, b *bindings, _ unit.Time) { b.first, b.firstPeer = b.member, b.peer }

// bind records the members of a new trigger.
func (b *bindings) bind(member, peer raft.ID, first bool) {
	if first {
		b.first, b.firstPeer = member, peer
	}
	if b.member == 0 {
		b.member = member
	}
	b.previous, b.member, b.peer = b.member, member, peer
}

// memberFilter selects triggers by the member that they are about.
type memberFilter uint8

const (
	anyMember memberFilter = iota
	firstMember
	sameMember
	otherMember
	peerMember
	heldRecipient
	firstPair
)

func (x memberFilter) matches(b *bindings, member, peer raft.ID) bool {
	switch x {
	case firstPair:
		return member == b.first && peer == b.firstPeer
	case firstMember:
		return member == b.first
	case sameMember:
		return member == b.member
	case otherMember:
		return member != b.member
	case peerMember:
		return member == b.peer
	case heldRecipient:
		return slices.ContainsFunc(b.held, func(m action.MessageName) bool { return m.To == member })
	default:
		return true
	}
}

// selector names a member relative to a sequence's bindings, or by its role.
type selector uint8

const (
	self selector = iota
	peer
	previous
	first
	firstPeer
	leader
	other
	founder
	newest
	anyOther
)

// resolve returns the selected member, 0 if there is none.
func (x selector) resolve(a *adversary, b *bindings) raft.ID {
	switch x {
	case self:
		return b.member
	case peer:
		return b.peer
	case previous:
		return b.previous
	case first:
		return b.first
	case firstPeer:
		return b.firstPeer
	case leader:
		return a.w.Leader()
	case other:
		if list := a.others(b.member, b.peer, b.first, b.previous); len(list) > 0 {
			return a.pick(list)
		}
		return a.pick(a.others(b.member, b.previous))
	case founder:
		return a.pick(slices.DeleteFunc(a.others(b.member, b.peer, b.first), func(id raft.ID) bool { return id > a.founders }))
	case newest:
		return a.newest
	default:
		return a.pick(a.others(b.member))
	}
}

// trigger matches events of one kind. Its match function reports whether an event matches, and
// which members it is about.
type trigger struct {
	kind  trace.Kind
	match func(a *adversary, e *trace.Event) (member, peer raft.ID, ok bool)
}

// roleChange returns the trigger for role changes for which is returns true.
func roleChange(is func(e *trace.Event) bool) trigger {
	return trigger{trace.RoleChanged, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		return e.Member, 0, is(e)
	}}
}

// memberEvent returns the trigger for a kind of event at any member.
func memberEvent(kind trace.Kind) trigger {
	return trigger{kind, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		return e.Member, e.Peer, e.Member > 0
	}}
}

// sends returns the trigger for sending a message of type M for which is returns true. A nil is
// accepts all.
func sends[M raft.Message](is func(M) bool) trigger {
	return trigger{trace.MessageSent, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		m, ok := e.Message.(M)
		return e.Member, e.Peer, ok && e.Cause == trace.NoCause && (is == nil || is(m))
	}}
}

// receives is like sends for receiving a message. At that time the member has already sent the
// answers that need not wait for its disk.
func receives[M raft.Message](is func(M) bool) trigger {
	return trigger{trace.MessageDelivered, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		m, ok := e.Message.(M)
		return e.Peer, e.Member, ok && (is == nil || is(m))
	}}
}
