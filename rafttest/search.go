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
	"testing"

	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/tail"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

const (
	// batch is how many runs a process makes: few, because goroutines that tested Rafts leave behind cost memory.
	batch = 20
	// afterDifference is how many runs are still made after one has differed from Figure 2, in the hope that something breaks.
	afterDifference = 100
)

// search looks for the first seed whose run breaks something, with as many processes as there are processors.
type search struct {
	t        *testing.T
	settings settings
	dir      string
	queue    *seedtest.Queue

	mu   sync.Mutex
	runs int
	// broken and differs are the runs with the lowest seeds that found something.
	broken, differs *trace.Run
	// electionsOnly is as in cluster.
	electionsOnly bool
	// undecided is as in results.
	undecided int
	// quiet is as in task, races and problem as in results.
	quiet   bool
	races   *trace.Finding
	problem string
	files   int
}

func newSearch(t *testing.T, s settings) *search {
	t.Helper()
	return &search{t: t, settings: s, dir: t.TempDir(), queue: seedtest.NewQueue(t, s.seeds)}
}

// run makes the runs and reports what was found.
func (s *search) run() {
	s.t.Helper()
	s.queue.RunBatches(batch, func(from, to uint64) { s.make(task{From: from, To: to}) })
	found := cmp.Or(s.broken, s.differs)
	if found != nil {
		found = s.shrink(found)
	} else if s.races != nil {
		found = &trace.Run{Finding: s.races}
	}
	s.save(found)
	switch {
	case s.problem != "":
		s.t.Fatal(s.problem)
	case found != nil:
		report(s.t, found, len(faults.Draw(found.Seed, s.settings.members).Faults))
	case s.undecided > 0:
		s.t.Errorf("%d runs: nothing broke, but in %d of them the answers of clients are too many to judge.", s.runs, s.undecided)
	case s.electionsOnly:
		say(s.t, "%d runs: nothing broke. Only elections were tested, because Start gives commands no index yet.", s.runs)
	default:
		say(s.t, "%d runs: nothing broke.", s.runs)
	}
}

// make lets processes make the runs of a task, and notes the results.
func (s *search) make(t task) {
	for t.From < t.To {
		s.mu.Lock()
		t.To, t.Quiet = min(t.To, s.queue.End()), s.quiet
		s.mu.Unlock()
		r := s.process(t)
		s.mu.Lock()
		s.runs += r.runs
		s.electionsOnly = s.electionsOnly || r.electionsOnly
		s.undecided += r.undecided
		for _, run := range r.found {
			s.found(run)
		}
		if r.races != nil && s.races == nil {
			s.races = r.races
		}
		if r.problem != "" && s.problem == "" {
			s.problem = r.problem
			s.queue.StopAt(0)
		}
		s.mu.Unlock()
		t.From = max(r.next, t.From+1)
	}
}

// found notes a run that found something. Runs with higher seeds no longer matter.
func (s *search) found(run *trace.Run) {
	if run.Finding.Differs {
		s.quiet = s.quiet || run.Hash == "" // it has never ended
		if s.differs == nil || run.Seed < s.differs.Seed {
			s.differs = run
			s.queue.StopAt(run.Seed + afterDifference)
		}
		return
	}
	if s.broken == nil || run.Seed < s.broken.Seed {
		s.broken = run
		s.queue.StopAt(run.Seed)
	}
}

// process starts this test again as a process with a task.
func (s *search) process(t task) results {
	t.Test, t.Members, t.NoCrashes = s.t.Name(), s.settings.members, s.settings.noCrashes
	t.Out = s.file()
	text, err := json.Marshal(t)
	if err != nil {
		return results{problem: err.Error()}
	}
	var output tail.Buffer
	run := seedtest.Reexec(t.Test, 0)
	run.Env = append(run.Env, taskVariable+"="+string(text), "GOTRACEBACK=all")
	run.Stdout, run.Stderr = &output, &output
	_ = run.Run() // what matters is in the file
	lines, err := readLines(t.Out)
	if err != nil {
		return results{problem: sentence("rafttest: the process that makes the runs has ended at once: %v\n%s", err, output.Bytes())}
	}
	return collect(t, lines, output.Bytes())
}

// file returns a new name in the test's directory.
func (s *search) file() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.files++
	return filepath.Join(s.dir, fmt.Sprint(s.files))
}

// shrink removes the faults without which the same thing happens.
func (s *search) shrink(found *trace.Run) *trace.Run {
	plan := faults.Draw(found.Seed, s.settings.members)
	best := found
	stream := len(found.Events) == 0
	if stream {
		best = cmp.Or(s.again(found.Seed, &plan, true), found)
	}
	// Those that never happened can't matter. Some were left out of the run on purpose, and would change it.
	needed := slices.DeleteFunc(plan.Faults, func(f faults.Fault) bool {
		return !slices.ContainsFunc(best.Faults, func(happened trace.Fault) bool { return happened.Number == f.Number })
	})
	fails := func(list []faults.Fault) bool {
		run := s.again(found.Seed, &faults.Plan{Members: plan.Members, Faults: list}, stream)
		same := run != nil && run.Finding.Property == found.Finding.Property && run.Finding.Differs == found.Finding.Differs
		if same {
			best, needed = run, list
		}
		return same
	}
	for list := needed; ; { // what could not be removed at first may be superfluous later
		shorter := minimize.List(list, fails)
		if len(shorter) == len(list) {
			break
		}
		list = shorter
	}
	snapshots := slices.ContainsFunc(needed, func(f faults.Fault) bool { return f.Do == faults.Snapshots })
	if f := best.Finding; snapshots && f.Property == "NoPanic" && f.Mistake != failure.StaleIndices && !strings.Contains(f.Rule, "sends the snapshot") {
		check.SnapshotIndex.Explain(f)
	} else if snapshots && f.Mistake == "" {
		f.Mistake = "something about snapshots: without them, nothing breaks"
	}
	return best
}

// again makes the run of one seed with another plan. It returns nil if nothing is found.
func (s *search) again(seed uint64, plan *faults.Plan, stream bool) *trace.Run {
	r := s.process(task{From: seed, To: seed + 1, Plan: plan, Stream: stream})
	if len(r.found) == 0 {
		return nil
	}
	return r.found[0]
}

var jsonFlag = flag.String("castaway.json", "", "add the result to this file, as a line of JSON for other programs")

// save writes the result of the search for other programs, if there is a file for it.
func (s *search) save(found *trace.Run) {
	if *jsonFlag == "" {
		return
	}
	r := trace.Result{Test: s.t.Name(), Runs: s.runs, Problem: s.problem}
	if found != nil {
		run := *found
		run.Events = nil
		r.Found = &run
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
