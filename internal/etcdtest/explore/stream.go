package explore

import (
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/etcdtest/stall"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/server/api"
	"github.com/castaway-kv/castaway/kv/watch"
)

// stream is a stream of watchers, or of keep-alives.
//
// If a program cancels its last watcher and starts another, Go's scheduler decides whether clientv3 opens a new stream.
// So neither the stream nor the ID of a watcher may have an influence on a hash, or on the list of moves.
type stream struct {
	// The embedded interface is nil: clientv3 needs none of its other methods.
	grpc.ClientStream
	client  *client
	ctx     context.Context //nolint:containedctx // that of the call
	results chan result
	// isKeepAliveOnce is set if the stream is only for one renewal, which the program waits for.
	isKeepAliveOnce bool
	// isBroken is set once the client has got an error.
	isBroken bool

	// watchStream is nil until the first watcher is created.
	watchStream *watch.Stream
	// watchers holds the identity of the request for each watcher that has not been canceled. creating is that of the
	// last request.
	watchers map[watch.ID]mix.Hash
	creating mix.Hash
	// next is the response that is pending, or nil. Later ones stay in watchStream.
	next *message
}

// interceptStream is the client's grpc.StreamClientInterceptor.
func (x *client) interceptStream(
	ctx context.Context, d *grpc.StreamDesc, conn *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	s := &stream{client: x, ctx: ctx, results: make(chan result, 1), watchers: map[watch.ID]mix.Hash{}}
	switch {
	case hasEnded(ctx, conn):
		return open(ctx, d, conn, method, options...) // which fails
	case method == "/etcdserverpb.Watch/Watch":
	case method != "/etcdserverpb.Lease/LeaseKeepAlive":
		x.run.abortUnsupported(method)
	case stall.IsInKeepAliveOnce():
		s.isKeepAliveOnce = true
	default:
		time.Sleep(10 * time.Microsecond) // so that clientv3's renewals don't race with the timers of the program
	}
	return s, nil
}

func (s *stream) Context() context.Context { return s.ctx }
func (s *stream) RecvMsg(reply any) error  { return receive(s.ctx, s.results, reply) }
func (*stream) CloseSend() error           { return nil }

// SendMsg implements grpc.ClientStream. Only KeepAliveOnce and the creation of a watcher wait for a step.
func (s *stream) SendMsg(request any) error {
	r := s.client.run
	w, isWatch := request.(*pb.WatchRequest)
	switch {
	case s.isKeepAliveOnce:
		s.client.postRequest(s.ctx, api.RequestFromWire(request), s.results)
		return nil
	case !isWatch:
		return s.renew(request)
	case w.GetCreateRequest() != nil:
		m := &message{ctx: s.ctx, body: api.WatchFromWire(w.GetCreateRequest()), stream: s, results: s.results}
		if r.config.OnStep != nil {
			m.source = stall.WatchCaller()
		}
		content, err := api.Marshal(w)
		s.client.post(m, content)
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.notify()
	if cancel := w.GetCancelRequest(); cancel != nil {
		delete(s.watchers, watch.ID(cancel.WatchId))
	} else if s.watchStream != nil {
		s.watchStream.RequestProgress()
	}
	return nil
}

// renew serves a keep-alive of the background at once. As steps, they would make every program with a session endless.
func (s *stream) renew(request any) error {
	r := s.client.run
	r.mu.Lock()
	response := newResult(r.execute(s.client, api.RequestFromWire(request)))
	r.mu.Unlock()

	select {
	case s.results <- response:
	case <-s.ctx.Done():
	}
	return nil
}

// createWatcher serves a request for a watcher.
func (r *Run) createWatcher(m *message, request watch.CreateRequest) {
	s := m.stream
	if s.watchStream == nil {
		store := r.machine
		if m.client.isReliable {
			store = r.uncompacted
		}
		s.watchStream = store.Watches().Open()
		r.streams = append(r.streams, s)
	}

	s.creating = m.identity
	s.watchStream.Create(request)
	r.watchesNeighbour = r.watchesNeighbour || request.Contains(simserver.NeighbourKey)
	r.observe(m, fmt.Append(nil, r.machine.Store().Revision())) // where a watcher without a start revision begins

	// The confirmation is part of this step, unless it has to wait behind events.
	if next := s.takeResponse(); next != nil {
		r.pending = slices.Insert(r.pending, 0, next)
		if response := next.body.(watch.Response); response.Created {
			r.deliver(next, response)
		}
	}
}

// deliver passes a response of a watcher to its client.
func (r *Run) deliver(m *message, response watch.Response) {
	m.stream.next = nil
	r.observe(m, nil) // the identity has the content
	m.results <- encode(api.WatchToWire(response))
}

// watchResponses discards what nobody waits for any more, and returns the responses that have become pending.
func (r *Run) watchResponses() (list []*message) {
	r.streams = slices.DeleteFunc(r.streams, func(s *stream) bool {
		isClosed := s.isBroken || s.ctx.Err() != nil
		if isClosed {
			s.watchStream.Close()
		}
		return isClosed
	})

	for _, s := range r.streams {
		if s.next != nil && !s.wants(s.next.body.(watch.Response)) {
			r.pending, s.next = without(r.pending, s.next), nil
		}
		if m := s.takeResponse(); m != nil {
			list = append(list, m)
		}
	}
	return list
}

// wants reports whether the client has not canceled the watcher of a response.
func (s *stream) wants(response watch.Response) bool {
	_, isOpen := s.watchers[response.ID]
	return isOpen || response.ID == watch.NoID
}

// takeResponse returns a message with the next response. It is nil if there is none, or an earlier one is pending.
func (s *stream) takeResponse() *message {
	for s.next == nil {
		response, ok := s.watchStream.Next()
		if !ok {
			return nil
		}
		if response.Created {
			s.watchers[response.ID] = s.creating
		}
		if !s.wants(response) {
			continue
		}

		s.next = &message{client: s.client, ctx: s.ctx, body: response, stream: s, results: s.results}
		s.next.identity = s.watchers[response.ID]
		response.ID, response.Events = 0, sorted(response.Events)
		s.next.identity.String(fmt.Sprint(response))
		return s.next
	}
	return nil
}
