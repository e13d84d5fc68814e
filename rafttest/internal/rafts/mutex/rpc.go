package mutex

// RequestVoteArgs has the fields of Figure 2.
type RequestVoteArgs struct {
	Term         int
	CandidateID  int
	LastLogIndex int
	LastLogTerm  int
}

// RequestVoteReply has the fields of Figure 2.
type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

// AppendEntriesArgs has the fields of Figure 2. A heartbeat has no entries.
type AppendEntriesArgs struct {
	Term         int
	LeaderID     int
	PrevLogIndex int
	PrevLogTerm  int
	Entries      []Entry
	LeaderCommit int
}

// AppendEntriesReply tells the leader where to continue if the follower lacks the entry before the new ones.
type AppendEntriesReply struct {
	Term      int
	Success   bool
	NextIndex int
}

// InstallSnapshotArgs has the fields of Figure 13, for a snapshot in one piece.
type InstallSnapshotArgs struct {
	Term              int
	LeaderID          int
	LastIncludedIndex int
	LastIncludedTerm  int
	Data              []byte
}

// InstallSnapshotReply has the fields of Figure 13.
type InstallSnapshotReply struct {
	Term int
}
