package verify

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// The mistakes that can be observed from outside a member. Each name says only what the steps of its finding show.
var (
	VotesTwice = &trace.Mistake{
		Name:        "a member votes twice in one term",
		Rule:        "A member votes only if it has not yet voted for another candidate in this term.",
		Source:      "RequestVote, receiver, 2",
		Consequence: "Two candidates can both win the same term.",
		RelatedBug:  "vote-cleared-in-term",
	}
	VotesAgainAfterRestart = &trace.Mistake{
		Name: "after a restart, a member votes again in the same term",
		Rule: "A member saves its term and vote before it replies or requests votes. " +
			"It restores both, and votes only once in a term.",
		Source:      "State, persistent on all servers; RequestVote, receiver, 2",
		Consequence: "Two candidates can both win the same term.",
		RelatedBug:  "vote-not-persisted",
	}
	TermLostInRestart = &trace.Mistake{
		Name:        "after a restart, a member is in an earlier term",
		Rule:        "A member saves its term before it sends it, and restores it at a restart.",
		Source:      "State, persistent on all servers: currentTerm",
		Consequence: "It accepts leaders and votes of stale terms.",
		RelatedBug:  "vote-not-persisted",
	}
	TermDecreases = &trace.Mistake{
		Name:        "a reply has a lower term than an earlier message of its sender",
		Rule:        "A reply has its sender's current term, which never decreases.",
		Source:      "State, currentTerm; rules for servers, all servers",
		Consequence: "A member whose term decreases can vote twice in one term.",
	}
	OldTermAccepted = &trace.Mistake{
		Name:        "a request of an old term is accepted",
		Rule:        "A member rejects requests whose term is lower than its own.",
		Source:      "RequestVote and AppendEntries, receiver, 1",
		Consequence: "A leader that was replaced can still change logs.",
	}
	NotElected = &trace.Mistake{
		Name: "a member acts as leader of a term that it has not won",
		Rule: "A member leads a term only after a majority has voted for it in this term, and only until " +
			"its term changes.",
		Source:      "Rules for servers, candidates and all servers",
		Consequence: "The term can get two leaders, or one without the committed entries.",
		RelatedBug:  "quorum-miscounted",
	}
	StaleVotesCounted = &trace.Mistake{
		Name:        "a vote of an earlier term makes a member leader",
		Rule:        "A candidate becomes leader with votes from a majority in its current term.",
		Source:      "Rules for servers, candidates",
		Consequence: "Replies can arrive late. Two members can then lead the same term.",
		RelatedBug:  "stale-vote-counted",
	}
	WrongProposalTerm = &trace.Mistake{
		Name:        "a member accepts a command for a term that it has not won",
		Rule:        "Only a leader accepts a command. It returns the index and the term of the new entry.",
		Source:      "Rules for servers, leaders",
		Consequence: "A service recognizes its command by this index and term.",
	}
	VoteForOlderLog = &trace.Mistake{
		Name: "a member votes for a log that is older than one it has had",
		Rule: "A member keeps what it has acknowledged, and votes only for a log that is at least as up " +
			"to date: the later last term wins, then the longer log.",
		Source: "RequestVote, receiver, 2, and section 5.4.1",
		Consequence: "Whether the voter has lost entries or compares wrongly, a member without committed " +
			"entries can win.",
		RelatedBug: "uptodate-by-length",
	}
	EntriesLost = &trace.Mistake{
		Name: "a candidate reports an older log than it has had",
		Rule: "Only an entry that conflicts with a new one is deleted, with all that follow it. " +
			"RequestVote names the last entry.",
		Source:      "AppendEntries, receiver, 3 and 4; Figure 13, receiver, 6 and 7",
		Consequence: "A leader counts on the entries that a member has acknowledged.",
		RelatedBug:  "truncate-without-conflict",
	}
	EntriesLostAfterRestart = &trace.Mistake{
		Name: "after a restart, a candidate reports an older log than it has had",
		Rule: "A member saves entries before it acknowledges them, restores them, and deletes them only " +
			"after a conflict.",
		Source:      "State, persistent on all servers: log",
		Consequence: "A leader counts on the entries that a member has acknowledged.",
		RelatedBug:  "ack-before-fsync",
	}
	MismatchAccepted = &trace.Mistake{
		Name:        "entries are accepted although the entry before them does not match",
		Rule:        "A member rejects entries if its log has no entry with prevLogTerm at prevLogIndex.",
		Source:      "AppendEntries, receiver, 2",
		Consequence: "Two logs then differ before an entry that both have.",
	}
	ConflictKept = &trace.Mistake{
		Name:        "a member applies an entry whose replacement it has accepted",
		Rule:        "An entry with the index of a new one but another term is deleted, with all that follow it.",
		Source:      "AppendEntries, receiver, 3",
		Consequence: "The member acknowledges the leader's entry, and applies that of a deposed leader.",
	}
	EntryOfLaterTerm = &trace.Mistake{
		Name: "a request has an entry of a later term than its own",
		Rule: "A request has the term and the entries of one moment: read the term and copy the entries " +
			"under the same lock.",
		Source:      "Rules for servers, leaders",
		Consequence: "A member that accepts it gets a mixture of two logs.",
	}
	OldTermCommit = &trace.Mistake{
		Name:        "an entry of an earlier term is committed before one of the current term",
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
	UnconfirmedApply = &trace.Mistake{
		Name:        "a follower applies an entry that its leader has not confirmed",
		Rule:        "A follower sets commitIndex to the smaller of leaderCommit and the index of the last new entry.",
		Source:      "AppendEntries, receiver, 5",
		Consequence: "After the last new entry there can be old ones that the leader does not have.",
		RelatedBug:  "commit-past-verified",
	}
	NotReapplied = &trace.Mistake{
		Name: "after a restart, the log is not applied from its beginning",
		Rule: "After a restart, lastApplied is 0, or the end of the saved snapshot. " +
			"Every save keeps the snapshot.",
		Source:      "Volatile state on all servers; section 7",
		Consequence: "The state machine loses its state in a crash, and is rebuilt from the snapshot and the log.",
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
	WrongSnapshotTerm = &trace.Mistake{
		Name:        "a member gives the wrong term for the last entry of its snapshot",
		Rule:        "lastIncludedTerm is the term of the snapshot's last entry, not the current term.",
		Source:      "Section 7; InstallSnapshot",
		Consequence: "Votes and AppendEntries compare this term when the log has no later entry.",
	}
	NoSecondElection = &trace.Mistake{
		Name:        "a candidate does not try again",
		Rule:        "If its election timeout elapses, a candidate starts a new election.",
		Source:      "Rules for servers, candidates",
		Consequence: "After a split vote or lost messages, all members remain candidates.",
	}
	VoteRefused = &trace.Mistake{
		Name:        "a vote is refused without a reason",
		Rule:        "In each new term, a member has a vote again. It goes to any log that is at least as up to date.",
		Source:      "RequestVote, receiver, 2, and section 5.4.1",
		Consequence: "Without these votes, no candidate can win.",
	}
	RejectionRepeated = &trace.Mistake{
		Name: "a leader keeps sending what a follower rejects",
		Rule: "After a rejection, the leader lowers nextIndex. " +
			"If a snapshot has replaced that entry, it sends the snapshot.",
		Source:      "Rules for servers, leaders; section 7",
		Consequence: "The follower never catches up.",
	}
	BlockedByApply = &trace.Mistake{
		Name:        "a request gets no reply while its receiver applies an entry",
		Rule:        "A member handles requests at any time, even while it applies entries.",
		Source:      "Section 5.1",
		Consequence: "The state machine may call the member before it takes the next entry.",
	}
	BlockedByRPC = &trace.Mistake{
		Name:        "a request gets no reply while its receiver waits for one",
		Rule:        "A member handles requests at any time, even while it waits for replies.",
		Source:      "Section 5.1",
		Consequence: "Two members that wait for each other's replies wait forever.",
	}
)
