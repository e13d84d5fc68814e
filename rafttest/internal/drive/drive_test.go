package drive

import (
	"testing"
	"testing/synctest"
	"time"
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

// shortLivedHost crashes at a given time.
type shortLivedHost struct {
	Host
	end time.Time
}

func (shortLivedHost) ID() int                         { return 0 }
func (shortLivedHost) Members() int                    { return 1 }
func (shortLivedHost) Saved() (state, snapshot []byte) { return nil, nil }
func (h shortLivedHost) Crashed() bool                 { return time.Now().After(h.end) }

func TestCoreThatIsAlwaysReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		core := &alwaysReady{}
		Start(shortLivedHost{end: time.Now().Add(100 * time.Millisecond)}, &Disk{},
			func([]uint64) int { return 0 }, func(uint64, int) Core[struct{}, ready] { return core })
		time.Sleep(time.Second)
		synctest.Wait()
		if core.ticks != 4 {
			t.Errorf("the core got %d ticks in 100 ms, want 4", core.ticks)
		}
	})
}
