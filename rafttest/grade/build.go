package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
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
func (g *grader) build(ctx context.Context, r raftPackage, dir string) (program string, output []byte, err error) {
	test := filepath.Join(dir, "castaway_test.go")
	_, adapter := g.entryPoints()
	text := fmt.Appendf(nil, defaultTest, r.name, adapter)
	if g.test != "" {
		if text, err = os.ReadFile(g.test); err != nil {
			return "", nil, err
		}
	}

	tests, err := goFiles(r.dir, true)
	if err != nil {
		return "", nil, err
	}
	replace := map[string]string{}
	for _, name := range tests {
		// In an overlay, an empty path hides the file.
		replace[name] = ""
	}
	replace[filepath.Join(r.dir, "castaway_test.go")] = test
	if err := os.WriteFile(test, text, 0o600); err != nil {
		return "", nil, err
	}

	if err := writeWorkspace(dir, r.module); err != nil {
		return "", nil, err
	}
	withOverlay := func(replace map[string]string, args ...string) *exec.Cmd {
		overlay, err := gotest.WriteOverlay(dir, replace)
		cmd := goCommand(ctx, dir, r.dir, append(args, "-mod=readonly", "-overlay", overlay, ".")...)
		cmd.Err = cmp.Or(cmd.Err, err)
		return cmd
	}

	// The test can't rebuild itself where it runs, so substitute its mutexes now, unless that does not compile.
	substituted := maps.Clone(replace)
	if list, err := withOverlay(replace, locks.ListFiles...).Output(); err == nil {
		_ = locks.Rewrite(list, dir, substituted) // the compiler reports an unreadable file better
	}

	program = filepath.Join(dir, "raft.test")
	for _, replace := range []map[string]string{substituted, replace} {
		cmd := withOverlay(replace, "test", "-c", "-vet=off", "-ldflags=-w", "-o", program)
		// Without a process, the go command has not started, which is not the submission's fault.
		if output, err = runAndCapture(cmd); err == nil || cmd.Process == nil {
			return program, nil, err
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
// downloaded is no such error. It must be called after build, with the same dir.
func hasCompileError(ctx context.Context, r raftPackage, dir string) bool {
	output, err := runAndCapture(goCommand(ctx, dir, r.dir, "build", "-mod=readonly", "-o", os.DevNull, "."))
	return err != nil && strings.Contains("\n"+string(output), "\n# ") // the go command's heading for compiler output
}

// goCommand returns a go command that runs in dir, with the go.work in the directory workspace.
func goCommand(ctx context.Context, workspace, dir string, args ...string) *exec.Cmd {
	cmd := limitedCommand(ctx, "go", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOWORK="+filepath.Join(workspace, "go.work"))
	return cmd
}

// runAndCapture runs a command, kills any processes that it leaves behind, and returns the end of its output.
func runAndCapture(cmd *exec.Cmd) ([]byte, error) {
	var output tail.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	err := cmd.Run()
	if cmd.Process != nil {
		_ = killProcessGroup(cmd) // usually none are left
	}
	return output.Bytes(), err
}

// checkToolchain builds rafttest alone, so that no submission is blamed for a faulty setup.
func checkToolchain(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "castaway-grade-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	if err := writeWorkspace(dir); err != nil {
		return err
	}
	if output, err := runAndCapture(goCommand(ctx, dir, dir, "build", "-mod=readonly", rafttestPath)); err != nil {
		return fmt.Errorf("rafttest can't be built: %w\n%s", err, output)
	}
	return nil
}

// writeWorkspace writes a go.work with the given modules and this program's version of rafttest to dir.
func writeWorkspace(dir string, modules ...string) error {
	// Use the source tree from which this program was built. A path with "@" is in the module cache.
	_, source, _, _ := runtime.Caller(0)
	source = filepath.Join(filepath.Dir(source), "..", "..")
	if _, err := os.Stat(filepath.Join(source, "go.mod")); err != nil || strings.Contains(source, "@") { // not a clone
		source = filepath.Join(dir, "version")
		if err := writeVersionModule(source); err != nil {
			return err
		}
	}

	text := fmt.Appendf(nil, "go %s\n", strings.TrimPrefix(runtime.Version(), "go"))
	for _, module := range append(modules, source) {
		text = fmt.Appendf(text, "use %q\n", module)
	}
	return os.WriteFile(filepath.Join(dir, "go.work"), text, 0o600)
}

// writeVersionModule creates a module in the new directory dir that requires this program's version of rafttest.
func writeVersionModule(dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}

	info, _ := debug.ReadBuildInfo()
	if info != nil {
		for _, m := range append(info.Deps, &info.Main) {
			if m.Path == ownModule {
				text := fmt.Appendf(nil, "module version\n\ngo 1.27.0\n\nrequire %s %s\n", ownModule, m.Version)
				return os.WriteFile(filepath.Join(dir, "go.mod"), text, 0o600)
			}
		}
	}
	return errors.New("this program can't determine its version: build it in module mode with go build or go run")
}
