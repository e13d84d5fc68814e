package main

import (
	"bufio"
	"context"
	_ "embed" // for the package that selects a mutant
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

const module = "github.com/castaway-kv/castaway"

//go:embed testdata/mutant.go
var mutantPackage string

// goCommand runs the go command and returns its standard output.
func goCommand(args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(context.Background(), "go", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, &stderr)
	}
	return string(out), nil
}

// runner builds programs that contain all mutants of a sample, and runs them with one mutant active.
type runner struct {
	dir, overlay string
	mutants      []*mutant
	// tests maps a top-level folder to a function that builds its tests once, and returns their packages' directories.
	tests map[string]func() ([]string, error)
	// checked has the names of the checks that have been started without a mutant.
	checked sync.Map
}

// newRunner writes the overlay for mutants into dir, which must be absolute.
func newRunner(dir string, mutants []*mutant) (*runner, error) {
	r := &runner{dir: dir, overlay: filepath.Join(dir, "overlay.json"), mutants: mutants}
	r.tests = map[string]func() ([]string, error){}
	texts := map[string]string{"internal/mutant/mutant.go": mutantPackage}
	for _, m := range mutants {
		text := instrument(m.file, mutants, func(m *mutant) string { return "mutant.Active == 0x" + m.id })
		end := m.file.offset(m.file.syntax.Name.End())
		texts[m.file.name] = text[:end] + `; import "` + module + `/internal/mutant"` + text[end:]
		top, _, _ := strings.Cut(m.file.name, "/")
		r.tests[top] = sync.OnceValues(func() ([]string, error) { return r.buildTests(top) })
	}
	replace := map[string]string{}
	for name, text := range texts {
		replace[name] = r.flatName(name)
		if err := os.WriteFile(replace[name], []byte(text), 0o600); err != nil {
			return nil, err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, err
	}
	return r, os.WriteFile(r.overlay, text, 0o600)
}

// flatName returns a file in r.dir that stands for the given path in the repository.
func (r *runner) flatName(name string) string {
	return filepath.Join(r.dir, strings.ReplaceAll(name, "/", "-")+".out")
}

// buildTests builds the tests under a top-level folder, and returns the directories that have some.
func (r *runner) buildTests(top string) ([]string, error) {
	list, err := goCommand("list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}", "./"+top+"/...")
	dirs := strings.Fields(strings.ReplaceAll(list, module+"/", ""))
	for i := 0; i < len(dirs) && err == nil; i++ {
		_, err = goCommand("test", "-c", "-vet=off", "-overlay", r.overlay, "-o", r.flatName(dirs[i]), "./"+dirs[i])
	}
	return dirs, err
}

// run runs a program in dir with mutant id active, and interrupts it after limit of CPU time. It returns the first
// line of output that reports a failure, or "" if the program has succeeded, and the CPU time used.
func (r *runner) run(id, dir string, limit time.Duration, args ...string) (failure string, used time.Duration) {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "MUTANT="+id, "MUTANT_LIMIT="+limit.String())
	output, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err.Error(), 0
	}
	for lines := bufio.NewReader(output); failure == ""; {
		line, err := lines.ReadString('\n')
		if reportsFailure(line) {
			failure = strings.TrimSpace(line)
			stop()
		} else if err != nil {
			break
		}
	}
	if err := cmd.Wait(); err != nil && failure == "" {
		failure = err.Error()
	}
	return failure, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// reportsFailure reports whether the fuzzer, a test or the runtime prints such a line only if it fails.
func reportsFailure(line string) bool {
	has := func(prefix string) bool { return strings.HasPrefix(line, prefix) }
	return strings.Contains(line, " was violated in run ") ||
		slices.ContainsFunc([]string{"--- FAIL", "panic: ", "fatal error: ", "mutant: "}, has)
}

// fuzz runs the fuzzer in program against mutant id.
func (r *runner) fuzz(program, id string, seed uint64, limit time.Duration) (failure string, used time.Duration) {
	return r.run(id, r.dir, limit, program, "fuzz", "--quiet", "--jobs=1", "--shrink=1", fmt.Sprint("--seed=", seed))
}

// test runs the tests of m's package and then the others of its top-level folder, with mutant id active.
func (r *runner) test(m *mutant, id string) (failure string, err error) {
	const limit = 5 * time.Minute
	top, _, _ := strings.Cut(m.file.name, "/")
	dirs, err := r.tests[top]()
	own := slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return dir != path.Dir(m.file.name) })
	others := slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return dir == path.Dir(m.file.name) })
	for _, dir := range append(own, others...) {
		if failure == "" && err == nil {
			failure, _ = r.run(id, dir, limit, r.flatName(dir), "-test.short", "-test.failfast")
		}
	}
	return failure, err
}

// checkOriginal returns an error if check, which runs what name says without any mutant, fails. Only the first call
// with each name runs it; the others don't wait for that.
func (r *runner) checkOriginal(name string, check func() (failure string, err error)) error {
	if _, done := r.checked.LoadOrStore(name, true); done {
		return nil
	}
	failure, err := check()
	if failure != "" {
		err = fmt.Errorf("%s fails without a mutant, so all results are void: %s; fix that first", name, failure)
	}
	return err
}
