package generate

import (
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// An adversary injects nothing after the end of all faults.
func TestAdversaryEnds(t *testing.T) {
	for seed := range uint64(100) {
		rng := mix.NewSource(seed)
		x := Case(&Profiles[len(Profiles)-1], rng)
		a := &adversary{rng: rng, sequences: attackSequences(&Profiles[len(Profiles)-1], rng, nil)}
		if _, err := fuzz.RunWith(&x, fuzz.Options{Observer: a}); err != nil {
			t.Fatal(err)
		}
		last := x.Config.Schedule[len(x.Config.Schedule)-1]
		if _, ok := last.Action.(action.Settle); !ok {
			t.Fatalf("seed %d: the last action is %v", seed, last.Action)
		}
	}
}
