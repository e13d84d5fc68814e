//go:build !wasm

package embed

import (
	"cmp"
	"context"
	"net"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

type inProcessClient = clientv3.Client

func newClient(s *Server) (*clientv3.Client, error) { return s.NewClient(clientv3.Config{}) }

// NewClient returns an additional in-process etcd client, which is useful for logging in with config.Username and
// config.Password. It ignores config.Endpoints and returns any error from clientv3.New. The caller must close the
// client.
func (s *Server) NewClient(config clientv3.Config) (*clientv3.Client, error) {
	// The client passes through gRPC, so that it gets the same responses, errors and limits as one in another process.
	config.Endpoints = []string{inProcessURL}
	config.Logger = cmp.Or(config.Logger, zap.NewNop())
	// The server enforces Config.Limits, which may be above the client's default of 2 MiB.
	config.MaxCallSendMsgSize = cmp.Or(config.MaxCallSendMsgSize, 1<<31-1)
	config.DialOptions = append(slices.Clip(config.DialOptions),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return s.api.Dial(ctx) }),
		grpc.WithTransportCredentials(insecure.NewCredentials()), // even for https endpoints from Client.Sync
	)
	return clientv3.New(config)
}

// Client returns an etcd client that connects within the process, so it doesn't need a URL or a certificate. Every call
// returns the same anonymous client, which is closed by [Server.Close].
func (s *Server) Client() *clientv3.Client { return s.client }
