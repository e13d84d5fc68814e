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

// fickle lets TestFickle fail, but not when it is run again.
const fickle = "CASTAWAY_TEST_FICKLE"

func TestFickle(t *testing.T) {
	if os.Getenv(fickle) == "" {
		t.Skip("TestParting runs it")
	}
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for _, value := range []string{"same", strconv.Itoa(rand.Int())} { //nolint:gosec // it is to differ each time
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

// A program that does something else each time is told where.
func TestParting(t *testing.T) {
	run := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFickle$", "-test.v") //nolint:gosec // it is this program
	run.Env = append(os.Environ(), fickle+"=1", "CASTAWAY_RUN=")
	out, err := run.CombinedOutput()
	_, parting, _ := strings.Cut(string(out), "The first difference:\n")
	lines := strings.Split(parting, "\n")
	if err == nil || len(lines) < 2 || !strings.Contains(lines[0], "put k ") || !strings.Contains(lines[1], "put k ") || lines[0] == lines[1] {
		t.Errorf("%v, and it says\n%s", err, out)
	}
}
