package simserver

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// conn is a member's end of a connection. It breaks when the member stops. While the member or the client is paused,
// nothing passes: neither notices that the other one is gone.
type conn struct {
	net.Conn
	cluster *Cluster
	member  raft.ID
	client  string
	// frozen is closed when the pause ends, nil if there is none.
	frozen atomic.Pointer[chan struct{}]
	broken chan struct{}
	once   sync.Once
}

// address is the name of a client.
type address string

func (address) Network() string  { return "simulated" }
func (a address) String() string { return string(a) }

// RemoteAddr returns the client's name.
func (x *conn) RemoteAddr() net.Addr { return address(x.client) }

func (x *conn) Read(b []byte) (int, error) {
	n, err := x.Conn.Read(b)
	if x.wait(); x.isBroken() {
		return 0, net.ErrClosed // what arrived during the pause is lost
	}
	return n, err
}

func (x *conn) Write(b []byte) (int, error) {
	x.wait()
	return x.Conn.Write(b)
}

func (x *conn) isBroken() bool {
	select {
	case <-x.broken:
		return true
	default:
		return false
	}
}

// wait returns when there is no pause any more. Members go on one after the other: during the pause, a client may have
// called all of them, and now takes the one that answers first.
func (x *conn) wait() {
	for thawed := x.frozen.Load(); thawed != nil; thawed = x.frozen.Load() {
		select {
		case <-*thawed:
			select {
			case <-time.After(time.Duration(x.member) * time.Millisecond):
			case <-x.broken:
			}
		case <-x.broken:
			return
		}
	}
}

// Close ends the connection from the member's side.
func (x *conn) Close() error {
	x.cluster.mu.Lock()
	delete(x.cluster.conns, x)
	x.cluster.mu.Unlock()
	return x.cut()
}

func (x *conn) cut() (err error) {
	x.once.Do(func() {
		close(x.broken)
		err = x.Conn.Close()
	})
	return err
}

// freeze pauses the connection, or ends the pause.
func (x *conn) freeze(paused bool) {
	thawed := x.frozen.Load()
	switch {
	case paused && thawed == nil:
		c := make(chan struct{})
		x.frozen.Store(&c)
	case !paused && thawed != nil:
		x.frozen.Store(nil)
		close(*thawed)
	}
}

// noteConns breaks and pauses connections according to an event.
func (c *Cluster) noteConns(e *trace.Event) {
	switch e.Kind {
	case trace.ClientResumed:
		delete(c.paused, e.Client)
	case trace.ActionDone:
		switch a := e.Action.(type) {
		case action.PauseClient:
			c.paused[a.Client] = true
		case action.Disconnect:
			for x := range c.conns {
				if x.client == a.Client {
					_ = x.cut() // it was to break
				}
			}
		}
	case trace.MemberCrashed, trace.MemberRemoved, trace.DiskFailed, trace.DiskStalled, trace.DiskSynced:
	default:
		return
	}
	for x := range c.conns {
		c.check(x)
	}
}

// check breaks or pauses a connection according to the state of its ends.
func (c *Cluster) check(x *conn) {
	if c.world.Replica(x.member) == nil {
		_ = x.cut() // it was to break
		return
	}
	x.freeze(c.paused[x.client] || !c.world.IsResponsive(x.member))
}

var errRefused = errors.New("connection refused")

// accept takes a client's connection to a member, unless the member is down.
func (m *Member) accept(raw net.Conn, client string) (*conn, error) {
	x := &conn{Conn: raw, cluster: m.cluster, member: m.id, client: client, broken: make(chan struct{})}
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	if m.cluster.world.Replica(m.id) == nil {
		_ = raw.Close() // that is how it is refused
		return nil, errRefused
	}
	m.cluster.conns[x] = struct{}{}
	m.cluster.check(x)
	return x, nil
}

// bufferBytes is how much a connection holds that the other end has not read.
const bufferBytes = 256 << 10

// Dial connects a client to the member within the process. Serve the member's Listener.
func (m *Member) Dial(ctx context.Context, client string) (net.Conn, error) {
	pair := bufconn.Listen(bufferBytes)
	defer func() { _ = pair.Close() }() // it has served its purpose
	ends := make(chan net.Conn, 1)
	go func() {
		end, _ := pair.Accept() // nil after an error
		ends <- end
	}()
	near, err := pair.DialContext(ctx)
	if err != nil {
		return nil, err
	}
	far, err := m.accept(<-ends, client)
	if err != nil {
		return nil, err
	}
	select {
	case m.dialed <- far:
		return &clientEnd{near, far}, nil
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), far.Close())
	case <-m.cluster.ended:
		return nil, errors.Join(errRefused, far.Close())
	}
}

// clientEnd is a client's end of a connection.
type clientEnd struct {
	net.Conn
	far *conn
}

// Close ends the connection. What the member has not read because of a pause is lost.
func (x *clientEnd) Close() error {
	if x.far.frozen.Load() != nil {
		_ = x.far.cut() // the client's end counts
	}
	return x.Conn.Close()
}

// Listener returns the listener for connections made by Dial. It ends with the cluster, or by Close.
func (m *Member) Listener() net.Listener { return &inside{m, make(chan struct{}), sync.Once{}} }

type inside struct {
	member *Member
	closed chan struct{}
	once   sync.Once
}

func (l *inside) Accept() (net.Conn, error) {
	select {
	case x := <-l.member.dialed:
		return x, nil
	case <-l.closed:
	case <-l.member.cluster.ended:
	}
	return nil, net.ErrClosed
}

func (l *inside) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *inside) Addr() net.Addr { return address(raft.Name(l.member.id)) }

// outside is a listener whose connections are those of a member: they break when it stops.
type outside struct {
	net.Listener
	member *Member
	name   func() string
}

func (l *outside) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if x, err := l.member.accept(raw, l.name()); err == nil {
			return x, nil
		}
	}
}
