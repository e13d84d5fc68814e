package outcome

import (
	"context"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// Table has all outcomes, in the order of their declarations.
var Table []*Outcome

func add(o Outcome) *Outcome {
	Table = append(Table, &o)
	return &o
}

var errBrokenConnection = status.Error(codes.Unavailable, "error reading from server: EOF")

// What happens to a request.
var (
	LostResponse = add(Outcome{
		Name: "lost response", Needs: Write, Kind: faults.LostResponse,
		Text: "a write takes effect, but its client receives an error",
	})
	LateWrite = add(Outcome{
		Name: "delayed request", Needs: Write, Kind: faults.LateWrite,
		Text: "a write returns an error but takes effect later",
	})
	LostRequest = add(Outcome{
		Name: "lost request", Needs: Request, Kind: faults.LostRequest,
		Text: "a request has no effect, and its client receives an error",
	})
	StaleRead = add(Outcome{
		Name: "stale read", Needs: Local, Kind: faults.Partition,
		Text: "a lagging member serves a serializable read, `Leases`, `Status`, or a watch without a revision",
	})
	Compacted = add(Outcome{
		Name: "compaction", Needs: NeedsHistory, Kind: faults.Compaction,
		Text: "a read of an old revision fails, or a watch is canceled",
		Err:  rpctypes.ErrGRPCCompacted,
	})
	BrokenStream = add(Outcome{
		Name: "broken stream", Needs: Streamed, Kind: faults.BrokenStream,
		Text: "`GetStream` returns some of its keys and then an error",
		Err:  errBrokenConnection,
	})
	CompactedStream = add(Outcome{
		Name: "compacted stream", Needs: Streamed, Kind: faults.Compaction,
		Text: "`GetStream` returns some of its keys, but its revision is compacted before the rest",
		Err:  rpctypes.ErrGRPCCompacted,
	})
	NewTerm = add(Outcome{
		Name: "new term or member", Kind: faults.Transfer,
		Text: "the term, leader, and responding member differ between responses",
	})
	HeldMessage = add(Outcome{
		Name: "delay", Class: Delay, Needs: Message, Kind: faults.ClientPartition,
		Text: "a request or an event is held back while time passes",
	})
	SlowResponse = add(Outcome{
		Name: "slow response", Class: Delay, Needs: Request, Kind: faults.SlowResponse,
		Text: "later responses and events overtake a response",
	})
)

// The errors of a request. Explore tries the first that applies before the others.
var (
	BrokenConnection = add(Outcome{
		Name: "broken connection", Class: Ambiguous, Needs: Request,
		Text: "a request fails with gRPC's code `Unavailable`, which can happen at any time",
		Err:  errBrokenConnection,
	})
	OwnDeadline = add(Outcome{
		Name: "missed deadline", Class: Ambiguous, Needs: Deadline,
		Text: "the client's own deadline passes (`Explore` waits up to a minute for it)",
		Err:  context.DeadlineExceeded,
	})
	Timeout = add(Outcome{
		Name: "timeout", Class: Ambiguous, Needs: Unrepeated | Patient, Kind: faults.Crash,
		Text: "etcd gives up on a request after 7 seconds",
		Err:  rpctypes.ErrGRPCTimeout,
	})
	LeaderFailed = add(Outcome{
		Name: "timeout at a new leader", Class: Ambiguous, Needs: Proposal | Unrepeated | Patient, Kind: faults.Crash,
		Text: "a request times out at a member that was just elected",
		Err:  rpctypes.ErrGRPCTimeoutDueToLeaderFail,
	})
	PeerLost = add(Outcome{
		Name: "timeout without peers", Class: Ambiguous, Needs: Proposal | Unrepeated | Patient, Kind: faults.Partition,
		Text: "a request times out at a member that can't reach the leader or a quorum",
		Err:  rpctypes.ErrGRPCTimeoutDueToConnectionLost,
	})
	NoLeader = add(Outcome{
		Name: "missing leader", Class: Refusal, Needs: RequiresLeader, Kind: faults.QuorumLoss,
		Text: "a request with `WithRequireLeader` reaches a member that has no leader",
		Err:  rpctypes.ErrGRPCNoLeader,
	})
	LeaderChanged = add(Outcome{
		Name: "leader change", Class: Refusal, Needs: Linearizable | Unrepeated, Kind: faults.Crash,
		Text: "the leader changes during a read-only transaction or `GetStream`",
		Err:  rpctypes.ErrGRPCLeaderChanged,
	})
	ProposalDropped = add(Outcome{
		Name: "dropped proposal", Class: Refusal, Needs: Proposal | Unrepeated, Kind: faults.Transfer,
		Text: "a write arrives while the leader is transferring its leadership",
		Err:  status.Error(codes.Unknown, "raft proposal dropped"),
	})
	TooManyRequests = add(Outcome{
		Name: "overloaded member", Class: Refusal, Needs: Proposal, Kind: faults.Overload,
		Text: "the member has too many entries to apply",
		Err:  rpctypes.ErrGRPCRequestTooManyRequests,
	})
	NoSpace = add(Outcome{
		Name: "full database", Class: Refusal, Needs: Growing, Kind: faults.Overload,
		Text: "a put or a new lease exceeds the quota",
		Err:  rpctypes.ErrGRPCNoSpace,
	})
	InvalidToken = add(Outcome{
		Name: "expired token", Class: Refusal, Kind: faults.TokenExpiry,
		Text: "a member has forgotten the client's login",
		Err:  rpctypes.ErrGRPCInvalidAuthToken,
	})
)

// What happens to a watch.
var (
	Resumed = add(Outcome{
		Name: "resumed watch", Needs: Events, Kind: faults.WatchLag,
		Text: "a watch loses its connection and then receives several revisions in one response",
	})
	Backlog = add(Outcome{
		Name: "split backlog", Needs: Behind, Kind: faults.WatchLag,
		Text: "several responses have the same revision in their header, which is ahead of their events",
	})
	MissingPrevKV = add(Outcome{
		Name: "missing PrevKv", Needs: PrevKV, Kind: faults.Compaction,
		Text: "an event is missing the key's previous value, which was compacted",
	})
	LeaderlessWatch = add(Outcome{
		Name: "leaderless watch", Needs: Watch | RequiresLeader, Kind: faults.QuorumLoss,
		Text: "a watch with `WithRequireLeader` is canceled",
		Err:  rpctypes.ErrGRPCNoLeader,
	})
	SilentWatch = add(Outcome{
		Name: "silent watch", Kind: faults.IsolatedMember,
		Text: "a watch stops receiving events, unless it requires a leader and uses a gRPC keep-alive",
	})
)

// What happens to a lease, and to the program.
var (
	ExpiredLease = add(Outcome{
		Name: "expired lease", Needs: Lease, Kind: faults.LeaseOutage,
		Text: "a lease expires before its holder finds out",
	})
	ExtendedLease = add(Outcome{
		Name: "extended lease", Needs: Expiring, Kind: faults.Transfer,
		Text: "a lease outlives its TTL because each new leader resets its timer",
	})
	LostSession = add(Outcome{
		Name: "lost session", Needs: Session, Kind: faults.LeaseOutage,
		Text: "renewals go unanswered, so a session ends while its lease still exists",
	})
	ProgramCrash = add(Outcome{
		Name: "program crash", Needs: Process, Kind: faults.ProgramCrash,
		Text: "a `Process` dies and restarts, either before or after its leases expire",
	})
	ProgramPause = add(Outcome{
		Name: "program pause", Needs: Touch, Kind: faults.ProgramPause,
		Text: "a lease expires while a goroutine is suspended just before `Touch` or, under `Run`, a request",
	})
)

// What an operator does.
var (
	DeletedKey = add(Outcome{
		Name: "deleted key", Needs: LeasedKey, Kind: faults.KeyDeletion,
		Text: "a key disappears while its lease lives on",
	})
	Restored = add(Outcome{
		Name: "restored backup", Kind: faults.Restore,
		Text: "acknowledged writes are lost, and the revision goes backward",
	})
	Wiped = add(Outcome{
		Name: "wiped cluster", Kind: faults.Wipe,
		Text: "all keys, leases, and users are lost",
	})
	Replaced = add(Outcome{
		Name: "replaced member", Kind: faults.Replacement,
		Text: "an endpoint is permanently gone, and a new one appears in the member list",
	})
)

// What nothing does by itself.
var (
	_ = add(Outcome{
		Name: "graceful shutdown", Class: Never,
		Text: "a request fails because its member is shutting down, and might still take effect",
		Err:  rpctypes.ErrGRPCStopped,
	})
	_ = add(Outcome{
		Name: "lagging leader", Class: Never,
		Text: "a new leader is too far behind to serve a lease request",
		Err:  rpctypes.ErrGRPCTimeoutWaitAppliedIndex,
	})
	_ = add(Outcome{
		Name: "deposed lessor", Class: Never,
		Text: "the leader steps down during a renewal, which fails with the code `Unknown`",
	})
	_ = add(Outcome{
		Name: "corruption alarm", Class: Never,
		Text: "one member's data differs from the others'",
		Err:  rpctypes.ErrGRPCCorrupt,
	})
	_ = add(Outcome{
		Name: "upgrade", Class: Never,
		Text: "the members run different versions of etcd",
		Err:  rpctypes.ErrGRPCNotCapable,
	})
	_ = add(Outcome{
		Name: "rejected connection", Class: Never,
		Text: "TLS, DNS, or a proxy fails",
	})
)
