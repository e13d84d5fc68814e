package watch_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/fuzz/audit"
	"github.com/castaway-kv/castaway/internal/kv/kvgen"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Under random operations and limits, every watcher receives exactly its events.
func TestHubAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		requests := kvgen.WellFormed(mix.NewSource(seed), []string{"a", "b", "ba", "c", "\xff"}).Requests()
		if err := audit.Replay(seed, requests, machine.DefaultConfig(1)); err != nil {
			t.Fatal(err)
		}
	})
}
