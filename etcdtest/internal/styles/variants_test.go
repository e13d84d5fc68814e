package styles

import (
	"context"
	"errors"
	"flag"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// A variant is a program in the style of production code, with its test. The program has one bug unless isFixed is set.
type variant struct {
	test func(t *testing.T, cluster *etcdtest.Cluster, isFixed bool)
	// finding is a regular expression for the output with the bug.
	finding string
	// isQuick is set if the variant runs also without COMPLETE.
	isQuick bool
}

var variants = map[string]variant{
	"cache":        {test: testCache, finding: "the cache of config/ has"},
	"counter":      {test: testCounter, finding: "and the counter is"},
	"jobs":         {test: testJobs, finding: `(?s)of 30 jobs are done.*program-crash: `, isQuick: true},
	"leader":       {test: testLeader, finding: "there are two invoices"},
	"lock":         {test: testLock, finding: "the lock was lost"},
	"members":      {test: testMembers, finding: "is not in the list"},
	"registration": {test: testRegistration(5 * time.Second), finding: "is not registered"},
	"registry":     {test: testRegistry, finding: "the cache of nodes/ has"},
	"seats":        {test: testSeats, finding: "is taken, and nobody else", isQuick: true},
	"status":       {test: testStatus, finding: "but its status is running"},
	"unlock":       {test: testUnlock, finding: `(?s)released the lock of session.*suspended for \w+ after`, isQuick: true},
}

var (
	variantFlag = flag.String("variant", "", "the `name` of the variant that TestVariant runs")
	fixedFlag   = flag.Bool("fixed", false, "let TestVariant run the program without its bug")
)

func TestVariant(t *testing.T) {
	v, ok := variants[*variantFlag]
	if !ok {
		t.Skip("TestVerdicts runs it in a child process")
	}
	test := func(t *testing.T, cluster *etcdtest.Cluster) { v.test(t, cluster, *fixedFlag) }
	etcdtest.Run(t, test, etcdtest.Seeds(depth.Count(3, 20)), etcdtest.AimedRuns(1000), etcdtest.Timeout(3*time.Hour))
}

// Each wrong program gets its finding, and its correct twin passes.
func TestVerdicts(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(variants)) {
		t.Run(name, func(t *testing.T) {
			v := variants[name]
			if !v.isQuick && !depth.Complete() {
				t.Skip("make soak PART=harnesses runs it")
			}
			run := func(flags ...string) ([]byte, error) {
				child := gotest.Reexec("TestVariant", 20*time.Minute, append(flags, "-test.v", "-variant="+name)...)
				child.Env = append(child.Env, "TMPDIR="+t.TempDir())
				return child.CombinedOutput()
			}

			if out, err := run(); err == nil || !regexp.MustCompile(v.finding).Match(out) {
				t.Errorf("the wrong program ends with %v, and should show %s:\n%s", err, v.finding, out)
			}
			if out, err := run("-fixed"); err != nil {
				t.Errorf("the correct program ends with %v:\n%s", err, out)
			}
		})
	}
}

// startReplicas starts n processes that each call run, and call it again after a crash.
func startReplicas(cluster *etcdtest.Cluster, n int, run func(*clientv3.Client)) {
	for range n {
		go cluster.Process(run)
	}
}

// checkProgress lets the faults happen, and then checks that count grows within the limit.
func checkProgress(cluster *etcdtest.Cluster, limit time.Duration, count *atomic.Int64) {
	cluster.WaitForFaults()
	before := count.Load()
	cluster.Eventually(limit, func(context.Context) error {
		if count.Load() == before {
			return errors.New("no replica makes progress")
		}
		return nil
	})
}

// writeKeys creates a key per second under the prefix, with a client that no fault hits.
func writeKeys(t *testing.T, cluster *etcdtest.Cluster, prefix string, n int) {
	writer := cluster.ReliableClient()
	for i := range n {
		if _, err := writer.Put(t.Context(), prefix+strconv.Itoa(i), strconv.Itoa(i)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}
