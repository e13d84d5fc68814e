// Package metrics implements api.Metrics with Prometheus. It is separate from package api, so that etcdtest does not
// depend on that library.
package metrics

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/castaway-kv/castaway/server/backend"
)

// Registry serves the metrics that dashboards and alerts made for etcd use, under etcd's names.
type Registry struct {
	http.Handler
	*callCounter
}

// New returns the metrics of a backend whose storage quota is the given number of bytes. It also serves others.
func New(b backend.Backend, quota int64, others ...prometheus.Collector) *Registry {
	registry := prometheus.NewRegistry()
	registry.MustRegister(statusCollector{b, quota},
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(others...)
	return &Registry{promhttp.HandlerFor(registry, promhttp.HandlerOpts{}), newCallCounter(registry)}
}

// NewSyncHistogram returns etcd's histogram of WAL sync durations. Use its Observe method as server.Config.OnSync,
// and pass it to New.
func NewSyncHistogram() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_disk_wal_fsync_duration_seconds",
		Help:    "Latency of WAL syncs.",
		Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
	})
}

// statusCollector is the prometheus.Collector of the metrics in a backend's status.
type statusCollector struct {
	backend backend.Backend
	quota   int64
}

// Describe announces no metrics, so that the backend is not used before the first request.
func (statusCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c statusCollector) Collect(out chan<- prometheus.Metric) {
	sender := func(kind prometheus.ValueType) func(name, help string, value int64) {
		return func(name, help string, value int64) {
			out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, nil), kind, float64(value))
		}
	}
	gauge := sender(prometheus.GaugeValue)
	counter := sender(prometheus.CounterValue)
	oneIf := map[bool]int64{true: 1}

	s := c.backend.Status()
	gauge("etcd_server_has_leader", "Whether this member knows a leader.", oneIf[s.Leader != 0])
	gauge("etcd_server_is_leader", "Whether this member is the leader.", oneIf[s.Leader == c.backend.Identity().Member])
	gauge("etcd_server_is_learner", "Whether this member is a learner.", oneIf[s.Learner])
	counter("etcd_server_leader_changes_seen_total", "Number of leader changes since startup.", int64(s.LeaderChanges))

	gauge("etcd_server_quota_backend_bytes", "Storage quota in bytes.", c.quota)
	gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the store in bytes.", s.Size)
	gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the store in bytes.", s.Size)
	gauge("etcd_debugging_mvcc_current_revision", "Current revision of the store.", int64(s.Revision))
	gauge("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.", int64(max(0, s.Compacted)))

	gauge("etcd_server_proposals_committed_total", "Number of committed log entries.", int64(s.Index))
	gauge("etcd_server_proposals_applied_total", "Number of applied log entries.", int64(s.Applied))
	gauge("etcd_server_proposals_pending", "Number of proposals that are not applied yet.", int64(s.PendingProposals))
	counter("etcd_server_proposals_failed_total", "Number of proposals that have timed out for lack of a quorum.",
		int64(s.FailedProposals))
}
