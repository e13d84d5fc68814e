package compat

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
)

// Outcome holds the response and watch events that one request produced, as text that can be compared between etcd and
// our store.
type Outcome struct {
	// Response is the formatted response or error. It is empty for steps without one, such as watch requests.
	Response string
	// IsDenied is set if the response is an error of authorization.
	IsDenied bool
	// Deliveries holds the watch responses that arrived during this step.
	Deliveries []Delivery
}

// Delivery is a watch response, formatted as text, with the stream and watcher that received it.
type Delivery struct {
	Stream  int
	WatchID int64
	Text    string
}

// errorLine formats a gRPC status for Outcome.Response.
func errorLine(code codes.Code, text string) string { return fmt.Sprintf("%s: %s", code, text) }

// deliver appends response, which arrived on the given watch stream, to o.Deliveries in canonical form.
func (o *Outcome) deliver(stream int, response *pb.WatchResponse) {
	o.Deliveries = append(o.Deliveries, Delivery{stream, response.WatchId, formatProto(canonical(response))})
}

// sort orders the watch responses by watcher, because etcd's order across watchers is nondeterministic.
func (o *Outcome) sort() {
	slices.SortStableFunc(o.Deliveries, func(a, b Delivery) int {
		return cmp.Or(cmp.Compare(a.Stream, b.Stream), cmp.Compare(a.WatchID, b.WatchID))
	})
}

// String formats the request's response and the watch responses that it caused, one per line.
func (o Outcome) String() string {
	var lines []string
	if o.Response != "" {
		lines = append(lines, o.Response)
	}
	for _, d := range o.Deliveries {
		lines = append(lines, fmt.Sprintf("stream %d: %s", d.Stream, d.Text))
	}
	if len(lines) == 0 {
		return "nothing"
	}
	return strings.Join(lines, "\n")
}

// canonical removes the server's identity and term from a response, and sorts its unordered lists.
func canonical(response proto.Message) proto.Message {
	switch r := response.(type) {
	case *pb.RangeResponse:
		canonicalHeader(&r.Header)
	case *pb.PutResponse:
		canonicalHeader(&r.Header)
	case *pb.DeleteRangeResponse:
		canonicalHeader(&r.Header)
	case *pb.TxnResponse:
		canonicalHeader(&r.Header)
		for _, op := range r.Responses {
			canonical(unwrapResponse(op))
		}
	case *pb.CompactionResponse:
		canonicalHeader(&r.Header)
	case *pb.LeaseGrantResponse:
		canonicalHeader(&r.Header)
	case *pb.LeaseRevokeResponse:
		canonicalHeader(&r.Header)
	case *pb.LeaseKeepAliveResponse:
		canonicalHeader(&r.Header)
	case *pb.LeaseTimeToLiveResponse:
		canonicalHeader(&r.Header)
		slices.SortFunc(r.Keys, func(a, b []byte) int { return cmp.Compare(string(a), string(b)) })
	case *pb.LeaseLeasesResponse:
		canonicalHeader(&r.Header)
	case *pb.AlarmResponse:
		canonicalHeader(&r.Header)
		slices.SortFunc(r.Alarms, func(a, b *pb.AlarmMember) int {
			return cmp.Or(cmp.Compare(a.MemberID, b.MemberID), cmp.Compare(a.Alarm, b.Alarm))
		})
	case *pb.WatchResponse:
		canonicalHeader(&r.Header)
	case *pb.AuthenticateResponse:
		canonicalHeader(&r.Header)
		r.Token = ""
	case *pb.AuthRoleGetResponse:
		canonicalHeader(&r.Header)
		// etcd sorts only by key, and not stably.
		slices.SortStableFunc(r.Perm, func(a, b *authpb.Permission) int {
			return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.RangeEnd, b.RangeEnd))
		})
	case interface{ GetHeader() *pb.ResponseHeader }:
		if h := r.GetHeader(); h != nil {
			h.ClusterId, h.MemberId, h.RaftTerm = 0, 0, 0
		}
	default:
		panic(fmt.Sprintf("compat: unknown response %T", response))
	}
	return response
}

// unwrapResponse returns the range, put, delete or transaction response inside op.
func unwrapResponse(op *pb.ResponseOp) proto.Message {
	switch r := op.Response.(type) {
	case *pb.ResponseOp_ResponseRange:
		return r.ResponseRange
	case *pb.ResponseOp_ResponsePut:
		return r.ResponsePut
	case *pb.ResponseOp_ResponseDeleteRange:
		return r.ResponseDeleteRange
	case *pb.ResponseOp_ResponseTxn:
		return r.ResponseTxn
	default:
		panic(fmt.Sprintf("compat: unknown response %T", r))
	}
}

// canonicalHeader replaces *h with a header that has only the revision.
func canonicalHeader(h **pb.ResponseHeader) {
	*h = &pb.ResponseHeader{Revision: (*h).GetRevision()}
}
