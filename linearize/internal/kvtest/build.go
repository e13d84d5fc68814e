package kvtest

import (
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// Put returns a put request.
func Put(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }

// Get returns a request that reads one key.
func Get(key string) kv.Request { return kv.Get(key) }

// Delete returns a request that deletes a range, or one key if end is empty.
func Delete(key, end string) kv.Request {
	return kv.DeleteRangeRequest{Key: key, End: end}
}

// Txn returns a transaction without comparisons.
func Txn(ops ...kv.Request) kv.TxnRequest { return kv.TxnRequest{Success: ops} }

// Header returns a response header with revision r.
func Header(r kv.Revision) kv.Header { return kv.Header{Revision: r} }

// PutOK returns the response to a put that created revision r.
func PutOK(r kv.Revision) kv.Response { return kv.PutResponse{Revision: r} }

// Deleted returns the response, at revision r, to a deletion of n keys.
func Deleted(r kv.Revision, n int64) kv.Response {
	return kv.DeleteRangeResponse{Revision: r, Deleted: n}
}

// NotFound returns an empty range response at revision r.
func NotFound(r kv.Revision) kv.Response { return kv.RangeResponse{Revision: r} }

// Found returns a range response at revision r with one key. The key's mod revision is createRevision+version-1, as if
// all its puts had been consecutive.
func Found(r kv.Revision, key, value string, createRevision kv.Revision, version int64) kv.Response {
	return kv.RangeResponse{Revision: r, Count: 1, KVs: []kv.KeyValue{{
		Key: key, Value: value, CreateRevision: createRevision,
		ModRevision: createRevision + kv.Revision(version) - 1, Version: version,
	}}}
}

// Completed returns an operation in which client sent r at callTime and received resp at returnTime.
func Completed(client int, callTime, returnTime int64, r kv.Request, resp kv.Response) linearize.Operation {
	return linearize.Operation{
		Client: client, Call: callTime, Return: returnTime, Request: r, Outcome: linearize.Completed, Response: resp,
	}
}

// ErrTimeout is the error of operations with an unknown outcome.
var ErrTimeout = errors.New("timed out")

// Unknown returns an operation in which client sent r at callTime and timed out.
func Unknown(client int, callTime int64, r kv.Request) linearize.Operation {
	return linearize.Operation{Client: client, Call: callTime, Request: r, Outcome: linearize.Unknown, Err: ErrTimeout}
}

// Granted returns a completed operation in which client was granted lease id at revision 1.
func Granted(client int, callTime, returnTime int64, id kv.LeaseID, ttl kv.TTL) linearize.Operation {
	return Completed(client, callTime, returnTime,
		kv.LeaseGrantRequest{ID: id, TTL: ttl}, kv.LeaseGrantResponse{Revision: 1, ID: id, TTL: ttl})
}

// Format returns a history with one operation per line, for failure messages.
func Format(h linearize.History) string {
	var b strings.Builder
	for i, op := range h {
		fmt.Fprintf(&b, "%d (client %d: %s) %v [%d, %d]\n", i, op.Client, op.Describe(), op.Outcome, op.Call, op.Return)
	}
	return b.String()
}
