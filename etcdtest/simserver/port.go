package simserver

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/backend"
)

// ListenConfig says where and how a cluster serves clients in other processes.
type ListenConfig struct {
	// Host is the IP address or name to listen on. The default is 127.0.0.1.
	Host string
	// AdvertiseHost is the host in the members' URLs. The default is Host, or 127.0.0.1 if that is 0.0.0.0 or ::.
	AdvertiseHost string
	// FirstPort is the port of S1. S2 gets the next one, and so on. With 0, all members get free ports, and so does a
	// member that is added later and finds its port in use.
	FirstPort uint16
	// TLS makes the members serve https instead of http, unless it is nil.
	TLS *tls.Config
	// CommonName makes the common name of a client's certificate its user, like etcd's --client-cert-auth.
	CommonName bool
	// Origins and Hosts allow web pages and host names, like --cors and --host-whitelist. See [api.Config].
	Origins, Hosts []string
	// AddExtras is extras.Add, which this package must not import, or nil to serve without those features.
	AddExtras func(*api.Config, backend.Backend)
	// NextClientName names the client of a new connection. The default gives c1, c2 and so on. Once more than
	// 1,000 connections have been closed, new ones get their names instead.
	NextClientName func() string
}

// Ports serves each member of a cluster on a TCP port: gRPC, JSON and health checks.
type Ports struct {
	cluster *Cluster
	config  ListenConfig
	serving sync.WaitGroup
	// servers holds the server of each member, and errs the failures to open a port. Cluster.mu guards both.
	servers []*api.Server
	errs    []error
}

// Listen serves all members, including those that are added later, on TCP ports. The port of a member that is down
// refuses connections. A cluster can listen only once, and needs real time for it. Close the Ports after the cluster.
func (c *Cluster) Listen(config ListenConfig) (*Ports, error) {
	config.Host = cmp.Or(config.Host, "127.0.0.1")
	if config.AdvertiseHost == "" && net.ParseIP(config.Host).IsUnspecified() {
		config.AdvertiseHost = "127.0.0.1"
	}
	if config.NextClientName == nil {
		var clients atomic.Int64
		config.NextClientName = func() string { return fmt.Sprint("c", clients.Add(1)) }
	}

	p := &Ports{cluster: c, config: config}
	if err := p.openAll(); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// openAll opens the ports of the present members.
func (p *Ports) openAll() error {
	c := p.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.roster.ports != nil {
		return errors.New("simserver: the cluster is listening already")
	}

	c.roster.ports = p
	for _, m := range c.roster.list {
		if err := p.open(m, p.numberFor(m)); err != nil {
			return err
		}
	}
	return nil
}

// numberFor returns the number of m's port, or 0 for any.
func (p *Ports) numberFor(m *Member) int {
	if p.config.FirstPort == 0 {
		return 0
	}
	return int(p.config.FirstPort) + int(m.id) - 1
}

// add opens the port of a member that is new in the cluster.
func (p *Ports) add(m *Member) {
	if p.open(m, p.numberFor(m)) != nil {
		// The member's regular port can't be opened, so take any free one.
		p.errs = append(p.errs, p.open(m, 0))
	}
}

// NewServer returns a server of gRPC, JSON and health checks for m. It does not listen.
func (m *Member) NewServer(config ListenConfig) *api.Server {
	authenticator := m.Authenticator()
	authenticator.CommonName = config.CommonName
	apiConfig := api.Config{
		Name: raft.Name(m.id), Quota: cmp.Or(m.cluster.config.Quota, machine.DefaultQuota),
		Unlimited: true, CrashOnPanic: true, Authenticator: authenticator, Origins: config.Origins, Hosts: config.Hosts,
		// This only allows the host name. The member list comes from the cluster.
		ClientURLs: []string{"http://" + cmp.Or(config.AdvertiseHost, config.Host)},
	}
	if config.AddExtras != nil {
		config.AddExtras(&apiConfig, m)
	}

	server, err := api.New(m, apiConfig)
	if err != nil {
		panic(err) // no part of the configuration can be invalid
	}
	return server
}

// open serves m on the port with the given number.
func (p *Ports) open(m *Member, number int) (err error) {
	server := m.NewServer(p.config)
	p.servers = append(p.servers, server)

	m.port, err = listenTCP(p.config.Host, number, func(l net.Listener) {
		p.serving.Go(func() {
			_ = server.Serve(&tcpListener{l, m, p.config.NextClientName}, p.config.TLS) // ends when l is closed
		})
	})
	if err != nil {
		return err
	}

	scheme := "http://"
	host := cmp.Or(p.config.AdvertiseHost, p.config.Host)
	if p.config.TLS != nil {
		scheme = "https://"
	}
	m.entry.ClientURLs = []string{scheme + net.JoinHostPort(host, strconv.Itoa(m.port.address.Port))}
	m.port.SetOpen(m.isListening())
	return nil
}

// OpenReliable serves the reliable client on a free port of the loopback interface, without TLS, and returns its URL.
func (p *Ports) OpenReliable() (string, error) {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()

	m := p.cluster.roster.list[0]
	server := p.servers[0]
	port, err := listenTCP("127.0.0.1", 0, func(l net.Listener) {
		p.serving.Go(func() { _ = server.Serve(&tcpListener{l, m, nil}, nil) }) // ends with the server
	})
	if err != nil {
		return "", err
	}
	return "http://" + port.address.String(), nil
}

// URLs returns the URL of each member that has not been removed, in the order of their IDs.
func (p *Ports) URLs() (urls []string) {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	for _, m := range p.cluster.roster.list {
		if m.port != nil && !m.entry.Removed {
			urls = append(urls, m.entry.ClientURLs...)
		}
	}
	return urls
}

// URL returns the URL of a member, or "" if it has no port.
func (p *Ports) URL(id raft.ID) string {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	if m := p.cluster.members[id]; m != nil && m.port != nil {
		return m.entry.ClientURLs[0]
	}
	return ""
}

// Close stops serving, and waits for the servers to exit. It returns an error if a member that was added got no port.
func (p *Ports) Close() error {
	p.cluster.mu.Lock()
	servers := p.servers
	err := errors.Join(p.errs...)
	if roster := &p.cluster.roster; roster.ports == p {
		roster.ports = nil
		for _, m := range roster.list {
			if m.port != nil {
				m.port.Close()
			}
			m.port = nil
		}
	}
	p.cluster.mu.Unlock()

	for _, server := range servers {
		_ = server.Stop() // it can only report connections that the cluster has already severed
	}
	p.serving.Wait()
	return err
}

// tcpListener subjects the connections of a real listener to the member's crashes and pauses.
type tcpListener struct {
	net.Listener
	member *Member
	// nextClientName is nil for the port of the reliable client.
	nextClientName func() string
}

// Accept waits for the next TCP connection. It drops one that arrives just when the member stops.
func (l *tcpListener) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}

		client := Reliable
		if l.nextClientName != nil {
			client = l.member.cluster.nameConnection(l.member.id, l.nextClientName)
		}
		if x, err := l.member.accept(raw, client, client != Reliable); err == nil {
			return x, nil
		}
	}
}
