package replica

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/castaway-kv/castaway/internal/wire"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raft"
)

// Only the leader's clock decides how long a lease lasts, so that only the leader can renew one or
// say how much time is left. Another member passes such a request on with its read index, as
// etcd's members do on a path of their own.

// question returns what the leader must be asked besides the read index, "" for other requests.
func question(request kv.Request) string {
	switch request.(type) {
	case kv.LeaseKeepAliveRequest, kv.LeaseTimeToLiveRequest:
		return string(kv.AppendRequest(nil, request))
	}
	return ""
}

// answerQuestions answers the members whose questions' index has been applied.
func (r *Replica) answerQuestions(now time.Duration) {
	asked := r.questions
	r.questions = nil
	for _, q := range asked {
		if !r.config.Rules.MayServe(q.Index, r.applied.Index) {
			r.questions = append(r.questions, q)
			continue
		}
		if hash, ok := r.answerHash(q.Query); ok {
			r.stepCore(now, raft.QueryResponse{Read: q, Result: hash})
			continue
		}
		request, err := kv.DecodeRequest([]byte(q.Query))
		if err != nil {
			continue // no member sends that
		}
		switch response, err := r.machine.Apply(now, request); {
		case err == nil:
			r.stepCore(now, raft.QueryResponse{Read: q, Result: encodeAnswer(response)})
		case errors.Is(err, lease.ErrExpired):
			r.questions = append(r.questions, q) // until the lease is revoked
		default: // this member does not keep the deadlines, and the follower will ask again
		}
	}
}

// encodeAnswer encodes the response to a question.
func encodeAnswer(response kv.Response) string {
	b := make([]byte, 0, 32)
	switch x := response.(type) {
	case kv.LeaseKeepAliveResponse:
		b = binary.AppendUvarint(b, uint64(x.Revision))
		b = binary.AppendUvarint(b, uint64(x.TTL))
	case kv.LeaseTimeToLiveResponse:
		b = binary.AppendUvarint(b, uint64(x.Revision))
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

// decodeAnswer decodes the response to a request that another member answered.
func decodeAnswer(request kv.Request, answer string) (kv.Response, error) {
	r := wire.NewReader([]byte(answer), kv.ErrMalformed)
	header := kv.Header{Revision: kv.Revision(r.Uvarint())}
	ttl := kv.TTL(r.Uvarint())
	if x, ok := request.(kv.LeaseKeepAliveRequest); ok {
		return kv.LeaseKeepAliveResponse{Header: header, ID: x.ID, TTL: ttl}, r.End()
	}
	response := kv.LeaseTimeToLiveResponse{Header: header, ID: request.(kv.LeaseTimeToLiveRequest).ID, TTL: ttl, Granted: kv.TTL(r.Uvarint())}
	for n := r.Uvarint(); n > 0 && r.Err() == nil; n-- {
		response.Keys = append(response.Keys, r.Text(r.Uvarint()))
	}
	return response, r.End()
}
