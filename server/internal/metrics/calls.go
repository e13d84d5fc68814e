package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"google.golang.org/grpc/codes"
)

// callCounter counts gRPC calls by method, under the conventional grpc_server_* metric names, and their bytes under
// etcd's names.
type callCounter struct {
	started, handled *prometheus.CounterVec
	received, sent   prometheus.Counter
}

// newCallCounter adds the counters for gRPC calls to registry. They have no methods yet.
func newCallCounter(registry *prometheus.Registry) *callCounter {
	factory := promauto.With(registry)
	labels := []string{"grpc_type", "grpc_service", "grpc_method"}
	return &callCounter{
		started: factory.NewCounterVec(prometheus.CounterOpts{
			Name: "grpc_server_started_total", Help: "Number of RPCs started.",
		}, labels),
		handled: factory.NewCounterVec(prometheus.CounterOpts{
			Name: "grpc_server_handled_total", Help: "Number of RPCs completed, by status code.",
		}, append(labels, "grpc_code")),
		received: factory.NewCounter(prometheus.CounterOpts{
			Name: "etcd_network_client_grpc_received_bytes_total", Help: "Bytes received from gRPC clients.",
		}),
		sent: factory.NewCounter(prometheus.CounterOpts{
			Name: "etcd_network_client_grpc_sent_bytes_total", Help: "Bytes sent to gRPC clients.",
		}),
	}
}

// ForMethod implements api.Metrics. It looks up all labels at once, which saves a lookup for each call.
func (c *callCounter) ForMethod(kind, service, name string) (started func(), handled func(codes.Code)) {
	// Unauthenticated is the highest code that gRPC defines.
	var byCode [codes.Unauthenticated + 1]prometheus.Counter
	for code := range byCode {
		byCode[code] = c.handled.WithLabelValues(kind, service, name, codes.Code(code).String())
	}

	handled = func(code codes.Code) { byCode[min(code, codes.Unauthenticated)].Inc() }
	return c.started.WithLabelValues(kind, service, name).Inc, handled
}

// CountReceived implements api.Metrics.
func (c *callCounter) CountReceived(bytes int) { c.received.Add(float64(bytes)) }

// CountSent implements api.Metrics.
func (c *callCounter) CountSent(bytes int) { c.sent.Add(float64(bytes)) }
