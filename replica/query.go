package replica

import (
	"cmp"
	"encoding/binary"
	"errors"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/wire"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raft"
)

// Only the leader's clock decides when a lease expires, so only the leader can renew one or report its remaining time.
// A follower attaches such a request to its ReadIndex message as a query. etcd uses a separate HTTP endpoint for this.

// needsLeader reports whether request is a lease keep-alive or time-to-live request.
func needsLeader(request kv.Request) bool {
	switch request.(type) {
	case kv.LeaseKeepAliveRequest, kv.LeaseTimeToLiveRequest:
		return true
	}
	return false
}

// leaderQuery encodes a request for forwarding to the leader, or returns "" if it does not need the leader.
func leaderQuery(in Request) string {
	if !needsLeader(in.Request) {
		return ""
	}
	return string(auth.AppendRequest(nil, in.Caller, in.Request))
}

// deniedTag begins the result of a query that its caller may not make. The error's text follows. Other results begin
// with a revision, which is never 0.
const deniedTag = "\x00"

// serveQueries responds to the requests that followers have forwarded to the leader, once their read index is applied:
// lease keep-alives, time-to-live requests, and requests for the store's hash, which is used to detect corruption.
func (r *Replica) serveQueries(now time.Duration) {
	pending := r.queries
	r.queries = nil
	for _, q := range pending {
		if !r.config.Rules.MayServe(q.Index, r.applied.Index) {
			r.queries = append(r.queries, q)
			continue
		}

		if hash, ok := r.serveHashQuery(q.Query); ok {
			r.stepRaft(now, raft.QueryResponse{Read: q, Result: hash})
			continue
		}

		caller, request, err := auth.DecodeRequest(q.Query)
		if err != nil {
			continue // no correct member sends this
		}
		if err := r.machine.Authorize(caller, request); err != nil {
			r.stepRaft(now, raft.QueryResponse{Read: q, Result: deniedTag + err.Error()})
			continue
		}

		switch response, err := r.machine.Apply(now, request); {
		case err == nil:
			r.stepRaft(now, raft.QueryResponse{Read: q, Result: encodeQueryResult(response)})
		case errors.Is(err, lease.ErrExpired):
			r.queries = append(r.queries, q) // retry once the expired lease has been revoked
		default: // this member is not the primary lessor; the follower will retry
		}
	}
}

// encodeQueryResult encodes the leader's response to a forwarded lease keep-alive or time-to-live request.
func encodeQueryResult(response kv.Response) string {
	b := binary.AppendUvarint(make([]byte, 0, 32), uint64(response.At()))
	switch x := response.(type) {
	case kv.LeaseKeepAliveResponse:
		b = binary.AppendUvarint(b, uint64(x.TTL))
	case kv.LeaseTimeToLiveResponse:
		b = binary.AppendUvarint(b, uint64(x.TTL))
		b = binary.AppendUvarint(b, uint64(x.Granted))
		b = binary.AppendUvarint(b, uint64(len(x.Keys)))
		for _, key := range x.Keys {
			b = binary.AppendUvarint(b, uint64(len(key)))
			b = append(b, key...)
		}
	}
	return string(b)
}

// decodeQueryResult decodes result, the leader's response to a forwarded lease keep-alive or time-to-live request.
func decodeQueryResult(request kv.Request, result string) (kv.Response, error) {
	if text, isDenied := strings.CutPrefix(result, deniedTag); isDenied {
		return nil, cmp.Or(auth.DenialByText(text), kv.ErrMalformed)
	}

	r := wire.NewReader([]byte(result), kv.ErrMalformed)
	header := kv.Header{Revision: kv.Revision(r.Uvarint())}
	ttl := kv.TTL(r.Uvarint())
	if x, ok := request.(kv.LeaseKeepAliveRequest); ok {
		return kv.LeaseKeepAliveResponse{Header: header, ID: x.ID, TTL: ttl}, r.End()
	}

	response := kv.LeaseTimeToLiveResponse{
		Header: header, ID: request.(kv.LeaseTimeToLiveRequest).ID, TTL: ttl, Granted: kv.TTL(r.Uvarint()),
	}
	for n := r.Uvarint(); n > 0 && r.Err() == nil; n-- {
		response.Keys = append(response.Keys, r.Text(r.Uvarint()))
	}
	return response, r.End()
}
