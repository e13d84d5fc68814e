package embed_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/backend"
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
	return testServer{embed.StartTest(t, config), log}
}

// expectLog closes the server, which completes its log, and checks that each text is there once.
func (s testServer) expectLog(t *testing.T, texts ...string) {
	t.Helper()
	check(t, s.Close())
	for _, text := range texts {
		if s.log.count(text) != 1 {
			t.Errorf("expected %s once in the log:\n%s", text, &s.log.text)
		}
	}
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
		stack, _, _ := strings.Cut(rest, "\n\n")
		if attempt == 1000 {
			fmt.Fprintf(os.Stderr, "%s: a goroutine is still running: %s\n", t.Name(), stack)
		}
		time.Sleep(time.Millisecond)
	}
}

// Close ends every kind of watcher, a waiting lock, a silent connection, and all goroutines.
func TestCloseEndsEverything(t *testing.T) {
	withoutLeaks(t, func() {
		s := start(t, embed.Config{
			Dir: t.TempDir(), Record: filepath.Join(t.TempDir(), "history"), V2: true,
			Compaction: server.Compaction{Age: time.Hour}, TLS: embed.TLS{Auto: true},
			ClientURLs: []string{freePort, "https://127.0.0.1:0"}, MetricsURLs: []string{freePort},
		})
		client := s.Client()
		url := s.ClientURLs()[0]
		events := client.Watch(t.Context(), "k", clientv3.WithCreatedNotify())
		<-events
		session, err := concurrency.NewSession(client, concurrency.WithTTL(3600))
		check(t, err)

		direct := backend.Of(s.Node()).Watch(t.Context())
		direct.Create(watch.CreateRequest{Key: "k"})
		<-direct.Responses()
		var connections []io.ReadCloser
		for path, body := range map[string]string{"/v3/watch": `{"create_request":{"key":"aw=="}}`, "/v2/keys/k?wait=true": ""} {
			request, err := http.NewRequest(map[bool]string{true: "GET", false: "POST"}[body == ""], url+path, strings.NewReader(body))
			check(t, err)
			response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
			check(t, err)
			connections = append(connections, response.Body)
		}

		for _, url := range append(s.ClientURLs(), s.MetricsURLs()...) {
			silent, err := net.Dial("tcp", url[strings.LastIndex(url, "/")+1:])
			check(t, err)
			connections = append(connections, silent)
		}

		check(t, s.Close())
		<-s.Done()
		<-session.Done()
		for range events {
			continue
		}

		for range direct.Responses() {
			continue
		}
		for _, c := range connections {
			_, _ = io.Copy(io.Discard, c) // it ends, with or without an error
			check(t, c.Close())
		}
		if n := s.log.count("still had requests in progress"); n != 0 {
			t.Error("Close waited until its timeout")
		}
	})
}

// Of the puts that race with Close, exactly the acknowledged ones take effect.
func TestCloseIsGraceful(t *testing.T) {
	config := embed.Config{Dir: t.TempDir()}
	s := start(t, config)
	const writers = 16
	var started, finished sync.WaitGroup
	acknowledged := make([]int64, writers)
	started.Add(writers)
	for i := range writers {
		finished.Go(func() {
			for {
				_, err := s.Client().Put(s.Client().Ctx(), fmt.Sprint(i), "")
				if acknowledged[i] == 0 {
					started.Done()
				}
				if err != nil {
					return
				}
				acknowledged[i]++
			}
		})
	}

	started.Wait()
	check(t, s.Close())
	finished.Wait()
	s = start(t, config)
	for i, want := range acknowledged {
		got, err := s.Client().Get(t.Context(), fmt.Sprint(i))
		check(t, err)
		if len(got.Kvs) != 1 || got.Kvs[0].Version != want {
			t.Errorf("%d puts were acknowledged, and the key is %v", want, got.Kvs)
		}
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

		for range 12 { // server.Open would not keep this much
			_, err := s.Client().Put(t.Context(), "k", strings.Repeat("v", 1<<20))
			check(t, err)
		}

		time.Sleep(4 * time.Minute)
		if got := s.Node().Status().Compacted; got > 0 {
			t.Errorf("compacted at revision %d before etcd would", got)
		}
		time.Sleep(2 * time.Minute)
		if got := s.Node().Status().Compacted; got != 12 {
			t.Errorf("compacted at revision %d", got)
		}

		check(t, errOf(s.Client().Compact(t.Context(), 13)))
		s.expectLog(t, `"compacted the history automatically" revision=12`, `"compacted the history" by="" remote-addr=bufconn revision=13`)
	})
}

// A backup needs no directory but the data directory, and has no name there that a crash could leave behind.
func TestBackupWithoutTempDir(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"TMPDIR", "TMP"} {
		t.Setenv(name, filepath.Join(dir, "absent"))
	}

	for dataDir, want := range map[string]string{dir: "sent a backup snapshot", "": "a backup snapshot has failed"} {
		s := start(t, embed.Config{Dir: dataDir})
		backup, err := s.Client().Snapshot(t.Context())
		if err == nil {
			_, err = io.Copy(io.Discard, backup)
		}
		left, _ := filepath.Glob(filepath.Join(dir, "*", "*.part"))
		if (err == nil) != (dataDir != "") || len(left) > 0 {
			t.Errorf("with the directory %q, the error is %v, and %q is left", dataDir, err, left)
		}
		s.expectLog(t, want)
	}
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

func TestHTTPRestrictions(t *testing.T) {
	put := func(config embed.Config, host, origin string) *http.Response {
		config.ClientURLs = []string{freePort}
		request, err := http.NewRequest("POST", start(t, config).ClientURLs()[0]+"/v3/kv/put", strings.NewReader(`{"key":"aw=="}`))
		check(t, err)
		request.Host = host
		if origin != "" {
			request.Header.Set("Origin", origin)
		}
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		check(t, err)
		check(t, response.Body.Close())
		return response
	}

	restricted := embed.Config{Hosts: []string{"store"}, Origins: []string{"http://good"}}
	if r := put(restricted, "store:1", "http://good"); r.StatusCode != 200 || r.Header.Get("Access-Control-Allow-Origin") != "http://good" {
		t.Errorf("an allowed host and origin: %s, %v", r.Status, r.Header)
	}
	if r := put(restricted, "store", "http://bad"); r.Header.Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("another origin: %v", r.Header)
	}
	if r := put(restricted, "rebound", ""); r.StatusCode != http.StatusMisdirectedRequest {
		t.Errorf("another host: %s", r.Status)
	}
	if r := put(embed.Config{NoGateway: true}, "localhost", ""); r.StatusCode != http.StatusNotFound {
		t.Errorf("without the gateway: %s", r.Status)
	}
}

func TestMetricsURLServesNoData(t *testing.T) {
	url := start(t, embed.Config{MetricsURLs: []string{freePort}, V2: true, Profile: true}).MetricsURLs()[0]
	if text := httpText(t, "GET", url+"/metrics", "", ""); !strings.Contains(text, "etcd_disk_wal_fsync_duration_seconds_count") {
		t.Errorf("the durations of syncs are missing in %.1000s", text)
	}
	for _, path := range []string{"/v2/keys", "/debug/pprof/"} {
		if certtest.Get(url+path, nil) == nil {
			t.Errorf("%s is served", path)
		}
	}
}

func TestSeparateHTTPURLs(t *testing.T) {
	s := start(t, embed.Config{ClientURLs: []string{freePort}, HTTPURLs: []string{freePort}, V2: true})
	rpc, web := s.ClientURLs()[0], s.HTTPURLs()[0]
	for url, isServed := range map[string]bool{
		web + "/v2/keys": true, web + "/metrics": true, rpc + "/readyz": true, rpc + "/v2/keys": false, rpc + "/metrics": false,
	} {
		if err := certtest.Get(url, nil); (err == nil) != isServed {
			t.Errorf("%s: the error is %v", url, err)
		}
	}

	for _, url := range []string{rpc, web} {
		conn, err := grpc.NewClient(strings.TrimPrefix(url, "http://"), grpc.WithTransportCredentials(insecure.NewCredentials()))
		check(t, err)
		if _, err := pb.NewKVClient(conn).Put(t.Context(), &pb.PutRequest{Key: []byte("k")}); (err == nil) != (url == rpc) {
			t.Errorf("gRPC at %s: the error is %v", url, err)
		}
		check(t, conn.Close())
	}
}

// The peer URLs of the last start that had any stay in the member list.
func TestPeerURLs(t *testing.T) {
	dir := t.TempDir()
	for _, test := range []struct{ given, want string }{
		{"", "http://localhost:2380"},
		{"https://b:1 https://a:1", "https://a:1 https://b:1"},
		{"", "https://a:1 https://b:1"},
		{"http://c:1", "http://c:1"},
	} {
		s := start(t, embed.Config{Dir: dir, PeerURLs: strings.Fields(test.given)})
		list, err := s.Client().MemberList(t.Context())
		check(t, err)
		if got := strings.Join(list.Members[0].PeerURLs, " "); got != test.want {
			t.Errorf("with %q, the list has %q, want %q", test.given, got, test.want)
		}
		check(t, s.Close())
	}
}

func TestUsersFilesAreLeftAlone(t *testing.T) {
	const contents = `["no final newline"]`
	dir := t.TempDir()
	peerURLs, record := filepath.Join(dir, "peer-urls"), filepath.Join(dir, "history.json")
	check(t, errors.Join(os.WriteFile(peerURLs, []byte(contents), 0o600), os.WriteFile(record, []byte(contents), 0o600)))

	for _, given := range [][]string{{"http://a:1"}, nil} {
		s := start(t, embed.Config{Dir: dir, PeerURLs: given})
		list, err := s.Client().MemberList(t.Context())
		check(t, errors.Join(err, s.Close()))
		if got := list.Members[0].PeerURLs; len(got) != 1 || got[0] != "http://a:1" {
			t.Errorf("with %q, the list has %q", given, got)
		}
	}
	if _, err := embed.Start(embed.Config{Dir: dir, Record: record}); err == nil || !strings.Contains(err.Error(), "isn't a recording") {
		t.Errorf("recording into the user's file: %v", err)
	}

	for _, path := range []string{peerURLs, record} {
		if data, _ := os.ReadFile(path); string(data) != contents {
			t.Errorf("%s contains %q", path, data)
		}
	}
}

func TestRecordingInDataDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	config := embed.Config{Dir: dir, Record: filepath.Join(dir, "history.json")}
	for range 2 {
		s := start(t, config)
		check(t, errors.Join(errOf(s.Client().Put(t.Context(), "k", "v")), s.Close()))
	}
	if data, _ := os.ReadFile(config.Record); bytes.Count(data, []byte(`{"type":"ok"`)) != 2 {
		t.Errorf("the recording is %s", data)
	}
}

// Sync replaces the client's endpoints by those of the member list.
func TestClientWorksAfterSync(t *testing.T) {
	for _, urls := range [][]string{nil, {"https://store:2379"}, {"unix:///run/store.sock"}} {
		synctest.Test(t, func(t *testing.T) {
			client := start(t, embed.Config{AdvertiseURLs: urls}).Client()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			check(t, client.Sync(ctx))
			synctest.Wait()
			_, err := client.Put(ctx, "k", "v")
			check(t, err)
			_, err = client.Status(ctx, client.Endpoints()[0])
			check(t, err)
		})
	}
}
