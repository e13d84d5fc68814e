package session

import (
	"fmt"
	"iter"

	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxRuns is the maximum number of runs in one command, including attempts to shrink a run.
const maxRuns = 50

// search looks for a run that breaks a property with a planted bug, and then for the smallest
// such run. It makes the same runs in every browser.
type search struct {
	bug      bugs.Bug
	campaign campaign.Campaign
	// shrinker minimises the failing run; nil until one is found.
	shrinker *shrink.Shrinker
	next     func() (struct{}, bool)
	stop     func()
	scenario string
	done     bool
}

// continueSearch makes at most c.Events more runs, or as many attempts to shrink the one it
// found.
func (s *Session) continueSearch(c protocol.Command) error {
	if s.search == nil || s.search.campaign.Bug != c.Text {
		fresh, err := newSearch(c.Text)
		if err != nil {
			return err
		}
		if s.search != nil {
			s.search.end()
		}
		s.search = fresh
	}
	s.answer.searches = true
	runs := max(1, min(c.Events, maxRuns))
	for ; runs > 0 && s.search.shrinker == nil; runs-- {
		if err := s.search.run(); err != nil {
			return err
		}
	}
	s.search.shrink(runs)
	return nil
}

func newSearch(bug string) (*search, error) {
	b, ok := bugs.Find(bug)
	if !ok {
		return nil, fmt.Errorf("there is no bug %q", shorten(bug, 40))
	}
	profile, ok := generate.FindProfile("everything")
	if !ok {
		panic("session: fuzz has no profile named everything")
	}
	return &search{bug: b, campaign: campaign.Campaign{Profile: &profile, Bug: bug, Shard: campaign.Shard{N: 1}}}, nil
}

// run makes one run.
func (s *search) run() error {
	found, err := s.campaign.Step()
	if err != nil || found == nil || !found.Outcome.IsCastawayBug() && !found.Shows(&s.bug) {
		return err
	}
	s.shrinker = shrink.New(&found.Case, found.Outcome)
	s.shrinker.RequireBug = !found.Outcome.IsCastawayBug()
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

// shrink makes some attempts to shrink the run, and stores the smallest one when it is done.
func (s *search) shrink(tries int) {
	if s.shrinker == nil || s.done {
		return
	}
	for ; tries > 0; tries-- {
		if _, more := s.next(); !more {
			s.scenario, s.done = s.shrinker.Best.Annotated(), true
			return
		}
	}
}

// end abandons the search.
func (s *search) end() {
	if s.stop != nil {
		s.stop()
	}
}

func (s *search) state() *protocol.SearchState {
	c := &s.campaign
	state := &protocol.SearchState{Bug: c.Bug, Runs: c.Runs, Simulated: int64(c.Simulated), Features: c.Coverage.Size(), Scenario: s.scenario, Done: s.done}
	if x := s.shrinker; x != nil {
		state.Property, state.ShrinkAttempts, state.Lines = x.Outcome.Property, x.Runs, x.Lines()
	}
	return state
}
