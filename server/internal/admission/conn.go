package admission

import (
	"container/list"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
)

// ChunkBytes is the unit in which a client's progress with a large message is measured.
const ChunkBytes = 256 << 10

// Conn is a client connection that a Gate has admitted. It reads and writes plain text. BeginWork and EndWork may be
// called on a nil Conn.
type Conn struct {
	net.Conn
	// ID is unique within the process, and not 0.
	ID uint64
	// TLS is the state after the handshake, or nil without TLS.
	TLS *tls.ConnectionState
	// Protocols are those of the listener.
	Protocols Protocols

	gate *Gate
	// raw is the connection below TLS.
	raw net.Conn
	// closed ends when the connection is closed.
	closed     context.Context
	markClosed context.CancelFunc

	// unread holds the bytes that were read to identify the protocol, and that the server has yet to see.
	unread          []byte
	readAck, ownAck ackFilter

	// spare is the list of the Gate that holds the connection at place, or nil if the connection is in use. The Gate's
	// mutex protects changes.
	spare atomic.Pointer[list.List]
	place *list.Element
	// working counts the requests that the server is executing. activity grows with the bytes written, and by
	// minDrainBytes with each request that ends.
	working, activity atomic.Int64
	// onWrite is the function of ReportWrites, or nil.
	onWrite atomic.Pointer[func(bytes int)]
}

// lastConnID is the ID of the newest Conn of all Gates.
var lastConnID atomic.Uint64

// connKey is the context key of NewContext.
type connKey struct{}

// NewContext returns a context for the requests of c.
func NewContext(ctx context.Context, c *Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// FromContext returns the Conn that was passed to NewContext, or nil if there is none.
func FromContext(ctx context.Context) *Conn {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c
}

// localAddr is the local address of a Conn. It carries the Conn, because gRPC only shows addresses to its handlers.
type localAddr struct {
	net.Addr
	conn *Conn
}

// LocalAddr returns an address from which ConnAt recovers c.
func (c *Conn) LocalAddr() net.Addr { return localAddr{c.raw.LocalAddr(), c} }

// ConnAt returns the Conn whose LocalAddr method returned addr, or nil if there is none.
func ConnAt(addr net.Addr) *Conn {
	local, _ := addr.(localAddr)
	return local.conn
}

// IsTCP reports whether the client has connected to an IP address. It is false for a nil Conn.
func (c *Conn) IsTCP() bool {
	if c == nil {
		return false
	}
	_, ok := c.raw.LocalAddr().(*net.TCPAddr)
	return ok
}

// RemoteHost returns the client's address without the port, which differs for each connection. It is "in-process" for a
// nil Conn.
func (c *Conn) RemoteHost() string {
	if c == nil {
		return "in-process"
	}

	addr := fmt.Sprint(c.raw.RemoteAddr())
	if host, _, err := net.SplitHostPort(addr); err == nil {
		return host
	}
	return c.raw.LocalAddr().Network() // the client of a Unix socket has no address
}

// Read implements net.Conn.
func (c *Conn) Read(p []byte) (int, error) {
	// Until the client's extra HTTP/2 settings acknowledgement is removed, all input passes through the filter.
	for len(c.unread) == 0 && c.readAck.active && len(p) > 0 {
		n, err := c.Conn.Read(p)
		c.unread = c.readAck.filter(p[:n])
		if err != nil && len(c.unread) == 0 {
			return 0, err
		}
	}

	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}

	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	if len(c.unread) == 0 {
		c.unread = nil
	}
	return n, nil
}

// Write implements net.Conn.
func (c *Conn) Write(p []byte) (written int, err error) {
	// Drop the server's HTTP/2 settings acknowledgement, because firstContentType has sent one already.
	if c.ownAck.active {
		if _, err := c.Conn.Write(c.ownAck.filter(p)); err != nil {
			return 0, err
		}
		return len(p), nil
	}

	for chunk := range slices.Chunk(p, ChunkBytes) {
		n, err := c.Conn.Write(chunk)
		written += n
		c.activity.Add(int64(n))
		if report := c.onWrite.Load(); report != nil {
			(*report)(n)
		}
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// ReportWrites makes Write call report after each ChunkBytes or fewer that the client has taken, until stop is called.
func (c *Conn) ReportWrites(report func(bytes int)) (stop func()) {
	c.onWrite.Store(&report)
	return func() { c.onWrite.Store(nil) }
}

// CloseWrite shuts down the sending side if the connection can. net/http uses it to deliver an error response to a
// client that is still sending.
func (c *Conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	defer c.gate.remove(c)
	return c.Conn.Close()
}

// abort closes the connection without TLS's closing message, which blocks if the client does not read.
func (c *Conn) abort() {
	_ = c.raw.Close() // it may be closed already
	c.gate.remove(c)
}

// SetIdle says whether the connection may be closed to make room for another. A new connection may.
func (c *Conn) SetIdle(idle bool) {
	// A connection that is in use already needs no change, and so no lock.
	if !idle && c.spare.Load() == nil {
		return
	}

	g := c.gate
	g.mu.Lock()
	defer g.mu.Unlock()

	c.setSpare(nil)
	if _, open := g.conns[c]; open && idle {
		c.setSpare(&g.idle)
	}
}

// setSpare moves c to the end of one of its Gate's lists, or to none.
func (c *Conn) setSpare(to *list.List) {
	if from := c.spare.Swap(to); from != nil {
		from.Remove(c.place)
	}
	if to != nil {
		c.place = to.PushBack(c)
	}
}

// BeginWork reports that the server is executing a request of this connection. Gate.Drain waits for EndWork.
func (c *Conn) BeginWork() {
	if c != nil {
		c.working.Add(1)
	}
}

// EndWork reports that a response is ready, so that the rest is up to the client.
func (c *Conn) EndWork() {
	if c != nil {
		// Count this as progress, so that Drain gives the client another interval to read the response.
		c.activity.Add(minDrainBytes)
		c.working.Add(-1)
	}
}
