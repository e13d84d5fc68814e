package embed

import "github.com/castaway-kv/castaway/server/api"

// inProcessClient stands in for etcd's client, which does not compile for WebAssembly.
type inProcessClient struct{}

func newClient(*api.Server) (*inProcessClient, error) { return &inProcessClient{}, nil }

// Close does nothing.
func (*inProcessClient) Close() error { return nil }
