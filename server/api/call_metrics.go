package api

import (
	"context"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// callCounter counts gRPC calls by method, under the conventional grpc_server_* metric names.
type callCounter struct {
	started, handled *prometheus.CounterVec
	// methods caches the counters by full method name, to avoid a label lookup per call.
	methods map[string]*methodCounter
}

// methodCounter holds one gRPC method's counters: calls started, and calls handled by status code.
type methodCounter struct {
	started prometheus.Counter
	handled [codes.Unauthenticated + 1]prometheus.Counter
}

// newCallCounter returns Prometheus counters for started and finished gRPC calls, with no methods added yet.
func newCallCounter() *callCounter {
	labels := []string{"grpc_type", "grpc_service", "grpc_method"}
	return &callCounter{
		started: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "grpc_server_started_total", Help: "Number of RPCs started.",
		}, labels),
		handled: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "grpc_server_handled_total", Help: "Number of RPCs completed, by status code.",
		}, append(labels, "grpc_code")),
		methods: map[string]*methodCounter{},
	}
}

// add creates the counters for a method. It must be called before the server starts serving.
func (c *callCounter) add(name string, clientStreams, serverStreams bool) {
	kind := "unary"
	switch {
	case clientStreams && serverStreams:
		kind = "bidi_stream"
	case clientStreams:
		kind = "client_stream"
	case serverStreams:
		kind = "server_stream"
	}
	service, method, _ := strings.Cut(strings.TrimPrefix(name, "/"), "/")
	m := &methodCounter{started: c.started.WithLabelValues(kind, service, method)}
	for code := range m.handled {
		m.handled[code] = c.handled.WithLabelValues(kind, service, method, codes.Code(code).String())
	}
	c.methods[name] = m
}

// addAll creates the counters for all methods of a server.
func (c *callCounter) addAll(s *grpc.Server) {
	for service, info := range s.GetServiceInfo() {
		for _, m := range info.Methods {
			c.add("/"+service+"/"+m.Name, m.IsClientStream, m.IsServerStream)
		}
	}
	c.add(rangeStreamMethod, false, true)
}

// unary is a gRPC interceptor that counts unary calls.
func (c *callCounter) unary(
	ctx context.Context, r any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler,
) (any, error) {
	m := c.methods[info.FullMethod]
	m.started.Inc()
	resp, err := next(ctx, r)
	m.countHandled(err)
	return resp, err
}

// stream is a gRPC interceptor that counts streaming calls.
func (c *callCounter) stream(
	srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler,
) error {
	m := c.methods[info.FullMethod]
	if m == nil {
		return next(srv, stream) // there is no such method
	}
	m.started.Inc()
	err := next(srv, stream)
	m.countHandled(err)
	return err
}

// countHandled counts a finished gRPC call under the status code of err.
func (m *methodCounter) countHandled(err error) {
	s, isStatus := status.FromError(err)
	if !isStatus {
		s = status.FromContextError(err) // gRPC maps context errors to status codes in the same way
	}
	m.handled[min(s.Code(), codes.Unauthenticated)].Inc()
}
