package raftsim_test

import (
	"flag"
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/internal/mix"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

var hashes = flag.Int("hashes", 10, "how many harsh runs to hash")

// TestHashes executes each run twice, once with a stop and a clone in between, and prints the
// hash of all hashes. It must be the same natively, in wasm and on 32 bits. See
// tools/scripts/same-hash.
func TestHashes(t *testing.T) {
	var all mix.Hash
	for seed := range uint64(*hashes) {
		c := harshClientsConfig(SeededDice(seed))
		w := NewWorld(t, c)
		w.RunUntil(Rough + unit.Second)
		again := NewWorld(t, c)
		again.RunUntil(Rough / 2)
		again = again.Clone()
		again.RunUntil(Rough + unit.Second)
		if w.Hash() != again.Hash() || w.Steps() != again.Steps() {
			t.Errorf("seed %d: hash %x after %d events, then %x after %d", seed, w.Hash(), w.Steps(), again.Hash(), again.Steps())
		}
		all.Word(w.Hash())
	}
	fmt.Printf("hash of %d runs: %016x\n", *hashes, all.Sum())
}
