package gotest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

func TestChildInputsInvalidateCache(t *testing.T) {
	depth.SkipIfShort(t, "it builds a test")
	dir := t.TempDir()
	root := filepath.Join(startDir, "../../..")
	write := func(name, text string) {
		old := time.Now().Add(-time.Hour) // go test caches nothing if an input is brand new
		name = filepath.Join(dir, name)
		if err := errors.Join(os.WriteFile(name, []byte(text), 0o600), os.Chtimes(name, old, old)); err != nil {
			t.Fatal(err)
		}
	}
	run := func(input string, args ...string) string {
		command := exec.CommandContext(t.Context(), "go", args...)
		command.Dir = dir
		command.Env = append(os.Environ(), "CACHED_INPUT="+input, "GOFLAGS=", "GOWORK=")
		out, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
		return string(out)
	}
	if err := os.CopyFS(dir, os.DirFS("testdata/cached")); err != nil {
		t.Fatal(err)
	}
	run("", "mod", "init", "github.com/castaway-kv/castaway/cached") // so that it may import this package
	run("", "work", "init", ".", root)

	for i, step := range []struct {
		file, variable string
		isCached       bool
	}{{"1", "a", false}, {"", "a", true}, {"22", "a", false}, {"", "b", false}, {"", "exit", false}, {"", "exit", false}} {
		if step.file != "" {
			write("input", step.file)
		}
		if out := run(step.variable, "test", "-vet=off", "."); strings.Contains(out, "(cached)") != step.isCached {
			t.Errorf("step %d: %s", i, out)
		}
	}
}
