package shrink

import (
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/internal/audit"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const ms = unit.Millisecond

// Shrinker searches for the smallest case that violates the same property as a given one. Its
// result is deterministic unless Stop ends it.
type Shrinker struct {
	// Best is the smallest failing case found so far, and Outcome is the result of running it.
	Best    fuzz.Case
	Outcome fuzz.Outcome
	// Runs counts the candidate cases that have been simulated.
	Runs int
	// Events is the total number of events simulated for all candidate cases.
	Events int64
	// RequireBug, if set, rejects a smaller case if it also fails without the injected bug, and so for another
	// reason.
	RequireBug bool
	// Stop, if set, is called before every run. Shrinking ends when it returns true.
	Stop func() bool
	// Progress, if set, is called whenever Best gets smaller.
	Progress func(*Shrinker)

	property string
	excused  bool
	// hasCustomCode is set if the test case contains user code, such as a custom workload. The shrinker then neither
	// renames clients nor substitutes simpler workloads.
	hasCustomCode bool
	// tried holds the digests of all candidate cases so far, so that none is simulated twice.
	tried map[string]bool
	// extraSeeds is the number of other seeds to try when a simplification makes the failure disappear.
	extraSeeds int
	// maxSteps ends a candidate that never would, although the original case does.
	maxSteps int
	// isDone is set once MaxEvents is reached or Stop has returned true. Whatever formats or simulates a case to build
	// a candidate must check it first.
	isDone bool
}

// MaxEvents bounds the total number of events that one Shrinker simulates, to less than a minute of CPU time.
const MaxEvents = 12_000_000

// New returns a Shrinker for the failing case c. o must be the outcome of running c.
func New(c *fuzz.Case, o fuzz.Outcome) *Shrinker {
	// Text fails if the case has user code, which a scenario can't express.
	_, err := c.Text()
	best := c.Clone()
	best.CrossCheck = c.CrossCheck && o.IsCastawayBug() // other properties do not depend on porcupine
	best.Clones = o.Property == fuzz.ClonesAreIndependent
	best.Audit = o.Property == string(audit.StoreIsConsistent)

	return &Shrinker{
		Best:          best,
		Outcome:       o,
		property:      o.Property,
		excused:       o.Excuse != "",
		hasCustomCode: err != nil,
		maxSteps:      max(fuzz.MaxSteps, int(min(o.Events, MaxEvents))),
		tried:         map[string]bool{},
	}
}

// Lines returns the number of scenario lines of the smallest failing case so far, excluding the version header.
func (s *Shrinker) Lines() int { return strings.Count(s.Best.String(), "\n") - 1 }

// Run shrinks s.Best until no simplification succeeds, MaxEvents is reached or Stop returns true. It first keeps the
// seed, then tries other seeds, and finally gives most random choices their default outcome (shortest delay, no loss).
func (s *Shrinker) Run() {
	s.shortenSettle()
	s.runPasses()
	if s.hasCustomCode && s.holdsForAllRequests() { // explicit requests shrink further than an opaque workload
		s.snapshotMoreOften()
		s.inlineWorkloads()
		s.snapshotMoreOften()
		s.runPasses()
	}

	// While the scenario is long, give each simplification a chance with 4 other seeds, and then with 16.
	for s.extraSeeds = 4; s.extraSeeds <= 16 && s.Lines() > targetLines; s.extraSeeds *= 4 {
		s.runPasses()
	}
	s.extraSeeds = 0

	s.removeRandomness()
	s.inlineWorkloads()
	s.runPasses()

	// The remaining passes only make the scenario easier to read.
	s.roundPins()
	s.useLeaderTargets()
	s.shortenClientNames()
}

// targetLines is the scenario length, in lines, that is short enough to skip the costly retries with other seeds.
const targetLines = 6

// runPasses applies all simplifications to s.Best, the smallest failing case so far, until it stops changing. It makes
// at most five rounds.
func (s *Shrinker) runPasses() {
	passes := []func(){
		s.shortenRun, s.removeActions, s.unwrapTransactions, s.removeClients, s.removeMembers, s.removeActionPairs,
		s.removeConfigWords, s.resetSettings, s.removePins, s.simplifyClients, s.simplifyActions,
		s.removeIdleTime, s.roundTimes, s.shortenRun,
	}
	const limit = 5
	for range limit {
		before := s.Best.String()
		for _, pass := range passes {
			if s.isDone {
				return
			}
			pass()
		}
		if s.Best.String() == before {
			return
		}
	}
}

// tryWithSeeds applies editFn to a copy of s.Best, the smallest failing case so far. It keeps the copy and returns
// true if the copy violates the same property, with the current seed or with one of s.extraSeeds other seeds.
func (s *Shrinker) tryWithSeeds(editFn func(*fuzz.Case)) bool {
	if s.trySameSeed(editFn) {
		return true
	}

	// A benign case has no randomness, so another seed would change nothing.
	if s.Best.Config.Benign {
		return false
	}

	for seed := range uint64(s.extraSeeds) {
		if s.trySameSeed(func(c *fuzz.Case) {
			editFn(c)
			c.Config.Seed = seed + 1
		}) {
			return true
		}
	}
	return false
}

// trySameSeed applies editFn to a copy of s.Best, the smallest failing case so far, and runs the copy once. It keeps
// the copy and returns true if the copy violates the same property.
func (s *Shrinker) trySameSeed(editFn func(*fuzz.Case)) bool {
	s.isDone = s.isDone || s.Events >= MaxEvents || (s.Stop != nil && s.Stop())
	if s.isDone {
		return false
	}

	c := s.Best.Clone()
	editFn(&c)
	digest := c.Digest()
	if s.tried[digest] {
		return false
	}
	s.tried[digest] = true

	s.Runs++
	o, err := fuzz.RunWith(&c, fuzz.Options{MaxSteps: s.maxSteps})
	s.Events += o.Events
	if c.Clones {
		s.Events += 4 * o.Events // CheckClones repeats the run
	}

	// The candidate must have a fault outside the fault model (an excuse) exactly if the original has one.
	failsAlike := err == nil && o.Property == s.property && (o.Excuse != "") == s.excused
	if !failsAlike || (s.RequireBug && !s.passesWithoutBug(&c)) {
		return false
	}
	if _, err := c.Text(); err != nil && !s.hasCustomCode {
		return false // the result must still be expressible as a scenario
	}

	s.Best = c
	s.Outcome = o
	if s.Progress != nil {
		s.Progress(s)
	}
	return true
}

// passesWithoutBug reports whether c passes once its injected bug is removed. The run counts towards s.Events.
func (s *Shrinker) passesWithoutBug(c *fuzz.Case) bool {
	correct := c.Clone()
	correct.Bug = ""
	o, err := fuzz.Run(&correct)
	s.Events += o.Events
	return err == nil && o.Property == ""
}
