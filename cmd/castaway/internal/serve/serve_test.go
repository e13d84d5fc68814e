package serve

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/histories"
	"github.com/castaway-kv/castaway/internal/testutil/certtest"
)

// testServer is a `castaway serve` in this process.
type testServer struct {
	url, metricsURL string
	// warnings holds the warnings logged before the server was ready.
	warnings []string
	// stop stops the command, unless it has stopped by itself, and returns its exit status and the rest of what it
	// wrote to the standard error.
	stop func() (int, string)
}

// startServe starts the command on a free port.
func startServe(t *testing.T, args ...string) testServer {
	t.Helper()
	return startCommand(t, append([]string{"--listen-client-urls", "http://127.0.0.1:0"}, args...)...)
}

// startCommand starts the command and waits until it is ready.
func startCommand(t *testing.T, args ...string) testServer {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	log, out := io.Pipe()
	status := make(chan int, 1)
	go func() {
		status <- cli.Execute(ctx, newRootCommand(), append([]string{"serve"}, args...), strings.NewReader(""), io.Discard, out)
		_ = out.Close() // it never fails
	}()

	lines := bufio.NewReader(log)
	rest := make(chan string, 1)
	s := testServer{stop: func() (int, string) {
		cancel()
		return <-status, <-rest
	}}

	var line struct {
		Message string `json:"msg"`
		Level   string `json:"level"`
		URL     string `json:"listen-client-urls"`
		Metrics string `json:"listen-metrics-urls"`
	}

	for ; ; s.warnings = append(s.warnings, line.Message) {
		text, err := lines.ReadBytes('\n')
		if err := errors.Join(err, json.Unmarshal(text, &line)); err != nil {
			t.Fatalf("the log says %q: %v", text, err)
		}
		if line.Level != "WARN" {
			break
		}
	}

	s.url, s.metricsURL = line.URL, line.Metrics
	if line.Message != "ready to serve client requests" {
		t.Fatalf("the log says %+v", line)
	}

	go func() {
		text, _ := io.ReadAll(lines) // it ends with the command
		rest <- string(text)
	}()
	return s
}

// post sends a request to the JSON gateway and returns the response body.
func (s testServer) post(t *testing.T, path, body string) string {
	t.Helper()
	response, err := http.Post(s.url+path, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	var text bytes.Buffer
	if _, err := text.ReadFrom(response.Body); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// Data survives a restart, and a signal ends the command with status 0.
func TestServe(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	s := startServe(t, "--data-dir", dir)
	s.post(t, "/v3/kv/put", `{"key":"Zm9v","value":"YmFy"}`)
	if got := s.post(t, "/v3/cluster/member/list", "{}"); !strings.Contains(got, s.url) {
		t.Errorf("the members don't name %s: %s", s.url, got)
	}
	if status, log := s.stop(); status != cli.StatusOK {
		t.Errorf("exit status %d: %s", status, log)
	}

	s = startServe(t, "--data-dir", dir, "--quota-backend-bytes", "1")
	if got := s.post(t, "/v3/kv/range", `{"key":"Zm9v"}`); !strings.Contains(got, `"value":"YmFy"`) {
		t.Errorf("after a restart: %s", got)
	}
	if got := s.post(t, "/v3/kv/put", `{"key":"Zm9v"}`); !strings.Contains(got, "database space exceeded") {
		t.Errorf("beyond the quota: %s", got)
	}
	if status, log := s.stop(); status != cli.StatusOK {
		t.Errorf("exit status %d: %s", status, log)
	}
}

// The recorded history spans restarts, and castaway check accepts it.
func TestServeRecord(t *testing.T) {
	dir, record := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "requests.jsonl")
	args := []string{"--data-dir", dir, "--record", record}
	for range 2 {
		s := startServe(t, args...)
		s.post(t, "/v3/lease/grant", `{"ID":7,"TTL":3600}`)
		s.post(t, "/v3/kv/put", `{"key":"Zm9v","value":"YmFy","lease":7}`)
		s.post(t, "/v3/kv/range", `{"key":"Zm9v"}`)
		if status, log := s.stop(); status != cli.StatusOK {
			t.Fatalf("exit status %d: %s", status, log)
		}
	}

	var out, problems bytes.Buffer
	if status := cli.Execute(t.Context(), newRootCommand(), []string{"check", record}, nil, &out, &problems); status != cli.StatusOK || !strings.Contains(out.String(), "linearizable (5 operations") {
		t.Errorf("exit status %d: %s%s", status, &out, &problems)
	}
	if err := os.Truncate(record, 0); err != nil {
		t.Fatal(err)
	}

	problems.Reset()
	if status := cli.Execute(t.Context(), newRootCommand(), append([]string{"serve", "--listen-client-urls", "http://127.0.0.1:0"}, args...), nil, io.Discard, &problems); status == cli.StatusOK ||
		!strings.Contains(problems.String(), "a recording must start with an empty store") {
		t.Errorf("with a file that lacks the beginning: exit status %d: %s", status, &problems)
	}
}

// When the disk fails, clients get an error, and the command ends and says why, once.
func TestServeOnFailingDisk(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	s := startServe(t, "--data-dir", dir)
	s.post(t, "/v3/kv/put", `{"key":"Zm9v","value":"YmFy"}`)
	watch, err := http.Post(s.url+"/v3/watch", "application/json", strings.NewReader(`{"create_request":{"key":"Zm9v"}}`))
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Body.Close() //nolint:errcheck // read-only
	if err := os.Rename(dir, dir+"-elsewhere"); err != nil {
		t.Fatal(err)
	}

	// The next write notices that the lock file is gone.
	for status := http.StatusOK; status == http.StatusOK; {
		response, err := http.Post(s.url+"/v3/kv/put", "application/json", strings.NewReader(`{"key":"Zm9v"}`))
		if err != nil {
			break // the connection can end before the response
		}
		status = response.StatusCode
		_ = response.Body.Close() // it is not read
	}

	_, _ = io.Copy(io.Discard, watch.Body) // it ends too
	status, log := s.stop()
	if status != cli.StatusEnvironment || strings.Count(log, "files: ") != 1 || !strings.Contains(log, dir) {
		t.Errorf("exit status %d: %s", status, log)
	}
}

// Each ignored setting causes one warning in the log, whether it comes from a flag, the environment or a file.
func TestServeIgnoredFlags(t *testing.T) {
	file := writeConfig(t, "heartbeat-interval: 100\nstrict-reconfig-check: true\npre-vote: true\n")
	t.Setenv("ETCD_MAX_WALS", "3")
	s := startServe(t, "--memory", "--config-file", file, "--snapshot-count", "10000", "--pre-vote")
	defer s.stop()
	want := []string{
		"--max-wals has no effect: files are removed as soon as a newer snapshot replaces them",
		"--snapshot-count has no effect: the size of the log decides when a snapshot is written",
		"--pre-vote has no effect: a single member is always the leader",
		"--heartbeat-interval has no effect: a single member is always the leader",
		"--strict-reconfig-check has no effect: a single member has no peers",
	}
	if !slices.Equal(s.warnings, want) {
		t.Errorf("the log warns of\n%s\nwant\n%s", strings.Join(s.warnings, "\n"), strings.Join(want, "\n"))
	}
}

// The server starts with the settings of the installers of Kubernetes, and admits only clients with a certificate.
func TestServeKubernetes(t *testing.T) {
	ca := certtest.NewAuthority(t, "etcd-ca")
	certFile, keyFile := ca.Issue(t, "node").WriteFiles(t)
	caFile := ca.WriteFile(t)
	common := []string{
		"--advertise-client-urls=https://192.0.2.1:2379", "--cert-file=" + certFile, "--client-cert-auth=true",
		"--initial-advertise-peer-urls=https://192.0.2.1:2380", "--initial-cluster=node=https://192.0.2.1:2380",
		"--key-file=" + keyFile, "--listen-client-urls=https://127.0.0.1:0", "--listen-metrics-urls=http://127.0.0.1:0",
		"--listen-peer-urls=https://192.0.2.1:2380", "--name=node", "--peer-cert-file=peer.crt",
		"--peer-client-cert-auth=true", "--peer-key-file=peer.key", "--peer-trusted-ca-file=" + caFile,
		"--snapshot-count=10000", "--trusted-ca-file=" + caFile,
	}

	security := fmt.Sprintf("{cert-file: %s, key-file: %s, trusted-ca-file: %s, client-cert-auth: true}", certFile, keyFile, caFile)
	k3s := writeConfig(t, `
client-transport-security: `+security+`
peer-transport-security: `+security+`
election-timeout: 5000
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
heartbeat-interval: 500
listen-client-http-urls: https://127.0.0.1:0
log-outputs: [stderr]
logger: zap
socket-options: {reuse-address: true, reuse-port: true}
`)

	for name, more := range map[string][]string{
		"kubeadm for etcd 3.5": {"--experimental-initial-corrupt-check=true", "--experimental-watch-progress-notify-interval=5s"},
		"kubeadm for etcd 3.6": {"--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s"},
		"k3s and RKE2":         {"--config-file=" + k3s},
		"k0s": {
			"--tls-min-version=TLS1.2", "--log-level=info", "--enable-pprof=false",
			"--cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startCommand(t, slices.Concat(common, more, []string{"--data-dir=" + t.TempDir()})...)
			defer s.stop()
			for _, probe := range []string{"/livez", "/readyz"} {
				if err := certtest.Get(s.metricsURL+probe, nil); err != nil {
					t.Error(err)
				}
			}
			if err := certtest.Get(s.url+"/version", ca.ClientConfig(ca.Issue(t, "apiserver"))); err != nil {
				t.Error(err)
			}
			if certtest.Get(s.url+"/version", ca.ClientConfig()) == nil {
				t.Error("a client without a certificate was admitted")
			}
		})
	}
}

// The server starts with a file that has every key of etcd's sample files since 3.4, in the same forms.
func TestServeSampleFile(t *testing.T) {
	var text strings.Builder
	for key := range strings.FieldsSeq("cors data-dir discovery discovery-proxy discovery-srv initial-cluster wal-dir") {
		text.WriteString(key + ":\n")
	}

	for key := range strings.FieldsSeq(`election-timeout heartbeat-interval max-snapshots max-wals proxy-dial-timeout
		proxy-failure-wait proxy-read-timeout proxy-refresh-interval proxy-write-timeout self-signed-cert-validity
		snapshot-count`) {
		text.WriteString(key + ": 50\n")
	}

	for key := range strings.FieldsSeq(`advertise-client-urls initial-advertise-peer-urls listen-client-urls
		listen-peer-urls`) {
		text.WriteString(key + ": http://localhost:0\n")
	}

	const tls = "auto-tls: false, cert-file: , client-cert-auth: false, key-file: , trusted-ca-file: "
	text.WriteString(`
auto-compaction-mode: periodic
auto-compaction-retention: "3"
cipher-suites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384]
client-transport-security: {` + tls + `}
debug: false
discovery-fallback: proxy
enable-pprof: true
enable-v2: true
force-new-cluster: false
initial-cluster-state: new
initial-cluster-token: token
log-level: debug
log-outputs: [stderr]
logger: zap
name: sample
peer-transport-security: {allowed-cn: , allowed-hostname: , ` + tls + `}
proxy: 'off'
quota-backend-bytes: 0
strict-reconfig-check: false
tls-max-version: TLS1.3
tls-min-version: TLS1.2
`)

	t.Chdir(t.TempDir())
	s := startCommand(t, "--config-file", writeConfig(t, text.String()))
	defer s.stop()
	if err := certtest.Get(s.url+"/debug/pprof/", nil); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat("sample.castaway"); err != nil {
		t.Error(err)
	}
}

func newRootCommand() *cobra.Command {
	root := &cobra.Command{Use: "castaway"}
	root.AddCommand(append(Commands(), histories.Commands()...)...)
	return root
}
