// Package simtest tests a simulated Raft cluster under faults. Every run is deterministic, and both Castaway's own
// checker and porcupine verify that its history is linearizable. To test a program that uses etcd's client, use
// [github.com/castaway-kv/castaway/etcdtest] instead.
//
//	func TestCounter(t *testing.T) {
//		simtest.Scenario(t, `
//			members 5
//			client A B C cas-counter n
//			at 1s partition S1 S2
//			at 2s heal
//			at 3s crash leader
//			run 5s
//			expect increments n`)
//	}
//
// There are four ways to write a test, and [the guide] introduces the last three:
//
//   - [FSM] tests a state machine that you've written for another Raft library, without a cluster.
//   - [Scenario] runs a script with many seeds. A seed is a number that determines all random choices of a run.
//   - [New] returns a cluster that you drive by calling its methods, either directly or through rapid.
//   - [Run] tests your own state machine or workload under random faults.
//
// A failed test prints its run as a scenario, along with commands that replay it and show it in the playground.
//
// # Verdicts
//
// Both checkers give up after a fixed number of steps, so their verdicts don't depend on your machine's speed. If ours
// gives up, the test fails. If porcupine does, the summary counts one verdict fewer (rapid skips the case), and you get
// a warning if it gave up on every run. If the two disagree, the test fails and asks you to report a bug in Castaway.
// If rapid skips every case, it fails with "only generated 0 valid tests", and simtest prints the reason above that.
//
// # Without simtest
//
// simtest is built on raftsim.New, which returns a cluster that advances only when you call its methods. check.Run
// checks everything that has happened so far, and its Err method also reports a scheduled fault that hasn't happened.
// See go doc for the packages raftsim, raftsim/check, and raftsim/scenario.
//
// [the guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/simulated-cluster.md
package simtest

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// Option configures [FSM.Test], [Scenario], [New], or [Run]. An option that doesn't apply fails the test.
type Option func(*settings)

// settings holds the options of one test.
type settings struct {
	// seeds is nil unless the test chooses the number of runs.
	seeds *int
	// bug is the name of the bug to inject, and numBugs counts the Bug options.
	bug       string
	numBugs   int
	checks    []func(*raftsim.World) error
	configure []func(*raftsim.Config)
	// setup holds the statements of all Setup options.
	setup string
}

// Seeds makes [FSM.Test], [Scenario], or [Run] test the seeds from 0 to n-1. The default is 100, or 10 with -short. The
// flag -castaway.seeds and the environment variable CASTAWAY_SEEDS take precedence. [Many machines] describes other
// ways to select seeds.
//
// [Many machines]: https://github.com/castaway-kv/castaway/blob/main/docs/test/many-machines.md
func Seeds(n int) Option { return func(s *settings) { s.seeds = &n } }

// Check adds your own assertion, which is called at the end of each run. The run fails if check returns an error. The
// report uses the function's name as the name of the violated property, so prefer a named function.
// [Scenario] and [Run] call it from several goroutines at once, and again for each run that they try while shrinking.
func Check(check func(*raftsim.World) error) Option {
	if check == nil {
		return nil // readOptions reports it
	}
	return func(s *settings) { s.checks = append(s.checks, check) }
}

// Bug injects one of the [known bugs], such as "local-leader-read", so that you can see whether your test catches it.
// It also accepts a challenge's code or a scenario's `rule` statement. Any other name fails the test, and so does a bug
// that has nothing to change, such as one in locks if no client takes a lock. Many others show only with particular
// requests or faults, such as watches or membership changes.
//
// [known bugs]: https://github.com/castaway-kv/castaway/blob/main/docs/learn/examples.md#known-bugs
func Bug(name string) Option {
	return func(s *settings) {
		s.bug = name
		s.numBugs++
	}
}

// Configure lets you change the configuration before [New] starts the cluster, for example to set the seed, a state
// machine, or clients that run a workload in the background.
func Configure(change func(*raftsim.Config)) Option {
	if change == nil {
		return nil // readOptions reports it
	}
	return func(s *settings) { s.configure = append(s.configure, change) }
}

// Setup gives [New] settings and clients in the [scenario language], such as "client A B fenced-lock mutex data". The
// clients run in the background until [Cluster.Recover] or the end of the test, and the guarantees of their locks,
// leases, and watches are checked. Other statements, such as `at` and `expect`, fail the test. [Configure] can change
// the result.
//
// [scenario language]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
func Setup(statements string) Option { return func(s *settings) { s.setup += statements + "\n" } }

// notInSetup matches the statements that New would ignore or override.
var notInSetup = regexp.MustCompile(
	`(?m)^\s*(members|seed|checker|run|bug|rule|at|goal|hint|offer|expect|variant|with)\s`)

// initialConfig returns the configuration that the Setup options describe.
func (s *settings) initialConfig(t TB, members int) raftsim.Config {
	t.Helper()
	if s.setup == "" {
		return raftsim.DefaultConfig(members)
	}
	if m := notInSetup.FindStringSubmatch(s.setup); m != nil {
		t.Fatalf("simtest: Setup takes only settings and clients, not %q", m[1])
	}

	text := fmt.Sprintf("castaway 1\nmembers %d\nrun 1s\n%s", members, s.setup)
	sc, err := scenario.Parse(text)
	if mistake, ok := errors.AsType[*scenario.Error](err); ok {
		t.Fatalf("simtest: Setup: %s", formatMistake(mistake, text))
	}
	return sc.Config()
}

// readOptions applies options, and fails t if they're invalid. isOneRun is set for New.
func readOptions(t TB, options []Option, isOneRun bool) (s settings) {
	t.Helper()
	for _, option := range options {
		if option == nil {
			t.Fatalf("simtest: an option, or the function passed to Check or Configure, is nil")
		}
		option(&s)
	}

	switch {
	case isOneRun && s.seeds != nil:
		t.Fatalf("simtest: New performs one run, so it doesn't take Seeds: call it in rapid.Check to try many")
	case !isOneRun && (len(s.configure) > 0 || s.setup != ""):
		t.Fatalf("simtest: only New takes Configure and Setup: change the scenario or the configuration itself")
	case s.numBugs > 1:
		t.Fatalf("simtest: a run can have only one Bug: use a subtest for each")
	case s.numBugs == 1:
		empty, _ := scenario.Parse("castaway 1\nrun 1s")
		s.injectBug(t, empty) // the parser knows which names are valid
	}
	return s
}

// injectBug returns sc with the test's bug, if it has one, in place of its own.
func (s *settings) injectBug(t TB, sc *scenario.Scenario) *scenario.Scenario {
	t.Helper()
	if s.numBugs == 0 {
		return sc
	}
	lines := []string{"bug " + kv.Quote(s.bug)}
	if rule.IsStatement(s.bug) {
		lines = strings.Split(s.bug, bugs.Separator)
	}

	sc, err := sc.WithoutBug().WithChanges(lines)
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	return sc
}

// position is a line in a Go file.
type position struct {
	file string
	line int
}

// callSite returns the position from which the user's test has called the caller.
func callSite() position {
	_, file, line, _ := runtime.Caller(2)
	return position{file, line}
}

// String returns the position in the form with which go test begins a message.
func (p position) String() string { return fmt.Sprintf("%s:%d", filepath.Base(p.file), p.line) }
