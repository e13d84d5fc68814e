package api

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/castaway-kv/castaway/server"
)

// NewSyncHistogram returns etcd's metric of how long it takes to sync the log, for server.Config.Synced and Config.Metrics.
func NewSyncHistogram() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "etcd_disk_wal_fsync_duration_seconds", Help: "How long syncs of the log take.", Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
	})
}

// newMetrics serves the metrics that dashboards and alerts made for etcd use, under etcd's names.
func newMetrics(b server.Backend, quota int64, others ...prometheus.Collector) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(others...)
	always := func(value float64) func(server.Status) float64 { return func(server.Status) float64 { return value } }
	for _, m := range []struct {
		name, help string
		value      func(server.Status) float64
	}{
		{"etcd_server_has_leader", "Whether a leader exists: always 1.", always(1)},
		{"etcd_server_is_leader", "Whether this member leads: always 1.", always(1)},
		{"etcd_server_is_learner", "Whether this member is a learner: always 0.", always(0)},
		{"etcd_server_quota_backend_bytes", "Bound on the size of the store in bytes.", always(float64(quota))},
		{"etcd_mvcc_db_total_size_in_bytes", "Size of the store in bytes.", func(s server.Status) float64 { return float64(s.Size) }},
		{"etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the store in bytes.", func(s server.Status) float64 { return float64(s.Size) }},
		{"etcd_debugging_mvcc_current_revision", "Current revision of the store.", func(s server.Status) float64 { return float64(s.Revision) }},
		{"etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.", func(s server.Status) float64 { return float64(max(0, s.Compacted)) }},
		{"etcd_server_proposals_committed_total", "Entries of the log that are committed.", func(s server.Status) float64 { return float64(s.Index) }},
		{"etcd_server_proposals_applied_total", "Entries of the log that are applied.", func(s server.Status) float64 { return float64(s.Applied) }},
		{"etcd_server_proposals_pending", "Entries of the log that are not applied yet.", func(s server.Status) float64 { return float64(s.Index - s.Applied) }},
	} {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: m.name, Help: m.help}, func() float64 { return m.value(b.Status()) }))
	}
	for _, m := range []struct {
		name, help string
		value      float64
	}{
		{"etcd_server_leader_changes_seen_total", "Changes of the leader since the start: always 1, as this member leads from then on.", 1},
		{"etcd_server_proposals_failed_total", "Proposals that failed: always 0, as nobody else has to agree.", 0},
	} {
		registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: m.name, Help: m.help}, func() float64 { return m.value }))
	}
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}
