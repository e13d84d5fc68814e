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
	// means forever.
	timeout unit.Time

	// lastStepAt is when the latest step ran.
	lastStepAt unit.Time
	// next is the index of the waiting step, and skipped counts the triggers that it has skipped.
	next, skipped int
	bindings      bindings
}

// step injects faults when its trigger occurs.
type step struct {
	when   trigger
	member memberFilter
	// sameTerm requires the trigger to occur in the same term as the previous step's trigger.
	sameTerm bool
	// skip is how many matching triggers are skipped first.
	skip int
	// maxDelay is the longest delay between the trigger and the faults.
	maxDelay unit.Time
	do       []injection
	// whileWaiting is an optional step that runs whenever it is triggered while this step is waiting.
	whileWaiting *step
}

// bindings records what a sequence's triggers have matched, so that later steps can refer to the same members
// and messages. member and peer come from the latest trigger, previous from the one before, and first and
// firstPeer from the first.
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

// bindFirst makes later steps treat the current trigger as the first one of the sequence.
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
	anyMember     memberFilter = iota
	firstMember                // the member of the first trigger
	sameMember                 // the member of the latest trigger
	otherMember                // any member except that of the latest trigger
	peerMember                 // the peer of the latest trigger
	heldRecipient              // the recipient of a held message
	firstPair                  // both the member and the peer of the first trigger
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

// memberSelector names a member relative to a sequence's bindings, or by its role.
type memberSelector uint8

const (
	self          memberSelector = iota // the member of the latest trigger
	peer                                // the other end of that trigger's message
	previous                            // the member of the trigger before
	first                               // the member of the first trigger
	firstPeer                           // the peer of the first trigger
	leader                              // the current leader
	other                               // a random member, preferably one that no trigger has bound
	initialMember                       // a random initial member other than self, peer and first
	newest                              // the most recently added member
	anyOther                            // a random member other than self
)

// resolve returns the selected member, 0 if there is none.
func (x memberSelector) resolve(a *adversary, b *bindings) raft.ID {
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
		if list := a.membersExcept(b.member, b.peer, b.first, b.previous); len(list) > 0 {
			return a.pickMember(list)
		}
		return a.pickMember(a.membersExcept(b.member, b.previous))
	case initialMember:
		others := a.membersExcept(b.member, b.peer, b.first)
		return a.pickMember(slices.DeleteFunc(others, func(id raft.ID) bool { return id > a.initialMembers }))
	case newest:
		return a.newest
	default:
		return a.pickMember(a.membersExcept(b.member))
	}
}

// trigger matches events of one kind. Its match function reports whether an event matches, and
// which members it is about.
type trigger struct {
	kind  trace.Kind
	match func(a *adversary, e *trace.Event) (member, peer raft.ID, ok bool)
}

// roleChange returns a trigger for the role changes that satisfy filter.
func roleChange(filter func(e *trace.Event) bool) trigger {
	return trigger{trace.RoleChanged, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		return e.Member, 0, filter(e)
	}}
}

// memberEvent returns the trigger for a kind of event at any member.
func memberEvent(kind trace.Kind) trigger {
	return trigger{kind, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		return e.Member, e.Peer, e.Member > 0
	}}
}

// sends returns a trigger that fires when a message of type M is sent. If filter is not nil, the message must
// satisfy it.
func sends[M raft.Message](filter func(M) bool) trigger {
	return trigger{trace.MessageSent, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		m, ok := e.Message.(M)
		return e.Member, e.Peer, ok && e.Cause == trace.NoCause && (filter == nil || filter(m))
	}}
}

// receives is like sends, but fires on delivery. By then the recipient has already sent the replies that need
// not wait for its disk.
func receives[M raft.Message](filter func(M) bool) trigger {
	return trigger{trace.MessageDelivered, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		m, ok := e.Message.(M)
		return e.Peer, e.Member, ok && (filter == nil || filter(m))
	}}
}
