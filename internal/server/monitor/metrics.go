package monitor

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/castaway-kv/castaway/server"
)

// Metrics serves the metrics that dashboards and alerts made for etcd use, under etcd's names.
func Metrics(b server.Backend, quota int64, others ...prometheus.Collector) http.Handler {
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
	size := func() float64 { return float64(b.Status().Size) }
	flag := func(name, help string, holds func(server.Status) bool) {
		gauge(name, help, func() float64 {
			if holds(b.Status()) {
				return 1
			}
			return 0
		})
	}

	flag("etcd_server_has_leader", "Whether this member knows a leader.",
		func(s server.Status) bool { return s.Leader != 0 })
	flag("etcd_server_is_leader", "Whether this member is the leader.",
		func(s server.Status) bool { return s.Leader == b.Identity().Member })
	flag("etcd_server_is_learner", "Whether this member is a learner.", func(s server.Status) bool { return s.Learner })
	gauge("etcd_server_quota_backend_bytes", "Storage quota in bytes.", func() float64 { return float64(quota) })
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
	gauge("etcd_server_proposals_pending", "Number of proposals that are not applied yet.",
		func() float64 { return float64(b.Status().PendingProposals) })
	counter("etcd_server_leader_changes_seen_total", "Number of leader changes since startup.",
		func() float64 { return float64(b.Status().LeaderChanges) })
	counter("etcd_server_proposals_failed_total", "Number of proposals that have timed out for lack of a quorum.",
		func() float64 { return float64(b.Status().FailedProposals) })
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}
