//go:build unix

package main

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// However castaway cluster ends, the command's descendants end too, even those that ignore SIGINT and SIGTERM.
func TestClusterEndsProcessGroup(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) { // as under nohup; castaway would inherit that
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	// The grandchild holds the FIFO open for as long as it lives.
	const grandchild = `(trap '' INT TERM; echo started; exec sleep 3600) >input 2>&1 & echo output; `
	for _, test := range []struct {
		name, script string
		signal       syscall.Signal
		want         int
	}{
		{"the command exits", grandchild + "read _ <go", 0, 3},
		{"SIGINT", grandchild + "exec sleep 3600", syscall.SIGINT, 130},
		{"SIGTERM", grandchild + "exec sleep 3600", syscall.SIGTERM, 143},
		{"SIGHUP", grandchild + "exec sleep 3600", syscall.SIGHUP, 129},
		{"SIGKILL", grandchild + "exec sleep 3600", syscall.SIGKILL, -1},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := newCastawayCmd(t, "cluster -- sh -c")
			c.Args = append(c.Args, test.script)
			if err := syscall.Mkfifo(filepath.Join(c.Dir, "go"), 0o600); err != nil {
				t.Fatal(err)
			}

			// Once it forwards output, castaway has finished starting the command.
			if _, err := bufio.NewReader(startWithOutput(t, c)).ReadString('\n'); err != nil {
				t.Fatal(err)
			}

			fifo, err := os.Open(filepath.Join(c.Dir, "input"))
			if err != nil {
				t.Fatal(err)
			}
			defer fifo.Close() //nolint:errcheck // read-only
			if _, err := bufio.NewReader(fifo).ReadString('\n'); err != nil {
				t.Fatal(err)
			}
			if test.signal != 0 {
				sendSignal(t, c, test.signal)
			} else if err := os.WriteFile(filepath.Join(c.Dir, "go"), []byte("\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			if status := waitForStatus(t, c); status != test.want {
				t.Errorf("exit status %d, want %d", status, test.want)
			}
			if _, err := io.Copy(io.Discard, fifo); err != nil { // blocks while the grandchild lives
				t.Fatal(err)
			}
		})
	}
}

// The examples for other languages show their bug, and its fix.
func TestClientExamples(t *testing.T) {
	run := func(t *testing.T, dir, command, want string) {
		c := exec.CommandContext(t.Context(), "castaway", strings.Fields("cluster -- "+command)...)
		c.Dir = filepath.Join("../../examples/clients", dir)
		if out, err := c.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%v:\n%s", err, out)
		}
	}

	t.Run("Node", func(t *testing.T) {
		t.Parallel()
		if _, err := exec.LookPath("node"); err != nil {
			t.Skip("needs Node")
		}
		run(t, "node", "node --test --test-reporter=tap", "# pass 2")
	})

	t.Run("crashes", func(t *testing.T) {
		depth.SkipIfShort(t, "it kills a worker in real time")
		t.Parallel()
		wrong := exec.CommandContext(t.Context(), "castaway", "cluster", "--", "../../examples/clients/jobs.sh", "two-writes")
		if out, err := wrong.CombinedOutput(); err == nil || !strings.Contains(string(out), "is lost") {
			t.Errorf("%v:\n%s", err, out)
		}
		run(t, ".", "./jobs.sh transaction", "passed")
	})

	t.Run("pytest", func(t *testing.T) {
		depth.SkipIfShort(t, "it needs Python")
		t.Parallel()
		for _, python := range []string{"python3", "/usr/bin/python3"} { // Debian's modules are only for its own Python
			if exec.CommandContext(t.Context(), python, "-c", "import etcd3, pytest").Run() == nil {
				pytest := python + " -B -m pytest -p no:cacheprovider "
				run(t, "python", pytest+"test_lost_response.py", "1 passed, 1 xfailed")
				run(t, "python", pytest+"../../../cmd/castaway/testdata/test_conftest.py", "4 passed")
				return
			}
		}
		t.Skip("needs: apt-get install python3-pytest python3-etcd3")
	})
}
