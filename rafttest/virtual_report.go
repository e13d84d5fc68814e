package rafttest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/rafttest/internal/explain"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// reportPass prints how many seeds have passed, and the warnings.
func (s *testSearch) reportPass(c seedtest.Conclusion[*testResult]) {
	var length time.Duration
	var all trace.Coverage
	for _, r := range c.Tested {
		length += r.End.Length
		all.Add(trace.Coverage{Polling: r.Polling})
	}
	logf(s.t, "%s%s passed, in %v of virtual time.",
		c.Cause.output, english.Count(len(c.Tested), "run"), length.Round(time.Millisecond))

	warnings := slices.Concat(c.Warnings, trace.FormatPolling(all.Polling))
	if s.rebuildFailure != "" {
		warnings = append(warnings, "Not explored: goroutine schedules, because "+s.rebuildFailure+".")
	}
	for _, warning := range warnings {
		gotest.Announce(s.t, warning)
	}
}

// reportFailure fails the test with the report of a run that has failed, or has no verdict.
func (s *testSearch) reportFailure(r *testResult, passed int) {
	s.t.Fail()
	f := explain.TestFailure{Test: s.t.Name(), Seed: r.Seed, Summary: r.Reason}
	f.Headline = fmt.Sprintf("This test has no verdict with seed %d", r.Seed)
	label := "To try it again"
	if r.Verdict == seedtest.Failed {
		// The log of a test is lost if it is interrupted, unlike its standard output.
		fmt.Printf("%s fails with seed %d. Running it again.\n", s.t.Name(), r.Seed)
		var repeated, runs int
		r, repeated, runs = s.repeat(r)
		f.Headline = r.formatHeadline()
		f.Summary = fmt.Sprintf("It failed in the same way in %d of %d further runs.", repeated, runs)
		switch repeated {
		case repetitions:
			label = "To reproduce"
		case runs:
			f.Notes = []string{"There was no time for more runs before go test timed out."}
		default:
			f.Notes = []string{"The command below might pass. The seed doesn't control select, map order, " +
				"math/rand/v2, mutexes in libraries, or a build with -race."}
		}
	}
	if passed > 0 {
		f.Summary += " It passed with " + english.Count(passed, "other seed") + "."
	}

	f.Causes = r.causes()
	f.Output = selectOutput(r.output)
	f.Events = r.Events
	f.Notes = append(f.Notes, trace.FormatPolling(r.Polling)...)
	if r.Polling != nil {
		f.Notes = append(f.Notes, "If the test failed because something took too long, the slowdown might be why.")
	}

	command := s.formatCommand(r.Seed)
	text, page := f.Format(command)
	logf(s.t, "%s\nHTML report: %s\n%s: %s", text, gotest.SaveReport(s.t, ".html", []byte(page)), label, command)
}

// formatCommand returns the command that runs the test with one seed.
func (s *testSearch) formatCommand(seed uint64) string {
	flags := append([]string{gotest.SeedFlag(seed)}, s.selectionFlags()...)
	if hasRaceDetector() {
		flags = append(flags, "-race")
	}
	return gotest.Command(s.t.Name(), append(flags, "-count=1")...) // a pass must not be cached
}

// repetitions is how often a failing seed is run again.
const repetitions = 2

// repeat counts in how many of its runs the seed of r fails in the same way again. It returns r, or if that has
// crashed, a repetition with its events.
func (s *testSearch) repeat(r *testResult) (best *testResult, repeated, runs int) {
	for ; runs < repetitions; runs++ {
		task := r.task
		task.Stream = r.End == nil && !task.Stream
		again := s.run(task)
		if again.isCutOff {
			break
		}
		if again.Verdict != seedtest.Failed || again.signature() != r.signature() {
			continue
		}

		repeated++
		if task.Stream {
			r = again
		}
	}
	return r, repeated, runs
}

var (
	// testLogLine matches the first line of a message of t.Error or t.Log.
	testLogLine = regexp.MustCompile(`(?m) {4}\S+\.go:\d+: .*$`)
	address     = regexp.MustCompile(`0x[0-9a-f]+`)
)

// signature identifies a failure by its exact virtual time and the test's log, or else by the message of its crash.
func (r *testResult) signature() string {
	if r.End != nil {
		return fmt.Sprint(r.End.Length, testLogLine.FindAllString(address.ReplaceAllString(r.output, ""), -1))
	}
	return failure.Crash(r.output).Last().String()
}

func (r *testResult) formatHeadline() string {
	switch {
	case r.End == nil:
		return fmt.Sprintf("The test crashes with seed %d", r.Seed)
	case r.End.TimedOut:
		return fmt.Sprintf("With seed %d, the test did not end within %v of virtual time",
			r.Seed, r.End.Length.Round(time.Second))
	default:
		return fmt.Sprintf("The test fails with seed %d, after %s of virtual time",
			r.Seed, trace.FormatTime(r.End.Length))
	}
}

// causes returns the events of a crash, a data race or a long wait for a mutex.
func (r *testResult) causes() (events []*trace.Event) {
	if r.End != nil {
		events = r.End.Waits
	}
	if (r.End == nil && r.Stall == "" && !r.isCutOff) || goruntime.HasRace(r.output) {
		events = append(events, failure.Crash(r.output).Events...)
	}
	return events
}

// selectOutput returns the lines to show of a worker's output: all for a single seed, or else the last ones that the
// program has printed, and the test's log.
func selectOutput(output string) []string {
	split := func(text string) []string {
		return strings.FieldsFunc(strings.TrimSuffix(text, "FAIL\n"), func(r rune) bool { return r == '\n' })
	}
	if isSingleSeed() {
		return split(output)
	}

	const maxPrinted = 10
	printed, log, _ := strings.Cut(goruntime.BeforePanic(output), "--- FAIL: ")
	_, log, _ = strings.Cut(log, "\n")
	lines := split(printed)
	if len(lines) > maxPrinted {
		lines = append([]string{"… (the command below shows more)"}, lines[len(lines)-maxPrinted:]...)
	}
	return append(lines, split(log)...)
}
