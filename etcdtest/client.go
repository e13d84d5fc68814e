package etcdtest

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
	_ "unsafe" // for valCtxCh

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/castaway-kv/castaway/raft"
)

// clientv3 has a global channel that is never closed. Because it is created outside the bubble, a watch that waits
// for it would stall virtual time. A nil channel blocks in the same way, without that problem.
//
//go:linkname valCtxCh go.etcd.io/etcd/client/v3.valCtxCh
var valCtxCh chan struct{}

func init() { valCtxCh = nil }

// Client returns a new client of the cluster. It is closed when the test ends.
func (c *Cluster) Client() *clientv3.Client {
	c.t.Helper()
	client, err := clientv3.New(c.Config())
	if err != nil {
		c.t.Fatalf("etcdtest: %v", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closers = append(c.closers, client.Close)
	return client
}

// Config returns the configuration of a new client, for programs that make their client themselves. They must close it
// before the test ends.
func (c *Cluster) Config() clientv3.Config {
	c.t.Helper()
	c.mu.Lock()
	c.clients++
	number := c.clients
	c.mu.Unlock()
	if err := c.sim.Join(clientName(number)); err != nil {
		c.t.Fatalf("etcdtest: %v", err)
	}
	config := clientv3.Config{
		Logger:                zap.NewNop(),
		DialTimeout:           2 * time.Second,
		DialKeepAliveTime:     10 * time.Second,
		DialKeepAliveTimeout:  3 * time.Second,
		BackoffJitterFraction: 1e-300, // 0 would mean the default
		DialOptions: []grpc.DialOption{
			grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithChainUnaryInterceptor(c.recorder.intercept),
			grpc.WithChainStreamInterceptor(delayStreamOpen),
			grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
				return c.dial(ctx, address, number)
			}),
			// Disable clientv3's default load balancer, round_robin, which starts at a random member.
			grpc.WithDisableServiceConfig(),
			grpc.WithConnectParams(grpc.ConnectParams{
				Backoff: backoff.Config{
					BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, MaxDelay: 3 * time.Second,
				},
				MinConnectTimeout: time.Second,
			}),
		},
	}
	for i := range c.members { // clients begin at different members
		config.Endpoints = append(config.Endpoints, fmt.Sprintf("http://S%d:2379", 1+(number-1+i)%c.members))
	}
	return config
}

// delayStreamOpen delays each new stream slightly. Otherwise clientv3's timers for renewing leases and for expiring
// them would fire at the same instant, in nondeterministic order.
func delayStreamOpen(
	ctx context.Context,
	d *grpc.StreamDesc,
	cc *grpc.ClientConn,
	method string,
	open grpc.Streamer,
	options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	time.Sleep(10 * time.Microsecond)
	return open(ctx, d, cc, method, options...)
}

// clientName returns the name of the client with the given number: c1, c2 and so on.
func clientName(client int) string { return fmt.Sprint("c", client) }

// dial connects a client to a member. After an outage, a client dials all members at once and picks the first to
// respond. To make that deterministic, each dial takes a different time, in the order of the client's endpoints.
func (c *Cluster) dial(ctx context.Context, address string, client int) (net.Conn, error) {
	member, err := strconv.Atoi(strings.TrimPrefix(strings.TrimSuffix(address, ":2379"), "S"))
	if err != nil || member < 1 || member > c.members {
		return nil, fmt.Errorf("etcdtest: there is no member at %s", address)
	}
	position := (member - client + c.members*client) % c.members
	select {
	case <-time.After(time.Duration(1+position) * time.Millisecond):
	case <-ctx.Done(): // a closed client does not wait for this goroutine, and the bubble can't end before it
		return nil, ctx.Err()
	}
	return c.sim.Member(raft.ID(member)).Dial(ctx, clientName(client))
}
