package action

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// MessageName identifies a Raft message by link, type, term and ordinal, such as the third RequestVote from S1 to S2
// in term 2. Unlike a global sequence number, the name survives unrelated edits to the scenario.
type MessageName struct {
	From, To raft.ID
	Kind     raft.MessageKind
	// Term is the highest Raft term among the messages of this Kind that From has sent to To, this one included.
	// A message with a stale term is thus counted under the newer term, which keeps names unique.
	Term raft.Term
	// Ordinal is the message's position, from 1, among those with the same From, To, Kind and Term.
	Ordinal uint64
}

func (n MessageName) String() string {
	return fmt.Sprintf("%s>%s %v %d.%d", raft.Name(n.From), raft.Name(n.To), n.Kind, n.Term, n.Ordinal)
}

// DeliveryFault is a way to interfere with a message in flight.
type DeliveryFault uint8

// The ways in which an injected fault can affect a message in flight.
const (
	// Drop discards the message, so that it never arrives.
	Drop DeliveryFault = iota
	// Duplicate delivers a second copy of the message, MessageFault.By after the original.
	Duplicate
	// Delay postpones the message's arrival by the duration in the action's By field.
	Delay
	// Deliver makes the message arrive immediately, skipping its remaining latency.
	Deliver
)

func (e DeliveryFault) String() string {
	return [...]string{"drop", "duplicate", "delay", "deliver"}[e]
}

// MessageFault drops, duplicates, delays or delivers one message in flight, and any duplicates of it.
type MessageFault struct {
	Fault   DeliveryFault
	Message MessageName
	// By is the extra latency of the message if Fault is Delay, or of its copy if Fault is Duplicate.
	By unit.Time
}

func (a MessageFault) String() string {
	text := fmt.Sprintf("%v %v", a.Fault, a.Message)
	if a.Fault == Duplicate || a.Fault == Delay {
		text += " by " + a.By.String()
	}
	return text
}

func (a MessageFault) validate(s Scope) error {
	if a.Fault > Deliver {
		return fmt.Errorf("delivery fault %d does not exist", a.Fault)
	}

	name := a.Fault.String()
	badMember := cmp.Or(Target(a.Message.From).Validate(s), Target(a.Message.To).Validate(s))
	return cmp.Or(validate.Duration(name, a.By), validate.Field(name, badMember))
}

func (a MessageFault) retarget(r renamer) Action {
	a.Message.From = raft.ID(r.one(Target(a.Message.From)))
	a.Message.To = raft.ID(r.one(Target(a.Message.To)))
	return a
}
