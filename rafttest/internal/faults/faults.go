// Package faults generates a list of faults from a seed. Each can be removed without changing the others, so a
// failing list can be shrunk.
package faults

// Fault is a temporary failure. Times are in election timeouts of the Raft under test, counted from the election of
// the first leader.
type Fault struct {
	Number int
	// After is the earliest time of the fault, in election timeouts.
	After float64
	// When is the kind of Raft event that triggers the fault, once its earliest time has passed.
	When   Trigger
	Action Action
	Target Target
	// For is the fault's duration, in election timeouts.
	For float64
	// Strength scales the drop rate or the maximum delay of messages, unless the action gives it another meaning.
	Strength float64
}

// IsPartition reports whether f isolates members.
func (f Fault) IsPartition() bool { return f.Action <= IsolateExceptOne }

// Trigger is the Raft event at which a fault is injected, such as a granted vote or a won election.
type Trigger int

// The events that can trigger a fault. Each occurs at one member, and most involve a second member, the peer.
const (
	Immediately Trigger = iota
	// OnCampaign triggers a fault when a member first requests votes in a term.
	OnCampaign
	// OnElected triggers a fault when a member first acts as leader in a term.
	OnElected
	// OnVote triggers a fault when a member grants its vote to a candidate.
	OnVote
	// OnAppend triggers a fault when a member accepts entries from a leader.
	OnAppend
	// OnPropose triggers a fault when a leader accepts a command.
	OnPropose
	// OnApply triggers a fault when a member applies a command.
	OnApply
	// OnSnapshot triggers a fault when a member has handled a snapshot from a leader.
	OnSnapshot
	// OnOverwrite triggers a fault when a former leader has replaced its own entries by those of its successor.
	OnOverwrite
	// OnDeviation triggers a fault Fault.After election timeouts after a member first deviates from Figure 2.
	OnDeviation
)

// Action is what a fault does, such as isolating members or dropping messages.
type Action int

// The kinds of faults. Code relies on the partitions coming first, with IsolateExceptOne the last of them.
const (
	// Isolate partitions the affected members from all others, in both directions.
	Isolate Action = iota
	// IsolateOutbound and IsolateInbound are one-way partitions of the affected members from all others.
	IsolateOutbound
	IsolateInbound
	// IsolateExceptOne partitions a member from all others but one.
	IsolateExceptOne
	// Crash stops a member. When the fault ends, it restarts from its saved state.
	Crash
	// CrashAll stops all members.
	CrashAll
	// DelayRequests, DelayReplies and DelayVoteRequests each delay one kind of message throughout the network. They
	// ignore Fault.Target. A long delay of a reply ends early if its receiver campaigns or leads again.
	DelayRequests
	DelayReplies
	DelayVoteRequests
	// Drop makes the network lose a fraction of all messages.
	Drop
	// Duplicate makes the network deliver some requests a second time, later.
	Duplicate
	// Favor drops the vote requests of all but the affected members, so that one of these is elected if it can be.
	Favor
	// Burst proposes Fault.Strength commands to a member in quick succession.
	Burst
	// Snapshots makes state machines take a snapshot every Fault.Strength entries. It and the actions below are
	// settings for a whole run. They count as faults so that minimizing a failing run can remove them.
	Snapshots
	// SlowApply sometimes delays a state machine after it has applied an entry.
	SlowApply
	// StopLeader crashes the leader for good when all other faults end.
	StopLeader
	// ReplayStale delivers duplicates of old requests after each restart, and after all other faults have ended.
	ReplayStale
	// Pauses sometimes delays goroutines before they take a lock, at the lines in the group Fault.Strength.
	Pauses
	// SlowDisk sometimes delays a save.
	SlowDisk
)

// Target selects the members that a fault affects.
type Target int

// The targets of a fault. Self is the member at which the triggering event occurred, or the leader for Immediately.
// Peer is the second member in that event, such as the candidate that received a vote.
const (
	Self Target = iota
	Peer
	// Other targets one member other than the member at which the fault was triggered.
	Other
	// Minority targets the member at which the fault was triggered and, in a cluster of more than three, a second
	// member.
	Minority
)
