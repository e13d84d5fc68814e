package compat

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	electionpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	lockpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/castaway-kv/castaway/kv/auth"
)

// rank is a kind of caller. Each may do what the lower ones may do.
type rank int

const (
	invalidToken rank = iota
	anonymous
	unprivileged
	reader // of the keys that begin with "k"
	writer // of the same keys, and also their reader
	root
)

// String returns the name of the rank, which is also that of its user and its password.
func (r rank) String() string {
	return [...]string{"invalid", "anonymous", "unprivileged", "reader", "writer", "root"}[r]
}

// rpc is a method of etcd's gRPC API, and a request for it in protobuf's text format.
type rpc struct{ method, request string }

// matrixSetup prepares a server for the matrix. Lease 1 has a key of the writer, lease 2 one that only root can reach,
// and lease 3 none. The election k/e has a leader.
var matrixSetup = []rpc{
	{"Auth.UserAdd", `name:"root" password:"root"`},
	{"Auth.UserGrantRole", `user:"root" role:"root"`},
	{"Auth.UserAdd", `name:"unprivileged" password:"unprivileged"`},
	{"Auth.UserAdd", `name:"reader" password:"reader"`},
	{"Auth.UserAdd", `name:"writer" password:"writer"`},
	{"Auth.RoleAdd", `name:"read"`},
	{"Auth.RoleAdd", `name:"write"`},
	{"Auth.RoleGrantPermission", `name:"read" perm:{permType:READ key:"k" range_end:"l"}`},
	{"Auth.RoleGrantPermission", `name:"write" perm:{permType:WRITE key:"k" range_end:"l"}`},
	{"Auth.UserGrantRole", `user:"reader" role:"read"`},
	{"Auth.UserGrantRole", `user:"writer" role:"read"`},
	{"Auth.UserGrantRole", `user:"writer" role:"write"`},
	{"Lease.LeaseGrant", `ID:1 TTL:100000`},
	{"Lease.LeaseGrant", `ID:2 TTL:100000`},
	{"Lease.LeaseGrant", `ID:3 TTL:100000`},
	{"KV.Put", `key:"k/e/1" lease:1`},
	{"KV.Put", `key:"secret" lease:2`},
	{"Auth.AuthEnable", ``},
}

// matrix gives the lowest rank that may make each call. The calls run in this order, each with ascending ranks.
var matrix = []struct {
	lowest          rank
	method, request string
}{
	{reader, "KV.Range", `key:"k" range_end:"l"`},
	{reader, "KV.Range", `key:"k" serializable:true`},
	{root, "KV.Range", `key:"k" range_end:"l\0" count_only:true`},
	{reader, "KV.RangeStream", `key:"k" range_end:"l"`},
	{root, "KV.RangeStream", `key:"k" range_end:"\0"`},
	{root, "KV.RangeStream", `key:"secret" serializable:true count_only:true`},
	{writer, "KV.Put", `key:"k" prev_kv:true`},
	{root, "KV.Put", `key:"l"`},
	{root, "KV.Put", `key:"k/root" lease:2`},
	{writer, "KV.DeleteRange", `key:"k" prev_kv:true`},
	{root, "KV.DeleteRange", `key:"kz" range_end:"m"`},
	{reader, "KV.Txn", `compare:{key:"k"} success:{request_range:{key:"k"}}`},
	{writer, "KV.Txn", `failure:{request_put:{key:"k"}}`},
	{root, "KV.Txn", `failure:{request_txn:{compare:{key:"secret"}}}`},
	{root, "KV.Compact", `revision:1`},

	{reader, "Watch.Watch", `create_request:{key:"k" range_end:"l"}`},
	{root, "Watch.Watch", `create_request:{key:"k" range_end:"\0"}`},
	{root, "Watch.Watch", `create_request:{}`},

	{unprivileged, "Lease.LeaseGrant", `TTL:100000`},
	{unprivileged, "Lease.LeaseKeepAlive", `ID:3`},
	{unprivileged, "Lease.LeaseKeepAlive", `ID:99`},
	{writer, "Lease.LeaseKeepAlive", `ID:1`},
	{root, "Lease.LeaseKeepAlive", `ID:2`},
	{unprivileged, "Lease.LeaseTimeToLive", `ID:2`},
	{reader, "Lease.LeaseTimeToLive", `ID:1 keys:true`},
	{root, "Lease.LeaseTimeToLive", `ID:2 keys:true`},
	{root, "Lease.LeaseLeases", ``},

	{writer, "Lock.Lock", `name:"k/l" lease:1`},
	{root, "Lock.Lock", `name:"l"`},
	{root, "Lock.Lock", `name:"k/m" lease:2`},
	{writer, "Lock.Unlock", `key:"k/l/1"`},
	{root, "Lock.Unlock", `key:"l/1"`},
	{writer, "Election.Campaign", `name:"k/e" lease:1 value:"v"`},
	{root, "Election.Campaign", `name:"e" lease:2`},
	{reader, "Election.Leader", `name:"k/e"`},
	{root, "Election.Leader", `name:"e"`},
	{reader, "Election.Observe", `name:"k/e"`},
	{root, "Election.Observe", `name:"e"`},
	{writer, "Election.Proclaim", `leader:{name:"k/e" key:"k/e/1" rev:2 lease:1}`},
	{root, "Election.Proclaim", `leader:{name:"k/e" key:"secret" rev:3 lease:2}`},
	{writer, "Election.Resign", `leader:{name:"k/e" key:"k/e/1" rev:1 lease:1}`},
	{root, "Election.Resign", `leader:{name:"k/e" key:"secret" rev:1 lease:1}`},

	{root, "Lease.LeaseRevoke", `ID:2`},
	{writer, "Lease.LeaseRevoke", `ID:1`},
	{unprivileged, "Lease.LeaseRevoke", `ID:3`},

	{unprivileged, "Maintenance.Alarm", `action:GET`},
	{root, "Maintenance.Alarm", `action:ACTIVATE alarm:NOSPACE memberID:1`},
	{root, "Maintenance.Alarm", `action:DEACTIVATE alarm:NOSPACE memberID:1`},
	{unprivileged, "Maintenance.Status", ``},
	{root, "Maintenance.Defragment", ``},
	{root, "Maintenance.Hash", ``},
	{root, "Maintenance.HashKV", ``},
	{root, "Maintenance.Snapshot", ``},
	{root, "Maintenance.MoveLeader", `targetID:1`},
	{root, "Maintenance.Downgrade", `action:VALIDATE version:"3.6"`},

	{unprivileged, "Cluster.MemberList", ``},
	{unprivileged, "Cluster.MemberList", `linearizable:true`},
	{root, "Cluster.MemberRemove", `ID:1`},
	{root, "Cluster.MemberUpdate", `ID:1 peerURLs:"http://127.0.0.1:1"`},
	{root, "Cluster.MemberPromote", `ID:1`},
	{root, "Cluster.MemberAdd", `peerURLs:"http://127.0.0.1:1" isLearner:true`},

	{invalidToken, "Health.Check", ``},
	{invalidToken, "Health.List", ``},
	{invalidToken, "Health.Watch", ``},

	{invalidToken, "Auth.Authenticate", `name:"reader" password:"reader"`},
	{invalidToken, "Auth.Authenticate", `name:"root" password:"wrong"`},
	{anonymous, "Auth.AuthStatus", ``},
	{root, "Auth.UserAdd", `name:"u" password:"p"`},
	{root, "Auth.UserChangePassword", `name:"u" password:"q"`},
	{root, "Auth.RoleAdd", `name:"r"`},
	{root, "Auth.RoleGrantPermission", `name:"r" perm:{key:"k"}`},
	{root, "Auth.UserGrantRole", `user:"u" role:"r"`},
	{writer, "Auth.UserGet", `name:"writer"`},
	{root, "Auth.UserGet", `name:"u"`},
	{root, "Auth.UserGet", `name:"missing"`},
	{reader, "Auth.RoleGet", `role:"read"`},
	{root, "Auth.RoleGet", `role:"r"`},
	{root, "Auth.UserList", ``},
	{root, "Auth.RoleList", ``},
	{root, "Auth.UserRevokeRole", `name:"u" role:"r"`},
	{root, "Auth.RoleRevokePermission", `role:"r" key:"k"`},
	{root, "Auth.RoleDelete", `role:"r"`},
	{root, "Auth.UserDelete", `name:"u"`},
	{root, "Auth.AuthEnable", ``},
	{root, "Auth.AuthDisable", ``},
}

// needCluster lists the methods that castaway refuses even for root, because it is a single member.
var needCluster = []string{
	"Cluster.MemberAdd", "Cluster.MemberRemove", "Cluster.MemberUpdate", "Cluster.MemberPromote", "Maintenance.Downgrade",
}

// etcdMethods has the descriptors of all methods that etcd serves to clients, by names such as "KV.Put".
var etcdMethods = func() map[string]protoreflect.MethodDescriptor {
	methods := map[string]protoreflect.MethodDescriptor{}
	for _, m := range []proto.Message{
		&pb.PutRequest{}, &lockpb.LockRequest{}, &electionpb.LeaderRequest{}, &healthpb.HealthCheckRequest{},
	} {
		services := m.ProtoReflect().Descriptor().ParentFile().Services()
		for i := range services.Len() {
			s := services.Get(i)
			for j := range s.Methods().Len() {
				methods[fmt.Sprint(s.Name(), ".", s.Methods().Get(j).Name())] = s.Methods().Get(j)
			}
		}
	}
	return methods
}()

// The matrix has every method in etcd's descriptors, and every method that either server has registered.
func TestAuthMatrixIsComplete(t *testing.T) {
	classified := map[string]bool{}
	for _, row := range matrix {
		classified[row.method] = true
	}

	for name := range etcdMethods {
		if !classified[name] {
			t.Errorf("%s is not in the matrix: decide who may call it", name)
		}
	}

	for _, p := range []process{startRealEtcd(t), startCastaway(t)} {
		_, calls := metrics(t, p)
		if len(calls) == 0 {
			t.Fatal("the metrics name no method")
		}
		for series := range calls {
			_, labels, _ := strings.Cut(series, `grpc_method="`)
			method, _, _ := strings.Cut(labels, `"`)
			if name := submatches(`grpc_service="[^"]*\.(\w+)"`, series)[0] + "." + method; !classified[name] {
				t.Fatalf("%s is served, but not in the matrix: decide who may call it", name)
			}
		}
	}
}

// Through each transport, both servers deny each call below its rank and only there, with the same code and message.
func TestAuthMatrix(t *testing.T) {
	for name, via := range map[string]transport{"gRPC": viaGRPC, "gateway": viaGateway, "WebSocket": viaWebSocket} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			etcd, castaway := prepareMatrix(t, startRealEtcd(t, cheapAuth...)), prepareMatrix(t, startCastaway(t, cheapAuth...))
			calls := 0
			for _, row := range matrix {
				for r := invalidToken; r <= root; r++ {
					call := rpc{row.method, row.request}
					theirs, isServed := etcd.outcome(via, r, call)
					if !isServed {
						break
					}

					calls++
					ours, _ := castaway.outcome(via, r, call)
					if isDenial(ours) != (r < row.lowest) {
						t.Errorf("%v needs the rank %v, and %v gets %q", call, row.lowest, r, ours)
					}
					if ours != theirs && !isIntended(row.method, ours, theirs) {
						t.Errorf("%v by %v gets %q from etcd, and %q from castaway", call, r, theirs, ours)
					}
				}
			}

			if calls == 0 {
				t.Error("the transport serves no method")
			}
		})
	}
}

// isIntended reports whether docs/reference/compatibility.md lists a difference.
func isIntended(method, ours, theirs string) bool {
	if method == "Election.Observe" { // etcd does not say why it ends the stream
		return isDenial(ours) && theirs == io.EOF.Error()
	}
	return slices.Contains(needCluster, method) && !isDenial(ours) && !isDenial(theirs)
}

func isDenial(outcome string) bool {
	denials := []error{auth.ErrInvalidToken, auth.ErrUserEmpty, auth.ErrPermissionDenied}
	return slices.ContainsFunc(denials, func(err error) bool { return strings.Contains(outcome, err.Error()) })
}

// matrixServer is a server after matrixSetup.
type matrixServer struct {
	process
	t      *testing.T
	conn   *grpc.ClientConn
	tokens map[rank]string
}

func prepareMatrix(t *testing.T, p process) *matrixServer {
	conn, err := grpc.NewClient(p.endpoint(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	s := &matrixServer{p, t, conn, map[rank]string{invalidToken: "invalid.1"}}
	for _, call := range matrixSetup {
		if got, _ := s.outcome(viaGRPC, anonymous, call); got != "OK" {
			t.Fatalf("%v: %s", call, got)
		}
	}

	for r := unprivileged; r <= root; r++ {
		login, err := pb.NewAuthClient(conn).Authenticate(t.Context(), &pb.AuthenticateRequest{Name: r.String(), Password: r.String()})
		must(t, err)
		s.tokens[r] = login.Token
	}
	return s
}

// transport sends a request with a token, unless that is empty, and reads the first response. It returns
// errors.ErrUnsupported if it does not serve the method.
type transport func(
	ctx context.Context, s *matrixServer, m protoreflect.MethodDescriptor, token string, request, response proto.Message,
) error

// outcome returns "OK", the error of a call, or the reason why a watcher was refused.
func (s *matrixServer) outcome(via transport, caller rank, call rpc) (outcome string, isServed bool) {
	ctx, cancel := context.WithCancel(beforeTimeout(s.t))
	defer cancel()
	m := etcdMethods[call.method]
	request, response := dynamicpb.NewMessage(m.Input()), dynamicpb.NewMessage(m.Output())
	must(s.t, prototext.Unmarshal([]byte(call.request), request))
	if err := via(ctx, s, m, s.tokens[caller], request, response); err != nil {
		return err.Error(), !errors.Is(err, errors.ErrUnsupported)
	}
	if reason := m.Output().Fields().ByName("cancel_reason"); reason != nil && response.Has(reason) {
		return "canceled: " + response.Get(reason).String(), true
	}
	return "OK", true
}

func viaGRPC(ctx context.Context, s *matrixServer, m protoreflect.MethodDescriptor, token string, request, response proto.Message) error {
	if token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "token", token)
	}
	desc := &grpc.StreamDesc{ClientStreams: m.IsStreamingClient(), ServerStreams: m.IsStreamingServer()}
	stream, err := s.conn.NewStream(ctx, desc, fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name()))
	must(s.t, err)
	_ = stream.SendMsg(request) // RecvMsg returns the reason of a failure
	return stream.RecvMsg(response)
}

// gatewayPath returns the path of a method in the JSON gateway, or "".
func gatewayPath(m protoreflect.MethodDescriptor) string {
	return proto.GetExtension(m.Options(), annotations.E_Http).(*annotations.HttpRule).GetPost()
}

func viaGateway(ctx context.Context, s *matrixServer, m protoreflect.MethodDescriptor, token string, request, response proto.Message) error {
	if gatewayPath(m) == "" {
		return errors.ErrUnsupported
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost"+gatewayPath(m), strings.NewReader(protojson.Format(request)))
	must(s.t, err)
	r.Close = true
	if token != "" {
		r.Header.Set("Authorization", token)
	}

	reply, err := httpClient(s.plain).Do(r)
	must(s.t, err)
	defer reply.Body.Close() //nolint:errcheck // it was only read
	line, err := bufio.NewReader(reply.Body).ReadBytes('\n')
	if len(line) == 0 {
		return err
	}
	if err := decodeJSON(line, m, response); err != nil {
		return fmt.Errorf("%s: %w", reply.Status, err)
	}
	return nil
}

// viaWebSocket passes the token as a browser must, among the subprotocols.
func viaWebSocket(ctx context.Context, s *matrixServer, m protoreflect.MethodDescriptor, token string, request, response proto.Message) error {
	if !m.IsStreamingClient() {
		return errors.ErrUnsupported
	}
	options := websocket.DialOptions{HTTPClient: httpClient(s.plain)}
	if token != "" {
		options.Subprotocols = []string{"Bearer", token}
	}

	conn, _, err := websocket.Dial(ctx, "ws://localhost"+gatewayPath(m), &options)
	must(s.t, err)
	defer conn.CloseNow() //nolint:errcheck // the response has arrived
	if token != "" && conn.Subprotocol() != "Bearer" {
		s.t.Errorf("the server selects the subprotocol %q, which a browser would reject", conn.Subprotocol())
	}

	must(s.t, conn.Write(ctx, websocket.MessageText, []byte(protojson.Format(request))))
	_, message, err := conn.Read(ctx)
	must(s.t, err)
	return decodeJSON(message, m, response)
}

// decodeJSON decodes a message of the gateway into response, or returns the error in it.
func decodeJSON(message []byte, m protoreflect.MethodDescriptor, response proto.Message) error {
	type failure struct {
		Code    codes.Code
		Message string
	}
	var unary failure
	if !m.IsStreamingServer() {
		return errors.Join(json.Unmarshal(message, &unary), status.Error(unary.Code, unary.Message))
	}

	var part struct {
		Result json.RawMessage
		Error  failure
	}
	if err := json.Unmarshal(message, &part); err != nil || part.Error.Code != codes.OK {
		return errors.Join(err, status.Error(part.Error.Code, part.Error.Message))
	}
	if part.Result == nil {
		return fmt.Errorf("neither a result nor an error: %s", message)
	}
	return protojson.Unmarshal(part.Result, response)
}
