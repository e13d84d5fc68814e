package api

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/castaway-kv/castaway/server"
)

// NewSyncHistogram returns etcd's histogram of WAL sync durations. Use its Observe method as server.Config.OnSync,
// and add it to Config.Metrics.
func NewSyncHistogram() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "etcd_disk_wal_fsync_duration_seconds",
		Help:    "Latency of WAL syncs.",
		Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
	})
}

// newMetrics serves the metrics that dashboards and alerts made for etcd use, under etcd's names.
func newMetrics(b server.Backend, quota int64, others ...prometheus.Collector) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector())
	registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(others...)
	gauge := func(name, help string, value func() float64) {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	counter := func(name, help string, value func() float64) {
		registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, value))
	}
	always := func(value float64) func() float64 { return func() float64 { return value } }
	size := func() float64 { return float64(b.Status().Size) }

	gauge("etcd_server_has_leader", "Whether a leader exists: always 1.", always(1))
	gauge("etcd_server_is_leader", "Whether this member is the leader: always 1.", always(1))
	gauge("etcd_server_is_learner", "Whether this member is a learner: always 0.", always(0))
	gauge("etcd_server_quota_backend_bytes", "Storage quota in bytes.", always(float64(quota)))
	gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the store in bytes.", size)
	gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the store in bytes.", size)
	gauge("etcd_debugging_mvcc_current_revision", "Current revision of the store.",
		func() float64 { return float64(b.Status().Revision) })
	gauge("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.",
		func() float64 { return float64(max(0, b.Status().Compacted)) })
	gauge("etcd_server_proposals_committed_total", "Number of committed log entries.",
		func() float64 { return float64(b.Status().Index) })
	gauge("etcd_server_proposals_applied_total", "Number of applied log entries.",
		func() float64 { return float64(b.Status().Applied) })
	gauge("etcd_server_proposals_pending", "Number of log entries that are not applied yet.", func() float64 {
		s := b.Status()
		return float64(s.Index - s.Applied)
	})
	counter("etcd_server_leader_changes_seen_total", "Number of leader changes since startup: always 1.", always(1))
	counter("etcd_server_proposals_failed_total", "Number of failed proposals: always 0.", always(0))
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}
