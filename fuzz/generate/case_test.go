package generate

import (
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// A run contains only faults of its profile.
func TestSwarm(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(200) {
		c := Case(&Profiles[0], mix.NewSource(seed))
		for _, s := range c.Config.Schedule {
			switch s.Action.(type) {
			case action.Wipe, action.FlipBit, action.Reconfigure:
				t.Fatalf("seed %d: %v", seed, s.Action)
			case action.Crash:
				seen["crash"]++
			case action.Partition:
				seen["partition"]++
			}
		}
	}

	if seen["crash"] == 0 || seen["partition"] == 0 {
		t.Errorf("%v", seen)
	}
}

// A case makes the same run after a round trip through text.
func TestTextRoundTrip(t *testing.T) {
	for seed := range depth.Seeds(40, 300) {
		c := Case(&Profiles[seed%uint64(len(Profiles))], mix.NewSource(seed))
		c.Bug = []string{"", "commit-old-term"}[seed%2]
		text, err := c.Text()
		if err != nil {
			t.Fatalf("seed %d: %v in\n%s", seed, err, &c)
		}

		again, err := fuzz.Parse(text)
		if err != nil {
			t.Fatalf("seed %d: %v in\n%s", seed, err, text)
		}
		if got := again.String(); got != text || again.Bug != c.Bug || again.Length != c.Length {
			t.Fatalf("seed %d: from\n%s came\n%s", seed, text, got)
		}

		before, err1 := fuzz.Run(&c)
		after, err2 := fuzz.Run(&again)
		if err1 != nil || err2 != nil || before.Hash != after.Hash || before.Property != after.Property {
			t.Fatalf("seed %d: %+v (%v), then %+v (%v) from\n%s", seed, before, err1, after, err2, text)
		}
	}
}
