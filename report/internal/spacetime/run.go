package spacetime

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
)

// Member is a cluster member in a space-time diagram, where it is drawn as a horizontal timeline (lane).
type Member struct {
	ID   int
	Name string
}

// State is a member's Raft role, or the reason why the member is not running.
type State uint8

// The member states that a diagram distinguishes.
const (
	Follower State = iota
	PreCandidate
	Candidate
	Leader
	Paused
	Down
	Dead
	Removed
)

// stateLabels describes each State as a phrase that follows a member's name.
var stateLabels = [...]string{
	"follows", "is a pre-candidate", "is a candidate", "leads", "is paused", "is down",
	"is dead: its identity is lost", "was removed",
}

// String returns the state in words: "leads".
func (s State) String() string { return stateLabels[s] }

// Forever is the end time of a period that has not ended. It is later than the end of every run.
const Forever = time.Duration(1 << 62)

// Span is a period during which a member's Raft role (State) and term did not change.
type Span struct {
	Member   int
	From, To time.Duration
	State    State
	Term     uint64
}

// Class is a group of message kinds, such as votes or heartbeats, that are drawn alike. If there are too many messages
// to draw, the classes with the lowest values are kept.
type Class uint8

// The message classes, from most to least important to draw.
const (
	Votes Class = iota
	Snapshots
	Forwards
	Reads
	Entries
	Replies
	Heartbeats
	NumClasses
)

// classLabels holds the legend text for each Class of messages.
var classLabels = [NumClasses]string{
	"votes", "snapshots", "forwarded requests", "read rounds", "entries", "replies", "heartbeats",
}

// classStyle holds the CSS class name for each Class of messages.
var classStyle = [NumClasses]string{"votes", "snapshots", "forwards", "reads", "entries", "replies", "beats"}

// String returns the name of a class in the legend: "heartbeats".
func (c Class) String() string { return classLabels[c] }

// Message is a message between members.
type Message struct {
	From, To    int
	Sent, Ended time.Duration
	Class       Class
	// Status says whether the message arrived, was lost, or is in flight.
	Status Status
}

// Status is the delivery status of a message.
type Status uint8

// The delivery statuses.
const (
	InFlight Status = iota
	Delivered
	Dropped
)

// Band is a period with a cluster-wide fault, such as a partition.
type Band struct {
	From, To time.Duration
	Text     string
}

// Mark is an event at a single moment, such as a crash.
type Mark struct {
	At time.Duration
	// Member is the ID of the member on whose lane the event is drawn. With an unknown ID, the event is a labeled
	// line across all lanes.
	Member int
	// Sign is the symbol, such as "✕", that is drawn on the member's lane, or "" for none.
	Sign string
	Text string
}

// Operation is a request of a client. Each client has a lane below those of the members.
type Operation struct {
	Number   int
	Client   string
	From, To time.Duration
	// Class is the CSS class of the outcome: succeeded, failed, refused or unknown.
	Class string
	// Request and Outcome are the formatted request and its result.
	Request, Outcome string
	Member           string
	// Place is the operation's position in the linearization order, from 1, or 0 if it was not linearized.
	Place int
	// At is the operation's linearization point: the time at which it appears to take effect.
	At time.Duration
	// Conflict is set if the operation is one of those that together violate linearizability.
	Conflict bool
}

// MaxTitle is the maximum length, in characters, of a request or response in a tooltip.
const MaxTitle = 120

// title returns the operation's tooltip: its client, member, request, result and position in the linearization.
func (o *Operation) title() string {
	text := fmt.Sprintf("operation %d: %s at %s\n%s\n→ %s",
		o.Number, o.Client, o.Member, markup.Clip(o.Request, MaxTitle), markup.Clip(o.Outcome, MaxTitle))
	if o.Place > 0 {
		text += fmt.Sprintf("\nplace %d in the linearization order", o.Place)
	}
	return text
}

// label returns the text inside the operation's bar in the diagram: its position in the linearization, and its
// request.
func (o *Operation) label() string {
	sign := ""
	if o.Conflict {
		sign = "✗ "
	}
	if o.Place > 0 {
		return fmt.Sprintf("%s%d·%s", sign, o.Place, o.Request)
	}
	return sign + o.Request
}
