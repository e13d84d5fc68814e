package rafttest

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

// VirtualTime runs each of a package's existing tests in virtual time, with many seeds. Use it to find and reproduce a
// rare failure in your course's own tests without changing them. Call it from TestMain:
//
//	func TestMain(m *testing.M) { rafttest.VirtualTime(m) }
//
// The seed controls math/rand, crypto/rand, timers, and the order in which goroutines lock mutexes. The default is 10
// seeds (one with -short), which you can change with the -castaway.seeds flag. A failure report includes the command
// that reproduces it and, if the test uses MIT's labrpc package, the last messages.
//
// As with [Run], the runs take place in child processes that use a second build of the test. A test must not wait for a
// real network or another process, because virtual time stops during such a wait. VirtualTime doesn't affect tests that
// call Run.
//
// Only the course's assertions apply, within these limits:
//   - A test that hangs fails three virtual minutes after it creates its network, or sooner if calls pile up behind a
//     deadlock.
//   - The timeout of go test limits the search. Shortly before it expires, the search stops, and the remaining seeds
//     and tests get no verdict.
//   - Busy loops are slowed down so that virtual time can advance. If a test is still running after three virtual
//     minutes of this, it gets no verdict (neither a pass nor a failure). A failed assertion still counts, with a note
//     that the slowdown might be the cause.
//   - Speed and coverage aren't measured. Computation takes no virtual time, and -cover doesn't see the processes that
//     run the seeds.
//
// To check that a failure reproduces, VirtualTime reruns the failing seed twice and reports how often it failed in the
// same way. The seed controls the course's network, but it doesn't control a select with several ready channels, map
// order, math/rand/v2, or a build with -race, so a rerun can differ.
//
// VirtualTime depends on Go's internals. If a new Go version changes them, the tests will run in real time with a
// warning.
func VirtualTime(m *testing.M) {
	tests, ok := goruntime.Tests(m)
	if !ok {
		fmt.Fprintf(os.Stderr,
			"warning: rafttest.VirtualTime does not work with %s yet, so the tests run in real time.\n",
			runtime.Version())
	}

	began := time.Now()
	for i, test := range tests {
		switch {
		case testWorker.Task != nil && testWorker.Task.Test != test.Name: // an alternative in -run may select it
			tests[i].F = func(*testing.T) {}
		case testWorker.Task != nil:
			tests[i].F = func(t *testing.T) {
				_ = flag.Set("test.run", "^$") // for examples and fuzz tests, which are selected after the tests
				runTestWorker(t, test.F, *testWorker.Task, testWorker.Write)
			}
		default:
			tests[i].F = func(t *testing.T) {
				if worker.Task != nil || !searchTest(t, test.F, began) {
					test.F(t) // a worker of Run recognizes its call by the stack, so the parent must use the same line
				}
			}
		}
	}
	m.Run()
}

// testSearch looks for the lowest seed with which one of the user's tests fails.
type testSearch struct {
	t *testing.T
	// program is the test binary that workers run. rebuildFailure says why it is this one, or is empty.
	program, rebuildFailure string
	// cutOff is when workers are killed, or zero. At its own timeout, go test discards what a test has logged.
	cutOff time.Time
}

// testResult is the outcome of a testTask. Its record combines all of the worker's.
type testResult struct {
	seedtest.Outcome
	testRecord
	task   testTask
	output string
	// isCutOff is set if the worker had no verdict at testSearch.cutOff.
	isCutOff bool
}

// maxReportTime is the time before the timeout of go test that is reserved for reports.
const maxReportTime = 10 * time.Second

const timeoutAdvice = "Raise -timeout, or use -run or -castaway.seeds to run fewer tests or seeds."

// searchTest runs test with the selected seeds, and reports the result. It returns false if test calls Run. The
// first test of this process has started at began.
func searchTest(t *testing.T, test func(*testing.T), began time.Time) bool {
	prepareSearch(t)
	s := testSearch{t: t}
	if deadline, ok := t.Deadline(); ok {
		s.cutOff = deadline.Add(-min(maxReportTime, deadline.Sub(began)/5))
		if time.Now().After(s.cutOff) {
			t.Fatal("This test has no verdict: go test has no time left for it.", timeoutAdvice)
		}
	}

	s.program, s.rebuildFailure = rebuild(t)
	suite := gotest.NewSuite[*testResult](t, gotest.DefaultSeeds(10))
	suite.Run(gotest.Workers(), func(seed uint64) {
		r := s.run(testTask{Seed: seed})
		if r.StallCause == goruntime.Mutex { // its holder may have waited for its turn
			r = s.run(testTask{Seed: seed, NoTurns: true})
		}
		suite.Add(r)
		if testing.Verbose() && seed%100 == 99 {
			logf(t, "Searching, at seed %d.", seed+1)
		}
		if r.Verdict == seedtest.Undecided {
			suite.Stop()
		}
	})

	switch c := suite.Conclude(); {
	case c.Cause.CallsRun:
		return false
	case isSingleSeed() && locks.IsDebugBuild(): // breakpoints work only in this process
		runTestWorker(t, test, c.Cause.task, func(r testRecord) { fmt.Print(r.Stall) })
	case c.Verdict == seedtest.Untested:
		t.Skip("The test skipped itself with each seed, or -run matches none of its subtests.")
	case c.Verdict == seedtest.Passed:
		s.reportPass(c)
	default:
		s.reportFailure(c.Cause, len(c.Tested))
	}
	return true
}

func isSingleSeed() bool {
	_, ok := gotest.SingleSeed()
	return ok
}

// command returns the command for a worker, which selects the same subtests as this process.
func (s *testSearch) command() *exec.Cmd {
	var timeout time.Duration
	if deadline, ok := s.t.Deadline(); ok { // later than this process, so that the timeout is not blamed on a seed
		timeout = time.Until(deadline) + 5*time.Second
	}

	cmd := gotest.Reexec(s.t.Name(), timeout, s.selectionFlags()...)
	cmd.Path = s.program
	cmd.Args = append(cmd.Args, fmt.Sprint("-test.v=", testing.Verbose() && isSingleSeed()))
	return cmd
}

// selectionFlags returns the flags of this process that decide which parts of the test run.
func (s *testSearch) selectionFlags() (flags []string) {
	for _, name := range []string{"test.run", "test.skip"} {
		if pattern := flag.Lookup(name).Value.String(); strings.Contains(pattern, "/") {
			flags = append(flags, "-"+name+"="+pattern)
		}
	}
	if testing.Short() {
		flags = append(flags, "-test.short")
	}
	return flags
}

// run runs a task in a child process.
func (s *testSearch) run(task testTask) *testResult {
	ctx := s.t.Context()
	if !s.cutOff.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, s.cutOff)
		defer cancel()
	}

	task.Test = s.t.Name()
	exit, err := testWorker.Run(ctx, s.command(), task)
	return s.interpret(task, exit, err)
}

// interpret derives a verdict from the results of testWorker.Run.
func (s *testSearch) interpret(task testTask, exit gotest.Exit[testRecord], err error) *testResult {
	r := &testResult{Seed: task.Seed, task: task, output: exit.Output}
	for _, record := range exit.Records {
		r.add(record)
	}

	crash, hasPanicked := goruntime.LastPanic(exit.Output)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		r.isCutOff = true
		r.Raise(seedtest.Undecided, "It did not finish before go test timed out. "+timeoutAdvice)
	case err != nil:
		r.Raise(seedtest.Undecided, "A worker process can't be run: "+err.Error()+".")
	case r.CallsRun, r.Stall != "":
		r.Raise(seedtest.Undecided, r.Stall)
	case !r.Began:
		r.Raise(seedtest.Undecided, fmt.Sprintf("Its process exited before the test began (%v). "+
			"Each run executes init and TestMain again.", exit.State))
	case exit.State.ExitCode() < 0 && !hasPanicked && (r.End == nil || !r.End.Failed):
		r.Raise(seedtest.Undecided, fmt.Sprintf("Its process was killed (%v), perhaps for lack of memory.", exit.State))
	case r.End != nil && !r.End.Failed && exit.State.Success():
		r.Verdict = seedtest.Passed
		if r.End.Skipped {
			r.Raise(seedtest.Untested, "the test skipped itself")
		}
		if strings.Contains(exit.Output, "testing: warning: no tests to run") {
			r.Raise(seedtest.Untested, "-run matches none of its subtests")
		}
		if task.NoTurns {
			r.Warning = "goroutine schedules were not explored, because they block virtual time at a library's mutex."
		}
		if !isSingleSeed() {
			r.output = "" // the suite keeps every result
		}
	case crash.CrossesBubble():
		r.Raise(seedtest.Undecided, "It does something that virtual time does not support.")
	case r.End != nil && r.End.Slowed:
		r.Raise(seedtest.Undecided, "It did not finish in time, possibly because one of its loops was slowed down.")
	case s.rebuildFailure != "":
		r.Raise(seedtest.Undecided,
			"It fails, but its timers are more exact than real ones because "+s.rebuildFailure+".")
	default:
		r.Verdict = seedtest.Failed
	}
	return r
}

// add adds a later record of the same run.
func (r *testRecord) add(later testRecord) {
	r.Began = r.Began || later.Began
	r.CallsRun = r.CallsRun || later.CallsRun
	r.Events = append(lists.Last(r.Events, virtual.MaxEvents), later.Events...)
	r.Stall = cmp.Or(r.Stall, later.Stall)
	r.StallCause = cmp.Or(r.StallCause, later.StallCause)
	r.End = cmp.Or(r.End, later.End)
	if later.Polling != nil {
		r.Polling = later.Polling
	}
}
