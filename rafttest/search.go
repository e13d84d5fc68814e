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
	"sync"
	"testing"

	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/tail"
	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

const (
	// seedsPerWorker is the number of seeds that one child process runs. It is small because goroutines leaked by the
	// Raft under test accumulate in the process.
	seedsPerWorker = 20
	// seedsAfterDeviation is how many more seeds are tried after a run breaks a rule in Figure 2 of the Raft paper
	// without harm, in the hope of finding a run that violates a property.
	seedsAfterDeviation = 100
)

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
	// firstDeviation is the run with the lowest seed that broke a rule of the Raft paper without violating a property,
	// or nil if none did.
	firstDeviation *trace.Run
	// electionsOnly is set if the Raft under test gives proposals no log index, so only its elections were tested.
	electionsOnly bool
	// undecidedRuns counts the runs in which the linearizability checker ran out of budget.
	undecidedRuns int
	// noReentrancy is set after a deadlock in Apply. In later seeds, state machines then don't call back into the
	// Raft, so that other mistakes can be found.
	noReentrancy bool
	dataRace     *trace.Finding
	setupError   string
	fileCount    int
}

// newSeedSearch prepares a search for a failing seed among the seeds that s selects.
func newSeedSearch(t *testing.T, s settings) *seedSearch {
	t.Helper()
	return &seedSearch{t: t, settings: s, dir: t.TempDir(), queue: seedtest.NewQueue(t, s.seeds)}
}

// run tests all queued seeds, minimizes the faults of the lowest failing seed, and reports the result.
func (s *seedSearch) run() {
	s.t.Helper()
	s.queue.RunBatches(seedsPerWorker, func(from, to uint64) { s.runBatch(workerTask{From: from, To: to}) })
	found := cmp.Or(s.firstViolation, s.firstDeviation)
	if found != nil {
		found = s.shrink(found)
	} else if s.dataRace != nil {
		found = &trace.Run{Finding: s.dataRace}
	}
	s.writeJSON(found)
	switch {
	case s.setupError != "":
		s.t.Fatal(s.setupError)
	case found != nil:
		reportFailure(s.t, found, len(faults.Generate(found.Seed, s.settings.members).Faults))
	case s.undecidedRuns > 0:
		s.t.Errorf(
			"%d runs: no violation found, but linearizability is undecided in %d of them: the history is too complex.",
			s.runs, s.undecidedRuns)
	case s.electionsOnly:
		logf(s.t, "%d runs: no violation found. Only elections were tested, because Start gives commands no index yet.",
			s.runs)
	default:
		logf(s.t, "%d runs: no violation found.", s.runs)
	}
}

// runBatch tests the seeds in [t.From, t.To) in a child process, and adds the results to s. If that process exits
// early, a new one takes the remaining seeds.
func (s *seedSearch) runBatch(t workerTask) {
	for t.From < t.To {
		s.mu.Lock()
		t.To, t.NoReentrancy = min(t.To, s.queue.End()), s.noReentrancy
		s.mu.Unlock()
		r := s.spawnWorker(t)
		s.mu.Lock()
		s.runs += r.runs
		s.electionsOnly = s.electionsOnly || r.electionsOnly
		s.undecidedRuns += r.undecidedRuns
		for _, run := range r.failures {
			s.addFailure(run)
		}
		if r.dataRace != nil && s.dataRace == nil {
			s.dataRace = r.dataRace
		}
		if r.setupError != "" && s.setupError == "" {
			s.setupError = r.setupError
			s.queue.StopAt(0)
		}
		s.mu.Unlock()
		t.From = max(r.nextSeed, t.From+1)
	}
}

// addFailure records a failed run, and cancels higher seeds, since only the lowest failing seed is reported. The
// caller holds s.mu.
func (s *seedSearch) addFailure(run *trace.Run) {
	if run.Finding.DeviationOnly {
		s.noReentrancy = s.noReentrancy || run.Hash == "" // a deadlocked run has no hash
		if s.firstDeviation == nil || run.Seed < s.firstDeviation.Seed {
			s.firstDeviation = run
			s.queue.StopAt(run.Seed + seedsAfterDeviation)
		}
		return
	}
	if s.firstViolation == nil || run.Seed < s.firstViolation.Seed {
		s.firstViolation = run
		s.queue.StopAt(run.Seed)
	}
}

// spawnWorker runs a task in a child process and returns its results.
func (s *seedSearch) spawnWorker(t workerTask) workerResults {
	t.Test, t.Members, t.NoCrashes = s.t.Name(), s.settings.members, s.settings.noCrashes
	t.ResultFile = s.newResultFile()
	text, err := json.Marshal(t)
	if err != nil {
		return workerResults{setupError: err.Error()}
	}
	var output tail.Buffer
	run := seedtest.Reexec(t.Test, 0)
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

// newResultFile returns an unused file name in the test's temporary directory.
func (s *seedSearch) newResultFile() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fileCount++
	return filepath.Join(s.dir, fmt.Sprint(s.fileCount))
}

// shrink repeats failedRun with fewer and fewer faults, and returns the smallest run that still violates the same
// property.
func (s *seedSearch) shrink(failedRun *trace.Run) *trace.Run {
	plan := faults.Generate(failedRun.Seed, s.settings.members)
	best := failedRun
	stream := len(failedRun.Events) == 0
	if stream {
		best = cmp.Or(s.rerun(failedRun.Seed, &plan, true), failedRun)
	}
	// Start shrinking from only the faults that the failing run injected. Other planned faults may have been disabled
	// in that run, and including them would change it.
	needed := slices.DeleteFunc(plan.Faults, func(f faults.Fault) bool {
		return !slices.ContainsFunc(best.Faults, func(happened trace.Fault) bool { return happened.Number == f.Number })
	})
	fails := func(list []faults.Fault) bool {
		run := s.rerun(failedRun.Seed, &faults.Plan{Members: plan.Members, Faults: list}, stream)
		same := run != nil && run.Finding.Property == failedRun.Finding.Property &&
			run.Finding.DeviationOnly == failedRun.Finding.DeviationOnly
		if same {
			best, needed = run, list
		}
		return same
	}
	for list := needed; ; { // removing one fault can make an earlier one removable
		shorter := minimize.List(list, fails)
		if len(shorter) == len(list) {
			break
		}
		list = shorter
	}
	snapshots := slices.ContainsFunc(needed, func(f faults.Fault) bool { return f.Action == faults.Snapshots })
	f := best.Finding
	explained := f.Mistake == failure.StaleIndices || f.Mistake == failure.IndexBeforeLog
	if snapshots && f.Property == "NoPanic" && !explained {
		check.WrongIndexAfterSnapshot.Explain(f)
	} else if snapshots && f.Mistake == "" {
		f.Mistake = "something about snapshots: without them, the run passes"
	}
	return best
}

// rerun runs seed with the faults of plan in a child process, and returns the trace, or nil if the run passes. stream
// makes the trace survive a crash of that process.
func (s *seedSearch) rerun(seed uint64, plan *faults.Plan, stream bool) *trace.Run {
	r := s.spawnWorker(workerTask{From: seed, To: seed + 1, Plan: plan, Stream: stream})
	if len(r.failures) == 0 {
		return nil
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
	r := trace.Result{Test: s.t.Name(), Runs: s.runs, SetupError: s.setupError}
	if failedRun != nil {
		run := *failedRun
		run.Events = nil
		r.Failure = &run
	}
	line, err := json.Marshal(r)
	if err != nil {
		s.t.Fatal(err)
	}
	file, err := os.OpenFile(*jsonFlag, os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		_, err = file.Write(append(line, '\n'))
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		s.t.Fatal(err)
	}
}
