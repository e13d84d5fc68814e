package etcdtest

import (
	"context"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/base"
)

// balancerName is the name of a load balancer that works like clientv3's, round_robin, but without its random start and
// order.
const balancerName = "castaway_round_robin"

func init() {
	balancer.Register(balancerBuilder{base.NewBalancerBuilder(balancerName, roundRobin{}, base.Config{})})
}

// turnKey is the context key of the number by which roundRobin picks a member for a call.
type turnKey struct{}

func withTurn(ctx context.Context, turn uint64) context.Context {
	return context.WithValue(ctx, turnKey{}, turn)
}

// roundRobin holds the connections that are ready, in the order of their addresses.
type roundRobin []balancer.SubConn

// Build implements base.PickerBuilder.
func (roundRobin) Build(info base.PickerBuildInfo) balancer.Picker {
	return roundRobin(slices.SortedFunc(maps.Keys(info.ReadySCs), func(a, b balancer.SubConn) int {
		return strings.Compare(info.ReadySCs[a].Address.Addr, info.ReadySCs[b].Address.Addr)
	}))
}

// Pick implements balancer.Picker.
func (ready roundRobin) Pick(info balancer.PickInfo) (balancer.PickResult, error) {
	if len(ready) == 0 {
		return balancer.PickResult{}, balancer.ErrNoSubConnAvailable
	}
	turn, _ := info.Ctx.Value(turnKey{}).(uint64)
	return balancer.PickResult{SubConn: ready[turn%uint64(len(ready))]}, nil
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
