package etcdtest

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/url"
	"path"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/process"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

// Client returns a new etcd client for the program under test. Its requests and watches are subject to faults. You
// don't need to close it.
//
// In reports and [Cluster.Do], clients are named c1, c2, and so on, in the order they were created.
func (c *Cluster) Client() *clientv3.Client {
	c.t.Helper()
	return c.ClientAs("", "")
}

// ClientAs is like [Cluster.Client], but it logs in as a user added with [Cluster.AddUser]. The test fails if the login
// does.
//
// While the cluster is unavailable, ClientAs retries for up to two minutes. Each attempt creates a new client and
// therefore uses up a client name such as c1.
func (c *Cluster) ClientAs(user, password string) *clientv3.Client {
	c.t.Helper()
	config := c.Config()
	config.Username, config.Password = user, password
	return c.connect(config)
}

// ReliableClient returns a new client that random faults don't affect. Use it to set up a test and check the results.
// Each request waits until the cluster has a quorum and then takes effect exactly once. The client has every permission
// and isn't considered part of the program under test.
//
// Its watches survive compactions caused by a fault or by [Cluster.Compact], because the last 64 MiB of compacted
// events are kept for them. Reading a compacted revision still fails.
func (c *Cluster) ReliableClient() *clientv3.Client {
	c.t.Helper()
	config := c.Config()
	config.Endpoints = []string{"http://" + simserver.Reliable + "." + c.domain}
	return c.connect(config)
}

// connect returns a new client that is closed with the cluster.
func (c *Cluster) connect(config clientv3.Config) *clientv3.Client {
	c.t.Helper()
	var client *clientv3.Client
	err := c.retryWhileUnavailable(func() (err error) {
		client, err = newClientWithin(c.setupTimeout, config)
		return err
	})
	if err != nil && config.Username != "" {
		c.t.Fatalf("etcdtest: could not log in as %q: %v", config.Username, err)
	} else if err != nil {
		c.t.Fatalf("etcdtest: %v", err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.ownClients = append(c.ownClients, client)
	return client
}

// newClientWithin is clientv3.New with a timeout for the login. Config.DialTimeout would do that too, but it also
// determines how long a session waits for its first renewal.
func newClientWithin(timeout time.Duration, config clientv3.Config) (*clientv3.Client, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer time.AfterFunc(timeout, cancel).Stop()
	config.Context = ctx

	client, err := clientv3.New(config)
	if err != nil && ctx.Err() != nil {
		err = context.DeadlineExceeded
	}
	return client, err
}

// Config returns a client configuration for a program that calls clientv3.New itself. It uses clientv3's defaults,
// except that it enables gRPC keep-alives, logs nothing, and retries without jitter. To test your program's own
// settings, use [Cluster.Endpoints] instead. The resulting clients are named in the same way as those from
// [Cluster.Client].
func (c *Cluster) Config() clientv3.Config {
	return clientv3.Config{
		Endpoints:             c.inProcessEndpoints(),
		DialKeepAliveTime:     10 * time.Second,
		DialKeepAliveTimeout:  5*time.Second + 7*time.Microsecond, // not in the same instant as a timer of the program
		Logger:                zap.NewNop(),
		BackoffJitterFraction: 1e-300, // 0 would mean the default
	}
}

// Endpoint returns the URL of the first member, for a program that takes only one address. See [Cluster.Endpoints].
func (c *Cluster) Endpoint() string {
	c.t.Helper()
	return c.Endpoints()[0]
}

// Endpoints returns the URL of each member, for a program that creates its own client from a list of addresses.
//
// In virtual time, as under [Run] or [testing/synctest.Test], the URLs look like http://s1.n1.castaway.invalid:2379.
// Any clientv3 client in this process can connect to them, with or without the scheme. The client's TLS configuration
// is ignored.
//
// In real time, the URLs point to ports on the loopback interface, so other processes can connect using gRPC or JSON
// over HTTP.
func (c *Cluster) Endpoints() []string {
	c.t.Helper()
	if c.inProcess {
		return c.inProcessEndpoints()
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ports == nil {
		var err error
		config := simserver.ListenConfig{NextClientName: c.nextName}
		if c.ports, err = c.sim.Listen(config); err != nil {
			c.t.Fatalf("etcdtest: Endpoints: %v", err)
		}
	}
	return c.ports.URLs()
}

// clusters holds the running clusters by their domain.
var clusters sync.Map

// memberURL returns the address of a member within the process.
func (c *Cluster) memberURL(id raft.ID) string { return fmt.Sprintf("http://s%d.%s", id, c.domain) }

func (c *Cluster) inProcessEndpoints() (urls []string) {
	if c.exploration != nil {
		return []string{c.memberURL(1)}
	}

	for _, member := range c.sim.Members() {
		urls = append(urls, c.memberURL(raft.ID(member)))
	}
	return urls
}

// dialOptionsFor returns the options for a new gRPC connection, or nil unless its target is a simulated member. The
// target of clientv3 consists of the address of the Client in memory, and its first endpoint.
func dialOptionsFor(target *url.URL) []grpc.DialOption {
	// The first label of the endpoint names the member, and the rest its cluster.
	member, domain, _ := strings.Cut(target.Path, ".")
	value, ok := clusters.Load(domain)
	if !ok {
		return nil
	}

	c := value.(*Cluster)
	isReliable := strings.HasSuffix(member, simserver.Reliable)
	owner := process.Current()
	if c.exploration != nil {
		return append(owner.DialOptions(), c.exploration.DialOptions(isReliable)...)
	}

	x := c.clientAt(target, isReliable, owner)
	return append(owner.DialOptions(), adaptDialOptions(x.dialOptions))
}

// dialOptions returns the options that connect x to the simulation, given those of the program. They replace its dialer
// and its TLS configuration, which can't reach a simulated member, and otherwise only remove randomness.
func (x *client) dialOptions(own ownDialOptions) []grpc.DialOption {
	reconnect := &own.connect.Backoff // with the same jitter for all attempts
	reconnect.BaseDelay = time.Duration(float64(reconnect.BaseDelay) * (1 + reconnect.Jitter*x.jitter))
	reconnect.Jitter = 0

	options := []grpc.DialOption{
		grpc.WithContextDialer(x.dial), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(own.connect),
		grpc.WithChainUnaryInterceptor(x.interceptUnary), grpc.WithChainStreamInterceptor(x.interceptStream),
	}
	if !own.hasWindow {
		options = append(options, grpc.WithStaticStreamWindowSize(simserver.WindowBytes))
	}
	if !own.hasServiceConfig {
		options = append(options, grpc.WithDisableServiceConfig(),
			grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy":"`+balancerName+`"}`))
	}
	return options
}

// client is what a cluster knows of a clientv3.Client. It replaces the client's random choices by ones that depend on
// the seed.
type client struct {
	cluster *Cluster
	number  int
	// name is fixed once claimName has returned.
	name  string
	named sync.Once
	// owner is the process that has created the client, or nil.
	owner *process.Process
	// address identifies the clientv3.Client, which makes further connections for calls such as Status.
	address string
	// jitter, from -1 to 1, varies the delay before the client reconnects.
	jitter float64
	// firstRenewalTimeout is how long the client waits for the first renewal of a lease.
	firstRenewalTimeout time.Duration
	// awaitsRenewal is set from an attempt to renew a lease until the next response.
	awaitsRenewal atomic.Bool

	mu sync.Mutex
	// conn is the connection of the first call. It keeps the clientv3.Client, and so its address, from being reused. It
	// does not change once the client is in Cluster.clients.
	conn *grpc.ClientConn
	// waiting holds the calls that have no turn yet.
	waiting  []*call
	nextTurn uint64
	// logins holds the calls of Authenticate that are in flight.
	logins map[loginKey]*sharedLogin
	// brokenWatches has the lines of the watchers that clientv3 may resume.
	brokenWatches map[kv.Span]string
}

// nextName returns the name of a new client.
func (c *Cluster) nextName() string { return fmt.Sprint("c", c.numClients.Add(1)) }

// newClient names a new client of a process, which may be nil. It needs c.mu.
//
// The first client of a process is the one that Process passes to main. Many programs ignore it and create their own,
// which then takes over its name, so that a report has no gaps in its numbers.
func (c *Cluster) newClient(owner *process.Process) *client {
	c.numCreated++
	number := c.numCreated
	// Negated, because the random faults use the same seed with their own, positive numbers.
	rng := rand.New(rand.NewPCG(c.seed, -uint64(number)))
	x := &client{cluster: c, number: number, owner: owner, jitter: 2*rng.Float64() - 1, nextTurn: uint64(rng.Uint32())}

	unused, hasClient := c.unusedClients[owner]
	if unused != nil {
		x.name, unused.name = unused.name, ""
		c.unusedClients[owner] = nil
	} else {
		x.name = c.nextName()
	}
	if owner != nil && !hasClient {
		c.unusedClients[owner] = x
	}
	return x
}

// claimName must be called before x does anything.
func (x *client) claimName() {
	x.named.Do(func() {
		c := x.cluster
		c.mu.Lock()
		if c.unusedClients[x.owner] == x {
			c.unusedClients[x.owner] = nil
		}
		if x.name == "" {
			x.name = c.nextName()
		}
		c.mu.Unlock()

		c.sim.LeaveRecordingTo(x.name)
		if x.owner != nil {
			c.sim.SetProcess(x.name, x.owner)
		}
	})
}

// clientAt returns the client that is dialing target, which has its address in memory.
func (c *Cluster) clientAt(target *url.URL, isReliable bool, owner *process.Process) *client {
	address := target.Host
	c.mu.Lock()
	defer c.mu.Unlock()
	// Forget closed clients first: a new one may have the same address.
	maps.DeleteFunc(c.clients, func(_ string, x *client) bool { return x.conn.GetState() == connectivity.Shutdown })
	if x := c.clients[address]; x != nil {
		return x
	}

	// takeTurn adds it to c.clients at its first call, when its connection is known.
	x := &client{cluster: c, name: simserver.Reliable}
	if !isReliable {
		x = c.newClient(owner)
	}
	x.address = address
	x.firstRenewalTimeout = firstRenewalTimeout(dialTimeoutOf(target))
	x.logins = map[loginKey]*sharedLogin{}
	x.brokenWatches = map[kv.Span]string{}
	return x
}

// reconnectClients ends the backoff of all clients, which can be two minutes after a long outage.
func (c *Cluster) reconnectClients() {
	c.mu.Lock()
	clients := slices.Collect(maps.Values(c.clients))
	c.mu.Unlock()
	for _, x := range clients {
		x.conn.ResetConnectBackoff()
	}
}

// dial connects x to a member. A client dials all members at once, and a call that is waiting takes the first to
// respond. To make that deterministic, each dial takes a different time.
func (x *client) dial(ctx context.Context, address string) (net.Conn, error) {
	x.claimName()
	c := x.cluster
	id := 1 // any member serves the reliable client
	if _, err := fmt.Sscanf(address, "s%d."+c.domain, &id); err != nil && x.name != simserver.Reliable {
		if c.inProcess {
			return nil, fmt.Errorf("etcdtest: there is no member at %s", address)
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address) // from the member list, after a call of Endpoints
	}

	rank := (id + x.number) % c.members // clients prefer different members
	select {
	case <-time.After(time.Duration(1+rank)*time.Millisecond + time.Duration(id)*time.Microsecond):
	case <-ctx.Done(): // a closed client does not wait for this goroutine, and the bubble can't end before it
		return nil, ctx.Err()
	}

	return c.sim.Dial(ctx, x.name, raft.ID(id), simserver.ServeGRPC)
}

// call is a call that waits for its turn in the round robin.
type call struct {
	at            time.Time
	method, label string
	request       any
	turn          uint64
}

// takeTurn returns the number by which the balancer picks a member for a call on conn. Calls at the same instant of
// virtual time get their turns in the order of their content, because that of their goroutines is random.
func (x *client) takeTurn(conn *grpc.ClientConn, own *call) uint64 {
	x.mu.Lock()
	own.at = time.Now()
	x.waiting = append(x.waiting, own)
	isFirst := x.conn == nil
	if isFirst {
		x.conn = conn
	}
	x.mu.Unlock()

	if isFirst {
		x.cluster.mu.Lock()
		x.cluster.clients[x.address] = x
		x.cluster.mu.Unlock()
		process.AfterClose(conn, func() { x.cluster.sim.Recorder().Note(steps.Closed{Client: x.name}) })
	}
	time.Sleep(time.Nanosecond) // wait for the other calls of this instant, and for the faults that start in it
	if x.name != simserver.Reliable {
		x.cluster.sim.NoteAttempt()
	}

	x.mu.Lock()
	defer x.mu.Unlock()
	// The first call to wake assigns the turns of all calls of its instant. The others find theirs already set.
	n := 0
	for n < len(x.waiting) && !x.waiting[n].at.After(own.at) {
		n++
	}
	slices.SortFunc(x.waiting[:n], func(a, b *call) int {
		if order := cmp.Or(strings.Compare(a.method, b.method), strings.Compare(a.label, b.label)); order != 0 {
			return order
		}
		return strings.Compare(fmt.Sprint(a.request), fmt.Sprint(b.request))
	})

	for _, other := range x.waiting[:n] {
		other.turn = x.nextTurn
		x.nextTurn++
	}
	x.waiting = slices.Delete(x.waiting, 0, n)
	return own.turn
}

// maySkipTurn skips a member after half of the requests that fail. Otherwise a retry loop with one call for each
// member would send the same call to a faulty member forever. That can happen with etcd too, but only to a client that
// makes no other call. A smaller cluster has no quorum without its faulty member, so it needs no skip.
func (x *client) maySkipTurn(failedTurn uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.cluster.members > 2 {
		x.nextTurn += mix.Bits(failedTurn) % 2
	}
}

// interceptUnary is the client's grpc.UnaryClientInterceptor.
func (x *client) interceptUnary(
	ctx context.Context, method string, request, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	x.claimName()
	send := x.prepare(method, request, reply, conn, func(ctx context.Context) error {
		return invoke(ctx, method, request, reply, conn, options...)
	})
	if login, ok := request.(*pb.AuthenticateRequest); ok {
		sendLogin := func(label string) error { return send(ctx, label) }
		return x.shareLogin(ctx, login, reply.(*pb.AuthenticateResponse), sendLogin)
	}
	return send(ctx, pprofLabels(ctx))
}

// prepare attributes a request to the calling goroutine. It returns a function, for any goroutine, that records the
// request, injects the fault that is aimed at it, and calls invoke to send it and fill reply.
func (x *client) prepare(
	method string, request, reply any, conn *grpc.ClientConn, invoke func(context.Context) error,
) (send func(ctx context.Context, label string) error) {
	from := stall.CallOrigin(x.name)
	content := simserver.RecordedRequest(method, request)
	attempt := func(ctx context.Context, label string) error {
		if label != "" {
			ctx = metadata.AppendToOutgoingContext(ctx, simserver.LabelKey, label)
		}
		number := x.takeTurn(conn, &call{method: method, label: label, request: request})

		recorded := x.cluster.sim.Recorder().Begin(from, content)
		err := invoke(withTurn(ctx, turn{number, recorded}))
		recorded.End(recordedResponse(reply), err)
		x.noteOutcome(path.Base(method), from.Source, err)
		if code := status.Code(err); code == codes.Unavailable || code == codes.DeadlineExceeded {
			x.maySkipTurn(number)
		}

		// The member's copy of the deadline can expire in the same instant as ctx. If its error came first, clientv3
		// would retry, and so the order of two timers would decide who gets the next turn.
		if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
			select {
			case <-ctx.Done():
			case <-time.After(time.Nanosecond): // a context of the program's own type may never end
			}
		}
		return err
	}

	aimed := x.aimer().Request(x.name, content, method == pb.KV_RangeStream_FullMethodName)
	return func(ctx context.Context, label string) error {
		err := aimed(ctx, func(ctx context.Context) error { return attempt(ctx, label) })
		if lease, ok := reply.(*pb.LeaseGrantResponse); ok && err == nil {
			x.noteGrant(lease)
		}
		return err
	}
}

// noteOutcome records whether etcd has granted or refused a request from a line of the program. An outage does neither,
// and a login achieves nothing by itself.
func (x *client) noteOutcome(method, source string, err error) {
	switch code := status.Code(err); {
	case x.name == simserver.Reliable || (err == nil && method == "Authenticate"):
	case err == nil:
		x.cluster.hasSucceeded.Store(true)
	case !slices.Contains([]codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown}, code):
		text := fmt.Sprintf("%s at %s (%s)", method, cmp.Or(source, "an unknown line"), steps.FormatError(err))
		x.cluster.refusal.CompareAndSwap(nil, &text)
	}
}

// aimer returns nil unless faults are aimed at x.
func (x *client) aimer() *aim.Injector {
	if x.name == simserver.Reliable {
		return nil
	}
	return x.cluster.aimer
}

func (x *client) noteGrant(lease *pb.LeaseGrantResponse) {
	x.cluster.sideEffects.expectRenewal(x, lease.ID, x.firstRenewalTimeout)

	ttl := kv.TTL(lease.TTL).Duration()
	switch {
	case x.name == simserver.Reliable:
	case ttl <= outcome.MaxTTL:
		x.cluster.hasShortLease.Store(true)
	default:
		x.cluster.longLease.CompareAndSwap(nil, new(fmt.Sprintf("%v (%s)", ttl, cmp.Or(stall.Caller(), "in clientv3"))))
	}
	if aimer := x.aimer(); aimer != nil {
		aimer.Granted(x.name, kv.LeaseID(lease.ID), ttl)
	}
}

// interceptStream is the client's grpc.StreamClientInterceptor.
func (x *client) interceptStream(
	ctx context.Context, d *grpc.StreamDesc, conn *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	x.claimName()
	if method == pb.KV_RangeStream_FullMethodName {
		return x.newStreamedRead(ctx, conn, func(ctx context.Context) (grpc.ClientStream, error) {
			return open(ctx, d, conn, method, options...)
		}), nil
	}

	// Without a delay, clientv3's timers for renewing leases and for expiring them would fire at the same instant.
	time.Sleep(10 * time.Microsecond)
	if path.Base(method) == "LeaseKeepAlive" {
		x.awaitsRenewal.Store(true)
	}
	md, _ := metadata.FromOutgoingContext(ctx)
	number := x.takeTurn(conn, &call{method: method, label: pprofLabels(ctx), request: md})

	// Without a connection, opening blocks. That is a step only if it fails, or lasts until the end.
	s := x.newRecordedStream(md)
	opening := x.cluster.sim.Recorder().Begin(s.origin, "open a stream for "+path.Base(method))
	var err error
	if s.ClientStream, err = open(withTurn(ctx, turn{number, s}), d, conn, method, options...); err != nil {
		opening.End(nil, err)
		return nil, err
	}
	opening.Open()
	return s, nil
}

// pprofLabels formats the runtime/pprof labels of ctx, in the characters that gRPC's metadata allows.
func pprofLabels(ctx context.Context) string {
	var text strings.Builder
	pprof.ForLabels(ctx, func(key, value string) bool {
		fmt.Fprintf(&text, "%+q=%+q,", key, value)
		return true
	})
	return text.String()
}
