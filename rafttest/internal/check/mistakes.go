package check

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// Mistake is a usual way to miss what Figure 2 of the paper asks for.
type Mistake int

// The mistakes that messages show.
const (
	VoteNotSaved Mistake = iota
	VotesTwice
	CandidateVotes
	TermNotSaved
	TermGoesBack
	LogNotSaved
	EntriesLost
	OldVotes
	OldTermAccepted
	LogsNotCompared
	PreviousNotCompared
	TruncateAlways
	OldTermCommit
	CommitWithoutMajority
	CommitBeyondMatch
	SnapshotIndex
	TimerReset
)

// mistake explains one of them.
type mistake struct {
	words string
	// rule is what Figure 2 asks for, and where is the box that says it.
	rule, where string
	// why says what harm it does, and story is the bug on the site with the same cause.
	why, story string
}

// Explain names the mistake in a finding, and says what Figure 2 asks for.
func (m Mistake) Explain(f *trace.Finding) {
	x := mistakes[m]
	f.Mistake, f.Rule, f.Where, f.Why, f.Story = x.words, x.rule, x.where, x.why, x.story
}

var mistakes = map[Mistake]mistake{
	VoteNotSaved: {
		"the vote is not saved",
		"A member saves its vote before it answers.", "State, persistent on all servers: votedFor",
		"After a restart it votes again in the same term. Then two candidates can both win.", "vote-not-persisted",
	},
	VotesTwice: {
		"a second vote in the same term",
		"A member votes only if it has not yet voted for another candidate in this term.", "RequestVote, receiver, 2",
		"Two candidates can both win the same term.", "vote-cleared-in-term",
	},
	CandidateVotes: {
		"a candidate votes for another one in its own term",
		"A candidate has voted for itself, so its vote for this term is used up.", "Rules for servers, candidates",
		"If its own vote was already counted, two candidates can both win.", "vote-cleared-in-term",
	},
	TermNotSaved: {
		"the term is not saved",
		"A member saves its term before it answers.", "State, persistent on all servers: currentTerm",
		"After a restart it accepts leaders and votes of terms that are over.", "vote-not-persisted",
	},
	TermGoesBack: {
		"the term goes back",
		"A member takes over a term from a message only if it is higher than its own.", "Rules for servers, all servers",
		"It votes once more in a term in which it has already voted. Replies can arrive late.", "",
	},
	LogNotSaved: {
		"the log is not saved",
		"A member saves new entries before it answers.", "State, persistent on all servers: log",
		"The leader counts an entry as committed, and a restart removes a copy of it.", "ack-before-fsync",
	},
	EntriesLost: {
		"entries disappear from the log",
		"Only an entry that conflicts with the leader's is deleted, with all that follow it.", "AppendEntries, receiver, 3",
		"The leader counts on copies that no longer exist.", "truncate-without-conflict",
	},
	OldVotes: {
		"votes of an earlier term are counted",
		"A candidate becomes leader with votes from a majority in its current term.", "Rules for servers, candidates",
		"Replies can arrive late. Two members can then lead the same term.", "stale-vote-counted",
	},
	OldTermAccepted: {
		"a request of an old term is accepted",
		"A member refuses requests whose term is lower than its own.", "RequestVote and AppendEntries, receiver, 1",
		"A leader that was replaced can still change logs.", "",
	},
	LogsNotCompared: {
		"the logs are not compared before a vote",
		"A member votes only for candidates whose log is at least as up to date. The later last term wins, then the longer log.",
		"RequestVote, receiver, 2, and section 5.4.1",
		"A member without committed entries can become leader, and delete them everywhere.", "uptodate-by-length",
	},
	PreviousNotCompared: {
		"the entry before the new ones is not compared",
		"A member refuses entries if its log has no entry with prevLogTerm at prevLogIndex.", "AppendEntries, receiver, 2",
		"Two logs then differ before an entry that both have.", "",
	},
	TruncateAlways: {
		"the log is cut without a conflict",
		"Only an entry that conflicts with a new one is deleted, with all that follow it.", "AppendEntries, receiver, 3",
		"Messages can arrive late or twice. An old one then deletes entries that were already counted as committed.", "truncate-without-conflict",
	},
	OldTermCommit: {
		"an entry of an earlier term is committed by counting",
		"A leader only counts copies of entries of its own term. Earlier entries are committed with them.", "Rules for servers, leaders, last rule; Figure 8",
		"Another member can still win without the old entry, and replace it.", "commit-old-term",
	},
	CommitWithoutMajority: {
		"an entry is committed without a majority",
		"A leader commits an entry when a majority of matchIndex values reach it. They start at 0 after each election.", "Rules for servers, leaders; volatile state on leaders",
		"A member without the entry can become leader, and the entry is lost.", "quorum-miscounted",
	},
	CommitBeyondMatch: {
		"commitIndex goes beyond the last new entry",
		"A follower sets commitIndex to the smaller of leaderCommit and the index of the last new entry.", "AppendEntries, receiver, 5",
		"Behind the last new entry there can be old ones that the leader does not have.", "commit-past-verified",
	},
	TimerReset: {
		"the election timer starts again with every request",
		"The election timer starts again only when the current leader sends something, or when the member grants its vote.",
		"Rules for servers, followers",
		"Old messages, or a member that can't win, keep the others from electing a leader.", "",
	},
	SnapshotIndex: {
		"indices are wrong after a snapshot",
		"A snapshot contains the log up to lastIncludedIndex. The next entry has the index after it.", "Section 7; InstallSnapshot",
		"Members compare the wrong entries, and apply some twice or never.", "snapshot-truncates-newer",
	},
}
