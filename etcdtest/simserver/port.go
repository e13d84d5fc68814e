package simserver

import (
	"context"
	"fmt"
	"net"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/api"
)

// Port is an endpoint of a member on this machine, for clients in other processes. Close it after the cluster.
type Port struct {
	// URL of the endpoint, which clients are told too.
	URL    string
	server *api.Server
	done   chan struct{}
}

// Open serves the member at an address such as 127.0.0.1:0. The function names each new connection.
func (m *Member) Open(ctx context.Context, address string, name func() string) (*Port, error) {
	var config net.ListenConfig
	l, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("can't listen on %s: %w", address, err)
	}
	p := &Port{URL: "http://" + l.Addr().String(), done: make(chan struct{})}
	m.advertise(p.URL)
	p.server, err = api.New(m, api.Config{Name: raft.Name(m.id), ClientURLs: []string{p.URL}})
	if err != nil {
		_ = l.Close() // the first error counts
		return nil, err
	}
	go func() {
		defer close(p.done)
		_ = p.server.Serve(&outside{l, m, name}, nil) // it ends with the server
	}()
	return p, nil
}

// Close ends the endpoint.
func (p *Port) Close() {
	_ = p.server.Stop() // its connections are gone
	<-p.done
}
