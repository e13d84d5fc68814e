package kv

import "errors"

// Errors for requests on keys. They use etcd's messages because clients compare the text exactly.
var (
	// ErrEmptyKey is returned when a request doesn't specify a key.
	ErrEmptyKey = errors.New("etcdserver: key is not provided")
	// ErrKeyNotFound is returned when a put with IgnoreValue or IgnoreLease targets a missing key, or when a
	// transaction contains a nil Request (an empty RequestOp in etcd's protocol).
	ErrKeyNotFound = errors.New("etcdserver: key not found")
	// ErrValueProvided is returned when a put has both IgnoreValue and a value.
	ErrValueProvided = errors.New("etcdserver: value is provided")
	// ErrLeaseProvided is returned when a put has both IgnoreLease and a lease.
	ErrLeaseProvided = errors.New("etcdserver: lease is provided")
	// ErrTooManyOps is returned when a transaction has more than MaxTxnOps comparisons or operations.
	ErrTooManyOps = errors.New("etcdserver: too many operations in txn request")
	// ErrDuplicateKey is returned when a transaction changes a key twice.
	ErrDuplicateKey = errors.New("etcdserver: duplicate key given in txn request")
	// ErrInvalidSort is returned when a range has an unknown sort order or sort target.
	ErrInvalidSort = errors.New("etcdserver: invalid sort option")
	// ErrTooLarge is returned when the encoded request is larger than MaxRequestBytes.
	ErrTooLarge = errors.New("etcdserver: request is too large")
	// ErrResponseTooLarge is returned by a server when the response would be much larger than the whole store. etcd has
	// no such limit.
	ErrResponseTooLarge = errors.New("castaway: the response is too large: read fewer keys in one transaction")
	// ErrResponseLost replaces ErrResponseTooLarge when the request includes a write. The write has taken effect.
	ErrResponseLost = errors.New("castaway: the transaction was executed, but its response is too large to send")
	// ErrTooExpensive is returned by a server when a write's comparisons and deletions would scan the store many times
	// over, blocking all other clients. etcd has no such limit.
	ErrTooExpensive = errors.New("castaway: the transaction scans too many keys: compare or delete fewer ranges in it")
	// ErrTooManyAlarms is returned by a server when a client raises alarms for too many members.
	ErrTooManyAlarms = errors.New("castaway: too many alarms are raised: disarm some first")
	// ErrCompacted is returned when a read or compaction specifies a revision that has already been compacted.
	ErrCompacted = errors.New("etcdserver: mvcc: required revision has been compacted")
	// ErrFutureRevision is returned when a read or compaction specifies a revision that doesn't exist yet.
	ErrFutureRevision = errors.New("etcdserver: mvcc: required revision is a future revision")
	// ErrNoSpace is returned when a request could make the store grow while the quota is used up or the NoSpace alarm
	// is raised.
	ErrNoSpace = errors.New("etcdserver: mvcc: database space exceeded")
	// ErrNoStateMachine is returned for a CommandRequest when no user-defined state machine is configured.
	ErrNoStateMachine = errors.New("castaway: there is no state machine for commands")
	// ErrCorrupt is returned when the Corrupt alarm is raised.
	ErrCorrupt = errors.New("etcdserver: corrupt cluster")
)

// Errors for requests on leases, with etcd's messages.
var (
	// ErrLeaseNotFound is returned when a put or revoke specifies a lease that doesn't exist.
	ErrLeaseNotFound = errors.New("etcdserver: requested lease not found")
	// ErrLeaseExists is returned when a grant specifies a lease ID that is already in use.
	ErrLeaseExists = errors.New("etcdserver: lease already exists")
	// ErrTTLTooLarge is returned when a grant requests more than MaxTTL.
	ErrTTLTooLarge = errors.New("etcdserver: too large lease TTL")
)

// Errors for requests to a cluster, with etcd's messages.
var (
	// ErrNoLeader is returned when a request requires a leader and the member doesn't know of one.
	ErrNoLeader = errors.New("etcdserver: no leader")
	// ErrNotLeader is returned when a request that needs the leader reaches another member.
	ErrNotLeader = errors.New("etcdserver: not leader")
	// ErrLeaderChanged is returned when the leader changed before a write was committed or a read was confirmed.
	ErrLeaderChanged = errors.New("etcdserver: leader changed")
	// ErrTimeout is returned when a read times out waiting for a leader, or when any request times out waiting for a
	// server's disk. A write that times out this way might still take effect.
	ErrTimeout = errors.New("etcdserver: request timed out")
	// ErrDeadlineExceeded is returned when a write times out waiting for a leader, in which case it has had no effect.
	// As in etcd, the message is the same as context.DeadlineExceeded's.
	ErrDeadlineExceeded = errors.New("context deadline exceeded")
	// ErrNotSupportedForLearner is returned when a learner gets a request other than a serializable read.
	ErrNotSupportedForLearner = errors.New("etcdserver: rpc not supported for learner")
	// ErrMemberNotFound is returned when the cluster has no such member.
	ErrMemberNotFound = errors.New("etcdserver: member not found")
	// ErrMemberNotLearner is returned when the member to be promoted is already a voter.
	ErrMemberNotLearner = errors.New("etcdserver: can only promote a learner member")
)

// Errors for requests that etcd's protocol can't express or that etcd's clients never send.
var (
	// ErrNotAnOperation is returned when a transaction contains something other than a range, put, delete, or
	// transaction.
	ErrNotAnOperation = errors.New(
		"kv: a request can't be a pointer, and a transaction may hold only ranges, puts, deletes, and transactions")
	// ErrUnknownAlarm is returned when an alarm request has an unknown action or alarm.
	ErrUnknownAlarm = errors.New("kv: unknown alarm or alarm action")
	// ErrUnknownAuthAction is returned when an AuthRequest has an unknown action.
	ErrUnknownAuthAction = errors.New("kv: unknown action on users or roles")
)

// Limits on requests. They are etcd's defaults.
const (
	// MaxTxnOps is the maximum number of comparisons in a transaction, and of operations in each branch. A nested
	// transaction gets its parent's limit minus the longest of the parent's Compare, Success and Failure lists.
	MaxTxnOps = 128
	// MaxRequestBytes is the maximum size of an encoded request: 1.5 MiB. It does not apply to reads.
	MaxRequestBytes = 1536 * 1024
)
