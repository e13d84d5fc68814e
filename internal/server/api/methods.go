package api

import (
	"context"
	"path"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/castaway-kv/castaway/internal/server/authservice"
	"github.com/castaway-kv/castaway/internal/server/coordination"
	"github.com/castaway-kv/castaway/internal/server/watchwire"
	"github.com/castaway-kv/castaway/server"
)

// method is a gRPC method. The methods are listed here, instead of being registered by etcd's generated code, because
// that code reads and decodes a request before any limit can be applied.
type method struct {
	// name is the full name, such as /etcdserverpb.KV/Range.
	name     string
	traits   trait
	audience audience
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
func (s service) methods() (all []method) {
	add := func(service string, traits trait, methods ...[]method) {
		for _, m := range slices.Concat(methods...) {
			m = s.guard(m.with(traits))
			if s.cluster != nil {
				m = m.interceptedBy(s.cluster)
			}
			m.name = "/" + service + "/" + m.name
			all = append(all, m)
		}
	}
	k, l, m := &kvService{service: s}, &leaseService{service: s}, &maintenanceService{service: s}
	c, w := &clusterService{service: s}, &watchService{service: s}
	a := &authservice.Service{Backend: s.backend, Authenticator: s.config.Authenticator, Header: s.newHeader}
	co, h := coordination.NewService(s.stopping, s.backend, s.doScan), health.NewServer()
	add("etcdserverpb.KV", 0, openTo(anybody, unary("Range", k.Range), unary("Put", k.Put),
		unary("DeleteRange", k.DeleteRange), unary("Txn", k.Txn), unary("Compact", k.Compact),
		method{name: "RangeStream", stream: s.rangeStream}))
	add("etcdserverpb.Watch", 0, openTo(anybody, bidiStream[pb.WatchRequest, pb.WatchResponse]("Watch", w.Watch)))
	add("etcdserverpb.Lease", 0, openTo(anybody, unary("LeaseGrant", l.LeaseGrant), unary("LeaseRevoke", l.LeaseRevoke),
		unary("LeaseTimeToLive", l.LeaseTimeToLive), unary("LeaseLeases", l.LeaseLeases),
		bidiStream[pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse]("LeaseKeepAlive", l.LeaseKeepAlive)))
	add("etcdserverpb.Maintenance", 0, openTo(anyUser, unary("Alarm", m.Alarm), unary("Status", m.Status)), []method{
		unary("Defragment", m.Defragment), unary("MoveLeader", m.MoveLeader), unary("Downgrade", m.Downgrade),
		unary("Hash", m.Hash).with(clones), unary("HashKV", m.HashKV).with(clones),
		serverStream[pb.SnapshotResponse]("Snapshot", m.Snapshot).with(clones),
	})
	add("etcdserverpb.Cluster", 0, openTo(anyUser, unary("MemberList", c.MemberList)), []method{
		unary("MemberAdd", c.MemberAdd), unary("MemberRemove", c.MemberRemove), unary("MemberUpdate", c.MemberUpdate),
		unary("MemberPromote", c.MemberPromote),
	})
	add("etcdserverpb.Auth", 0, openTo(anybody, unary("Authenticate", a.Authenticate).with(usesPassword),
		unary("AuthStatus", a.AuthStatus), unary("UserGet", a.UserGet), unary("RoleGet", a.RoleGet)), []method{
		unary("AuthEnable", a.AuthEnable), unary("AuthDisable", a.AuthDisable),
		unary("UserAdd", a.UserAdd).with(usesPassword),
		unary("UserChangePassword", a.UserChangePassword).with(usesPassword),
		unary("UserList", a.UserList), unary("UserDelete", a.UserDelete),
		unary("UserGrantRole", a.UserGrantRole), unary("UserRevokeRole", a.UserRevokeRole),
		unary("RoleAdd", a.RoleAdd), unary("RoleList", a.RoleList), unary("RoleDelete", a.RoleDelete),
		unary("RoleGrantPermission", a.RoleGrantPermission), unary("RoleRevokePermission", a.RoleRevokePermission),
	})
	add(coordination.LockService, uncodedErrors, openTo(anybody, unary("Lock", co.Lock).with(blocking),
		unary("Unlock", co.Unlock)))
	add(coordination.ElectionService, uncodedErrors, openTo(anybody, unary("Campaign", co.Campaign).with(blocking),
		unary("Proclaim", co.Proclaim), unary("Leader", co.Leader), unary("Resign", co.Resign),
		method{name: "Observe", traits: endless, stream: co.Observe}))
	add("grpc.health.v1.Health", 0, openTo(anybody, unary("Check", h.Check), unary("List", h.List),
		serverStream[healthpb.HealthCheckResponse]("Watch", h.Watch).with(endless)))
	return all
}

func (m method) with(t trait) method {
	m.traits |= t
	return m
}

// unary describes a method with the request type Q and the response type A.
func unary[Q, A any](name string, handle func(context.Context, *Q) (*A, error)) method {
	return method{
		name: name, newRequest: func() any { return new(Q) },
		unary: func(ctx context.Context, request any) (any, error) { return handle(ctx, request.(*Q)) },
	}
}

// serverStream describes a method that sends a stream of A. S is the interface of the stream in the generated code.
func serverStream[A, Q, S any](name string, handle func(*Q, S) error) method {
	return method{name: name, stream: func(stream grpc.ServerStream) error {
		request := new(Q)
		if err := stream.RecvMsg(request); err != nil {
			return err
		}
		return handle(request, any(&grpc.GenericServerStream[Q, A]{ServerStream: stream}).(S))
	}}
}

// bidiStream describes a method that receives a stream of Q and sends a stream of A.
func bidiStream[Q, A, S any](name string, handle func(S) error) method {
	return method{name: name, traits: manyRequests | endless, stream: func(stream grpc.ServerStream) error {
		return handle(any(&grpc.GenericServerStream[Q, A]{ServerStream: stream}).(S))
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
// does not protect the process from its clients.
func Register(g *grpc.Server, b server.Backend, c Config) {
	methods := newService(context.Background(), b, c, &budgets{}).methods()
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

// SendMsg implements grpc.ServerStream. It also accepts watch responses, which encode themselves.
func (s protoStream) SendMsg(message any) error {
	if _, ok := message.(watchwire.Response); !ok {
		return s.ServerStream.SendMsg(message)
	}
	r := newResponse(message)
	data := make([]byte, r.size)
	if err := r.marshalTo(data); err != nil {
		return err
	}
	var raw emptypb.Empty
	raw.ProtoReflect().SetUnknown(data)
	return s.ServerStream.SendMsg(&raw)
}

// handleUnary is a grpc.MethodHandler, as protoc-gen-go-grpc would generate it.
func (m *method) handleUnary(
	_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor, //nolint:revive // gRPC's
) (any, error) {
	request := m.newRequest()
	if err := decode(request); err != nil {
		return nil, err
	}
	if intercept == nil {
		return m.unary(ctx, request)
	}
	return intercept(ctx, request, &grpc.UnaryServerInfo{FullMethod: m.name}, m.unary)
}
