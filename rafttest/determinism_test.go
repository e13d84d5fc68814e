package rafttest_test

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
)

// A seed must give the same run when it is repeated: in the same process, and in new ones with one CPU or several.
func TestSameSeed(t *testing.T) {
	for _, style := range []struct {
		name  string
		start rafttest.Start
	}{
		{"mutex", rafttest.Labrpc(mutex.Make)},
		{"peers", peers.Start(rafts.None)},
		{"kv", rafttest.LabKV(kv.StartKVServer, kv.MakeClerk)},
	} {
		t.Run(style.name, func(t *testing.T) {
			seeds := depth.Seeds(1, 4)
			if os.Getenv("CASTAWAY_ALONE") != "" {
				t.Logf("hash %s", rafttest.TraceOf(t, style.start, seeds-1).Hash)
				return
			}

			hashes := map[uint64]string{}
			for range 2 {
				for seed := range seeds {
					hash := rafttest.TraceOf(t, style.start, seed).Hash
					if first, ok := hashes[seed]; ok && first != hash {
						t.Errorf("seed %d: the first run has the hash %s, and the second one %s", seed, first, hash)
					}
					hashes[seed] = hash
				}
			}

			for _, processors := range []string{"1", "4"} {
				if hash := hashInChildProcess(t, processors); hash != hashes[seeds-1] {
					t.Errorf("seed %d: in a process of its own with GOMAXPROCS=%s, the run has the hash %s instead of %s", seeds-1, processors, hash, hashes[seeds-1])
				}
			}
		})
	}
}

// hashInChildProcess returns the hash of the last seed in a new process.
func hashInChildProcess(t *testing.T, processors string) string {
	t.Helper()
	run := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	run.Env = append(os.Environ(), "CASTAWAY_ALONE=1", "GOMAXPROCS="+processors)
	output, err := run.CombinedOutput()
	found := regexp.MustCompile(`hash (\w+)`).FindSubmatch(output)
	if err != nil || found == nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return string(found[1])
}
