package api

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/test/bufconn"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/internal/admission"
)

const (
	// maxStatusConns bounds the connections of ServeStatus. They have a limit of their own, so that health checks still
	// work when clients have used up theirs.
	maxStatusConns = 32
	// idleTimeout is the time after which an HTTP connection without requests is closed.
	idleTimeout = 10 * time.Minute
	// pipeBytes is the buffer of an in-process connection, in each direction.
	pipeBytes = 256 << 10
)

// Server serves etcd's API on any number of listeners. It limits what clients can make it keep in memory; see
// docs/reference/server.md.
type Server struct {
	config  Config
	budgets budgets
	service *service

	// The gates admit the connections of Serve, of ServeStatus and of Dial.
	clientGate, statusGate, pipeGate *admission.Gate
	pipes                            *bufconn.Listener
	grpc                             *grpc.Server
	http, status                     *http.Server
	// The JSON gateway calls a gRPC server of its own through the connection gateway, which all HTTP clients share.
	gatewayServer *grpc.Server
	gateway       *grpc.ClientConn
	// exchanges holds the HTTP requests that the gateway is serving, by ID.
	exchanges    sync.Map
	lastExchange atomic.Uint64

	// stopping ends when the server takes no more requests, and stopped when it abandons those in progress.
	stopping, stopped     context.Context
	beginStop, finishStop context.CancelFunc
	// running counts the goroutines of the servers, and HTTP handlers. mu orders additions before the end of stopped.
	mu      sync.Mutex
	running sync.WaitGroup
	// stop is Stop, run once.
	stop func() error
}

// New returns a server for a backend. Call Shutdown or Stop to release its resources.
func New(b backend.Backend, c Config) (*Server, error) {
	c = c.withDefaults()
	s := &Server{config: c, pipes: bufconn.Listen(pipeBytes)}
	if !c.Unlimited {
		s.budgets = newBudgets()
	}
	s.stopping, s.beginStop = context.WithCancel(context.Background())
	s.stopped, s.finishStop = context.WithCancel(context.Background())
	s.stop = sync.OnceValue(s.release)

	loopback := bufconn.Listen(pipeBytes)
	var err error
	s.gateway, err = grpc.NewClient("passthrough:gateway", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return loopback.DialContext(ctx)
		}),
		grpc.WithStaticStreamWindowSize(streamWindowBytes), grpc.WithStaticConnWindowSize(connWindowBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
	)
	if err != nil {
		return nil, err
	}

	status := s.newStatusHandler(b, c.Metrics)
	handler, err := s.newHTTPHandler(status)
	if err != nil {
		return nil, errors.Join(err, s.gateway.Close())
	}
	s.http = s.newHTTPServer(handler)
	s.status = s.newHTTPServer(s.limit(status, s.checkStatusAccess))

	s.grpc = s.newGRPCServer(s.clientOptions()...)
	s.gatewayServer = s.newGRPCServer()
	s.service = newService(s.stopping, b, c, &s.budgets)
	methods := s.service.methods()
	register(s.grpc, methods, s.describe(false))
	register(s.gatewayServer, methods, s.describe(true))

	calls := admission.NewQueue()
	requests := admission.NewQueue()
	checks := admission.NewQueue()
	gate := func(maxConns int, grpc, http *admission.Queue) *admission.Gate {
		return admission.NewGate(admission.Config{
			MaxConns: maxConns, MaxStreams: c.MaxConcurrentStreams, GRPC: grpc, HTTP: http, Log: s.service.log,
		})
	}
	s.clientGate = gate(c.MaxConnections, calls, requests)
	s.pipeGate = gate(math.MaxInt, calls, requests)
	s.statusGate = gate(maxStatusConns, nil, checks)

	// These only return when the server stops, because their listeners can't fail.
	s.running.Go(func() { _ = s.grpc.Serve(calls) })
	s.running.Go(func() { _ = s.gatewayServer.Serve(loopback) })
	s.running.Go(func() { _ = s.http.Serve(requests) })
	s.running.Go(func() { _ = s.status.Serve(checks) })
	s.running.Go(func() { _ = s.pipeGate.Serve(s.pipes, nil, admission.GRPCAndHTTP) })
	return s, nil
}

func (s *Server) newGRPCServer(options ...grpc.ServerOption) *grpc.Server {
	return grpc.NewServer(append(options,
		grpc.ForceServerCodecV2(rawCodec{}), grpc.MaxRecvMsgSize(s.config.maxMessageBytes()),
		grpc.StaticStreamWindowSize(streamWindowBytes), grpc.StaticConnWindowSize(connWindowBytes),
		grpc.WaitForHandlers(true),
	)...)
}

// clientOptions returns the options of the gRPC server that clients connect to.
func (s *Server) clientOptions() []grpc.ServerOption {
	c := &s.config
	return []grpc.ServerOption{
		grpc.Creds(gateCredentials{insecure.NewCredentials()}),
		grpc.ConnectionTimeout(admission.HandshakeTimeout),
		grpc.MaxConcurrentStreams(c.MaxConcurrentStreams), grpc.MaxHeaderListSize(maxMetadataBytes),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: c.KeepAliveMinTime}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: c.KeepAliveInterval, Timeout: c.KeepAliveTimeout}),
		grpc.NumStreamWorkers(256), // reuse goroutines, to avoid growing a new stack for each RPC
	}
}

// gateCredentials tells gRPC the result of the TLS handshake that a gate has completed, for peer.Peer.AuthInfo.
type gateCredentials struct {
	credentials.TransportCredentials
}

// ServerHandshake implements credentials.TransportCredentials.
func (g gateCredentials) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	state := c.(*admission.Conn).TLS
	if state == nil {
		return g.TransportCredentials.ServerHandshake(c)
	}
	return c, credentials.TLSInfo{State: *state, SecurityLevel: credentials.PrivacyAndIntegrity}, nil
}

// withConn returns a context for the requests of c, which may be nil. To the backend, a connection is a client.
func withConn(ctx context.Context, c *admission.Conn) context.Context {
	if c == nil {
		return ctx
	}
	return frontend.WithClientID(admission.NewContext(ctx, c), watch.ClientID(c.ID))
}

func (s *Server) newHTTPServer(handler http.Handler) *http.Server {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetUnencryptedHTTP2(true) // the gate has removed TLS

	headerLimit := maxHeaderBytes
	if s.config.V2 != nil {
		headerLimit = http.DefaultMaxHeaderBytes // clients of v2 put values into URLs
	}
	if s.config.CrashOnPanic {
		handler = CrashOnPanic(handler)
	}

	return &http.Server{
		Handler: handler, Protocols: &protocols,
		// Any client can provoke the messages of net/http.
		ErrorLog:          slog.NewLogLogger(s.config.Log.Handler(), slog.LevelDebug),
		ReadHeaderTimeout: admission.HandshakeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: headerLimit,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: int(min(s.config.MaxConcurrentStreams, math.MaxInt32)),
			// Unlike in gRPC, unread bodies count against the connection's window. Those of waiting requests must not
			// use it up, or the admitted ones could never finish.
			MaxReceiveBufferPerStream: streamWindowBytes, MaxReceiveBufferPerConnection: math.MaxInt32,
		},
		BaseContext: func(net.Listener) context.Context { return s.stopped },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return withConn(ctx, admission.ConnAt(c.LocalAddr()))
		},
		ConnState: func(c net.Conn, state http.ConnState) {
			if state == http.StateActive || state == http.StateIdle {
				admission.ConnAt(c.LocalAddr()).SetIdle(state == http.StateIdle)
			}
		},
	}
}

// CrashOnPanic returns a handler whose panics end the process, as those of a gRPC handler do. net/http would only close
// the connection, for which a test would blame the client.
func CrashOnPanic(handler http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			if p := recover(); p == http.ErrAbortHandler { //nolint:errorlint // as in net/http
				panic(p)
			} else if p != nil {
				text := fmt.Sprintf("%v\n\n%s", p, debug.Stack())
				go func() { panic(text) }() // out of the reach of net/http's recover
				// Wait for the process to end.
				select {}
			}
		}()
		handler.ServeHTTP(w, r)
	})
}

// Serve serves gRPC and HTTP on a listener, with TLS if tlsConfig is not nil. Shutdown and Stop close the listener, and
// Serve then returns nil.
func (s *Server) Serve(l net.Listener, tlsConfig *tls.Config) error {
	return s.clientGate.Serve(l, tlsConfig, admission.GRPCAndHTTP)
}

// ServeOnlyGRPC is like Serve, but of HTTP it serves only the health checks and /version.
func (s *Server) ServeOnlyGRPC(l net.Listener, tlsConfig *tls.Config) error {
	return s.clientGate.Serve(l, tlsConfig, admission.OnlyGRPC)
}

// ServeOnlyHTTP is like Serve, without gRPC.
func (s *Server) ServeOnlyHTTP(l net.Listener, tlsConfig *tls.Config) error {
	return s.clientGate.Serve(l, tlsConfig, admission.OnlyHTTP)
}

// ServeStatus is like Serve, but serves only the health checks, /version and /metrics.
func (s *Server) ServeStatus(l net.Listener, tlsConfig *tls.Config) error {
	return s.statusGate.Serve(l, tlsConfig, admission.OnlyHTTP)
}

// Dial opens a connection to the gRPC services from within the process. It does not count towards MaxConnections.
func (s *Server) Dial(ctx context.Context) (net.Conn, error) { return s.pipes.DialContext(ctx) }

// Conn returns a client connection to the gRPC services from within the process. It ends with Stop.
func (s *Server) Conn() grpc.ClientConnInterface { return s.gateway }

// Shutdown stops the server after it has responded to the requests in progress. New requests, watches, keep-alive
// streams, and waits for a lock or an election fail with etcd's "server stopped". It does not wait for clients that are
// idle or don't read. If ctx ends first, Shutdown stops as Stop does, and returns the context's error.
func (s *Server) Shutdown(ctx context.Context) error {
	s.beginStop()
	s.budgets.stop()

	// The servers tell their clients to go away, and close each connection after its last response.
	var servers sync.WaitGroup
	servers.Go(s.grpc.GracefulStop)
	servers.Go(func() { _ = s.http.Shutdown(s.stopped) })   // ends with abandon
	servers.Go(func() { _ = s.status.Shutdown(s.stopped) }) // ends with abandon
	var draining errgroup.Group
	for _, g := range s.gates() {
		draining.Go(func() error { return g.Drain(ctx) })
	}
	err := draining.Wait()

	s.abandon()
	servers.Wait()
	return errors.Join(err, s.Stop())
}

// Stop closes all listeners and connections, and waits for the server's goroutines. Requests that are in progress may
// take effect without a response. It may be called more than once, and during or after Shutdown.
//
// After a request whose body was cut off, a goroutine of net/http may sleep for another half second.
func (s *Server) Stop() error { return s.stop() }

func (s *Server) gates() []*admission.Gate {
	return []*admission.Gate{s.clientGate, s.statusGate, s.pipeGate}
}

// abandon closes all connections, which cancels their requests.
func (s *Server) abandon() {
	s.beginStop()
	for _, g := range s.gates() {
		g.Close()
	}
	s.budgets.stop()

	s.mu.Lock()
	defer s.mu.Unlock()
	s.finishStop()
}

// release implements Stop.
func (s *Server) release() error {
	s.abandon()
	err := errors.Join(s.gateway.Close(), s.http.Close(), s.status.Close())
	s.grpc.Stop()
	s.gatewayServer.Stop()
	s.running.Wait()
	s.service.log.Flush()
	return err
}

// enter counts a goroutine for which Stop must wait. It returns false if it is too late for that.
func (s *Server) enter() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped.Err() != nil {
		return false
	}
	s.running.Add(1)
	return true
}
