package linearize

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// IsSerializable reports whether a request allows a stale answer: it is a serializable range,
// or a transaction that contains nothing else.
func IsSerializable(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return r.Serializable
	case kv.TxnRequest:
		n := 0
		for _, ops := range [...][]kv.Request{r.Success, r.Failure} {
			for _, op := range ops {
				if get, ok := op.(kv.RangeRequest); !ok || !get.Serializable {
					return false
				}
				n++
			}
		}
		return n > 0
	}
	return false
}

// MayWrite reports whether a request can make a revision.
func MayWrite(r kv.Request) bool {
	switch r := r.(type) {
	case kv.PutRequest, kv.DeleteRangeRequest, kv.LeaseRevokeRequest:
		return true
	case kv.TxnRequest:
		return slices.ContainsFunc(r.Success, MayWrite) || slices.ContainsFunc(r.Failure, MayWrite)
	}
	return false
}

// IsRevisionless reports whether a request is a compaction or a lease request, which can change the store without creating a
// revision.
func IsRevisionless(r kv.Request) bool {
	_, compacts := r.(kv.CompactRequest)
	return compacts || IsLeaseRequest(r)
}

// Wrote reports whether a response shows that its request changed a key, and so created the revision in its header.
func Wrote(resp kv.Response) bool {
	switch resp := resp.(type) {
	case kv.PutResponse:
		return true
	case kv.DeleteRangeResponse:
		return resp.Deleted > 0
	case kv.TxnResponse:
		return slices.ContainsFunc(resp.Responses, Wrote)
	}
	return false
}

// ReadsPast reports whether a request reads at an explicit revision.
func ReadsPast(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return r.Revision > 0
	case kv.TxnRequest:
		return slices.ContainsFunc(r.Success, ReadsPast) || slices.ContainsFunc(r.Failure, ReadsPast)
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
		branch := branchOf(r.(kv.TxnRequest), resp.Succeeded)
		for i, inner := range resp.Responses {
			EachPair(branch[i], inner, visit)
		}
	}
}

// EachPut visits the puts that a request executed, according to its response.
func EachPut(r kv.Request, resp kv.Response, visit func(kv.PutRequest)) {
	switch r := r.(type) {
	case kv.PutRequest:
		visit(r)
	case kv.TxnRequest:
		txn := resp.(kv.TxnResponse)
		for i, op := range branchOf(r, txn.Succeeded) {
			EachPut(op, txn.Responses[i], visit)
		}
	}
}

// EachOp visits the operations that a request may execute: itself, or those in both
// branches of a transaction.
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

// keySet is either a finite set of keys or the set of all keys.
type keySet struct {
	named map[string]bool
	all   bool
}

func (k *keySet) add(key string) {
	if k.named == nil {
		k.named = map[string]bool{}
	}
	k.named[key] = true
}

// addRequest adds the keys that a request reads or changes.
func (k *keySet) addRequest(r kv.Request) {
	span := func(s kv.Span) {
		if s.End != "" {
			k.all = true
		}
		k.add(s.Key)
	}
	if txn, ok := r.(kv.TxnRequest); ok {
		for _, c := range txn.Compare {
			span(c.Span())
		}
	}
	EachOp(r, func(op kv.Request) {
		switch op := op.(type) {
		case kv.RangeRequest:
			span(op.Span)
		case kv.DeleteRangeRequest:
			span(op.Span)
		case kv.PutRequest:
			k.add(op.Key)
		default:
			k.all = true
		}
	})
	if txn, ok := r.(kv.TxnRequest); ok && hasNestedTxn(txn) {
		k.all = true
	}
}

func hasNestedTxn(r kv.TxnRequest) bool {
	for _, ops := range [...][]kv.Request{r.Success, r.Failure} {
		for _, op := range ops {
			if _, ok := op.(kv.TxnRequest); ok {
				return true
			}
		}
	}
	return false
}

// intersects reports whether two sets may have a key in common.
func (k *keySet) intersects(other *keySet) bool {
	if k.all || other.all {
		return true
	}
	small, large := k.named, other.named
	if len(small) > len(large) {
		small, large = large, small
	}
	//castaway:unordered whether there is one doesn't depend on the order
	for key := range small {
		if large[key] {
			return true
		}
	}
	return false
}

func (k *keySet) union(other *keySet) {
	k.all = k.all || other.all
	if k.all {
		return
	}
	//castaway:unordered a union of sets
	for key := range other.named {
		k.add(key)
	}
}
