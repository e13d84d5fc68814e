// Package trace defines the record of one run of the Raft under test, independently of that Raft's types.
package trace

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Run is the trace of one seed: its events, its injected faults and its failure, if any.
type Run struct {
	// Test is the name of the Go test.
	Test string
	Seed uint64
	// Members is the size of the cluster. Member IDs start at 0.
	Members int
	// Length is the duration of the run in virtual time.
	Length time.Duration
	// Hash is a digest of the events. It is empty if the run crashed or stalled.
	Hash   string
	Events []Event
	// Faults lists the injected faults in chronological order.
	Faults []Fault
	// Finding describes the run's failure. It is nil if the run passed.
	Finding *Finding
	// Unrepeatable is set if the same seed and faults gave another run when they were tried again.
	Unrepeatable bool `json:",omitempty"`
	// PlannedFaults is the number of faults before shrinking, or 0 if the run was not shrunk.
	PlannedFaults int `json:",omitempty"`
	// ShrinkingStopped is set if not all attempts to remove faults were made.
	ShrinkingStopped bool `json:",omitempty"`
}

// Kind is the type of an Event. The string values are hashed into Run.Hash, so they must not be reworded.
type Kind string

// The kinds of events for messages. A request and its reply have the same number in Event.RPC.
const (
	RequestSent    Kind = "request sent"
	RequestArrived Kind = "request arrived"
	RequestLost    Kind = "request lost"
	ReplySent      Kind = "reply sent"
	ReplyArrived   Kind = "reply arrived"
	ReplyLost      Kind = "reply lost"
)

// IsReply reports whether k concerns the reply of an RPC.
func (k Kind) IsReply() bool { return k == ReplySent || k == ReplyArrived || k == ReplyLost }

// The kinds of events for changes of a member's state.
const (
	Started Kind = "started"
	Crashed Kind = "crashed"
	// BecameCandidate and BecameLeader are inferred from the messages that a member sends.
	BecameCandidate Kind = "became candidate"
	BecameLeader    Kind = "became leader"
	Voted           Kind = "voted"
	// Proposed means that a leader has accepted a command. Index and Term are what it has returned.
	Proposed Kind = "proposed"
	Applied  Kind = "applied"
	// For SnapshotTaken and SnapshotApplied, Event.Index is the index of the snapshot's last entry.
	SnapshotTaken   Kind = "snapshot taken"
	SnapshotApplied Kind = "snapshot applied"
)

// The kinds of events that occur only in tests of a key-value service.
const (
	// ClientCall means that a client has begun an operation.
	ClientCall Kind = "client call"
	// ClientRequest means that a client's request has arrived at a member, or that the reply was sent or lost.
	ClientRequest Kind = "client request"
	// ClientResponse means that a client's operation has returned.
	ClientResponse Kind = "client response"
)

// The kinds of events for faults and for the end of a run.
const (
	// FaultBegan and FaultEnded mark the start and end of an injected fault. Event.RPC holds the fault's number.
	FaultBegan Kind = "fault began"
	FaultEnded Kind = "fault ended"
	// Paused means that a goroutine is delayed at a lock, a save or an apply. Event.RPC holds the fault's number.
	Paused Kind = "paused"
	// AllFaultsEnded starts the recovery phase, in which the cluster must make progress.
	AllFaultsEnded Kind = "all faults ended"
	// Violation is the last event of a failed run.
	Violation Kind = "violation"
)

// Event is one step of a run. Its Kind determines which fields are set.
type Event struct {
	At   time.Duration
	Kind Kind
	// Member is the ID of the member at which the event happened, or -1 if there is none. For a request or reply, it is
	// the sender.
	Member int
	// Peer is the receiver of a message, or the candidate that gets a vote; otherwise -1.
	Peer int
	// RPC is the sequence number that a request and its reply share. In FaultBegan and FaultEnded, it is the fault's
	// number.
	RPC int
	// Class is the RPC type of a request or reply, such as RequestVote.
	Class Class
	// Term is the term in the message, or else the member's last known term.
	Term int
	// Index and Command identify an entry. In a request, Index is prevLogIndex, lastLogIndex or lastIncludedIndex.
	Index   int
	Command string
	// Entries are those of a readable AppendEntries. Only RequestSent events have them.
	Entries []Entry
	// Commit is the leaderCommit field of an AppendEntries request.
	Commit int
	// OK is the voteGranted field of a RequestVote reply, or the success field of an AppendEntries reply.
	OK bool
	// Problem says what could not be read of a message. If it is set, OK says nothing.
	Problem string `json:",omitempty"`
	// Text describes the event, with Member as the implied subject: "leads term 5". It is empty for the kinds that no
	// report quotes.
	Text string
	// Fields is the message formatted with %+v: "Term:5 CandidateId:0 LastLogIndex:7 LastLogTerm:4".
	Fields string
}

// Entry is an entry of a log.
type Entry struct {
	Term int
	// Command is the entry's command formatted as text. Commands are only compared, so their type is not needed.
	Command string
}

// Class is the type of an RPC, such as RequestVote or AppendEntries.
type Class string

// The RPCs of the paper. Heartbeat is an AppendEntries without entries.
const (
	RequestVote     Class = "RequestVote"
	AppendEntries   Class = "AppendEntries"
	Heartbeat       Class = "heartbeat"
	InstallSnapshot Class = "InstallSnapshot"
	OtherRPC        Class = "other"
)

// Fault is an injected fault. To is 0 for a setting that applies to the whole run.
type Fault struct {
	Number   int
	From, To time.Duration
	// Text describes the fault: "member 1 is isolated".
	Text string
	// Crashed lists the members that the fault keeps down.
	Crashed []int `json:",omitempty"`
}

// ClipFaults replaces the planned end of each fault by the time until which its text was true. A fault ends early with
// the run, with all other faults, or when the end of another crash restarts one of its members.
func (r *Run) ClipFaults() {
	for i := range r.Faults {
		f := &r.Faults[i]
		f.To = min(f.To, cmp.Or(r.Length, f.To)) // the length is 0 if a panic has left no events
		for _, e := range r.Events {
			restarts := e.Kind == Started && slices.Contains(f.Crashed, e.Member)
			if e.At > f.From && (restarts || e.Kind == AllFaultsEnded) {
				f.To = min(f.To, e.At)
			}
		}
	}
}

// Finding describes a failure and its evidence. Its JSON keys are part of the output of -castaway.json.
type Finding struct {
	// Property names the violated property, such as ElectionSafety.
	Property string
	// DeviationOnly is set if no property was violated, but the messages suggest that the implementation broke a rule
	// in Figure 2 of the Raft paper. That is a warning, not a failure.
	DeviationOnly bool `json:"Differs"`
	// Summary says what happened: "Members 0 and 2 both led term 5."
	Summary string `json:"Sentence"`
	// Mistake says what Steps prove: "a member votes twice in one term". It is empty if they prove no mistake.
	Mistake string
	// Steps are the few events that led to the failure.
	Steps []Step
	// Subject says whose history the report shows.
	Subject Subject `json:",omitzero"`
	// Notes are observations that may help to find the cause, but don't establish it.
	Notes []string `json:",omitempty"`
	// Rule states the rule of Raft that the implementation broke.
	Rule string
	// RuleSource says where the Raft paper states the violated rule, such as "RequestVote, receiver, 2".
	RuleSource string `json:"Where"`
	// Consequence explains how the mistake loses data or stops the cluster.
	Consequence string `json:"Why"`
	// RelatedBug names the injectable bug in raftsim/bugs that has the same cause. It is empty if there is
	// none.
	RelatedBug string `json:"Story"`
	// Locations lists lines of the code under test, the most relevant first: "raft.go:214 in
	// (*Raft).sendRequestVote".
	Locations []string `json:"Code"`
}

// Subject is what a finding concerns. It is empty for a panic or a lack of progress.
type Subject struct {
	// Indices are log indices, as in messages. Terms are those whose elections matter.
	Indices, Terms []int
	// Value is what a client has written. It stands for the entries whose commands contain it.
	Value string
}

// Mistake is a common bug, with the sentences that explain it. See the fields of Finding.
type Mistake struct{ Name, Rule, Source, Consequence, RelatedBug string }

// Explain makes m the mistake of f, and adds steps to f. A nil m changes nothing.
func (m *Mistake) Explain(f *Finding, steps ...Step) {
	if m != nil {
		f.Mistake, f.Rule, f.RuleSource = m.Name, m.Rule, m.Source
		f.Consequence, f.RelatedBug = m.Consequence, m.RelatedBug
		f.Steps = append(f.Steps, steps...)
	}
}

// AddCause records cause as the explanation of failure f: it copies cause's diagnosis to f, and merges their lists of
// events (Steps).
func (f *Finding) AddCause(cause *Finding) {
	f.Steps = slices.Concat(cause.Steps, f.Steps)
	SortSteps(f.Steps)
	f.Steps = slices.CompactFunc(f.Steps, func(a, b Step) bool { // one step may say all that its neighbor says
		return a.At == b.At && a.Member == b.Member &&
			(strings.HasPrefix(a.Text, b.Text) || strings.HasPrefix(b.Text, a.Text))
	})
	f.Mistake, f.Rule, f.RuleSource = cause.Mistake, cause.Rule, cause.RuleSource
	f.Consequence, f.RelatedBug = cause.Consequence, cause.RelatedBug
}

// Step is one line of a failure's explanation: what a member did at a virtual time.
type Step struct {
	At time.Duration
	// Member is the ID of the member whose action Text describes, or -1 if Text stands alone.
	Member int
	// Kind is the kind of the event that the step describes. For the arrival of a message, Member is the receiver.
	Kind Kind
	Text string
}

// SortSteps sorts steps by time. Simultaneous ones keep their order.
func SortSteps(steps []Step) {
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
}

// Result is the outcome of one call of rafttest.Run, as -castaway.json writes it.
type Result struct {
	Test string
	// Runs is the number of seeds that were run.
	Runs int
	// Coverage says what these runs have exercised and checked.
	Coverage Coverage
	// Failure is the failed run that the test reported, without its events. It is nil if no run failed.
	Failure *Run `json:"Found"`
	// Warnings holds a run, without its events, for each kind of deviation from Figure 2. It is empty if a run failed.
	Warnings []Run `json:",omitempty"`
	// Untestable says why the Raft could not be tested, although it may be correct. Failure is nil then.
	Untestable string
	// SetupError is set if the Raft can't be started at all.
	SetupError string `json:"Problem"`
}
