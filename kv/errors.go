package kv

import "errors"

// The errors of requests on keys. They have etcd's texts, because clients compare them exactly.
var (
	// ErrEmptyKey is returned when a request names no key.
	ErrEmptyKey = errors.New("etcdserver: key is not provided")
	// ErrKeyNotFound is returned when a put with IgnoreValue or IgnoreLease names a key that does not exist, or an
	// operation of a transaction is a nil Request (in etcd's protocol, an empty RequestOp).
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
	// ErrResponseTooLarge is returned by a server in place of a response that is much larger than the whole store. etcd
	// has no such limit.
	ErrResponseTooLarge = errors.New("castaway: the response is too large: read fewer keys in one transaction")
	// ErrResponseLost is returned instead of ErrResponseTooLarge if the request writes. The write has taken effect.
	ErrResponseLost = errors.New("castaway: the transaction was executed, but its response is too large to send")
	// ErrTooExpensive is returned by a server for a write whose comparisons and deletions would scan the store many
	// times, and so block all other clients. etcd has no such limit.
	ErrTooExpensive = errors.New("castaway: the transaction scans too many keys: compare or delete fewer ranges in it")
	// ErrTooManyAlarms is returned by a server when a client raises alarms for very many members.
	ErrTooManyAlarms = errors.New("castaway: too many alarms are raised: disarm some first")
	// ErrCompacted is returned when a read names a compacted revision, or a compaction has already been done.
	ErrCompacted = errors.New("etcdserver: mvcc: required revision has been compacted")
	// ErrFutureRevision is returned when a read or a compaction names a revision that does not exist yet.
	ErrFutureRevision = errors.New("etcdserver: mvcc: required revision is a future revision")
	// ErrNoSpace is returned when a request could make the store grow, but the quota is used up or the alarm NoSpace
	// is raised.
	ErrNoSpace = errors.New("etcdserver: mvcc: database space exceeded")
	// ErrNoStateMachine is returned when a CommandRequest was sent, but no user-defined state machine is configured.
	ErrNoStateMachine = errors.New("castaway: there is no state machine for commands")
	// ErrCorrupt is returned when the alarm Corrupt is raised.
	ErrCorrupt = errors.New("etcdserver: corrupt cluster")
)

// The errors of requests on leases, with etcd's texts.
var (
	// ErrLeaseNotFound is returned when a put or a revoke names a lease that does not exist.
	ErrLeaseNotFound = errors.New("etcdserver: requested lease not found")
	// ErrLeaseExists is returned when a grant names a lease that exists.
	ErrLeaseExists = errors.New("etcdserver: lease already exists")
	// ErrTTLTooLarge is returned when a grant requests more than MaxTTL.
	ErrTTLTooLarge = errors.New("etcdserver: too large lease TTL")
)

// The errors of requests to a cluster, with etcd's texts.
var (
	// ErrNoLeader is returned when a request requires a leader, and the member knows none.
	ErrNoLeader = errors.New("etcdserver: no leader")
	// ErrNotLeader is returned when a request that needs the leader reaches another member.
	ErrNotLeader = errors.New("etcdserver: not leader")
	// ErrLeaderChanged is returned when the leader changed before the request was committed, or before the read was
	// confirmed.
	ErrLeaderChanged = errors.New("etcdserver: leader changed")
	// ErrTimeout is returned when a read timed out while waiting for a leader, or a request while waiting for a
	// server's disk. Such a write may still take effect.
	ErrTimeout = errors.New("etcdserver: request timed out")
	// ErrDeadlineExceeded is returned when a write timed out while waiting for a leader, and has not taken effect.
	// etcd uses the text of context.DeadlineExceeded.
	ErrDeadlineExceeded = errors.New("context deadline exceeded")
	// ErrNotSupportedForLearner is returned when a learner gets a request other than a serializable read.
	ErrNotSupportedForLearner = errors.New("etcdserver: rpc not supported for learner")
	// ErrMemberNotFound is returned when the cluster has no such member.
	ErrMemberNotFound = errors.New("etcdserver: member not found")
	// ErrMemberNotLearner is returned when the member to be promoted is a voter already.
	ErrMemberNotLearner = errors.New("etcdserver: can only promote a learner member")
)

// The errors of requests that etcd's protocol can't express, or that no client of etcd sends.
var (
	// ErrNotAnOperation is returned when a transaction holds something other than a range, a put, a delete or a
	// transaction.
	ErrNotAnOperation = errors.New("kv: a transaction may hold only ranges, puts, deletes and transactions")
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
