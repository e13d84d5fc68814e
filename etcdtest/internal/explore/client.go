package explore

import (
	"context"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/base"
	"google.golang.org/grpc/connectivity"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/process"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/api"
)

// client is a gRPC connection of the program. Its calls end in its interceptors.
type client struct {
	run *Run
	// number counts all clients from 1. name is "c1", "c2" and so on, and does not count reliable clients.
	number     int
	name       string
	isReliable bool
	// isOperator is set if it acts for a fault, or for a method of the test's cluster.
	isOperator bool
	// creator is the ID of the goroutine that has created the client.
	creator int
	// process is nil unless that goroutine belongs to one.
	process *process.Process
	// sent counts its requests. observed is a hash of those that have ended, with their responses and times.
	sent     int
	observed mix.Hash
	// repeats counts how often each request has been served; see repeatKey.
	repeats map[mix.Hash]int
	// awaitClose starts the goroutine that records the end of the client.
	awaitClose sync.Once
}

func (r *Run) newClient(isReliable bool) *client {
	x := &client{run: r, isReliable: isReliable, creator: goruntime.CurrentID(), repeats: map[mix.Hash]int{}}
	x.process = process.Current()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unnamed = append(r.unnamed, x)
	return x
}

// nameClients names the clients that have been created since the last step. They are sorted by the ID of the goroutine
// that has created them, because goroutines start in a fixed order, but run in a random one.
func (r *Run) nameClients() {
	slices.SortStableFunc(r.unnamed, func(a, b *client) int { return a.creator - b.creator })
	for _, x := range r.unnamed {
		r.clients = append(r.clients, x)
		x.number = len(r.clients)
		x.name = simserver.Reliable
		if !x.isReliable {
			r.numTested++
			x.name = fmt.Sprint("c", r.numTested)
		}
	}
	r.unnamed = nil
}

// DialOptions returns the options that make a new gRPC connection a client of the run. The requests of a reliable one
// take their turns like any others, but no fault hits them.
func (r *Run) DialOptions(isReliable bool) []grpc.DialOption {
	x := r.newClient(isReliable)
	return []grpc.DialOption{
		grpc.WithDisableServiceConfig(),
		grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy":"` + readyBalancer{}.Name() + `"}`),
		grpc.WithChainUnaryInterceptor(x.interceptUnary), grpc.WithChainStreamInterceptor(x.interceptStream),
	}
}

// Do executes a request on behalf of the test, and waits for it.
func (r *Run) Do(request kv.Request) {
	x := r.newClient(true)
	x.isOperator = true
	_ = x.send(context.Background(), request, nil) // as under Run, the lease may be gone
}

// Compact compacts the store up to its current revision, on behalf of the test.
func (r *Run) Compact() {
	r.mu.Lock()
	revision := r.machine.Store().Revision()
	r.mu.Unlock()
	r.Do(kv.CompactRequest{Revision: revision})
}

// touch is the body of a message that stands for an access to a resource outside etcd. Its text describes the access.
type touch string

// BeforeTouch may suspend the calling goroutine, which is about to do what the text says.
func (r *Run) BeforeTouch(text string) {
	r.mu.Lock()
	mayPause := r.faultsLeft > 0 && r.couldHave(outcome.ProgramPause)
	r.mu.Unlock()

	if mayPause {
		_ = r.program.send(context.Background(), touch(text), nil) // it has no errors
	}
}

// hasEnded reports whether a call's context has ended, or its connection is closed. The interceptors pass such a call
// on to gRPC, which returns the right error.
func hasEnded(ctx context.Context, conn *grpc.ClientConn) bool {
	return ctx.Err() != nil || conn.GetState() == connectivity.Shutdown
}

// interceptUnary is the client's grpc.UnaryClientInterceptor.
func (x *client) interceptUnary(
	ctx context.Context, method string, request, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) (err error) {
	// A call that fails at once takes a millisecond, or a retry loop would never let time pass. If ctx ends in the same
	// instant as the call begins, it is random which comes first. The deferred check gives both orders the same
	// duration.
	began := time.Now()
	defer func() {
		if err != nil && hasEnded(ctx, conn) && time.Since(began) == 0 {
			time.Sleep(time.Millisecond)
		}
	}()

	if hasEnded(ctx, conn) {
		return invoke(ctx, method, request, reply, conn, options...)
	}
	x.recordClose(conn)
	switch service, name := path.Split(method); {
	case service == "/etcdserverpb.KV/", service == "/etcdserverpb.Lease/", name == "Alarm":
		return x.send(ctx, api.RequestFromWire(request), reply)
	case name == "Status", name == "MemberList", name == "Defragment":
		return x.send(ctx, query(name), reply)
	case method == healthpb.Health_Check_FullMethodName: // clientv3 3.8 checks that a new connection is healthy
		reply.(*healthpb.HealthCheckResponse).Status = healthpb.HealthCheckResponse_SERVING
		return nil
	case name != "Authenticate":
		x.run.abortUnsupported(method)
	}
	return rpctypes.ErrGRPCAuthNotEnabled
}

// query is the body of a request that the store knows nothing of. It is the name of the method.
type query string

func (r *Run) serveQuery(q query, member *machine.Machine) result {
	header := &pb.ResponseHeader{}
	switch q {
	case "Status":
		header.Revision = int64(member.Store().Revision())
		index := uint64(header.Revision)
		return encode(&pb.StatusResponse{
			Header: header, Version: api.Version, Leader: 1, RaftTerm: 1, RaftIndex: index, RaftAppliedIndex: index,
			DbSize: max(1, member.Size()), DbSizeInUse: max(1, member.Size()),
		})
	case "MemberList":
		urls := []string{r.config.Endpoint}
		members := []*pb.Member{{ID: 1, Name: "S1", ClientURLs: urls, PeerURLs: urls}}
		response := encode(&pb.MemberListResponse{Header: header, Members: members})
		response.content = nil // the address differs between schedules
		return response
	}
	return encode(&pb.DefragmentResponse{Header: header})
}

func (r *Run) abortUnsupported(method string) {
	r.config.Abort("Explore does not serve " + path.Base(method) + ", only keys, leases, and watches; use Run")
}

// send sends a request, and waits for its response.
func (x *client) send(ctx context.Context, request, reply any) error {
	results := make(chan result, 1)
	x.postRequest(ctx, request, results, 0)
	return await(ctx, results).decode(reply)
}

// postRequest sends a kv.Request, a query or a touch from a goroutine of the program. traits are those that follow
// from the way in which it is sent.
func (x *client) postRequest(ctx context.Context, request any, results chan result, traits outcome.Traits) {
	m := &message{ctx: ctx, body: request, results: results}
	if x.run.recorder != nil {
		m.origin = stall.CallOrigin("") // the client might not have a name yet
	}

	switch request := request.(type) {
	case kv.Request:
		m.traits = outcome.TraitsOf(request) | contextTraits(ctx) | traits
		x.post(m, encodeRequest(request))
	case query:
		m.traits = outcome.Message | outcome.Request | outcome.Local.If(request == "Status") | contextTraits(ctx)
		x.post(m, []byte(request))
	case touch:
		m.traits = outcome.Touch
		x.post(m, []byte(request))
	}
}

// post adds a message of the client to those that wait for a step. content encodes its body.
func (x *client) post(m *message, content []byte) {
	m.client = x
	m.content.Bytes(content)

	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	x.run.incoming = append(x.run.incoming, m)
	x.run.notify()
}

// result is what a client receives.
type result struct {
	// wire is the response in etcd's encoding, unless err is set. content encodes either for a hash.
	wire, content []byte
	err           error
	// pages are the messages of a streamed read. They arrive before err.
	pages []kv.RangeResponse
	// If askGoroutine is not nil, this result is not a response. The client stores the ID of its goroutine there, and
	// continues to wait; see sortMessages.
	askGoroutine *int
}

// wireMessage is a response of package etcdserverpb.
type wireMessage interface {
	proto.Message
	GetHeader() *pb.ResponseHeader
}

// newResult returns the result of a request that the store has executed.
func newResult(x execution) result {
	if x.err != nil {
		return result{content: []byte(x.err.Error()), err: status.Error(api.Code(x.err), x.err.Error())}
	}

	r := encode(api.ResponseToWire(x.response).(wireMessage))
	if txn, ok := x.response.(kv.TxnResponse); ok && len(txn.Responses) > 1 {
		txn.Responses = sorted(txn.Responses)
		r.content = encode(api.ResponseToWire(txn).(wireMessage)).wire
	}
	return r
}

func encode(response wireMessage) (r result) {
	header := response.GetHeader()
	header.ClusterId = 1
	header.MemberId = 1
	header.RaftTerm = 1
	r.wire, r.err = proto.Marshal(response)
	r.content = r.wire
	return r
}

// decode returns the error of r, or else decodes its response into reply unless that is nil.
func (r result) decode(reply any) error {
	if r.err != nil || reply == nil {
		return r.err
	}
	return proto.Unmarshal(r.wire, reply.(proto.Message))
}

// await waits for a result, or returns one with the error of ctx.
func await(ctx context.Context, results <-chan result) result {
	for {
		select {
		case <-ctx.Done():
			return result{err: status.FromContextError(ctx.Err()).Err()}
		case r := <-results:
			if r.askGoroutine == nil {
				return r
			}
			*r.askGoroutine = goruntime.CurrentID()
		}
	}
}

// readyBalancer makes a connection ready without dialing, for clients that wait for that.
type readyBalancer struct{}

func init() { balancer.Register(readyBalancer{}) }

// Name implements balancer.Builder.
func (readyBalancer) Name() string { return "castaway_ready" }

// Build implements balancer.Builder.
func (readyBalancer) Build(cc balancer.ClientConn, _ balancer.BuildOptions) balancer.Balancer {
	cc.UpdateState(balancer.State{
		ConnectivityState: connectivity.Ready, Picker: base.NewErrPicker(balancer.ErrNoSubConnAvailable),
	})
	return readyBalancer{}
}

func (readyBalancer) UpdateClientConnState(balancer.ClientConnState) error       { return nil }
func (readyBalancer) UpdateSubConnState(balancer.SubConn, balancer.SubConnState) {}
func (readyBalancer) ResolverError(error)                                        {}
func (readyBalancer) ExitIdle()                                                  {}
func (readyBalancer) Close()                                                     {}
