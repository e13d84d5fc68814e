package spacetime

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
)

// Member is a member of the cluster, with a lane of its own.
type Member struct {
	ID   int
	Name string
}

// State is the state of a member.
type State uint8

// The states that the picture shows.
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

var stateLabels = [...]string{
	"follows", "is a pre-candidate", "is a candidate", "leads", "is paused", "is down",
	"is dead: its identity is lost", "was removed",
}

// String returns the state in words: "leads".
func (s State) String() string { return stateLabels[s] }

// Forever is later than the end of every run. It marks what has not ended.
const Forever = time.Duration(1 << 62)

// Span is a period during which a member kept its state and term.
type Span struct {
	Member   int
	From, To time.Duration
	State    State
	Term     uint64
}

// Class is a group of message kinds that are drawn alike. If there are too many messages to
// draw all, the first classes are kept.
type Class uint8

// The classes of messages.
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

var classLabels = [NumClasses]string{
	"votes", "snapshots", "forwarded requests", "read rounds", "entries", "replies", "heartbeats",
}

// classStyle is the name of each class in the style sheet.
var classStyle = [NumClasses]string{"votes", "snapshots", "forwards", "reads", "entries", "replies", "beats"}

// String returns the name of a class in the legend: "heartbeats".
func (c Class) String() string { return classLabels[c] }

// ClassSet is a set of message classes.
type ClassSet [NumClasses]bool

// AllClasses selects all classes.
func AllClasses() ClassSet {
	var all ClassSet
	for c := range all {
		all[c] = true
	}
	return all
}

// Message is a message between members.
type Message struct {
	From, To    int
	Sent, Ended time.Duration
	Class       Class
	// Status says whether the message arrived, was lost, or is in flight.
	Status Status
	// Text is the message's tooltip. Messages without one are merged into a single SVG element.
	Text string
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
	// Member is the ID of a member. If no member has it, the mark is a labelled line across all lanes.
	Member int
	// Sign is a character for the member's lane, or "".
	Sign string
	// Class is an additional CSS class for the sign.
	Class string
	Text  string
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
	// Place is the operation's place in the linearization order, from 1, or 0 if it has none.
	// At is the time when it takes effect.
	Place int
	At    time.Duration
	// Conflict reports whether the operation is part of a contradiction.
	Conflict bool
}

// MaxTitle is the length to which requests and responses are shortened, in characters.
const MaxTitle = 120

// title returns the full description of an operation.
func (o *Operation) title() string {
	text := fmt.Sprintf("operation %d: %s at %s\n%s\n→ %s",
		o.Number, o.Client, o.Member, markup.Clip(o.Request, MaxTitle), markup.Clip(o.Outcome, MaxTitle))
	if o.Place > 0 {
		text += fmt.Sprintf("\nplace %d in the linearization order", o.Place)
	}
	return text
}

// label returns the text inside a bar: the place in the linearization order, and the request.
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
