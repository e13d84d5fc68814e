package etcdtest

import (
	"net/url"
	_ "unsafe" // for go:linkname

	_ "go.etcd.io/etcd/client/v3" // initializes valCtxCh first
	"google.golang.org/grpc"
)

// This file has everything that depends on the internals of other modules. If a new version of one of them breaks it,
// TestLinknames says what has changed.

// clientv3 has a global channel that is never closed. Because it is created outside the bubble, a watch that waits
// for it would stall virtual time. A nil channel blocks in the same way, without that problem.
//
//go:linkname valCtxCh go.etcd.io/etcd/client/v3.valCtxCh
var valCtxCh chan struct{}

// grpc-go lets its own packages add dial options to every client, depending on the target. That is how clients that
// were given nothing but addresses reach a simulated cluster.
//
//go:linkname addPerTargetOptions google.golang.org/grpc/internal.AddGlobalPerTargetDialOptions
var addPerTargetOptions any

//go:linkname joinDialOptions google.golang.org/grpc/internal.JoinDialOptions
var joinDialOptions any

// linknameProblem explains which of these variables no longer exists, or is "".
var linknameProblem = applyLinknames()

func applyLinknames() string {
	if valCtxCh == nil {
		return "clientv3 no longer has the variable valCtxCh: if it still has a global channel, watches stall"
	}
	valCtxCh = nil
	add, canAdd := addPerTargetOptions.(func(any))
	join, canJoin := joinDialOptions.(func(...grpc.DialOption) grpc.DialOption)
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
