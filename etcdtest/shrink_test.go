package etcdtest_test

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest"
)

// nondeterministicEnv enables TestNondeterministicChild, which fails, but passes when the shrinker repeats it.
const nondeterministicEnv = "CASTAWAY_TEST_NONDETERMINISTIC"

func TestNondeterministicChild(t *testing.T) {
	if os.Getenv(nondeterministicEnv) == "" {
		t.Skip("TestDivergenceIsReported runs it")
	}
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for _, value := range []string{"same", strconv.Itoa(rand.Int())} { //nolint:gosec // must differ between runs
			if _, err := client.Put(t.Context(), "k", value); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second) // the faults begin later
		if os.Getenv("CASTAWAY_RUN") == "" {
			t.Error("it fails the first time")
		}
	}, etcdtest.Seeds(1))
}

// For a nondeterministic program, the output shows where two runs diverge.
func TestDivergenceIsReported(t *testing.T) {
	run := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestNondeterministicChild$", "-test.v") //nolint:gosec // this test binary
	run.Env = append(os.Environ(), nondeterministicEnv+"=1", "CASTAWAY_RUN=")
	out, err := run.CombinedOutput()
	_, divergence, _ := strings.Cut(string(out), "The first difference:\n")
	lines := strings.Split(divergence, "\n")
	if err == nil || len(lines) < 2 || !strings.Contains(lines[0], "put k ") || !strings.Contains(lines[1], "put k ") || lines[0] == lines[1] {
		t.Errorf("%v, and it says\n%s", err, out)
	}
}
