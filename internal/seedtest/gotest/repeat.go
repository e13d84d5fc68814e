package gotest

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// Command returns the go test command line that reruns only the named test, with this process's own flags plus flags.
func Command(test string, flags ...string) string {
	if plan, _ := readPlan(0); plan.IsRandom {
		flags = append([]string{fmt.Sprint("-castaway.first-seed=", plan.First)}, flags...)
	}

	words := []string{"go", "test", "-run", runPattern(test)}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-tags" { // the test may not exist without them
				words = append(words, "-tags="+s.Value)
			}
		}
		if path, ok := strings.CutSuffix(info.Path, ".test"); ok && path != "command-line-arguments" { // go test FILE
			words = append(words, path)
		}
	}
	return syntax.ShellJoin(append(words, inheritFlags(flags)...))
}

// Reexec returns a command that runs only the named test in a child process, with the flags and the environment of
// this process and the given flags. A timeout of 0 means no limit.
func Reexec(test string, timeout time.Duration, flags ...string) *exec.Cmd {
	args := []string{"-test.run=" + runPattern(test), "-test.count=1", "-test.timeout=" + timeout.String()}
	args = append(args, inheritFlags(flags)...)
	cmd := exec.CommandContext(killAfter(timeout), os.Args[0], args...)
	cmd.Env = os.Environ()
	return cmd
}

// killAfter returns a context that ends when a child has had the time to report its own timeout. The child's timer is
// not enough: if one goroutine panics while another has a fatal error, Go's runtime can deadlock, and no timer fires.
func killAfter(timeout time.Duration) context.Context {
	const reportTime = 30 * time.Second
	if timeout == 0 {
		return context.Background()
	}
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(timeout+reportTime, cancel)
	return ctx
}

// calls is the set of the results of IdentifyCall in the tests that are running.
var calls sync.Map

// IdentifyCall returns the name of the test and the lines that lead to this call of a harness, by which a child process
// recognizes it. Calls in a loop have the same lines, and over a map not even the same order, so the second of them
// fails the test.
func IdentifyCall(t *testing.T) string {
	t.Helper()
	id := t.Name()
	// Skip the frames of IdentifyCall and the harness.
	for skip := 2; ; skip++ {
		_, file, line, ok := runtime.Caller(skip)
		if !ok {
			break
		}
		id += fmt.Sprint(" ", path.Base(file), ":", line)
	}

	if _, repeated := calls.LoadOrStore(id, nil); repeated {
		t.Fatal("castaway: Run or Explore is called in a loop: use t.Run to give each call its own subtest")
	}
	t.Cleanup(func() { calls.Delete(id) })
	return id
}

// RunIn runs test t in program, another build of this test binary, and adopts its output and result.
func RunIn(t *testing.T, program string) {
	t.Helper()
	var timeout time.Duration
	if deadline, ok := t.Deadline(); ok { // or else a child that hangs would outlive this process
		timeout = max(time.Until(deadline), time.Millisecond)
	}
	cmd := Reexec(t.Name(), timeout)
	cmd.Args = append(cmd.Args, fmt.Sprint("-test.v=", testing.Verbose()), "-castaway.report="+*reportFlag)
	cmd.Path = program
	cmd.Stdout = t.Output()
	cmd.Stderr = t.Output()
	defer shareInputs(cmd)()
	if err := cmd.Run(); err != nil {
		_, _ = fmt.Fprintln(t.Output(), err)
		t.Fail()
	}
}

// runPattern returns the value of go test -run that selects only the named test.
func runPattern(test string) string {
	parts := strings.Split(test, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}

// inheritFlags returns the command-line flags for rerunning a test: this process's flags, followed by overrides. It
// omits -test.* flags, overridden flags, and flags that name output files, which a rerun must not overwrite.
func inheritFlags(overrides []string) []string {
	omit := []string{"castaway.report", "castaway.json"}
	for _, f := range overrides {
		name, _, _ := strings.Cut(strings.TrimPrefix(f, "-"), "=")
		omit = append(omit, name)
		if name == "castaway.seed" {
			omit = append(omit, "castaway.seeds", "castaway.first-seed", "castaway.shard", "castaway.for")
		}
	}
	var flags []string
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") && !slices.Contains(omit, f.Name) {
			flags = append(flags, fmt.Sprintf("-%s=%v", f.Name, f.Value))
		}
	})
	return append(flags, overrides...)
}

// reportFileUsed is set once a report has been written to the file that -castaway.report names.
var reportFileUsed atomic.Bool

// Test is a *testing.T, or a substitute without artifacts of its own, such as rapid's T.
type Test interface{ Name() string }

// SaveReport writes a file that outlives the test. It returns text for the test's log: the file's name, or the error.
//
// The first report goes to the file that -castaway.report names. Otherwise a report gets a new file with the given
// suffix: among the test's artifacts with go test -artifacts, or else in the directory for temporary files.
func SaveReport(t Test, suffix string, data []byte) string {
	file, err := createReport(t, suffix)
	if err == nil {
		_, err = file.Write(data)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Sprintf("(not saved: %v)", err)
	}
	return file.Name()
}

// ArtifactRoot returns the directory that holds the artifacts of all tests, or "" without go test -artifacts.
func ArtifactRoot() string {
	if f := flag.Lookup("test.artifacts"); f == nil || f.Value.String() != "true" {
		return ""
	}
	dir := flag.Lookup("test.outputdir").Value.String()
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(startDir, dir)
	}
	return filepath.Join(dir, "_artifacts")
}

// createReport creates the file for a failure report: the file that -castaway.report names, if it is still unused, or
// else a new temporary file ending in suffix.
func createReport(t Test, suffix string) (*os.File, error) {
	if *reportFlag != "" && !reportFileUsed.Swap(true) {
		return os.OpenFile(*reportFlag, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	}
	dir := cmp.Or(ArtifactRoot(), os.TempDir())
	if tb, ok := t.(testing.TB); ok && ArtifactRoot() != "" {
		dir = tb.ArtifactDir()
	}
	name := escape.FileName(strings.ReplaceAll(t.Name(), "/", "-"))
	return os.CreateTemp(dir, "castaway-"+name+"-*"+suffix)
}
