package rafttest

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/report"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

// Option configures Run.
type Option func(*settings)

// settings holds the values of the Options passed to Run.
type settings struct {
	members, seeds int
	noCrashes      bool
	decode         func(message any) any
}

// Members sets the size of the cluster. By default, the seed chooses three or five. The flag -castaway.members takes
// precedence.
func Members(n int) Option { return func(s *settings) { s.members = n } }

// Seeds makes Run test the seeds from 0 to n-1. The default is 500, or 50 with -short. The flags -castaway.seeds and
// -castaway.seed take precedence.
func Seeds(n int) Option { return func(s *settings) { s.seeds = n } }

// NoCrashes is for a Raft without persistence. Members are isolated instead of crashed, and their saved state is not
// checked.
func NoCrashes() Option { return func(s *settings) { s.noCrashes = true } }

// Decode is for messages whose fields the test can't read, such as bytes. decode gets a pointer to each request and
// reply, and returns what to read instead: a struct with the field names of Figure 2, or the same pointer. If the name
// of the method does not tell the RPC, add a field Type with a value such as "RequestVote". Members get the original.
func Decode(decode func(message any) any) Option { return func(s *settings) { s.decode = decode } }

// Run tests a Raft with many seeds, each with different faults. It fails the test if a run violates a property of the
// paper, panics or deadlocks. A deviation from Figure 2 that leads to no violation is printed as a warning.
//
// Seeds run in child processes, so that Run survives panics, deadlocks and leaks. With -castaway.seed, that one seed
// runs in the test's own process, where its output is visible and a debugger can stop it.
func Run(t *testing.T, start Start, options ...Option) {
	t.Helper()
	s := settings{seeds: seedtest.DefaultSeeds(500)}
	for _, option := range options {
		option(&s)
	}
	s.members = seedtest.Members(s.members)
	s.noCrashes = s.noCrashes || testedPart < trace.Persistence
	if plain := start; s.decode != nil {
		start = func(n *Node) Raft {
			n.cluster.post(n.id, func() { n.cluster.decode = s.decode }) // callbacks run before requests are read
			return plain(n)
		}
	}
	virtual.OutsideBubble(t, func() {
		t.Helper()
		if task, ok := taskFromEnv(t.Name()); ok {
			runWorker(t, start, task)
			os.Exit(0)
		}
		if seed, ok := seedtest.SingleSeed(); ok {
			runSingleSeed(t, start, seed, s)
		} else {
			newSeedSearch(t, s).run()
		}
	})
}

// runSingleSeed runs one seed in this process.
func runSingleSeed(t *testing.T, start Start, seed uint64, s settings) {
	t.Helper()
	plan := faults.Generate(seed, s.members)
	disabled := func(f faults.Fault) bool { return !seedtest.FaultEnabled(seed, f.Number) }
	plan.Faults = slices.DeleteFunc(plan.Faults, disabled)
	plannedFaults := len(plan.Faults)
	go virtual.Watchdog(false, func(f *trace.Finding) {
		fmt.Fprintln(os.Stderr, report.Text(&trace.Run{Seed: seed, Members: plan.Members, Finding: f}, plannedFaults))
		os.Exit(1)
	})
	var c *cluster
	run, err := simulate(t, start, seed, plan, func(made *cluster) { c, made.noCrashes = made, s.noCrashes })
	if err != nil {
		t.Fatal(err)
	}
	if run.Finding == nil {
		length := run.Length.Round(time.Millisecond)
		text := fmt.Sprintf("Seed %d: no violation found in %v of virtual time.", seed, length)
		reportPass(t, text, c.finalCoverage(), 0)
		return
	}
	reportFailure(t, run, len(plan.Faults))
}

// VirtualTime runs the tests of a package in virtual time, so that tests which mostly sleep take seconds instead of
// minutes. The tests need no change. It is called by TestMain:
//
//	func TestMain(m *testing.M) { rafttest.VirtualTime(m) }
//
// Everything must happen within the process: virtual time stalls while a test waits for a network, a file or another
// process.
func VirtualTime(m *testing.M) { virtual.RunTests(m) }
