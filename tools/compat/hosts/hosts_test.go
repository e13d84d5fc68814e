//go:build unix

package hosts

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"

	"github.com/castaway-kv/castaway/server"
)

// TestMain lets the test binary double as a WASI runtime, so that each host is a process that can be killed.
func TestMain(m *testing.M) {
	if len(os.Args) > 3 && os.Args[1] == "wazero" {
		err := runInWazero(context.Background(), os.Args[2], os.Args[3:])
		if exit, ok := errors.AsType[*sys.ExitError](err); ok {
			os.Exit(int(exit.ExitCode()))
		} else if err != nil {
			panic(err)
		}
		return
	}
	m.Run()
}

// runInWazero runs the program args[0], which sees only the directory of its flag -dir.
func runInWazero(ctx context.Context, cacheDir string, args []string) error {
	program, err := os.ReadFile(args[0])
	if err != nil {
		return err
	}

	cache, err := wazero.NewCompilationCacheWithDir(cacheDir)
	if err != nil {
		return err
	}

	dir := args[slices.Index(args, "-dir")+1]
	r := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithCompilationCache(cache))
	wasi_snapshot_preview1.MustInstantiate(ctx, r)
	_, err = r.InstantiateWithConfig(ctx, program, wazero.NewModuleConfig().WithArgs(args...).
		WithStdout(os.Stdout).WithStderr(os.Stderr).WithFSConfig(wazero.NewFSConfig().WithDirMount(dir, dir)).
		WithSysWalltime().WithSysNanotime().WithSysNanosleep())
	return err
}

// host is the command line that runs the opener.
type host []string

func (h host) command(t *testing.T, dir string, args ...string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), h[0], h[1:]...)
	c.Args = append(append(c.Args, "-dir", dir), args...)
	return c
}

// expect runs the opener, and checks that it prints want and succeeds.
func (h host) expect(t *testing.T, want, dir string, args ...string) {
	t.Helper()
	if out, err := h.command(t, dir, args...).CombinedOutput(); err != nil || string(out) != want {
		t.Fatalf("%v: %v: %s; want %s", h, err, out, want)
	}
}

// expectRefusal runs the opener, and checks that it fails with want.
func (h host) expectRefusal(t *testing.T, want error, dir string, args ...string) {
	t.Helper()
	if out, err := h.command(t, dir, args...).CombinedOutput(); err == nil || !strings.Contains(string(out), want.Error()) {
		t.Fatalf("%v: %v: %s; want %v", h, err, out, want)
	}
}

// hold starts an opener that keeps dir open, and waits until its writes are acknowledged.
func (h host) hold(t *testing.T, dir string, args ...string) *exec.Cmd {
	t.Helper()
	c := h.command(t, dir, append(args, "-hold")...)
	c.Stderr = t.Output()
	out, err := c.StdoutPipe()
	if err := errors.Join(err, c.Start()); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(errors.Join(err, c.Wait()))
	}
	return c
}

func kill(c *exec.Cmd) {
	_ = c.Process.Kill()
	_ = c.Wait() // it reports the signal
}

func run(t *testing.T, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Stderr = t.Output()
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return strings.TrimSpace(string(out))
}

func TestHosts(t *testing.T) {
	bin := t.TempDir()
	run(t, "go", "build", "-o", bin+"/native", "./opener")
	run(t, "env", "GOOS=wasip1", "GOARCH=wasm", "go", "build", "-o", bin+"/wasi", "./opener")
	run(t, "../../scripts/for-wasm", "go", "build", "-o", bin+"/js", "./opener")
	native := host{bin + "/native"}
	node := host{"node", "testdata/run.cjs", run(t, "go", "env", "GOROOT") + "/lib/wasm/wasm_exec.js", bin + "/js"}
	wasi := host{os.Args[0], "wazero", bin, bin + "/wasi"}

	t.Run("each recovers what the others have written", func(t *testing.T) {
		dir, keys := filepath.Join(t.TempDir(), "new"), 0
		for round, h := range []host{node, wasi, native, wasi, node, native, node} {
			args := []string{"-allow-unlocked", fmt.Sprint("-snapshot=", round%3 != 2)}
			keys += 10
			kill(h.hold(t, dir, append(args, "-prefix", fmt.Sprint("killed", round))...))
			h.expect(t, fmt.Sprintln(keys, "keys"), dir, append(args, "-prefix", fmt.Sprint("closed", round))...)
		}
	})

	t.Run("a second opener is refused", func(t *testing.T) {
		dir := t.TempDir()
		holder := native.hold(t, dir, "-prefix", "first")
		if err := holder.Process.Signal(syscall.SIGSTOP); err != nil { // a slow holder keeps its lock
			t.Fatal(err)
		}
		native.expectRefusal(t, server.ErrLocked, dir, "-allow-unlocked")
		node.expectRefusal(t, server.ErrNoLock, dir)
		wasi.expectRefusal(t, server.ErrNoLock, dir)
		kill(holder)
		native.expect(t, "10 keys\n", dir, "-prefix", "second")
	})

	t.Run("a WASI program needs only its directory", func(t *testing.T) {
		dir := t.TempDir()
		wasi.expect(t, "5 keys\n", dir, "-allow-unlocked")
		// The host grants the first -dir, and the opener uses the last.
		wasi.expectRefusal(t, errors.New("has not granted access to /other/store"), dir, "-dir", "/other/store")
	})

	t.Run("the host of a program in WebAssembly can lock for it", func(t *testing.T) {
		if _, err := exec.LookPath("flock"); err != nil {
			t.Skip(err)
		}
		for _, h := range []host{node, wasi} {
			dir := t.TempDir()
			locking := append(host{"flock", "--nonblock", "--no-fork", dir + "/lock"}, h...)
			holder := locking.hold(t, dir, "-allow-unlocked")
			native.expectRefusal(t, server.ErrLocked, dir)
			kill(holder)
		}
	})
}
