package spec

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// checkRequest returns the error with which etcd rejects r regardless of the store's contents, or nil.
func checkRequest(r kv.Request) error {
	if err := checkShape(r, kv.MaxTxnOps); err != nil {
		return err
	}

	txn, _ := r.(kv.TxnRequest)
	_, successErr := writeSetOf(txn.Success)
	_, failureErr := writeSetOf(txn.Failure)
	return cmp.Or(successErr, failureErr)
}

// checkShape returns an error if r has an empty key or operation, mutually exclusive fields, or more than maxOps
// operations, like etcd's checkTxnRequest. For a nested transaction, maxOps is reduced by the length of the longest
// of the parent's Compare, Success and Failure.
func checkShape(r kv.Request, maxOps int) error {
	switch r := r.(type) {
	case nil:
		// This is etcd's error for an empty operation in a transaction.
		return kv.ErrKeyNotFound
	case kv.RangeRequest:
		return checkRange(&r)
	case kv.PutRequest:
		return checkPutShape(&r)
	case kv.DeleteRangeRequest:
		return checkKey(r.Key)
	case kv.TxnRequest:
		longest := max(len(r.Compare), len(r.Success), len(r.Failure))
		if longest > maxOps {
			return kv.ErrTooManyOps
		}

		for _, c := range r.Compare {
			if err := checkKey(c.Key); err != nil {
				return err
			}
		}

		for _, branch := range [][]kv.Request{r.Success, r.Failure} {
			for _, op := range branch {
				if err := checkShape(op, maxOps-longest); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// checkRange returns an error if r has an empty key or an invalid sort option.
func checkRange(r *kv.RangeRequest) error {
	switch {
	case r.Key == "":
		return kv.ErrEmptyKey
	case r.Order > kv.SortDescend || r.Target > kv.SortByValue:
		return kv.ErrInvalidSort
	}
	return nil
}

// checkPutShape returns an error if r has an empty key, or sets a value or lease that it also asks to ignore.
func checkPutShape(r *kv.PutRequest) error {
	switch {
	case r.Key == "":
		return kv.ErrEmptyKey
	case r.IgnoreValue && r.Value != "":
		return kv.ErrValueProvided
	case r.IgnoreLease && r.Lease != 0:
		return kv.ErrLeaseProvided
	}
	return nil
}

// checkKey returns kv.ErrEmptyKey if key is empty.
func checkKey(key string) error {
	if key == "" {
		return kv.ErrEmptyKey
	}
	return nil
}

// writeSet holds the keys that a transaction's branch may put, and the ranges that it may delete.
type writeSet struct {
	puts []string
	dels []kv.Span
}

// writeSetOf returns the keys that ops may change, or ErrDuplicateKey if ops change a key twice. The exceptions
// follow etcd's checkIntervals: deletions may overlap, a deletion with the range end "\x00" covers nothing, the two
// branches of a transaction may change the same key, and a nested transaction's puts are not compared with the
// deletions of later nested transactions.
func writeSetOf(ops []kv.Request) (writeSet, error) {
	var all writeSet
	for _, op := range ops {
		if del, ok := op.(kv.DeleteRangeRequest); ok {
			all.dels = append(all.dels, del.Span)
		}
	}

	for _, op := range ops {
		if txn, ok := op.(kv.TxnRequest); ok {
			if err := all.addTxn(txn); err != nil {
				return writeSet{}, err
			}
		}
	}

	for _, op := range ops {
		if put, ok := op.(kv.PutRequest); ok {
			if all.contains(put.Key) {
				return writeSet{}, kv.ErrDuplicateKey
			}
			all.puts = append(all.puts, put.Key)
		}
	}
	return all, nil
}

// addTxn adds the writes of both branches of txn to c. It returns ErrDuplicateKey if txn puts a key already in c.
func (c *writeSet) addTxn(txn kv.TxnRequest) error {
	success, err := writeSetOf(txn.Success)
	if err != nil {
		return err
	}
	failure, err := writeSetOf(txn.Failure)
	if err != nil {
		return err
	}

	// Check both branches before adding either: only one of them runs, so they may write the same key.
	puts := slices.Concat(success.puts, failure.puts)
	if slices.ContainsFunc(puts, c.contains) {
		return kv.ErrDuplicateKey
	}
	c.puts = append(c.puts, puts...)
	c.dels = slices.Concat(c.dels, success.dels, failure.dels)
	return nil
}

// contains reports whether c has a put of key, or a deletion whose range covers key.
func (c *writeSet) contains(key string) bool {
	return slices.Contains(c.puts, key) || slices.ContainsFunc(c.dels, func(d kv.Span) bool {
		if d.End == "" {
			return key == d.Key
		}
		return d.Key <= key && key < d.End
	})
}
