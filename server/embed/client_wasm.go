package embed

// inProcessClient stands in for etcd's client, which does not compile for WebAssembly.
type inProcessClient struct{}

func newClient(*Server) (*inProcessClient, error) { return &inProcessClient{}, nil }

// Close does nothing.
func (*inProcessClient) Close() error { return nil }
