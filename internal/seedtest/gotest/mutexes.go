package gotest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// UseDurableMutexes makes the build one with goruntime.DurableMutexFiles, and with the coverage of this test binary.
// Almost every package depends on those files, so the first such build takes as long as one with an empty cache.
func (b *Build) UseDurableMutexes(ctx context.Context) error {
	goroot, err := b.replaceableGoroot(ctx)
	if err != nil {
		return err
	}
	files, err := goruntime.DurableMutexFiles(goroot)
	if err != nil {
		return err
	}

	for name, text := range files {
		b.Overlay[name] = filepath.Join(b.Dir, filepath.Base(name))
		if err := os.WriteFile(b.Overlay[name], text, 0o600); err != nil {
			return err
		}
	}

	// The linker would discard the debug information anyway. The user's own -gcflags follow, and take precedence.
	b.Flags = slices.Insert(b.Flags, 0, "-gcflags=all=-dwarf=false")
	return b.keepCoverage(ctx)
}

// replaceableGoroot returns a GOROOT whose files the overlay may replace. The go command refuses that in the module
// cache, where it keeps downloaded toolchains, so the build reaches those through a symbolic link.
func (b *Build) replaceableGoroot(ctx context.Context) (string, error) {
	text, err := b.run(ctx, "env", "-json", "GOROOT", "GOMODCACHE")
	if err != nil {
		return "", err
	}
	var env struct{ GOROOT, GOMODCACHE string }
	if err := json.Unmarshal(text, &env); err != nil || !strings.HasPrefix(env.GOROOT, env.GOMODCACHE) {
		return env.GOROOT, err
	}

	link := filepath.Join(b.Dir, goruntime.GorootLink)
	b.goCommand = filepath.Join(link, "bin", "go")
	b.env = []string{"GOROOT=" + link, "GOTOOLCHAIN=local"}
	return link, os.Symlink(env.GOROOT, link)
}

// keepCoverage instruments the same packages as in this binary, or go test would ignore what the other has counted.
// The build information lacks -coverpkg, so they come from the profile of a run without tests.
func (b *Build) keepCoverage(ctx context.Context) error {
	if testing.CoverMode() == "" {
		return nil
	}

	name := filepath.Join(b.Dir, "cover.out")
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^$", "-test.coverprofile="+name)
	cmd.Dir = startDir
	_ = cmd.Run() // TestMain may fail without tests
	profile, err := os.ReadFile(name)
	if err != nil {
		return fmt.Errorf("can't tell which packages -cover instrumented: %w", err)
	}

	var packages []string
	for line := range strings.Lines(string(profile)) {
		if file, _, ok := strings.Cut(line, ".go:"); ok {
			packages = append(packages, path.Dir(file))
		}
	}
	packages = slices.Compact(packages)
	b.Flags = append(b.Flags, "-covermode="+testing.CoverMode(), "-coverpkg="+strings.Join(packages, ","))
	return nil
}
