package kv

import "cmp"

// Limits bound requests. Zero fields mean etcd's defaults, MaxTxnOps and MaxRequestBytes.
type Limits struct {
	// TxnOps bounds the comparisons and the operations of each branch of a transaction; see MaxTxnOps.
	TxnOps int
	// RequestBytes bounds an encoded request. Reads are exempt.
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
	maxBytes := cmp.Or(l.RequestBytes, MaxRequestBytes)
	if !ReadOnly(r) && maxEncodedSize(r) > maxBytes && len(AppendRequest(nil, r)) > maxBytes {
		return ErrTooLarge
	}
	return nil
}
