package rafts

// Expectation pairs an injectable Raft bug with a part of what rafttest must print for it.
type Expectation struct {
	Mistake
	Evidence string
}

const shows = "The evidence shows: "

// Mistakes lists every injectable bug. If the run proves no particular mistake, the evidence is an event.
var Mistakes = []Expectation{
	{VoteNotSaved, shows + "after a restart, a member votes again in the same term"},
	{VoteForZeroLost, shows + "after a restart, a member votes again in the same term"},
	{TermNotSaved, shows + "after a restart, a member is in an earlier term"},
	{LogNotSaved, "its disk is unchanged"},
	{OldVotes, shows + "a vote of an earlier term makes a member leader"},
	{OldTermCommit, shows + "an entry of an earlier term is committed before one of the current term"},
	{TruncateAlways, "accepts AppendEntries that end at entry"},
	{StaleIndices, "out of range"},
	{TimerResetByEverything, "No member has sent a request since"},
	{LockHeldOverRPC, shows + "the lock is held during an RPC"},
	{ApplyUnderLock, shows + "the lock is held while entries are applied"},
	{SnapshotOffByOne, "takes a snapshot of entries up to"},
	{LogsNotCompared, shows + "a member votes for a log that is older than one it has had"},
	{CommitBeyondMatch, shows + "a follower applies an entry that its leader has not confirmed"},
	{TermNotRechecked, shows + "a member acts as leader of a term that it has not won"},
}
