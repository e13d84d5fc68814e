package embed

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"
)

// reloadInterval is how often a Server rereads TLS.CAFile and TLS.CRLFile. Handshakes reread them too, but a client
// that is already connected might never start another one.
const reloadInterval = time.Second

// clientGuard applies the current contents of TLS.CAFile and TLS.CRLFile to both new and open connections.
type clientGuard struct {
	// files reloads both files together, because a revocation list is valid only with the authority that signed it.
	files *reloader[*clientVerifier]
	log   *slog.Logger

	// mu is held from checking a connection until it is recorded, so a reload can't miss a handshake in progress.
	mu sync.Mutex
	// verifier reflects the last valid contents of the files.
	verifier *clientVerifier
	// chains contains the open connections with their clients' certificate chains, which are nil until the handshake
	// has verified them.
	chains map[*guardedConn][][]*x509.Certificate
}

// requireClientCertificates makes config admit only the clients that t.CAFile and t.CRLFile currently allow.
func (t *TLS) requireClientCertificates(config *tls.Config, log *slog.Logger) (*clientGuard, error) {
	g := &clientGuard{log: log, chains: map[*guardedConn][][]*x509.Certificate{}}
	g.files = &reloader[*clientVerifier]{
		paths: []string{t.CAFile}, parse: t.newClientVerifier, log: log,
		failureMessage: "client certificates can't be checked: new connections are rejected until the files are fixed",
	}
	if t.CRLFile != "" {
		g.files.paths = append(g.files.paths, t.CRLFile)
	}
	if _, err := g.reload(); err != nil {
		return nil, fmt.Errorf("client certificates can't be checked: %w", err)
	}

	config.ClientAuth = tls.RequireAndVerifyClientCert
	base := config.Clone()
	config.ClientCAs = x509.NewCertPool() // never used, but nil would mean the system's authorities
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		v, err := g.reload()
		if err != nil {
			return nil, err
		}

		current := base.Clone()
		current.ClientCAs = v.pool
		// Unlike VerifyPeerCertificate, this also runs when a session is resumed.
		current.VerifyConnection = func(s tls.ConnectionState) error { return g.admit(hello.Conn, s.VerifiedChains) }
		return current, nil
	}
	return g, nil
}

// reload rereads the files. If they have changed, it closes the connections that they no longer allow. Invalid files
// close nothing, so a mistake while updating them doesn't disconnect every client.
func (g *clientGuard) reload() (*clientVerifier, error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	v, err := g.files.load()
	if err != nil {
		return nil, err
	}
	v.warnIfOutdated(g.log)

	if v != g.verifier {
		g.verifier = v
		g.closeRejected(v.verify)
	}
	return v, nil
}

// closeRejected closes the connections whose chains verify rejects. The caller must hold g.mu.
func (g *clientGuard) closeRejected(verify func([][]*x509.Certificate) error) {
	for c, chains := range g.chains {
		if chains == nil {
			continue
		}
		if err := verify(chains); err != nil {
			g.log.Warn("closed a connection because its certificate is no longer accepted",
				"remote-addr", c.RemoteAddr(), "error", err)
			delete(g.chains, c)
			_ = c.Conn.Close() // fails only if it is already closed
		}
	}
}

// admit returns an error if a client with the given certificate chains must be rejected. Otherwise, it records the
// chains for later reloads, provided that conn came from a guardedListener and is still open.
func (g *clientGuard) admit(conn net.Conn, chains [][]*x509.Certificate) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	if err := g.verifier.verify(chains); err != nil {
		return err
	}
	c, _ := conn.(*guardedConn)
	if _, isOpen := g.chains[c]; isOpen {
		g.chains[c] = chains
	}
	return nil
}

// run periodically reloads the files and closes the connections whose certificates have expired, until ctx ends.
func (g *clientGuard) run(ctx context.Context) {
	for tick := time.Tick(reloadInterval); ; {
		select {
		case <-tick:
			_, _ = g.reload() // the reloader logs failures
			g.mu.Lock()
			g.closeRejected(checkExpiry)
			g.mu.Unlock()
		case <-ctx.Done():
			return
		}
	}
}

// guardedListener registers its connections with a clientGuard. It sits below TLS, so closing one of them works the
// same way for gRPC, HTTP, and WebSockets.
type guardedListener struct {
	net.Listener
	guard *clientGuard
}

// Accept implements net.Listener.
func (l guardedListener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}

	c := &guardedConn{raw, l.guard}
	l.guard.mu.Lock()
	defer l.guard.mu.Unlock()
	l.guard.chains[c] = nil
	return c, nil
}

// guardedConn is a connection that a guardedListener has accepted.
type guardedConn struct {
	net.Conn
	guard *clientGuard
}

// Close implements net.Conn.
func (c *guardedConn) Close() error {
	c.guard.mu.Lock()
	delete(c.guard.chains, c)
	c.guard.mu.Unlock()
	return c.Conn.Close()
}
