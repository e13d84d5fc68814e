package etcdtest

import (
	"net/url"

	_ "go.etcd.io/etcd/client/v3" // initializes valCtxCh first
	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// This file has everything that depends on the internals of other modules. If a new version of one of them breaks it,
// TestLinknames says what has changed.

// linknameProblem explains which of their private variables no longer exists, or is "".
var linknameProblem = applyLinknames()

func applyLinknames() string {
	// clientv3 has a global channel that is never closed. Because it is created outside the bubble, a watch that waits
	// for it would stall virtual time. A nil channel blocks in the same way, without that problem.
	if goruntime.EtcdValCtxCh == nil {
		return "clientv3 no longer has the variable valCtxCh: if it still has a global channel, watches stall"
	}
	goruntime.EtcdValCtxCh = nil

	// grpc-go lets its own packages add dial options to every client, depending on the target. That is how clients that
	// were given nothing but addresses reach a simulated cluster.
	add, canAdd := goruntime.GRPCAddPerTargetOptions.(func(any))
	join, canJoin := goruntime.GRPCJoinDialOptions.(func(...grpc.DialOption) grpc.DialOption)
	if !canAdd || !canJoin {
		return "grpc-go has changed internal.AddGlobalPerTargetDialOptions or internal.JoinDialOptions, " +
			"so clients can't reach a simulated cluster"
	}
	add(perTargetOptions(join))
	return ""
}

// perTargetOptions is the hook that grpc-go calls for each new client. Its value combines several options into one.
type perTargetOptions func(...grpc.DialOption) grpc.DialOption

// DialOptionForTarget implements grpc-go's interface perTargetDialOption.
func (join perTargetOptions) DialOptionForTarget(target url.URL) grpc.DialOption {
	return join(dialOptionsFor(&target)...)
}
