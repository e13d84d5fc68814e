// Package api serves etcd's API for a backend.Backend: gRPC, the JSON gateway, and the HTTP endpoints for health,
// version and metrics. It translates and checks the form of requests; it knows nothing of Raft.
//
// This package is not a supported API, and may change in any release.
package api

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"net/http"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/authn"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/internal/admission"
	"github.com/castaway-kv/castaway/server/internal/throttle"
)

// Version is the version of etcd whose API is served. Clients use it to detect features.
const (
	Version        = "3.7.5"
	storageVersion = "3.7.0"
)

// Config configures the etcd-compatible gRPC and HTTP services.
type Config struct {
	// Name of the member, and the URLs under which clients reach it.
	Name       string
	ClientURLs []string
	// PeerURLs only appear in the member list. The default is DefaultPeerURL.
	PeerURLs []string
	// Quota is the storage quota in bytes, as reported by Status.
	Quota int64
	// RequestBytes is the maximum size of a request. gRPC rejects messages that are much larger without reading them.
	RequestBytes int
	// TxnOps is the backend's limit on the operations of a transaction; see kv.Limits. Transactions that exceed it by
	// far are rejected without being decoded.
	TxnOps int
	// ProgressInterval is the time between progress notifications to idle watchers that requested them.
	ProgressInterval time.Duration
	// SaveSnapshot is etcddb.Save. If it is nil, the method Snapshot fails with Unimplemented.
	SaveSnapshot func(
		ctx context.Context, state *machine.Machine, dir string, send func(part []byte, remaining int64) error,
	) error
	// ScratchDir, if not nil, returns a directory with room for a file of the given size. A snapshot is built there if
	// that fails in os.TempDir.
	ScratchDir func(bytes int64) (string, error)
	// Metrics counts calls and serves /metrics. If it is nil, that path is not found.
	Metrics Metrics
	// ServeWebSocket upgrades a request, and presents the socket to stream as a POST. If it is nil, upgrades fail.
	ServeWebSocket func(w http.ResponseWriter, r *http.Request, stream http.HandlerFunc)
	// Origins lists the origins of the web pages that may use the HTTP endpoints (--cors), such as
	// http://localhost:5173. * means all. Unlike in etcd, empty means none.
	Origins []string
	// Hosts lists the host names that HTTP requests without TLS may be addressed to (--host-whitelist), as a defense
	// against DNS rebinding. * means all. IP addresses, localhost and the hosts of ClientURLs are always allowed.
	// If Hosts is empty, only requests that may be from a web page are checked: those with an Origin header, and GETs
	// other than the health checks, /version and /metrics.
	Hosts []string
	// NoGateway disables the JSON gateway under /v3/.
	NoGateway bool
	// MaxConcurrentStreams limits the streams of one HTTP/2 connection: the client waits before it opens more. With 0,
	// only the server's own limit applies, beyond which calls fail with ResourceExhausted.
	MaxConcurrentStreams uint32
	// MaxConnections limits the client connections of all listeners together. If it is 0, it is derived from the limit
	// on open files.
	MaxConnections int
	// KeepAliveMinTime is the shortest interval at which a gRPC client may ping. The server pings a connection that
	// has been idle for KeepAliveInterval, and closes it if there is no response within KeepAliveTimeout. 0 selects
	// etcd's defaults: 5 seconds, 2 hours and 20 seconds.
	KeepAliveMinTime, KeepAliveInterval, KeepAliveTimeout time.Duration
	// Unlimited lifts the limits on connections, calls and memory. It is for simulated members, which may leave any
	// number of requests without a response.
	Unlimited bool
	// CrashOnPanic applies the function of that name to the HTTP handlers.
	CrashOnPanic bool
	// Log receives compactions, backups, and warnings about rejected clients, at a bounded rate. It may be nil.
	Log *slog.Logger
	// Profile serves profiles of the process under /debug/pprof/.
	Profile bool
	// Authenticator identifies clients. nil selects simple tokens and bcrypt, with etcd's defaults.
	Authenticator *authn.Authenticator
	// V2 serves the paths below /v2/, unless it is nil.
	V2 http.Handler
}

// withDefaults returns c with defaults in place of its zero fields.
func (c Config) withDefaults() Config {
	orDefault(&c.ProgressInterval, 10*time.Minute)
	orDefault(&c.RequestBytes, kv.MaxRequestBytes)
	orDefault(&c.TxnOps, kv.MaxTxnOps)
	orDefault(&c.KeepAliveMinTime, 5*time.Second)
	orDefault(&c.KeepAliveInterval, 2*time.Hour)
	orDefault(&c.KeepAliveTimeout, 20*time.Second)

	if c.Unlimited {
		orDefault(&c.MaxConnections, math.MaxInt)
		orDefault(&c.MaxConcurrentStreams, math.MaxInt32)
	}
	orDefault(&c.MaxConnections, admission.DefaultMaxConns())
	// Above the limit on calls, so that a client with too many gets an error instead of waiting.
	orDefault(&c.MaxConcurrentStreams, 2*maxCallsPerConn)

	if len(c.PeerURLs) == 0 {
		c.PeerURLs = []string{DefaultPeerURL}
	}
	if c.Metrics == nil {
		c.Metrics = noMetrics{}
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	return c
}

func orDefault[T int | uint32 | time.Duration](setting *T, value T) {
	if *setting <= 0 {
		*setting = value
	}
}

// overheadBytes is what etcd allows a gRPC message beyond the size of a request.
const overheadBytes = 512 << 10

// maxMessageBytes returns the size of the largest gRPC message that is read.
func (c *Config) maxMessageBytes() int {
	return min(c.RequestBytes, math.MaxInt32-overheadBytes) + overheadBytes
}

// maxBodyBytes returns the size of the largest HTTP body that is read. A form of v2 takes up to three bytes for one.
func (c *Config) maxBodyBytes() int64 { return 3 * int64(c.maxMessageBytes()) }

// bodyTooLarge returns the error for an HTTP body, or a message in one, that exceeds maxBodyBytes.
func (c *Config) bodyTooLarge() error {
	return status.Errorf(codes.ResourceExhausted,
		"castaway: the request has more than %d bytes; send less, or raise --max-request-bytes", c.maxBodyBytes())
}

// service implements the methods of etcd's gRPC services.
type service struct {
	config  Config
	backend backend.Backend
	// cluster is the backend if that is a member of a cluster, and otherwise nil.
	cluster ClusterBackend
	// stopping ends when the server takes no more requests.
	stopping context.Context
	budgets  *budgets
	log      *throttle.Log
	// watchEncoding is the mutex that all calls of watchMessage share.
	watchEncoding sync.Mutex
	// scratch is held by the backup that uses Config.ScratchDir.
	scratch sync.Mutex
}

func newService(stopping context.Context, b backend.Backend, c Config, budgets *budgets) *service {
	cluster, _ := b.(ClusterBackend)
	if c.Authenticator == nil {
		c.Authenticator = authn.Default()
	}
	return &service{
		config: c, backend: b, cluster: cluster, stopping: stopping, budgets: budgets, log: throttle.New(c.Log),
	}
}

// clientAttrs returns the log attributes that say who has sent the request of ctx, followed by args.
func clientAttrs(ctx context.Context, args ...any) []any {
	sender := []any{"by", frontend.Caller(ctx).User, "remote-addr", admission.FromContext(ctx).RemoteHost()}
	return append(sender, args...)
}

// fillHeader adds the cluster ID, member ID and term to a response header.
func (s *service) fillHeader(h *pb.ResponseHeader) *pb.ResponseHeader {
	id := s.backend.Identity()
	h.ClusterId = id.Cluster
	h.MemberId = id.Member
	h.RaftTerm = uint64(s.backend.Status().Term)
	return h
}

// newHeader returns a response header with the current revision.
func (s *service) newHeader() *pb.ResponseHeader { return s.headerAt(s.backend.Status().Revision) }

func (s *service) headerAt(revision kv.Revision) *pb.ResponseHeader {
	return s.fillHeader(&pb.ResponseHeader{Revision: int64(revision)})
}

// execute runs an etcdserverpb request on the backend, and returns the message for the client.
func (s *service) execute(ctx context.Context, request any) (any, error) {
	response, err := s.backend.Do(ctx, RequestFromWire(request))
	if err != nil {
		return nil, err
	}
	if isDirect(response) {
		return keyMessage(s.headerAt(response.At()), response), nil
	}
	return s.toWire(response), nil
}

// toWire is ResponseToWire with a complete header.
func (s *service) toWire(response kv.Response) any {
	message := ResponseToWire(response)
	s.fillHeader(message.(interface{ GetHeader() *pb.ResponseHeader }).GetHeader())
	return message
}
