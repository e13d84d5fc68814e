package campaign

import (
	"cmp"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Shard identifies part I, counted from 0, of a fuzzing campaign that is split among N workers. Shards generate
// different runs and need no coordination.
type Shard struct{ I, N int }

// Finding is a run that violated a property.
type Finding struct {
	Case    fuzz.Case
	Outcome fuzz.Outcome
	// Run is the sequence number of the run in its shard, starting at 1.
	Run int
}

// IsCausedBy reports whether the injected bug b explains f's violation. The case must pass without b. A fault outside
// the fault model must have occurred if b.BeyondModel is set, and must not have occurred otherwise.
func (f *Finding) IsCausedBy(b *bugs.Bug) bool {
	return !f.Outcome.IsCastawayBug() && (f.Outcome.Excuse != "") == b.BeyondModel && fuzz.PassesWithoutBug(&f.Case)
}

// Campaign searches for runs that violate a property. It mixes new cases with mutations of those that reached
// new coverage. A Campaign is not safe for concurrent use; run one per Shard.
type Campaign struct {
	Profile *generate.Profile
	// Bug is the name of the bug that is injected into every run, "" for none.
	Bug   string
	Shard Shard
	// Core is the Raft implementation that all members run, or nil for package raft.
	Core *generate.Core
	// Seed determines the sequence of runs, together with Shard.
	Seed uint64
	// Stop, if set, is polled during each simulated run. If Stop returns true, the run is abandoned.
	Stop func() bool
	// OnUndecided, if set, is called for each run on which the linearizability checker gave up. Step returns the
	// callback's error.
	OnUndecided func(*Finding) error
	// CrossCheckEvery is the interval, in runs, at which porcupine also checks the history. Zero disables the
	// cross-check.
	CrossCheckEvery int

	Progress
	// Coverage is the union of the coverage of all runs.
	Coverage Coverage
	Corpus   []CorpusEntry
}

// Progress holds the counters of a campaign. The JSON keys are part of the format of campaign directories.
type Progress struct {
	// Runs counts the simulated runs that have finished.
	Runs int `json:"runs"`
	// Simulated is the total simulated time of all finished runs.
	Simulated unit.Time `json:"simulated_ns"`
	// Undecided counts the runs on which the linearizability checker gave up.
	Undecided int `json:"undecided"`
	// Violations counts the failing runs by violated property. Reported counts the failing runs that were shown to
	// the user; the caller updates Reported, and the campaign only persists it.
	Violations map[string]int `json:"broken"`
	Reported   map[string]int `json:"told,omitempty"`
	// CrossChecks counts the runs whose linearizability verdict was double-checked with the porcupine library.
	CrossChecks CrossChecks `json:"cross_checks"`
	// Counts says what has occurred in the runs, and Growth how the coverage has grown. The search uses neither.
	Counts Counts   `json:"counts,omitempty"`
	Growth []Sample `json:"growth,omitempty"`

	// The remaining fields describe the process that runs the shard. The campaign only persists them.

	// Version is that of the program.
	Version string `json:"version,omitempty"`
	// Jobs is the number of consecutive shards that the process runs. To its user, they are one.
	Jobs int `json:"jobs,omitempty"`
	// Spent is the real time of a search that has not reached its limit of time or runs yet, in nanoseconds. It is 0
	// after that, and without a limit.
	Spent int64 `json:"unfinished_after_ns,omitempty"`
}

func (p Progress) clone() Progress {
	p.Violations = maps.Clone(p.Violations)
	p.Reported = maps.Clone(p.Reported)
	p.Counts = maps.Clone(p.Counts)
	p.Growth = slices.Clone(p.Growth)
	return p
}

// CorpusEntry is a test case that is kept for mutation because its run reached new coverage.
type CorpusEntry struct {
	Case     fuzz.Case
	Coverage Coverage
	// Saved is the serialized form of this entry, cached for Campaign.Save.
	Saved SavedEntry
}

// maxCorpus is the number of entries above which the corpus is minimized.
const maxCorpus = 400

// Step executes the next run, and returns a finding if it violated a property. If Stop aborted the run, the
// error is fuzz.ErrStopped, and the next Step repeats the run.
func (c *Campaign) Step() (*Finding, error) {
	x, adversary, isSpecial := c.nextCase()
	x.Bug = c.Bug
	x.CrossCheck = c.CrossCheckEvery > 0 && c.Runs%c.CrossCheckEvery == 0
	x.Clones = c.testsOwnCode() && c.Runs%clonesEvery == clonesEvery-1
	x.MaxCloneSteps = maxCloneSteps
	// A special case may ask for an audit. A mutated one must not inherit it from the corpus.
	x.Audit = c.testsOwnCode() && ((x.Audit && isSpecial) || c.Runs%auditEvery == 0)
	c.Core.Apply(&x)

	counts := newCounter(adversary)
	o, err := fuzz.RunWith(&x, fuzz.Options{Observer: counts, Stop: c.Stop, MaxSteps: fuzz.MaxSteps})
	if err != nil {
		return nil, err
	}

	c.Runs++
	c.Simulated += o.At
	c.CrossChecks.count(o.Agreement)
	if o.Undecided {
		c.Undecided++
		if c.OnUndecided != nil {
			err = c.OnUndecided(&Finding{x, o, c.Runs})
		}
	}
	if !isSpecial && c.Coverage.add(&counts.coverage) && o.Property == "" {
		c.addToCorpus(x, &counts.coverage)
	}
	c.recordStatistics(counts, &x, &o)

	if o.Property == "" {
		return nil, err
	}
	// A fault outside the fault model excuses a violation, but some injected bugs need such a fault.
	if o.Excuse != "" && c.Bug == "" {
		c.Counts.add(excusedKey, Count{1, 1})
		return nil, err
	}
	if c.Violations == nil {
		c.Violations = map[string]int{}
	}
	c.Violations[o.Property]++
	return &Finding{x, o, c.Runs}, err
}

// The intervals, in runs, at which clones are checked, and at which runs other than those for the store are audited.
// They are prime, so that all kinds of runs get both checks.
const clonesEvery, auditEvery = 23, 61

// maxCloneSteps limits the check of clones in one run, to about 25 clones. Without it, a few long runs take a tenth of
// a campaign's time, and reach no further coverage.
const maxCloneSteps = 1000

// churnEvery is the interval, in runs, between the cases of generate.Churn.
const churnEvery = 4

// testsOwnCode reports whether the runs use package raft without an injected bug.
func (c *Campaign) testsOwnCode() bool { return c.Bug == "" && c.Core == nil }

// nextCase generates or mutates the case for the next run. It also returns the observer that injects further faults
// during that run (see generate.Adversary), or nil.
//
// Special cases stay out of the corpus. The many clients of a burst would slow down every mutation, a disaster would
// pass its excuse on, and coverage does not measure what the cases for the store, with users or with churn vary.
func (c *Campaign) nextCase() (x fuzz.Case, adversary fuzz.Observer, isSpecial bool) {
	h := mix.Hash(c.Seed)
	h.Word(uint64(c.Shard.I)<<32 | uint64(c.Shard.N))
	h.Word(uint64(c.Runs))
	rng := mix.NewSource(h.Sum())

	x, adversary, isSpecial = c.chooseCase(rng)
	if !isSpecial && rng.OneInThree("lasting faults") {
		generate.AddLastingFaults(c.Profile, rng, &x.Config)
	}
	return x, adversary, isSpecial
}

// chooseCase is nextCase up to the end of the faults.
func (c *Campaign) chooseCase(rng mix.Source) (x fuzz.Case, adversary fuzz.Observer, isSpecial bool) {
	run := c.Runs + 1
	if c.Bug == "" {
		// These runs are cheap, so they come in addition to the others, which keep their proportions.
		if run%churnEvery == 0 {
			return generate.Churn(c.Profile, rng), nil, true
		}
		run -= run / churnEvery
	}

	// The remainders are chosen so that no run matches two cases.
	switch {
	case run%64 == 0:
		return generate.FaultFree(c.Profile, rng), nil, true
	case run%64 == 32 && c.Bug == "":
		return generate.Stress(c.Profile, rng), nil, true
	case run%16 == 8 && c.testsOwnCode() && c.Profile.HasDisasters():
		return generate.Disaster(c.Profile, rng), nil, true
	case run%6 == 3 && c.Bug == "":
		return generate.Store(c.Profile, rng), nil, true
	case run%8 == 2 && c.Bug == "":
		x = generate.Case(c.Profile, rng)
		adversary = generate.AcrossElections(c.Core, rng, &x)
		return x, adversary, false
	case run%16 == 6 && c.Bug == "":
		x, adversary = generate.AcrossRoles(c.Profile, c.Core, rng)
		return x, adversary, false
	}

	if len(c.Corpus) > 0 && rng("mutate", 5) == 4 {
		parent := &c.Corpus[rng("parent", len(c.Corpus))].Case
		other := &c.Corpus[rng("other", len(c.Corpus))].Case
		// A mutation may be invalid. After four of those, generate a new case.
		for range 4 {
			if x := generate.Mutate(parent, other, rng); x.Config.Validate() == nil {
				return x, generate.Adversary(c.Profile, c.Core, rng, nil), false
			}
		}
	}

	x = generate.Case(c.Profile, rng)
	adversary = generate.Adversary(c.Profile, c.Core, rng, &x) // it may change x
	hasUsers := run%4 == 1 && c.Bug == ""
	if hasUsers {
		generate.AddUsers(&x.Config, rng)
	}
	return x, adversary, hasUsers
}

// addToCorpus adds x, the case that has just run, to the corpus. x is first formatted and parsed again, so that a
// campaign that is resumed from files has an identical corpus.
func (c *Campaign) addToCorpus(x fuzz.Case, coverage *Coverage) {
	text, err := x.Text()
	if err != nil {
		return
	}
	read, err := fuzz.Parse(text)
	if err != nil {
		return
	}

	c.Corpus = append(c.Corpus, CorpusEntry{read, *coverage, SavedEntry{read.Digest(), coverage.encodeSparse()}})
	if len(c.Corpus) > maxCorpus {
		c.Corpus = minimizeCorpus(c.Corpus)
	}
}

// minimizeCorpus greedily selects entries that preserve the coverage of the corpus, preferring short schedules. It
// returns at most maxCorpus/2 of them.
func minimizeCorpus(corpus []CorpusEntry) (list []CorpusEntry) {
	corpus = slices.Clone(corpus)
	slices.SortStableFunc(corpus, func(a, b CorpusEntry) int {
		return cmp.Compare(len(a.Case.Config.Schedule), len(b.Case.Config.Schedule))
	})

	var all Coverage
	for i := range corpus {
		if all.add(&corpus[i].Coverage) {
			list = append(list, corpus[i])
		}
	}
	return lists.First(list, maxCorpus/2)
}

// Load runs x and adds it to the corpus if it passes and reaches new coverage.
func (c *Campaign) Load(x fuzz.Case) error {
	x.Bug = c.Bug
	x.Audit = false
	c.Core.Apply(&x)

	counts := newCounter(nil)
	o, err := fuzz.RunWith(&x, fuzz.Options{Observer: counts, MaxSteps: fuzz.MaxSteps})
	if err == nil && o.Property == "" && c.Coverage.add(&counts.coverage) {
		c.addToCorpus(x, &counts.coverage)
	}
	return err
}

// DefaultCrossCheckEvery is a value of Campaign.CrossCheckEvery that costs little throughput. It is odd, so that the
// sample includes some of the fault-free runs, which occur every 64 runs.
const DefaultCrossCheckEvery = 5

// CrossChecks counts the runs that porcupine also checked, by whether it agreed with our linearizability checker.
type CrossChecks struct {
	Agreed      int `json:"agreed"`
	Disagreed   int `json:"disagreed"`
	OutOfBudget int `json:"out_of_budget"`
	NotCompared int `json:"not_compared"`
}

// count tallies one run according to whether porcupine and the main checker agreed on it.
func (c *CrossChecks) count(agreement crosscheck.Agreement) {
	switch agreement {
	case crosscheck.Agreed:
		c.Agreed++
	case crosscheck.Disagreed:
		c.Disagreed++
	case crosscheck.OutOfBudget:
		c.OutOfBudget++
	case crosscheck.NotCompared:
		c.NotCompared++
	}
}

// add adds each counter of other to the same counter of c.
func (c *CrossChecks) add(other CrossChecks) {
	c.Agreed += other.Agreed
	c.Disagreed += other.Disagreed
	c.OutOfBudget += other.OutOfBudget
	c.NotCompared += other.NotCompared
}
