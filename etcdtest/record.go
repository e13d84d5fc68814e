package etcdtest

import (
	"context"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/server/api"
)

// historyRecorder records the etcd requests of the program under test, for the linearizability check. It runs in the
// clients, because only they know whether a response arrived.
type historyRecorder struct {
	mu      sync.Mutex
	history linearize.History
	// logicalTime is incremented at each call and return, and serves as their timestamp in the history.
	logicalTime int64
	// busy[i] is set while client number i of the history has a call in flight. The checker requires sequential
	// clients, so concurrent calls get different numbers.
	busy []bool
}

// intercept is the grpc.UnaryClientInterceptor that records a call.
func (r *historyRecorder) intercept(
	ctx context.Context,
	method string,
	request,
	reply any,
	cc *grpc.ClientConn,
	next grpc.UnaryInvoker,
	options ...grpc.CallOption,
) error {
	ctx = metadata.AppendToOutgoingContext(ctx, simserver.LabelKey, pprofLabels(ctx))
	if !isStoreRequest(request) {
		return next(ctx, method, request, reply, cc, options...)
	}
	number := r.recordCall(request)
	ctx = metadata.AppendToOutgoingContext(ctx, simserver.CallKey, strconv.Itoa(number))
	err := next(ctx, method, request, reply, cc, options...)
	r.recordReturn(number, reply, err)
	return err
}

// isStoreRequest reports whether request is a KV request, lease grant or lease revocation: the kinds that are checked
// for linearizability.
func isStoreRequest(request any) bool {
	switch request.(type) {
	case *pb.RangeRequest, *pb.PutRequest, *pb.DeleteRangeRequest, *pb.TxnRequest,
		*pb.CompactionRequest, *pb.LeaseGrantRequest, *pb.LeaseRevokeRequest:
		return true
	}
	return false
}

// pprofLabels formats the runtime/pprof labels of ctx as comma-separated key=value pairs.
func pprofLabels(ctx context.Context) string {
	var text []string
	pprof.ForLabels(ctx, func(key, value string) bool {
		text = append(text, key+"="+value)
		return true
	})
	return strings.Join(text, ",")
}

// recordCall appends request to the history as a pending operation, and returns the operation's index.
func (r *historyRecorder) recordCall(request any) (opIndex int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	client := slices.Index(r.busy, false)
	if client < 0 {
		client = len(r.busy)
		r.busy = append(r.busy, false)
	}
	r.busy[client] = true
	r.logicalTime++
	r.history = append(r.history, linearize.Operation{
		Client: client, Call: r.logicalTime, Request: api.RequestFromWire(request), Outcome: linearize.Unknown,
	})
	return len(r.history) - 1
}

// recordReturn stores reply or err as the result of the operation r.history[opIndex]. After an ambiguous error, such
// as a timeout, the operation's outcome stays unknown.
func (r *historyRecorder) recordReturn(opIndex int, reply any, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	op := &r.history[opIndex]
	r.logicalTime++
	r.busy[op.Client], op.Return, op.Err = false, r.logicalTime, err
	switch {
	case err == nil:
		op.Outcome, op.Response = linearize.Completed, api.ResponseFromWire(reply)
	case isDefinite(err):
		op.Outcome = linearize.Refused
	}
}

// isDefinite reports whether an error means that the request had no effect and never will.
func isDefinite(err error) bool {
	switch status.Code(err) {
	case codes.InvalidArgument, codes.NotFound, codes.FailedPrecondition, codes.OutOfRange, codes.ResourceExhausted:
		return true
	default:
		return false
	}
}

// snapshot returns a copy of the client operations recorded so far.
func (r *historyRecorder) snapshot() linearize.History {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.history)
}
