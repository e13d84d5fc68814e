package simserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/api"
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
	// NextClientName names the client of a new connection. The default gives c1, c2 and so on.
	NextClientName func() string
}

// Ports serves each member of a cluster on a TCP port: gRPC, JSON, health checks and metrics.
type Ports struct {
	cluster *Cluster
	config  ListenConfig
	serving sync.WaitGroup
	// list holds the ports in the order of their members, and errs the failures to open one. Cluster.mu guards both.
	list []*port
	errs []error
}

// port is the TCP endpoint of one member. Cluster.mu guards it.
type port struct {
	ports   *Ports
	member  *Member
	address *net.TCPAddr
	server  *api.Server
	// listener is nil while the member is down. Then release, unless it is nil, ends the reservation of the address.
	listener net.Listener
	release  func()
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
	for _, m := range c.roster.list {
		if err := p.open(m, p.numberFor(m)); err != nil {
			return err
		}
	}
	c.roster.ports = p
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
		p.errs = append(p.errs, p.open(m, 0))
	}
}

// open serves m on the port with the given number.
func (p *Ports) open(m *Member, number int) error {
	address := net.JoinHostPort(p.config.Host, strconv.Itoa(number))
	if number > math.MaxUint16 {
		return fmt.Errorf("can't listen on %s: the highest port is %d", address, math.MaxUint16)
	}
	l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return fmt.Errorf("can't listen on %s: %w", address, err)
	}
	x := &port{ports: p, member: m, address: l.Addr().(*net.TCPAddr)}
	url := "http://"
	if p.config.TLS != nil {
		url = "https://"
	}
	url += net.JoinHostPort(cmp.Or(p.config.AdvertiseHost, p.config.Host), strconv.Itoa(x.address.Port))
	x.server, err = api.New(m, api.Config{
		Name: raft.Name(m.id), Quota: cmp.Or(p.cluster.config.Quota, machine.DefaultQuota), Unlimited: true,
	})
	if err != nil {
		return errors.Join(err, l.Close())
	}
	p.list, m.port, m.clientURLs = append(p.list, x), x, []string{url}
	x.serve(l)
	x.setOpen(m.isListening())
	return nil
}

// serve accepts connections on l until it is closed.
func (x *port) serve(l net.Listener) {
	x.listener = l
	config := &x.ports.config
	x.ports.serving.Go(func() {
		_ = x.server.Serve(&tcpListener{l, x.member, config.NextClientName}, config.TLS) // ends when l is closed
	})
}

// setOpen makes the port accept or refuse connections. If another program has taken the address in the meantime, the
// port stays closed, and the next call tries again.
func (x *port) setOpen(open bool) {
	switch {
	case open && x.listener == nil:
		x.close()
		if l, err := net.ListenTCP("tcp", x.address); err == nil {
			x.serve(l)
		}
	case !open && x.listener != nil:
		x.close()
		x.release = reserve(x.address)
	}
}

// close gives up the port's address.
func (x *port) close() {
	if x.listener != nil {
		_ = x.listener.Close() // a listener has nothing to flush
	}
	if x.release != nil {
		x.release()
	}
	x.listener, x.release = nil, nil
}

// URLs returns the URL of each member that has not been removed, in the order of their IDs.
func (p *Ports) URLs() (urls []string) {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	for _, m := range p.cluster.roster.list {
		if m.port != nil && !m.removed {
			urls = append(urls, m.clientURLs...)
		}
	}
	return urls
}

// Close stops serving, and waits for the servers to exit. It returns an error if a member that was added got no port.
func (p *Ports) Close() error {
	p.cluster.mu.Lock()
	list, err := p.list, errors.Join(p.errs...)
	if p.list = nil; p.cluster.roster.ports == p {
		p.cluster.roster.ports = nil
	}
	for _, x := range list {
		x.close()
		x.member.port = nil
	}
	p.cluster.mu.Unlock()
	for _, x := range list {
		_ = x.server.Stop() // it can only report connections that the cluster has already severed
	}
	p.serving.Wait()
	return err
}

// tcpListener subjects the connections of a real listener to the member's crashes and pauses.
type tcpListener struct {
	net.Listener
	member         *Member
	nextClientName func() string
}

// Accept waits for the next TCP connection. It drops one that arrives just when the member stops.
func (l *tcpListener) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if x, err := l.member.accept(raw, l.nextClientName()); err == nil {
			return x, nil
		}
	}
}
