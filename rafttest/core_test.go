package rafttest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
)

type ready struct {
	HardState                           struct{ Term uint64 }
	Snapshot                            struct{ Metadata struct{ Index uint64 } }
	Entries, CommittedEntries, Messages []struct{}
}

// alwaysReady is a core whose HasReady never becomes false. The embedded nil interface stands for unused methods.
type alwaysReady struct {
	Core[struct{}, ready]
	ticks int
}

func (c *alwaysReady) Tick()        { c.ticks++ }
func (*alwaysReady) HasReady() bool { return true }
func (*alwaysReady) Ready() ready   { return ready{} }
func (*alwaysReady) Advance(ready)  {}

func TestCoreThatIsAlwaysReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		core := &alwaysReady{}
		start := Drive(func([]uint64) int { return 0 }, func(uint64, int) Core[struct{}, ready] { return core })
		c := newCluster(start, 0, faults.Plan{Members: 1})
		c.boot(c.members[0])
		time.Sleep(100 * time.Millisecond)
		c.crash(c.members[0])
		synctest.Sleep(time.Second)
		if core.ticks != 4 {
			t.Errorf("the core got %d ticks in 100 ms, want 4", core.ticks)
		}
	})
}
