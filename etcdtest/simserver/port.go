package simserver

import (
	"context"
	"fmt"
	"net"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/api"
)

// Port is a TCP endpoint of a member, for clients in other processes. Close it after the cluster.
type Port struct {
	// URL is the endpoint's address, which the member also advertises.
	URL    string
	server *api.Server
	done   chan struct{}
}

// Open serves the member's etcd API at a TCP address such as 127.0.0.1:0. It calls nextClientName to name the client
// of each new connection.
func (m *Member) Open(ctx context.Context, address string, nextClientName func() string) (*Port, error) {
	var config net.ListenConfig
	l, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("can't listen on %s: %w", address, err)
	}
	p := &Port{URL: "http://" + l.Addr().String(), done: make(chan struct{})}
	m.advertise(p.URL)
	p.server, err = api.New(m, api.Config{Name: raft.Name(m.id), ClientURLs: []string{p.URL}, Unlimited: true})
	if err != nil {
		_ = l.Close() // report the first error
		return nil, err
	}
	go func() {
		defer close(p.done)
		_ = p.server.Serve(&tcpListener{l, m, nextClientName}, nil) // returns after Close
	}()
	return p, nil
}

// Close stops serving and waits for the server to exit.
func (p *Port) Close() {
	_ = p.server.Stop() // the cluster has already severed its connections
	<-p.done
}
