package kv

import "slices"

// Revision numbers the successive states of the store. An empty store is at revision 1, and every request that changes
// a key increments the revision.
type Revision int64

// KeyValue is a key and its value at a certain revision.
type KeyValue struct {
	Key   string
	Value string
	// CreateRevision is the revision at which the key was last created.
	CreateRevision Revision
	// ModRevision is the revision of the key's last change.
	ModRevision Revision
	// Version is the number of puts since the key was created. A new key has version 1.
	Version int64
	// Lease is the lease that the key is attached to, or 0 if there is none.
	Lease LeaseID
}

// Request is a request to the state machine. It is a value of one of these types:
//
//   - For keys: RangeRequest, PutRequest, DeleteRangeRequest, or TxnRequest, which combines them.
//   - For history: CompactRequest.
//   - For leases: LeaseGrantRequest, LeaseRevokeRequest, LeaseKeepAliveRequest, LeaseTimeToLiveRequest,
//     LeaseListRequest, LeaseCheckpointRequest, or TimedRequest.
//   - For alarms: AlarmRequest.
//   - For users and roles: AuthRequest.
//   - For a user-defined state machine: CommandRequest.
//
// String formats the request as an etcdctl command.
type Request interface {
	isRequest()
	String() string
}

// Span is a set of keys. If End is empty, it contains only Key. If End is "\x00", it
// contains all keys from Key on. Otherwise it is the half-open interval [Key, End).
type Span struct {
	Key string
	End string
}

// RangeRequest reads one key or a range of keys, like `etcdctl get`. Use [Get] to build a request for one key.
//
// The store applies the revision filters (such as MinModRevision), sorts the remaining keys, and then applies Limit. As
// in etcd, there is one exception: if Target is not SortByKey, Order is SortNone, and no revision filter is set, the
// store only sorts the first Limit+1 keys of the range.
type RangeRequest struct {
	Span
	// Revision is the store revision to read. Zero or less means the newest. As in etcd, a value below -1 fails with
	// ErrCompacted inside a transaction.
	Revision Revision
	// Limit is the largest number of keys to return; zero or less means all.
	Limit int64
	// Order is the direction in which results are sorted. SortNone means SortAscend if Target is not the key.
	Order SortOrder
	// Target is the field by which results are sorted. Ties are in ascending key order.
	Target SortTarget
	// KeysOnly omits the values. As in etcd, it also omits the leases, unless the result is sorted by value.
	KeysOnly bool
	// CountOnly requests the number of keys in the range, without the key-value pairs.
	CountOnly bool
	// These fields filter the results by mod and create revision. The bounds are inclusive, and 0 means no bound.
	MinModRevision, MaxModRevision       Revision
	MinCreateRevision, MaxCreateRevision Revision
	// Serializable lets a member serve the read from its local state, which may be stale, without contacting a
	// quorum.
	Serializable bool
	// Except leaves out the keys with this prefix, unless it's empty. etcd has no such option, and only the npm
	// package sets it, to hide its locks.
	Except string
}

// Get returns a request that reads one key.
func Get(key string) RangeRequest { return RangeRequest{Key: key} }

// Delete returns a request that deletes one key.
func Delete(key string) DeleteRangeRequest { return DeleteRangeRequest{Key: key} }

// SortOrder is the direction of a sort.
type SortOrder uint8

// The directions of a sort.
const (
	SortNone SortOrder = iota
	SortAscend
	SortDescend
)

// SortTarget is the field by which the result of a range is sorted.
type SortTarget uint8

// The targets of a sort.
const (
	SortByKey SortTarget = iota
	SortByVersion
	SortByCreate
	SortByMod
	SortByValue
)

// PutRequest creates a key or replaces its value.
type PutRequest struct {
	Key   string
	Value string
	// Lease is the lease to attach the key to. 0 detaches the key from its current lease.
	Lease LeaseID
	// PrevKV requests the key-value pair that the put replaces.
	PrevKV bool
	// IgnoreValue keeps the key's current value. The key must exist, and Value must be empty.
	IgnoreValue bool
	// IgnoreLease keeps the key's current lease. The key must exist, and Lease must be 0.
	IgnoreLease bool
}

// DeleteRangeRequest deletes any keys in its span.
type DeleteRangeRequest struct {
	Span
	// PrevKV requests the deleted pairs.
	PrevKV bool
	// Except is as in RangeRequest.
	Except string
}

// CompactRequest discards the history before a revision, freeing values that had been overwritten or deleted by then.
// Reads and watches at the revision itself still work.
type CompactRequest struct {
	Revision Revision
}

// TxnRequest is an atomic transaction. It runs the operations in Success if all comparisons hold, and those in Failure
// otherwise. All of its changes share one revision.
//
// Comparisons, including those in nested transactions, always see the state from before the transaction. Reads see the
// transaction's earlier changes unless they specify a revision.
type TxnRequest struct {
	Compare []Compare
	Success []Request
	Failure []Request
}

// IsSerializable reports whether r consists only of serializable reads. A member serves such a request from its own
// copy of the store, so the response may be stale.
func IsSerializable(r Request) bool {
	isSerializableRange := func(r Request) bool {
		read, ok := r.(RangeRequest)
		return ok && read.Serializable
	}
	txn, isTxn := r.(TxnRequest)
	if !isTxn {
		return isSerializableRange(r)
	}

	ops := slices.Concat(txn.Success, txn.Failure)
	return len(ops) > 0 && !slices.ContainsFunc(ops, func(op Request) bool { return !isSerializableRange(op) })
}

// ReadOnly reports whether r is guaranteed not to change anything. As in etcd, a nested transaction counts as a write.
func ReadOnly(r Request) bool {
	switch r := r.(type) {
	case RangeRequest, LeaseTimeToLiveRequest, LeaseListRequest:
		return true
	case AlarmRequest:
		return r.Action == ListAlarms
	case AuthRequest:
		return r.Action.isRead()
	case CommandRequest:
		return r.Query
	case TxnRequest:
		return allRanges(r.Success) && allRanges(r.Failure)
	default:
		return false
	}
}

// Grows reports whether r could make the store larger, which is true of a put, a lease grant, and a transaction with a
// put in either branch. These requests are refused when the quota is used up.
func Grows(r Request) bool {
	switch r := r.(type) {
	case PutRequest, LeaseGrantRequest:
		return true
	case TxnRequest:
		return slices.ContainsFunc(r.Success, Grows) || slices.ContainsFunc(r.Failure, Grows)
	default:
		return false
	}
}

// Flatten returns r, followed by the operations in both of its branches, at any depth, if it's a transaction.
func Flatten(r Request) []Request {
	all := []Request{r}
	txn, _ := r.(TxnRequest)
	for _, op := range slices.Concat(txn.Success, txn.Failure) {
		all = append(all, Flatten(op)...)
	}
	return all
}

// allRanges reports whether every operation in ops is a RangeRequest.
func allRanges(ops []Request) bool {
	for _, op := range ops {
		if _, ok := op.(RangeRequest); !ok {
			return false
		}
	}
	return true
}

func (RangeRequest) isRequest()       {}
func (PutRequest) isRequest()         {}
func (DeleteRangeRequest) isRequest() {}
func (TxnRequest) isRequest()         {}
func (CompactRequest) isRequest()     {}

// Target selects the field of a key that a transaction's Compare tests, such as its value or mod revision.
type Target uint8

// The targets of a comparison.
const (
	TargetVersion Target = iota
	TargetCreate
	TargetMod
	TargetValue
	TargetLease
)

// Operator is the relational operator of a transaction's Compare, such as = or <.
type Operator uint8

// The operators of a comparison.
const (
	Equal Operator = iota
	Greater
	Less
	NotEqual
)

// Compare is a condition in a transaction, such as "the value of x equals 3". It is evaluated against the state before
// the transaction and must hold for every key in its span.
//
// If the span contains no keys, the version, revisions, and lease all count as 0, so you can test that a key doesn't
// exist by comparing its create revision with 0. Comparing a missing key's value is always false, even with NotEqual.
//
// As in etcd, an unknown target compares as equal, an unknown operator always holds, and the operand that the target
// doesn't use is ignored. Since these are usually mistakes, server.Node.Do rejects all three.
type Compare struct {
	Key string
	// End makes the comparison apply to all keys in [Key, End). "\x00" means no upper bound, and "" means only Key.
	End      string
	Target   Target
	Operator Operator
	// Number is the operand if Target is the version, create revision, mod revision, or lease.
	Number int64
	// Value is the operand if Target is TargetValue.
	Value string
	// Except is as in RangeRequest.
	Except string
}

// Span returns the keys that the comparison tests.
func (c Compare) Span() Span { return Span{Key: c.Key, End: c.End} }
