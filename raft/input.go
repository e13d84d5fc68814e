package raft

import "time"

// Input is an event for a member to process: a value of one of the types Wake, Campaign, Receive,
// Propose, ProposeBatch, Read, QueryResponse, Change, Transfer, Written, SnapshotTaken, SnapshotUnreadable and
// SnapshotReceived.
type Input interface{ isInput() }

// Wake is the input that fires expired timers. Pass it to Step no later than Output.Wake. An early one does no harm.
type Wake struct{}

// Campaign makes the election timer fire now, so that a non-leader starts an election. It is ignored while a leader's
// read lease may rely on this member.
type Campaign struct{}

// Receive delivers a message from another member.
type Receive struct {
	From    ID
	Message Message
}

// Propose requests that a command be appended to the log. It is ignored unless Request contains the
// member's own ID and incarnation.
type Propose struct {
	Request RequestID
	Data    string
}

// ProposeBatch proposes several commands that are replicated together. Step does not keep the slice.
type ProposeBatch struct {
	Proposals []Propose
}

// Read requests an index at which a linearizable read can be served.
type Read struct {
	Request RequestID
	// Query optionally carries an application request that only the leader can evaluate, such as for a lease's
	// remaining time. A follower forwards it with the read. Raft does not interpret it.
	Query string
	// Deadline is when the client gives up, by this member's clock, or 0 for never. Afterwards the read is not sent
	// again, and is refused with TimedOut within an election timeout.
	Deadline time.Duration
}

// QueryResponse is the input that carries the leader's result for a follower's Read.Query, such as a lease's remaining
// time. The node sends Result on to that follower.
type QueryResponse struct {
	Read   ReadReady
	Result string
}

// Change requests a membership change. Target must have no Outgoing and no Demoting members. If it differs in more than
// one voter, the leader uses a joint configuration in between. The request is complete when a ConfigChange entry with
// its ID and without Outgoing members is committed.
type Change struct {
	Request RequestID
	Target  Configuration
}

// Transfer requests a leadership transfer to another voter (thesis §3.10). If To is 0,
// the leader chooses the voter with the most entries. It gives up after an election timeout.
type Transfer struct {
	To ID
}

// Written is the input that tells a node that all its Output.Writes up to Number are durable.
type Written struct {
	Number uint64
}

// SnapshotTaken reports that the state after applying Index is durable in a file with this size
// and checksum. The log up to that index may then be removed.
type SnapshotTaken struct {
	Index    Index
	Size     uint64
	Checksum uint64
}

// SnapshotUnreadable reports that the driver has dropped an InstallSnapshot, because it could not read the chunk. The
// driver must save a new snapshot. The transfers in progress then start again with that one.
type SnapshotUnreadable struct{}

// SnapshotReceived reports on a snapshot that arrived in Output.Chunks. OK means that the
// complete file is durable and has the right checksum. Otherwise the leader sends it again.
type SnapshotReceived struct {
	Snapshot Snapshot
	OK       bool
}

func (Wake) isInput()               {}
func (Campaign) isInput()           {}
func (Receive) isInput()            {}
func (Propose) isInput()            {}
func (ProposeBatch) isInput()       {}
func (Read) isInput()               {}
func (QueryResponse) isInput()      {}
func (Change) isInput()             {}
func (Transfer) isInput()           {}
func (Written) isInput()            {}
func (SnapshotTaken) isInput()      {}
func (SnapshotUnreadable) isInput() {}
func (SnapshotReceived) isInput()   {}
