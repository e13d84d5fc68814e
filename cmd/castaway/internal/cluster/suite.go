package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/tail"
	"github.com/castaway-kv/castaway/raftsim"
)

// realTimeNotice is part of every report of a failure under random faults.
const realTimeNotice = "Runs are in real time: a seed repeats the faults, but not how they interleave with the " +
	"program's requests."

// program runs against the cluster of a session. It returns how it has failed, such as "exit status 1", or "". If ctx
// stops it, the error is that of ctx.
type program func(ctx context.Context, s *session, output io.Writer) (failure string, err error)

// suite runs COMMAND once for each seed.
type suite struct {
	*options
	printer *printer
	// program is runCommand, except in tests.
	program program
	started time.Time
	// results has an element for each seed. It is nil if the seed's run did not finish.
	results []*result
	// shrunk is the outcome of shrinking the main failure, or nil.
	shrunk *shrinking
	// failedReruns numbers the files of reruns.
	failedReruns atomic.Int64
}

func newSuite(o *options, stdout, stderr io.Writer) *suite {
	s := &suite{options: o, printer: newPrinter(stdout, stderr), started: time.Now(), results: make([]*result, o.seeds)}
	s.program = s.runCommand
	return s
}

// run runs all seeds, shrinks the main failure, and writes the reports. After an interrupt, it reports on the seeds
// that have finished. An error means that the environment, not COMMAND, has failed.
func (s *suite) run(ctx context.Context) (cli.ExitStatus, error) {
	if err := s.prepareDirectory(); err != nil {
		return 0, err
	}
	err := s.runSeeds(ctx)
	if r := s.mainFailure(); r != nil && err == nil {
		s.printer.printf("%s", s.formatFailure(r))
		err = s.shrink(ctx, r)
		s.printer.printf("%s", s.formatRepetition(r))
	}
	status, conclusion := s.conclude()
	if s.seeds > 1 || conclusion != s.label(s.results[0]) { // otherwise it has just been printed
		s.printer.printf("\n%s\n", conclusion)
	}
	if s.out != "" {
		if err = errors.Join(err, s.writeReports()); err == nil {
			s.printer.printf("report: %s\n", filepath.Join(s.out, indexFile))
		}
	}
	if interrupted, ok := errors.AsType[cli.ExitStatus](context.Cause(ctx)); ok {
		status = interrupted
	}
	return status, err
}

// shrink sets s.shrunk, if the failure r may depend on random faults that the user has not chosen.
func (s *suite) shrink(ctx context.Context, r *result) (err error) {
	if r.status != statusFailed || len(r.faults) == 0 || s.only != nil || s.shrinkFor == 0 || ctx.Err() != nil {
		return nil
	}
	if s.out != "" { // now too, in case a CI system does not wait
		if err := s.writeReports(); err != nil {
			return err
		}
	}
	s.printer.printf("\nShrinking the %s of seed %d, for at most %v:\n",
		english.Count(len(r.faults), "fault"), r.seed, s.shrinkFor)
	s.shrunk, err = shrink(ctx, r, s.shrinkFor, s.jobs, s.rerun)
	return err
}

// runSeeds fills s.results, with s.jobs runs at a time. It stops at the first error of the environment.
func (s *suite) runSeeds(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	indexes := make(chan int, s.seeds)
	for i := range s.seeds {
		indexes <- i
	}
	close(indexes)
	var jobs sync.WaitGroup
	var mu sync.Mutex
	var firstErr error
	finished := 0
	for range s.jobs {
		jobs.Go(func() {
			for i := range indexes {
				seed := s.seed + uint64(i)
				r, err := s.runTrial(ctx, trial{seed, s.only}, fmt.Sprint("seed ", seed), func(*result) string {
					return fmt.Sprint("seed-", seed)
				})
				mu.Lock()
				s.results[i] = r
				if r != nil {
					finished++
					s.printer.printf("%s\n", s.formatProgress(r, finished))
				}
				if err != nil && firstErr == nil {
					firstErr = err
					cancel()
				}
				mu.Unlock()
			}
		})
	}
	jobs.Wait()
	return firstErr
}

// rerun runs COMMAND with some of the faults of a failed run. It keeps the files of a rerun that fails in the same way.
func (s *suite) rerun(ctx context.Context, failed *result, only faultIDs) (*result, error) {
	label := fmt.Sprintf("--faults %v", only)
	r, err := s.runTrial(ctx, trial{failed.seed, only}, label, func(r *result) string {
		if !isSameFailure(r, failed) {
			return ""
		}
		return fmt.Sprintf("seed-%d-rerun-%d", r.seed, s.failedReruns.Add(1))
	})
	switch {
	case r == nil:
	case isSameFailure(r, failed):
		s.printer.printf("  %s: fails\n", label)
	case r.status == statusPassed:
		s.printer.printf("  %s: passes\n", label)
	default:
		s.printer.printf("  %s: another result: %s\n", label, r.reason)
	}
	return r, err
}

// runTrial runs COMMAND against a new cluster, and shows its progress under label. If the run does not pass, its files
// get the name that fileName returns, unless that is "". The result is nil if ctx ends first.
func (s *suite) runTrial(ctx context.Context, t trial, label string, fileName func(*result) string) (*result, error) {
	if ctx.Err() != nil {
		return nil, nil
	}
	var log *eventLog
	if s.verbose {
		log = newEventLog()
		defer log.start(s.printer)()
	}
	session, err := newSession(ctx, s.options, t, log)
	if err != nil {
		return nil, unlessCanceled(ctx, err)
	}
	defer session.close()
	r, output, err := s.runProgram(ctx, session, label)
	if r == nil {
		return nil, unlessCanceled(ctx, err)
	}
	if t.only.String() == s.only.String() { // not a rerun
		err = session.saveFiles()
	}
	if r.status == statusPassed {
		return r, err
	}
	r.output = colorCodes.ReplaceAllString(lastLines(output, maxReportedLines), "")
	r.narrative = session.cluster.Narrative()
	if s.out != "" {
		r.name = fileName(r)
	}
	if r.name != "" {
		base := filepath.Join(s.out, r.name)
		err = errors.Join(err, writeFile(base+".scenario", session.writeScenario),
			cli.WriteFile(base+".log", []byte(output), 0o666))
	}
	return r, err
}

// colorCodes matches the escape sequences that color text in a terminal.
var colorCodes = regexp.MustCompile(`\x1b\[[\d;]*m`)

func unlessCanceled(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// runProgram runs s.program, ends the session, and returns the result of both, or nil if ctx ends first.
func (s *suite) runProgram(ctx context.Context, session *session, label string) (r *result, output string, err error) {
	kept := &tail.Buffer{Limit: maxOutputBytes}
	var out io.Writer = kept
	if s.streamsOutput(session.trial) {
		out = io.MultiWriter(kept, s.printer)
	} else {
		defer s.printer.showStatus(func() string {
			return fmt.Sprintf("%s: %s, %s", label, english.Count(session.cluster.Summary().Requests, "request"),
				english.Count(len(session.injector.injected()), "fault"))
		})()
	}
	session.awaitLeader(ctx)
	started := time.Now()
	limited, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	failure, err := s.program(limited, session, out)
	elapsed := time.Since(started)
	timedOut := errors.Is(err, context.DeadlineExceeded)
	session.end()
	if ctx.Err() != nil || err != nil && !timedOut {
		return nil, "", err
	}
	if timedOut {
		failure = fmt.Sprint("COMMAND timed out after ", s.timeout)
	} else if failure != "" {
		failure = "COMMAND ended with " + failure
	}
	r = session.check(failure)
	r.elapsed = elapsed
	return r, formatOutput(kept), nil
}

// awaitLeader waits for the first election, but not for ever, because FILE may prevent it.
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
	return runProcess(ctx, s.command, session.environment(), output)
}

// streamsOutput reports whether the output of COMMAND in t is printed at once, rather than after a failure.
func (s *suite) streamsOutput(t trial) bool {
	return s.verbose || s.seeds == 1 && t.only.String() == s.only.String()
}

// mainFailure returns the result that decides the exit status, or nil if all have passed. Among equals it is the
// shortest run, which is the easiest to read and to shrink.
func (s *suite) mainFailure() (main *result) {
	for _, r := range s.results {
		switch {
		case r == nil || r.status == statusPassed:
		case main == nil, outranks(r.status, main.status), r.status == main.status && r.elapsed < main.elapsed:
			main = r
		}
	}
	return main
}

// missedFaults reports whether r was meant to have random faults, but passed without any fault.
func (s *suite) missedFaults(r *result) bool {
	wanted := s.random && s.only.String() != noFaults
	return wanted && r.status == statusPassed && len(r.faults) == 0 && !r.chosen.HasFaults
}

// noFaultsReason explains a run for which missedFaults is true.
const noFaultsReason = "COMMAND ended before the first fault"

// conclude returns the exit status, and a sentence about all seeds.
func (s *suite) conclude() (cli.ExitStatus, string) {
	var labels []string
	counts := map[string]int{}
	for _, r := range s.results {
		label := s.label(r)
		if counts[label]++; counts[label] == 1 {
			labels = append(labels, label)
		}
	}
	slices.Sort(labels)
	var parts []string
	for _, label := range labels {
		parts = append(parts, fmt.Sprint(counts[label], " ", label))
	}
	tally := labels[0]
	if s.seeds > 1 {
		tally = fmt.Sprintf("%d seeds: %s", s.seeds, strings.Join(parts, ", "))
	}
	switch r := s.mainFailure(); {
	case r != nil:
		return r.status, tally
	case counts[labelNotRun] > 0:
		return statusUntested, tally
	case counts[labelNoFaults] == s.seeds:
		return statusUntested, "nothing was tested: " + noFaultsReason + "; keep it sending requests for 10 s or more"
	}
	return statusPassed, tally
}

const (
	labelNotRun   = "not run"
	labelNoFaults = "passed without faults"
)

// label names the outcome of a seed in a few words. r may be nil.
func (s *suite) label(r *result) string {
	switch {
	case r == nil:
		return labelNotRun
	case s.missedFaults(r):
		return labelNoFaults
	}
	return map[cli.ExitStatus]string{
		statusPassed: "passed", statusFailed: "failed", statusInvalid: "invalid", statusUntested: "not tested",
		statusBug: "hit a bug in Castaway",
	}[r.status]
}

// repeatCommand returns the shell command that runs t again.
func (s *suite) repeatCommand(t trial) string {
	args := slices.Concat([]string{"castaway", "cluster"}, s.sharedArgs)
	if s.random {
		args = append(args, "--seed", fmt.Sprint(t.seed))
	}
	if t.only != nil {
		args = append(args, "--faults", t.only.String())
	}
	return shellJoin(slices.Concat(args, []string{"--"}, s.command))
}

var needsNoQuotes = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// shellQuote returns word as a single word of a POSIX shell.
func shellQuote(word string) string {
	if needsNoQuotes.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

func shellJoin(args []string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = shellQuote(arg)
	}
	return strings.Join(quoted, " ")
}
