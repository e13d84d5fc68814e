package mutex

// RequestVoteArgs is the RequestVote request, as in Figure 2 of the Raft paper.
type RequestVoteArgs struct {
	Term         int
	CandidateID  int
	LastLogIndex int
	LastLogTerm  int
}

// RequestVoteReply is the RequestVote reply, as in Figure 2 of the Raft paper.
type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

// AppendEntriesArgs is the AppendEntries request, as in Figure 2 of the Raft paper. A heartbeat has no entries.
type AppendEntriesArgs struct {
	Term         int
	LeaderID     int
	PrevLogIndex int
	PrevLogTerm  int
	Entries      []Entry
	LeaderCommit int
}

// AppendEntriesReply is the AppendEntries reply. After a log mismatch, NextIndex is the index from which the leader
// should retry.
type AppendEntriesReply struct {
	Term      int
	Success   bool
	NextIndex int
}

// InstallSnapshotArgs is the InstallSnapshot request, as in Figure 13 of the Raft paper, but without chunking.
type InstallSnapshotArgs struct {
	Term              int
	LeaderID          int
	LastIncludedIndex int
	LastIncludedTerm  int
	Data              []byte
}

// InstallSnapshotReply is the InstallSnapshot reply, as in Figure 13 of the Raft paper.
type InstallSnapshotReply struct {
	Term int
}
