package kubernetes

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/keyutil"
)

// apiserver is a kube-apiserver with a client that may do everything.
type apiserver struct {
	*process
	*corev1.CoreV1Client
}

func startAPIServer(t *testing.T, endpoints string, compaction time.Duration, flags ...string) apiserver {
	t.Helper()
	dir, port, token := t.TempDir(), freePort(t), rand.Text()
	key, tokens := filepath.Join(dir, "key"), filepath.Join(dir, "tokens")
	_, _, err := keyutil.LoadOrGenerateKeyFile(key)
	must(t, err)
	must(t, os.WriteFile(tokens, []byte(token+",admin,1,system:masters\n"), 0o600))
	t.Setenv("KUBE_WATCHCACHE_CONSISTENCY_CHECKER", "true") // it ends if its cache differs from the store
	s := apiserver{process: start(t, "kube-apiserver", append(flags,
		"--etcd-servers", endpoints, "--etcd-compaction-interval", compaction.String(),
		"--bind-address", "127.0.0.1", "--advertise-address", "192.0.2.1", "--secure-port", port, "--cert-dir", dir,
		"--token-auth-file", tokens, "--authorization-mode", "RBAC", "--service-cluster-ip-range", "10.96.0.0/16",
		"--service-account-issuer", "https://kubernetes.default.svc", "--service-account-key-file", key,
		"--service-account-signing-key-file", key,
	)...)}

	s.CoreV1Client, err = corev1.NewForConfig(&rest.Config{
		Host: "https://127.0.0.1:" + port, BearerToken: token, QPS: -1,
		TLSClientConfig: rest.TLSClientConfig{Insecure: true},
	})
	must(t, err)
	s.awaitReady(t)
	return s
}

func (s apiserver) awaitReady(t *testing.T) {
	t.Helper()
	for _, path := range []string{"/readyz", "/api/v1/namespaces/" + namespace} {
		await(t, "kube-apiserver's "+path, func() bool {
			return s.RESTClient().Get().AbsPath(path).Do(t.Context()).Error() == nil
		})
	}
}

// metric returns the sum of a metric's values with certain labels.
func (s apiserver) metric(t *testing.T, name string, labels ...string) (sum float64) {
	t.Helper()
	page, err := s.RESTClient().Get().AbsPath("/metrics").DoRaw(t.Context())
	must(t, err)
	for line := range strings.Lines(string(page)) {
		series, value, _ := strings.Cut(line, "} ")
		if strings.HasPrefix(series, name+"{") && !slices.ContainsFunc(labels, func(l string) bool {
			return !strings.Contains(series, l)
		}) {
			n, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			must(t, err)
			sum += n
		}
	}
	return sum
}
