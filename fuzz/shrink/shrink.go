package shrink

import (
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const ms = unit.Millisecond

// Shrinker searches for the smallest case that breaks the same property as a given one. Its
// result is deterministic unless Stop ends it.
type Shrinker struct {
	// Best is the smallest case so far, and Outcome its result.
	Best    fuzz.Case
	Outcome fuzz.Outcome
	// Runs counts the runs so far, and Events the events in all of them.
	Runs   int
	Events int64
	// RequireBug accepts only cases in which nothing breaks without the planted bug.
	RequireBug bool
	// Stop, if set, is called before every run. Shrinking ends when it returns true.
	Stop func() bool
	// Progress, if set, is called whenever Best gets smaller.
	Progress func(*Shrinker)

	property string
	excused  bool
	// own reports that no scenario can say the case. Its clients then keep their names, and
	// their workloads are not replaced by others.
	own bool
	// tried holds the digests of the cases that were tried.
	tried map[string]bool
	// extraSeeds is how many other seeds each change may try.
	extraSeeds int
}

// MaxEvents bounds the events that one Shrinker simulates. They take less than a minute on half
// of a slow core.
const MaxEvents = 12_000_000

// New returns a Shrinker for a case that breaks the property named in its outcome.
func New(c *fuzz.Case, o fuzz.Outcome) *Shrinker {
	_, err := c.Text()
	best := c.Clone()
	best.CrossCheck = c.CrossCheck && o.IsCastawayBug() // other properties do not depend on porcupine
	return &Shrinker{
		Best: best, Outcome: o, property: o.Property, excused: o.Excuse != "", own: err != nil, tried: map[string]bool{},
	}
}

// Lines returns the number of lines of the smallest case, without the first line.
func (s *Shrinker) Lines() int { return strings.Count(s.Best.String(), "\n") - 1 }

// Run shrinks until nothing gets smaller or Stop returns true. It keeps the seed at first, then
// tries other seeds, and finally replaces random choices by harmless ones, except for a few.
func (s *Shrinker) Run() {
	s.shortenSettle()
	s.repeat()
	if s.own && s.holdsForAllRequests() { // requests shrink further than a workload of which nothing is known
		s.moreSnapshots()
		s.operations()
		s.moreSnapshots()
		s.repeat()
	}
	for s.extraSeeds = 4; s.extraSeeds <= 16 && s.Lines() > shortEnough; s.extraSeeds *= 4 {
		s.repeat()
	}
	s.extraSeeds = 0
	s.benign()
	s.operations()
	s.repeat()
	s.roundPins()
	s.nameLeaders()
	s.shortNames()
}

// shortEnough is the number of lines from which trying other seeds is not worth the time.
const shortEnough = 6

// repeat runs all passes until they no longer make the case smaller.
func (s *Shrinker) repeat() {
	passes := []func(){
		s.shorten, s.fewerActions, s.fewerClients, s.fewerMembers, s.fewerPairs, s.fewerWords, s.defaultSettings, s.fewerPins, s.simpleClients,
		s.simpleActions, s.removeIdleTime, s.roundTimes, s.shorten,
	}
	const limit = 5
	for range limit {
		before := s.Best.String()
		for _, pass := range passes {
			pass()
		}
		if s.Best.String() == before {
			return
		}
	}
}

// try applies a change to the best case, and keeps the result if it still breaks the same
// property, with the same seed or another one.
func (s *Shrinker) try(change func(*fuzz.Case)) bool {
	if s.attempt(change) {
		return true
	}
	if s.Best.Config.Benign {
		return false
	}
	for seed := range uint64(s.extraSeeds) {
		if s.attempt(func(c *fuzz.Case) {
			change(c)
			c.Config.Seed = seed + 1
		}) {
			return true
		}
	}
	return false
}

// attempt is try with the same seed only.
func (s *Shrinker) attempt(change func(*fuzz.Case)) bool {
	if s.isDone() {
		return false
	}
	c := s.Best.Clone()
	change(&c)
	digest := c.Digest()
	if s.tried[digest] {
		return false
	}
	s.tried[digest] = true
	s.Runs++
	o, err := fuzz.Run(&c, nil)
	s.Events += o.Events
	if err != nil || c.Bug == "" && !c.IsFair() || o.Property != s.property || (o.Excuse != "") != s.excused || s.RequireBug && !s.passesWithoutBug(&c) {
		return false
	}
	if _, err := c.Text(); err != nil && !s.own {
		return false // a scenario must remain one
	}
	s.Best, s.Outcome = c, o
	if s.Progress != nil {
		s.Progress(s)
	}
	return true
}

func (s *Shrinker) isDone() bool {
	return s.Events >= MaxEvents || s.Stop != nil && s.Stop()
}

func (s *Shrinker) passesWithoutBug(c *fuzz.Case) bool {
	right := c.Clone()
	right.Bug = ""
	o, err := fuzz.Run(&right, nil)
	s.Events += o.Events
	return err == nil && o.Property == ""
}
