package admission

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/server/internal/throttle"
)

const (
	// HandshakeTimeout is the time in which a new connection must show which protocol it speaks.
	HandshakeTimeout = 30 * time.Second
	// DrainInterval is the time in which a connection must take minDrainBytes, or else Drain closes it.
	DrainInterval = 500 * time.Millisecond
	minDrainBytes = 16 << 10
	// acceptPause is the time to wait after a temporary failure to accept a connection.
	acceptPause = 50 * time.Millisecond
)

// Config configures a Gate.
type Config struct {
	// MaxConns limits the connections that are open at once.
	MaxConns int
	// MaxStreams is the limit on concurrent HTTP/2 streams that the servers behind the Gate have.
	MaxStreams uint32
	// GRPC and HTTP receive the connections of each protocol.
	GRPC, HTTP *Queue
	// Log receives warnings about clients that were turned away.
	Log *throttle.Log
}

// Gate admits connections from any number of listeners, and passes each to the server for its protocol.
type Gate struct {
	config Config
	// running counts the goroutines that accept connections or identify their protocols.
	running sync.WaitGroup
	// removed has a value if a connection was closed since it was last read.
	removed chan struct{}

	mu        sync.Mutex
	stopped   bool
	listeners []net.Listener
	conns     map[*Conn]struct{}
	// silent holds the connections that have never sent a request, and idle the HTTP connections that are between
	// requests. The oldest come first.
	silent, idle list.List
}

// NewGate returns a Gate without listeners. Call Close to release its resources.
func NewGate(c Config) *Gate {
	return &Gate{config: c, removed: make(chan struct{}, 1), conns: map[*Conn]struct{}{}}
}

// Serve admits the connections of l for the given protocols, with TLS if tlsConfig is not nil. Drain and Close close l.
// It returns nil once l is closed.
func (g *Gate) Serve(l net.Listener, tlsConfig *tls.Config, protocols Protocols) error {
	g.mu.Lock()
	if g.stopped {
		g.mu.Unlock()
		_ = l.Close() // it was never used
		return nil
	}
	g.listeners = append(g.listeners, l)
	g.running.Add(1)
	g.mu.Unlock()
	defer g.running.Done()

	tlsConfig = withALPN(tlsConfig)
	for {
		raw, err := l.Accept()
		var failure interface{ Temporary() bool }
		switch {
		case err == nil:
			if c := g.admit(raw); c != nil {
				c.Protocols = protocols
				g.running.Go(func() { g.dispatch(c, tlsConfig) })
			}
		case errors.Is(err, net.ErrClosed) || g.isStopped():
			return nil
		case errors.As(err, &failure) && failure.Temporary(): // for example, there is no file descriptor
			time.Sleep(acceptPause)
		default:
			return err
		}
	}
}

func (g *Gate) isStopped() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.stopped
}

// admit registers a new connection. At the limit, it closes a spare one, or else the new one and returns nil.
func (g *Gate) admit(raw net.Conn) *Conn {
	c := &Conn{Conn: raw, ID: lastConnID.Add(1), raw: raw, gate: g}
	c.closed, c.markClosed = context.WithCancel(context.Background())

	g.mu.Lock()
	g.conns[c] = struct{}{}
	// Prefer the oldest connection that has never sent a request (silent), then the oldest idle one.
	var victim *Conn
	switch {
	case g.stopped:
		victim = c
	case len(g.conns) <= g.config.MaxConns:
	case g.silent.Len() > 0:
		victim = g.silent.Front().Value.(*Conn)
	case g.idle.Len() > 0:
		victim = g.idle.Front().Value.(*Conn)
	default:
		victim = c
	}
	c.setSpare(&g.silent)
	if victim != nil {
		victim.setSpare(nil)
	}
	stopped := g.stopped
	g.mu.Unlock()

	if victim != nil {
		victim.abort()
		if !stopped {
			g.warn("closed a connection because there are too many; the limit on open files (ulimit -n) may be too low",
				victim, "limit", g.config.MaxConns)
		}
	}
	if victim == c {
		return nil
	}
	return c
}

// dispatch passes c to the server for its protocol.
func (g *Gate) dispatch(c *Conn, tlsConfig *tls.Config) {
	_ = c.raw.SetDeadline(time.Now().Add(HandshakeTimeout)) // if c is closed, reading fails too

	if tlsConfig != nil {
		secure := tls.Server(c.raw, tlsConfig)
		if err := secure.Handshake(); err != nil {
			if !errors.Is(err, io.EOF) && c.closed.Err() == nil { // TCP health checks connect and leave
				g.warn("rejected a connection in the TLS handshake", c, "error", err)
			}
			c.abort()
			return
		}
		state := secure.ConnectionState()
		c.Conn = secure
		c.TLS = &state
	}

	var isGRPC bool
	var err error
	if c.Protocols != OnlyHTTP {
		isGRPC, err = c.speaksGRPC(g.config.MaxStreams)
	}
	_ = c.raw.SetDeadline(time.Time{}) // the servers have their own timeouts

	queue := g.config.HTTP
	if isGRPC {
		queue = g.config.GRPC
	}
	if err != nil || !queue.put(c) {
		c.abort()
	}
}

// remove forgets a connection that was closed.
func (g *Gate) remove(c *Conn) {
	g.mu.Lock()
	delete(g.conns, c)
	c.setSpare(nil)
	g.mu.Unlock()

	c.markClosed()
	select {
	case g.removed <- struct{}{}:
	default: // a signal is already pending
	}
}

func (g *Gate) warn(message string, c *Conn, args ...any) {
	g.config.Log.Warn(message, append([]any{"remote-addr", c.RemoteHost()}, args...)...)
}

// stopAccepting closes the listeners, and returns the connections.
func (g *Gate) stopAccepting() []*Conn {
	g.mu.Lock()
	listeners := g.listeners
	conns := slices.Collect(maps.Keys(g.conns))
	g.stopped = true
	g.listeners = nil
	g.mu.Unlock()

	for _, l := range listeners {
		_ = l.Close() // its owner may have closed it
	}
	return conns
}

// Drain closes the listeners and the connections that have never sent a request. Then it waits until the servers have
// closed the other connections, or until ctx ends. It closes those itself for which there is no work in progress, and
// which don't read their responses. The servers must not begin new work.
func (g *Gate) Drain(ctx context.Context) error {
	activity := map[*Conn]int64{}
	for _, c := range g.stopAccepting() {
		activity[c] = c.activity.Load()
		if c.spare.Load() == &g.silent {
			c.abort()
		}
	}

	tick := time.NewTicker(DrainInterval)
	defer tick.Stop()
	for g.count() > 0 {
		select {
		case <-g.removed:
		case <-tick.C:
			for c, before := range activity {
				// Read working first: EndWork raises activity before it lowers working, so one of them shows the
				// request.
				working := c.working.Load() > 0
				activity[c] = c.activity.Load()
				if !working && activity[c]-before < minDrainBytes {
					c.abort()
					delete(activity, c)
				}
			}
			tick.Reset(DrainInterval) // a late tick must not shorten the next interval
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (g *Gate) count() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.conns)
}

// Close closes all listeners and connections, and waits for the Gate's goroutines.
func (g *Gate) Close() {
	for _, c := range g.stopAccepting() {
		c.abort()
	}
	g.running.Wait()
}

// Queue is the listener from which a server accepts the connections of Gates.
type Queue struct {
	conns  chan *Conn
	closed context.Context
	close  context.CancelFunc
}

// NewQueue returns an empty Queue.
func NewQueue() *Queue {
	q := &Queue{conns: make(chan *Conn)}
	q.closed, q.close = context.WithCancel(context.Background())
	return q
}

// put waits until the server accepts c. It returns false if the Queue or c is closed first.
func (q *Queue) put(c *Conn) bool {
	select {
	case q.conns <- c:
		return true
	case <-q.closed.Done():
	case <-c.closed.Done():
	}
	return false
}

// Accept implements net.Listener. It returns a *Conn.
func (q *Queue) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.closed.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (q *Queue) Close() error {
	q.close()
	return nil
}

// Addr implements net.Listener. A Queue has no address of its own.
func (*Queue) Addr() net.Addr { return &net.UnixAddr{Net: "unix", Name: "queue"} }
