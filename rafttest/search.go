package rafttest

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/tail"
	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// seedsPerWorker is the number of seeds that one child process runs. It is small because goroutines leaked by the Raft
// under test accumulate in the process.
const seedsPerWorker = 20

// maxUndecided is the number of runs without a verdict that ends the search, or the shrinking. Recognizing a busy loop
// or a flood of messages takes seconds each time.
const maxUndecided = 5

// seedSearch looks for the lowest failing seed, using one worker process per CPU.
type seedSearch struct {
	t        *testing.T
	settings settings
	dir      string
	queue    *seedtest.Queue

	mu   sync.Mutex
	runs int
	// firstViolation is the run with the lowest seed that violated a property, or nil if none did.
	firstViolation *trace.Run
	// warnings holds, for each mistake, the run with the lowest seed that deviated from Figure 2 without a violation.
	warnings   []*trace.Run
	coverage   trace.Coverage
	dataRace   *trace.Finding
	setupError string
	fileCount  atomic.Int64
	// program is the test binary that workers run.
	program string
	// untestable says why there is no verdict: virtual time has stalled even without pauses, or a run is undecided.
	untestable string
	// undecidedRuns and undecidedReruns count the runs without a verdict while searching and while shrinking.
	undecidedRuns, undecidedReruns int
	// lastProgress is when the search began, or last logged its progress.
	lastProgress time.Time
}

// newSeedSearch prepares a search for a failing seed among the seeds that s selects.
func newSeedSearch(t *testing.T, s settings) *seedSearch {
	t.Helper()
	search := &seedSearch{t: t, settings: s, dir: t.TempDir(), queue: seedtest.NewQueue(t, s.seeds)}
	search.program, search.coverage.Unexplored = rebuild(t)
	search.lastProgress = time.Now()
	return search
}

// run tests all queued seeds, minimizes the faults of the lowest failing seed, and reports the result.
func (s *seedSearch) run() {
	s.t.Helper()
	s.queue.RunBatches(seedsPerWorker, func(from, to uint64) { s.runBatch(workerTask{From: from, To: to}) })
	found := s.conclude()
	s.writeJSON(found)
	switch {
	case s.setupError != "":
		s.t.Fatal(s.setupError)
	case found != nil:
		reportFailure(s.t, found, len(faults.Generate(found.Seed, s.settings.members).Faults))
	case s.untestable != "":
		s.t.Error("This Raft could not be tested.", s.untestable)
	default:
		reportPass(s.t, fmt.Sprintf("%d runs: no violation found.", s.runs), s.coverage, len(s.warnings))
	}
}

// runBatch tests the seeds in [t.From, t.To) in a child process, and adds the results to s. If that process exits
// early, a new one takes the remaining seeds.
func (s *seedSearch) runBatch(t workerTask) {
	for t.From < t.To {
		s.mu.Lock()
		t.To, t.Pauses = min(t.To, s.queue.End()), s.coverage.Unexplored == ""
		s.mu.Unlock()
		r := s.spawnWorker(t)
		s.mu.Lock()
		s.runs += r.runs
		s.coverage.Add(r.coverage)
		for _, run := range r.failures {
			s.addFailure(run)
		}
		s.dataRace = cmp.Or(s.dataRace, r.dataRace)
		if r.setupError != "" && s.setupError == "" {
			s.setupError = r.setupError
			s.queue.StopAt(0)
		}
		t.From = max(r.nextSeed, t.From+1)
		if r.stall != "" && t.Pauses { // a pause under a library's mutex may be the cause, so try again without
			s.coverage.Unexplored, t.From = "they stall the test. "+strings.TrimSuffix(r.stall, "."), t.From-1
		} else if reason := cmp.Or(r.stall, r.undecided); reason != "" { // another seed may still show a violation
			s.untestable = cmp.Or(s.untestable, reason)
			if s.undecidedRuns++; s.undecidedRuns >= maxUndecided {
				s.queue.StopAt(0)
			}
		}
		s.mu.Unlock()
	}
}

// addFailure records a run with a finding. A violation cancels higher seeds, since only the lowest failing seed is
// reported. The caller holds s.mu.
func (s *seedSearch) addFailure(run *trace.Run) {
	if run.Finding.DeviationOnly {
		s.warnings = append(s.warnings, run)
		slices.SortFunc(s.warnings, func(a, b *trace.Run) int {
			return cmp.Or(cmp.Compare(a.Finding.Mistake, b.Finding.Mistake), cmp.Compare(a.Seed, b.Seed))
		})
		s.warnings = slices.CompactFunc(s.warnings, sameFinding)
		return
	}
	if base := faults.BaseSeed(run.Seed); s.firstViolation == nil || base < faults.BaseSeed(s.firstViolation.Seed) {
		s.firstViolation = run
		s.queue.StopAt(base)
	}
}

// conclude returns the failed run to report, with as few faults as possible. If there is none, it prints the warnings.
func (s *seedSearch) conclude() *trace.Run {
	s.t.Helper()
	for i := 0; i < len(s.warnings) && s.firstViolation == nil; i++ {
		s.warnings[i] = s.shrink(s.warnings[i]) // this may come across a violation
	}
	if s.firstViolation != nil {
		s.warnings = nil
		return s.shrink(s.firstViolation)
	}
	for _, run := range s.warnings {
		reportFailure(s.t, run, len(faults.Generate(run.Seed, s.settings.members).Faults))
	}
	if s.dataRace != nil {
		return &trace.Run{Finding: s.dataRace}
	}
	return nil
}

// spawnWorker runs a task in a child process and returns its results.
func (s *seedSearch) spawnWorker(t workerTask) workerResults {
	s.logProgress()
	t.Test, t.Members, t.NoCrashes = s.t.Name(), s.settings.members, s.settings.noCrashes
	t.ResultFile = filepath.Join(s.dir, fmt.Sprint(s.fileCount.Add(1)))
	text, err := json.Marshal(t)
	if err != nil {
		return workerResults{setupError: err.Error()}
	}
	var output tail.Buffer
	run := seedtest.Reexec(t.Test, 0)
	run.Path = s.program
	run.Env = append(run.Env, taskEnv+"="+string(text), "GOTRACEBACK=all")
	run.Stdout, run.Stderr = &output, &output
	_ = run.Run() // the result file shows how far the worker got
	lines, err := readRecords(t.ResultFile)
	if err != nil {
		return workerResults{setupError: fmt.Sprintf("rafttest: the worker process exited before its first run: %v\n%s",
			err, output.Bytes())}
	}
	return collectResults(t, lines, output.Bytes())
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

// shrink repeats failedRun with fewer and fewer faults, and returns the smallest run with the same finding. That run
// has happened twice with exactly the faults that it lists, or else it is failedRun, marked as unrepeatable.
func (s *seedSearch) shrink(failedRun *trace.Run) *trace.Run {
	best := s.repeat(failedRun)
	if best != nil {
		fails := func(list []faults.Fault) bool {
			if s.undecidedReruns >= maxUndecided {
				return false
			}
			run := s.rerun(failedRun, list)
			same := run != nil && sameFinding(best, run)
			if same {
				best = run
			}
			return same
		}
		for list := []faults.Fault(nil); !slices.Equal(list, s.injectedFaults(best)); {
			list = s.injectedFaults(best) // removing one fault can make an earlier one removable
			minimize.List(slices.Clone(list), fails)
		}
		best = s.repeat(best)
	}
	if best == nil {
		failedRun.Unrepeatable = true
		return failedRun
	}
	if s.undecidedReruns < maxUndecided { // otherwise it may not need its faults
		check.ExplainByFaults(best, s.injectedFaults(best))
	}
	return best
}

// sameFinding reports whether b violates the same property as a, and keeps the evidence for a's mistake, if it has one.
func sameFinding(a, b *trace.Run) bool {
	f, g := a.Finding, b.Finding
	return f.Property == g.Property && (f.Mistake == "" || f.Mistake == g.Mistake)
}

// injectedFaults returns the planned faults that happened in run. These are what its replay command selects.
func (s *seedSearch) injectedFaults(run *trace.Run) []faults.Fault {
	return slices.DeleteFunc(faults.Generate(run.Seed, s.settings.members).Faults, func(f faults.Fault) bool {
		return !slices.ContainsFunc(run.Faults, func(happened trace.Fault) bool { return happened.Number == f.Number })
	})
}

// repeat does what the replay command of run does. It returns the new trace, or nil if something else happens.
func (s *seedSearch) repeat(run *trace.Run) *trace.Run {
	again := s.rerun(run, s.injectedFaults(run))
	if again == nil || !sameFinding(run, again) || len(run.Events) > 0 && run.Length != again.Length {
		return nil
	}
	return again
}

// rerun runs the seed of run with the given faults in a child process, and returns the trace, or nil if it has no
// finding. It records the first violation, so that one which appears while a warning is shrunk fails the test.
func (s *seedSearch) rerun(run *trace.Run, list []faults.Fault) *trace.Run {
	r := s.spawnWorker(workerTask{
		From: run.Seed, To: run.Seed + 1, Plan: &faults.Plan{Members: run.Members, Faults: list},
		Stream: run.Hash == "", Pauses: true,
	})
	if r.stall != "" || r.undecided != "" {
		s.undecidedReruns++
	}
	if len(r.failures) == 0 {
		return nil
	}
	if s.firstViolation == nil && !r.failures[0].Finding.DeviationOnly {
		s.firstViolation = r.failures[0]
	}
	return r.failures[0]
}

var jsonFlag = flag.String("castaway.json", "", "rafttest: append the result to this `file`, as a line of JSON")

// writeJSON appends the test's result to the file that -castaway.json names, if any. failedRun is nil if all seeds
// passed.
func (s *seedSearch) writeJSON(failedRun *trace.Run) {
	if *jsonFlag == "" {
		return
	}
	r := trace.Result{Test: s.t.Name(), Runs: s.runs, Coverage: s.coverage, SetupError: s.setupError}
	if failedRun == nil {
		r.Untestable = s.untestable
	} else {
		run := *failedRun
		run.Events = nil
		r.Failure = &run
	}
	for _, run := range s.warnings {
		r.Warnings = append(r.Warnings, *run)
		r.Warnings[len(r.Warnings)-1].Events = nil
	}
	file, err := os.OpenFile(*jsonFlag, os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		err = errors.Join(json.NewEncoder(file).Encode(r), file.Close())
	}
	if err != nil {
		s.t.Fatal(err)
	}
}
