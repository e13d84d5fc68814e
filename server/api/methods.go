package api

import (
	"context"
	"path"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// method is a gRPC method. The methods are listed here, instead of being registered by etcd's generated code, because
// that code reads and decodes a request before any limit can be applied.
type method struct {
	// name is the full name, such as /etcdserverpb.KV/Range.
	name   string
	traits trait
	// admit checks the audience. The handlers call it too.
	admit func(context.Context) (context.Context, error)
	// A unary method has newRequest and unary, and a streaming method has stream.
	newRequest func() any
	unary      func(ctx context.Context, request any) (any, error)
	stream     func(grpc.ServerStream) error
}

// trait is a set of properties of a method.
type trait uint8

const (
	// manyRequests: the client sends a stream of requests.
	manyRequests trait = 1 << iota
	// endless: the stream only ends when the client wants it to.
	endless
	// watches: the stream keeps sending data that was authorized only once.
	watches
	// blocking: the response waits for other clients.
	blocking
	// clones: the method works on a clone of the whole state.
	clones
	// usesPassword: the method hashes a password.
	usesPassword
	// uncodedErrors: etcd implements the method with a client of the store, whose errors lose their status codes.
	uncodedErrors
)

func (m *method) is(t trait) bool { return m.traits&t != 0 }

// wireError converts an error of the method's handler to a gRPC status error. It returns nil for nil.
func (m *method) wireError(err error) error {
	if _, isStatus := status.FromError(err); !isStatus && m.is(uncodedErrors) {
		return status.FromContextError(err).Err()
	}
	return wireError(err)
}

// methods returns all methods of etcd's gRPC services and of the gRPC health service.
func (s *service) methods() (all []method) {
	add := func(service string, a audience, methods ...method) {
		for _, m := range methods {
			if service == coordination.LockService || service == coordination.ElectionService {
				m = m.with(uncodedErrors)
			}
			m = s.guard(m, a)
			if s.cluster != nil {
				m = m.interceptedBy(s.cluster)
			}
			m.name = "/" + service + "/" + m.name
			all = append(all, m)
		}
	}

	add("etcdserverpb.KV", anybody,
		s.translated[pb.RangeRequest]("Range"), s.translated[pb.PutRequest]("Put"),
		s.translated[pb.DeleteRangeRequest]("DeleteRange"), s.translated[pb.TxnRequest]("Txn"),
		unary("Compact", s.Compact), method{name: "RangeStream", stream: s.rangeStream})
	add("etcdserverpb.Watch", anybody, bidiStream("Watch", s.Watch).with(watches))
	add("etcdserverpb.Lease", anybody,
		s.translated[pb.LeaseGrantRequest]("LeaseGrant"), s.translated[pb.LeaseRevokeRequest]("LeaseRevoke"),
		s.translated[pb.LeaseTimeToLiveRequest]("LeaseTimeToLive"),
		s.translated[pb.LeaseLeasesRequest]("LeaseLeases"), bidiStream("LeaseKeepAlive", s.LeaseKeepAlive))

	add("etcdserverpb.Maintenance", anyUser, s.translated[pb.AlarmRequest]("Alarm"), unary("Status", s.Status))
	add("etcdserverpb.Maintenance", rootOnly,
		unary("Defragment", s.Defragment), unary("MoveLeader", s.MoveLeader), unary("Downgrade", s.Downgrade),
		unary("Hash", s.Hash).with(clones), unary("HashKV", s.HashKV).with(clones),
		serverStream("Snapshot", s.Snapshot).with(clones))

	add("etcdserverpb.Cluster", anyUser, unary("MemberList", s.MemberList))
	add("etcdserverpb.Cluster", rootOnly,
		unary("MemberAdd", s.MemberAdd), unary("MemberRemove", s.MemberRemove),
		unary("MemberUpdate", s.MemberUpdate), unary("MemberPromote", s.MemberPromote))

	add("etcdserverpb.Auth", anybody,
		unary("Authenticate", s.Authenticate).with(usesPassword),
		unary("AuthStatus", s.AuthStatus), unary("UserGet", s.UserGet), unary("RoleGet", s.RoleGet))
	add("etcdserverpb.Auth", rootOnly,
		unary("UserAdd", s.UserAdd).with(usesPassword),
		unary("UserChangePassword", s.UserChangePassword).with(usesPassword),
		unary("UserList", s.UserList), unary("RoleList", s.RoleList),
		unary("RoleGrantPermission", s.RoleGrantPermission))
	add("etcdserverpb.Auth", rootOnly, s.authChanges()...)

	co := coordination.NewService(s.stopping, s.backend, s.doScan)
	add(coordination.LockService, anybody,
		unary("Lock", co.Lock).with(blocking), unary("Unlock", co.Unlock))
	add(coordination.ElectionService, anybody,
		unary("Campaign", co.Campaign).with(blocking), unary("Proclaim", co.Proclaim), unary("Leader", co.Leader),
		unary("Resign", co.Resign), serverStream("Observe", co.Observe).with(endless|watches))

	h := health.NewServer()
	add("grpc.health.v1.Health", anybody,
		unary("Check", h.Check), unary("List", h.List), serverStream("Watch", h.Watch).with(endless))
	return all
}

func (m method) with(t trait) method {
	m.traits |= t
	return m
}

// translated describes a method whose request, of type Q, is one of package kv in etcd's form.
func (s *service) translated[Q any](name string) method {
	return method{name: name, newRequest: func() any { return new(Q) }, unary: s.execute}
}

// unary describes a method with the request type Q and the response type A.
func unary[Q, A any](name string, handle func(context.Context, *Q) (*A, error)) method {
	return method{
		name: name, newRequest: func() any { return new(Q) },
		unary: func(ctx context.Context, request any) (any, error) { return handle(ctx, request.(*Q)) },
	}
}

// serverStream describes a method that receives one Q and sends a stream of A.
func serverStream[Q, A any](name string, handle func(*Q, grpc.ServerStreamingServer[A]) error) method {
	return method{name: name, stream: func(stream grpc.ServerStream) error {
		request := new(Q)
		if err := stream.RecvMsg(request); err != nil {
			return err
		}
		return handle(request, &grpc.GenericServerStream[Q, A]{ServerStream: stream})
	}}
}

// bidiStream describes a method that receives a stream of Q and sends a stream of A.
func bidiStream[Q, A any](name string, handle func(grpc.BidiStreamingServer[Q, A]) error) method {
	return method{name: name, traits: manyRequests | endless, stream: func(stream grpc.ServerStream) error {
		return handle(&grpc.GenericServerStream[Q, A]{ServerStream: stream})
	}}
}

// register registers methods on g. describe adds a method, under its short name, to the description of its service.
func register(g *grpc.Server, methods []method, describe func(*grpc.ServiceDesc, string, *method)) {
	services := map[string]*grpc.ServiceDesc{}
	for i := range methods {
		service, name := path.Split(methods[i].name)
		if services[service] == nil {
			services[service] = &grpc.ServiceDesc{ServiceName: strings.Trim(service, "/")}
		}
		describe(services[service], name, &methods[i])
	}

	for _, d := range services {
		g.RegisterService(d, nil)
	}
}

// Register registers all of etcd's gRPC services and the gRPC health service on g, backed by b. Unlike a Server, it
// does not protect the process from its clients. g must have no unary interceptor.
func Register(g *grpc.Server, b backend.Backend, c Config) {
	methods := newService(context.Background(), b, c.withDefaults(), &budgets{}).methods()
	register(g, methods, func(d *grpc.ServiceDesc, name string, m *method) {
		if m.unary != nil {
			d.Methods = append(d.Methods, grpc.MethodDesc{MethodName: name, Handler: m.handleUnary})
			return
		}
		d.Streams = append(d.Streams, grpc.StreamDesc{
			StreamName: name, ServerStreams: true, ClientStreams: m.is(manyRequests),
			Handler: func(_ any, stream grpc.ServerStream) error { return m.stream(protoStream{stream}) },
		})
	})
}

// protoStream is a stream of a gRPC server with the default codec, which only encodes protobuf messages.
type protoStream struct{ grpc.ServerStream }

// SendMsg implements grpc.ServerStream.
func (s protoStream) SendMsg(message any) error { return s.ServerStream.SendMsg(asProto(message)) }

// handleUnary is a grpc.MethodHandler for a server without interceptors.
func (m *method) handleUnary(
	_ any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor, //nolint:revive // gRPC's
) (any, error) {
	request := m.newRequest()
	if err := decode(request); err != nil {
		return nil, err
	}

	response, err := m.unary(ctx, request)
	return asProto(response), err
}
