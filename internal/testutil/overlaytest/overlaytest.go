// Package overlaytest injects bugs into this module's code, so that a test can show that a check catches them.
//
// It edits copies of the source files, and compiles them with go build -overlay. One build contains all bugs, and the
// environment variable INJECTED names the one that is active.
package overlaytest

import (
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// Variable is the environment variable that names the active bug of a built program.
const Variable = "INJECTED"

// Edit is one change to a source file. A bug consists of one or more edits.
type Edit struct{ file, old, replacement string }

// Replace returns an edit of file, whose path is relative to the module's root. The text old must occur there exactly
// once. In replacement, OLD stands for that text, and INJECTED for a condition that is true if the bug is active:
//
//	Replace("raft/read.go", "if sent == 0", "OLD && !INJECTED")
func Replace(file, old, replacement string) Edit { return Edit{file, old, replacement} }

// Write applies the edits of all bugs, which are keyed by name, to copies in dir. It returns the file to pass to
// go build -overlay. root is the path of the module's root. If any edit does not apply, Write ends the test.
func Write(t testing.TB, root, dir string, bugs map[string][]Edit) (overlay string) {
	t.Helper()
	root, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}

	sources := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(bugs)) {
		for _, e := range bugs[name] {
			if err := e.apply(sources, root, name); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	if t.Failed() {
		t.FailNow()
	}

	copies := map[string]string{}
	for file, text := range sources {
		name := filepath.Join(dir, strings.ReplaceAll(filepath.ToSlash(file), "/", "-"))
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		copies[filepath.Join(root, file)] = name
	}

	if overlay, err = gotest.WriteOverlay(dir, copies); err != nil {
		t.Fatal(err)
	}
	return overlay
}

// apply adds e, as a part of the named bug, to sources, which holds the text of each file edited so far.
func (e Edit) apply(sources map[string]string, root, bug string) error {
	if sources[e.file] == "" {
		if err := load(sources, root, e.file); err != nil {
			return err
		}
	}
	if n := strings.Count(sources[e.file], e.old); n != 1 {
		return fmt.Errorf("%s contains %q %d times instead of once: change the edit so that it injects the same bug "+
			"into the current code", e.file, e.old, n)
	}

	placeholders := strings.NewReplacer("OLD", e.old, "INJECTED", fmt.Sprintf("(injectedBug == %q)", bug))
	sources[e.file] = strings.Replace(sources[e.file], e.old, placeholders.Replace(e.replacement), 1)
	return nil
}

// load adds file to sources, along with a file that tells its package which bug is active.
func load(sources map[string]string, root, file string) error {
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		return err
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.PackageClauseOnly)
	if err != nil {
		return err
	}

	sources[file] = string(text)
	selector := fmt.Sprintf(`package %s; import "os"; var injectedBug = os.Getenv(%q)`, parsed.Name, Variable)
	sources[filepath.Join(filepath.Dir(file), "injected_bug.go")] = selector
	return nil
}

// Build compiles pkg with an overlay from Write, and returns the program's path. command holds the first arguments of
// the go command: "build", or "test" and "-c".
func Build(t testing.TB, overlay, pkg string, command ...string) (program string) {
	t.Helper()
	program = filepath.Join(t.TempDir(), "injected")
	args := slices.Concat(command, []string{"-ldflags=-s -w", "-overlay", overlay, "-o", program, pkg})

	build := exec.CommandContext(t.Context(), "go", args...)
	build.Env = append(os.Environ(), "GOGC=400")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("the code does not compile with the edits: %v\n%s", err, out)
	}
	return program
}
