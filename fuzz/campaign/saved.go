package campaign

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// State is the persistent state of a campaign. A restored campaign generates the same runs as one that never
// stopped. The JSON keys are part of the format of campaign directories.
type State struct {
	Profile string `json:"profile"`
	Bug     string `json:"bug,omitempty"`
	Seed    uint64 `json:"seed"`
	Shard   int    `json:"shard"`
	Shards  int    `json:"shards"`
	Progress
	Features int `json:"features"`
	// Corpus lists the corpus entries. Their order must be preserved, because later runs pick the cases to mutate by
	// index.
	Corpus []SavedEntry `json:"corpus"`
	// Coverage is the union of all runs' coverage.
	Coverage *Coverage `json:"coverage"`
}

// SavedEntry is the serialized form of a CorpusEntry. The case itself is stored separately, under its digest.
type SavedEntry struct {
	Digest string `json:"digest"`
	// Coverage is the run's coverage, as encoded by Coverage.encodeSparse.
	Coverage string `json:"shown"`
}

// Save returns a serializable copy of the campaign's progress, from which Restore can resume.
func (c *Campaign) Save() State {
	s := State{
		Profile:  c.Profile.Name,
		Bug:      c.Bug,
		Seed:     c.Seed,
		Shard:    c.Shard.I,
		Shards:   c.Shard.N,
		Progress: c.clone(),
		Features: c.Coverage.Size(),
		Coverage: new(c.Coverage),
	}
	for i := range c.Corpus {
		s.Corpus = append(s.Corpus, c.Corpus[i].Saved)
	}
	return s
}

// Matches reports whether s was saved by a campaign with the same profile, bug, seed and shard
// as c.
func (s *State) Matches(c *Campaign) bool {
	return s.Profile == c.Profile.Name && s.Bug == c.Bug && s.Seed == c.Seed &&
		s.Shard == c.Shard.I && s.Shards == c.Shard.N
}

// Validate returns an error if s has an invalid run count, shard number, sample, digest or coverage encoding.
func (s *State) Validate() error {
	if s.Runs < 0 || s.Shard < 0 || s.Shard >= s.Shards {
		return fmt.Errorf("fuzz: %d runs of shard %d of %d", s.Runs, s.Shard, s.Shards)
	}
	if s.Coverage == nil {
		return errors.New("fuzz: the coverage is missing")
	}
	if slices.ContainsFunc(s.Growth, func(x Sample) bool { return x.Runs < 1 || x.Runs > s.Runs }) {
		return fmt.Errorf("fuzz: a sample of the coverage is not from one of the %d runs", s.Runs)
	}

	for _, run := range s.Corpus {
		if err := new(Coverage).decodeSparse(run.Coverage); err != nil {
			return err
		}
		if len(run.Digest) != 16 || strings.Trim(run.Digest, "0123456789abcdef") != "" { // it becomes a file name
			return fmt.Errorf("fuzz: invalid digest %q in the corpus", run.Digest)
		}
	}
	return nil
}

// Restore continues the campaign from the valid state s. It calls readCase to load each corpus entry by its digest. If
// readCase returns nil, that entry is skipped.
func (c *Campaign) Restore(s *State, readCase func(digest string) (*fuzz.Case, error)) error {
	corpus := make([]CorpusEntry, 0, len(s.Corpus))
	for _, run := range s.Corpus {
		x, err := readCase(run.Digest)
		if err != nil {
			return err
		}
		if x == nil {
			continue
		}
		k := CorpusEntry{Case: *x, Saved: run}
		if err := k.Coverage.decodeSparse(run.Coverage); err != nil {
			return err
		}
		corpus = append(corpus, k)
	}

	c.Corpus = corpus
	c.Coverage = *s.Coverage
	c.Progress = s.clone()
	return nil
}

// Total aggregates the counters and coverage of several campaigns or shards.
type Total struct {
	Campaigns  int            `json:"campaigns"`
	Runs       int            `json:"runs"`
	Simulated  int64          `json:"simulated_seconds"`
	Undecided  int            `json:"undecided"`
	Features   int            `json:"features"`
	Violations map[string]int `json:"violations"`
	// CrossChecks counts the runs whose linearizability verdict was double-checked with the porcupine library.
	CrossChecks CrossChecks `json:"cross_checks"`
	// Incomplete has a sentence for each reason why shards are not part of the sum. The caller fills it.
	Incomplete []string `json:"incomplete,omitempty"`
	// Counts is the sum of the shards' counts, and Shards holds the states that were added.
	Counts Counts   `json:"-"`
	Shards []*State `json:"-"`

	coverage Coverage
}

// Add merges the counters and coverage of s into t.
func (t *Total) Add(s *State) {
	t.Campaigns++
	t.Runs += s.Runs
	t.Simulated += int64(s.Simulated / unit.Second)
	t.Undecided += s.Undecided
	t.CrossChecks.add(s.CrossChecks)
	t.coverage.add(s.Coverage)
	t.Features = t.coverage.Size()

	if t.Violations == nil {
		t.Violations = map[string]int{}
		t.Counts = Counts{}
	}
	t.Shards = append(t.Shards, s)
	for _, key := range slices.Sorted(maps.Keys(s.Counts)) {
		t.Counts.add(key, s.Counts[key])
	}
	//castaway:unordered each property has its own sum
	for property, n := range s.Violations {
		t.Violations[property] += n
	}
}

// HasRealViolation reports whether a property was violated without an injected bug.
func (t *Total) HasRealViolation() bool {
	return slices.ContainsFunc(t.Shards, func(s *State) bool { return s.Bug == "" && len(s.Violations) > 0 })
}

// Properties returns the sorted names of the violated properties.
func (t *Total) Properties() []string { return slices.Sorted(maps.Keys(t.Violations)) }
