package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/internal/tail"
	"github.com/castaway-kv/castaway/raftsim"
)

// realTimeNotice is part of every report of a failure under random faults.
const realTimeNotice = "Runs use real time, so a seed reproduces the faults but not how they interleave with the " +
	"program's requests."

// program runs against the cluster of a session. It returns how it has failed, such as "exit status 1", or "". If ctx
// stops it, the error is that of ctx.
type program func(ctx context.Context, s *session, output io.Writer) (failure string, err error)

// suite runs COMMAND once for each seed.
type suite struct {
	*options
	*seedtest.Suite[*result]
	printer *printer
	// program is runCommand, except in tests.
	program program
	started time.Time
	// abort ends all runs because of an error of the environment.
	abort context.CancelCauseFunc
	// finished counts the seeds that have ended, for the progress lines.
	finished atomic.Int64
	// failedReruns counts the reruns whose files are kept, to give each its own file name.
	failedReruns atomic.Int64
	// isRerunning is set once all seeds have ended. Any later run repeats a seed with fewer faults.
	isRerunning bool
	// main is the failure that is described in detail, or nil.
	main *seedtest.Shrunk[*result]
}

func newSuite(o *options, stdout, stderr io.Writer) *suite {
	s := &suite{
		options: o, Suite: seedtest.NewSuite[*result](o.plan),
		printer: &printer{out: stdout, progress: cli.NewProgress(stderr, false)}, started: time.Now(),
	}
	s.KeepGoing = true
	s.program = s.runCommand
	return s
}

// run runs all seeds, shrinks the main failure, and writes the reports. After an interrupt, it reports on the seeds
// that have finished. An error means that the environment, not COMMAND, has failed.
func (s *suite) run(ctx context.Context) (cli.ExitStatus, error) {
	if err := s.prepareDirectory(); err != nil {
		return 0, err
	}

	// ctx ends early after a signal, or if a run passes an error of the environment to s.abort.
	ctx, s.abort = context.WithCancelCause(ctx)
	defer s.abort(nil)

	s.Run(s.jobs, func(seed uint64) { s.runSeed(ctx, seed) })
	s.isRerunning = true

	if r := s.mainFailure(); r != nil {
		s.printer.printf("%s", s.formatFailure(r))
		s.main = seedtest.Unshrunk(r) // in case shrink does nothing
		s.shrink(ctx, r)
		s.printer.printf("%s", s.formatCause(r))
	}

	if c := s.Conclude(); c.Verdict == seedtest.Passed {
		s.warnOfStorm(ctx, c.Tested)
	}
	return s.finish(context.Cause(ctx))
}

// warnOfStorm adds a warning to the passed runs in which COMMAND has reacted to a fault with a storm of requests.
func (s *suite) warnOfStorm(ctx context.Context, passed []*result) {
	// Reruns take real time, so don't search for the faults that cause a storm. That leaves one rerun, without faults.
	const shrinkTime = 0
	keepNoFiles := func(*result) string { return "" }
	inject.WarnOfStorm(passed, shrinkTime, func(r *result, none seedtest.Selection) *result {
		s.printer.printf("Rerunning without faults (seed %d) to tell a request storm from a busy program.\n", r.Seed)
		return s.runTrial(ctx, trial{r.Seed, none}, "--faults none", keepNoFiles)
	})
}

// finish writes the reports, prints the result, and returns the exit status. cause says why the runs were canceled, or
// is nil. A failure takes precedence over an error of the environment, and that over a signal.
func (s *suite) finish(cause error) (cli.ExitStatus, error) {
	status := exitStatus[s.Conclude().Verdict]
	err := cause
	// A signal cancels the runs with its exit status as the cause. That is no error.
	signal, isInterrupted := errors.AsType[cli.ExitStatus](cause)
	if isInterrupted {
		err = nil
	}
	if s.out != "" {
		err = errors.Join(err, s.writeReports())
	}

	switch {
	case status == cli.StatusBug:
	case slices.ContainsFunc(s.Results(), func(r *result) bool { return r.Verdict == seedtest.Failed }):
		status = cli.StatusFailed
	case err != nil:
		status = cli.StatusEnvironment
	case isInterrupted:
		status = signal
	}
	s.printResult(status, isInterrupted, err)
	return status, err
}

// maxListedSeeds is the largest suite whose remaining seeds are still listed after an interrupt.
const maxListedSeeds = 100_000

// runSeed runs COMMAND with the faults of a seed, and records the result.
func (s *suite) runSeed(ctx context.Context, seed uint64) {
	r := s.runTrial(ctx, trial{seed, s.only}, fmt.Sprint("seed ", seed), func(*result) string {
		return fmt.Sprint("seed-", seed)
	})
	r.Seed = seed
	s.Add(r)
	if r.Verdict == seedtest.Failed {
		cli.MarkFailed(ctx)
	}

	// After an interrupt, the remaining seeds are listed as not run, unless there are too many.
	if ctx.Err() != nil && (s.Count == 0 || s.Count > maxListedSeeds) {
		s.Stop()
	}

	if r.Verdict != seedtest.NotRun {
		s.printer.printf("%s\n", s.formatProgress(r, s.finished.Add(1)))
	}
}

// shrink searches for fewer faults with which the run r still fails, and stores the result in s.main. It does nothing
// if r has no random faults, or if the user has selected them with --faults.
func (s *suite) shrink(ctx context.Context, r *result) {
	isWanted := s.only == nil && s.shrinkFor > 0 && ctx.Err() == nil
	if !isWanted || r.Verdict != seedtest.Failed || len(r.Faults) == 0 {
		return
	}
	if s.out != "" {
		// Write the reports now too, in case a CI system kills the job during the reruns. finish writes them again, and
		// reports any error.
		_ = s.writeReports()
	}

	// Reruns are slow, and most failures follow from one fault shortly before the end. So only the last few faults
	// are suspects, each of which is tried on its own.
	suspects := r.Selection()
	slices.Reverse(suspects)
	suspects = lists.First(suspects, max(2, s.jobs-1))

	s.printer.printf("\nShrinking the %s of the run with seed %d, for at most %v (--shrink-for):\n",
		english.Count(len(r.Faults), "fault"), r.Seed, s.shrinkFor)
	ctx, cancel := context.WithTimeout(ctx, s.shrinkFor)
	defer cancel()
	var control atomic.Pointer[inject.Result]
	rerun := func(only seedtest.Selection) *result {
		again := s.rerun(ctx, r, only)
		if only.IsNone() {
			control.Store(&again.Result)
		}
		return again
	}
	s.main = seedtest.Shrinker[*result]{Rerun: rerun, Suspects: suspects, Workers: s.jobs}.Shrink(ctx, r)
	s.main.Smallest.OmitHazardsOf(control.Load())

	// A rerun may have exposed a bug in Castaway, which must then decide the suite's verdict.
	if s.main.Smallest.Verdict == seedtest.Bug {
		r.report(seedtest.Bug, s.main.Smallest.Reason)
	}
}

// rerun runs COMMAND with some of the faults of a failed run. It keeps the files of a rerun that may be reported.
func (s *suite) rerun(ctx context.Context, failed *result, only seedtest.Selection) *result {
	label := fmt.Sprintf("--faults %v", only)
	r := s.runTrial(ctx, trial{failed.Seed, only}, label, func(r *result) string {
		if !r.FailsLike(&failed.Outcome) && r.Verdict != seedtest.Bug {
			return ""
		}
		return fmt.Sprintf("seed-%d-rerun-%d", r.Seed, s.failedReruns.Add(1))
	})

	switch {
	case r.Verdict == seedtest.NotRun:
	case r.FailsLike(&failed.Outcome):
		s.printer.printf("  %s: fails\n", label)
	case r.Verdict == seedtest.Passed:
		s.printer.printf("  %s: passes\n", label)
	default:
		s.printer.printf("  %s: another result: %s\n", label, r.Reason)
	}
	return r
}

// runTrial runs COMMAND against a new cluster, and shows its progress under label. If the run does not pass, its files
// get the name that fileName returns, unless that is "". The verdict is NotRun if ctx ends first.
func (s *suite) runTrial(ctx context.Context, t trial, label string, fileName func(*result) string) *result {
	if ctx.Err() != nil {
		return &result{}
	}

	// Any error below comes from the environment, and ends the whole suite.
	var err error
	defer func() {
		if err != nil && ctx.Err() == nil {
			s.abort(err)
		}
	}()

	var log *eventLog
	if s.verbose {
		log = newEventLog()
		defer log.start(s.printer)()
	}
	session, err := newSession(ctx, s.options, t, log)
	if err != nil {
		return &result{}
	}
	defer session.close()

	r, output, err := s.runProgram(ctx, session, label)
	if r == nil {
		return &result{}
	}
	if !s.isRerunning {
		err = session.saveFiles()
	}
	if r.Verdict != seedtest.Passed || (s.isRerunning && len(r.Faults) == 0) {
		r.Describe(session.cluster.Recorder())
	}
	if r.Verdict == seedtest.Passed {
		return r
	}

	r.output = colorCodes.ReplaceAllString(lastLines(output, maxReportedLines), "")
	if s.out != "" {
		r.name = fileName(r)
	}
	if r.name != "" {
		base := filepath.Join(s.out, r.name)
		err = errors.Join(err, writeFile(base+".scenario", session.writeScenario),
			cli.WriteFile(base+".log", []byte(output), 0o666))
	}
	return r
}

// colorCodes matches the escape sequences that color text in a terminal.
var colorCodes = regexp.MustCompile(`\x1b\[[\d;]*m`)

// runProgram runs s.program, ends the session, and returns the result of both, or nil if ctx ends first.
func (s *suite) runProgram(ctx context.Context, session *session, label string) (r *result, output string, err error) {
	kept := &tail.Buffer{Limit: maxOutputBytes}
	var out io.Writer = kept
	if s.streamsOutput() {
		out = io.MultiWriter(kept, s.printer)
	} else {
		defer s.printer.showStatus(func() string {
			return fmt.Sprintf("%s: %s, %s", label, english.Count(session.cluster.Summary().Requests, "request"),
				english.Count(len(session.cluster.Faults()), "fault"))
		})()
	}

	session.awaitLeader(ctx)
	started := time.Now()
	limited, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	failure, err := s.program(limited, session, out)
	elapsed := time.Since(started)
	timedOut := errors.Is(err, context.DeadlineExceeded)
	wasInjecting := session.cluster.IsInjecting()
	session.end()
	if ctx.Err() != nil || (err != nil && !timedOut) {
		return nil, "", err
	}

	if timedOut {
		failure = fmt.Sprint("the test command timed out after ", s.timeout)
		if wasInjecting {
			failure += ", while random faults were still on: it might just need a longer --timeout"
		}
	} else if failure != "" {
		failure = "the test command ended with " + failure
	}
	r = session.check(failure)
	r.elapsed = elapsed
	return r, formatOutput(kept), nil
}

// awaitLeader waits for the first election. It gives up after a while, because the scenario in FILE may prevent one.
func (s *session) awaitLeader(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_ = s.cluster.Await(ctx, func(w *raftsim.World) bool { return w.Leader() != 0 })
}

// runCommand is the program that serves the session's cluster over TCP, and runs COMMAND.
func (s *suite) runCommand(ctx context.Context, session *session, output io.Writer) (failure string, err error) {
	if err := session.listen(ctx); err != nil {
		return "", err
	}
	if s.playground {
		session.openPlayground(s.printer)
	}
	return runProcess(ctx, s.command, append(session.environment(), seedtest.NoSettings...), output)
}

// streamsOutput reports whether the output of COMMAND is printed at once, rather than after a failure.
func (s *suite) streamsOutput() bool { return s.verbose || (s.Count == 1 && !s.isRerunning) }

// mainFailure returns the run that decides the exit status, or nil if there is nothing to show. Among equals it is the
// shortest run, which is the easiest to read and to shrink.
func (s *suite) mainFailure() (main *result) {
	verdict := s.Conclude().Verdict
	if verdict == seedtest.Passed {
		return nil
	}

	for _, r := range s.Results() {
		if r.Verdict == verdict && (main == nil || r.elapsed < main.elapsed) {
			main = r
		}
	}
	return main
}

// formatTally counts the runs by their verdicts, as in "20 runs: 2 failed, 18 passed".
func (s *suite) formatTally() string {
	if s.Count == 1 {
		return s.Conclude().Verdict.String()
	}

	counts := map[string]int{}
	for _, r := range s.Results() {
		verdict, _ := s.Assess(r)
		counts[verdict.String()]++
	}
	var parts []string
	for _, label := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[label], " ", label))
	}
	return fmt.Sprintf("%s: %s", english.Count(len(s.Results()), "run"), strings.Join(parts, ", "))
}

// repeatCommand returns the shell command that runs the smallest failure again.
func (s *suite) repeatCommand(failure *seedtest.Shrunk[*result]) string {
	only := s.only
	if failure.Smallest != failure.Original {
		only = failure.Smallest.Selection()
	}

	args := slices.Concat([]string{"castaway", "cluster"}, s.sharedArgs)
	if s.random {
		args = append(args, "--seed", fmt.Sprint(failure.Original.Seed))
	}
	if only != nil {
		args = append(args, "--faults", only.String())
	}
	return syntax.ShellJoin(slices.Concat(args, []string{"--"}, s.command))
}
