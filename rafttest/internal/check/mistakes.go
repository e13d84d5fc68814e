package check

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// The mistakes that can be diagnosed from outside a member.
var (
	VoteNotSaved = &trace.Mistake{
		Name:        "the vote is not saved",
		Rule:        "A member saves its vote before it replies.",
		Source:      "State, persistent on all servers: votedFor",
		Consequence: "After a restart it votes again in the same term. Then two candidates can both win.",
		RelatedBug:  "vote-not-persisted",
	}
	OwnVoteLost = &trace.Mistake{ // the messages are the same in both cases
		Name:        "the vote is not saved, or a candidate does not vote for itself",
		Rule:        "A candidate sets votedFor to itself, and saves that before it requests votes.",
		Source:      "Rules for servers, candidates; persistent state: votedFor",
		Consequence: "It counts its own vote, and then gives it to another candidate. Both can win.",
		RelatedBug:  "vote-not-persisted",
	}
	VotesTwice = &trace.Mistake{
		Name:        "a second vote in the same term",
		Rule:        "A member votes only if it has not yet voted for another candidate in this term.",
		Source:      "RequestVote, receiver, 2",
		Consequence: "Two candidates can both win the same term.",
		RelatedBug:  "vote-cleared-in-term",
	}
	CandidateVotesForRival = &trace.Mistake{
		Name:        "a candidate votes for another one in its own term",
		Rule:        "A candidate has voted for itself, so its vote for this term is used up.",
		Source:      "Rules for servers, candidates",
		Consequence: "If its own vote was already counted, two candidates can both win.",
		RelatedBug:  "vote-cleared-in-term",
	}
	TermNotSaved = &trace.Mistake{
		Name:        "the term is not saved",
		Rule:        "A member saves its term before it replies.",
		Source:      "State, persistent on all servers: currentTerm",
		Consequence: "After a restart it accepts leaders and votes of stale terms.",
		RelatedBug:  "vote-not-persisted",
	}
	TermDecreases = &trace.Mistake{
		Name:        "the term decreases",
		Rule:        "A member adopts a term from a message only if it is higher than its own.",
		Source:      "Rules for servers, all servers",
		Consequence: "It votes once more in a term in which it has already voted. Replies can arrive late.",
	}
	LogNotSaved = &trace.Mistake{
		Name:        "the log is not saved",
		Rule:        "A member saves new entries before it replies.",
		Source:      "State, persistent on all servers: log",
		Consequence: "The leader counts an entry as committed, and a restart removes a copy of it.",
		RelatedBug:  "ack-before-fsync",
	}
	EntriesLost = &trace.Mistake{
		Name:        "acknowledged entries are missing from the log",
		Rule:        "A member stores entries before it acknowledges them, and deletes them only after a conflict.",
		Source:      "AppendEntries, receiver, 3 and 4",
		Consequence: "The leader counts on copies that no longer exist.",
		RelatedBug:  "truncate-without-conflict",
	}
	StaleVotesCounted = &trace.Mistake{
		Name:        "votes of an earlier term are counted",
		Rule:        "A candidate becomes leader with votes from a majority in its current term.",
		Source:      "Rules for servers, candidates",
		Consequence: "Replies can arrive late. Two members can then lead the same term.",
		RelatedBug:  "stale-vote-counted",
	}
	OldTermAccepted = &trace.Mistake{
		Name:        "a request of an old term is accepted",
		Rule:        "A member rejects requests whose term is lower than its own.",
		Source:      "RequestVote and AppendEntries, receiver, 1",
		Consequence: "A leader that was replaced can still change logs.",
	}
	LogsNotCompared = &trace.Mistake{
		Name: "the logs are not compared before a vote",
		Rule: "A member votes only for candidates whose log is at least as up to date. " +
			"The later last term wins, then the longer log.",
		Source:      "RequestVote, receiver, 2, and section 5.4.1",
		Consequence: "A member without committed entries can become leader, and delete them everywhere.",
		RelatedBug:  "uptodate-by-length",
	}
	PreviousNotCompared = &trace.Mistake{
		Name:        "the entry before the new ones is not compared",
		Rule:        "A member rejects entries if its log has no entry with prevLogTerm at prevLogIndex.",
		Source:      "AppendEntries, receiver, 2",
		Consequence: "Two logs then differ before an entry that both have.",
	}
	TruncateAlways = &trace.Mistake{
		Name:   "the log is truncated without a conflict",
		Rule:   "Only an entry that conflicts with a new one is deleted, with all that follow it.",
		Source: "AppendEntries, receiver, 3",
		Consequence: "Messages can arrive late or twice. " +
			"An old one then deletes entries that were already counted as committed.",
		RelatedBug: "truncate-without-conflict",
	}
	OldTermCommit = &trace.Mistake{
		Name:        "an entry of an earlier term is committed by counting",
		Rule:        "A leader only counts copies of entries of its own term. Earlier entries are committed with them.",
		Source:      "Rules for servers, leaders, last rule; Figure 8",
		Consequence: "Another member can still win without the old entry, and replace it.",
		RelatedBug:  "commit-old-term",
	}
	CommitWithoutMajority = &trace.Mistake{
		Name: "an entry is committed without a majority",
		Rule: "A leader commits an entry when a majority of matchIndex values reach it. " +
			"They start at 0 after each election.",
		Source:      "Rules for servers, leaders; volatile state on leaders",
		Consequence: "A member without the entry can become leader, and the entry is lost.",
		RelatedBug:  "quorum-miscounted",
	}
	CommitBeyondMatch = &trace.Mistake{
		Name:        "commitIndex goes beyond the last new entry",
		Rule:        "A follower sets commitIndex to the smaller of leaderCommit and the index of the last new entry.",
		Source:      "AppendEntries, receiver, 5",
		Consequence: "After the last new entry there can be old ones that the leader does not have.",
		RelatedBug:  "commit-past-verified",
	}
	TimerAlwaysReset = &trace.Mistake{
		Name: "the election timer is reset by requests of old terms",
		Rule: "The election timer is reset only by a request of the current leader, " +
			"or when the member grants its vote.",
		Source:      "Rules for servers, followers",
		Consequence: "Old messages, or a member that can't win, keep the others from electing a leader.",
	}
	WrongIndexAfterSnapshot = &trace.Mistake{
		Name:        "indices are wrong after a snapshot",
		Rule:        "A snapshot contains the log up to lastIncludedIndex. The next entry has the index after it.",
		Source:      "Section 7; InstallSnapshot",
		Consequence: "Members compare the wrong entries, and apply some twice or never.",
		RelatedBug:  "snapshot-truncates-newer",
	}
	TooFewVotes = &trace.Mistake{
		Name:        "a candidate wins with too few votes",
		Rule:        "A candidate needs granted votes from more than half of all members, and counts each member once.",
		Source:      "Rules for servers, candidates",
		Consequence: "Two candidates can both win the same term, or one can win without committed entries.",
		RelatedBug:  "quorum-miscounted",
	}
	NotElected = &trace.Mistake{
		Name:        "a member acts as leader of a term that it has not won",
		Rule:        "Only the winner of a term sends AppendEntries in it. Check the role whenever you take the lock.",
		Source:      "Rules for servers, leaders",
		Consequence: "A goroutine that a leader has started can run after the term has changed.",
	}
	NoSecondElection = &trace.Mistake{
		Name:        "a candidate does not try again",
		Rule:        "If its election timeout elapses, a candidate starts a new election.",
		Source:      "Rules for servers, candidates",
		Consequence: "After a split vote or lost messages, all members remain candidates.",
	}
	HeartbeatNotCompared = &trace.Mistake{
		Name:        "a heartbeat is accepted without comparing the logs",
		Rule:        "A heartbeat is an AppendEntries like any other: it is rejected if prevLogTerm does not match.",
		Source:      "AppendEntries, receiver, 2",
		Consequence: "The leader believes that the member has entries which it lacks, and counts them.",
	}
	ConflictKept = &trace.Mistake{
		Name:        "an entry that conflicts with the leader's is kept",
		Rule:        "An entry with the index of a new one but another term is deleted, with all that follow it.",
		Source:      "AppendEntries, receiver, 3",
		Consequence: "The member acknowledges the leader's entry, and applies that of a deposed leader.",
	}
	SuffixKept = &trace.Mistake{
		Name:        "entries after a snapshot that contradicts them are kept",
		Rule:        "A member that lacks the last entry of a snapshot discards its whole log.",
		Source:      "Figure 13, receiver, 6 and 7",
		Consequence: "The log ends in an older term than its snapshot, so the member votes for outdated candidates.",
	}
	StaleIndices = &trace.Mistake{
		Name:        "nextIndex and matchIndex are not reset after an election",
		Rule:        "After each election, nextIndex starts after the leader's last entry, and matchIndex at 0.",
		Source:      "Volatile state on leaders",
		Consequence: "A member that leads again has old values. Its log may be shorter now.",
	}
	VoteRefused = &trace.Mistake{
		Name:        "a vote is refused without a reason",
		Rule:        "In each new term, a member has a vote again. It goes to any log that is at least as up to date.",
		Source:      "RequestVote, receiver, 2, and section 5.4.1",
		Consequence: "If votedFor is not cleared, or the logs are compared too strictly, no candidate can win.",
	}
	NoBacktracking = &trace.Mistake{
		Name:        "nextIndex does not go back far enough after a rejection",
		Rule:        "After a rejection, the leader lowers nextIndex. matchIndex starts at 0 after each election.",
		Source:      "Rules for servers, leaders; volatile state on leaders",
		Consequence: "The follower never catches up. A matchIndex that is too high can keep nextIndex from falling.",
	}
	SnapshotNotSent = &trace.Mistake{
		Name:        "a follower does not get the snapshot that it needs",
		Rule:        "If a follower needs entries that a snapshot has replaced, the leader sends the snapshot.",
		Source:      "Section 7; InstallSnapshot",
		Consequence: "The follower never catches up.",
	}
	NotCommitted = &trace.Mistake{
		Name:        "the leader does not commit what a majority has",
		Rule:        "A leader commits an entry of its term when a majority has it. The leader itself counts.",
		Source:      "Rules for servers, leaders, last rule",
		Consequence: "The cluster stops when a single member is down, or at once.",
	}
	NotApplied = &trace.Mistake{
		Name:        "committed entries are not applied",
		Rule:        "A follower advances commitIndex to leaderCommit, and then applies the entries up to it.",
		Source:      "AppendEntries, receiver, 5; rules for servers, all servers",
		Consequence: "The member's state machine stays behind for good.",
	}
	CommitAtRestart = &trace.Mistake{
		Name:        "after a restart, entries count as committed because they were saved",
		Rule:        "After a restart, commitIndex is 0, or the end of the snapshot.",
		Source:      "Volatile state on all servers",
		Consequence: "A saved entry can still be replaced by the next leader.",
	}
	AppliedIndexSaved = &trace.Mistake{
		Name:        "after a restart, the log is not applied from its beginning",
		Rule:        "After a restart, lastApplied is 0, or the end of the snapshot.",
		Source:      "Volatile state on all servers",
		Consequence: "The state machine loses its state in a crash, and is rebuilt from the log.",
	}
	SnapshotNotSaved = &trace.Mistake{
		Name:        "the snapshot is lost",
		Rule:        "Every save keeps the current snapshot, and a restart loads it.",
		Source:      "Section 7",
		Consequence: "The entries that the snapshot has replaced exist nowhere else.",
	}
	OldSnapshot = &trace.Mistake{
		Name:        "a snapshot is applied although the state machine is ahead of it",
		Rule:        "One goroutine applies entries and snapshots. It skips a snapshot that is behind lastApplied.",
		Source:      "Section 7; InstallSnapshot",
		Consequence: "The state machine goes back in time, and clients read older data.",
	}
	AppliedAfterSnapshot = &trace.Mistake{
		Name:        "entries that a snapshot contains are applied after it",
		Rule:        "One goroutine applies both entries and snapshots. A snapshot moves lastApplied to its end.",
		Source:      "Section 7; InstallSnapshot",
		Consequence: "The state machine executes these commands twice.",
	}
	ConcurrentApply = &trace.Mistake{
		Name:        "entries get out of order while the state machine is busy",
		Rule:        "A single goroutine applies entries, and advances lastApplied only over those that it has sent.",
		Source:      "Rules for servers, all servers",
		Consequence: "While it waits for the state machine, commitIndex grows, and other goroutines run.",
	}
	BlockedByApply = &trace.Mistake{
		Name:        "a member handles no requests while an entry is applied",
		Rule:        "A member handles requests at any time, even while it applies entries.",
		Source:      "Section 5.1",
		Consequence: "The state machine may call the member before it takes the next entry.",
	}
	BlockedByRPC = &trace.Mistake{
		Name:        "a member handles no requests while it waits for a reply",
		Rule:        "A member handles requests at any time, even while it waits for replies.",
		Source:      "Section 5.1",
		Consequence: "Two members that wait for each other's replies wait forever.",
	}
	WrongSnapshotTerm = &trace.Mistake{
		Name:        "a snapshot has the wrong lastIncludedTerm",
		Rule:        "lastIncludedTerm is the term of the snapshot's last entry, not the current term.",
		Source:      "Section 7; InstallSnapshot",
		Consequence: "Votes and AppendEntries compare this term when the log has no later entry.",
	}
	EntriesNotCopied = &trace.Mistake{
		Name:        "entries are not copied while the member still leads",
		Rule:        "Check the term and copy the entries for a request without releasing the lock in between.",
		Source:      "not in Figure 2; the Go specification, slice expressions",
		Consequence: "The next leader may overwrite the log, and a slice shares its memory.",
	}
)
