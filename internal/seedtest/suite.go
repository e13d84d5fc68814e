package seedtest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
)

// Suite hands out seeds in ascending order to parallel workers, and collects their results. It is safe for concurrent
// use.
//
// A failure cancels all higher seeds. The lower ones still finish, so the lowest failing seed does not depend on the
// number of workers.
//
// Shards take turns: batch k of the plan belongs to shard k mod n. So the batches are those of a single process, and
// need no upper limit. No suite is empty, which would be a pass that has tested nothing: the first batch starts however
// short the budget is, and if there are more shards than batches, the extra shards repeat the others.
type Suite[R Result] struct {
	Plan
	// KeepGoing runs all seeds, also after a failure. Set it before Run.
	KeepGoing bool
	// StartsAlone finishes the first batch before any other starts. Set it before Run.
	StartsAlone bool

	mu sync.Mutex
	// The shard's seeds in [next, end) have not been handed out yet.
	next, end uint64
	// started is when the first seed was handed out.
	started time.Time
	// running has a channel for each batch in progress, by its first seed. It is closed when the batch ends.
	running map[uint64]chan struct{}
	results map[uint64]R
	// happened is the set of chosen faults that have taken place in a seed that has passed.
	happened map[string]bool
}

// NewSuite returns a suite of the seeds that p selects.
func NewSuite[R Result](p Plan) *Suite[R] {
	count := math.MaxUint64 - p.First
	if p.Count > 0 || p.Budget == 0 {
		count = min(count, uint64(max(p.Count, 0)))
	}
	return &Suite[R]{
		Plan: p, next: p.First, end: p.First + count,
		running: map[uint64]chan struct{}{}, results: map[uint64]R{}, happened: map[string]bool{},
	}
}

// Run calls run for each seed, from the given number of goroutines, and waits for all calls. run calls Add.
func (s *Suite[R]) Run(workers int, run func(seed uint64)) {
	s.RunBatches(workers, 1, func(seed, _ uint64) { run(seed) })
}

// RunBatches is like Run, for ranges [from, to) of at most size seeds.
func (s *Suite[R]) RunBatches(workers int, size uint64, run func(from, to uint64)) {
	if s.next < s.end {
		batches := (s.end-s.next-1)/size + 1
		s.next += uint64(s.Shard) % batches * size
	}

	runNext := func() bool {
		from, to := s.take(size)
		if from < to {
			defer s.finish(from)
			run(from, to)
		}
		return from < to
	}
	if s.StartsAlone {
		runNext()
	}

	var all sync.WaitGroup
	for range workers {
		all.Go(func() {
			for runNext() {
			}
		})
	}
	all.Wait()
}

// take hands out up to size seeds. If none are left, from == to.
func (s *Suite[R]) take(size uint64) (from, to uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.started.IsZero() {
		s.started = time.Now()
	} else if s.Budget > 0 && time.Since(s.started) >= s.Budget {
		return 0, 0
	}
	if s.next >= s.end {
		return 0, 0
	}

	from = s.next
	s.next += min(size*uint64(max(s.Shards, 1)), s.end-from)
	s.running[from] = make(chan struct{})
	return from, from + min(size, s.next-from)
}

func (s *Suite[R]) finish(from uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.running[from])
	delete(s.running, from)
}

// AwaitTurn waits until Run's calls for all lower seeds have returned. Seeds that call it before they report a failure
// do so in the same order with any number of workers.
func (s *Suite[R]) AwaitTurn(seed uint64) {
	s.mu.Lock()
	running := maps.Clone(s.running)
	s.mu.Unlock()

	for other, finished := range running {
		if other < seed {
			<-finished
		}
	}
}

// Stop cancels the remaining seeds. It does not interrupt those that a worker has already taken.
func (s *Suite[R]) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end = 0
}

// End returns the lowest seed that is no longer needed. It lets a worker skip the canceled part of its batch.
func (s *Suite[R]) End() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.end
}

// Add records the result of a seed, in place of an earlier one.
func (s *Suite[R]) Add(r R) {
	s.mu.Lock()
	defer s.mu.Unlock()

	o := r.outcome()
	s.results[o.Seed] = r
	if o.Verdict.IsFailure() && !s.KeepGoing {
		s.end = min(s.end, o.Seed)
	}
	if o.Verdict == Passed || o.IsAccepted {
		for _, fault := range o.Happened {
			s.happened[fault] = true
		}
	}
}

// Results returns the results so far, in the order of their seeds.
func (s *Suite[R]) Results() (list []R) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, seed := range slices.Sorted(maps.Keys(s.results)) {
		list = append(list, s.results[seed])
	}
	return list
}

// Assess returns what a result counts for in this suite, and why. A run that has passed counts as untested if it has
// ended before its first fault, or if it lacks a chosen fault that has not taken place in another seed either.
func (s *Suite[R]) Assess(r R) (v Verdict, reason string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	o := r.outcome()
	if o.Verdict != Passed {
		return o.Verdict, o.Reason
	}

	for _, missed := range o.Missed {
		if !s.happened[missed.Fault] {
			return Untested, missed.Reason
		}
	}
	if o.EndedBeforeFaults {
		return Untested, "no fault affected any of the program's requests or watches; " +
			"keep it sending requests for 10 s or more, or turn the random faults off"
	}
	return Passed, ""
}

// Conclusion is the result of a suite.
type Conclusion[R Result] struct {
	Verdict Verdict
	// Cause is the lowest seed with that verdict. It is nil if the suite has no results.
	Cause R
	// Reason explains the verdicts Untested and Undecided in a sentence.
	Reason string
	// Tested are the seeds that count as passed.
	Tested []R
	// Warnings has a sentence for each weakness of the suite, such as seeds that have tested nothing.
	Warnings []string
	// Findings are those of the warnings that are about the program.
	Findings []string
}

// Conclude assesses the results so far. A suite passes if at least one seed counts as passed, and all others at worst
// as untested. Otherwise it gets the greatest verdict of its seeds. It must not be called during Run.
func (s *Suite[R]) Conclude() (c Conclusion[R]) {
	var findings, gaps warningList
	reason := "there were no runs"

	// If a program sends few requests, some seeds are idle by chance: no random fault reaches the program. The user
	// can't act on that, so idle seeds get a warning only if there are many.
	const maxIdlePercent = 5
	busy := slices.DeleteFunc(s.Results(), func(r R) bool { return r.outcome().IsIdle() })
	hasFewIdle := 100*len(busy) >= (100-maxIdlePercent)*len(s.Results())

	for _, r := range s.Results() {
		o := r.outcome()
		verdict, why := s.Assess(r)
		if verdict == NotRun {
			verdict = Undecided
			why = "the run did not finish"
		}
		if verdict > c.Verdict {
			c.Verdict = verdict
			c.Cause = r
			reason = fmt.Sprintf("with seed %d, %s", o.Seed, why)
		}

		switch verdict {
		case Passed:
			c.Tested = append(c.Tested, r)
			findings.add("Passed with a warning", o.Seed, o.Warning)
		case Untested:
			if !hasFewIdle || !o.IsIdle() {
				gaps.add("Not tested", o.Seed, why)
			}
		default:
		}
	}
	c.Findings = findings.format()
	c.Warnings = append(gaps.format(), c.Findings...)
	if s.Budget > 0 && s.Count > 0 && s.next < s.end {
		c.Warnings = append(c.Warnings, fmt.Sprint("Time ran out before seed ", s.next))
	}

	switch {
	case c.Verdict.IsFailure():
	case c.Verdict == Undecided:
		c.Reason = "there is no verdict: " + reason
	case len(c.Tested) == 0:
		c.Verdict = Untested
		c.Reason = "nothing was tested: " + reason
	default:
		c.Verdict = Passed
		c.Cause = c.Tested[0]
	}
	return c
}

// ConcludeAlone assesses a run that belongs to no suite.
func ConcludeAlone[R Result](r R) Conclusion[R] {
	s := NewSuite[R](Plan{})
	s.Add(r)
	return s.Conclude()
}

// warningList groups the seeds that have the same warning.
type warningList []*warning

type warning struct {
	title, text string
	firstSeed   uint64
	seeds       int
}

// maxWarnings is the number of groups after which seeds are grouped by the title alone.
const maxWarnings = 4

// add adds the warning of a seed, unless its text is "".
func (list *warningList) add(title string, seed uint64, text string) {
	if text == "" {
		return
	}

	for _, w := range *list {
		if w.title == title && (w.text == text || len(*list) >= maxWarnings) {
			w.seeds++
			return
		}
	}
	*list = append(*list, &warning{title, text, seed, 1})
}

func (list warningList) format() (lines []string) {
	for _, w := range list {
		runs := english.Count(w.seeds, "run")
		lines = append(lines, fmt.Sprintf("%s: %s. With seed %d, %s", w.title, runs, w.firstSeed, w.text))
	}
	return lines
}
