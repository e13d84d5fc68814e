package generate

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Without an injected bug, only a fault beyond the model can violate a property. An unexcused violation therefore shows
// that the fault's list of broken properties is too short.
func TestExcusesCoverWhatTheirFaultsBreak(t *testing.T) {
	faults := map[string]func(c *raftsim.Config, member action.Target, at unit.Time, rng Source){
		"amnesia": func(c *raftsim.Config, member action.Target, at unit.Time, rng Source) {
			addAction(c, at, action.CopyDisk{Member: member})
			at += millis(rng, "revert", 1, 400)
			addAction(c, at, action.RevertDisk{Member: member})
			addAction(c, at+ms, action.Restart{})
		},
		"wrong value": func(c *raftsim.Config, member action.Target, at unit.Time, _ Source) {
			for _, key := range []string{"k0", "k1", "n", "b/0", "e/0", "lock"} {
				addAction(c, at, action.CorruptValue{Member: member, Key: key})
			}
		},
		"wrong clock": func(c *raftsim.Config, _ action.Target, at unit.Time, _ Source) {
			c.Options.CheckQuorum = true
			c.Options.Stickiness = true
			c.Options.LeaseRead = true
			addAction(c, at, action.ClockRate{Member: action.Leader, Rate: -900_000})
			addAction(c, at+ms, action.Partition{A: []action.Target{action.Leader}})
		},
	}

	for name, addFault := range faults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			excused := map[string]int{}
			for seed := range depth.Seeds(120, 1000) {
				rng := mix.NewSource(seed)
				c := Case(&Profiles[seed%uint64(len(Profiles))], rng)
				c.Config.BeyondModel = true
				faultsEnd := int(lastAction(&c.Config).At / ms)
				for i := range 3 {
					member := action.Target(1 + rng(fmt.Sprint("member ", i), c.Config.Members))
					addFault(&c.Config, member, millis(rng, fmt.Sprint("at ", i), 0, faultsEnd/2), rng)
				}
				c.Config.Schedule = action.Sorted(c.Config.Schedule)

				switch o, err := fuzz.Run(&c); {
				case err != nil:
					t.Fatalf("seed %d: %v", seed, err)
				case o.Excuse != "":
					excused[o.Property]++
				case o.Property != "":
					t.Errorf("seed %d: nothing excuses the violation of %s: %s", seed, o.Property, o.Detail)
				}
			}

			t.Log(excused)
			if len(excused) == 0 {
				t.Error("the fault has never violated a property")
			}
		})
	}
}
