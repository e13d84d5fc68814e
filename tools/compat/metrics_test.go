package compat

import (
	"io"
	"net/http"
	"regexp"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// dashboardMetrics are the metrics in the dashboard and the alerts that etcd's maintainers publish (contrib/mixin),
// without those that a single member can't have: of its peers, and of a database file.
var dashboardMetrics = []string{
	"etcd_disk_wal_fsync_duration_seconds", "etcd_mvcc_db_total_size_in_bytes",
	"etcd_mvcc_db_total_size_in_use_in_bytes",
	"etcd_network_client_grpc_received_bytes_total", "etcd_network_client_grpc_sent_bytes_total",
	"etcd_server_has_leader",
	"etcd_server_leader_changes_seen_total", "etcd_server_proposals_failed_total", "etcd_server_quota_backend_bytes",
	"grpc_server_handled_total", "grpc_server_started_total", "process_resident_memory_bytes",
}

// metrics returns the types of a server's metrics by name, and the names and labels of its series for calls.
func metrics(t *testing.T, p process) (types map[string]string, calls map[string]bool) {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{p.endpoint()}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close() //nolint:errcheck // it was used
	if _, err := c.Put(t.Context(), "k", "v"); err != nil {
		t.Fatal(err)
	}

	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/metrics", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}

	response, err := httpClient(p.plain).Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close() //nolint:errcheck // it was only read
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}

	types, calls = map[string]string{}, map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`).FindAllStringSubmatch(string(text), -1) {
		types[m[1]] = m[2]
	}

	for _, m := range regexp.MustCompile(`(?m)^(grpc_server_(?:started|handled)_total\{.*\}) `).FindAllStringSubmatch(string(text), -1) {
		calls[m[1]] = true
	}
	for _, name := range []string{
		"etcd_disk_wal_fsync_duration_seconds_count", "etcd_network_client_grpc_received_bytes_total",
	} {
		if !regexp.MustCompile(`(?m)^` + name + ` [1-9]`).Match(text) {
			t.Errorf("%s doesn't count", name)
		}
	}
	return types, calls
}

// Dashboards made for etcd find their metrics, with the same types and labels.
func TestMetrics(t *testing.T) {
	theirs, theirCalls := metrics(t, startRealEtcd(t))
	ours, ourCalls := metrics(t, startCastaway(t))
	for _, name := range dashboardMetrics {
		if ours[name] == "" {
			t.Errorf("castaway has no %s", name)
		}
	}

	for name, kind := range ours {
		if theirs[name] != kind {
			t.Errorf("%s is a %s, with etcd %q", name, kind, theirs[name])
		}
	}
	if len(theirCalls) == 0 {
		t.Error("etcd counts no calls")
	}

	for series := range theirCalls {
		if !ourCalls[series] {
			t.Errorf("castaway has no %s", series)
		}
	}
}
