package check

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// Mistake identifies a common bug in Raft implementations, such as not persisting the vote.
type Mistake int

// The mistakes that can be diagnosed from outside a member.
const (
	VoteNotSaved Mistake = iota
	VotesTwice
	CandidateVotesForRival
	TermNotSaved
	TermDecreases
	LogNotSaved
	EntriesLost
	StaleVotesCounted
	OldTermAccepted
	LogsNotCompared
	PreviousNotCompared
	TruncateAlways
	OldTermCommit
	CommitWithoutMajority
	CommitBeyondMatch
	WrongIndexAfterSnapshot
	TimerAlwaysReset
	TooFewVotes
	NotElected
	NoSecondElection
	HeartbeatNotCompared
	SuffixKept
	ConflictKept
)

// mistakeText holds the sentences with which a failure report explains a Mistake.
type mistakeText struct {
	diagnosis string
	// rule is the requirement that the mistake violates, and ruleSource where the Raft paper states it.
	rule, ruleSource string
	// consequence explains the harm that this mistake in a Raft implementation does.
	consequence string
	// relatedBug names the injectable bug in raftsim/bugs that has the same cause.
	relatedBug string
}

// Explain sets m as the likely mistake of failure f, with the violated rule and its consequence.
func (m Mistake) Explain(f *trace.Finding) {
	text := mistakeTexts[m]
	f.Mistake, f.Rule, f.RuleSource = text.diagnosis, text.rule, text.ruleSource
	f.Consequence, f.RelatedBug = text.consequence, text.relatedBug
}

// mistakeTexts holds the sentences with which a failure report explains each common Raft bug.
var mistakeTexts = map[Mistake]mistakeText{
	VoteNotSaved: {
		diagnosis:   "the vote is not saved",
		rule:        "A member saves its vote before it replies.",
		ruleSource:  "State, persistent on all servers: votedFor",
		consequence: "After a restart it votes again in the same term. Then two candidates can both win.",
		relatedBug:  "vote-not-persisted",
	},
	VotesTwice: {
		diagnosis:   "a second vote in the same term",
		rule:        "A member votes only if it has not yet voted for another candidate in this term.",
		ruleSource:  "RequestVote, receiver, 2",
		consequence: "Two candidates can both win the same term.",
		relatedBug:  "vote-cleared-in-term",
	},
	CandidateVotesForRival: {
		diagnosis:   "a candidate votes for another one in its own term",
		rule:        "A candidate has voted for itself, so its vote for this term is used up.",
		ruleSource:  "Rules for servers, candidates",
		consequence: "If its own vote was already counted, two candidates can both win.",
		relatedBug:  "vote-cleared-in-term",
	},
	TermNotSaved: {
		diagnosis:   "the term is not saved",
		rule:        "A member saves its term before it replies.",
		ruleSource:  "State, persistent on all servers: currentTerm",
		consequence: "After a restart it accepts leaders and votes of stale terms.",
		relatedBug:  "vote-not-persisted",
	},
	TermDecreases: {
		diagnosis:   "the term decreases",
		rule:        "A member adopts a term from a message only if it is higher than its own.",
		ruleSource:  "Rules for servers, all servers",
		consequence: "It votes once more in a term in which it has already voted. Replies can arrive late.",
	},
	LogNotSaved: {
		diagnosis:   "the log is not saved",
		rule:        "A member saves new entries before it replies.",
		ruleSource:  "State, persistent on all servers: log",
		consequence: "The leader counts an entry as committed, and a restart removes a copy of it.",
		relatedBug:  "ack-before-fsync",
	},
	EntriesLost: {
		diagnosis:   "entries disappear from the log",
		rule:        "Only an entry that conflicts with the leader's is deleted, with all that follow it.",
		ruleSource:  "AppendEntries, receiver, 3",
		consequence: "The leader counts on copies that no longer exist.",
		relatedBug:  "truncate-without-conflict",
	},
	StaleVotesCounted: {
		diagnosis:   "votes of an earlier term are counted",
		rule:        "A candidate becomes leader with votes from a majority in its current term.",
		ruleSource:  "Rules for servers, candidates",
		consequence: "Replies can arrive late. Two members can then lead the same term.",
		relatedBug:  "stale-vote-counted",
	},
	OldTermAccepted: {
		diagnosis:   "a request of an old term is accepted",
		rule:        "A member rejects requests whose term is lower than its own.",
		ruleSource:  "RequestVote and AppendEntries, receiver, 1",
		consequence: "A leader that was replaced can still change logs.",
	},
	LogsNotCompared: {
		diagnosis: "the logs are not compared before a vote",
		rule: "A member votes only for candidates whose log is at least as up to date. " +
			"The later last term wins, then the longer log.",
		ruleSource:  "RequestVote, receiver, 2, and section 5.4.1",
		consequence: "A member without committed entries can become leader, and delete them everywhere.",
		relatedBug:  "uptodate-by-length",
	},
	PreviousNotCompared: {
		diagnosis:   "the entry before the new ones is not compared",
		rule:        "A member rejects entries if its log has no entry with prevLogTerm at prevLogIndex.",
		ruleSource:  "AppendEntries, receiver, 2",
		consequence: "Two logs then differ before an entry that both have.",
	},
	TruncateAlways: {
		diagnosis:  "the log is truncated without a conflict",
		rule:       "Only an entry that conflicts with a new one is deleted, with all that follow it.",
		ruleSource: "AppendEntries, receiver, 3",
		consequence: "Messages can arrive late or twice. " +
			"An old one then deletes entries that were already counted as committed.",
		relatedBug: "truncate-without-conflict",
	},
	OldTermCommit: {
		diagnosis:   "an entry of an earlier term is committed by counting",
		rule:        "A leader only counts copies of entries of its own term. Earlier entries are committed with them.",
		ruleSource:  "Rules for servers, leaders, last rule; Figure 8",
		consequence: "Another member can still win without the old entry, and replace it.",
		relatedBug:  "commit-old-term",
	},
	CommitWithoutMajority: {
		diagnosis: "an entry is committed without a majority",
		rule: "A leader commits an entry when a majority of matchIndex values reach it. " +
			"They start at 0 after each election.",
		ruleSource:  "Rules for servers, leaders; volatile state on leaders",
		consequence: "A member without the entry can become leader, and the entry is lost.",
		relatedBug:  "quorum-miscounted",
	},
	CommitBeyondMatch: {
		diagnosis:   "commitIndex goes beyond the last new entry",
		rule:        "A follower sets commitIndex to the smaller of leaderCommit and the index of the last new entry.",
		ruleSource:  "AppendEntries, receiver, 5",
		consequence: "After the last new entry there can be old ones that the leader does not have.",
		relatedBug:  "commit-past-verified",
	},
	TimerAlwaysReset: {
		diagnosis: "the election timer is reset by every request",
		rule: "The election timer is reset only by a request of the current leader, " +
			"or when the member grants its vote.",
		ruleSource:  "Rules for servers, followers",
		consequence: "Old messages, or a member that can't win, keep the others from electing a leader.",
	},
	WrongIndexAfterSnapshot: {
		diagnosis:   "indices are wrong after a snapshot",
		rule:        "A snapshot contains the log up to lastIncludedIndex. The next entry has the index after it.",
		ruleSource:  "Section 7; InstallSnapshot",
		consequence: "Members compare the wrong entries, and apply some twice or never.",
		relatedBug:  "snapshot-truncates-newer",
	},
	TooFewVotes: {
		diagnosis:   "a candidate wins with too few votes",
		rule:        "A candidate needs granted votes from more than half of all members, and counts each member once.",
		ruleSource:  "Rules for servers, candidates",
		consequence: "Two candidates can both win the same term, or one can win without committed entries.",
		relatedBug:  "quorum-miscounted",
	},
	NotElected: {
		diagnosis:   "a member acts as leader of a term that it has not won",
		rule:        "Only the winner of a term sends AppendEntries in it. Check the role whenever you take the lock.",
		ruleSource:  "Rules for servers, leaders",
		consequence: "A goroutine that a leader has started can run after the term has changed.",
	},
	NoSecondElection: {
		diagnosis:   "a candidate does not try again",
		rule:        "If its election timeout elapses, a candidate starts a new election.",
		ruleSource:  "Rules for servers, candidates",
		consequence: "After a split vote or lost messages, all members remain candidates.",
	},
	HeartbeatNotCompared: {
		diagnosis:   "a heartbeat is accepted without comparing the logs",
		rule:        "A heartbeat is an AppendEntries like any other: it is rejected if prevLogTerm does not match.",
		ruleSource:  "AppendEntries, receiver, 2",
		consequence: "The leader believes that the member has entries which it lacks, and counts them.",
	},
	ConflictKept: {
		diagnosis:   "an entry that conflicts with the leader's is kept",
		rule:        "An entry with the index of a new one but another term is deleted, with all that follow it.",
		ruleSource:  "AppendEntries, receiver, 3",
		consequence: "The member acknowledges the leader's entry, and applies that of a deposed leader.",
	},
	SuffixKept: {
		diagnosis:   "entries after a snapshot that contradicts them are kept",
		rule:        "A member that lacks the last entry of a snapshot discards its whole log.",
		ruleSource:  "Figure 13, receiver, 6 and 7",
		consequence: "The log ends in an older term than its snapshot, so the member votes for outdated candidates.",
	},
}
