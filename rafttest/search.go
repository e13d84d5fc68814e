package rafttest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/rafttest/internal/explain"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// seedsPerWorker is the number of seeds that one child process runs. It is small because goroutines leaked by the Raft
// under test accumulate in the process.
const seedsPerWorker = 20

// maxUndecided is the number of runs without a verdict that ends the search. Recognizing a stall or a flood of
// messages takes seconds each time.
const maxUndecided = 5

// These limit the attempts to repeat a run with an inspector, which is slow if logs are long and locks frequent.
const (
	minInspections, maxInspections = 5, 60
	maxInspectionTime              = time.Minute
)

// maxShrinkTime limits the shrinking of a failure, and that of all warnings together.
var maxShrinkTime = flag.Duration("castaway.shrink-for", time.Minute,
	"rafttest: after a failure, spend at most this `time` removing the faults that it doesn't need")

// seedSearch looks for the lowest failing seed, using one worker process per CPU.
type seedSearch struct {
	t        *testing.T
	call     string
	settings settings
	dir      string
	suite    *seedtest.Suite[*result]

	mu   sync.Mutex
	runs int
	// failedRuns counts the runs with a violation.
	failedRuns int
	// warnings holds, for each rule, the run with the lowest seed that deviated from Figure 2 without a violation.
	warnings   []*trace.Run
	coverage   trace.Coverage
	dataRace   *trace.Finding
	setupError string
	// program is the test binary that workers run. rebuildFailure says why it is this one, or is empty.
	program, rebuildFailure string
	// undecidedRuns counts the runs without a verdict.
	undecidedRuns int
	// lastProgress is when the search began, or last logged its progress.
	lastProgress time.Time
}

// result is the outcome of a seed with its follow-ups, or of a rerun.
type result struct {
	seedtest.Outcome
	// run is the trace of a failure.
	run *trace.Run
}

func newResult(seed uint64, v seedtest.Verdict, reason string) *result {
	return &result{Seed: faults.BaseSeed(seed), Verdict: v, Reason: reason}
}

// newFailure returns the result of a run that has a finding.
func newFailure(run *trace.Run) *result {
	r := newResult(run.Seed, seedtest.Failed, explain.Headline(run.Finding))
	r.run = run

	numbers := map[int]bool{} // one fault can pause at several lines
	for _, f := range run.Faults {
		numbers[f.Number] = true
	}
	for _, number := range slices.Sorted(maps.Keys(numbers)) {
		r.Faults = append(r.Faults, seedtest.Fault{ID: fmt.Sprint(number)})
	}
	return r
}

// newSeedSearch prepares a search for a failing seed among the seeds that s selects.
func newSeedSearch(t *testing.T, call string, s settings) *seedSearch {
	t.Helper()
	search := &seedSearch{t: t, call: call, settings: s, dir: t.TempDir(), suite: gotest.NewSuite[*result](t, s.seeds)}
	if search.suite.First > faults.FollowUp/2 { // it would soon reach the seeds that stand for follow-ups
		t.Fatal("rafttest: the first seed is too large: use at most 11 digits")
	}

	search.program, search.rebuildFailure = rebuild(t)
	search.coverage.Unexplored = search.rebuildFailure
	search.lastProgress = time.Now()
	return search
}

// run tests all queued seeds, minimizes the faults of the lowest failing seed, and reports the result.
func (s *seedSearch) run() {
	s.t.Helper()
	s.suite.RunBatches(gotest.Workers(), seedsPerWorker, func(from, to uint64) {
		s.runBatch(workerTask{From: from, To: to})
	})
	found := s.findFailure()

	untestable := ""
	if c := s.suite.Conclude(); found == nil && c.Verdict != seedtest.Passed {
		untestable = c.Reason
		if c.Cause != nil {
			untestable = c.Cause.Reason // it names the follow-up, if that is what has no verdict
		}
	}
	if reason := blameTimers(found, s.rebuildFailure); reason != "" {
		found = nil
		untestable = reason
	}
	s.writeJSON(found, untestable)

	switch {
	case s.setupError != "":
		s.t.Fatal(s.setupError)
	case found != nil:
		reportFailure(s.t, found)
		if *jsonFlag != "" {
			s.survey() // last, so that a timeout does not lose the violation
		}
	case untestable != "":
		s.t.Error("This Raft could not be tested.", untestable)
	default:
		reportPass(s.t, fmt.Sprintf("%d runs: no violation found.", s.runs), s.coverage, len(s.warnings))
	}
}

// runBatch tests the seeds in [t.From, t.To) in a child process, and adds the results to s. If that process exits
// early, a new one takes the remaining seeds.
func (s *seedSearch) runBatch(t workerTask) {
	for t.From < t.To {
		s.logProgress()
		s.mu.Lock()
		// Since the last worker, the search may have been cut short, or pauses turned off.
		t.To = min(t.To, s.suite.End())
		t.Pauses = s.coverage.Unexplored == ""
		s.mu.Unlock()

		t.From = s.addResults(t, s.spawnWorker(t))
	}
}

// addResults records what the worker for t has found, and returns the seed with which to continue.
func (s *seedSearch) addResults(t workerTask, r workerResults) (next uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.runs += r.runs
	s.coverage.Add(r.coverage)
	s.dataRace = cmp.Or(s.dataRace, r.dataRace)
	for _, seed := range r.passed {
		s.suite.Add(newResult(seed, seedtest.Passed, ""))
	}
	if r.setupError != "" && s.setupError == "" {
		s.setupError = r.setupError
		s.suite.Stop()
	}

	// Advance even if the worker has started no run. Its last seed is then next-1.
	next = max(r.nextSeed, t.From+1)
	if r.stall != "" && t.Pauses { // a pause under a library's mutex may be the cause, so try again without
		s.coverage.Unexplored = "they block virtual time. " + strings.TrimSuffix(r.stall, ".")
		next--
	} else if reason := cmp.Or(r.stall, r.undecided); reason != "" { // another seed may still show a violation
		s.suite.Add(newResult(next-1, seedtest.Undecided, reason))
		if s.undecidedRuns++; s.undecidedRuns >= maxUndecided || r.isBusyLoop {
			s.suite.Stop()
		}
	}

	for _, run := range r.findings { // last, because a violation replaces any other result of its seed
		s.addFinding(run)
	}
	return next
}

// addFinding records a run with a violation or a warning. The caller holds s.mu.
func (s *seedSearch) addFinding(run *trace.Run) {
	if run.Finding.IsViolation() {
		s.failedRuns++
		s.suite.Add(newFailure(run))
		// If this fails, the other workers only finish their batches.
		_ = os.WriteFile(filepath.Join(s.dir, failedSeedFile), fmt.Append(nil, faults.BaseSeed(run.Seed)), 0o600)
		return
	}

	// Keep only the lowest seed for each rule.
	s.warnings = append(s.warnings, run)
	slices.SortFunc(s.warnings, func(a, b *trace.Run) int {
		return cmp.Or(cmp.Compare(a.Finding.Property, b.Finding.Property), cmp.Compare(a.Seed, b.Seed))
	})
	s.warnings = slices.CompactFunc(s.warnings, sameFinding)
}

func (s *seedSearch) hasViolation() bool { return s.suite.Conclude().Verdict.IsFailure() }

// findFailure returns the run to report, with as few faults as possible. If there is none, it prints the warnings.
func (s *seedSearch) findFailure() *trace.Run {
	s.t.Helper()
	deadline := time.Now().Add(*maxShrinkTime)
	for i := 0; i < len(s.warnings) && !s.hasViolation(); i++ {
		s.warnings[i] = s.inspect(s.shrink(s.warnings[i], deadline), deadline) // this may come across a violation
	}
	if s.hasViolation() {
		s.warnings = nil
		run := s.suite.Conclude().Cause.run
		if blameTimers(run, s.rebuildFailure) != "" {
			return run
		}

		// The log of a test is lost if it is interrupted, unlike its standard output.
		fmt.Printf("%s fails with seed %d. %s. Shrinking for up to %v.\n",
			s.t.Name(), run.Seed, explain.Headline(run.Finding), maxShrinkTime)
		deadline = time.Now().Add(*maxShrinkTime)
		return s.inspect(s.shrink(run, deadline), deadline)
	}

	for _, run := range s.warnings {
		reportFailure(s.t, run)
	}
	if s.dataRace != nil {
		return &trace.Run{Finding: s.dataRace}
	}
	return nil
}

// spawnWorker runs a task in a child process and returns its results.
func (s *seedSearch) spawnWorker(t workerTask) workerResults {
	t.Call = s.call
	t.Members = s.settings.members
	t.NoCrashes = s.settings.noCrashes
	t.Dir = s.dir
	ctx := context.Background()
	if t.Inspect {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, maxInspectionTime)
		defer cancel()
	}

	// With the flag, another harness in the same test function does not spend its whole budget in each worker.
	run := gotest.Reexec(s.t.Name(), 0, gotest.SeedFlag(t.From))
	run.Path = s.program
	run.Env = append(run.Env, "GOTRACEBACK=all")
	exit, err := worker.Run(ctx, run, t)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return workerResults{}
	case err != nil:
		return workerResults{setupError: "rafttest: can't run a worker process: " + err.Error()}
	case len(exit.Records) == 0:
		return workerResults{setupError: "rafttest: the worker process exited before its first run:\n" + exit.Output}
	}
	return collectResults(t, exit.Records[1:], exit.Output)
}

// logProgress shows with -v, at most every ten seconds, that the search continues.
func (s *seedSearch) logProgress() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if testing.Verbose() && time.Since(s.lastProgress) > 10*time.Second {
		logf(s.t, "Searching. Runs so far: %d.", s.runs)
		s.lastProgress = time.Now()
	}
}

// shrink repeats failedRun with fewer and fewer faults until the deadline, and returns the smallest run with the same
// finding. That run has happened twice with exactly the faults that it lists, or else it is failedRun, marked as
// unrepeatable.
func (s *seedSearch) shrink(failedRun *trace.Run, deadline time.Time) *trace.Run {
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()

	best := newFailure(failedRun)
	rerun := func(only seedtest.Selection) *result {
		run := s.rerun(failedRun, only, false)

		// With the same faults, the run must be the same too. One that has crashed its process has no events yet.
		isRepetition := slices.Equal(only, best.Selection()) && len(best.run.Events) > 0
		if run == nil || !sameFinding(best.run, run) || (isRepetition && run.Length != best.run.Length) {
			// For the shrinker, any other outcome is a pass.
			return newResult(failedRun.Seed, seedtest.Passed, "")
		}
		best = newFailure(run)
		return best
	}

	shrinker := seedtest.Shrinker[*result]{Rerun: rerun}
	if rerun(best.Selection()).Verdict != seedtest.Failed || shrinker.Shrink(ctx, best).IsFlaky() {
		failedRun.Unrepeatable = true
		return failedRun
	}
	best.run.ShrinkingStopped = ctx.Err() != nil
	best.run.PlannedFaults = len(faults.Generate(failedRun.Seed, s.settings.members).Faults)
	return best.run
}

// inspect repeats a run with the members' variables and lines. It returns run itself if that does not repeat. A Raft
// that is not deterministic gets further attempts in the time that shrinking has left.
func (s *seedSearch) inspect(run *trace.Run, deadline time.Time) *trace.Run {
	began := time.Now()
	for i := range maxInspections {
		if time.Since(began) > maxInspectionTime || (i >= minInspections && time.Now().After(deadline)) {
			break
		}
		if again := s.rerun(run, newFailure(run).Selection(), true); again != nil && isSameFailure(run, again) {
			again.Unrepeatable = run.Unrepeatable
			again.ShrinkingStopped = run.ShrinkingStopped
			again.PlannedFaults = run.PlannedFaults
			return again
		}
	}
	return run
}

func sameFinding(a, b *trace.Run) bool { return a.Finding.Property == b.Finding.Property }

// isSameFailure also tells panics apart, so that one of the inspector does not replace that of the program.
func isSameFailure(a, b *trace.Run) bool {
	return sameFinding(a, b) &&
		(a.Finding.Property != trace.NoPanic || slices.Equal(a.Finding.Last().Code, b.Finding.Last().Code))
}

// blameTimers says why the finding of a run is no verdict, or returns "". Only the rebuilt test has realistic timers.
func blameTimers(run *trace.Run, rebuildFailure string) string {
	if run == nil || !run.Finding.Property.IsLiveness() || rebuildFailure == "" {
		return ""
	}
	return fmt.Sprintf("Seed %d makes no progress, but its timers are more exact than real ones because %s",
		run.Seed, rebuildFailure)
}

// plan returns the selected faults of a seed.
func (s *settings) plan(seed uint64, only seedtest.Selection) faults.Plan {
	p := faults.Generate(seed, s.members)
	p.Faults = slices.DeleteFunc(p.Faults, func(f faults.Fault) bool { return !only.Includes(fmt.Sprint(f.Number)) })
	return p
}

// rerun runs the seed of run with the given faults in a child process, and returns the trace, or nil if it has no
// finding. It records the first violation, so that one which appears while a warning is shrunk fails the test.
func (s *seedSearch) rerun(run *trace.Run, only seedtest.Selection, inspect bool) *trace.Run {
	r := s.spawnWorker(workerTask{
		From: run.Seed, To: run.Seed + 1, Plan: new(s.settings.plan(run.Seed, only)),
		// A run without a hash has crashed its process, so its events must be written as they happen.
		Stream: run.Hash == "", Pauses: true, Inspect: inspect,
	})
	if len(r.findings) == 0 {
		return nil
	}

	mayBeOwnPanic := inspect && r.findings[0].Finding.Property == trace.NoPanic
	if !mayBeOwnPanic && r.findings[0].Finding.IsViolation() && !s.hasViolation() {
		s.runs++
		s.failedRuns++
		s.suite.Add(newFailure(r.findings[0]))
	}
	return r.findings[0]
}

// survey continues a search that has failed early. One run can't tell an unfinished Raft from one with a rare bug.
// It appends a result for each run.
func (s *seedSearch) survey() {
	const minRuns, maxFailed = 20, 5 // a run that fails may be slow
	for seed := s.suite.End() + 1; s.runs < minRuns && s.failedRuns < maxFailed; seed++ {
		r := s.spawnWorker(workerTask{
			From: seed, To: seed + 1, Plan: new(s.settings.plan(seed, nil)), Pauses: s.coverage.Unexplored == "",
		})
		if r.runs == 0 || r.undecided != "" {
			break
		}

		failed := 1 - len(r.passed)
		s.runs++
		s.failedRuns += failed
		s.appendJSON(trace.Result{Test: s.t.Name(), Runs: 1, FailedRuns: failed, Coverage: r.coverage})
	}
}

var jsonFlag = flag.String("castaway.json", "", "rafttest: append each test's result to this `file`, as JSON lines")

// writeJSON appends the test's result to the file that -castaway.json names, if any. failedRun is nil if no seed
// has failed. untestable says why that is no pass, or is "".
func (s *seedSearch) writeJSON(failedRun *trace.Run, untestable string) {
	if *jsonFlag == "" {
		return
	}

	r := trace.Result{Test: s.t.Name(), Runs: s.runs, Coverage: s.coverage, SetupError: s.setupError}
	if failedRun == nil {
		r.Untestable = untestable
	} else {
		run := *failedRun
		run.Events = nil
		r.Failure = &run
		r.FailedRuns = s.failedRuns
	}
	for _, run := range s.warnings {
		r.Warnings = append(r.Warnings, *run)
		r.Warnings[len(r.Warnings)-1].Events = nil
	}
	s.appendJSON(r)
}

func (s *seedSearch) appendJSON(r trace.Result) {
	file, err := os.OpenFile(*jsonFlag, os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		err = errors.Join(json.NewEncoder(file).Encode(r), file.Close())
	}
	if err != nil {
		s.t.Fatal(err)
	}
}
