package simtest

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/report/runpage"
)

// Recover ends all faults, waits for the functions passed to [Cluster.Go], and then waits until the members have
// caught up with a stable leader. The test fails if they don't. It also stops any workloads for good. You need to call
// it only before assertions about the final state, since the cluster also recovers when the test ends.
func (c *Cluster) Recover() {
	c.t.Helper()
	defer c.enter()()
	for faults := -1; faults != c.faults; { // those functions can inject more faults
		c.awaitTurn()
		c.do(action.Settle{Within: settleWithin, DrainAfter: drainAfter})
		faults = c.faults
		c.awaitTasks()
	}
	c.await(c.world.HasFinishedSettling)
}

// finish heals and checks the cluster when the test ends. It fails only through Fatalf, because rapid overlooks an
// Errorf in a cleanup function.
func (c *Cluster) finish() {
	c.t.Helper()
	tb, isGoTest := c.t.(testing.TB)
	if c.t.Failed() || panicOrigin() != "" || (isGoTest && tb.Skipped()) {
		return
	}

	c.requireNoViolation()                // before the recovery, which would make the scenario longer
	for _, s := range c.config.Schedule { // the recovery must follow the faults that Configure has scheduled
		c.sleep(s.At - c.now())
		c.countFault(s.Action)
	}
	c.Recover()

	untested := c.whyUntested()
	_, _ = c.Send(kv.RangeRequest{Span: kv.Prefix("")}) // reveals which unknown outcomes took effect
	facts, checks := c.judge(c.checks)
	if checks.Status() == check.NoVerdict {
		deciding := checks.Deciding()
		if deciding.Need == check.InEveryRun { // it might hide a failure, so rapid must not skip it
			c.t.Fatalf("simtest: NO VERDICT: %s", deciding.Text)
		}
		untested = cmp.Or(untested, deciding.Text)
	}

	switch {
	case c.t.Failed(): // in a function that was passed to Go
		c.t.Fatalf("simtest: the test failed while the cluster was recovering")
	case c.property != nil && (untested != "" || !hasVerdict(facts.CrossCheck)):
		c.skipCase(cmp.Or(untested, facts.CrossCheck.String()))
	case untested != "":
		c.isUntested = true
		c.t.Fatalf("simtest: NO VERDICT: %s", untested)
	case isGoTest && !hasVerdict(facts.CrossCheck):
		gotest.Announce(tb, porcupineWarning)
	}
	skipStreaks.Delete(c.t.Name())
	for _, x := range checks.Notable() {
		c.t.Logf("simtest: %v", x)
	}
}

// skipStreaks maps the name of a property test to the number of cases that it has skipped in a row.
var skipStreaks sync.Map

// skipCase makes rapid discard the current case. panicOrigin knows its name.
//
// If rapid skips too many cases, it fails without showing their output, and a case can't tell that it's the last. So
// the reason goes to standard output after as many skips as rapid allows per check.
func (c *Cluster) skipCase(reason string) {
	const skipsPerCheck = 10
	streak, _ := skipStreaks.LoadOrStore(c.t.Name(), new(atomic.Int64))
	if streak.(*atomic.Int64).Add(1) == skipsPerCheck {
		fmt.Printf("%s: simtest: rapid keeps skipping cases: %s\n", c.t.Name(), reason)
	}
	c.property.Skip("simtest: ", reason)
}

// whyUntested explains why the run so far has tested nothing, or returns "".
func (c *Cluster) whyUntested() string {
	if err := bugs.RequireInjected(c.world.Config()); err != nil {
		return err.Error()
	}

	history := c.world.History()
	hasResponse := func(op linearize.Operation) bool { return op.Outcome == linearize.Completed }
	switch {
	case len(history) == 0 && c.faults == 0 && len(c.checks) == 0:
		return "nothing was tested, because the test sent no request and injected no fault"
	case len(history) > 0 && !slices.ContainsFunc(history, hasResponse):
		_, err := c.world.Result(0)
		return fmt.Sprintf("nothing was tested, because every request was refused or got no response (%v)", err)
	case c.impossibleFaults > 0 && c.faults == 0:
		return "all of the faults were impossible"
	}
	return ""
}

// requireNoViolation ends the test if the run so far violates a built-in property.
func (c *Cluster) requireNoViolation() {
	c.t.Helper()
	c.judge(nil)
}

// judge checks the run so far, also with userChecks, and ends the test if a check fails.
func (c *Cluster) judge(userChecks []func(*raftsim.World) error) (check.Facts, check.List) {
	c.t.Helper()
	facts := checkRun(c.world, userChecks)
	checks := check.Judge(&facts)
	if failure := checks.Failure(); failure != nil {
		c.violation = &runpage.Violation{Property: failure.Subject, Detail: failure.Reason}
		c.t.Fatalf("simtest: %s", failure.Text)
	}
	return facts, checks
}

// reportFailure prints the run if the test has failed.
func (c *Cluster) reportFailure() {
	c.stopTasks()

	// While rapid searches and shrinks, it discards the output. Then it repeats the final case twice, first into a
	// buffer for its fail file.
	out := c.t.Output()
	if _, isBuffer := out.(*bytes.Buffer); c.property != nil && (out == io.Discard || isBuffer) {
		return
	}
	// rapid skips a case by panicking.
	origin := panicOrigin()
	hasPanicked := origin != "" && !strings.HasPrefix(origin, "pgregory.net/rapid.")
	if c.isUntested || (!c.t.Failed() && !hasPanicked) {
		return
	}

	run := c.toCase()
	o, _ := fuzz.Run(&run) // the configuration has already run
	if c.property == nil || c.violation == nil || o.Property != c.violation.Property {
		report(c.t, "The run", &run, run.Annotated(), c.violation)
		return
	}

	// rapid can only change what the test draws. If the failure doesn't need the test's code, our shrinker can go on
	// to remove single requests and members.
	reportShrunk(c.t, &run, o)
	if s, result := replayScenario(run.Annotated(), c.world); s != nil {
		file := gotest.SaveReport(c.t, ".scenario", []byte(s.String()))
		_, _ = fmt.Fprintf(out, "    The run that rapid found (hash %s): %s\n", result.Hash(), file)
	}
}

// toCase ends the current tick and returns the inputs of the run so far.
func (c *Cluster) toCase() fuzz.Case {
	length := max(tick, (c.world.Now()+tick-1)/tick*tick)
	c.world.RunUntil(length)

	run := fuzz.Case{Config: c.config, Length: length, Bug: cmp.Or(c.bug, c.config.Bug)}
	run.Config.Schedule = c.world.Config().Schedule
	run.Check = func(w *raftsim.World) check.Facts { return checkRun(w, nil) }
	return run
}

// panicOrigin returns the function that began the panic which this goroutine is handling, or "" if there is none. A
// cleanup function can't use recover to find that out. The panic of skipCase doesn't count, because the case's other
// clusters must still be checked.
func panicOrigin() (function string) {
	callers := make([]uintptr, 256)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	var previous goruntime.Frame
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if strings.HasSuffix(frame.Function, "(*Cluster).skipCase") {
			return ""
		}
		if previous.IsPanic() {
			function = frame.Function
		}
		previous.Function = frame.Function
	}
	return function
}
