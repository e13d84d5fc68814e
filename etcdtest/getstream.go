package etcdtest

import (
	"cmp"
	"context"
	"errors"
	"io"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/lists"
)

// streamedRead is the grpc.ClientStream of a call of GetStream. For faults and reports, the whole stream is one request
// like Get, which runs in its own goroutine.
//
// That goroutine normally passes on each message when the program asks for it, so a slow reader holds up the member as
// it would with etcd. An aimed run instead keeps all messages until the request has ended. Otherwise, a pause after the
// response would come too late, and a fault would last until the program has read everything.
type streamedRead struct {
	client *client
	ctx    context.Context // that of the call
	conn   *grpc.ClientConn
	open   func(context.Context) (grpc.ClientStream, error)

	// opened is closed when the request has been sent, and ended once it has returned err.
	opened, ended chan struct{}
	err           error
	// next passes on a message. In an aimed run, kept has them instead.
	next chan *pb.RangeResponse
	kept []*pb.RangeResponse
	// shown has the part of the response that a step shows.
	shown pb.RangeResponse
}

func (x *client) newStreamedRead(
	ctx context.Context, conn *grpc.ClientConn, open func(context.Context) (grpc.ClientStream, error),
) *streamedRead {
	return &streamedRead{
		client: x, ctx: ctx, conn: conn, open: open,
		opened: make(chan struct{}), ended: make(chan struct{}), next: make(chan *pb.RangeResponse),
	}
}

// SendMsg starts the request. Like opening a real stream, it waits for a connection but not for the response.
func (s *streamedRead) SendMsg(request any) error {
	send := s.client.prepare(pb.KV_RangeStream_FullMethodName, request, &s.shown, s.conn,
		func(ctx context.Context) error { return s.forward(ctx, request) })
	go func() {
		defer close(s.ended)
		s.err = send(s.ctx, pprofLabels(s.ctx))
	}()

	select {
	case <-s.opened:
	case <-s.ended:
	}
	select {
	case <-s.opened: // even if the request has ended too, so that the choice isn't random
		return nil
	default:
		return s.err
	}
}

// forward sends the request, and passes the messages of its response to RecvMsg.
func (s *streamedRead) forward(ctx context.Context, request any) error {
	stream, err := s.open(ctx)
	if err == nil {
		err = stream.SendMsg(request)
	}
	if err != nil {
		return err
	}
	close(s.opened)

	for {
		var message pb.RangeStreamResponse
		if err := stream.RecvMsg(&message); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}

		page := message.RangeResponse
		pairs := lists.First(page.Kvs, steps.MaxPairs-len(s.shown.Kvs))
		proto.Merge(&s.shown, &pb.RangeResponse{Header: page.Header, Kvs: pairs, Count: page.Count})
		if s.client.aimer() != nil {
			s.kept = append(s.kept, page)
			continue
		}
		select {
		case s.next <- page:
		case <-stream.Context().Done(): // the program has canceled the call or closed its client
			return status.FromContextError(stream.Context().Err()).Err()
		}
	}
}

// RecvMsg implements grpc.ClientStream.
func (s *streamedRead) RecvMsg(reply any) error {
	message := reply.(*pb.RangeStreamResponse)
	select {
	case message.RangeResponse = <-s.next:
		return nil
	case <-s.ended:
	}

	if len(s.kept) == 0 {
		return cmp.Or(s.err, io.EOF)
	}
	message.RangeResponse, s.kept = s.kept[0], s.kept[1:]
	return nil
}

func (s *streamedRead) Context() context.Context   { return s.ctx }
func (*streamedRead) CloseSend() error             { return nil }
func (*streamedRead) Header() (metadata.MD, error) { return nil, nil }
func (*streamedRead) Trailer() metadata.MD         { return nil }
