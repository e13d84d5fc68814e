package etcdtest_test

import (
	"context"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

func readCounter(ctx context.Context, client *clientv3.Client) (n int, err error) {
	r, err := client.Get(ctx, "n")
	if err != nil || len(r.Kvs) == 0 {
		return 0, err
	}
	return strconv.Atoi(string(r.Kvs[0].Value))
}

// incrementLocked is the textbook use of a mutex. With isFenced, the write checks that the lock is still held.
func incrementLocked(ctx context.Context, client *clientv3.Client, isFenced bool) bool {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(5))
	if err != nil {
		return false
	}
	defer session.Close() //nolint:errcheck // the lease expires anyway
	mutex := concurrency.NewMutex(session, "/lock")
	if mutex.Lock(ctx) != nil {
		return false
	}

	n, err := readCounter(ctx, client)
	if err != nil {
		return false
	}
	if isFenced {
		r, err := client.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpPut("n", strconv.Itoa(n+1))).Commit()
		return err == nil && r.Succeeded
	}
	_, err = client.Put(ctx, "n", strconv.Itoa(n+1))
	return err == nil
}

// lockedCounter returns a test that calls onLoss if an acknowledged increment is missing at the end.
func lockedCounter(isFenced bool, onLoss func(*testing.T)) func(*testing.T, *etcdtest.Cluster) {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		var clients sync.WaitGroup
		var acknowledged atomic.Int64
		for range 2 {
			client := cluster.Client()
			clients.Go(func() {
				for range 3 {
					if incrementLocked(t.Context(), client, isFenced) {
						acknowledged.Add(1)
					}
				}
			})
		}
		clients.Wait()
		if n, _ := readCounter(t.Context(), cluster.ReliableClient()); int64(n) < acknowledged.Load() {
			onLoss(t)
		}
	}
}

const unfencedWrite = `c\d wrote n without a compare, after its key /lock/<c\d.*> was gone\.\n` +
	`.* Mutex.Lock creates /lock/<c\d.*> +hazards_test.go:\d+\n(.*\n){0,2}.* etcd +/lock/<c\d.*> expires\n` +
	`(.*\n)?.* put n \d +hazards_test.go:\d+\n.* put n \d +hazards_test.go:\d+\n`

func init() {
	fail := func(t *testing.T) { t.Error("an increment is lost") }
	pause := []etcdtest.Option{etcdtest.Only(etcdtest.Fault{Kind: faults.ProgramPause, At: "read", In: "readCounter"})}
	lostResponse := []etcdtest.Option{etcdtest.Only(etcdtest.Fault{Kind: faults.LostResponse, At: "write"})}
	for name, s := range map[string]subject{
		"failure": {
			aims: true, options: pause, fails: true, test: lockedCounter(false, fail),
			want: []string{`an increment is lost\n *` + unfencedWrite, `fault +c\d is suspended`, "What happened"},
		},
		"panic": {
			aims: true, options: pause, fails: true, want: []string{unfencedWrite},
			test: lockedCounter(false, func(*testing.T) { panic("an increment is lost") }),
		},
		"warning": {
			aims: true, options: pause, test: lockedCounter(false, func(*testing.T) {}),
			want: []string{`warning: c\d wrote n without a compare.*\n(.*\n){4,6} *To reproduce: go test .*-castaway.only=`},
		},
		"fenced": {aims: true, options: pause, test: lockedCounter(true, fail), unwanted: "without a compare"},
		"routine": {
			aims: true, fails: true, unwanted: "without a compare", want: []string{"What happened"},
			options: lostResponse,
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client, other := cluster.Client(), cluster.ReliableClient()
				_, _ = readCounter(t.Context(), client)
				_, _ = other.Put(t.Context(), "n", "1")
				_, _ = client.Put(t.Context(), "n", "0") // the last writer wins, by design
				time.Sleep(time.Second)
				if _, err := client.Delete(t.Context(), "unrelated"); err != nil {
					t.Error(err)
				}
			},
		},
		"none": {
			aims: true, options: lostResponse, fails: true,
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client, failures := cluster.Client(), 0
				for key := range strings.SplitSeq("abcdefghijklmnopqrstuvwxyz", "") {
					if _, err := client.Put(t.Context(), key, ""); err != nil {
						failures++
					}
				}
				if failures > 0 {
					t.Error("a key is missing")
				}
			},
		},
		"orphan": {
			aims: true, options: lostResponse,
			want: []string{`warning: c1's Mutex.Lock returned an error, but its key /lock/<c1> stayed`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				session, err := concurrency.NewSession(cluster.Client(), concurrency.WithTTL(5))
				if err != nil {
					return
				}
				defer session.Close() //nolint:errcheck // the lease expires anyway
				_ = concurrency.NewMutex(session, "/lock").Lock(t.Context())
				time.Sleep(time.Minute)
			},
		},
		"stm": {
			explores: true, fails: true, quickOptions: []etcdtest.Option{etcdtest.MaxSchedules(30)},
			want: []string{`c1 wrote n again, although its previous write had taken effect`, `STM: get n → n = x`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client := cluster.Client()
				appendOnce := func(s concurrency.STM) error {
					s.Put("n", s.Get("n")+"x")
					return nil
				}
				if _, err := concurrency.NewSTM(client, appendOnce); err != nil {
					_, _ = concurrency.NewSTM(client, appendOnce)
				}
				if r, _ := cluster.ReliableClient().Get(t.Context(), "n"); r.Count > 0 && len(r.Kvs[0].Value) > 1 {
					t.Error("it was appended twice")
				}
			},
		},
		"explored-panic": {
			explores: true, fails: true, want: []string{`c1 wrote n without a compare, although reliable had changed it`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client, other := cluster.Client(), cluster.ReliableClient()
				_, _ = readCounter(t.Context(), client)
				_, _ = other.Put(t.Context(), "n", "1")
				_, _ = client.Put(t.Context(), "n", "1")
				panic("an increment is lost")
			},
		},
	} {
		subjects["hazard-"+name] = s
	}
}

// Without -v, a hazard replaces the steps, which the page highlights. The command and the Accept option remain.
func TestBriefReport(t *testing.T) {
	child := subjectCommand("hazard-failure")
	child.Env = append(child.Env, "TMPDIR="+t.TempDir())
	out, _ := child.CombinedOutput()
	brief := regexp.MustCompile(unfencedWrite + `(?s).*add -v.*HTML report: (\S+).*To reproduce: .*etcdtest.Accept\(`)
	match := brief.FindStringSubmatch(string(out))
	if match == nil || strings.Contains(string(out), "What happened") {
		t.Fatalf("the report is not brief:\n%s", out)
	}

	page, err := os.ReadFile(match[len(match)-1])
	if n := strings.Count(string(page), ` cited">`); err != nil || n != 6 {
		t.Errorf("the page highlights %d steps (%v) of:\n%s", n, err, out)
	}
}
