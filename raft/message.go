package raft

import "time"

// Message is sent from one member to another. Messages are immutable, so that sender, network
// and receivers can share them.
type Message interface {
	isMessage()
	// MessageTerm returns the sender's term. For a pre-vote it is the term of the election that the sender would start.
	MessageTerm() Term
}

// RequestVote requests a vote (Figure 2, RequestVote RPC).
type RequestVote struct {
	Term Term
	// Last is the position of the candidate's last entry.
	Last Position
	// Transfer means that the leader requested this election. Members then vote even if they
	// still hear from that leader (thesis §3.10).
	Transfer bool
}

// RequestVoteReply is the reply to RequestVote.
type RequestVoteReply struct {
	Term    Term
	Granted bool
}

// RequestPreVote checks whether the receiver would grant a vote, before the sender increases its term (thesis §9.6).
type RequestPreVote struct {
	// Term is the term of the election that the sender would start: one above its own.
	Term Term
	Last Position
}

// RequestPreVoteReply is the reply to RequestPreVote.
type RequestPreVoteReply struct {
	// Term is the requested term if the pre-vote is granted, and otherwise the receiver's own.
	Term    Term
	Granted bool
}

// AppendEntries replicates entries. Without entries it is a heartbeat (Figure 2, AppendEntries RPC).
type AppendEntries struct {
	Term Term
	// Prev is the position of the entry just before Entries.
	Prev    Position
	Entries []Entry
	// Commit is the leader's commit index.
	Commit Index
	// Round is the leader's heartbeat counter for ReadIndex. Once a quorum has echoed it, reads that arrived before
	// the round began can be served (thesis §6.4).
	Round uint64
	// Sent is the send time by the leader's clock. If a quorum replies, the leader's read lease starts at this time.
	Sent time.Duration
}

// AppendEntriesReply is the reply to AppendEntries.
type AppendEntriesReply struct {
	Term    Term
	Success bool
	// Prev echoes AppendEntries.Prev.Index, so that the leader can recognize a stale rejection.
	Prev Index
	// Match, on success, is the last index up to which the log is known to agree with the leader's.
	Match Index
	// Conflict, on failure, is the term of the follower's entry at Prev and the first index of that term. If the
	// follower's log is too short, it is the index after its end, with term 0 (§5.3).
	Conflict Position
	ReplyHeader
}

// Ping is a heartbeat that says nothing about the log, like etcd's MsgHeartbeat, so it may overtake entries and chunks.
// The transport sends it if a heartbeat would be late; see [PingFor]. The fields are those of AppendEntries.
type Ping struct {
	Term  Term
	Round uint64
	Sent  time.Duration
}

// PingReply is the reply to Ping.
type PingReply struct {
	Term Term
	ReplyHeader
}

// ReplyHeader holds the fields that all replies to a leader have.
type ReplyHeader struct {
	// Round and Sent echo the request's ReadIndex heartbeat round and send time.
	Round uint64
	Sent  time.Duration
	// Incarnation counts the replying member's starts, so that the leader can detect a restart.
	Incarnation Incarnation
	// Lost is set if the replying member's disk has lost log entries that it has not received again yet.
	Lost bool
}

// InstallSnapshot carries one chunk of a snapshot (Figure 13). Without data it is a heartbeat.
type InstallSnapshot struct {
	Term     Term
	Snapshot Snapshot
	// Offset and Length are the chunk's byte range in the snapshot file. The caller of Step must read those bytes
	// into Data before it sends the message.
	Offset, Length uint64
	Data           string
	// Round is the leader's ReadIndex heartbeat round, and Sent the send time by its clock. The reply echoes both.
	Round uint64
	Sent  time.Duration
}

// InstallSnapshotReply is the reply to InstallSnapshot.
type InstallSnapshotReply struct {
	Term Term
	// Checksum identifies the snapshot.
	Checksum uint64
	// Offset is where the next chunk must start.
	Offset uint64
	// Match is 0 until the snapshot is installed. Then it is the last index up to which the log
	// agrees with the leader's.
	Match Index
	ReplyHeader
}

// TimeoutNow makes a member start an election immediately (thesis §3.10).
type TimeoutNow struct {
	Term Term
}

// ForwardProposal passes a client's command from a follower to the leader. It is accepted only by Leader, only in
// Term, and only once. It is never forwarded a second time.
type ForwardProposal struct {
	Term    Term
	Leader  ID
	Request RequestID
	Data    string
	// Number counts the proposals that the sender has forwarded since it last started, excluding this one. The leader
	// uses it to drop duplicates.
	Number uint64
}

// ReadIndex requests from the leader the index that a linearizable read must wait for (thesis §6.4).
type ReadIndex struct {
	Term    Term
	Request RequestID
	// Query optionally carries an application request that only the leader can evaluate, such as a lease keep-alive.
	// Raft does not interpret it. The response comes back in ReadIndexReply.Result.
	Query string
	// Timeout is how much longer the client waits, or 0 if it has no deadline.
	Timeout time.Duration
}

// ReadIndexReply is the reply to ReadIndex.
type ReadIndexReply struct {
	Term    Term
	Request RequestID
	Index   Index
	// Result is the leader's response to the application request in ReadIndex.Query, such as a lease's remaining
	// time. It is empty for a plain read.
	Result string
}

// headerSize is the estimated size of a message without its entries or data, in bytes.
const headerSize = 64

// WireSize estimates the size of m on a network, in bytes.
func WireSize(m Message) int {
	switch m := m.(type) {
	case *AppendEntries:
		size := headerSize
		for i := range m.Entries {
			size += m.Entries[i].WireSize()
		}
		return size
	case *InstallSnapshot:
		return headerSize + int(m.Length)
	case *ForwardProposal:
		return headerSize + len(m.Data)
	}
	return headerSize
}

// WireSize estimates the bytes that e adds to a message: its data, and 32 for its other fields.
func (e *Entry) WireSize() int { return 32 + len(e.Data) }

// MessageTerm implements Message.
func (m *RequestVote) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *RequestVoteReply) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *RequestPreVote) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *RequestPreVoteReply) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *AppendEntries) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *AppendEntriesReply) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *InstallSnapshot) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *InstallSnapshotReply) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *TimeoutNow) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *ForwardProposal) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *ReadIndex) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *ReadIndexReply) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *Ping) MessageTerm() Term { return m.Term }

// MessageTerm implements Message.
func (m *PingReply) MessageTerm() Term { return m.Term }

func (*RequestVote) isMessage()          {}
func (*RequestVoteReply) isMessage()     {}
func (*RequestPreVote) isMessage()       {}
func (*RequestPreVoteReply) isMessage()  {}
func (*AppendEntries) isMessage()        {}
func (*AppendEntriesReply) isMessage()   {}
func (*InstallSnapshot) isMessage()      {}
func (*InstallSnapshotReply) isMessage() {}
func (*TimeoutNow) isMessage()           {}
func (*ForwardProposal) isMessage()      {}
func (*ReadIndex) isMessage()            {}
func (*ReadIndexReply) isMessage()       {}
func (*Ping) isMessage()                 {}
func (*PingReply) isMessage()            {}
