package compat

import (
	"context"
	"fmt"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/castaway-kv/castaway/kv/auth"
)

// Remote executes test programs through etcd's gRPC API. The server must run in the same synctest bubble.
type Remote struct {
	ctx     context.Context
	cancel  context.CancelFunc
	conn    grpc.ClientConnInterface
	streams map[int]*watchStream
	// tokens has the token of each user who is logged in, and keepAlives the keep-alive stream of each token.
	tokens     map[string]string
	keepAlives map[string]pb.Lease_LeaseKeepAliveClient
}

// watchStream is a gRPC watch stream whose responses a goroutine buffers in a channel.
type watchStream struct {
	pb.Watch_WatchClient
	received chan *pb.WatchResponse
}

// NewRemote returns a Remote that uses conn but does not own it.
func NewRemote(conn grpc.ClientConnInterface) *Remote {
	ctx, cancel := context.WithCancel(context.Background())
	return &Remote{
		ctx:        ctx,
		cancel:     cancel,
		streams:    map[int]*watchStream{},
		conn:       conn,
		tokens:     map[string]string{},
		keepAlives: map[string]pb.Lease_LeaseKeepAliveClient{},
	}
}

// Close cancels the watch and keep-alive streams. It does not close the connection.
func (r *Remote) Close() { r.cancel() }

// Do executes a step and returns its outcome, including the watch responses that arrive before the next step.
func (r *Remote) Do(step Step) (Outcome, error) {
	var o Outcome
	var err error
	token := r.tokens[step.User]
	switch request := step.Request.(type) {
	case *wrapperspb.StringValue: // the server was started with it
	case *durationpb.Duration:
		time.Sleep(request.AsDuration())
	case *pb.WatchRequest:
		err = r.doWatch(token, step.Stream, request)
	default:
		var response proto.Message
		response, err = r.call(token, request)
		// A gRPC status is an outcome to compare, not a failure of the test.
		if s, ok := status.FromError(err); err != nil && ok {
			o.Response = errorLine(s.Code(), s.Message())
			err = nil
			o.IsDenied = auth.DenialByText(s.Message()) != nil
		} else if err == nil {
			o.Response = formatProto(canonical(response))
		}
	}
	if err != nil {
		return o, fmt.Errorf("%s: %w", step, err)
	}

	synctest.Sleep(stepInterval)
	for n, stream := range r.streams {
		for len(stream.received) > 0 {
			o.deliver(n, <-stream.received)
		}
	}
	o.sort()
	return o, nil
}

// withToken returns the context for the calls with a token, which may be empty.
func (r *Remote) withToken(token string) context.Context {
	if token == "" {
		return r.ctx
	}
	return metadata.AppendToOutgoingContext(r.ctx, rpctypes.TokenFieldNameGRPC, token)
}

// call sends request with the RPC that matches its type, and returns the response.
func (r *Remote) call(token string, request proto.Message) (proto.Message, error) {
	ctx := r.withToken(token)
	switch request := request.(type) {
	case *pb.LeaseKeepAliveRequest:
		return r.renew(token, request)
	case *pb.AuthenticateRequest:
		response, err := pb.NewAuthClient(r.conn).Authenticate(ctx, request)
		if request.Name != "" { // that is the User of anonymous steps
			r.tokens[request.Name] = response.GetToken()
		}
		return response, err
	default:
		m := methodFor(request)
		responseType, err := protoregistry.GlobalTypes.FindMessageByName(m.Output().FullName())
		if err != nil {
			return nil, err
		}
		response := responseType.New().Interface()
		return response, r.conn.Invoke(ctx, fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name()), request, response)
	}
}

// methodFor returns the first method of etcd's services that takes request, or nil.
func methodFor(request proto.Message) protoreflect.MethodDescriptor {
	services := pb.File_rpc_proto.Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			if m := methods.Get(j); m.Input() == request.ProtoReflect().Descriptor() {
				return m
			}
		}
	}
	return nil
}

// renew sends request on the keep-alive stream of a token, opening it if there is none, and waits for the response.
func (r *Remote) renew(token string, request *pb.LeaseKeepAliveRequest) (response proto.Message, err error) {
	stream := r.keepAlives[token]
	if stream == nil {
		if stream, err = pb.NewLeaseClient(r.conn).LeaseKeepAlive(r.withToken(token)); err != nil {
			return nil, err
		}
		r.keepAlives[token] = stream
	}

	if err := stream.Send(request); err != nil {
		return nil, err
	}
	if response, err = stream.Recv(); err != nil {
		delete(r.keepAlives, token) // an error ends the stream
	}
	return response, err
}

// doWatch sends request on the watch stream with the given Step.Stream number, which it opens on first use.
func (r *Remote) doWatch(token string, number int, request *pb.WatchRequest) error {
	if r.streams[number] == nil {
		client, err := pb.NewWatchClient(r.conn).Watch(r.withToken(token))
		if err != nil {
			return err
		}
		r.streams[number] = &watchStream{client, make(chan *pb.WatchResponse, 1024)}
		go r.streams[number].receive()
	}
	return r.streams[number].Send(request)
}

// receive buffers the stream's responses until an error. One is expected after Remote.Close, and any other shows up as
// a missing response.
func (s *watchStream) receive() {
	for response, err := s.Recv(); err == nil; response, err = s.Recv() {
		s.received <- response
	}
}
