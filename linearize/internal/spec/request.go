package spec

import (
	"bytes"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// IsLeaseRequest reports whether r is a lease grant, revoke, keep-alive, time-to-live or list request.
func IsLeaseRequest(r kv.Request) bool {
	switch r.(type) {
	case kv.LeaseGrantRequest, kv.LeaseRevokeRequest, kv.LeaseKeepAliveRequest,
		kv.LeaseTimeToLiveRequest, kv.LeaseListRequest:
		return true
	}
	return false
}

// IsSerializable reports whether r allows a stale response: r is a serializable range, or a transaction that consists
// only of serializable ranges.
// The specification does not use kv.IsSerializable, so that a mistake there can't hide a read from the checker.
func IsSerializable(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return r.Serializable
	case kv.TxnRequest:
		needsQuorum := func(op kv.Request) bool {
			get, ok := op.(kv.RangeRequest)
			return !ok || !get.Serializable
		}
		return len(r.Success)+len(r.Failure) > 0 && !anyOp(r, needsQuorum)
	}
	return false
}

// anyOp reports whether test is true for an operation in either branch of r.
func anyOp(r kv.TxnRequest, test func(kv.Request) bool) bool {
	return slices.ContainsFunc(r.Success, test) || slices.ContainsFunc(r.Failure, test)
}

// MayWrite reports whether a request can create a revision.
func MayWrite(r kv.Request) bool {
	switch r := r.(type) {
	case kv.PutRequest, kv.DeleteRangeRequest, kv.LeaseRevokeRequest:
		return true
	case kv.TxnRequest:
		return anyOp(r, MayWrite)
	}
	return false
}

// IsRevisionless reports whether a request is a compaction or a lease request, which can change the store without
// creating a revision.
func IsRevisionless(r kv.Request) bool {
	_, compacts := r.(kv.CompactRequest)
	return compacts || IsLeaseRequest(r)
}

// ReadsPast reports whether a request reads at an explicit revision.
func ReadsPast(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return r.Revision > 0
	case kv.TxnRequest:
		return anyOp(r, ReadsPast)
	}
	return false
}

// EachPair visits the key-value pairs that a request read, with the revision at which it read each. It skips
// keys-only ranges.
func EachPair(r kv.Request, resp kv.Response, visit func(p *kv.KeyValue, at kv.Revision)) {
	switch resp := resp.(type) {
	case kv.RangeResponse:
		get := r.(kv.RangeRequest)
		if get.KeysOnly {
			return
		}
		at := resp.Revision
		if get.Revision > 0 {
			at = get.Revision
		}
		for i := range resp.KVs {
			visit(&resp.KVs[i], at)
		}
	case kv.TxnResponse:
		branch := Branch(r.(kv.TxnRequest), resp.Succeeded)
		for i, inner := range resp.Responses {
			EachPair(branch[i], inner, visit)
		}
	}
}

// EachExecuted calls visit for r and its response or, if r is a transaction, recursively for each operation in the
// branch that it executed.
func EachExecuted(r kv.Request, resp kv.Response, visit func(kv.Request, kv.Response)) {
	txn, ok := r.(kv.TxnRequest)
	if !ok {
		visit(r, resp)
		return
	}
	result := resp.(kv.TxnResponse)
	for i, op := range Branch(txn, result.Succeeded) {
		EachExecuted(op, result.Responses[i], visit)
	}
}

// EachPut visits the puts that a request executed, according to its response.
func EachPut(r kv.Request, resp kv.Response, visit func(kv.PutRequest)) {
	EachExecuted(r, resp, func(op kv.Request, _ kv.Response) {
		if put, ok := op.(kv.PutRequest); ok {
			visit(put)
		}
	})
}

// EachOp calls visit for r or, if r is a transaction, recursively for each operation in both of its branches.
func EachOp(r kv.Request, visit func(kv.Request)) {
	txn, ok := r.(kv.TxnRequest)
	if !ok {
		visit(r)
		return
	}
	for _, ops := range [...][]kv.Request{txn.Success, txn.Failure} {
		for _, op := range ops {
			EachOp(op, visit)
		}
	}
}

// EachKey calls visit for each key that r names. It returns false if r may access other keys too, as a range does.
func EachKey(r kv.Request, visit func(key string)) (complete bool) {
	complete = true
	visitSpan := func(s kv.Span) {
		// A span without an end is a single key.
		complete = complete && s.End == ""
		visit(s.Key)
	}

	if txn, ok := r.(kv.TxnRequest); ok {
		complete = !anyOp(txn, isTxn) // the comparisons of nested transactions are not visited
		for _, c := range txn.Compare {
			visitSpan(c.Span())
		}
	}

	EachOp(r, func(op kv.Request) {
		switch op := op.(type) {
		case kv.RangeRequest:
			visitSpan(op.Span)
		case kv.DeleteRangeRequest:
			visitSpan(op.Span)
		case kv.PutRequest:
			visit(op.Key)
		default:
			complete = false
		}
	})
	return complete
}

func isTxn(r kv.Request) bool {
	_, ok := r.(kv.TxnRequest)
	return ok
}

// SingleKey returns the only key that a request accesses, or "" if there is not exactly one.
func SingleKey(r kv.Request) string {
	last := ""
	distinct := 0
	complete := EachKey(r, func(key string) {
		if distinct == 0 || key != last {
			last = key
			distinct++
		}
	})
	if !complete || distinct != 1 {
		return ""
	}
	return last
}

// SameRequest reports whether two requests are equal in all fields.
func SameRequest(a, b kv.Request) bool {
	return bytes.Equal(kv.AppendRequest(nil, a), kv.AppendRequest(nil, b))
}
