package etcddb

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv/machine"
)

// Save fails with gRPC's code Unimplemented, because bbolt does not compile for WebAssembly.
func Save(context.Context, *machine.Machine, string, func(part []byte, remaining int64) error) error {
	return status.Error(codes.Unimplemented, "castaway: snapshots in etcd's format are not available in WebAssembly")
}
