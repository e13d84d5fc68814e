package standalone

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
)

// childDir, in the environment, makes TestChild write to that directory until it is killed or can't.
const childDir = "CASTAWAY_TEST_DIR"

// childSnapshots, in the environment, makes it take one snapshot after another meanwhile.
const childSnapshots = "CASTAWAY_TEST_SNAPSHOTS"

// TestChild is the process of TestKill and TestFullDisk. It prints each key that was acknowledged, and why it stops.
func TestChild(t *testing.T) {
	dir := os.Getenv(childDir)
	if dir == "" {
		t.Skip("TestKill runs it in a child process")
	}

	n, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}

	if os.Getenv(childSnapshots) != "" {
		go func() {
			for n.Defragment(t.Context()) == nil {
			}
		}()
	}

	var writing sync.WaitGroup
	for client := range 8 {
		writing.Go(func() {
			for i := 0; ; i++ {
				key := fmt.Sprintf("%d/%d/%d", os.Getpid(), client, i)
				if _, err := n.Do(t.Context(), kv.PutRequest{Key: key, Value: key}); err != nil {
					return
				}
				fmt.Printf("key %s\n", key)
			}
		})
	}
	writing.Wait()
	fmt.Println(n.Close())
}

// A process that is killed has written everything that it had acknowledged.
func TestKill(t *testing.T) {
	dir := t.TempDir()
	var acknowledged []string
	for range depth.Count(5, 30) {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestChild$")
		child.Env = append(os.Environ(), childDir+"="+dir, childSnapshots+"=1")
		out, err := child.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := child.Start(); err != nil {
			t.Fatal(err)
		}

		lines := bufio.NewScanner(out)
		last := len(acknowledged) + 1 + rand.IntN(500)
		for lines.Scan() { // also what it printed before it was killed
			var key string
			if _, err := fmt.Sscanf(lines.Text(), "key %s", &key); err == nil {
				acknowledged = append(acknowledged, key)
			}
			if len(acknowledged) == last {
				if err := child.Process.Kill(); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := lines.Err(); err != nil {
			t.Fatal(err)
		}
		_ = child.Wait() // it was killed
	}
	checkKeys(t, dir, acknowledged)
}

// checkKeys checks that a directory has some keys.
func checkKeys(t *testing.T, dir string, acknowledged []string) {
	t.Helper()
	n := open(t, Config{Dir: dir})
	for _, key := range acknowledged {
		resp, err := n.Do(t.Context(), kv.RangeRequest{Key: key})
		if err != nil {
			t.Fatal(err)
		}
		if found := resp.(kv.RangeResponse).KVs; len(found) != 1 || found[0].Value != key {
			t.Fatalf("%s was acknowledged, and there is %v", key, found)
		}
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
}

// When the disk is full, the process reports the error and loses no acknowledged write.
func TestFullDisk(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no shell that can limit the size of files")
	}
	dir := t.TempDir()
	for range 3 {
		child := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -f 100 && exec "$0" -test.run='^TestChild$'`, os.Args[0])
		child.Env = append(os.Environ(), childDir+"="+dir)
		out, err := child.Output()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}

		var acknowledged []string
		for line := range strings.Lines(string(out)) {
			if key, ok := strings.CutPrefix(strings.TrimSpace(line), "key "); ok {
				acknowledged = append(acknowledged, key)
			}
		}
		if want := "files: appending to the log: write " + dir; !strings.Contains(string(out), want) || len(acknowledged) == 0 {
			t.Fatalf("after %d keys there is no %q: %s", len(acknowledged), want, out)
		}
		checkKeys(t, dir, acknowledged)
	}
}
