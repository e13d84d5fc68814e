package campaign

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Shard is part I of N of a campaign, counted from 0. The runs of a shard depend only on the
// shard and their number, and no two shards make the same runs.
type Shard struct{ I, N int }

// Finding is a run that broke a property.
type Finding struct {
	Case    fuzz.Case
	Outcome fuzz.Outcome
	// Run is its number in the campaign, from 1.
	Run int
}

// Shows reports whether the finding is due to the planted bug b: without the bug nothing breaks
// in the same case. The run may only contain a fault beyond the fault model if the bug needs
// one.
func (f *Finding) Shows(b *bugs.Bug) bool {
	return !f.Outcome.IsCastawayBug() && (f.Outcome.Excuse != "") == b.BeyondModel && fuzz.PassesWithoutBug(&f.Case)
}

// Campaign searches for runs that break a property. It makes one run after the other: new ones,
// and mutations of runs that reached new coverage.
type Campaign struct {
	Profile *generate.Profile
	// Bug is the name of the bug that is planted in every run, "" for none.
	Bug   string
	Shard Shard
	// Core is the consensus core of all members, nil for our own.
	Core *fuzz.Core
	// Seed selects the runs of the campaign: another seed makes other runs.
	Seed uint64
	// Stop, if set, is polled during a run. The run is abandoned when it returns true.
	Stop func() bool
	// OnUndecided, if set, receives each run that the checker could not decide. Step returns its error.
	OnUndecided func(*Finding) error
	// CrossCheckEvery is n if porcupine also checks every n-th run, and 0 if it checks none.
	CrossCheckEvery int

	// Runs counts the finished runs. Simulated is the sum of their simulated times, and
	// Undecided counts those that the judge could not decide.
	Runs      int
	Simulated unit.Time
	Undecided int
	// CrossChecks counts the runs that porcupine checked.
	CrossChecks CrossChecks
	// Coverage is the union of the coverage of all runs.
	Coverage fuzz.Coverage
	Corpus   []CorpusRun
	// Broken counts the findings by property. Reported counts those that the caller has
	// reported; only the caller uses it.
	Broken, Reported map[string]int

	current fuzz.Coverage
}

// CorpusRun is a run that reached new coverage.
type CorpusRun struct {
	Case     fuzz.Case
	Coverage fuzz.Coverage
	// Saved is the entry for this run in the result of Campaign.Save.
	Saved SavedRun
}

// maxCorpus is the size from which the corpus is reduced.
const maxCorpus = 400

// Step makes the next run, and returns a finding if it broke a property. If Stop ended the run,
// the error is ErrStopped and the next Step repeats the same run from its beginning.
func (c *Campaign) Step() (*Finding, error) {
	x, a := c.next()
	x.Bug = c.Bug
	x.CrossCheck = c.CrossCheckEvery > 0 && c.Runs%c.CrossCheckEvery == 0
	c.Core.Apply(&x)
	c.current = fuzz.Coverage{}
	o, err := fuzz.RunWith(&x, fuzz.Options{Coverage: &c.current, Observer: a, Stop: c.Stop})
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
	if !isBurstRun(c.Runs) && c.Coverage.Add(&c.current) > 0 && o.Property == "" {
		c.addToCorpus(x)
	}
	if o.Property == "" || o.Excuse != "" && c.Bug == "" {
		return nil, err
	}
	if c.Broken == nil {
		c.Broken = map[string]int{}
	}
	c.Broken[o.Property]++
	return &Finding{x, o, c.Runs}, err
}

// isBurstRun reports whether the run with that number, from 1, is a burst without faults. These
// runs stay out of the corpus, where their many clients would slow down every mutation.
func isBurstRun(run int) bool { return run%64 == 0 }

// next returns the case of the next run and its adversary, nil if it has none.
func (c *Campaign) next() (fuzz.Case, fuzz.Observer) {
	h := mix.Hash(c.Seed)
	h.Word(uint64(c.Shard.I)<<32 | uint64(c.Shard.N))
	h.Word(uint64(c.Runs))
	draw := generate.NewSource(h.Sum())
	if isBurstRun(c.Runs + 1) {
		return generate.FaultFree(c.Profile, draw), nil
	}
	if len(c.Corpus) > 0 && draw("changed", 5) == 4 {
		kept := &c.Corpus[draw("kept", len(c.Corpus))].Case
		other := &c.Corpus[draw("other", len(c.Corpus))].Case
		for range 4 {
			if x := generate.Mutate(kept, other, draw); x.IsFair() && x.Config.Validate() == nil {
				return x, generate.Adversary(c.Profile, c.Core, draw, nil)
			}
		}
	}
	x := generate.Case(c.Profile, draw)
	return x, generate.Adversary(c.Profile, c.Core, draw, &x)
}

// addToCorpus adds a run to the corpus as it is after a round trip through text, so that a
// campaign that is resumed from files makes the same runs.
func (c *Campaign) addToCorpus(x fuzz.Case) {
	text, err := x.Text()
	if err != nil {
		return
	}
	read, err := fuzz.Parse(text)
	if err != nil {
		return
	}
	c.Corpus = append(c.Corpus, CorpusRun{read, c.current, SavedRun{read.Digest(), c.current.EncodeSparse()}})
	if len(c.Corpus) > maxCorpus {
		c.Corpus = minimal(c.Corpus)
	}
}

// minimal returns a part of the corpus with the same coverage. It prefers runs with few
// actions.
func minimal(corpus []CorpusRun) (list []CorpusRun) {
	corpus = slices.Clone(corpus)
	slices.SortStableFunc(corpus, func(a, b CorpusRun) int { return cmp.Compare(len(a.Case.Config.Schedule), len(b.Case.Config.Schedule)) })
	var all fuzz.Coverage
	for i := range corpus {
		if all.Add(&corpus[i].Coverage) > 0 {
			list = append(list, corpus[i])
		}
	}
	if len(list) > maxCorpus/2 {
		list = list[:maxCorpus/2]
	}
	return list
}

// Load runs a case and adds it to the corpus if it reaches new coverage.
func (c *Campaign) Load(x fuzz.Case) error {
	x.Bug = c.Bug
	c.Core.Apply(&x)
	c.current = fuzz.Coverage{}
	o, err := fuzz.Run(&x, &c.current)
	if err == nil && o.Property == "" && c.Coverage.Add(&c.current) > 0 {
		c.addToCorpus(x)
	}
	return err
}

// DefaultCrossCheckEvery is a value of Campaign.CrossCheckEvery that costs little throughput. It is
// odd, so that the sample includes fault-free runs: see isBurstRun.
const DefaultCrossCheckEvery = 5

// CrossChecks counts the runs whose history was also passed to porcupine, by crosscheck.Agreement.
type CrossChecks struct {
	Agreed      int `json:"agreed"`
	Disagreed   int `json:"disagreed"`
	OutOfBudget int `json:"out_of_budget"`
	NotCompared int `json:"not_compared"`
}

func (c *CrossChecks) count(a crosscheck.Agreement) {
	switch a {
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

func (c *CrossChecks) add(other CrossChecks) {
	c.Agreed += other.Agreed
	c.Disagreed += other.Disagreed
	c.OutOfBudget += other.OutOfBudget
	c.NotCompared += other.NotCompared
}
