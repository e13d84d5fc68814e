package property

// The names of the properties. Users see them, and scenarios contain them, so they can't change. They are untyped
// because the public fields that hold them are strings of several types.
const (
	ElectionSafety         = "ElectionSafety"
	LogMatching            = "LogMatching"
	LeaderCompleteness     = "LeaderCompleteness"
	StateMachineSafety     = "StateMachineSafety"
	LeaderAppendOnly       = "LeaderAppendOnly"
	CommittedLogAppendOnly = "CommittedLogAppendOnly"
	CommittedIsDurable     = "CommittedIsDurable"
	ToleranceIsKept        = "ToleranceIsKept"
	SyncedIsKept           = "SyncedIsKept"
	MonotonicTerm          = "MonotonicTerm"
	Liveness               = "Liveness"
	Responsiveness         = "Responsiveness"
	Progress               = "Progress"
	StateIsPossible        = "StateIsPossible"
	CommitInLog            = "CommitInLog"
	OneVote                = "OneVote"
	DurableInLog           = "DurableInLog"
	ProgressInLog          = "ProgressInLog"
	RoleFitsVote           = "RoleFitsVote"
	CommittedIsKept        = "CommittedIsKept"
	PromisesWait           = "PromisesWait"
	ConfigurationsInOrder  = "ConfigurationsInOrder"
	CompactedIsApplied     = "CompactedIsApplied"
	PieceInSnapshot        = "PieceInSnapshot"
	BytesCounted           = "BytesCounted"
	LostNeverLeads         = "LostNeverLeads"
	Linearizability        = "Linearizability"
	AppliedLog             = "AppliedLog"
	SerializableReads      = "SerializableReads"
	ExplicitRevisions      = "ExplicitRevisions"
	WatchIsComplete        = "WatchIsComplete"
	Durability             = "Durability"
	Honesty                = "Honesty"
	LockOwnership          = "LockOwnership"
	LeaseIsKept            = "LeaseIsKept"
	Fencing                = "Fencing"
	BankKeepsMoney         = "BankKeepsMoney"
	StoreIsConsistent      = "StoreIsConsistent"
	PermissionsAreEnforced = "PermissionsAreEnforced"
	TimersAreKept          = "TimersAreKept"
	MessagesAreHandled     = "MessagesAreHandled"
	LimitsAreKept          = "LimitsAreKept"
	AcksAreDurable         = "AcksAreDurable"
	RequestsAreHandled     = "RequestsAreHandled"
	CheckersAgree          = "CheckersAgree"
	ClonesAreIndependent   = "ClonesAreIndependent"
	NoPanic                = "NoPanic"
	Stability              = "Stability"
)

// All has a row for each property, in the order in which lists show them. After a change, run make generate, because
// the site has a copy of the meanings.
var All = []Property{
	{
		Name: ElectionSafety, Scope: Cluster, NeedsLeader: true, ExcusedBy: Amnesia,
		Meaning: "Each term has at most one leader.",
	},
	{
		Name: LogMatching, Scope: Cluster, NeedsLeader: true, ExcusedBy: Amnesia, Evidence: Logs | MatchingLog,
		Meaning: "If two logs have the same entry at an index, all earlier entries are the same too.",
	},
	{
		Name: LeaderCompleteness, Scope: Cluster, NeedsLeader: true, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "A new leader has all committed entries.",
	},
	{
		Name: StateMachineSafety, Scope: Cluster, NeedsLeader: true, ExcusedBy: Amnesia, Evidence: Logs | Results,
		Meaning: "All members apply the same entries in the same order, so their data is the same.",
	},
	{
		Name: LeaderAppendOnly, Scope: Cluster, NeedsLeader: true, ExcusedBy: Amnesia, Evidence: Logs | ReplacedLog,
		Meaning: "A leader only adds to its log. It never removes or replaces an entry.",
	},
	{
		Name: CommittedLogAppendOnly, Scope: Cluster, NeedsLeader: true, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "A committed entry never changes.",
	},
	{
		Name: CommittedIsDurable, Scope: Cluster, NeedsLeader: true, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "A committed entry is on the disks of a majority.",
	},
	{
		Name: ToleranceIsKept, Scope: Cluster, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "During a membership change, the cluster tolerates as many failures as before or after it.",
	},
	{
		Name: SyncedIsKept, Scope: Cluster, Evidence: Logs,
		Meaning: "If its disk works, a member keeps everything it saved across a restart.",
	},
	{
		Name: MonotonicTerm, Scope: Cluster, ExcusedBy: Amnesia,
		Meaning: "A member's term never decreases.",
	},
	{
		Name: Liveness, Scope: Cluster, IsLiveness: true, ExcusedBy: Amnesia, Evidence: Followers | Obstacles,
		Meaning: "A connected majority keeps a leader and completes requests, and connected members catch up.",
	},
	{
		Name: Responsiveness, Scope: Cluster, IsLiveness: true, Evidence: Followers | Obstacles,
		Meaning: "Without faults, every request gets a response.",
	},
	{
		Name: Progress, Scope: Cluster, IsLiveness: true, Evidence: Followers | Logs,
		Meaning: "Simulated time keeps advancing: the members never get stuck in an endless loop.",
	},
	{
		Name: StateIsPossible, Scope: Cluster, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "A member never gets into a state that Raft rules out.",
	},
	{
		Name: CommitInLog, Scope: Member, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "A running member's commit index never decreases or goes past the end of its log.",
	},
	{
		Name: OneVote, Scope: Member,
		Meaning: "A member votes for at most one candidate in a term.",
	},
	{
		Name: DurableInLog, Scope: Member, Evidence: Logs,
		Meaning: "Every entry that a member considers saved is in its log and has been synced.",
	},
	{
		Name: ProgressInLog, Scope: Member, ExcusedBy: Amnesia, Evidence: Followers | Logs,
		Meaning: "A leader's view of its followers' logs is consistent with its own log.",
	},
	{
		Name: RoleFitsVote, Scope: Member, Evidence: Logs,
		Meaning: "Candidates and leaders have voted for themselves, and no entry's term exceeds its member's.",
	},
	{
		Name: CommittedIsKept, Scope: Member, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "No leader asks a member to replace a committed entry.",
	},
	{
		Name: PromisesWait, Scope: Member, Evidence: Logs,
		Meaning: "A member doesn't send a response until the data it depends on is saved.",
	},
	{
		Name: ConfigurationsInOrder, Scope: Member, Evidence: Logs,
		Meaning: "The membership configurations in a log are in order.",
	},
	{
		Name: CompactedIsApplied, Scope: Member, Evidence: Logs,
		Meaning: "A member only deletes entries that its snapshot contains.",
	},
	{
		Name: PieceInSnapshot, Scope: Member, Evidence: Logs,
		Meaning: "No snapshot chunk extends past the end of its snapshot.",
	},
	{
		Name: BytesCounted, Scope: Member, Evidence: Logs,
		Meaning: "A leader correctly counts the bytes that are in flight or not yet committed.",
	},
	{
		Name: LostNeverLeads, Scope: Member, Evidence: Logs,
		Meaning: "A member that knows it has lost entries never leads.",
	},
	{
		Name: Linearizability, ExcusedBy: WrongData | StaleLeader,
		Meaning: "All responses fit one order in which each request takes effect between its call and return.",
	},
	{
		Name: AppliedLog, ExcusedBy: WrongData | Divergence,
		Meaning: "Each entry changes the data according to the store's rules.",
	},
	{
		Name: SerializableReads, ExcusedBy: WrongData,
		Meaning: "A stale read still shows the data as it once was, and a member never goes back in time.",
	},
	{
		Name: ExplicitRevisions, ExcusedBy: WrongData | StaleLeader,
		Meaning: "A read at an old revision returns the data from exactly that revision.",
	},
	{
		Name: WatchIsComplete, ExcusedBy: WrongData,
		Meaning: "A client that watches keys receives every change exactly once and in order.",
	},
	{
		Name: Durability, ExcusedBy: WrongData,
		Meaning: "Every acknowledged change is still in the log at the end.",
	},
	{
		Name: Honesty, ExcusedBy: WrongData | Divergence,
		Meaning: "A refused request has no effect.",
	},
	{
		Name: LockOwnership, ExcusedBy: WrongData,
		Meaning: "No two clients get a lock with the same token.",
	},
	{
		Name: LeaseIsKept, ExcusedBy: NewCluster | StaleLeader,
		Meaning: "A lease never expires earlier than its client was promised.",
	},
	{
		Name: Fencing, ExcusedBy: WrongData,
		Meaning: "A client that has lost a lock can't change what the lock protects.",
	},
	{
		Name: BankKeepsMoney, ExcusedBy: WrongData,
		Meaning: "Transfers between accounts never change the total.",
	},
	{
		Name:    StoreIsConsistent,
		Meaning: "The store behaves the same with any limits, and its counters and indexes match its data.",
	},
	{
		Name:    PermissionsAreEnforced,
		Meaning: "A request or watch is denied if and only if its caller lacks a permission.",
	},
	{
		Name: TimersAreKept, Evidence: Logs,
		Meaning: "Heartbeats, elections, and timeouts happen when they are due and no earlier.",
	},
	{
		Name: MessagesAreHandled, Evidence: Logs,
		Meaning: "A member reacts to each message as Raft specifies and sends what is needed without delay.",
	},
	{
		Name: LimitsAreKept, Evidence: Logs,
		Meaning: "Messages, logs, and the work done in one step stay within the configured limits.",
	},
	{
		Name: AcksAreDurable, Evidence: Logs,
		Meaning: "A member saves each state change before revealing it.",
	},
	{
		// A member that has forgotten its request numbers reuses them, and the leader takes those for duplicates.
		Name: RequestsAreHandled, ExcusedBy: Amnesia, Evidence: Logs,
		Meaning: "Each request gets at most one response, without delay, and each refusal has a reason.",
	},
	{
		Name:    CheckersAgree,
		Meaning: "Castaway's checker and porcupine never reach opposite verdicts on a history.",
	},
	{
		Name:    ClonesAreIndependent,
		Meaning: "A copy of a simulation continues like the original, and neither affects the other.",
	},
	{
		Name:    NoPanic,
		Meaning: "The members, the simulator, and the checkers never panic.",
	},
	{
		Name:    Stability,
		Meaning: "A healthy leader isn't replaced over and over.",
	},
}
