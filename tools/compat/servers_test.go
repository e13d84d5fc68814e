package compat

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/version"
)

// beforeTimeout returns a context that ends shortly before the -timeout of go test, the only time limit of these tests.
// A test that hangs can then still name the command, and stop its servers.
func beforeTimeout(t testing.TB) context.Context {
	test, ok := t.(*testing.T)
	if !ok {
		return t.Context() // a benchmark has no deadline
	}

	deadline, ok := test.Deadline()
	if !ok {
		return t.Context()
	}
	ctx, cancel := context.WithDeadline(t.Context(), deadline.Add(-5*time.Second))
	t.Cleanup(cancel)
	return ctx
}

// built has the paths of the programs that this process has built.
var built sync.Map

// build returns the path of a program. It stays in the project's bin, so that the next run need not link it again.
func build(t testing.TB, name, dir, pkg string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../bin/compat", name))
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := built.Load(path); ok {
		return path
	}

	cmd := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", path, pkg)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s can't be built: %v\n%s", name, err, out)
	}
	built.Store(path, true)
	return path
}

func buildEtcdctl(t *testing.T) string {
	t.Helper()
	return build(t, "etcdctl", ".", "go.etcd.io/etcd/etcdctl/v3")
}

func buildCastaway(t *testing.T) string {
	t.Helper()
	return build(t, "castaway", "../..", "./cmd/castaway")
}

func buildEtcd(t testing.TB) string {
	t.Helper()
	return build(t, "etcd", ".", "go.etcd.io/etcd/server/v3")
}

// process is a server process. It listens on Unix sockets, so tests cannot collide on ports.
type process struct {
	// plain and secure are the paths of the sockets without and with TLS.
	plain, secure string
}

func (p process) socket(scheme string) string {
	if scheme == "https" {
		return p.secure
	}
	return p.plain
}

func (p process) endpoint() string { return "unix://" + p.plain }

// cheapAuth holds the flags that make logins and changes of users fast.
var cheapAuth = []string{"--bcrypt-cost", "4", "--unsafe-no-fsync"}

// startCastaway starts the command.
func startCastaway(t *testing.T, flags ...string) process {
	t.Helper()
	return start(t, buildCastaway(t), append([]string{"serve"}, flags...)...)
}

func startRealEtcd(t *testing.T, flags ...string) process {
	t.Helper()
	return start(t, buildEtcd(t), append(flags, "--listen-peer-urls", "http://127.0.0.1:0")...)
}

// httpClient returns a client that connects to a Unix socket, whatever the URL. It trusts every certificate.
func httpClient(socket string) *http.Client {
	return &http.Client{Transport: &http.Transport{
		ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			var d net.Dialer
			return d.DialContext(ctx, "unix", socket)
		},
	}}
}

// responds reports whether a GET request for path succeeds, with a body that contains want.
func (p process) responds(path, want string) bool {
	response, err := httpClient(p.plain).Get("http://localhost" + path)
	if err != nil {
		return false
	}

	body, err := io.ReadAll(response.Body)
	_ = response.Body.Close()
	return err == nil && response.StatusCode == http.StatusOK && strings.Contains(string(body), want)
}

// isReady reports whether the server has finished starting. A new etcd is healthy before it has upgraded its storage
// from version 3.5, which it does in the background.
func (p process) isReady() bool {
	storage := `"storage":"` + version.Cluster(version.Version) + "."
	return p.responds("/health", "") && p.responds("/version", storage)
}

func start(t *testing.T, program string, args ...string) process {
	t.Helper()
	dir, err := os.MkdirTemp("", "compat") // t.TempDir's path can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}

	p := process{filepath.Join(dir, "plain"), filepath.Join(dir, "secure")}
	cmd := exec.CommandContext(beforeTimeout(t), program,
		append(args, "--data-dir", filepath.Join(dir, "data"), "--log-level", "error",
			"--listen-client-urls", p.endpoint()+",unixs://"+p.secure, "--advertise-client-urls",
			p.endpoint(), "--auto-tls")...)
	cmd.Env = append(os.Environ(), "GOGC=") // make test sets it, and castaway serve would not tune its collector
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	running, exited := context.WithCancelCause(context.Background())
	go func() { exited(cmd.Wait()) }()
	t.Cleanup(func() {
		<-running.Done() // the end of the test kills it
		_ = os.RemoveAll(dir)
	})

	for ; !p.isReady(); time.Sleep(10 * time.Millisecond) {
		if running.Err() != nil {
			t.Fatalf("%s exited before it was ready: %v", program, context.Cause(running))
		}
	}
	return p
}
