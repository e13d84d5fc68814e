package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/tail"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// defaultTest is the source of the test file that is added to each submission unless -test is given. The first %s
// is the package name, and the second the call of an adapter for MIT's labs.
const defaultTest = `package %s

import (
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
)

func TestCastaway(t *testing.T) { rafttest.Run(t, rafttest.%s) }
`

const (
	ownModule    = "github.com/castaway-kv/castaway"
	rafttestPath = ownModule + "/rafttest"
)

// build compiles the test binary and returns its path. If the submission does not compile, program is empty and
// output has the errors.
//
// Nothing is written to the submission. An overlay puts the test beside the student's code, and hides the student's
// own tests. A workspace adds rafttest to the module, which keeps its own version of the language.
func (g *grader) build(ctx context.Context, w workspace) (program, output string, err error) {
	r := w.raft
	test := filepath.Join(w.dir, "castaway_test.go")
	_, adapter := g.entryPoints()
	text := fmt.Appendf(nil, defaultTest, r.name, adapter)
	if g.test != "" {
		if text, err = os.ReadFile(g.test); err != nil {
			return "", "", err
		}
	}

	tests, err := goFiles(r.dir, true)
	if err != nil {
		return "", "", err
	}
	replace := map[string]string{}
	for _, name := range tests {
		// In an overlay, an empty path hides the file.
		replace[name] = ""
	}
	replace[filepath.Join(r.dir, "castaway_test.go")] = test
	if err := os.WriteFile(test, text, 0o600); err != nil {
		return "", "", err
	}

	if err := writeWorkspace(w.dir, r.module); err != nil {
		return "", "", err
	}
	withOverlay := func(command goCommand, replace map[string]string, args ...string) *exec.Cmd {
		overlay, err := gotest.WriteOverlay(w.dir, replace)
		cmd := command(ctx, append(args, "-mod=readonly", "-overlay", overlay, ".")...)
		cmd.Err = cmp.Or(cmd.Err, err)
		return cmd
	}

	if w.sandbox != nil {
		if err := os.CopyFS(w.output, os.DirFS(w.sandbox.baseCache())); err != nil {
			return "", "", err
		}
		// Its errors might quote any file, so they are left for the sandboxed build to find.
		_, _ = runAndCapture(withOverlay(w.downloadCommand, replace))
	}

	// The test can't rebuild itself where it runs, so substitute its mutexes now, unless that does not compile.
	substituted := maps.Clone(replace)
	if list, err := withOverlay(w.command, replace, locks.ListFiles...).Output(); err == nil {
		// The compiler reports an unreadable file better.
		_ = locks.Rewrite(list, w.dir, substituted, func(name string) ([]byte, error) {
			if name == test {
				return text, nil
			}
			return w.sandbox.readFile(r.root, name)
		})
	}

	program = filepath.Join(w.output, "raft.test")
	for _, replace := range []map[string]string{substituted, replace} {
		cmd := withOverlay(w.command, replace, "test", "-c", "-vet=off", "-ldflags=-w", "-o", program)
		// Without a process, the go command has not started, which is not the submission's fault.
		if output, err = runAndCapture(cmd); err == nil || cmd.Process == nil {
			return program, "", err
		}
	}
	return "", output, nil
}

// entryPoints returns the lab's function that starts a member for the required part, and how the test calls it.
func (g *grader) entryPoints() (constructor, adapter string) {
	if g.part == trace.Service {
		return "StartKVServer", "LabKV(StartKVServer, MakeClerk)"
	}
	return "Make", "Labrpc(Make)"
}

// hasCompileError reports whether the compiler rejects the submission even without the test. A module that can't be
// downloaded is no such error. It must be called after build, with the same w.
func hasCompileError(ctx context.Context, w workspace) bool {
	output, err := runAndCapture(w.command(ctx, "build", "-mod=readonly", "-o", os.DevNull, "."))
	return err != nil && strings.Contains("\n"+output, "\n# ") // the go command's heading for compiler output
}

// runAndCapture runs a command, kills any processes that it leaves behind, and returns the end of its output.
func runAndCapture(cmd *exec.Cmd) (string, error) {
	var output tail.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	err := cmd.Run()
	if cmd.Process != nil {
		_ = killProcessGroup(cmd) // usually none are left
	}
	return string(output.Bytes()), err
}
