package trace

// Property is something that must hold in every run.
type Property string

// The properties, and then the rules of Figure 2. [Properties] defines them.
const (
	ElectionSafety     Property = "ElectionSafety"
	LogMatching        Property = "LogMatching"
	LeaderCompleteness Property = "LeaderCompleteness"
	StateMachineSafety Property = "StateMachineSafety"
	ApplyOrder         Property = "ApplyOrder"
	AppliedOnce        Property = "AppliedOnce"
	Index              Property = "Index"
	LeaderTerm         Property = "LeaderTerm"
	Linearizability    Property = "Linearizability"
	Liveness           Property = "Liveness"
	ClientProgress     Property = "ClientProgress"
	NoDeadlock         Property = "NoDeadlock"
	NoPanic            Property = "NoPanic"
	NoDataRace         Property = "NoDataRace"

	SingleVote     Property = "SingleVote"
	CurrentTerm    Property = "CurrentTerm"
	MajorityVotes  Property = "MajorityVotes"
	KeptEntries    Property = "KeptEntries"
	EntryTerms     Property = "EntryTerms"
	LeaderCommit   Property = "LeaderCommit"
	FollowerCommit Property = "FollowerCommit"
)

// IsLiveness reports whether p is violated by something that does not happen in time.
func (p Property) IsLiveness() bool { return p == Liveness || p == ClientProgress }

// Definition is the fixed text of a property.
type Definition struct {
	// Statement is in terms of what the test can observe.
	Statement string
	// UsualCauses is general advice. It says nothing about a particular run.
	UsualCauses string
	// IsRule is set for a rule of Figure 2. A Raft may deviate from one and still be safe, so that is only a warning.
	IsRule bool
}

// Properties defines each property. Figures and sections are those of the Raft paper.
var Properties = map[Property]Definition{
	ElectionSafety: {
		Statement: "In a term, only one member acts as leader, by sending AppendEntries or InstallSnapshot, or by " +
			"saying that it leads (Figure 3).",
		UsualCauses: "A vote is cleared within a term, or lost in a restart. A late reply counts for a later " +
			"election. A goroutine of a former leader reads the new term, and sends without checking its " +
			"role under the same lock.",
	},
	LogMatching: {
		Statement: "If two requests carry an entry with the same index and term, it has the same command in both, " +
			"and the entry that they carry before it has the same term (Figure 3).",
		UsualCauses: "A request shares its entries with the log instead of copying them, or its fields are read " +
			"under different locks. An index is off after a snapshot. A follower keeps a conflicting entry.",
	},
	LeaderCompleteness: {
		Statement: "Once a command is applied, no leader of a later term sends or accepts another one for its " +
			"index (Figure 3).",
		UsualCauses: "An entry is committed too early. A follower loses entries that it has acknowledged, to a late " +
			"AppendEntries, a snapshot or a restart. A voter compares logs wrongly. An index is off after a snapshot.",
	},
	StateMachineSafety: {
		Statement: "All members apply the same command at an index, and a snapshot holds the commands up to its " +
			"index (Figure 3).",
		UsualCauses: "A follower raises commitIndex beyond what a request has confirmed, or keeps a conflicting " +
			"entry. A leader commits too early. A position in the log, or the bytes of a snapshot, are " +
			"outdated after an unlock or a restart.",
	},
	ApplyOrder: {
		Statement: "From its start or a snapshot on, a member applies each command once, in the order of the log, " +
			"and no snapshot of an earlier index (Figure 2).",
		UsualCauses: "Several goroutines apply entries or snapshots. lastApplied moves backward, or is not set by a " +
			"snapshot or a restart. The snapshot or its index is not saved with the state in one step, or not " +
			"restored. A late InstallSnapshot is accepted.",
	},
	AppliedOnce: {
		Statement:   "A command that was proposed once is applied at one index.",
		UsualCauses: "A follower appends the entries of a repeated request again. An index is off after a snapshot.",
	},
	Index: {
		Statement: "A member that accepts a command returns an index that is new in its term. If the command is " +
			"committed, it is applied at that index.",
		UsualCauses: "The result is computed before the append, or under another lock. An index is off after a " +
			"snapshot or a restart. A follower appends at the end of its log, not after prevLogIndex.",
	},
	LeaderTerm: {
		Statement:   "A member that accepts a command returns a term in which it has sent RequestVote.",
		UsualCauses: "A leader's term is raised, by a message or a late election, but it keeps its role.",
	},
	Linearizability: {
		Statement: "Each operation of a client takes effect once, between its call and its return (section 8).",
		UsualCauses: "A repeated request is applied again, or a snapshot lacks the table of such requests. A read " +
			"bypasses the log. A server responds before the entry is applied, or when another one is " +
			"applied at its index.",
	},
	Liveness: {
		Statement: "While a majority runs and can communicate, a leader is elected, and all running members " +
			"apply new commands, even if old requests arrive again. Unless something is blocked, the events are the " +
			"last of their kind at each member, however old.",
		UsualCauses: "A mutex is held during an RPC or a send on a channel. The election timer is not restarted, or " +
			"is reset by rejected requests. nextIndex is stuck at a rejection or a snapshot. The goroutine " +
			"that applies is not woken.",
	},
	ClientProgress: {
		Statement: "While a majority runs and can communicate, each operation of a client returns. The events have " +
			"the oldest unfinished one, its last request, and the last reply of each member to it.",
		UsualCauses: "A clerk reuses a reply, in which gob leaves old values, or it does not try every server. A " +
			"server does not answer a repeated request, or waits forever for an entry that was replaced. The " +
			"goroutine that applies is blocked. If nothing is committed, test the Raft alone.",
	},
	NoDeadlock: {
		Statement: "Each mutex is unlocked again.",
		UsualCauses: "A return skips the Unlock. A method that locks calls another that does, perhaps through the " +
			"state machine, which may call Snapshot. Two mutexes are locked in different orders.",
	},
	NoPanic: {
		Statement: "The program neither panics nor exits.",
		UsualCauses: "An index from a late message, or from before an unlock, is outside the log after a snapshot or " +
			"a truncation. nextIndex and matchIndex are left over from an earlier term.",
	},
	NoDataRace: {
		Statement:   "No goroutine writes a variable while another one uses it.",
		UsualCauses: "A field is read without the lock. A request shares its entries with the log.",
	},
	SingleVote: {
		IsRule:      true,
		Statement:   "In a term, a member votes for one candidate, and a candidate for itself.",
		UsualCauses: "votedFor is cleared although the term is the same, or it is not saved or not restored.",
	},
	CurrentTerm: {
		IsRule: true,
		Statement: "A reply has its sender's term, which never decreases, not even in a restart. A request of an " +
			"earlier term is rejected.",
		UsualCauses: "A term is adopted without a comparison with the current one, or it is not saved or not " +
			"restored.",
	},
	MajorityVotes: {
		IsRule: true,
		Statement: "A member acts as leader of a term only with the votes of a majority in it. The events show " +
			"every vote that it received for that term.",
		UsualCauses: "A late reply counts for a later election. A goroutine sends, or becomes leader, without " +
			"checking its term and role again.",
	},
	KeptEntries: {
		IsRule: true,
		Statement: "A member neither sends nor grants a RequestVote whose last entry is older than one that it has " +
			"acknowledged, sent or applied, unless a later leader replaced them.",
		UsualCauses: "A follower replies with success but does not store or save the entries. A late request or a " +
			"snapshot truncates its log, or leaves conflicting entries at its end. A voter compares logs wrongly.",
	},
	EntryTerms: {
		IsRule: true,
		Statement: "Messages agree on the term at an index that is applied, acknowledged, or followed by the same " +
			"entry. An entry's term is at most that of a request that carries it.",
		UsualCauses: "A request shares its entries with the log, or its term is from before an unlock. The term of a " +
			"snapshot's last entry is not stored, or is taken from elsewhere. A follower keeps a conflicting entry.",
	},
	LeaderCommit: {
		IsRule: true,
		Statement: "A leader commits only up to an entry of its own term that a majority has acknowledged (see " +
			"also Figure 8). The events include each follower's highest confirmed AppendEntries of that term.",
		UsualCauses: "The term of the entry is not checked. matchIndex is set from the log instead of the request, " +
			"by a reply of an earlier term, or not reset after an election.",
	},
	FollowerCommit: {
		IsRule: true,
		Statement: "A follower applies an entry only if one request both reaches its index and commits it, or " +
			"if it was allowed to commit it as leader.",
		UsualCauses: "commitIndex is limited by the end of the log, instead of by the last entry of the request.",
	},
}
