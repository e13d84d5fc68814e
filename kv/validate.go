package kv

import (
	"cmp"
	"slices"
	"sort"
	"strings"
)

// Validate returns an error if r is invalid regardless of the store's state. Errors that depend on the state, such as a
// future revision or an unknown lease, are only detected when the request is applied.
//
// Validate follows etcd's rules and checks them in the same order. It first goes through the operations looking for
// ErrTooManyOps, ErrEmptyKey, ErrInvalidSort, ErrValueProvided, ErrLeaseProvided, and ErrKeyNotFound. It then checks
// for ErrDuplicateKey and finally for ErrTooLarge. Requests that etcd's protocol can't express fail with
// ErrNotAnOperation or ErrUnknownAlarm.
func Validate(r Request) error { return Limits{}.Validate(r) }

// checkRequest validates r, except for duplicate keys and its size. maxOps limits the operations of a transaction.
func checkRequest(r Request, maxOps int) error {
	switch r := r.(type) {
	case CompactRequest, CommandRequest, LeaseCheckpointRequest,
		LeaseGrantRequest, LeaseRevokeRequest, LeaseKeepAliveRequest, LeaseTimeToLiveRequest, LeaseListRequest:
		return nil
	case AlarmRequest:
		if r.Action > DisarmAlarm || r.Alarm > Corrupt {
			return ErrUnknownAlarm
		}
		return nil
	case AuthRequest:
		if r.Action > RoleRevokePermission {
			return ErrUnknownAuthAction
		}
		return nil
	default:
		return checkOp(r, maxOps, maxDepth)
	}
}

// checkOp checks an operation of a transaction. maxOps and maxNesting limit the operations and the levels of a nested
// transaction.
func checkOp(r Request, maxOps, maxNesting int) error {
	switch r := r.(type) {
	case nil:
		// This is etcd's error for an empty operation.
		return ErrKeyNotFound
	case RangeRequest:
		return checkRange(r)
	case PutRequest:
		return checkPut(r)
	case DeleteRangeRequest:
		return checkKey(r.Key)
	case TxnRequest:
		return checkTxn(r, maxOps, maxNesting)
	default:
		return ErrNotAnOperation
	}
}

// checkRange returns an error if r has an empty key, or an unknown sort order or sort target.
func checkRange(r RangeRequest) error {
	if r.Order > SortDescend || r.Target > SortByValue {
		// An empty key is reported first, as in etcd.
		return cmp.Or(checkKey(r.Key), ErrInvalidSort)
	}
	return checkKey(r.Key)
}

// checkPut returns an error if r has an empty key, a value with IgnoreValue, or a lease with IgnoreLease.
func checkPut(r PutRequest) error {
	switch {
	case r.Key == "":
		return ErrEmptyKey
	case r.IgnoreValue && r.Value != "":
		return ErrValueProvided
	case r.IgnoreLease && r.Lease != 0:
		return ErrLeaseProvided
	default:
		return nil
	}
}

// checkKey returns ErrEmptyKey if key is empty.
func checkKey(key string) error {
	if key == "" {
		return ErrEmptyKey
	}
	return nil
}

// checkTxn validates r's comparisons and both branches. Each of these three lists may have up to maxOps elements.
func checkTxn(r TxnRequest, maxOps, maxNesting int) error {
	used := max(len(r.Compare), len(r.Success), len(r.Failure))
	if used > maxOps || maxNesting == 0 { // with a raised limit on operations, the log's decoder still limits the depth
		return ErrTooManyOps
	}

	for _, c := range r.Compare {
		if err := checkKey(c.Key); err != nil {
			return err
		}
	}

	// As in etcd, a nested transaction gets only the part of the limit that r leaves.
	for _, ops := range [...][]Request{r.Success, r.Failure} {
		for _, op := range ops {
			if err := checkOp(op, maxOps-used, maxNesting-1); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkDuplicateKeys returns ErrDuplicateKey if ops, a branch of a transaction, changes a key twice.
func checkDuplicateKeys(ops []Request) error {
	if !mayHaveDuplicates(ops) {
		return nil
	}
	_, err := collectWriteSet(ops)
	return err
}

// mayHaveDuplicates is a cheap filter for checkDuplicateKeys: it returns false if ops can't possibly change a key
// twice. That is so if they have a single write, or no writes but a few puts of different keys.
func mayHaveDuplicates(ops []Request) bool {
	var buffer [32]string
	puts := buffer[:0]
	deletes := 0
	for _, op := range ops {
		switch op := op.(type) {
		case TxnRequest:
			return true
		case PutRequest:
			// If there are too many puts for the buffer, leave them to the full check.
			if len(puts) == len(buffer) || slices.Contains(puts, op.Key) {
				return true
			}
			puts = append(puts, op.Key)
		case DeleteRangeRequest:
			deletes++
		}
	}
	return deletes > 0 && deletes+len(puts) > 1
}

// writeSet holds the keys that a transaction branch may put or delete, including in nested transactions.
type writeSet struct {
	puts []string // sorted
	dels []Span   // sorted, disjoint, each a nonempty [Key, End)
}

// collectWriteSet returns the keys that ops may put or delete, or ErrDuplicateKey if they change a key twice. It
// allows the same exceptions as etcd: overlapping deletions, one key in both branches of a nested transaction, a
// nested put whose key a later nested transaction deletes, and deletions without an upper bound.
func collectWriteSet(ops []Request) (writeSet, error) {
	all := writeSet{dels: mergeSpans(directDeletes(ops))}

	// Add the nested transactions, each checked against the deletions so far.
	for _, op := range ops {
		txn, ok := op.(TxnRequest)
		if !ok {
			continue
		}

		then, err := collectWriteSet(txn.Success)
		if err != nil {
			return writeSet{}, err
		}
		otherwise, err := collectWriteSet(txn.Failure)
		if err != nil {
			return writeSet{}, err
		}

		// Only one branch runs, so a key that both branches put is put once.
		puts := slices.Compact(sortedConcat(then.puts, otherwise.puts))
		if slices.ContainsFunc(puts, all.isDeleted) {
			return writeSet{}, ErrDuplicateKey
		}
		all.puts = append(all.puts, puts...)
		if len(then.dels)+len(otherwise.dels) > 0 {
			all.dels = mergeSpans(slices.Concat(all.dels, then.dels, otherwise.dels))
		}
	}

	// Add the direct puts, checked against all deletions. Then no key may be put twice.
	puts := directPuts(ops)
	if slices.ContainsFunc(puts, all.isDeleted) {
		return writeSet{}, ErrDuplicateKey
	}
	all.puts = sortedConcat(all.puts, puts)
	if len(slices.Compact(slices.Clone(all.puts))) < len(all.puts) {
		return writeSet{}, ErrDuplicateKey
	}
	return all, nil
}

// directPuts returns the keys that ops put, ignoring nested transactions.
func directPuts(ops []Request) (keys []string) {
	for _, op := range ops {
		if put, ok := op.(PutRequest); ok {
			keys = append(keys, put.Key)
		}
	}
	return keys
}

// directDeletes returns the bounded, non-empty spans that ops delete, ignoring nested transactions.
func directDeletes(ops []Request) (spans []Span) {
	for _, op := range ops {
		del, ok := op.(DeleteRangeRequest)
		if !ok {
			continue
		}

		span := del.Span
		if span.End == "" {
			// A single key is the range up to its immediate successor.
			span.End = span.Key + "\x00"
		}
		// This also skips spans without an upper bound (End "\x00"), as etcd's duplicate-key check does.
		if span.Key < span.End {
			spans = append(spans, span)
		}
	}
	return spans
}

// isDeleted reports whether key lies in a range that the transaction branch may delete.
func (c *writeSet) isDeleted(key string) bool {
	after := sort.Search(len(c.dels), func(i int) bool { return c.dels[i].Key > key })
	return after > 0 && key < c.dels[after-1].End
}

// sortedConcat returns a new sorted list of the elements of both lists.
func sortedConcat(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return all
}

// mergeSpans sorts the spans and merges those that overlap or touch.
func mergeSpans(spans []Span) []Span {
	slices.SortStableFunc(spans, func(a, b Span) int { return strings.Compare(a.Key, b.Key) })
	joined := spans[:0]
	for _, s := range spans {
		if last := len(joined) - 1; last >= 0 && s.Key <= joined[last].End {
			joined[last].End = max(joined[last].End, s.End)
			continue
		}
		joined = append(joined, s)
	}
	return joined
}

// MaxEncodedSize quickly computes an upper bound on r's encoded size in bytes by adding a generous allowance to the
// length of its strings.
func MaxEncodedSize(r Request) int {
	const rest = 128
	switch r := r.(type) {
	case RangeRequest:
		return rest + len(r.Key) + len(r.End) + len(r.Except)
	case PutRequest:
		return rest + len(r.Key) + len(r.Value)
	case DeleteRangeRequest:
		return rest + len(r.Key) + len(r.End) + len(r.Except)
	case TxnRequest:
		size := rest
		for _, c := range r.Compare {
			size += rest + len(c.Key) + len(c.End) + len(c.Value) + len(c.Except)
		}
		for _, ops := range [...][]Request{r.Success, r.Failure} {
			for _, op := range ops {
				size += MaxEncodedSize(op)
			}
		}
		return size
	case CommandRequest:
		return rest + len(r.Command)
	case AuthRequest:
		return rest + len(r.User) + len(r.Role) + len(r.Hash) + len(r.Permission.Key) + len(r.Permission.End)
	default:
		return rest
	}
}

// Limits caps the size of a request and the number of operations in a transaction. Fields that are zero use etcd's
// defaults, MaxRequestBytes and MaxTxnOps.
type Limits struct {
	// TxnOps limits the number of comparisons in a transaction and of operations in each branch; see MaxTxnOps.
	TxnOps int
	// RequestBytes limits the size of an encoded request. Reads are exempt.
	RequestBytes int
}

// Validate is like the package-level Validate, but applies the limits in l.
func (l Limits) Validate(r Request) error {
	if err := checkRequest(r, cmp.Or(l.TxnOps, MaxTxnOps)); err != nil {
		return err
	}

	if txn, ok := r.(TxnRequest); ok {
		if err := checkDuplicateKeys(txn.Success); err != nil {
			return err
		}
		if err := checkDuplicateKeys(txn.Failure); err != nil {
			return err
		}
	}

	// Encode the request only if the quick upper bound exceeds the limit.
	maxBytes := cmp.Or(l.RequestBytes, MaxRequestBytes)
	if !ReadOnly(r) && MaxEncodedSize(r) > maxBytes && len(AppendRequest(nil, r)) > maxBytes {
		return ErrTooLarge
	}
	return nil
}
