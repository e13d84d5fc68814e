package goruntime

import "unsafe"

// Labels returns the address of the calling goroutine's profiler labels, the only state that a goroutine inherits from
// the one that starts it. The runtime guarantees to keep this function: see go.dev/issue/67401.
//
//go:linkname Labels runtime/pprof.runtime_getProfLabel
func Labels() unsafe.Pointer

// Private variables of other modules, which etcdtest needs. Each is nil if the program does not contain it.
var (
	//go:linkname EtcdValCtxCh go.etcd.io/etcd/client/v3.valCtxCh
	EtcdValCtxCh chan struct{}
	//go:linkname GRPCAddPerTargetOptions google.golang.org/grpc/internal.AddGlobalPerTargetDialOptions
	GRPCAddPerTargetOptions any
	//go:linkname GRPCJoinDialOptions google.golang.org/grpc/internal.JoinDialOptions
	GRPCJoinDialOptions any
)
