package etcdtest_test

import (
	"flag"
	"fmt"
	"io/fs"
	"math/rand"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/fuzz/simtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
	"github.com/castaway-kv/castaway/rafttest"
)

var allRunners = flag.Bool("all-runners", false, "run the child process of TestSharedFlags")

// idleRaft never elects a leader, so rafttest reports the first seed that it tests.
type idleRaft struct{}

func (idleRaft) Propose(any) (index, term int, leader bool) { return 0, 0, false }
func (idleRaft) State() (term int, leader bool)             { return 0, false }
func (idleRaft) Stop()                                      {}

func counterCluster(uint64) raftsim.Config {
	c := raftsim.DefaultConfig(3)
	c.Clients = []raftsim.Client{{Name: "ann", Timeout: unit.Second, Workload: &workload.CASCounter{Key: "n"}}}
	return c
}

// One test binary can import all three runners, and the same flag selects the seed of each.
func TestSharedFlags(t *testing.T) {
	if *allRunners {
		t.Run("simtest", func(t *testing.T) { simtest.Run(t, counterCluster) })
		t.Run("etcdtest", func(t *testing.T) { etcdtest.Run(t, putWithoutFaults) })
		t.Run("rafttest", func(t *testing.T) { rafttest.Run(t, func(*rafttest.Node) rafttest.Raft { return idleRaft{} }) })
		return
	}

	child := gotest.Reexec(t.Name(), 5*time.Minute, "-all-runners", "-test.v", "-castaway.seed=4711")
	child.Env = append(child.Env, "TMPDIR="+t.TempDir())
	out, _ := child.CombinedOutput() // idleRaft fails
	passed := regexp.MustCompile(`PASS: \S+/seed=\d+`).FindAllString(string(out), -1)
	want := []string{"PASS: TestSharedFlags/simtest/seed=4711", "PASS: TestSharedFlags/etcdtest/seed=4711"}
	if !slices.Equal(passed, want) || !strings.Contains(string(out), "Seed 4711, ") {
		t.Errorf("want only seed 4711 from each runner:\n%s", out)
	}
}

// Four shards give the same results as one run of the same seeds. The test of package seedtest covers more plans.
func TestShardsEqualOneRun(t *testing.T) {
	if *allRunners {
		t.Run("simtest", func(t *testing.T) { simtest.Run(t, counterCluster) })
		t.Run("etcdtest", func(t *testing.T) {
			etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
				putWithoutFaults(t, cluster)
				// The global source depends on the seed. A run that passes prints no log, so the result goes to a file.
				result := fmt.Sprint("result of ", path.Base(t.Name()), " ", rand.Int63())
				if err := os.WriteFile(filepath.Join(os.TempDir(), result), nil, 0o600); err != nil {
					t.Error(err)
				}
			}, etcdtest.AimedRuns(0))
		})
		return
	}

	results := func(shard string) []string {
		child := gotest.Reexec(t.Name(), 5*time.Minute, "-all-runners", "-test.v", "-castaway.seeds=5")
		dir := t.TempDir()
		child.Env = append(child.Env, "CASTAWAY_FIRST_SEED=20000000000", "CASTAWAY_SHARD="+shard, "TMPDIR="+dir)
		out, err := child.CombinedOutput()
		if err != nil {
			t.Fatalf("shard %s: %v\n%s", shard, err, out)
		}
		files, _ := fs.Glob(os.DirFS(dir), "result of *") // the pattern is valid
		return append(regexp.MustCompile(`--- \w+: \S+/seed=\d+`).FindAllString(string(out), -1), files...)
	}

	whole := results("0/1")
	parts := slices.Concat(results("0/4"), results("1/4"), results("2/4"), results("3/4"))
	slices.Sort(whole)
	slices.Sort(parts)
	if len(whole) != 15 || !slices.Equal(parts, whole) {
		t.Errorf("four shards: %q\none run: %q", parts, whole)
	}
}
