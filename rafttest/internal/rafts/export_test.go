package rafts

// Expectation pairs an injectable Raft bug with a part of what rafttest must print for it.
type Expectation struct {
	Mistake
	Evidence string
}

// Mistakes lists every injectable bug.
var Mistakes = []Expectation{
	{VoteNotSaved, "deviates from SingleVote"},
	{VoteForZeroLost, "deviates from SingleVote"},
	{TermNotSaved, "deviates from CurrentTerm"},
	{LogNotSaved, "its saved state is unchanged"},
	{OldVotes, "deviates from MajorityVotes"},
	{OldTermCommit, "deviates from LeaderCommit"},
	{TruncateAlways, "deviates from KeptEntries"},
	{StaleIndices, "out of range"},
	{TimerResetByEverything, "Liveness is violated"},
	{LockHeldOverRPC, "holds that mutex"},
	{ApplyUnderLock, "holds that mutex"},
	{SnapshotOffByOne, "in (*Raft).Snapshot"},
	{LogsNotCompared, "deviates from KeptEntries"},
	{CommitBeyondMatch, "deviates from FollowerCommit"},
	{TermNotRechecked, "deviates from MajorityVotes"},
}
