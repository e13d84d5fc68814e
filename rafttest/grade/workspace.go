package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// workspace is where the go command builds one package together with rafttest.
type workspace struct {
	sandbox *sandbox
	raft    raftPackage
	// dir holds the go.work and the overlay. In a sandbox, it is read-only.
	dir string
	// output is the only directory in which a sandboxed go command can write. It is also its build cache.
	output string
}

// goCommand returns a go command with the given arguments.
type goCommand func(ctx context.Context, args ...string) *exec.Cmd

// hostCommand returns a go command that runs outside the sandbox, with the lecturer's environment.
func (w workspace) hostCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := limitedCommand(ctx, "go", args...)
	cmd.Dir = w.raft.dir
	cmd.Env = append(os.Environ(), "GOWORK="+filepath.Join(w.dir, "go.work"))
	return cmd
}

// command returns a go command that runs in the sandbox. A build doesn't run the student's code, but links, replace
// directives, and #include lines would let it read any file.
func (w workspace) command(ctx context.Context, args ...string) *exec.Cmd {
	s := w.sandbox
	if s == nil {
		return w.hostCommand(ctx, args...)
	}

	env := []string{
		"GOWORK=" + filepath.Join(w.dir, "go.work"), "GOCACHE=" + w.output, "TMPDIR=" + w.output,
		"GOPROXY=off", "GOTOOLCHAIN=local", "PATH=/usr/bin:/bin",
	}
	for _, name := range []string{"GOROOT", "GOMODCACHE", "GOFLAGS", "GOEXPERIMENT", "CGO_ENABLED", "CC"} {
		env = append(env, name+"="+s.goEnv[name])
	}
	mounts := slices.Concat(s.mountClone(),
		mount("--ro-bind", s.goEnv["GOROOT"], s.goEnv["GOMODCACHE"], w.dir, w.raft.root), mount("--bind", w.output))
	program := filepath.Join(s.goEnv["GOROOT"], "bin", "go")
	return s.command(ctx, w.raft.dir, env, mounts, append([]string{program}, args...)...)
}

// downloadCommand returns a go command that fetches the modules which the test of args needs, since the sandbox has no
// network. It compiles nothing, and writes nothing that the submission can read but the modules and their checksums.
func (w workspace) downloadCommand(ctx context.Context, args ...string) *exec.Cmd {
	// With -buildvcs, git would obey a student's .git/config. With "direct", a student could choose a host to contact.
	cmd := w.hostCommand(ctx, append([]string{"list", "-deps", "-test", "-buildvcs=false"}, args...)...)
	proxies := strings.FieldsFunc(w.sandbox.goEnv["GOPROXY"], func(r rune) bool { return r == ',' || r == '|' })
	proxies = slices.DeleteFunc(proxies, func(proxy string) bool { return strings.TrimSpace(proxy) == "direct" })
	cmd.Env = append(cmd.Env, "GOPROXY="+strings.Join(append(proxies, "off"), ","))
	return cmd
}

// baseCache returns a build cache that holds only rafttest and its dependencies. Each submission gets a copy.
func (s *sandbox) baseCache() string { return filepath.Join(s.goEnv["GOCACHE"], "castaway-grade") }

// checkToolchain builds rafttest alone, so that no submission is blamed for a faulty setup. That also prepares s.
func checkToolchain(ctx context.Context, s *sandbox) error {
	dir, err := os.MkdirTemp("", "castaway-grade-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	w := workspace{sandbox: s, raft: raftPackage{root: dir, dir: dir}, dir: dir}
	if err := writeWorkspace(dir); err != nil {
		return err
	}
	run := func(cmd *exec.Cmd) error {
		if output, err := runAndCapture(cmd); err != nil {
			return fmt.Errorf("rafttest can't be built: %w\n%s", err, output)
		}
		return nil
	}

	if s != nil {
		if err := run(w.hostCommand(ctx, "list", "-deps", "-mod=readonly", rafttestPath)); err != nil { // downloads
			return err
		}
		settings, err := w.hostCommand(ctx, "env", "-json").Output()
		if err := errors.Join(err, json.Unmarshal(settings, &s.goEnv)); err != nil {
			return err
		}
		w.output = s.baseCache()
		if err := os.MkdirAll(w.output, 0o700); err != nil {
			return err
		}
	}
	return run(w.command(ctx, "build", "-mod=readonly", rafttestPath, rafttestPath+"/shim"))
}

// findClone returns the source tree from which this program was built, or "" if that isn't a clone.
func findClone() string {
	_, source, _, _ := runtime.Caller(0)
	source = filepath.Join(filepath.Dir(source), "..", "..")
	// A path with "@" is in the module cache.
	if _, err := os.Stat(filepath.Join(source, "go.mod")); err != nil || strings.Contains(source, "@") {
		return ""
	}
	return source
}

// writeWorkspace writes a go.work with the given modules and this program's version of rafttest to dir.
func writeWorkspace(dir string, modules ...string) error {
	source := findClone()
	if source == "" {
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
