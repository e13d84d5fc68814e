package generate

import (
	"testing"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Lasting faults usually keep a member from the others, and still leave a majority that has to settle.
func TestLastingFaults(t *testing.T) {
	const runs = 60
	settledWithout := 0
	for seed := range uint64(runs) {
		rng := mix.NewSource(seed)
		c := Case(Everything, rng)
		AddLastingFaults(Everything, rng, &c.Config)
		w := c.Replay(func(w *raftsim.World) {
			w.RunWhile(func(w *raftsim.World) bool { return !w.HasFinishedSettling() }, c.Length)
		})
		if v := w.Violation(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		for _, e := range w.Events() {
			if e.Kind == trace.Settled && e.Err != nil {
				settledWithout++
			}
		}
	}
	if settledWithout < runs/2 {
		t.Errorf("only %d of %d runs settled without a member", settledWithout, runs)
	}
}
