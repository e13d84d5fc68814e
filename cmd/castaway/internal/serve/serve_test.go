package serve

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/check"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
)

// testServer is a `castaway serve` in this process.
type testServer struct {
	url string
	// warnings holds the warnings logged before the server was ready.
	warnings []string
	// stop stops the command, unless it has stopped by itself, and returns its exit status and the rest of what it
	// wrote to the standard error.
	stop func() (int, string)
}

// startServe starts the command and waits until it is ready.
func startServe(t *testing.T, args ...string) testServer {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	log, out := io.Pipe()
	status := make(chan int, 1)
	go func() {
		status <- cli.Execute(ctx, newRootCommand(), append([]string{"serve", "--listen-client-urls", "http://127.0.0.1:0"}, args...), strings.NewReader(""), io.Discard, out)
		_ = out.Close() // it never fails
	}()
	lines, rest := bufio.NewReader(log), make(chan string, 1)
	s := testServer{stop: func() (int, string) {
		cancel()
		return <-status, <-rest
	}}
	var line struct {
		Message string `json:"msg"`
		Level   string `json:"level"`
		URL     string `json:"listen-client-urls"`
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
	if s.url = line.URL; line.Message != "ready to serve client requests" {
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
	response, err := http.Post(s.url+path, "application/json", strings.NewReader(body)) //nolint:noctx // the test ends it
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
		!strings.Contains(problems.String(), "a history begins with an empty store") {
		t.Errorf("with a file that lacks the beginning: exit status %d: %s", status, &problems)
	}
}

// When the disk fails, clients get an error, and the command ends and says why, once.
func TestServeOnFailingDisk(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	s := startServe(t, "--data-dir", dir)
	s.post(t, "/v3/kv/put", `{"key":"Zm9v","value":"YmFy"}`)
	watch, err := http.Post(s.url+"/v3/watch", "application/json", strings.NewReader(`{"create_request":{"key":"Zm9v"}}`)) //nolint:noctx // it ends
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Body.Close() //nolint:errcheck // read-only
	if err := os.Rename(dir, dir+"-elsewhere"); err != nil {
		t.Fatal(err)
	}
	// The log's file can still be written, but not the next one in its directory.
	for status := http.StatusOK; status == http.StatusOK; {
		response, err := http.Post(s.url+"/v3/kv/put", "application/json", strings.NewReader(`{"key":"Zm9v"}`)) //nolint:noctx // it ends
		if err != nil {
			break // the connection can end before the response
		}
		status = response.StatusCode
		_ = response.Body.Close() // it is not read
	}
	_, _ = io.Copy(io.Discard, watch.Body) // it ends too
	status, log := s.stop()
	if status != cli.StatusFailed || strings.Count(log, "files: ") != 1 || !strings.Contains(log, dir) {
		t.Errorf("exit status %d: %s", status, log)
	}
}

// Each ignored setting causes one warning, whether it comes from a flag, the environment or a file.
func TestServeIgnoredFlags(t *testing.T) {
	file := filepath.Join(t.TempDir(), "etcd.yaml")
	settings := "election-timeout: 1000\nwatch-progress-notify-interval: 60000000000\nstrict-reconfig-check: true\n"
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("ETCD_MAX_WALS", "3")
	s := startServe(t, "--memory", "--config-file", file, "--snapshot-count", "10000", "--pre-vote")
	defer s.stop()
	want := []string{
		"--strict-reconfig-check has no effect: a single member has no peers",
		"--election-timeout has no effect: a single member always leads",
		"--pre-vote has no effect: a single member always leads",
		"--snapshot-count has no effect: the size of the log decides when a snapshot is written",
		"--max-wals has no effect: files are removed as soon as a newer snapshot replaces them",
	}
	if !slices.Equal(s.warnings, want) {
		t.Errorf("the log warns of\n%s\nwant\n%s", strings.Join(s.warnings, "\n"), strings.Join(want, "\n"))
	}
}

func newRootCommand() *cobra.Command {
	root := &cobra.Command{Use: "castaway"}
	root.AddCommand(append(Commands(), check.Commands()...)...)
	return root
}
