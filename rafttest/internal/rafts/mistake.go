// Package rafts contains small Rafts in the styles that students use, with common mistakes that can be switched on.
// They show that rafttest finds these mistakes, and reports nothing for a correct implementation.
package rafts

// Mistake is a common bug in implementations of Raft, which can be injected into the sample Rafts.
type Mistake string

// None is the Mistake value that injects no bug.
const None Mistake = ""

// The bugs that can be injected into the sample Rafts. Each comment says how the bug loses data or stops the cluster.
const (
	// VoteNotSaved is the bug of not persisting votes. A restarted member can vote twice in a term, electing two
	// leaders.
	VoteNotSaved Mistake = "VoteNotSaved"
	// VoteForZeroLost: a member decodes its state into a struct whose vote is preset to -1. gob omits zero fields, so
	// a vote for member 0 is lost, and the member votes again.
	VoteForZeroLost Mistake = "VoteForZeroLost"
	// TermNotSaved is the bug of not persisting the term. A member restarts in an earlier term, and votes in it again.
	TermNotSaved Mistake = "TermNotSaved"
	// LogNotSaved is the bug of not persisting accepted entries. A restarted follower can then help elect a leader that
	// lacks a committed entry.
	LogNotSaved Mistake = "LogNotSaved"
	// OldVotes: a candidate in term 3 counts a late vote from term 2, although the voter has chosen a rival in term
	// 3. Both candidates become leader.
	OldVotes Mistake = "OldVotes"
	// OldTermCommit: a leader commits an entry of an earlier term because a majority has it, and crashes. A member
	// with a later last term wins, and replaces the entry: Figure 8 of the paper.
	OldTermCommit Mistake = "OldTermCommit"
	// TruncateAlways: a follower truncates its log after a delayed AppendEntries, losing committed entries. It can
	// then vote for a leader that lacks them.
	TruncateAlways Mistake = "TruncateAlways"
	// StaleIndices: a reelected leader keeps nextIndex and matchIndex from its earlier term, although logs have been
	// truncated since. It commits an entry without a majority, or indexes past the end of its own log.
	StaleIndices Mistake = "StaleIndices"
	// TimerResetByEverything: members reset their election timers even for requests that they reject. Heartbeats of a
	// stale term then prevent any election.
	TimerResetByEverything Mistake = "TimerResetByEverything"
	// LockHeldOverRPC is the bug of holding the mutex during an RPC. Two candidates that request each other's vote
	// deadlock.
	LockHeldOverRPC Mistake = "LockHeldOverRPC"
	// ApplyUnderLock: the Raft holds its lock while it applies an entry. If the state machine calls Snapshot during
	// the apply, the two deadlock.
	ApplyUnderLock Mistake = "ApplyUnderLock"
	// SnapshotOffByOne: a member deletes the entry after its snapshot, too. After a restart, or at a follower that
	// gets the snapshot, this entry is never applied.
	SnapshotOffByOne Mistake = "SnapshotOffByOne"
	// LogsNotCompared: voters compare logs by length only. A candidate with a long log of an old term wins, and
	// overwrites committed entries.
	LogsNotCompared Mistake = "LogsNotCompared"
	// CommitBeyondMatch: a follower advances its commit index past the entries that AppendEntries has verified, and
	// applies a stale entry of a deposed leader.
	CommitBeyondMatch Mistake = "CommitBeyondMatch"
	// TermNotRechecked: a leader's goroutine gets the lock after the term has changed, and sends in the new term.
	TermNotRechecked Mistake = "TermNotRechecked"
)
