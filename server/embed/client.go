//go:build !wasm

package embed

import (
	"context"
	"net"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/castaway-kv/castaway/internal/server/api"
)

type inProcessClient = clientv3.Client

// newClient returns a client that reaches a through memory. It passes through gRPC, so that it gets the same
// responses, errors and limits as a client in another process.
func newClient(a *api.Server) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints: []string{inProcessURL},
		Logger:    zap.NewNop(),
		// The server enforces Config.Limits, which may be above the client's default of 2 MiB.
		MaxCallSendMsgSize: 1<<31 - 1,
		DialOptions: []grpc.DialOption{
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return a.Dial(ctx) }),
			grpc.WithTransportCredentials(insecure.NewCredentials()), // even for https endpoints from Client.Sync
		},
	})
}

// Client returns etcd's client, connected within the process. It needs neither a URL nor a certificate. Every call
// returns the same client, and Close closes it.
func (s *Server) Client() *clientv3.Client { return s.client }
