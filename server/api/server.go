package api

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	_ "net/http/pprof" // for Config.Profile
	"strings"
	"time"

	"github.com/soheilhy/cmux"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/test/bufconn"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
)

// Server serves etcd's API on any number of listeners.
type Server struct {
	grpc     *grpc.Server
	http     *http.Server
	https    *http.Server
	status   *http.Server
	loopback *bufconn.Listener
	gateway  *grpc.ClientConn
}

// New returns a server for a backend. Call Stop to release its resources.
func New(b server.Backend, c Config) (*Server, error) {
	if c.ProgressInterval <= 0 {
		c.ProgressInterval = 10 * time.Minute
	}
	if c.RequestBytes <= 0 {
		c.RequestBytes = kv.MaxRequestBytes
	}
	// As in etcd, the message size limit allows for gRPC's overhead.
	const overhead = 512 << 10
	calls, messages := newCallCounter(), newCodec()
	s := &Server{
		grpc: grpc.NewServer(
			grpc.MaxRecvMsgSize(c.RequestBytes+overhead), grpc.MaxConcurrentStreams(1<<31-1),
			grpc.ForceServerCodecV2(messages),
			grpc.NumStreamWorkers(256), // reuse goroutines, to avoid growing a new stack for each RPC
			grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second}),
			grpc.UnknownServiceHandler(unknownMethod),
			grpc.UnaryInterceptor(calls.unary), grpc.ChainStreamInterceptor(calls.stream, rangeStreamer(b)),
		),
		loopback: bufconn.Listen(1 << 20),
	}
	Register(s.grpc, b, c)
	calls.addAll(s.grpc)
	var err error
	s.gateway, err = grpc.NewClient("passthrough:gateway", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return s.loopback.DialContext(ctx)
		}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<31-1)),
	)
	if err != nil {
		return nil, err
	}
	gateway, err := newGateway(context.Background(), s.gateway)
	if err != nil {
		return nil, err
	}
	if err := serveCoordination(gateway, &coordinator{service{c, b}}); err != nil {
		return nil, err
	}
	metrics := newMetrics(b, c.Quota,
		append(c.Metrics, calls.started, calls.handled, messages.received, messages.sent)...)
	handler := newHTTPMux(b, gateway, metrics)
	if c.Profile {
		handler.Handle("/debug/pprof/", http.DefaultServeMux)
	}
	if c.V2 != nil {
		handler.Handle("/v2/", c.V2)
	}
	s.http = &http.Server{Handler: allowOrigins(c.Origins, handler), ReadHeaderTimeout: time.Minute}
	s.https = &http.Server{
		Handler:           http.HandlerFunc(s.serveGRPCOrHTTP),
		ReadHeaderTimeout: time.Minute,
		TLSConfig:         withHTTP2(&tls.Config{MinVersion: tls.VersionTLS12}),
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: 1 << 20},
	}
	s.status = &http.Server{Handler: newStatusHandler(b, metrics), ReadHeaderTimeout: time.Minute}
	go func() { _ = s.grpc.Serve(s.loopback) }() // returns when Stop is called
	return s, nil
}

// Serve serves gRPC and HTTP on a listener, with TLS if tlsConfig is not nil. It returns nil after Stop.
func (s *Server) Serve(l net.Listener, tlsConfig *tls.Config) error {
	if tlsConfig != nil {
		return ignoreClosed(s.https.Serve(tls.NewListener(l, withHTTP2(tlsConfig))))
	}
	m := cmux.New(l)
	m.SetReadTimeout(time.Minute)
	calls := m.Match(cmux.HTTP2())
	requests := m.Match(cmux.Any())
	go func() { _ = s.grpc.Serve(calls) }()    // returns after Stop, or when l is closed
	go func() { _ = s.http.Serve(requests) }() // returns after Stop, or when l is closed
	return ignoreClosed(m.Serve())
}

// withHTTP2 returns a copy of c that offers HTTP/2 and HTTP/1.1 through ALPN.
func withHTTP2(c *tls.Config) *tls.Config {
	c = c.Clone()
	c.NextProtos = []string{"h2", "http/1.1"}
	return c
}

// serveGRPCOrHTTP dispatches a request that arrived over TLS. There, plain HTTP clients also speak HTTP/2, so only
// the content type identifies gRPC. This path is slower than gRPC's own transport.
func (s *Server) serveGRPCOrHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor == 2 && strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
		s.grpc.ServeHTTP(w, r)
		return
	}
	s.http.Handler.ServeHTTP(w, r)
}

// ServeStatus serves only the health checks, /version and /metrics, with TLS if tlsConfig is not nil.
func (s *Server) ServeStatus(l net.Listener, tlsConfig *tls.Config) error {
	if tlsConfig != nil {
		l = tls.NewListener(l, tlsConfig)
	}
	return ignoreClosed(s.status.Serve(l))
}

// Dial opens a connection to the gRPC services from within the process.
func (s *Server) Dial(ctx context.Context) (net.Conn, error) { return s.loopback.DialContext(ctx) }

// Shutdown stops the server after it has responded to the requests in progress, or when ctx ends.
func (s *Server) Shutdown(context.Context) error { return s.Stop() }

// ignoreClosed returns nil if err only reports that the server was stopped.
func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) || errors.Is(err, http.ErrServerClosed) ||
		errors.Is(err, cmux.ErrServerClosed) || errors.Is(err, cmux.ErrListenerClosed) {
		return nil
	}
	return err
}

// Conn returns a connection to the gRPC services from within the process. It ends with Stop.
func (s *Server) Conn() grpc.ClientConnInterface { return s.gateway }

// Stop ends all connections. Requests that are in progress may take effect without a response.
func (s *Server) Stop() error {
	s.grpc.Stop() // may also close the listener that the HTTP server shares, hence ignoreClosed
	return errors.Join(s.gateway.Close(), ignoreClosed(s.http.Close()), s.https.Close(), s.status.Close())
}
