// Package trace describes what happened in one run of somebody's Raft, without knowing its types.
package trace

import (
	"cmp"
	"slices"
	"time"
)

// Run is a recorded run.
type Run struct {
	// Test is the name of the Go test.
	Test string
	Seed uint64
	// Members are numbered from 0.
	Members int
	// Length is the virtual time at the end.
	Length time.Duration
	// Hash is the same for equal runs.
	Hash   string
	Events []Event
	// Faults are those that happened, in order of time.
	Faults []Fault
	// Finding is what is wrong, or nil.
	Finding *Finding
}

// Kind is the kind of an event. Its values are identifiers that are part of a run's hash.
type Kind string

// Events of messages. An RPC is a request and its reply: two messages with the same number.
const (
	RequestSent    Kind = "request sent"
	RequestArrived Kind = "request arrived"
	RequestLost    Kind = "request lost"
	ReplySent      Kind = "reply sent"
	ReplyArrived   Kind = "reply arrived"
	ReplyLost      Kind = "reply lost"
)

// Events of members.
const (
	Started Kind = "started"
	Crashed Kind = "crashed"
	// BecameCandidate, BecameLeader and BecameFollower are concluded from the messages that a member sends.
	BecameCandidate Kind = "became candidate"
	BecameLeader    Kind = "became leader"
	BecameFollower  Kind = "became follower"
	Voted           Kind = "voted"
	// Proposed: a member took a command as leader.
	Proposed Kind = "proposed"
	Applied  Kind = "applied"
	// SnapshotTaken and SnapshotApplied have the index of the last entry in the snapshot.
	SnapshotTaken   Kind = "snapshot taken"
	SnapshotApplied Kind = "snapshot applied"
)

// Events of a key-value service, at one of its members.
const (
	// Asked and Answered: a client asks a member, and has its answer.
	Asked    Kind = "client request"
	Answered Kind = "client response"
)

// Other events.
const (
	// FaultBegan and FaultEnded belong to the fault with the number in Event.RPC.
	FaultBegan Kind = "fault began"
	FaultEnded Kind = "fault ended"
	// Calm: all faults have ended; from now on, the cluster must make progress.
	Calm Kind = "all faults ended"
	// Broke is the last event of a run with a finding.
	Broke Kind = "violation"
)

// Event is something that happened.
type Event struct {
	At   time.Duration
	Kind Kind
	// Member is where it happened, or -1. For messages, that is the sender of the request or reply until it has arrived.
	Member int
	// Peer is the other member of a message, or the candidate that gets a vote; otherwise -1.
	Peer int
	// RPC is the number of the RPC, or of the fault.
	RPC int
	// Class says what a message is for.
	Class Class
	// Term is the member's term as far as it is known, or that in the message.
	Term int
	// Index and Command are those of an entry. In a request, Index is that of the entry before Entries, of the candidate's last
	// entry, or of the last entry in a snapshot.
	Index   int
	Command string
	// Entries are sent by an AppendEntries. They are only in the event RequestSent.
	Entries []Entry
	// OK says of a reply that the vote was granted or the entries were accepted.
	OK bool
	// Text is a sentence without time and member: "asks 2 for its vote in term 5; its last entry is 7, of term 4".
	Text string
	// Fields are those of the message, as Go prints them: "Term:5 CandidateId:0 LastLogIndex:7 LastLogTerm:4".
	Fields string
}

// Entry is an entry of a log.
type Entry struct {
	Term    int
	Command string
}

// Class is what an RPC is for.
type Class string

// The RPCs of the paper. Heartbeat is an AppendEntries without entries.
const (
	RequestVote     Class = "RequestVote"
	AppendEntries   Class = "AppendEntries"
	Heartbeat       Class = "heartbeat"
	InstallSnapshot Class = "InstallSnapshot"
	OtherRPC        Class = "other"
)

// Fault is something that the test did to the cluster.
type Fault struct {
	Number   int
	From, To time.Duration
	// Text is a sentence: "leader 1 is cut off from the others".
	Text string
}

// Finding says what is wrong.
type Finding struct {
	// Property is the name of what broke: ElectionSafety, StateMachineSafety, Liveness, NoPanic, …
	Property string
	// Differs reports that nothing broke, but the run differs from Figure 2 of the paper in a way that can break something.
	Differs bool
	// Sentence says what happened: "Members 0 and 2 both led term 5."
	Sentence string
	// Mistake is the likely mistake in a few words: "the vote is not saved". It is empty if it isn't known.
	Mistake string
	// Steps lead to it: usually three.
	Steps []Step
	// Rule says what Figure 2 asks for, and Where says where it does: "RequestVote, receiver, 2".
	Rule, Where string
	// Why says how this loses data or stops the cluster.
	Why string
	// Story is the name of the bug on the site with the same cause, or "".
	Story string
	// Code lists lines of the tested program, the most important first: "raft.go:214 in (*Raft).sendRequestVote".
	Code []string
}

// Explain adds the mistake of another finding, which is the likely cause, and the steps that lead to it. A cause that is nil adds nothing.
func (f *Finding) Explain(cause *Finding) {
	if cause == nil {
		return
	}
	f.Steps = slices.Concat(cause.Steps, f.Steps)
	slices.SortStableFunc(f.Steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	f.Mistake, f.Rule, f.Where, f.Why, f.Story = cause.Mistake, cause.Rule, cause.Where, cause.Why, cause.Story
}

// Step is one step of an explanation.
type Step struct {
	At time.Duration
	// Member is where it happened, or -1.
	Member int
	Text   string
}

// Result is what a whole test has found. With -castaway.json, the test adds it to a file for other programs.
type Result struct {
	Test string
	// Runs is how many were made.
	Runs int
	// Found is the run that the test reports, without its events, or nil.
	Found *Run
	// Problem says why no run can be made.
	Problem string
}
