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
		Statement: "Only one member may act as leader in a term, whether by sending AppendEntries or InstallSnapshot " +
			"or by reporting that it leads (Figure 3).",
		UsualCauses: "A vote is cleared within a term or lost in a restart. A late reply is counted in a later " +
			"election. A former leader's goroutine reads the new term and sends a request without checking its role " +
			"under the same lock.",
	},
	LogMatching: {
		Statement: "If two requests carry an entry with the same index and term, they must agree on its command and " +
			"on the term of the entry before it (Figure 3).",
		UsualCauses: "A request shares its entries with the log instead of copying them, or its fields are read " +
			"without holding the lock throughout. An index is off after a snapshot. A follower keeps a conflicting " +
			"entry.",
	},
	LeaderCompleteness: {
		Statement: "Once a command is applied, no leader of a later term may send or accept a different command at " +
			"its index (Figure 3).",
		UsualCauses: "An entry is committed too early. A late AppendEntries, a snapshot, or a restart makes a " +
			"follower lose entries it has acknowledged. A voter compares logs incorrectly. An index is off after a " +
			"snapshot.",
	},
	StateMachineSafety: {
		Statement: "All members must apply the same command at each index, and a snapshot must contain the commands " +
			"up to its index (Figure 3).",
		UsualCauses: "A follower raises commitIndex beyond what a request has confirmed, or it keeps a conflicting " +
			"entry. A leader commits too early. A log position or a snapshot's data is out of date after an unlock " +
			"or a restart.",
	},
	ApplyOrder: {
		Statement: "After starting or applying a snapshot, a member must apply each later command once, in log " +
			"order, and never apply an older snapshot (Figure 2).",
		UsualCauses: "Several goroutines apply entries or snapshots. lastApplied moves backward or isn't set after a " +
			"snapshot or a restart. The snapshot or its index isn't saved atomically with the state, or it isn't " +
			"restored. A late InstallSnapshot is accepted.",
	},
	AppliedOnce: {
		Statement: "A command that was proposed once must be applied at only one index.",
		UsualCauses: "A follower appends the same entries again when a request is duplicated. An index is off after " +
			"a snapshot.",
	},
	Index: {
		Statement: "When a member accepts a command, it must return an index that it hasn't used in that term. If " +
			"the command is committed, it must be applied at that index.",
		UsualCauses: "The index is computed before the append or without holding the lock throughout. An index is " +
			"off after a snapshot or a restart. A follower appends to the end of its log instead of after " +
			"prevLogIndex.",
	},
	LeaderTerm: {
		Statement:   "When a member accepts a command, it must return a term in which it has sent RequestVote.",
		UsualCauses: "A message or a late election raises a leader's term, but the leader doesn't step down.",
	},
	Linearizability: {
		Statement: "Each client operation must take effect once, between its call and its return (section 8).",
		UsualCauses: "A retried request is applied again, or snapshots omit the table that detects duplicates. A " +
			"read bypasses the log. A server responds before its entry is applied, or after a different entry is " +
			"applied at that index.",
	},
	Liveness: {
		Statement: "As long as a majority is running and connected, a leader must be elected and all running members " +
			"must apply new commands, even if old requests are redelivered. Unless something is blocked, the events " +
			"below are each member's most recent of each kind, however old.",
		UsualCauses: "A mutex is held during an RPC or a channel send. The election timer isn't restarted, or " +
			"rejected requests reset it. nextIndex gets stuck after a rejection or a snapshot. The goroutine that " +
			"applies entries isn't woken up.",
	},
	ClientProgress: {
		Statement: "As long as a majority is running and connected, every client operation must return. The events " +
			"below show the oldest unfinished operation, its last request, and each member's last reply.",
		UsualCauses: "A clerk reuses a reply struct, in which gob leaves old values, or it doesn't try every server. " +
			"A server ignores a retried request or waits forever for an entry that was replaced. The goroutine that " +
			"applies entries is blocked. If nothing is being committed, test the Raft by itself.",
	},
	NoDeadlock: {
		Statement: "Every locked mutex must eventually be unlocked.",
		UsualCauses: "A return skips the Unlock. A method that holds the lock calls another that takes it, perhaps " +
			"through the state machine, which can call Snapshot. Two mutexes are locked in different orders.",
	},
	NoPanic: {
		Statement: "The program must not panic or exit.",
		UsualCauses: "An index that came from a late message or was read before an unlock is no longer in the log " +
			"because of a snapshot or a truncation. nextIndex and matchIndex are left over from an earlier term.",
	},
	NoDataRace: {
		Statement:   "No goroutine may write a variable while another is using it.",
		UsualCauses: "A field is read without the lock. A request shares its entries with the log.",
	},
	SingleVote: {
		IsRule:      true,
		Statement:   "A member may vote for only one candidate per term, and a candidate's vote goes to itself.",
		UsualCauses: "votedFor is cleared although the term hasn't changed, or it isn't saved and restored.",
	},
	CurrentTerm: {
		IsRule: true,
		Statement: "A reply must carry its sender's term, which never decreases, even across a restart. A request " +
			"from an earlier term must be rejected.",
		UsualCauses: "A term is adopted without comparing it with the current one, or it isn't saved and restored.",
	},
	MajorityVotes: {
		IsRule: true,
		Statement: "A member may act as leader only after a majority has voted for it in that term. The events below " +
			"show every vote it received for the term.",
		UsualCauses: "A late reply is counted in a later election. A goroutine sends a request or becomes leader " +
			"without rechecking its term and role.",
	},
	KeptEntries: {
		IsRule: true,
		Statement: "A member must not send or grant a RequestVote whose last entry is older than an entry it has " +
			"acknowledged, sent, or applied, unless a later leader has replaced that entry.",
		UsualCauses: "A follower reports success without storing or saving the entries. A late request or a snapshot " +
			"truncates its log or leaves conflicting entries at the end. A voter compares logs incorrectly.",
	},
	EntryTerms: {
		IsRule: true,
		Statement: "Messages must agree on the term of any entry that has been applied, acknowledged, or followed by " +
			"the same entry. An entry's term can't be higher than the term of the request that carries it.",
		UsualCauses: "A request shares its entries with the log, or its term was read before an unlock. The term of " +
			"a snapshot's last entry isn't stored or comes from the wrong place. A follower keeps a conflicting entry.",
	},
	LeaderCommit: {
		IsRule: true,
		Statement: "A leader may advance commitIndex only to an entry from its own term that a majority has " +
			"acknowledged (see also Figure 8). The events below include the highest AppendEntries that each follower " +
			"confirmed in that term.",
		UsualCauses: "The entry's term isn't checked. matchIndex is set from the log instead of the request, is set " +
			"by a reply from an earlier term, or isn't reset after an election.",
	},
	FollowerCommit: {
		IsRule: true,
		Statement: "A follower may apply an entry only if a single request both confirms the log up to that entry " +
			"and marks it as committed, or if the member was entitled to commit it while it was leader.",
		UsualCauses: "commitIndex is capped at the end of the log instead of at the request's last entry.",
	},
}
