package embed_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/certtest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/embed"
)

const freePort = "http://127.0.0.1:0"

// testServer is a Server that is closed when the test ends, with its log.
type testServer struct {
	*embed.Server
	log *syncBuffer
}

type syncBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *syncBuffer) count(text string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Count(b.text.String(), text)
}

func start(t *testing.T, config embed.Config) testServer {
	t.Helper()
	log := new(syncBuffer)
	config.Log = slog.New(slog.NewTextHandler(log, nil))
	s, err := embed.Start(config)
	check(t, err)
	t.Cleanup(func() { check(t, s.Close()) })
	return testServer{s, log}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withoutLeaks runs f, and then waits until every goroutine that it has started is gone. They inherit a profiler
// label, which tells them from those of other tests. A leak is logged, and ends in the -timeout of go test.
func withoutLeaks(t *testing.T, f func()) {
	t.Helper()
	pprof.SetGoroutineLabels(pprof.WithLabels(t.Context(), pprof.Labels("test", t.Name())))
	f()
	pprof.SetGoroutineLabels(t.Context())
	for attempt := 0; ; attempt++ { // a goroutine that has signaled its end may not have returned yet
		var profile bytes.Buffer
		check(t, pprof.Lookup("goroutine").WriteTo(&profile, 1))
		_, rest, found := strings.Cut(profile.String(), fmt.Sprintf(`"test":%q`, t.Name()))
		if !found {
			return
		}
		if stack, _, _ := strings.Cut(rest, "\n\n"); attempt == 1000 {
			fmt.Fprintf(os.Stderr, "%s: a goroutine is still running: %s\n", t.Name(), stack)
		}
		time.Sleep(time.Millisecond)
	}
}

// After a failure at any stage of Start, the sockets and the data directory are free, and no goroutine is left.
func TestFailedStartLeaksNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	good := embed.Config{Dir: "data", ClientURLs: []string{"unix://client"}, MetricsURLs: []string{"unix://metrics"}}
	start(t, embed.Config{Dir: "locked", ClientURLs: []string{"unix://taken"}})
	for want, change := range map[string]func(*embed.Config){
		"--cert-file missing":        func(c *embed.Config) { c.TLS = embed.TLS{CertFile: "missing", KeyFile: "missing"} },
		"with --listen-client-urls":  func(c *embed.Config) { c.ClientURLs = []string{"unix://client", "unix://taken"} },
		"with --listen-metrics-urls": func(c *embed.Config) { c.MetricsURLs = []string{"unix://metrics", "unix://taken"} },
		"directory is in use":        func(c *embed.Config) { c.Dir = "locked" },
		"--record":                   func(c *embed.Config) { c.Record = "missing/history" },
	} {
		withoutLeaks(t, func() {
			bad := good
			change(&bad)
			if _, err := embed.Start(bad); err == nil || !strings.Contains(err.Error(), want) {
				t.Fatalf("the error is %v, want %q", err, want)
			}
			check(t, start(t, good).Close())
		})
	}
}

// Without URLs, the server runs in virtual time. The bubble would also fail if a goroutine outlived Close.
func TestCompactionAndLeasesInVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, embed.Config{Compaction: server.Compaction{Revisions: 1}, ElectionTimeout: 4 * time.Second})
		lease, err := s.Client().Grant(t.Context(), 1)
		check(t, err)
		if lease.TTL != 6 {
			t.Errorf("the minimum TTL is %d s", lease.TTL)
		}
		for range 3 {
			_, err := s.Client().Put(t.Context(), "k", "v")
			check(t, err)
		}
		time.Sleep(6 * time.Minute)
		if got := s.Backend().Status().Compacted; got != 3 {
			t.Errorf("compacted at revision %d", got)
		}
	})
}

func TestClientFollowsTheServersLimits(t *testing.T) {
	s := start(t, embed.Config{Limits: server.Limits{Limits: kv.Limits{RequestBytes: 4 << 20}}})
	_, err := s.Client().Put(t.Context(), "k", strings.Repeat("x", 3<<20))
	check(t, err)
	if _, err = s.Client().Put(t.Context(), "k", strings.Repeat("x", 4<<20)); err == nil || err.Error() != kv.ErrTooLarge.Error() {
		t.Errorf("the error is %v", err)
	}
	_ = s.Client().Close() // a program may do so, and the server must still close without an error
}

func TestMetricsURLServesNoData(t *testing.T) {
	url := start(t, embed.Config{MetricsURLs: []string{freePort}, V2: true, Profile: true}).MetricsURLs()[0]
	check(t, certtest.Get(url+"/metrics", nil))
	for _, path := range []string{"/v2/keys", "/debug/pprof/"} {
		if certtest.Get(url+path, nil) == nil {
			t.Errorf("%s is served", path)
		}
	}
}
