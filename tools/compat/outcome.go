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
	// A missing header, as in a nested transaction, equals an empty one.
	m := response.ProtoReflect()
	h := m.Mutable(m.Descriptor().Fields().ByName("header")).Message().Interface().(*pb.ResponseHeader)
	h.ClusterId, h.MemberId, h.RaftTerm = 0, 0, 0

	switch r := response.(type) {
	case *pb.TxnResponse:
		for _, op := range r.Responses {
			canonical(unwrapResponse(op))
		}
	case *pb.LeaseTimeToLiveResponse:
		slices.SortFunc(r.Keys, bytes.Compare)
	case *pb.AlarmResponse:
		slices.SortFunc(r.Alarms, func(a, b *pb.AlarmMember) int {
			return cmp.Or(cmp.Compare(a.MemberID, b.MemberID), cmp.Compare(a.Alarm, b.Alarm))
		})
	case *pb.AuthenticateResponse:
		r.Token = ""
	case *pb.AuthRoleGetResponse:
		// etcd sorts only by key, and not stably.
		slices.SortStableFunc(r.Perm, func(a, b *authpb.Permission) int {
			return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.RangeEnd, b.RangeEnd))
		})
	}
	return response
}

// unwrapResponse returns the range, put, delete or transaction response inside op.
func unwrapResponse(op *pb.ResponseOp) proto.Message {
	m := op.ProtoReflect()
	field := m.WhichOneof(m.Descriptor().Oneofs().ByName("response"))
	return m.Get(field).Message().Interface()
}
