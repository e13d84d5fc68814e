package kv

import "slices"

// Response is the result of a Request: a RangeResponse for a RangeRequest, and so on. String formats it on one line,
// in the style of etcdctl.
type Response interface {
	isResponse()
	String() string
	// At returns the revision in the response's header, which is the store's revision after the request.
	At() Revision
}

// Header holds the store revision that every response carries, like etcd's ResponseHeader.
type Header struct {
	// Revision is the store's revision after the request, even if the request read an older one. It is 0 in the
	// response to a nested transaction.
	Revision Revision
}

// At returns the store revision in the header. It implements Response.
func (h Header) At() Revision { return h.Revision }

func (Header) isResponse() {}

// RangeResponse is the response to a RangeRequest.
type RangeResponse struct {
	Header
	KVs []KeyValue
	// More reports whether there are more keys than the limit allowed.
	More bool
	// Count is the number of keys in the requested range, before the request's limit and revision filters apply.
	Count int64
}

// PutResponse is the response to a PutRequest.
type PutResponse struct {
	Header
	// PrevKV is the key-value pair that the put replaced. It is nil if the key was new or the pair was not requested.
	PrevKV *KeyValue
}

// DeleteRangeResponse is the response to a DeleteRangeRequest.
type DeleteRangeResponse struct {
	Header
	// Deleted is the number of keys deleted.
	Deleted int64
	// PrevKVs are the deleted pairs in ascending order, if they were requested.
	PrevKVs []KeyValue
}

// CompactResponse is the response to a CompactRequest.
type CompactResponse struct {
	Header
}

// TxnResponse is the response to a TxnRequest.
type TxnResponse struct {
	Header
	// Succeeded reports whether all comparisons held, meaning that the Success branch ran.
	Succeeded bool
	// Responses holds one response for each operation that ran. Responses that precede the first write carry the
	// revision from before the transaction.
	Responses []Response
}

// Wrote reports whether resp shows that its request changed a key, thereby creating the revision in its header.
func Wrote(resp Response) bool {
	switch resp := resp.(type) {
	case PutResponse:
		return true
	case DeleteRangeResponse:
		return resp.Deleted > 0
	case TxnResponse:
		return slices.ContainsFunc(resp.Responses, Wrote)
	}
	return false
}

// Event is a change to a single key, as delivered to watchers.
type Event struct {
	Kind EventKind
	// KV is the key after the change; after a deletion only its Key and ModRevision are set.
	KV KeyValue
	// Prev is the key-value pair as of the previous revision. It is nil if the key did not exist, or if the pair was
	// not requested or has been compacted.
	Prev *KeyValue
}

// EventKind distinguishes puts from deletions in watch events.
type EventKind uint8

// The kinds of events.
const (
	EventPut EventKind = iota
	EventDelete
)
