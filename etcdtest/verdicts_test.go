package etcdtest_test

import (
	"errors"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

var subjectFlag = flag.String("subject", "", "the `name` of the subject that TestSubject runs; many fail on purpose")

// subject is a test that uses Run or Explore, with the verdict that it must get.
type subject struct {
	test     func(*testing.T, *etcdtest.Cluster)
	explores bool
	// aims is set unless the subject is only about seeds.
	aims    bool
	options []etcdtest.Option
	flags   []string
	// quickOptions lower the bounds of a costly subject, unless COMPLETE is set.
	quickOptions []etcdtest.Option
	// before and after, if not nil, run around Run.
	before, after func(*testing.T)
	fails         bool
	// slow subjects are skipped with -short.
	slow bool
	// rebuilds is set if it needs durable mutexes. The others run as if a rebuild were impossible.
	rebuilds bool
	// readsStacks is set if the output depends on the format of stack dumps.
	readsStacks bool
	// want holds regular expressions that the output must match.
	want []string
	// unwanted, unless it is "", must not occur in the output.
	unwanted string
}

// TestSubject starts only one subtest. Every seed has a process of its own, which would otherwise match the name of
// each subject against -run.
func TestSubject(t *testing.T) {
	if *subjectFlag == "" {
		t.Skip("TestVerdicts runs it in a child process")
	}
	s, ok := subjects[*subjectFlag]
	if !ok {
		t.Fatalf("there is no subject %q", *subjectFlag)
	}

	t.Run(*subjectFlag, func(t *testing.T) {
		run := etcdtest.Run
		if s.explores {
			run = etcdtest.Explore
		}
		if !depth.Complete() {
			s.options = slices.Concat(s.options, s.quickOptions)
		}
		if !s.aims {
			s.options = append(slices.Clip(s.options), etcdtest.AimedRuns(0))
		}
		if s.before != nil {
			s.before(t)
		}
		run(t, s.test, append([]etcdtest.Option{etcdtest.Seeds(3)}, s.options...)...)
		if s.after != nil {
			s.after(t)
		}
	})
}

// subjectCommand returns the command that runs the named subject in a child process.
func subjectCommand(name string, flags ...string) *exec.Cmd {
	return gotest.Reexec("TestSubject/"+name, 20*time.Minute, append([]string{"-subject=" + name}, flags...)...)
}

// Correct programs pass however unusual they are, and each kind of failure is reported as what it is.
func TestVerdicts(t *testing.T) {
	// The subjects share the result, but would each start a build of their own. If it fails, so do they.
	rebuild := sync.OnceFunc(func() { _ = subjectCommand("mutex").Run() })

	for _, name := range slices.Sorted(maps.Keys(subjects)) {
		t.Run(name, func(t *testing.T) {
			s := subjects[name]
			if s.rebuilds && !depth.Complete() { // plain go test of package gotest tries the same rebuild on a small program
				t.Skip("it compiles gRPC again: make soak PART=harnesses runs it")
			}
			if s.readsStacks || s.rebuilds {
				goruntime.SkipIfUnknown(t)
			}
			if s.slow {
				depth.SkipIfShort(t, "it takes seconds to detect")
			}
			flags := append([]string{"-test.v"}, s.flags...)
			if !s.rebuilds {
				flags = append(flags, "-castaway.rebuild=false")
			}

			t.Parallel()
			if s.rebuilds {
				rebuild()
			}
			child := subjectCommand(name, flags...)
			child.Env = append(child.Env, "TMPDIR="+t.TempDir())
			out, err := child.CombinedOutput()
			if (err != nil) != s.fails {
				t.Errorf("the test ends with %v", err)
			}

			for _, want := range s.want {
				if !regexp.MustCompile(want).Match(out) {
					t.Errorf("the output does not match %s", want)
				}
			}
			if s.unwanted != "" && strings.Contains(string(out), s.unwanted) {
				t.Errorf("the output contains %q", s.unwanted)
			}
			t.Logf("%s", out)
		})
	}
}

// Without the go command, a mutex falls back to real time, and other programs notice nothing.
func TestWithoutGoCommand(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	// A copy does not find the rebuild of another test.
	program := filepath.Join(t.TempDir(), filepath.Base(os.Args[0]))
	text, err := os.ReadFile(os.Args[0])
	if err := errors.Join(err, os.WriteFile(program, text, 0o700)); err != nil {
		t.Fatal(err)
	}

	for name, needsRebuild := range map[string]bool{"mutex": true, "leaks": false} {
		child := subjectCommand(name, "-test.v")
		child.Path = program
		child.Env = append(child.Env, "PATH=")
		out, err := child.CombinedOutput()
		if err != nil || regexp.MustCompile(`rebuild failed.*not found`).Match(out) != needsRebuild {
			t.Errorf("%s ends with %v:\n%s", name, err, out)
		}
	}
}

// A warning is seen without -v, also where go test hides all output of a package that passes.
func TestWarningIsVisible(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere, it needs a terminal")
	}
	// This replaces the go command, which discards the output of the test binary.
	fakeGo := filepath.Join(t.TempDir(), "go")
	shell, err := os.ReadFile("/bin/sh")
	if err := errors.Join(err, os.WriteFile(fakeGo, shell, 0o700)); err != nil {
		t.Fatal(err)
	}

	test := os.Args[0] + " -test.run=TestSubject -subject=hazard-orphan"
	for _, command := range [][]string{{"/bin/sh", "-c", test}, {fakeGo, "-c", "(exec " + test + " >/dev/null 2>&1); true"}} {
		out, err := (&exec.Cmd{Path: command[0], Args: []string{"sh", command[1], command[2]}}).CombinedOutput()
		if err != nil || strings.Count(string(out), "warning: c1's Mutex.Lock") != 1 {
			t.Errorf("%v: %v:\n%s", command, err, out)
		}
	}
}

// unreadableEnv makes a process and its children imitate a Go whose stack dumps have an unknown format.
const unreadableEnv = "CASTAWAY_TEST_UNREADABLE_DUMPS"

func init() {
	if os.Getenv(unreadableEnv) != "" {
		goruntime.SetDump(func(b []byte, _ bool) int { return copy(b, "another format") })
	}
}

func TestVerdictsWithUnreadableDumps(t *testing.T) {
	depth.SkipIfShort(t, "it waits for stalls in real time")
	for _, name := range []string{"mutex", "outside-channel", "fails-in-real-time", "hangs"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			child := subjectCommand(name, "-test.v", "-castaway.seeds=1")
			child.Env = append(child.Env, "TMPDIR="+t.TempDir(), unreadableEnv+"=1")
			out, err := child.CombinedOutput()
			if (err != nil) != subjects[name].fails || !strings.Contains(string(out), "can't read the stack traces") {
				t.Errorf("the test ends with %v:\n%s", err, out)
			}
		})
	}
}
