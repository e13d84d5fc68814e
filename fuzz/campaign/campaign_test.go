package campaign

import (
	"errors"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// A campaign without a bug finds nothing and is deterministic. Most of its runs settle, also despite lasting faults:
// a run in which liveness is not checked passes without having shown any.
func TestCampaign(t *testing.T) {
	runs := depth.Count(28, 64)

	var all, lasting settledShare
	for i := range generate.Profiles {
		var hashes [2]uint64
		for k := range hashes {
			c := Campaign{Profile: &generate.Profiles[i], Shard: Shard{0, 1}}
			for range runs {
				next, _, _ := c.nextCase()
				settledBefore, _ := c.Counts.Liveness()
				found, err := c.Step()
				if err != nil {
					t.Fatal(err)
				}
				if found != nil {
					t.Fatalf("run %d: %+v in\n%s", found.Run, found.Outcome, found.Case.Annotated())
				}

				settled, _ := c.Counts.Liveness()
				all.add(settled > settledBefore)
				if hasLastingFaults(&next) {
					lasting.add(settled > settledBefore)
				}
			}
			checkImpossible(t, c.Counts)
			if c.Coverage.Size() < 100 || len(c.Corpus) < 10 {
				t.Errorf("%s: %d features, %d kept", c.Profile.Name, c.Coverage.Size(), len(c.Corpus))
			}
			hashes[k] = uint64(c.Simulated)<<16 ^ uint64(c.Coverage.Size())
		}

		if hashes[0] != hashes[1] {
			t.Errorf("%s: the second campaign differs from the first", generate.Profiles[i].Name)
		}
	}

	all.check(t, "runs", 90)
	lasting.check(t, "runs with lasting faults", 70)
}

// settledShare counts runs, and those of them that have settled.
type settledShare struct{ runs, settled int }

func (s *settledShare) add(hasSettled bool) {
	s.runs++
	if hasSettled {
		s.settled++
	}
}

func (s *settledShare) check(t *testing.T, name string, minPercent int) {
	t.Helper()
	t.Logf("%d of %d %s have settled", s.settled, s.runs, name)
	if s.runs == 0 || 100*s.settled < minPercent*s.runs {
		t.Errorf("fewer than %d%% of the %s have settled", minPercent, name)
	}
}

// hasLastingFaults reports whether any action follows the action.Settle of the generated case x.
func hasLastingFaults(x *fuzz.Case) bool {
	_, endsWithSettle := x.Config.Schedule[len(x.Config.Schedule)-1].Action.(action.Settle)
	return !endsWithSettle
}

// Shards make different runs.
func TestShards(t *testing.T) {
	texts := map[string]bool{}
	for _, shard := range []Shard{{0, 1}, {0, 2}, {1, 2}} {
		c := Campaign{Profile: &generate.Profiles[0], Shard: shard}
		x, _, _ := c.nextCase()
		texts[x.String()] = true
	}
	if len(texts) != 3 {
		t.Errorf("%d different first runs", len(texts))
	}
}

// A campaign finds an injected bug. The shrunk case is short and deterministic, violates the same property, and
// passes without the bug.
func TestFindAndShrink(t *testing.T) {
	for _, bug := range []string{"quorum-miscounted", "heartbeat-truncates", "ack-before-fsync"} {
		var texts [2]string
		for k := range texts {
			c := Campaign{Profile: &generate.Profiles[len(generate.Profiles)-1], Bug: bug, Shard: Shard{0, 1}}
			var found *Finding
			for found == nil && c.Runs < 500 {
				var err error
				if found, err = c.Step(); err != nil {
					t.Fatal(err)
				}
			}
			if found == nil || found.Outcome.IsCastawayBug() {
				t.Fatalf("%s is not found", bug)
			}

			s := shrink.New(&found.Case, found.Outcome)
			s.RequireBug = true
			s.Run()
			if s.Lines() > 15 || s.Outcome.Property != found.Outcome.Property || !fuzz.PassesWithoutBug(&s.Best) {
				t.Errorf("%s: %d lines violate %s", bug, s.Lines(), s.Outcome.Property)
			}
			texts[k] = s.Best.Annotated()
		}

		if texts[0] != texts[1] {
			t.Errorf("%s: first\n%s then\n%s", bug, texts[0], texts[1])
		}
	}
}

// A run with an adversary leaves a case that repeats it without the adversary, from the
// configuration and from the text.
func TestAdversaryRunIsReproducible(t *testing.T) {
	c := Campaign{Profile: &generate.Profiles[len(generate.Profiles)-1], Shard: Shard{0, 1}}
	injected := 0
	for range 150 {
		x, a, _ := c.nextCase()
		c.Runs++
		if a == nil {
			continue
		}

		generated := len(x.Config.Schedule)
		with, err := fuzz.RunWith(&x, fuzz.Options{Observer: a})
		if err != nil {
			t.Fatal(err)
		}

		injected += len(x.Config.Schedule) - generated
		without, err := fuzz.Run(&x)
		if err != nil || without != with {
			t.Fatalf("run %d: %+v, %v\nand with the adversary %+v in\n%s", c.Runs, without, err, with, x.String())
		}

		read, err := fuzz.Parse(x.String())
		if err != nil {
			t.Fatalf("run %d: %v", c.Runs, err)
		}
		if again, err := fuzz.Run(&read); err != nil || again.Hash != with.Hash {
			t.Fatalf("run %d differs when it is read from its text: %+v, %v; want %+v", c.Runs, again, err, with)
		}
	}

	if injected < 500 {
		t.Errorf("the adversary injected only %d faults", injected)
	}
}

// A stopped run is not counted, and the next Step repeats it.
func TestStoppedRunIsRepeated(t *testing.T) {
	const wantStops, maxRuns = 3, 1000 // most runs end before Stop is first polled
	c := Campaign{Profile: &generate.Profiles[0], Shard: Shard{0, 1}}
	last := -1
	stops := 0
	c.Stop = func() bool { // once in each run
		first := c.Runs != last
		last = c.Runs
		return first
	}

	for c.Runs < maxRuns && (stops < wantStops || c.Runs == last) {
		if _, err := c.Step(); errors.Is(err, fuzz.ErrStopped) {
			stops++
		} else if err != nil {
			t.Fatal(err)
		}
	}

	straight := Campaign{Profile: &generate.Profiles[0], Shard: Shard{0, 1}}
	stepAndSummarize(t, &straight, c.Runs)
	if stops < wantStops || c.Simulated != straight.Simulated || c.Coverage != straight.Coverage {
		t.Errorf("with %d stops: %d features in %v; without: %d in %v",
			stops, c.Coverage.Size(), c.Simulated, straight.Coverage.Size(), straight.Simulated)
	}
}

// In this search, a member saves a snapshot of entries that the injected bug has removed from its log. That step once
// never ended.
func TestSnapshotOfTruncatedEntries(t *testing.T) {
	profile, _ := generate.FindProfile("everything")
	c := &Campaign{Profile: &profile, Bug: "heartbeat-truncates", Seed: 3, Shard: Shard{N: 1}}
	for range 10 {
		if found, err := c.Step(); err != nil || (found != nil && found.Outcome.IsCastawayBug()) {
			t.Fatal(found, err)
		}
	}
}
