package api

import (
	"path"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// callCounter counts gRPC calls by method, under the conventional grpc_server_* metric names, and their bytes under
// etcd's names.
type callCounter struct {
	started, handled *prometheus.CounterVec
	received, sent   prometheus.Counter
}

// methodCounter holds one gRPC method's counters: calls started, and calls handled by status code. It saves a lookup of
// labels for each call.
type methodCounter struct {
	started prometheus.Counter
	handled [codes.Unauthenticated + 1]prometheus.Counter
}

// newCallCounter returns Prometheus counters for gRPC calls, with no methods added yet.
func newCallCounter() *callCounter {
	labels := []string{"grpc_type", "grpc_service", "grpc_method"}
	return &callCounter{
		started: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "grpc_server_started_total", Help: "Number of RPCs started.",
		}, labels),
		handled: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "grpc_server_handled_total", Help: "Number of RPCs completed, by status code.",
		}, append(labels, "grpc_code")),
		received: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "etcd_network_client_grpc_received_bytes_total", Help: "Bytes received from gRPC clients.",
		}),
		sent: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "etcd_network_client_grpc_sent_bytes_total", Help: "Bytes sent to gRPC clients.",
		}),
	}
}

// forMethod returns the counters of a method, which it creates if necessary.
func (c *callCounter) forMethod(m *method) *methodCounter {
	kind := "unary"
	switch {
	case m.is(manyRequests):
		kind = "bidi_stream"
	case m.stream != nil:
		kind = "server_stream"
	}

	service, name := path.Split(m.name)
	service = strings.Trim(service, "/")
	counter := &methodCounter{started: c.started.WithLabelValues(kind, service, name)}
	for code := range counter.handled {
		counter.handled[code] = c.handled.WithLabelValues(kind, service, name, codes.Code(code).String())
	}
	return counter
}

// countHandled counts a finished gRPC call under the status code of err.
func (m *methodCounter) countHandled(err error) {
	s, isStatus := status.FromError(err)
	if !isStatus {
		s = status.FromContextError(err) // gRPC maps context errors to status codes in the same way
	}
	// Unauthenticated is the highest code that gRPC defines.
	m.handled[min(s.Code(), codes.Unauthenticated)].Inc()
}

// NewSyncHistogram returns etcd's histogram of WAL sync durations. Use its Observe method as server.Config.OnSync,
// and add it to Config.Metrics.
func NewSyncHistogram() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_disk_wal_fsync_duration_seconds",
		Help:    "Latency of WAL syncs.",
		Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
	})
}
