package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// sequence is a script of faults. Its steps run in order: each waits for a matching simulator event, and then injects
// faults.
type sequence struct {
	steps []step
	// repeats is how many more times the sequence restarts after its last step.
	repeats int
	// timeout is how long a step waits for its triggering event before the sequence restarts. Zero means forever.
	timeout unit.Time

	// lastStepAt is the simulated time at which a step of this fault sequence last fired.
	lastStepAt unit.Time
	// next is the index of the step that is waiting for its event. A step may ignore its first few matching events,
	// and skipped counts how many it has ignored so far.
	next, skipped int
	bindings      bindings
}

// reaction returns a sequence of one step, which fires once and then up to repeats more times.
func reaction(repeats int, s step) sequence { return sequence{repeats: repeats, steps: []step{s}} }

// step is one stage of a fault sequence. It waits for a matching simulator event, such as a granted vote, and then
// schedules its faults.
type step struct {
	when   trigger
	member memberFilter
	// sameTerm requires this step's event to be in the same Raft term as the event that fired the previous step.
	sameTerm bool
	// skip is the number of matching events to ignore before the step fires.
	skip int
	// wait is how long after the previous step this one ignores all events.
	wait unit.Time
	// maxDelay bounds the random delay between the triggering event and the injected faults.
	maxDelay unit.Time
	do       injection
	// whileWaiting, if not nil, injects additional faults while this step waits for its event. It has its own
	// trigger, and may fire many times.
	whileWaiting *step
}

// bindings records the members and messages of the events that a fault sequence has matched, so that later steps can
// target them. It remembers the members of the first event and of the latest two events.
type bindings struct {
	member, peer, previous, first, firstPeer raft.ID
	// client names the client involved in the most recently matched event, or is "" if there was none.
	client string
	// term is the Raft term of the most recently matched event.
	term raft.Term
	// message is the simulator's ID for the Raft message that was sent or received in the most recently matched
	// event.
	message uint64
	// held lists the Raft messages that this fault sequence has delayed, so that a later step can deliver them.
	held []action.MessageName
}

// bindFirst saves the member and peer of the latest matched event as first and firstPeer, so that later steps of a
// fault sequence can target them. It schedules no fault.
func bindFirst(in injector) { in.first, in.firstPeer = in.member, in.peer }

// bind records the member and peer of the event that has just fired a step of a fault sequence. If isFirstStep is set,
// they are also kept for the rest of the sequence.
func (b *bindings) bind(member, peer raft.ID, isFirstStep bool) {
	if isFirstStep {
		b.first, b.firstPeer = member, peer
	}

	// Before the first event there is no previous member, so use this one.
	if b.member == 0 {
		b.member = member
	}
	b.previous = b.member
	b.member = member
	b.peer = peer
}

// memberFilter restricts a step of a fault sequence to events at certain members, relative to the events of earlier
// steps.
type memberFilter uint8

const (
	anyMember     memberFilter = iota
	firstMember                // the member whose event fired the sequence's first step
	sameMember                 // the member whose event fired the previous step
	otherMember                // any member except the member whose event fired the previous step
	peerMember                 // the other endpoint of the message that fired the previous step
	heldRecipient              // the recipient of a message that holdMessage has delayed
	firstPair                  // the same two endpoints as in the message that fired the first step
)

// matches reports whether an event at member, involving peer, passes the filter, given the earlier events in b.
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

// memberSelector chooses the member that a fault targets: by role, at random, or from the events that the fault
// sequence has matched.
type memberSelector uint8

const (
	self          memberSelector = iota // the member whose event fired the current step
	peer                                // the other endpoint of the message that fired the current step
	previous                            // the member whose event fired the previous step
	first                               // the member whose event fired the sequence's first step
	firstPeer                           // the other endpoint of the message that fired the first step
	leader                              // the current leader
	other                               // a random member, preferably not involved in this or earlier steps
	initialMember                       // a random initial member, other than self, peer and first
	newest                              // the most recently added member
	anyOther                            // a random member, except the member that fired the current step
	notFirst                            // a random member, except first
)

// resolve returns the ID of the member that x selects, or 0 if there is none.
func (in injector) resolve(x memberSelector) raft.ID {
	switch x {
	case self:
		return in.member
	case peer:
		return in.peer
	case previous:
		return in.previous
	case first:
		return in.first
	case firstPeer:
		return in.firstPeer
	case leader:
		return in.w.Leader()
	case other:
		if list := in.membersExcept(in.member, in.peer, in.first, in.previous); len(list) > 0 {
			return in.pickMember(list)
		}
		return in.pickMember(in.membersExcept(in.member, in.previous))
	case initialMember:
		others := in.membersExcept(in.member, in.peer, in.first)
		return in.pickMember(slices.DeleteFunc(others, func(id raft.ID) bool { return id > in.initialMembers }))
	case notFirst:
		return in.pickMember(in.membersExcept(in.first))
	case newest:
		return in.newest
	default:
		return in.pickMember(in.membersExcept(in.member))
	}
}

// trigger is the condition for which a step of a fault sequence waits: an event of that kind for which match is true.
type trigger struct {
	kind  trace.Kind
	match func(a *adversary, e *trace.Event) bool
}

// parties returns the member at which e occurred and, for a message, the other endpoint.
func (a *adversary) parties(e *trace.Event) (member, peer raft.ID) {
	switch e.Kind {
	case trace.MessageDelivered:
		// In the event of a delivery, Member is the sender and Peer the recipient.
		return e.Peer, e.Member
	case trace.MembersChanged:
		return a.w.Leader(), 0
	default:
		return e.Member, e.Peer
	}
}

// becomes returns a trigger that fires when a member takes on a Raft role.
func becomes(role raft.Role) trigger {
	return trigger{trace.RoleChanged, func(_ *adversary, e *trace.Event) bool { return e.Role == role }}
}

// anyEvent returns a trigger that fires on every event of the given kind.
func anyEvent(kind trace.Kind) trigger {
	return trigger{kind, func(*adversary, *trace.Event) bool { return true }}
}

// sends returns a trigger that fires when a message of type M is sent. If filter is not nil, the message must
// satisfy it.
func sends[M raft.Message](filter func(M) bool) trigger {
	return trigger{trace.MessageSent, func(_ *adversary, e *trace.Event) bool {
		m, ok := e.Message.(M)
		return ok && e.Cause == trace.NoCause && (filter == nil || filter(m))
	}}
}

// onDelivery turns a trigger of sends into one that fires when such a message is delivered. By then, the recipient has
// already sent any reply that needs no disk sync.
func onDelivery(sent trigger) trigger { return trigger{trace.MessageDelivered, sent.match} }
