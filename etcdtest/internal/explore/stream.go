package explore

import (
	"cmp"
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/api"
)

// streamCall is what all kinds of streams have in common.
type streamCall struct {
	// The embedded interface is nil: clientv3 needs none of its other methods.
	grpc.ClientStream
	client  *client
	ctx     context.Context // that of the call
	results chan result
}

func (s *streamCall) Context() context.Context { return s.ctx }
func (*streamCall) CloseSend() error           { return nil }

// stream is a stream of watchers, or of keep-alives.
//
// If a program cancels its last watcher and starts another, Go's scheduler decides whether clientv3 opens a new stream.
// So neither the stream nor the ID of a watcher may have an influence on a hash, or on the list of moves.
type stream struct {
	streamCall
	// isKeepAliveOnce is set if the stream is only for one renewal, which the program waits for.
	isKeepAliveOnce bool
	// isBroken is set once the client has got an error.
	isBroken bool

	// traits are those of all messages of a watch stream.
	traits outcome.Traits

	// watchStream is nil until the first watcher is created, and while the stream is disconnected.
	watchStream *watch.Stream
	// watchers holds those that have not been canceled, the oldest first. lastID is the ID of the newest.
	watchers []*watcher
	lastID   watch.ID
	// next is the response or the resumption that is pending, or nil. Later responses stay in backlog and watchStream.
	next    *message
	backlog []watch.Response
}

// interceptStream is the client's grpc.StreamClientInterceptor.
func (x *client) interceptStream(
	ctx context.Context, d *grpc.StreamDesc, conn *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	s := &stream{client: x, ctx: ctx, results: make(chan result, 1)}
	switch {
	case hasEnded(ctx, conn):
		if method == pb.KV_RangeStream_FullMethodName {
			time.Sleep(time.Millisecond) // as in interceptUnary, so that a retry loop lets time pass
		}
		return open(ctx, d, conn, method, options...) // which fails
	case method == pb.KV_RangeStream_FullMethodName:
		x.recordClose(conn)
		return &streamedRead{streamCall: s.streamCall}, nil
	case method == "/etcdserverpb.Watch/Watch":
		s.traits = outcome.Watch | contextTraits(ctx)&outcome.RequiresLeader
	case method != "/etcdserverpb.Lease/LeaseKeepAlive":
		x.run.abortUnsupported(method)
	case stall.IsInKeepAliveOnce():
		s.isKeepAliveOnce = true
	default:
		s.results = make(chan result, 16) // a client may send several renewals before it reads
		time.Sleep(resolution)            // so that clientv3's renewals don't race with the timers of the program
	}
	x.recordClose(conn)
	return s, nil
}

func (s *stream) RecvMsg(reply any) error {
	if len(s.results) > 0 {
		defer s.client.run.notify() // there is room for the next response
	}
	return await(s.ctx, s.results).decode(reply)
}

// SendMsg implements grpc.ClientStream. Only KeepAliveOnce and the creation of a watcher wait for a step.
func (s *stream) SendMsg(request any) error {
	r := s.client.run
	w, isWatch := request.(*pb.WatchRequest)
	switch {
	case s.isKeepAliveOnce:
		s.client.postRequest(s.ctx, api.RequestFromWire(request), s.results, 0)
		return nil
	case !isWatch:
		return s.renew(request)
	case w.GetCreateRequest() != nil:
		create := api.WatchFromWire(w.GetCreateRequest())
		m := s.newMessage(create, outcome.NeedsHistory.If(create.Start > 0)|outcome.Local.If(create.Start == 0))
		if r.recorder != nil {
			m.origin = stall.CallOrigin("")
			m.origin.Site = stall.SiteOf(stall.JoinCallers(stall.WatchCallers()))
		}
		content, err := proto.Marshal(w)
		s.client.post(m, content)
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.notify()
	if cancel := w.GetCancelRequest(); cancel != nil {
		r.recordWatchEnd(s.watcher(watch.ID(cancel.WatchId)), context.Canceled)
		s.remove(watch.ID(cancel.WatchId))
	} else if len(s.watchers) > 0 {
		r.connect(s)
		s.watchStream.RequestProgress()
	}
	return nil
}

// renew serves a keep-alive that clientv3 sends in the background, at once and without a step. If these were steps, the
// schedules of a program with a session would never end.
func (s *stream) renew(request any) error {
	r := s.client.run
	r.mu.Lock()
	renewal := api.RequestFromWire(request).(kv.LeaseKeepAliveRequest)
	executed := r.execute(r.machine, s.client, renewal)
	response := newResult(executed)
	l := cmp.Or(r.leases[renewal.ID], &lease{})
	l.isSession = true
	isSilent := r.now() < l.silentUntil
	r.recordRenewal(s.client, renewal, executed, isSilent)
	r.mu.Unlock()
	if isSilent {
		return nil
	}

	select {
	case s.results <- response:
	case <-s.ctx.Done():
	}
	return nil
}
