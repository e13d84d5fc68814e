package trace

import (
	"cmp"
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
)

// Event is something that the test has done or observed. Its Kind determines which fields are set.
type Event struct {
	// Number is the position in the run, from 1. It is 0 for what was read from the output of a dead process.
	Number int
	At     time.Duration
	Kind   Kind
	// Member is where the event happened, or -1. Peer is the other end of a message, or the client of an
	// operation. The IDs of clients follow those of the members.
	Member, Peer int
	// MemberName and PeerName are set for those that are not called "member 2", such as "client a".
	MemberName, PeerName string `json:",omitempty"`
	// Request is also set for a reply.
	Request, Reply *Message `json:",omitempty"`
	// Since is when the request of a ReplySent arrived, or when an operation was called. Until is the end of a pause.
	Since, Until time.Duration `json:",omitempty"`
	// IsUnsaved is set for a ReplySent if the member's saved state was the same then.
	IsUnsaved bool `json:",omitempty"`
	// Entry has the values of a call such as Apply. For a message in a finding, it is the entry that matters.
	Entry *Entry `json:",omitempty"`
	// SnapshotIndex is the index at which the snapshot of a SnapshotApplied was taken, according to its bytes.
	SnapshotIndex int `json:",omitempty"`
	// Value is the formatted content of other events, such as the message of a panic.
	Value   string   `json:",omitempty"`
	Changes []Change `json:",omitempty"`
	// Goroutine is an ID as in a stack trace.
	Goroutine int `json:",omitempty"`
	// Code has the lines of the code under test, the innermost first, if they are known.
	Code []string `json:",omitempty"`
}

// Kind is the type of an Event.
type Kind int

// The kinds of events. [Event.String] says what each means.
const (
	RequestSent Kind = iota + 1
	RequestArrived
	RequestLost
	ReplySent
	ReplyArrived
	ReplyLost

	Started
	Crashed
	Paused
	Proposed
	ClaimedLeadership
	Applied
	SnapshotTaken
	SnapshotApplied
	Changed

	AwaitsMutex
	HoldsMutex
	Blocked
	GoroutineEnded
	Unanswered

	ClientCalled
	ClientReturned
	AllFaultsEnded
	TimedOut
	Panicked
	Exited
	Raced

	CallReturned
	CallFailed
)

// Message is a request or a reply.
type Message struct {
	message.Message
	Method string
	Sent   time.Duration
	// Value is the message in its own type. Format turns it into Fields.
	Value  any `json:"-"`
	Fields string
}

// Format sets the Fields of m, which may be nil. That is expensive, so only runs with a finding do it.
func (m *Message) Format() {
	if m != nil && m.Value != nil {
		m.Fields = message.FormatFields(m.Value)
		m.Value = nil
	}
}

// Entry is a log entry with its index.
type Entry struct {
	Index, Term int
	Command     string
}

// Change is the difference between two readings of a variable. A value is empty if it was not read.
type Change struct {
	Name, Old, New string
	// Commands are those that a log has gained or lost.
	Commands []string `json:",omitempty"`
}

func (c Change) String() string {
	if c.Old == "" {
		return c.Name + "=" + c.New
	}
	return c.Name + "=" + c.Old + "→" + cmp.Or(c.New, "unread")
}

// WithEntry returns a copy of e that points out the i-th entry of its request.
func (e *Event) WithEntry(i int) *Event {
	copied := *e
	entry := e.Request.Entries[i]
	copied.Entry = &Entry{e.Request.Index + 1 + i, entry.Term, entry.Command}
	return &copied
}

// String describes the event. Everything that a report says about a member comes from here.
func (e *Event) String() string {
	switch {
	case e.Kind <= ReplyLost, e.Kind >= CallReturned:
		return e.formatMessage()
	case e.Kind <= Changed:
		return fmt.Sprintf("%s %s", e.formatMember(), e.formatAction())
	case e.Kind <= GoroutineEnded:
		return fmt.Sprintf("goroutine %d of %s %s", e.Goroutine, e.formatMember(), phrases[e.Kind]+e.Value)
	case e.Kind == Unanswered:
		return fmt.Sprintf("member %d has not replied to one %s, received at "+
			"%s", e.Member, e.Value, FormatTime(e.Since))
	case e.Kind == ClientReturned:
		return fmt.Sprintf("client %s, called at %s", e.Value, FormatTime(e.Since))
	case e.Kind == Panicked && e.Member >= 0:
		return e.formatMember() + " panics: " + e.Value
	default:
		return phrases[e.Kind] + e.Value
	}
}

func (e *Event) formatMember() string { return cmp.Or(e.MemberName, fmt.Sprint("member ", e.Member)) }

var phrases = map[Kind]string{
	AwaitsMutex:    "waits for a mutex",
	HoldsMutex:     "holds that mutex, which it locked here:",
	Blocked:        "waits or sleeps here:",
	GoroutineEnded: "exited",
	ClientCalled:   "a call begins: client ",
	AllFaultsEnded: "partitions and random message loss end",
	TimedOut:       "the test stops waiting for ",
	Panicked:       "the program panics: ",
	Exited:         "the process ends. Its last output is: ",
	Raced:          "the race detector reports a ",
}

func (e *Event) formatAction() string {
	x := e.Entry
	switch e.Kind {
	case Started:
		if x != nil {
			return fmt.Sprintf("starts; its state machine loads the saved snapshot of index %d", x.Index)
		}
		return "starts"
	case Crashed:
		return "crashes"
	case Paused:
		return "has a goroutine paused until " + FormatTime(e.Until)
	case Proposed:
		return fmt.Sprintf("accepts the command %q, returning index %d and term %d", x.Command, x.Index, x.Term)
	case ClaimedLeadership:
		return fmt.Sprintf("reports that it is the leader of term %d", x.Term)
	case Applied:
		return fmt.Sprintf("applies %q with index %d", markup.Clip(x.Command, 80), x.Index)
	case SnapshotTaken:
		return fmt.Sprintf("gets a snapshot of index %d from its state machine while applying that entry", x.Index)
	case SnapshotApplied:
		return fmt.Sprintf("applies %s with index %d", e.Value, x.Index)
	default:
		list := fmt.Sprint(e.Changes)
		return "has " + list[1:len(list)-1]
	}
}

func (e *Event) formatMessage() string {
	request := e.Request.Method + e.Request.Fields
	if e.At-e.Request.Sent > 10*time.Millisecond {
		request += ", sent at " + FormatTime(e.Request.Sent)
	}
	peer := cmp.Or(e.PeerName, fmt.Sprint("member ", e.Peer))
	text := fmt.Sprintf(messageFormats[e.Kind], e.formatMember(), peer, request, cmp.Or(e.Reply, &Message{}).Fields)

	if x := e.Entry; x != nil {
		text += fmt.Sprintf(", whose entry %d is %q of term %d", x.Index, markup.Clip(x.Command, 80), x.Term)
	}
	if e.IsUnsaved && e.Reply.OK && e.Request.Class != message.Heartbeat {
		text += "; its saved state is unchanged"
	}
	return text
}

// messageFormats take the member, the peer, the request and the reply.
var messageFormats = map[Kind]string{
	CallReturned:   "%s has the reply %[4]s after calling %[2]s with %[3]s",
	CallFailed:     "%s gets no reply from %s to %[3]s",
	RequestSent:    "%s sends %s %[3]s",
	RequestArrived: "%s gets %s's %[3]s",
	RequestLost:    "%s does not get one copy of %s's %[3]s",
	ReplySent:      "%s replies %[4]s to %[2]s's %s",
	ReplyArrived:   "%s gets %s's reply %[4]s to %[3]s",
	ReplyLost:      "%s does not get %s's reply %[4]s to %[3]s",
}

// FormatTime formats a virtual time.
func FormatTime(t time.Duration) string { return fmt.Sprintf("%.4f s", t.Seconds()) }
