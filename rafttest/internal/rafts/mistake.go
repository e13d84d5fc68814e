// Package rafts contains small Rafts in the styles that students use, with common mistakes that can be switched on.
// They show that rafttest finds these mistakes, and reports nothing for a correct implementation.
package rafts

// Mistake is a common mistake in an implementation of Raft.
type Mistake string

// None selects the correct implementation.
const None Mistake = ""

// The comments say how each mistake loses data or stops the cluster.
const (
	// VoteNotSaved: a member votes, crashes and restarts, and votes for another candidate in the same term. Both lead.
	VoteNotSaved Mistake = "VoteNotSaved"
	// VoteForZeroLost: a member decodes its state into a struct whose vote is preset to -1. gob omits zero fields, so
	// a vote for member 0 is lost, and the member votes again.
	VoteForZeroLost Mistake = "VoteForZeroLost"
	// TermNotSaved: a member votes, crashes and restarts in an earlier term, where it votes once more.
	TermNotSaved Mistake = "TermNotSaved"
	// LogNotSaved: a follower accepts an entry, which is committed, and crashes. After its restart, it elects a
	// leader without the entry.
	LogNotSaved Mistake = "LogNotSaved"
	// OldVotes: a vote for term 2 arrives when the candidate already asks for votes in term 3, where its sender voted
	// for another. Both lead.
	OldVotes Mistake = "OldVotes"
	// OldTermCommit: a leader commits an entry of an earlier term because a majority has it, and crashes. A member
	// with a later last term wins, and replaces the entry: Figure 8 of the paper.
	OldTermCommit Mistake = "OldTermCommit"
	// TruncateAlways: a delayed AppendEntries removes entries that the follower has accepted since. They were
	// committed, and the follower elects a leader without them.
	TruncateAlways Mistake = "TruncateAlways"
	// StaleIndices: a member leads again, and its matchIndex for a follower is from before another leader shortened
	// that follower's log. It commits an entry that no majority has. Or its nextIndex lies beyond the end of its own
	// log.
	StaleIndices Mistake = "StaleIndices"
	// TimerResetByEverything: an old leader sends heartbeats but gets no replies. The others refuse them because of
	// their old term, and yet never elect another leader.
	TimerResetByEverything Mistake = "TimerResetByEverything"
	// LockHeldOverRPC: two candidates request each other's vote. Neither can reply before its own RPC returns.
	LockHeldOverRPC Mistake = "LockHeldOverRPC"
	// ApplyUnderLock: the state machine takes a snapshot while it applies an entry. It waits for the member, which
	// waits for it.
	ApplyUnderLock Mistake = "ApplyUnderLock"
	// SnapshotOffByOne: a member deletes the entry after its snapshot, too. After a restart, or at a follower that
	// gets the snapshot, this entry is never applied.
	SnapshotOffByOne Mistake = "SnapshotOffByOne"
	// LogsNotCompared: a member with a long log of an old term wins, and replaces committed entries of a later term.
	LogsNotCompared Mistake = "LogsNotCompared"
	// CommitBeyondMatch: a heartbeat confirms the first entries of a follower, which then also applies a later one
	// that a deposed leader left there.
	CommitBeyondMatch Mistake = "CommitBeyondMatch"
)

// Expectation pairs a mistake with the diagnosis that rafttest must print.
type Expectation struct {
	Mistake
	Diagnosis string
}

// Mistakes lists all mistakes.
var Mistakes = []Expectation{
	{VoteNotSaved, "the vote is not saved"},
	{VoteForZeroLost, "the vote is not saved"},
	{TermNotSaved, "the term is not saved"},
	{LogNotSaved, "the log is not saved"},
	{OldVotes, "votes of an earlier term are counted"},
	{OldTermCommit, "an entry of an earlier term is committed by counting"},
	{TruncateAlways, "the log is truncated without a conflict"},
	{StaleIndices, "nextIndex and matchIndex are not reset after an election"},
	{TimerResetByEverything, "the election timer is reset by every request"},
	{LockHeldOverRPC, "the lock is held during an RPC"},
	{ApplyUnderLock, "the lock is held while entries are applied"},
	{SnapshotOffByOne, "indices are wrong after a snapshot"},
	{LogsNotCompared, "the logs are not compared before a vote"},
	{CommitBeyondMatch, "commitIndex goes beyond the last new entry"},
}
