package audit_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/internal/audit"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/kvgen"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Leases have the deadlines and keys of the audit's model, across promotions, clones and snapshots.
func TestLessorAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		g := kvgen.WellFormed(mix.NewSource(seed), []string{"a", "b", "c", "\xff"})
		g.Length = 120
		requests := slices.DeleteFunc(g.Requests(), func(r kv.Request) bool {
			switch r.(type) {
			case kv.RangeRequest, kv.TxnRequest, kv.CompactRequest:
				return true
			}
			return false
		})
		if err := audit.Replay(seed, requests, machine.DefaultConfig(1)); err != nil {
			t.Fatal(err)
		}
	})
}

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

// With requests of all kinds, a machine and its clones do what the specification and the audit's model do.
func TestMachineAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		requests := kvgen.New(mix.NewSource(seed)).Requests()
		if err := audit.Replay(seed, requests, machine.DefaultConfig(1)); err != nil {
			t.Fatal(err)
		}
	})
}
