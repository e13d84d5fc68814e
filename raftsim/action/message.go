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

// Edit is a change to a message in flight.
type Edit uint8

// The edits.
const (
	// DropIt: the message never arrives.
	DropIt Edit = iota
	// DoubleIt: a duplicate arrives as well, later by By.
	DoubleIt
	// DelayIt: the message arrives later by By.
	DelayIt
	// DeliverIt: the message arrives now.
	DeliverIt
)

func (e Edit) String() string { return [...]string{"drop", "double", "delay", "deliver"}[e] }

// EditMessage changes a message in flight, together with its duplicates.
type EditMessage struct {
	Edit    Edit
	Message MessageName
	// By is the delay of DoubleIt and DelayIt.
	By unit.Time
}

func (a EditMessage) String() string {
	text := fmt.Sprintf("%v %v", a.Edit, a.Message)
	if a.Edit == DoubleIt || a.Edit == DelayIt {
		text += " by " + a.By.String()
	}
	return text
}

func (a EditMessage) validate(s Scope) error {
	if a.Edit > DeliverIt {
		return fmt.Errorf("edit %d does not exist", a.Edit)
	}
	if a.By < 0 || a.By > unit.MaxDuration {
		return fmt.Errorf("%v: %d ns is not between 0 and 1 h", a.Edit, a.By)
	}
	for _, id := range []raft.ID{a.Message.From, a.Message.To} {
		if err := Target(id).Validate(s); err != nil {
			return fmt.Errorf("%v: %w", a.Edit, err)
		}
	}
	return nil
}

func (a EditMessage) retarget(rename func(Target) Target) Action {
	a.Message.From = raft.ID(Target(a.Message.From).rename(rename))
	a.Message.To = raft.ID(Target(a.Message.To).rename(rename))
	return a
}
