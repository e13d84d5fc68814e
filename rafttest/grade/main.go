// Command grade tests the Rafts of a whole course. It writes a table of results, and an HTML report for each
// submission that fails. Each submission is isolated with bubblewrap, unless you pass -no-isolation:
//
//	go run github.com/castaway-kv/castaway/rafttest/grade submissions/*
//
// You can stop grade with Ctrl-C and run the same command later, since it skips submissions that already have a result.
// It tests a submission again if the student's files, the test file, or -package changed, replacing the old row and
// report. To retest an unchanged submission, delete its line in results.csv.
//
// The first isolated run starts slowly, because it compiles rafttest into its own cache of about 140 MB. Each
// submission gets a copy of that cache. To free the space, delete castaway-grade in the directory that go env GOCACHE
// prints.
//
// See https://github.com/castaway-kv/castaway/blob/main/docs/teach/grading.md.
//
// We use bubblewrap instead of Landlock. Namespaces cover files, every kind of socket, and leftover processes on any
// current kernel, whereas Landlock's coverage depends on the kernel's version, and its library would be added to the
// go.mod of everyone who uses Castaway. The price is that Ubuntu and most containers restrict user namespaces. Each
// submission builds with its own copy of a build cache, because a shared one would have to be writable.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// errUsage means that the arguments are invalid, and that the usage has been printed.
var errUsage = errors.New("invalid arguments")

// inputError is a problem with the submissions or the files that the flags name.
type inputError struct{ error }

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // the second signal ends the process
	err := run(ctx, os.Args[1:], os.Stdout)
	switch {
	case err == nil:
	case errors.Is(err, errUsage):
		os.Exit(2)
	case ctx.Err() != nil:
		fmt.Fprintln(os.Stderr, "\nStopped. Run the same command again to resume.")
		// This is the shell's status for SIGINT.
		os.Exit(130)
	default:
		fmt.Fprintln(os.Stderr, "grade:", escape.Terminal(err.Error()))
		if errors.As(err, new(inputError)) {
			os.Exit(2)
		}
		os.Exit(5) // as in castaway, 1 would mean that a check has failed
	}
}

// options holds the values of the command-line flags.
type options struct {
	test, pkg, out string
	part           trace.Part
	seeds, jobs    int
	timeout        time.Duration
	noIsolation    bool
}

// run parses the command-line arguments args and grades the submissions that they name.
func run(ctx context.Context, args []string, stdout io.Writer) error {
	o := options{part: trace.Snapshots}
	flags := flag.NewFlagSet("grade", flag.ContinueOnError)
	flags.StringVar(&o.test, "test", "",
		"the test `file` that calls rafttest.Run (default: a test for the Make function in MIT's labs)")
	flags.StringVar(&o.pkg, "package", "",
		"the `directory` of the package to test in each submission (default: the one with MIT's Make function)")
	flags.Var(&o.part, "part", "the last required `part` of the lab: elections, log, persistence, snapshots, or "+
		"service")
	flags.StringVar(&o.out, "out", "grades", "the `directory` for the results")
	flags.IntVar(&o.seeds, "seeds", 500, "test each submission with this `number` of seeds")
	flags.IntVar(&o.jobs, "jobs", runtime.NumCPU(), "test this `number` of submissions at the same time")
	flags.DurationVar(&o.timeout, "timeout", 10*time.Minute, "give up on a submission after this `time`")
	flags.BoolVar(&o.noIsolation, "no-isolation", false,
		"let the students' programs use your files and your network, instead of isolating them with bubblewrap")
	flags.Usage = func() {
		_, _ = fmt.Fprint(flags.Output(),
			"Usage: grade [flags] SUBMISSION…\n\n",
			"Test each student's Raft under faults, writing a table of results and a report for each failure.\n",
			"Each submission is a directory, a .zip, or a .tar.gz. For example:\n\n",
			"  grade -part log -seeds 100 submissions/*\n\n")
		flags.PrintDefaults()
	}

	// Parse prints the help or the error itself.
	if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
		return nil
	} else if err != nil {
		return errUsage
	}
	if flags.NArg() == 0 || o.seeds < 1 || o.jobs < 1 || o.timeout <= 0 {
		flags.Usage()
		return errUsage
	}

	submissions, err := listSubmissions(flags.Args())
	if err != nil {
		return inputError{err}
	}
	var s *sandbox
	if !o.noIsolation {
		if s, err = newSandbox(ctx, append(flags.Args(), o.out)...); err != nil {
			return err
		}
	}

	g, err := newGrader(o, stdout)
	if err != nil {
		return inputError{err}
	}
	g.sandbox = s
	if err := checkToolchain(ctx, s); err != nil {
		return err
	}
	return g.gradeAll(ctx, submissions)
}

// realPath returns the path without symbolic links, as the go command sees it.
func realPath(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(path)
}
