package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"unsafe"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
)

// RequestFromWire converts a pointer to an etcdserverpb request. It panics for other types.
func RequestFromWire(request any) kv.Request {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return rangeFromWire(r)
	case *pb.PutRequest:
		return kv.PutRequest{
			Key: string(r.Key), Value: string(r.Value), Lease: kv.LeaseID(r.Lease),
			PrevKV: r.PrevKv, IgnoreValue: r.IgnoreValue, IgnoreLease: r.IgnoreLease,
		}
	case *pb.DeleteRangeRequest:
		return kv.DeleteRangeRequest{Span: spanFromWire(r.Key, r.RangeEnd), PrevKV: r.PrevKv}
	case *pb.TxnRequest:
		return txnFromWire(r)
	case *pb.CompactionRequest:
		return kv.CompactRequest{Revision: kv.Revision(r.Revision)}
	case *pb.LeaseGrantRequest:
		return kv.LeaseGrantRequest{ID: kv.LeaseID(r.ID), TTL: kv.TTL(r.TTL)}
	case *pb.LeaseRevokeRequest:
		return kv.LeaseRevokeRequest{ID: kv.LeaseID(r.ID)}
	case *pb.LeaseKeepAliveRequest:
		return kv.LeaseKeepAliveRequest{ID: kv.LeaseID(r.ID)}
	case *pb.LeaseTimeToLiveRequest:
		return kv.LeaseTimeToLiveRequest{ID: kv.LeaseID(r.ID), Keys: r.Keys}
	case *pb.LeaseLeasesRequest:
		return kv.LeaseListRequest{}
	case *pb.AlarmRequest:
		return kv.AlarmRequest{
			Action: kv.AlarmAction(enumFromWire(int32(r.Action))),
			Member: r.MemberID,
			Alarm:  kv.Alarm(enumFromWire(int32(r.Alarm))),
		}
	default:
		panic(fmt.Sprintf("api: unknown request %T", request))
	}
}

// spanFromWire converts the key and range_end fields of an etcd request to a kv.Span.
func spanFromWire(key, end []byte) kv.Span { return kv.Span{Key: string(key), End: string(end)} }

func rangeFromWire(r *pb.RangeRequest) kv.RangeRequest {
	return kv.RangeRequest{
		Span:              spanFromWire(r.Key, r.RangeEnd),
		Revision:          kv.Revision(r.Revision),
		Limit:             r.Limit,
		Order:             kv.SortOrder(enumFromWire(int32(r.SortOrder))),
		Target:            kv.SortTarget(enumFromWire(int32(r.SortTarget))),
		KeysOnly:          r.KeysOnly,
		CountOnly:         r.CountOnly,
		MinModRevision:    kv.Revision(r.MinModRevision),
		MaxModRevision:    kv.Revision(r.MaxModRevision),
		MinCreateRevision: kv.Revision(r.MinCreateRevision),
		MaxCreateRevision: kv.Revision(r.MaxCreateRevision),
		Serializable:      r.Serializable,
	}
}

// enumFromWire converts a value of one of etcd's enums, which are numbered like those of package kv. A value that
// does not fit in a byte becomes 255, which is also invalid.
func enumFromWire(n int32) uint8 {
	if n != int32(uint8(n)) {
		return 255
	}
	return uint8(n)
}

func txnFromWire(r *pb.TxnRequest) kv.TxnRequest {
	txn := kv.TxnRequest{Compare: slices.Grow([]kv.Compare(nil), len(r.Compare))}
	for _, c := range r.Compare {
		txn.Compare = append(txn.Compare, kv.Compare{
			Key: string(c.GetKey()), End: string(c.GetRangeEnd()),
			Target:   kv.Target(enumFromWire(int32(c.GetTarget()))),
			Operator: kv.Operator(enumFromWire(int32(c.GetResult()))),
			Number:   compareOperand(c),
			Value:    string(c.GetValue()),
		})
	}

	txn.Success = operationsFromWire(r.Success)
	txn.Failure = operationsFromWire(r.Failure)
	return txn
}

// compareOperand returns the numeric operand for the comparison's target, or 0 if there is none.
func compareOperand(c *pb.Compare) int64 {
	switch c.GetTarget() {
	case pb.Compare_VERSION:
		return c.GetVersion()
	case pb.Compare_CREATE:
		return c.GetCreateRevision()
	case pb.Compare_MOD:
		return c.GetModRevision()
	case pb.Compare_LEASE:
		return c.GetLease()
	default:
		return 0
	}
}

// operationsFromWire converts the operations of a transaction branch from etcd's protobuf types.
func operationsFromWire(ops []*pb.RequestOp) (requests []kv.Request) {
	requests = slices.Grow(requests, len(ops))
	for _, op := range ops {
		var r kv.Request // validation rejects nil
		if request := operationOf(op); request != nil {
			r = RequestFromWire(request)
		}
		requests = append(requests, r)
	}
	return requests
}

// operationOf returns the request in an operation of a transaction, or nil if there is none.
func operationOf(op *pb.RequestOp) any {
	switch {
	case op.GetRequestPut() != nil:
		return op.GetRequestPut()
	case op.GetRequestRange() != nil:
		return op.GetRequestRange()
	case op.GetRequestDeleteRange() != nil:
		return op.GetRequestDeleteRange()
	case op.GetRequestTxn() != nil:
		return op.GetRequestTxn()
	}
	return nil
}

// ResponseToWire converts a response to a pointer to an etcdserverpb message. Its header has only the revision.
// Its keys and values share their memory with the response, and must not be modified.
func ResponseToWire(response kv.Response) any {
	header := &pb.ResponseHeader{Revision: int64(response.At())}
	switch r := response.(type) {
	case kv.RangeResponse:
		return &pb.RangeResponse{Header: header, Kvs: pairsToWire(r.KVs), More: r.More, Count: r.Count}
	case kv.PutResponse:
		return &pb.PutResponse{Header: header, PrevKv: pairToWire(r.PrevKV)}
	case kv.DeleteRangeResponse:
		return &pb.DeleteRangeResponse{Header: header, Deleted: r.Deleted, PrevKvs: pairsToWire(r.PrevKVs)}
	case kv.TxnResponse:
		return &pb.TxnResponse{Header: header, Succeeded: r.Succeeded, Responses: operationsToWire(r.Responses)}
	case kv.CompactResponse:
		return &pb.CompactionResponse{Header: header}
	case kv.LeaseGrantResponse:
		return &pb.LeaseGrantResponse{Header: header, ID: int64(r.ID), TTL: int64(r.TTL)}
	case kv.LeaseRevokeResponse:
		return &pb.LeaseRevokeResponse{Header: header}
	case kv.LeaseKeepAliveResponse:
		return &pb.LeaseKeepAliveResponse{Header: header, ID: int64(r.ID), TTL: int64(r.TTL)}
	case kv.LeaseTimeToLiveResponse:
		return &pb.LeaseTimeToLiveResponse{
			Header: header, ID: int64(r.ID), TTL: int64(r.TTL), GrantedTTL: int64(r.Granted),
			Keys: lists.Map(r.Keys, readOnlyBytes),
		}
	case kv.LeaseListResponse:
		leases := lists.Map(r.Leases, func(id kv.LeaseID) *pb.LeaseStatus { return &pb.LeaseStatus{ID: int64(id)} })
		return &pb.LeaseLeasesResponse{Header: header, Leases: leases}
	case kv.AlarmResponse:
		out := &pb.AlarmResponse{Header: header}
		for _, a := range r.Alarms {
			out.Alarms = append(out.Alarms, &pb.AlarmMember{MemberID: a.Member, Alarm: pb.AlarmType(a.Alarm)})
		}
		return out
	default:
		panic(fmt.Sprintf("api: unknown response %T", response))
	}
}

// operationsToWire converts the results of the operations in a transaction to etcd's protobuf types.
func operationsToWire(responses []kv.Response) []*pb.ResponseOp {
	out := newMessages[pb.ResponseOp](len(responses))
	for i, response := range responses {
		switch r := ResponseToWire(response).(type) {
		case *pb.RangeResponse:
			out[i].Response = &pb.ResponseOp_ResponseRange{ResponseRange: r}
		case *pb.PutResponse:
			out[i].Response = &pb.ResponseOp_ResponsePut{ResponsePut: r}
		case *pb.DeleteRangeResponse:
			out[i].Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: r}
		case *pb.TxnResponse:
			out[i].Response = &pb.ResponseOp_ResponseTxn{ResponseTxn: r}
		default:
			panic(fmt.Sprintf("api: %T in a transaction", response))
		}
	}
	return out
}

// newMessages returns n zero messages, in two allocations instead of one for each. It returns nil if n is 0.
func newMessages[M any](n int) []*M {
	if n == 0 {
		return nil
	}
	messages := make([]M, n)
	pointers := make([]*M, n)
	for i := range messages {
		pointers[i] = &messages[i]
	}
	return pointers
}

func pairsToWire(pairs []kv.KeyValue) []*mvccpb.KeyValue {
	out := newMessages[mvccpb.KeyValue](len(pairs))
	for i := range pairs {
		setPair(out[i], &pairs[i])
	}
	return out
}

func pairToWire(pair *kv.KeyValue) *mvccpb.KeyValue {
	if pair == nil {
		return nil
	}
	return setPair(&mvccpb.KeyValue{}, pair)
}

func setPair(out *mvccpb.KeyValue, pair *kv.KeyValue) *mvccpb.KeyValue {
	out.Key = readOnlyBytes(pair.Key)
	out.Value = readOnlyBytes(pair.Value)
	out.Lease = int64(pair.Lease)
	out.Version = pair.Version
	out.CreateRevision = int64(pair.CreateRevision)
	out.ModRevision = int64(pair.ModRevision)
	return out
}

// readOnlyBytes returns the bytes of s without copying them, for a message that is only going to be encoded.
func readOnlyBytes(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

func eventToWire(e *kv.Event) *mvccpb.Event {
	out := &mvccpb.Event{Kv: pairToWire(&e.KV), PrevKv: pairToWire(e.Prev)}
	if e.Kind == kv.EventDelete {
		out.Type = mvccpb.Event_DELETE
	}
	return out
}

// WatchFromWire translates a request for a watcher.
func WatchFromWire(r *pb.WatchCreateRequest) watch.CreateRequest {
	return watch.CreateRequest{
		Span:           spanFromWire(r.Key, r.RangeEnd),
		ID:             watch.ID(r.WatchId),
		Start:          kv.Revision(r.StartRevision),
		PrevKV:         r.PrevKv,
		Fragment:       r.Fragment,
		ProgressNotify: r.ProgressNotify,
		NoPut:          slices.Contains(r.Filters, pb.WatchCreateRequest_NOPUT),
		NoDelete:       slices.Contains(r.Filters, pb.WatchCreateRequest_NODELETE),
	}
}

// WatchToWire translates a response of a watch stream. Its header has only the revision. Its keys and values share
// their memory with the response, and must not be modified.
func WatchToWire(r watch.Response) *pb.WatchResponse {
	response := &pb.WatchResponse{
		Header:          &pb.ResponseHeader{Revision: int64(r.Revision)},
		WatchId:         int64(r.ID),
		Created:         r.Created,
		Canceled:        r.Canceled,
		CompactRevision: int64(r.CompactRevision),
		CancelReason:    r.Reason,
		Fragment:        r.Fragment,
	}
	for i := range r.Events {
		response.Events = append(response.Events, eventToWire(&r.Events[i]))
	}
	return response
}

// errorCodes maps errors to the gRPC status codes that etcd uses for them.
var errorCodes = []struct {
	code codes.Code
	errs []error
}{
	{codes.InvalidArgument, []error{
		kv.ErrEmptyKey, kv.ErrKeyNotFound, kv.ErrValueProvided, kv.ErrLeaseProvided,
		kv.ErrTooManyOps, kv.ErrDuplicateKey, kv.ErrInvalidSort, kv.ErrTooLarge,
		auth.ErrUserEmpty, auth.ErrRoleEmpty, auth.ErrFailed, auth.ErrInvalidChange, auth.ErrOldRevision,
		errNoPermission,
	}},
	{codes.OutOfRange, []error{kv.ErrCompacted, kv.ErrFutureRevision, kv.ErrTTLTooLarge}},
	{codes.NotFound, []error{kv.ErrLeaseNotFound, kv.ErrMemberNotFound}},
	{codes.FailedPrecondition, []error{
		kv.ErrLeaseExists, kv.ErrMemberNotLearner, kv.ErrNotSupportedForLearner,
		auth.ErrNoRootUser, auth.ErrNoRootRole, auth.ErrUserExists, auth.ErrUserNotFound, auth.ErrRoleExists,
		auth.ErrRoleNotFound, auth.ErrRoleNotGranted, auth.ErrPermissionNotGranted, auth.ErrNotEnabled,
	}},
	{codes.ResourceExhausted, []error{
		kv.ErrResponseTooLarge, kv.ErrTooExpensive, kv.ErrTooManyAlarms, kv.ErrNoSpace, auth.ErrTooLarge,
	}},
	{codes.PermissionDenied, []error{auth.ErrPermissionDenied}},
	{codes.Unauthenticated, []error{auth.ErrInvalidToken}},
	{codes.DataLoss, []error{kv.ErrCorrupt}},
	{codes.Unavailable, []error{server.ErrStopped, kv.ErrNoLeader, kv.ErrLeaderChanged, kv.ErrTimeout}},
	{codes.DeadlineExceeded, []error{context.DeadlineExceeded, kv.ErrDeadlineExceeded}},
	{codes.Canceled, []error{context.Canceled}},
}

// Code returns the status code with which etcd sends an error.
func Code(err error) codes.Code {
	for _, c := range errorCodes {
		for _, e := range c.errs {
			if errors.Is(err, e) {
				return c.code
			}
		}
	}
	return codes.Unknown
}

// wireError converts an error to a gRPC status error. It returns nil for nil.
func wireError(err error) error {
	if _, isStatus := status.FromError(err); isStatus { // also true for a nil error
		return err
	}
	return status.Error(Code(err), err.Error())
}
