package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// Our core behaves the same behind the interface. But a world with a replaced core can't be
// cloned.
func TestCore(t *testing.T) {
	for seed := range uint64(3) {
		c := faulty(seed, 10*unit.Second)
		own := newWorld(t, c)
		own.RunUntil(10 * unit.Second)
		c.Core = func(config raft.Config, base raft.Base, tail []raft.Record, incarnation raft.Incarnation) (replica.Core, error) {
			return raft.Restore(config, base, tail, incarnation)
		}
		other := newWorld(t, c)
		other.RunUntil(10 * unit.Second)
		if own.Hash() != other.Hash() || own.Steps() == 0 {
			t.Errorf("seed %d: %d events with hash %x, behind the interface %d with %x", seed, own.Steps(), own.Hash(), other.Steps(), other.Hash())
		}
		if other.Clone() != nil {
			t.Error("a clone of what can't be cloned")
		}
	}
}
