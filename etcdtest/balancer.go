package etcdtest

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/base"

	"github.com/castaway-kv/castaway/raft"
)

// balancerName is the name of a load balancer that works like clientv3's, round_robin, but without its random start and
// order.
const balancerName = "castaway_round_robin"

func init() {
	balancer.Register(balancerBuilder{base.NewBalancerBuilder(balancerName, roundRobin{}, base.Config{})})
}

// turn is the number by which roundRobin picks a member for a call, with the record that learns of the result.
type turn struct {
	number uint64
	record interface{ SetMember(raft.ID) }
}

// turnKey is the context key of a turn.
type turnKey struct{}

func withTurn(ctx context.Context, t turn) context.Context {
	return context.WithValue(ctx, turnKey{}, t)
}

// roundRobin holds the connections that are ready, in the order of their addresses.
type roundRobin []readyConn

type readyConn struct {
	conn    balancer.SubConn
	address string
	// member is 0 if the address names none.
	member raft.ID
}

// Build implements base.PickerBuilder.
func (roundRobin) Build(info base.PickerBuildInfo) balancer.Picker {
	var ready roundRobin
	for conn, details := range info.ReadySCs {
		c := readyConn{conn: conn, address: details.Address.Addr}
		_, _ = fmt.Sscanf(c.address, "s%d.", &c.member)
		ready = append(ready, c)
	}
	slices.SortFunc(ready, func(a, b readyConn) int { return strings.Compare(a.address, b.address) })
	return ready
}

// Pick implements balancer.Picker.
func (ready roundRobin) Pick(info balancer.PickInfo) (balancer.PickResult, error) {
	if len(ready) == 0 {
		return balancer.PickResult{}, balancer.ErrNoSubConnAvailable
	}

	t, hasTurn := info.Ctx.Value(turnKey{}).(turn)
	picked := ready[t.number%uint64(len(ready))]
	if hasTurn {
		t.record.SetMember(picked.member)
	}
	return balancer.PickResult{SubConn: picked.conn}, nil
}

// balancerBuilder adapts package base, which reads a resolver's addresses, to clientv3, which provides endpoints.
type balancerBuilder struct{ balancer.Builder }

// Build implements balancer.Builder.
func (b balancerBuilder) Build(cc balancer.ClientConn, options balancer.BuildOptions) balancer.Balancer {
	return endpointBalancer{b.Builder.Build(cc, options)}
}

type endpointBalancer struct{ balancer.Balancer }

// UpdateClientConnState implements balancer.Balancer.
func (b endpointBalancer) UpdateClientConnState(s balancer.ClientConnState) error {
	for _, e := range s.ResolverState.Endpoints {
		s.ResolverState.Addresses = append(s.ResolverState.Addresses, e.Addresses...)
	}
	return b.Balancer.UpdateClientConnState(s)
}
