package virtual

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
)

// RunTests runs each test of m in its own synctest bubble. It implements rafttest.VirtualTime.
func RunTests(m *testing.M) {
	status, err := runRebuilt()
	if err != nil {
		fmt.Fprintln(os.Stderr, "warning: timers fire exactly on time, which real ones never do:", err)
	} else if status != nil {
		os.Exit(status.ExitCode())
	}

	tests, ok := goruntime.Tests(m)
	if !ok {
		fmt.Fprintf(os.Stderr,
			"warning: rafttest.VirtualTime does not work with %s yet, so the tests run in real time.\n",
			runtime.Version())
	}
	for i, test := range tests {
		tests[i].F = func(t *testing.T) { runInBubble(t, test.F) }
	}
	m.Run()
}

// runRebuilt runs the tests in a build with substituted timers. It returns nil if this process needs none.
func runRebuilt() (*os.ProcessState, error) {
	if testing.CoverMode() != "" {
		return nil, errors.New("a test with -cover can't be rebuilt")
	}
	dir, err := os.MkdirTemp("", "castaway")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	program, err := locks.Rebuild(context.Background(), dir, "")
	if self, _ := os.Executable(); err != nil || program == self {
		return nil, err
	}

	cmd := exec.CommandContext(context.Background(), program, os.Args[1:]...) //nolint:gosec // this test
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	err = cmd.Run()
	if cmd.ProcessState == nil {
		return nil, err
	}
	return cmd.ProcessState, nil
}

// runInBubble runs test in a synctest bubble, and watches from outside the bubble for stalls of virtual time.
func runInBubble(t *testing.T, test func(*testing.T)) {
	e := bubbleExit{make(chan func()), make(chan bool)}
	bubbleExits.Store(t.Name(), e)
	began, took := time.Now(), startBubble(t, test)

	interval := time.Second
	for {
		select {
		case virtual := <-took:
			if virtual > 0 { // rafttest.Run spends no time in this bubble
				_, _ = fmt.Fprintf(t.Output(), "%v of virtual time in %v\n",
					virtual.Round(time.Millisecond), time.Since(began).Round(time.Millisecond))
			}
			return
		case f := <-e.functions:
			// The test has called OutsideBubble.
			e.returned <- returnsNormally(f)
		case <-time.After(interval):
			checkProgress(t, interval)
			interval *= 2 // analyzing many stacks is expensive
		}
	}
}

// startBubble starts a test in a bubble. When the test returns, the channel receives its duration in virtual time.
//
// The bubble is then abandoned. The test gets the outer t, because the bubble's own t prints nothing until the bubble
// ends.
func startBubble(t *testing.T, test func(*testing.T)) (took chan time.Duration) {
	took, never := make(chan time.Duration), make(chan struct{})
	go synctest.Test(t, func(*testing.T) {
		began, returned := time.Now(), make(chan struct{})
		go func() {
			defer close(returned) // also after t.FailNow
			defer runCleanups(t)
			test(t)
		}()
		<-returned
		took <- time.Since(began)
		// Waiting for a channel from outside freezes the bubble's clock, so leaked goroutines never wake.
		<-never
	})
	return took
}

// checkProgress fails t if a mutex stalls virtual time. If I/O does instead, it prints a warning once
// interval, the real time since the last check, exceeds two seconds.
func checkProgress(t *testing.T, interval time.Duration) {
	all, err := goruntime.Goroutines()
	stall := goruntime.Diagnose(all)
	if stall.Cause == goruntime.Mutex {
		_, _ = fmt.Fprintln(t.Output(), failure.FormatStall(stall))
		t.FailNow()
	}

	// Waits for channels from outside are normal here: t.Parallel does that, and so does an abandoned bubble.
	isNoIO := func(g goruntime.Goroutine) bool { return g.State != goruntime.OnIO }
	stall.Culprits = slices.DeleteFunc(stall.Culprits, isNoIO)
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: warning: a stall of virtual time would go unnoticed: %v\n", t.Name(), err)
	} else if len(stall.Culprits) > 0 && interval > 2*time.Second {
		fmt.Fprintln(os.Stderr, t.Name()+":", failure.FormatStall(stall))
	}
}

// runCleanups cancels the test's context and runs its cleanup functions. That must happen inside the bubble, because
// they close channels that were created there.
func runCleanups(t *testing.T) {
	goruntime.RunCleanups(t)
	if goruntime.HasParallelSubtests(t) {
		fmt.Fprintf(os.Stderr,
			"rafttest.VirtualTime can't run the subtests of %s in parallel. Remove t.Parallel from them.\n", t.Name())
		os.Exit(2)
	}
}

// bubbleExit lets a test inside a synctest bubble run functions outside it. The test sends a function on functions,
// and then receives from returned: false means that the function called t.FailNow.
type bubbleExit struct {
	functions chan func()
	returned  chan bool
}

// bubbleExits maps the name of each test in a synctest bubble to the channels (a bubbleExit) through which it runs
// functions outside.
var bubbleExits sync.Map

// OutsideBubble calls f outside the synctest bubble in which RunTests may have placed test t. That lets f start its
// own bubble, since bubbles can't be nested.
func OutsideBubble(t *testing.T, f func()) {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	found, ok := bubbleExits.Load(test)
	if !ok {
		f()
		return
	}

	e := found.(bubbleExit) //nolint:forcetypeassert // nothing else is stored
	e.functions <- f
	if !<-e.returned {
		// f has called t.FailNow or t.SkipNow in another goroutine, so end the test's goroutine too.
		runtime.Goexit()
	}
}

// returnsNormally calls f, and reports whether it returned rather than calling runtime.Goexit.
func returnsNormally(f func()) bool {
	done := make(chan bool)
	go func() {
		returned := false
		defer func() { done <- returned }()
		f()
		returned = true
	}()
	return <-done
}
