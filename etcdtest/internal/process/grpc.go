package process

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
)

// DialOptions returns the options that make a connection die with p. If p is nil, the connection only blocks the
// requests of dead goroutines.
func (p *Process) DialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(p.interceptUnary), grpc.WithChainStreamInterceptor(p.interceptStream),
	}
}

// own registers conn with p, so that a crash closes it. It returns a context for a call on conn, which a crash cancels.
// The caller must call release after the call.
func (p *Process) own(ctx context.Context, conn *grpc.ClientConn) (_ context.Context, release func()) {
	if p == nil {
		return ctx, func() {}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.IsRunning() {
		p.conns[conn] = true
	}

	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(p.untilCrash, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

func (p *Process) interceptUnary(
	ctx context.Context, method string, request, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	ctx, release := p.own(ctx, conn)
	defer release()

	// The calling goroutine and the client may belong to different processes, and either may crash during the call.
	caller := Current()
	caller.BlockIfDead()
	p.BlockIfDead()

	err := invoke(ctx, method, request, reply, conn, options...)
	caller.BlockIfDead()
	p.BlockIfDead()
	return err
}

func (p *Process) interceptStream(
	ctx context.Context, d *grpc.StreamDesc, conn *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption,
) (_ grpc.ClientStream, err error) {
	if method == pb.KV_RangeStream_FullMethodName {
		r := &crashableRead{owner: p, caller: Current()}
		ctx, r.release = p.own(ctx, conn)
		r.blockIfDead()
		if r.ClientStream, err = open(ctx, d, conn, method, options...); err != nil {
			r.release()
			r.blockIfDead()
			return nil, err
		}
		return r, nil
	}

	if caller := Current(); caller.IsDead() && stall.IsInKeepAliveOnce() {
		caller.BlockIfDead()
	}
	if p == nil {
		return open(ctx, d, conn, method, options...)
	}

	untilCrash, release := p.own(ctx, conn)
	context.AfterFunc(ctx, release)

	s := &stream{process: p, ctx: ctx, renewals: make(chan int64)}
	if !p.IsDead() {
		s.ClientStream, err = open(untilCrash, d, conn, method, options...)
	}
	if err != nil && !p.IsDead() {
		return nil, err
	}
	return s, nil
}

// crashableRead is the stream of a call of GetStream. Like a unary call, it never continues after a crash of its caller
// or of the owner of its client.
type crashableRead struct {
	grpc.ClientStream
	owner, caller *Process
	release       func()
}

func (r *crashableRead) blockIfDead() {
	r.caller.BlockIfDead()
	r.owner.BlockIfDead()
}

func (r *crashableRead) SendMsg(request any) error {
	defer r.blockIfDead()
	return r.ClientStream.SendMsg(request)
}

func (r *crashableRead) RecvMsg(reply any) error {
	err := r.ClientStream.RecvMsg(reply)
	// Exiting this goroutine of clientv3 would close the program's channel, as if all keys had arrived.
	if r.caller.awaitUnwinding() || r.owner.awaitUnwinding() {
		err = status.FromContextError(context.Canceled).Err()
	}
	if err != nil {
		r.release()
	}
	return err
}

// stream falls silent when its process dies. It still ends with its context, so that its client can be closed.
type stream struct {
	// The embedded stream must not be used after the crash.
	grpc.ClientStream
	process *Process
	ctx     context.Context // that of the call
	// renewals has the leases that clientv3 tries to keep alive after the crash.
	renewals chan int64
}

func (s *stream) Context() context.Context { return s.ctx }

func (s *stream) SendMsg(request any) error {
	if !s.process.IsDead() {
		return s.ClientStream.SendMsg(request)
	}

	if renewal, ok := request.(*pb.LeaseKeepAliveRequest); ok && !stall.IsInKeepAliveOnce() {
		select {
		case s.renewals <- renewal.ID:
		case <-s.ctx.Done():
		}
	}
	return nil
}

func (s *stream) CloseSend() error {
	if s.process.IsDead() {
		return nil
	}
	return s.ClientStream.CloseSend()
}

func (s *stream) RecvMsg(reply any) error {
	if !s.process.IsDead() {
		err := s.ClientStream.RecvMsg(reply)
		if !s.process.IsDead() {
			return err
		}
	}
	if stall.IsInKeepAliveOnce() { // the other streams are read by goroutines of clientv3
		s.process.BlockIfDead()
	}

	select {
	case id := <-s.renewals:
		// Pretend that the renewal has succeeded. Otherwise clientv3 would end the session, and the goroutines of the
		// crashed process would react to that.
		const year = 365 * 24 * 60 * 60
		response := reply.(*pb.LeaseKeepAliveResponse)
		response.Header = &pb.ResponseHeader{}
		response.ID = id
		response.TTL = year
		return nil
	case <-s.ctx.Done():
		return status.FromContextError(s.ctx.Err()).Err()
	}
}

// AfterClose calls f in a new goroutine once conn is closed, either by the program or by a crash.
func AfterClose(conn *grpc.ClientConn, f func()) {
	go func() {
		for state := conn.GetState(); state != connectivity.Shutdown; state = conn.GetState() {
			conn.WaitForStateChange(context.Background(), state)
		}
		f()
	}()
}
