// Package api serves etcd's API for a server.Backend: gRPC, the JSON gateway, and the HTTP endpoints for health,
// version and metrics. It translates and checks the form of requests; it knows nothing of Raft.
package api

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/castaway-kv/castaway/server"
)

// Version is the version of etcd whose API is served. Clients switch features by it.
const (
	Version        = "3.7.1"
	storageVersion = "3.7.0"
)

// Config of the services.
type Config struct {
	// Name of the member, and the URLs under which clients reach it.
	Name       string
	ClientURLs []string
	// Quota is the bound on the size of the store that Status tells, in bytes.
	Quota int64
	// RequestBytes bounds requests; larger ones are refused before they are read.
	RequestBytes int
	// ProgressInterval is how often watchers that ask for it are told that nothing has happened.
	ProgressInterval time.Duration
	// Metrics are served beside those of the services.
	Metrics []prometheus.Collector
	// Origins are those whose pages may use the server in a browser; * stands for all.
	Origins []string
	// Profile serves profiles of the process under /debug/pprof/.
	Profile bool
	// V2 serves the paths below /v2/, unless it is nil.
	V2 http.Handler
}

// service has what all services need.
type service struct {
	config  Config
	backend server.Backend
}

// header completes a response's header.
func (s *service) header(h *pb.ResponseHeader) *pb.ResponseHeader {
	id := s.backend.Identity()
	h.ClusterId, h.MemberId, h.RaftTerm = id.Cluster, id.Member, uint64(s.backend.Status().Term)
	return h
}

// newHeader returns the header of an answer that is about the present.
func (s *service) newHeader() *pb.ResponseHeader {
	return s.header(&pb.ResponseHeader{Revision: int64(s.backend.Status().Revision)})
}

// response is one of etcd's that has a header.
type response interface{ GetHeader() *pb.ResponseHeader }

// do carries out a request and translates the answer.
func do[R response](ctx context.Context, s *service, request any) (r R, err error) {
	answer, err := s.backend.Do(ctx, RequestFromWire(request))
	if err != nil {
		return r, wireError(err)
	}
	r = ResponseToWire(answer).(R)
	s.header(r.GetHeader())
	return r, nil
}

// Register registers all services.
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
