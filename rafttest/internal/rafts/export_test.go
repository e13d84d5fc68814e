package rafts

// Expectation pairs an injectable Raft bug with the diagnosis that rafttest must print for it.
type Expectation struct {
	Mistake
	Diagnosis string
}

// Mistakes lists every injectable bug, with the diagnosis that rafttest must print for it.
var Mistakes = []Expectation{
	{VoteNotSaved, "the vote is not saved"},
	{VoteForZeroLost, "the vote is not saved"},
	{TermNotSaved, "the term is not saved"},
	{LogNotSaved, "the log is not saved"},
	{OldVotes, "votes of an earlier term are counted"},
	{OldTermCommit, "an entry of an earlier term is committed by counting"},
	{TruncateAlways, "the log is truncated without a conflict"},
	{StaleIndices, "nextIndex and matchIndex are not reset after an election"},
	{TimerResetByEverything, "the election timer is reset by requests of old terms"},
	{LockHeldOverRPC, "the lock is held during an RPC"},
	{ApplyUnderLock, "the lock is held while entries are applied"},
	{SnapshotOffByOne, "indices are wrong after a snapshot"},
	{LogsNotCompared, "the logs are not compared before a vote"},
	{CommitBeyondMatch, "commitIndex goes beyond the last new entry"},
	{TermNotRechecked, "a member acts as leader of a term that it has not won"},
}
