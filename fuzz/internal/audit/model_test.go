package audit_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/internal/audit"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/draw"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/kvgen"
	"github.com/castaway-kv/castaway/kv/machine"
)

// checkRequests audits lists of requests; see draw.List for start.
func checkRequests(t *testing.T, start func(mix.Source) (func() kv.Request, int)) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed of limits and interruptions")
		if err := audit.Replay(seed, draw.List(start).Draw(t, "requests"), machine.DefaultConfig(1)); err != nil {
			t.Fatal(err)
		}
	})
}

// Leases have the deadlines and keys of the audit's model, across promotions, clones and snapshots.
func TestLessorAgainstModel(t *testing.T) {
	checkRequests(t, func(rng mix.Source) (func() kv.Request, int) {
		g := kvgen.WellFormed(rng, []string{"a", "b", "c", "\xff"})
		return func() kv.Request {
			for {
				switch r := g.Request(); r.(type) {
				case kv.RangeRequest, kv.TxnRequest, kv.CompactRequest:
				default:
					return r
				}
			}
		}, 66
	})
}

// Under random operations and limits, every watcher receives exactly its events.
func TestHubAgainstModel(t *testing.T) {
	checkRequests(t, func(rng mix.Source) (func() kv.Request, int) {
		g := kvgen.WellFormed(rng, []string{"a", "b", "ba", "c", "\xff"})
		return g.Request, g.Length
	})
}

// With requests of all kinds, a machine and its clones do what the specification and the audit's model do.
func TestMachineAgainstModel(t *testing.T) {
	checkRequests(t, func(rng mix.Source) (func() kv.Request, int) {
		g := kvgen.New(rng)
		return g.Request, g.Length
	})
}
