// Package extras adds the features that need large libraries to an api.Config. Package api does not import those
// libraries itself, because they would be in the go.mod of everybody who uses etcdtest.
//
// This package is not a supported API, and may change in any release.
package extras

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/castaway-kv/castaway/server/api"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/etcddb"
	"github.com/castaway-kv/castaway/server/internal/metrics"
	"github.com/castaway-kv/castaway/server/internal/socket"
)

// Add enables /metrics, WebSockets and snapshots in etcd's format for the server of b. Set c.Quota first.
func Add(c *api.Config, b backend.Backend) { AddWithCollectors(c, b) }

// AddWithCollectors is like Add, but /metrics also serves the given collectors.
func AddWithCollectors(c *api.Config, b backend.Backend, collectors ...prometheus.Collector) {
	c.Metrics = metrics.New(b, c.Quota, collectors...)
	c.ServeWebSocket = socket.Serve
	c.SaveSnapshot = etcddb.Save
}
