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

// recorder notes what the program's calls saw. It sits within the clients, because only they know when a call was given up:
// its outcome is then unknown, whatever the cluster made of it.
type recorder struct {
	mu      sync.Mutex
	history linearize.History
	// clock counts calls and returns.
	clock int64
	// busy are the calls in progress. In a history, a client does one thing at a time, so that each of them has a number of
	// its own.
	busy []bool
}

// unary records a call.
func (r *recorder) unary(
	ctx context.Context, method string, request, reply any, cc *grpc.ClientConn, next grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	ctx = metadata.AppendToOutgoingContext(ctx, simserver.LabelKey, labels(ctx))
	if !isJudged(request) {
		return next(ctx, method, request, reply, cc, options...)
	}
	number := r.call(request)
	err := next(metadata.AppendToOutgoingContext(ctx, simserver.CallKey, strconv.Itoa(number)), method, request, reply, cc, options...)
	r.end(number, reply, err)
	return err
}

// isJudged reports whether a request is about the store.
func isJudged(request any) bool {
	switch request.(type) {
	case *pb.RangeRequest, *pb.PutRequest, *pb.DeleteRangeRequest, *pb.TxnRequest, *pb.CompactionRequest, *pb.LeaseGrantRequest, *pb.LeaseRevokeRequest:
		return true
	}
	return false
}

// labels returns the labels that runtime/pprof has put into a context.
func labels(ctx context.Context) string {
	var text []string
	pprof.ForLabels(ctx, func(key, value string) bool {
		text = append(text, key+"="+value)
		return true
	})
	return strings.Join(text, ",")
}

func (r *recorder) call(request any) (number int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	client := slices.Index(r.busy, false)
	if client < 0 {
		client = len(r.busy)
		r.busy = append(r.busy, false)
	}
	r.busy[client] = true
	r.clock++
	r.history = append(r.history, linearize.Operation{Client: client, Call: r.clock, Request: api.RequestFromWire(request), Outcome: linearize.Unknown})
	return len(r.history) - 1
}

func (r *recorder) end(number int, reply any, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	op := &r.history[number]
	r.clock++
	r.busy[op.Client], op.Return, op.Err = false, r.clock, err
	switch {
	case err == nil:
		op.Outcome, op.Response = linearize.Answered, api.ResponseFromWire(reply)
	case isDefinite(err):
		op.Outcome = linearize.Refused
	}
}

// isDefinite reports whether an error says that the request had no effect and never will. Others can come too late to know.
func isDefinite(err error) bool {
	switch status.Code(err) {
	case codes.InvalidArgument, codes.NotFound, codes.FailedPrecondition, codes.OutOfRange, codes.ResourceExhausted:
		return true
	default:
		return false
	}
}

// record returns a copy of the history so far.
func (r *recorder) record() linearize.History {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.history)
}
