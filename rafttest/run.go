package rafttest

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

// Option changes how a Raft is tested.
type Option func(*settings)

type settings struct {
	members, seeds int
	noCrashes      bool
}

// Members sets the number of members. Without it, most runs have three, and some have five.
func Members(n int) Option { return func(s *settings) { s.members = n } }

// Seeds makes Run test the seeds from 0 to n-1. The default is 500, or 50 with -short. The flags -castaway.seeds and
// -castaway.seed take precedence.
func Seeds(n int) Option { return func(s *settings) { s.seeds = n } }

// NoCrashes is for a Raft that can't restart yet, because it saves nothing. Members are cut off where they would crash, and nobody looks
// at what they save.
func NoCrashes() Option { return func(s *settings) { s.noCrashes = true } }

// Run tests a Raft in many runs, each with other faults. It fails the test if a property of the paper breaks, and if a run differs from
// Figure 2 in a way that can break one.
//
// The runs are made by other processes of the same test, so that a panic, a deadlock or a leak only ends one of them.
func Run(t *testing.T, start Start, options ...Option) {
	t.Helper()
	s := settings{seeds: seedtest.DefaultSeeds(500)}
	for _, option := range options {
		option(&s)
	}
	s.members = seedtest.Members(s.members)
	virtual.OutsideBubble(t, func() {
		t.Helper()
		if task, ok := taskFor(t.Name()); ok {
			work(t, start, task)
			os.Exit(0)
		}
		if seed, ok := seedtest.SingleSeed(); ok {
			replay(t, start, seed, s)
		} else {
			newSearch(t, s).run()
		}
	})
}

// replay makes one run within this process, so that a debugger can stop it.
func replay(t *testing.T, start Start, seed uint64, s settings) {
	t.Helper()
	plan := faults.Draw(seed, s.members)
	disabled := func(f faults.Fault) bool { return !seedtest.FaultEnabled(seed, f.Number) }
	plan.Faults = slices.DeleteFunc(plan.Faults, disabled)
	before := len(plan.Faults)
	go virtual.Watchdog(false, func(f *trace.Finding) {
		fmt.Fprintln(os.Stderr, text(&trace.Run{Seed: seed, Members: plan.Members, Finding: f}, before))
		os.Exit(1)
	})
	run, err := bubble(t, start, seed, plan, func(c *cluster) { c.noCrashes = s.noCrashes })
	if err != nil {
		t.Fatal(err)
	}
	if run.Finding == nil {
		say(t, "Seed %d: nothing broke in %v of virtual time.", seed, run.Length.Round(time.Millisecond))
		return
	}
	report(t, run, len(plan.Faults))
}

// VirtualTime runs the tests of a package in virtual time, so that tests which mostly sleep take seconds instead of minutes. The tests
// need no change. It is called by TestMain:
//
//	func TestMain(m *testing.M) { rafttest.VirtualTime(m) }
//
// Everything must happen within the process: time stands still while a test waits for a network, a file or another process.
func VirtualTime(m *testing.M) { virtual.RunTests(m) }
