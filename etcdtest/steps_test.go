package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"html"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/raftsim/link"
)

// ownLine matches the beginning of the source of a step.
const ownLine = ` \(steps_test.go:\d+`

// stepSubjects get one seed without random faults, and fail when they return.
var stepSubjects = map[string]subject{
	"watch": {
		want: []string{
			`c1 via S.: watch k → created, for the events after revision 1` + ownLine,
			`watch k → k = v at revision 2` + ownLine, `watch k --rev=3 → created \(resumed by clientv3 for steps_test`,
			`watch k --rev=3 → canceled by the client`, `at the end: watch other → still open` + ownLine,
		},
		unwanted: "c1/",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			ctx, cancel := context.WithCancel(t.Context())
			client := cluster.Client()
			events := client.Watch(ctx, "k")
			_ = put(t, client)
			<-events

			cluster.Do("disconnect c1")
			time.Sleep(5 * time.Second)
			cancel()
			time.Sleep(time.Second)
			client.Watch(t.Context(), "other")
		},
	},
	"refusal": {
		want: []string{`c1 via S2: put k v → error: no leader` + ownLine + `.*more times`}, unwanted: " 15. ",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			cluster.Do("isolate S2")
			time.Sleep(10 * time.Second)
			for range 100 {
				_, _ = client.Put(clientv3.WithRequireLeader(t.Context()), "k", "v")
			}
		},
	},
	"leases": {
		want: []string{
			`put svc/<c1#2> v --lease=c1#2 → OK`, `lease c1 expires, last renewal .* → svc/<c1> deleted`,
			`at the end: lease c1#2 → last renewal`,
		},
		unwanted: "keep-alive",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			for i := range 2 {
				s, _ := concurrency.NewSession(client, concurrency.WithTTL(5))
				_, _ = client.Put(t.Context(), fmt.Sprintf("svc/%x", s.Lease()), "v", clientv3.WithLease(s.Lease()))
				time.Sleep(10 * time.Second)
				if i == 0 {
					s.Orphan()
				}
			}
		},
	},
	// The member sends an event that never arrives, and never sees the read.
	"unreachable": {
		want: []string{`c1 via S.: at the end: get k → no response since \S+` + ownLine}, unwanted: "k = v",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			client.Watch(t.Context(), "k")
			cluster.Do("blackhole c1")
			go func() { _, _ = client.Get(t.Context(), "k") }()
			putOnce(t, cluster)
			time.Sleep(time.Second)
		},
	},
	"unknown-outcomes": {
		want: []string{`put k v → error: request timed out \(`, `timed out, but it was executed at \S+ \[revision 2\]`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putAfter("when op-invoked of put drop request")(t, cluster)
			putAfter("when op-arrived of put drop response")(t, cluster)
		},
	},
	"interceptor": {
		want: []string{`put k v → OK \[revision 2\] \(run_test.go:\d+ ← steps_test.go`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			config := cluster.Config()
			config.DialOptions = append(config.DialOptions, grpc.WithChainUnaryInterceptor(func(
				ctx context.Context, method string, request, reply any,
				conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
			) error {
				return invoke(ctx, method, request, reply, conn, options...)
			}))
			client, _ := clientv3.New(config)
			_ = put(t, client)
		},
	},
	"password": {want: []string{"c1: login → OK"}, unwanted: "secret", test: func(_ *testing.T, c *etcdtest.Cluster) {
		c.AddUser("anna", "secret", "a/")
		c.ClientAs("anna", "secret")
	}},
	"late-exit": {
		want: []string{`put k v → OK \[revision 201\]`}, unwanted: "were lost",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			for range 200 {
				_ = put(t, client)
			}
			os.Exit(1)
		},
	},
	"exits-once": {
		want: []string{"not deterministic", `put k v → OK \[revision 2\] \(run_test.go`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putOnce(t, cluster)
			if os.Mkdir(os.TempDir()+"/ran", 0o700) == nil {
				os.Exit(1)
			}
		},
	},
	"exit-on-purpose": {want: []string{"a process exits" + ownLine}, test: func(t *testing.T, c *etcdtest.Cluster) {
		c.Process(func(client *clientv3.Client) {
			if r, _ := client.Put(t.Context(), "k", "v"); r.Header.Revision == 2 {
				c.Exit()
			}
		})
	}},
}

// TestVerdicts runs these too.
func init() {
	for name, s := range stepSubjects {
		test := s.test
		s.fails = true
		s.options = []etcdtest.Option{etcdtest.Seeds(1)}
		s.test = func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.EndFaults()
			test(t, cluster)
			t.Error("the end")
		}
		subjects["steps-"+name] = s
	}

	subjects["steps-remaining-fault"] = subject{
		fails: true, options: []etcdtest.Option{only(faults.IsolatedMember)}, flags: []string{"-castaway.seed=5"},
		want: []string{`end of the faults, except for isolated-member \(isolate S.\): `},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			client.Watch(t.Context(), "k")
			cluster.Eventually(time.Second, func(context.Context) error {
				return errors.Join(put(t, client), put(t, client), put(t, client))
			})
		},
	}
}

// Even after an exit, there is a page with the failure, the steps of the text, and a link to the run.
func TestPage(t *testing.T) {
	child := subjectCommand("steps-late-exit")
	child.Env = append(child.Env, "TMPDIR="+t.TempDir())
	out, _ := child.CombinedOutput()
	_, rest, _ := strings.Cut(string(out), "HTML report: ")
	page, err := os.ReadFile(strings.Fields(rest + " none")[0])
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}

	top, list, _ := strings.Cut(html.UnescapeString(string(page)), "<ol ")
	if !strings.Contains(top, "exit status 1") || strings.Count(list, "<li ") != strings.Count(string(out), ". c1: ") {
		t.Errorf("the page does not match the text:\n%s\n%s", out, page)
	}
	if _, err := link.Parse(regexp.MustCompile(`#s=[^"]+`).FindString(top)); err != nil {
		t.Error(err)
	}
}
