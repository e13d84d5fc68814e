package fuzz

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
)

// A campaign without a bug finds nothing and is deterministic.
func TestCampaign(t *testing.T) {
	runs := 150
	if testing.Short() {
		runs = 50
	}
	for i := range Profiles {
		var hashes [2]uint64
		for k := range hashes {
			c := Campaign{Profile: &Profiles[i], Shard: Shard{0, 1}}
			for range runs {
				found, err := c.Step()
				if err != nil {
					t.Fatal(err)
				}
				if found != nil {
					t.Fatalf("run %d: %+v in\n%s", found.Run, found.Outcome, found.Case.Annotated())
				}
			}
			if c.Coverage.Size() < 100 || len(c.Corpus) < 10 {
				t.Errorf("%s: %d features, %d kept", c.Profile.Name, c.Coverage.Size(), len(c.Corpus))
			}
			hashes[k] = uint64(c.Simulated)<<16 ^ uint64(c.Coverage.Size())
		}
		if hashes[0] != hashes[1] {
			t.Errorf("%s: the second campaign differs from the first", Profiles[i].Name)
		}
	}
}

// Shards make different runs.
func TestShards(t *testing.T) {
	texts := map[string]bool{}
	for _, shard := range []Shard{{0, 1}, {0, 2}, {1, 2}} {
		c := Campaign{Profile: &Profiles[0], Shard: shard}
		x, _ := c.next()
		texts[x.String()] = true
	}
	if len(texts) != 3 {
		t.Errorf("%d different first runs", len(texts))
	}
}

// A campaign finds a planted bug. The shrunk case is short, breaks the same property, breaks
// nothing without the bug, and is the same every time.
func TestFindAndShrink(t *testing.T) {
	for _, bug := range []string{"quorum-miscounted", "heartbeat-truncates", "ack-before-fsync"} {
		var texts [2]string
		for k := range texts {
			c := Campaign{Profile: &Profiles[len(Profiles)-1], Bug: bug, Shard: Shard{0, 1}}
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
			s := NewShrinker(&found.Case, found.Outcome)
			s.RequireBug = true
			s.Run()
			if s.Lines() > 15 || s.Outcome.Property != found.Outcome.Property || !PassesWithoutBug(&s.Best) {
				t.Errorf("%s: %d lines break %s", bug, s.Lines(), s.Outcome.Property)
			}
			texts[k] = s.Best.Annotated()
		}
		if texts[0] != texts[1] {
			t.Errorf("%s: first\n%s then\n%s", bug, texts[0], texts[1])
		}
	}
}

// A run contains only faults of its profile.
func TestSwarm(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(200) {
		c := Draw(&Profiles[0], NewSource(seed))
		for _, s := range c.Config.Schedule {
			switch s.Action.(type) {
			case raftsim.Wipe, raftsim.FlipBit, raftsim.Reconfigure:
				t.Fatalf("seed %d: %v", seed, s.Action)
			case raftsim.Crash:
				seen["crash"]++
			case raftsim.Cut:
				seen["cut"]++
			}
		}
	}
	if seen["crash"] == 0 || seen["cut"] == 0 {
		t.Errorf("%v", seen)
	}
}
