package rafttest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Option configures Run.
type Option func(*settings)

// settings holds the values of the Options passed to Run.
type settings struct {
	members, seeds int
	noCrashes      bool
	decode         func(message any) any
}

// Members sets the size of the cluster. By default, the seed chooses three or five. The -castaway.members flag takes
// precedence.
func Members(n int) Option { return func(s *settings) { s.members = n } }

// Seeds makes [Run] test the seeds from 0 to n-1. The default is 500, or 50 with -short. The flag -castaway.seeds and
// the environment variable CASTAWAY_SEEDS take precedence. [Many machines] describes other ways to select seeds.
//
// [Many machines]: https://github.com/castaway-kv/castaway/blob/main/docs/test/many-machines.md
func Seeds(n int) Option { return func(s *settings) { s.seeds = n } }

// NoCrashes lets you test a Raft that has no persistence. Members are isolated instead of crashed, and their saved
// state is not checked.
func NoCrashes() Option { return func(s *settings) { s.noCrashes = true } }

// Decode lets the checker read messages whose fields it doesn't recognize, such as encoded bytes. decode receives a
// pointer to each request and reply. It should return a struct with the field names from Figure 2 of the Raft paper, or
// the same pointer if the message needs no conversion. Members still receive the original message.
//
// If the RPC method's name doesn't identify the kind of message, give the struct a Type field with a value such as
// "RequestVote".
func Decode(decode func(message any) any) Option { return func(s *settings) { s.decode = decode } }

// Run tests the Raft that start creates. By default, it simulates 500 runs, each with a different seed and therefore
// different faults. The test fails if a run panics, deadlocks, or violates a property from the Raft paper. Breaking a
// rule of the paper's Figure 2 without violating a property causes only a warning.
//
// The runs take place in child processes so that Run can survive panics, deadlocks, and leaked goroutines. For these
// processes, Run rebuilds the test with mutexes that work in virtual time, without changing your source files. Your
// code's output is hidden unless you select a single seed with the -castaway.seed flag.
//
// With -short, Run performs 50 runs, and with -race, it also finds data races. By default, the seed chooses three or
// five members. To see the output of a single run that passes, add -v.
func Run(t *testing.T, start Start, options ...Option) {
	t.Helper()
	if testWorker.Task != nil { // bubbles can't be nested
		testWorker.Write(testRecord{CallsRun: true})
		os.Exit(0)
	}

	s := settings{seeds: gotest.DefaultSeeds(500)}
	for _, option := range options {
		option(&s)
	}
	s.members = gotest.Members(s.members)
	s.noCrashes = s.noCrashes || testedPart < trace.Persistence

	plain := start
	if s.decode != nil {
		start = func(n *Node) Raft {
			n.cluster.post(n.id, func() { n.cluster.decode = s.decode }) // callbacks run before requests are read
			return plain(n)
		}
	}

	call := gotest.IdentifyCall(t)
	// A child process runs the same test, and finds its task in the environment.
	if task := worker.Task; task != nil {
		if task.Call == call {
			runWorker(t, start, *task)
			os.Exit(0)
		}
		return
	}

	prepareSearch(t)
	if seed, ok := gotest.SingleSeed(); ok {
		runSingleSeed(t, start, seed, s)
	} else {
		newSeedSearch(t, call, s).run()
	}
}

// prepareSearch warns of an unknown Go. With -castaway.debug, it builds the test, and skips t.
func prepareSearch(t *testing.T) {
	t.Helper()
	if *debugFlag != "" {
		if err := locks.BuildForDebugger(t.Context(), t.TempDir(), *debugFlag); err != nil {
			t.Fatal(err)
		}
		t.Skipf("built %s", *debugFlag)
	}

	if _, err := goruntime.Goroutines(); err != nil {
		fmt.Fprintf(os.Stderr, "warning: %v, so it can't explain deadlocks, hangs, and panics.\n", err)
	}
}

var debugFlag = flag.String("castaway.debug", "",
	"rafttest: write a test binary for a debugger such as dlv to this `file`")

// rebuild returns the test binary with mutexes that work in virtual time. If it can't be built, it returns this binary
// and the reason.
func rebuild(t *testing.T) (program, failure string) {
	program, err := locks.Rebuild(t.Context(), t.TempDir())
	if err != nil {
		return os.Args[0], "the test can't be rebuilt with simulated mutexes and realistic timers: " + err.Error()
	}
	return program, ""
}

// runSingleSeed runs one seed, in this process if it needs no rebuild.
func runSingleSeed(t *testing.T, start Start, seed uint64, s settings) {
	t.Helper()
	// unexplored is the reason why the rebuild has failed, or "". After a failure, no goroutine is paused.
	program, unexplored := rebuild(t)
	if self, _ := os.Executable(); unexplored == "" && program != self {
		gotest.RunIn(t, program)
		return
	}

	plan := s.plan(seed, gotest.Faults(seed))
	if len(plan.Faults) < len(gotest.Faults(seed)) {
		t.Fatalf("rafttest: -castaway.faults=%v: seed %d does not have all these faults", gotest.Faults(seed), seed)
	}

	ctx, stopWatching := context.WithCancel(context.Background())
	defer stopWatching()
	go watchForStall(ctx, func(stall goruntime.Stall) {
		fmt.Fprintln(os.Stderr, "This Raft could not be tested.", failure.FormatStall(stall))
		os.Exit(1)
	})

	var c *cluster
	run, err := simulate(t, start, seed, plan, func(made *cluster) {
		c = made
		c.noCrashes = s.noCrashes
		c.inspects = true
		c.mayPause = unexplored == ""
		c.coverage.Unexplored = unexplored
	})
	if err != nil {
		t.Fatal(err)
	}

	if c.undecided != "" && !run.Finding.IsViolation() {
		t.Fatalf("This Raft could not be tested. With seed %d, %s", seed, c.undecided)
	}
	if run.Finding == nil {
		length := run.Length.Round(time.Millisecond)
		text := fmt.Sprintf("Seed %d: no violation found in %v of virtual time.", seed, length)
		reportPass(t, text, c.finalCoverage(), 0)
		return
	}

	if reason := blameTimers(run, unexplored); reason != "" {
		t.Fatal("This Raft could not be tested.", reason)
	}
	reportFailure(t, run)
}
