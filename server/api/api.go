// Package api serves etcd's API for a server.Backend: gRPC, the JSON gateway, and the HTTP endpoints for health,
// version and metrics. It translates and checks the form of requests; it knows nothing of Raft.
package api

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/castaway-kv/castaway/server"
)

// Version is the version of etcd whose API is served. Clients use it to detect features.
const (
	Version        = "3.7.1"
	storageVersion = "3.7.0"
)

// Config configures the etcd-compatible gRPC and HTTP services.
type Config struct {
	// Name of the member, and the URLs under which clients reach it.
	Name       string
	ClientURLs []string
	// Quota is the storage quota in bytes, as reported by Status and the metrics.
	Quota int64
	// RequestBytes is the maximum size of a request. gRPC rejects messages that are much larger without reading them.
	RequestBytes int
	// ProgressInterval is the time between progress notifications to idle watchers that requested them.
	ProgressInterval time.Duration
	// Metrics are additional collectors to serve under /metrics.
	Metrics []prometheus.Collector
	// Origins lists the allowed CORS origins; * allows all.
	Origins []string
	// Hosts lists the host names that HTTP requests without TLS may be addressed to, as a defense against DNS
	// rebinding. It is etcd's --host-whitelist. An empty list or * allows all.
	Hosts []string
	// NoGateway disables the JSON gateway under /v3/.
	NoGateway bool
	// MaxConcurrentStreams limits the streams of one HTTP/2 connection. 0 selects the default.
	MaxConcurrentStreams uint32
	// MaxConnections limits the client connections of all listeners together. If it is 0, it is derived from the limit
	// on open files.
	MaxConnections int
	// KeepAliveMinTime is the shortest interval at which a gRPC client may ping. The server pings a connection that
	// has been idle for KeepAliveInterval, and closes it if there is no response within KeepAliveTimeout. 0 selects
	// etcd's defaults: 5 seconds, 2 hours and 20 seconds.
	KeepAliveMinTime, KeepAliveInterval, KeepAliveTimeout time.Duration
	// Log receives warnings about rejected clients. It may be nil.
	Log *slog.Logger
	// Profile serves profiles of the process under /debug/pprof/.
	Profile bool
	// V2 serves the paths below /v2/, unless it is nil.
	V2 http.Handler
}

// service holds the dependencies that all gRPC services share.
type service struct {
	config  Config
	backend server.Backend
}

// fillHeader adds the cluster ID, member ID and term to a response header.
func (s *service) fillHeader(h *pb.ResponseHeader) *pb.ResponseHeader {
	id := s.backend.Identity()
	h.ClusterId, h.MemberId, h.RaftTerm = id.Cluster, id.Member, uint64(s.backend.Status().Term)
	return h
}

// newHeader returns a response header with the current revision.
func (s *service) newHeader() *pb.ResponseHeader {
	return s.fillHeader(&pb.ResponseHeader{Revision: int64(s.backend.Status().Revision)})
}

// wireResponse is an etcdserverpb response that has a header.
type wireResponse interface{ GetHeader() *pb.ResponseHeader }

// execute runs an etcdserverpb request on the backend and converts the response.
func execute[R wireResponse](ctx context.Context, s *service, request any) (r R, err error) {
	resp, err := s.backend.Do(ctx, RequestFromWire(request))
	if err != nil {
		return r, wireError(err)
	}
	r = ResponseToWire(resp).(R)
	s.fillHeader(r.GetHeader())
	return r, nil
}

// Register registers all of etcd's gRPC services and the gRPC health service on g, backed by b.
func Register(g *grpc.Server, b server.Backend, c Config) {
	s := service{c, b}
	pb.RegisterKVServer(g, &kvService{service: s})
	pb.RegisterWatchServer(g, &watchService{service: s})
	pb.RegisterLeaseServer(g, &leaseService{service: s})
	pb.RegisterMaintenanceServer(g, &maintenanceService{service: s})
	pb.RegisterClusterServer(g, &clusterService{service: s})
	pb.RegisterAuthServer(g, &authService{service: s})
	(&coordinator{s}).register(g)
	h := health.NewServer()
	h.SetServingStatus("", grpc_health_v1.HealthCheckResponse_SERVING)
	grpc_health_v1.RegisterHealthServer(g, h)
}
