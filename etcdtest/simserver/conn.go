package simserver

import (
	"bytes"
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/test/bufconn"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server/api"
)

// serverConn is a member's end of a connection. It is severed when the member stops. While the member or the client
// is paused, no data passes, and neither side gets an error.
type serverConn struct {
	net.Conn
	cluster *Cluster
	member  raft.ID
	client  string
	// ownsName is set if no other connection has the same client, so that the name is free after Close.
	ownsName bool
	// dialed holds the members that the client has dialed. Cluster.mu guards it.
	dialed *memberSet
	// isDead is set by the command blackhole. Cluster.mu guards it.
	isDead bool
	// resumed is nil unless the connection is paused. The channel is closed when the pause ends.
	resumed atomic.Pointer[chan struct{}]
	// severed is closed with the member's end of the connection, for example by a crash.
	severed chan struct{}
	once    sync.Once
}

// nameAddr is a net.Addr that consists of the name of a client or member.
type nameAddr string

func (nameAddr) Network() string  { return "simulated" }
func (a nameAddr) String() string { return string(a) }

// RemoteAddr returns the client's name.
func (x *serverConn) RemoteAddr() net.Addr { return nameAddr(x.client) }

// Read implements net.Conn. It withholds received data while the member or the client is paused.
func (x *serverConn) Read(b []byte) (int, error) {
	n, err := x.Conn.Read(b)
	x.waitUntilResumed()
	if isDone(x.severed) {
		return 0, net.ErrClosed // data that arrived during the pause is lost
	}
	return n, err
}

// Write implements net.Conn. It blocks while the member or the client is paused.
func (x *serverConn) Write(b []byte) (int, error) {
	x.waitUntilResumed()
	if isDone(x.severed) {
		return 0, net.ErrClosed // sever wakes this goroutine before it closes x.Conn
	}
	return x.Conn.Write(b)
}

// waitUntilResumed blocks while the connection is paused. Members resume a millisecond apart, because a client that
// has dialed all of them picks the first to respond, and that choice must be deterministic.
func (x *serverConn) waitUntilResumed() {
	for resumed := x.resumed.Load(); resumed != nil; resumed = x.resumed.Load() {
		select {
		case <-*resumed:
			select {
			case <-time.After(time.Duration(x.member) * time.Millisecond):
			case <-x.severed:
			}
		case <-x.severed:
			return
		}
	}
}

// Close ends the connection from the member's side.
func (x *serverConn) Close() error {
	x.cluster.mu.Lock()
	if _, open := x.cluster.conns[x]; open && x.ownsName {
		x.cluster.closedNames = append(x.cluster.closedNames, x.client)
	}
	if x.isOnlyEndpoint() {
		x.cluster.endpoints.lastNeeded[x.member] = time.Now()
	}
	delete(x.cluster.conns, x)
	x.cluster.mu.Unlock()
	return x.sever()
}

// sever closes the underlying connection and unblocks paused reads and writes. It is idempotent, and does not take
// Cluster.mu.
func (x *serverConn) sever() (err error) {
	x.once.Do(func() {
		close(x.severed)
		err = x.Conn.Close()
	})
	return err
}

// setPaused pauses or resumes the connection.
func (x *serverConn) setPaused(paused bool) {
	resumed := x.resumed.Load()
	switch {
	case paused && resumed == nil:
		x.resumed.Store(new(make(chan struct{})))
	case !paused && resumed != nil:
		x.resumed.Store(nil)
		close(*resumed)
	}
}

// updateConns severs, pauses or resumes the connections that an event affects.
func (c *Cluster) updateConns(e *trace.Event) {
	switch e.Kind {
	case trace.ClientResumed:
		delete(c.pausedClients, e.Client)
		if isFurtherSlot(e.Client) {
			return
		}
	case trace.ActionDone:
		switch a := e.Action.(type) {
		case action.StartWatch, action.StopWatch, action.RequestProgress:
			// These affect no connection.
			return
		case action.PauseClient:
			if isFurtherSlot(a.Client) {
				return
			}
			c.pausedClients[a.Client] = true
		case action.Heal:
			if slices.Equal(a.A, a.B) { // without arguments, both are all members
				clear(c.partitions)
			}
		case action.EndFaults, action.Settle:
			clear(c.partitions)
			for x := range c.conns {
				x.isDead = false
			}
		case action.Disconnect:
			if isFurtherSlot(a.Client) {
				return
			}
			for x := range c.conns {
				if x.client == a.Client {
					_ = x.sever()
				}
			}
		}
	case trace.DiskSynced: // it happens for every write, and there may be thousands of connections
		if c.responsiveMembers() == c.responsive {
			return
		}
	case trace.MemberCrashed, trace.MemberRemoved, trace.DiskFailed, trace.DiskStalled:
	default:
		return
	}

	c.responsive = c.responsiveMembers()
	for x := range c.conns {
		c.updateConn(x)
	}
}

// isFurtherSlot reports whether the named simulated client is not the first that acts for its real client. It then has
// no connections of its own.
func isFurtherSlot(name string) bool { return strings.Contains(name, "/") }

// responsiveMembers returns a bit for each member that is responsive.
func (c *Cluster) responsiveMembers() (set uint64) {
	for _, m := range c.roster.list {
		if c.world.Inspector().IsResponsive(m.id) {
			set |= 1 << m.id
		}
	}
	return set
}

// updateConn severs, pauses or resumes a connection according to the state of its member and client.
func (c *Cluster) updateConn(x *serverConn) {
	if x.client == Reliable {
		return
	}

	m := c.member(x.member)
	if !m.isListening() {
		_ = x.sever()
		return
	}

	// As in etcd, a member that is starting accepts connections, but serves them only when it has joined the cluster.
	serving := m.lingering || (m.joined && c.world.Inspector().IsResponsive(x.member))
	if !serving {
		c.responsive &^= 1 << x.member // a member can stall without an event
	}
	x.setPaused(x.isUnreachable() || c.pausedClients[x.client] || !serving)
}

// errRefused is returned when a client dials a member that is down or does not exist, or a cluster that is closing.
var errRefused = errors.New("connection refused")

// accept wraps rawConn, a connection from the named client, so that it is subject to crashes and pauses. If the member
// is down, accept closes rawConn and returns errRefused. ownsName is as in serverConn.
func (m *Member) accept(rawConn net.Conn, client string, ownsName bool) (*serverConn, error) {
	c := m.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	group := client
	if ownsName {
		group = ""
	}
	dialed := c.endpoints.add(group, m.id)

	released := make(chan struct{})
	release := func(unit.Time, CallFault) { close(released) }
	if m.hold(context.Background(), Call{Connect, client, "connect"}, release) {
		c.mu.Unlock()
		select {
		case <-released:
		case <-c.closing:
		}
		c.mu.Lock()
	}

	if !m.isListening() && client != Reliable {
		_ = rawConn.Close()
		return nil, errRefused
	}
	x := &serverConn{
		Conn: rawConn, cluster: c, member: m.id, client: client, ownsName: ownsName, dialed: dialed,
		severed: make(chan struct{}),
	}
	c.conns[x] = struct{}{}
	c.updateConn(x)
	return x, nil
}

// WindowBytes is the flow-control window for both ends of an in-process connection. It is gRPC's initial one. Unless it
// is static, gRPC answers each message with a ping, to estimate the bandwidth.
const WindowBytes = 64 << 10

// bufferBytes is the capacity of an in-process connection: a window of data, and room for other frames. Each dial
// allocates it twice, even if it is refused.
const bufferBytes = 96 << 10

// Dial connects the named client to a member within the process. The first time, it calls serve in a goroutine, which
// must accept connections until the listener fails. That happens in Close, which waits for serve to return.
func (c *Cluster) Dial(
	ctx context.Context, client string, id raft.ID, serve func(*Member, net.Listener),
) (net.Conn, error) {
	c.mu.Lock()
	if isDone(c.closing) || !slices.Contains(c.world.MemberIDs(), id) {
		c.mu.Unlock()
		return nil, errRefused
	}
	m := c.member(id)
	if !m.isServed {
		m.isServed = true
		c.serving.Go(func() { serve(m, inProcessListener{m}) })
	}
	c.mu.Unlock()

	pair := bufconn.Listen(bufferBytes)
	defer func() { _ = pair.Close() }() // only needed for this one connection
	ends := make(chan net.Conn, 1)
	go func() {
		end, _ := pair.Accept() // nil after an error
		ends <- end
	}()
	clientEnd, err := pair.DialContext(ctx)
	if err != nil {
		return nil, err
	}

	// Whether the member is up must be decided at the present, and the simulation may lag behind.
	c.advance()
	serverEnd, err := m.accept(<-ends, client, false)
	if err != nil {
		// A refusal takes time too, so that a client that redials at once can't stall virtual time.
		c.sleep(ctx, c.roundTrip())
		return nil, err
	}

	select {
	case m.dialed <- serverEnd:
		return &clientConn{clientEnd, serverEnd}, nil
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), serverEnd.Close())
	case <-c.closing:
		return nil, errors.Join(errRefused, serverEnd.Close())
	}
}

// clientConn is a client's end of a connection.
type clientConn struct {
	net.Conn
	serverEnd *serverConn
}

// keepAlivePing is the HTTP/2 frame that gRPC's keep-alive sends.
var keepAlivePing = []byte("\x00\x00\x08\x06" + strings.Repeat("\x00", 13))

// userTimeout stands for TCP_USER_TIMEOUT, which gRPC sets to the timeout of its keep-alive. A dialer can't see that
// option, so this is a little more than its default of 20 s, with which gRPC's own timer comes first.
const userTimeout = 21 * time.Second

// Write implements net.Conn. As on Linux, the connection ends if a keep-alive ping does not reach the member's machine
// in time. gRPC relies on that, because it forgets its ping whenever it has no call in flight.
func (x *clientConn) Write(b []byte) (int, error) {
	end := x.serverEnd
	if pause := end.resumed.Load(); pause != nil && bytes.Contains(b, keepAlivePing) {
		time.AfterFunc(userTimeout, func() {
			end.cluster.mu.Lock()
			defer end.cluster.mu.Unlock()
			if end.resumed.Load() == pause && end.isUnreachable() {
				_ = end.sever()
			}
		})
	}
	return x.Conn.Write(b)
}

// Close closes the connection. Data that the member has not read because of a pause is lost.
func (x *clientConn) Close() error {
	if x.serverEnd.resumed.Load() != nil {
		_ = x.serverEnd.sever() // only the client's own error is reported
	}
	return x.Conn.Close()
}

// inProcessListener accepts the connections that Dial makes to a member. It ends with the cluster, not with Close.
type inProcessListener struct{ *Member }

// Accept implements net.Listener.
func (l inProcessListener) Accept() (net.Conn, error) {
	select {
	case x := <-l.dialed:
		return x, nil
	case <-l.cluster.closing:
		return nil, net.ErrClosed
	}
}

func (inProcessListener) Close() error     { return nil }
func (l inProcessListener) Addr() net.Addr { return nameAddr(raft.Name(l.id)) }

// ServeGRPC serves only gRPC, for Dial. It starts faster than the result of NewServer.
func ServeGRPC(m *Member, l net.Listener) {
	g := grpc.NewServer(
		grpc.WaitForHandlers(true), grpc.MaxRecvMsgSize(math.MaxInt32), grpc.MaxConcurrentStreams(math.MaxInt32),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second}), // as in etcd
		grpc.StaticStreamWindowSize(WindowBytes),
		grpc.NumStreamWorkers(4), // reuse goroutines, to avoid growing a new stack for each call
	)
	defer g.Stop()
	api.Register(g, m, api.Config{Authenticator: m.Authenticator()})
	_ = g.Serve(l) // fails when the cluster is closed
}
