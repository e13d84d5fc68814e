package action

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// MessageName identifies a message between members by its properties and not by a global
// number. Therefore it stays the same if the run is edited elsewhere.
type MessageName struct {
	From, To raft.ID
	Kind     raft.MessageKind
	// Term of the message, or a higher one if the link has already carried a message of this
	// kind with a higher term.
	Term raft.Term
	// Ordinal counts the messages that are equal in all other fields, from 1.
	Ordinal uint64
}

func (n MessageName) String() string {
	return fmt.Sprintf("%s>%s %v %d.%d", raft.Name(n.From), raft.Name(n.To), n.Kind, n.Term, n.Ordinal)
}

// DeliveryFault is a way to interfere with a message in flight.
type DeliveryFault uint8

// The delivery faults.
const (
	// Drop: the message never arrives.
	Drop DeliveryFault = iota
	// Duplicate: a duplicate arrives as well, later by By.
	Duplicate
	// Delay: the message arrives later by By.
	Delay
	// Deliver: the message arrives now.
	Deliver
)

func (e DeliveryFault) String() string {
	return [...]string{"drop", "duplicate", "delay", "deliver"}[e]
}

// MessageFault drops, duplicates, delays or delivers one message in flight, and any duplicates of it.
type MessageFault struct {
	Fault   DeliveryFault
	Message MessageName
	// By is the delay of Duplicate and Delay.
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
	if a.By < 0 || a.By > unit.MaxDuration {
		return fmt.Errorf("%v: %d ns is not between 0 and 1 h", a.Fault, a.By)
	}
	for _, id := range []raft.ID{a.Message.From, a.Message.To} {
		if err := Target(id).Validate(s); err != nil {
			return fmt.Errorf("%v: %w", a.Fault, err)
		}
	}
	return nil
}

func (a MessageFault) retarget(rename func(Target) Target) Action {
	a.Message.From = raft.ID(Target(a.Message.From).rename(rename))
	a.Message.To = raft.ID(Target(a.Message.To).rename(rename))
	return a
}
