package display

// Role is a member's Raft role, or RoleDown if it is not running.
type Role string

// The Raft roles, plus RoleDown for a member that is not running.
const (
	RoleFollower     Role = "follower"
	RolePreCandidate Role = "pre-candidate"
	RoleCandidate    Role = "candidate"
	RoleLeader       Role = "leader"
	RoleDown         Role = "down"
)

// Member is the displayed state of one cluster member: its Raft state, log tail, clock and disk.
type Member struct {
	ID   int    `json:"id"`
	Name string `json:"name"`
	Role Role   `json:"role"`
	Term uint64 `json:"term"`
	// Vote is the candidate that the member voted for in this term, or 0 if there is none.
	Vote int `json:"vote"`
	// TimerUntil is the end of the running election or heartbeat timer, or 0 if there is none.
	TimerUntil int64 `json:"timerUntil"`
	// Last, Durable and Commit are the indexes of the member's last appended, last synced and last committed entry.
	Last    uint64 `json:"last"`
	Durable uint64 `json:"durable"`
	Commit  uint64 `json:"commit"`
	// Missing counts the last entries up to Durable that a power failure would lose, because the disk is faulty.
	Missing uint64 `json:"missing,omitempty"`
	// Peers lists a leader's replication progress for each follower, or the votes that a candidate has received.
	Peers []Peer `json:"peers,omitempty"`
	// Log is the tail of the member's Raft log. The same index range is used for all members, so that they line up.
	Log []Entry `json:"log"`
	// DiskBytes is the size of the member's write-ahead log.
	DiskBytes int64 `json:"-"`
	// Kind is the member's voting status in the newest configuration.
	Kind MemberKind `json:"kind"`
	// Paused is set while the member's process is suspended.
	Paused bool `json:"paused"`
	// FatalError explains why the member can never restart, or is "" if it can.
	FatalError string `json:"fatalError,omitempty"`
	// ClockRate is the drift of the member's clock, in parts per million.
	ClockRate int64 `json:"clockRate"`
	// Faults lists what is wrong with the member's process, clock and disk, such as "disk full".
	Faults []string `json:"faults,omitempty"`
	// SnapshotIndex is the last log index that the member's newest snapshot covers, or 0 if there is no snapshot.
	SnapshotIndex uint64 `json:"snapshotIndex"`
}

// MemberKind is a member's voting status in a configuration.
type MemberKind string

// The voting statuses that a member can have.
const (
	MemberVoter MemberKind = "voter"
	// MemberLearner receives the Raft log, but does not vote.
	MemberLearner MemberKind = "learner"
	// During joint consensus, MemberJoining votes only in the new configuration, and MemberLeaving only in the old.
	MemberJoining MemberKind = "joining"
	MemberLeaving MemberKind = "leaving"
	// MemberOutsider is not in the Raft configuration: it has been removed, or has not been added yet.
	MemberOutsider MemberKind = "outsider"
)

// Entry is one entry of a member's log.
type Entry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	// Label names the entry's command, such as "lunch = pizza" or "no-op".
	Label string `json:"label"`
	// ShortLabel replaces Label where that does not fit, such as "pizza". It has at most seven characters.
	ShortLabel string `json:"shortLabel"`
	// Detail describes the entry's command without abbreviation.
	Detail string `json:"detail"`
	// IsNoOp is set if the entry has no command, such as a leader's first one.
	IsNoOp bool `json:"isNoOp,omitempty"`
	// Configuration is set if the entry changes the cluster's members.
	Configuration *Configuration `json:"configuration,omitempty"`
	// Unchanged is set for a committed request that wrote nothing, because of an error or a failed comparison.
	Unchanged bool `json:"unchanged,omitempty"`
}

// Configuration lists the IDs of a cluster's members.
type Configuration struct {
	Voters []int `json:"voters"`
	// Outgoing lists the old voters during joint consensus.
	Outgoing []int `json:"outgoing,omitempty"`
	Learners []int `json:"learners,omitempty"`
}

// Peer is a leader's replication progress for one follower, or one voter's response to a candidate.
type Peer struct {
	ID int `json:"id"`
	// Next and Match are the leader's nextIndex and matchIndex.
	Next  uint64 `json:"next"`
	Match uint64 `json:"match"`
	// Vote is the peer's response to a candidate: "granted", "refused", or "" for none.
	Vote string `json:"vote,omitempty"`
}

// BlockedLink is one direction of a network link that a partition blocks.
type BlockedLink struct {
	From int `json:"from"`
	To   int `json:"to"`
}

// OpOutcome is the result of a client's operation.
type OpOutcome string

// The outcomes of a client operation. OpRefused is a definite error: the request had no effect.
const (
	OpPending   OpOutcome = "pending"
	OpSucceeded OpOutcome = "succeeded"
	OpRefused   OpOutcome = "refused"
	OpUnknown   OpOutcome = "unknown"
)
