package etcdtest_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"testing/synctest"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

func fixture(t *testing.T) *clientv3.Client { return etcdtest.New(t).Client() }

// failAfterRequests sends 52 requests that a report can't merge, and then fails the test.
func failAfterRequests(t *testing.T, client *clientv3.Client) {
	for letter := 'a'; letter <= 'z'; letter++ {
		set(t, client, string(letter), "v")
		get(t, client, string(letter))
	}
	t.Error("an ordinary assertion")
}

// failAfterWatch opens a watch among the given number of idle goroutines, and then fails the test.
func failAfterWatch(t *testing.T, client *clientv3.Client, goroutines int) {
	for range goroutines {
		go func() { <-t.Context().Done() }()
	}
	client.Watch(t.Context(), "k")
	t.Error("an ordinary assertion")
}

const nestedNew = `new_test.go:\d+: etcdtest.New was called inside Run or Explore`

// failuresWithNew are tests that must fail, each with a pattern for its output.
var failuresWithNew = map[string]struct {
	test      func(*testing.T)
	flags     []string
	want      string
	hasReport bool
}{
	"no-faults": {
		test: func(t *testing.T) { failAfterRequests(t, fixture(t)) },
		want: `assertion\n.*the last steps.*\n *… 42 steps\n(.*c1: .*\n){9}.*c1: get z .*\(\w+_test.go:\d+.*\nFAIL`,
	},
	"few-steps-in-virtual-time": {
		test: func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				get(t, fixture(t), "k")
				t.Error("an ordinary assertion")
			})
		},
		want: `the last steps.*\n *1\. c1: get k → no such key .*\nFAIL`,
	},
	"watch": {
		test: func(t *testing.T) { failAfterWatch(t, fixture(t), 1000) },
		want: `watch k → created, .*\(new_test.go:\d+`,
	},
	"watch-among-too-many-goroutines": {
		test: func(t *testing.T) { failAfterWatch(t, fixture(t), 5000) },
		want: `watch k → created, for the events after revision 1 \(at `,
	},
	"watch-among-many-goroutines-in-run": {
		test: func(t *testing.T) {
			etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) { failAfterWatch(t, cluster.Client(), 5000) })
		},
		want: `watch k → created, .*\(new_test.go:\d+`, hasReport: true,
	},
	"unused": {
		test: func(t *testing.T) {
			fixture(t)
			t.Error("an ordinary assertion")
		},
		want: `assertion\nFAIL`,
	},
	"fault": {
		test: func(t *testing.T) {
			cluster := etcdtest.New(t)
			cluster.Do("disk S1 slow 2")
			failAfterRequests(t, cluster.Client())
		},
		want: `(?s)c1: put a .*c1: get z .*HTML report: `, hasReport: true,
	},
	"inside-run": {
		test: func(t *testing.T) {
			etcdtest.Run(t, func(t *testing.T, _ *etcdtest.Cluster) { set(t, fixture(t), "k", "v") })
		},
		want: nestedNew, hasReport: true,
	},
	// The setup's request would otherwise let the test pass, although no fault reaches the program.
	"inside-run-after-setup": {
		test: func(t *testing.T) {
			etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
				set(t, cluster.Client(), "config", "v")
				set(t, fixture(t), "k", "v")
			})
		},
		want: nestedNew, hasReport: true,
	},
	"inside-run-with-outer-t": {
		test: func(outer *testing.T) {
			etcdtest.Run(outer, func(t *testing.T, _ *etcdtest.Cluster) { set(t, fixture(outer), "k", "v") })
		},
		want: nestedNew, hasReport: true,
	},
	"inside-run-in-subtest": {
		test: func(t *testing.T) {
			etcdtest.Run(t, func(t *testing.T, _ *etcdtest.Cluster) {
				t.Run("put", func(t *testing.T) { set(t, fixture(t), "k", "v") })
			}, etcdtest.Seeds(1))
		},
		want: nestedNew, hasReport: true,
	},
	"inside-run-in-one-process": {
		test: func(outer *testing.T) {
			etcdtest.Run(outer, func(t *testing.T, _ *etcdtest.Cluster) { set(t, fixture(outer), "k", "v") })
		},
		flags: []string{"-castaway.isolate=false"}, want: nestedNew, hasReport: true,
	},
	"inside-explore": {
		test: func(t *testing.T) {
			etcdtest.Explore(t, func(t *testing.T, _ *etcdtest.Cluster) { set(t, fixture(t), "k", "v") })
		},
		want: nestedNew, hasReport: true,
	},
}

func TestFailuresWithNew(t *testing.T) {
	const variable = "ETCDTEST_FAILURE_WITH_NEW"
	if c, isChild := failuresWithNew[os.Getenv(variable)]; isChild {
		c.test(t)
		return
	}

	for name, c := range failuresWithNew {
		child := exec.CommandContext(t.Context(), os.Args[0], append(c.flags, "-test.run=^"+t.Name()+"$")...)
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			child.Env = append(os.Environ(), variable+"="+name, "TMPDIR="+dir)
			out, err := child.CombinedOutput()
			if err == nil || !regexp.MustCompile(c.want).Match(out) {
				t.Errorf("want a failure that matches %s, got %v:\n%s", c.want, err, out)
			}

			if files, _ := os.ReadDir(dir); (len(files) > 0) != c.hasReport {
				t.Errorf("the test left the files %v", files)
			}
		})
	}
}

// Every child process of Run executes the code around Run too, where New is allowed.
func TestNewAroundRun(t *testing.T) {
	set(t, fixture(t), "before", "v")
	etcdtest.Run(t, putWithoutFaults, etcdtest.Seeds(1))
	set(t, fixture(t), "after", "v")
}

// BenchmarkOpenClusters keeps many clusters open at once, each with 20 watches.
func BenchmarkOpenClusters(b *testing.B) {
	for _, n := range []int{10, 100} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				test := &shortTest{TB: b}
				for range n {
					client := etcdtest.New(test).Client()
					for i := range 20 {
						client.Watch(b.Context(), fmt.Sprint("key/", i))
					}
				}

				for _, cleanup := range test.cleanups {
					cleanup()
				}
			}
		})
	}
}

// shortTest collects cleanup functions, so that a benchmark can run them after each iteration.
type shortTest struct {
	testing.TB
	cleanups []func()
}

func (t *shortTest) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }
