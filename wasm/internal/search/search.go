// Package search runs the fuzzer for the playground: it looks for a run that exposes an injected bug, and shrinks it.
// The work is done in slices, so that the page can show the progress.
package search

import (
	"fmt"
	"iter"

	"github.com/castaway-kv/castaway/internal/fuzz/campaign"
	"github.com/castaway-kv/castaway/internal/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/raftsim/bugs"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxRuns is the maximum number of fuzzing or shrinking runs that one command executes.
const maxRuns = 50

// Engine holds the search in progress. The zero value is ready to use.
type Engine struct{ search *bugSearch }

// bugSearch fuzzes a cluster with an injected bug until a run violates a property, and then shrinks that run. It is
// deterministic.
type bugSearch struct {
	bug      bugs.Bug
	campaign campaign.Campaign
	// shrinker minimizes the first failing run that the fuzzer finds. It is nil until then.
	shrinker *shrink.Shrinker
	next     func() (struct{}, bool)
	stop     func()
	// scenario is the minimized run, or "" until the search is done.
	scenario string
}

// Do executes up to c.Runs more fuzzing or shrinking runs to expose c.Bug, and returns the progress. It starts over
// if the bug has changed.
func (e *Engine) Do(c protocol.SearchCommand) protocol.SearchState {
	if e.search == nil || e.search.bug.Name != c.Bug {
		fresh, err := newBugSearch(c.Bug)
		if err != nil {
			return protocol.SearchState{Problem: err.Error()}
		}
		if e.search != nil && e.search.stop != nil {
			e.search.stop()
		}
		e.search = fresh
	}

	runs := max(1, min(c.Runs, maxRuns))
	for ; runs > 0 && e.search.shrinker == nil; runs-- {
		if err := e.search.fuzzOnce(); err != nil {
			return protocol.SearchState{Problem: err.Error()}
		}
	}
	// Shrinking gets the runs that fuzzing has left over.
	e.search.shrink(runs)
	return e.search.state()
}

// newBugSearch prepares to fuzz a cluster into which the named bug is injected. It fails if the name is unknown.
func newBugSearch(bug string) (*bugSearch, error) {
	b, ok := bugs.Find(bug)
	if !ok || b.Name != bug { // a search for a challenge's alias would solve it
		return nil, fmt.Errorf("there is no bug %q", describe.Truncate(bug, 40))
	}
	profile, ok := generate.FindProfile("everything")
	if !ok {
		panic("search: fuzz has no profile named everything")
	}
	return &bugSearch{
		bug:      b,
		campaign: campaign.Campaign{Profile: &profile, Bug: bug, Shard: campaign.Shard{N: 1}},
	}, nil
}

// fuzzOnce simulates one randomly generated scenario. If it fails because of the injected bug s.bug, or a bug in
// Castaway itself, fuzzOnce prepares s.shrinker to minimize it.
func (s *bugSearch) fuzzOnce() error {
	found, err := s.campaign.Step()
	if err != nil || found == nil || !found.Outcome.IsCastawayBug() && !found.IsCausedBy(&s.bug) {
		return err
	}

	s.shrinker = shrink.New(&found.Case, found.Outcome)
	s.shrinker.RequireBug = !found.Outcome.IsCastawayBug()
	// The shrinker polls Stop between its attempts. Yielding there lets s.next run it an attempt at a time.
	s.next, s.stop = iter.Pull(func(yield func(struct{}) bool) {
		stopped := false
		s.shrinker.Stop = func() bool {
			stopped = stopped || !yield(struct{}{})
			return stopped
		}
		s.shrinker.Run()
	})
	return nil
}

// shrink makes up to maxTries attempts to minimize the failing scenario that fuzzing has found, if any. When
// minimization is complete, it stores the result in s.scenario.
func (s *bugSearch) shrink(maxTries int) {
	if s.shrinker == nil || s.scenario != "" {
		return
	}
	for ; maxTries > 0; maxTries-- {
		if _, more := s.next(); !more {
			s.scenario = s.shrinker.Best.Annotated()
			return
		}
	}
}

// state returns the progress of the search, for display.
func (s *bugSearch) state() protocol.SearchState {
	c := &s.campaign
	state := protocol.SearchState{
		Bug:       c.Bug,
		Runs:      c.Runs,
		Simulated: int64(c.Simulated),
		Features:  c.Coverage.Size(),
		Scenario:  s.scenario,
		Done:      s.scenario != "",
	}
	if x := s.shrinker; x != nil {
		state.Property = x.Outcome.Property
		state.ShrinkAttempts = x.Runs
		state.Lines = x.Lines()
	}
	return state
}
