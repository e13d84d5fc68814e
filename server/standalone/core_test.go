package standalone

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/core"
)

type (
	storage      = core.Storage
	NopStorage   = core.NopStorage
	Compaction   = core.Compaction
	Limits       = core.Limits
	Identity     = core.Identity
	DamagedError = core.DamagedError
	Report       = core.Report
	RepairPlan   = core.RepairPlan
)

var (
	ErrStopped, ErrLocked, ErrNotNew      = core.ErrStopped, core.ErrLocked, core.ErrNotNew
	ErrRevisionTooHigh, ErrUnknownVersion = core.ErrRevisionTooHigh, core.ErrUnknownVersion
	ErrNotEmpty, ErrLosesAuth             = core.ErrNotEmpty, core.ErrLosesAuth
)

// The figures of the core's policies, on which these tests depend.
const (
	syncMarkerDelay     = time.Second
	minFreeToGrow       = 8 << 20
	maxUnsyncedBytes    = 8 << 20
	minHistoryBytes     = 8 << 20
	maxReaderBytes      = 128 << 20
	idleCheckDelay      = time.Second
	longHold            = 5 * time.Minute
	maxWaitingForWrite  = 4096
	maxAlarms           = 100
	maxImportedRevision = core.MaxImportedRevision
	shortHold           = 5 * time.Second
	minLongRevision     = 1e14
	SafeRestart         = core.SafeRestart
)

func historyBudget(required int64) int64 { return max(minHistoryBytes, 2*required) }

// startSnapshot begins a snapshot without waiting for it, behind some writes that aren't applied yet.
func startSnapshot(n *Node, writes ...kv.Request) {
	n.input(func(c *core.Core) {
		for _, write := range writes {
			n.lastID++
			c.Submit(n.lastID, core.FullAccess, write)
		}
		n.lastID++
		c.Defragment(n.lastID)
		c.Wake()
	})
}

// awaitIdle waits until the node has applied its log, and has finished any snapshot.
func awaitIdle(t *testing.T, n *Node) {
	t.Helper()
	for isIdle := false; ; time.Sleep(100 * time.Microsecond) {
		n.input(func(c *core.Core) { isIdle = c.IsIdle() })
		if isClosed(n.stopping) {
			t.Fatal(n.Close())
		}
		if isIdle {
			return
		}
	}
}

func (n *Node) Hold(reader uint64, revision kv.Revision) {
	n.input(func(c *core.Core) { c.Hold(reader, revision) })
}

func (n *Node) Release(reader uint64) { n.input(func(c *core.Core) { c.Release(reader) }) }

// skewedClock is a clock that a test can set.
type skewedClock struct{ offset atomic.Int64 }

func (c *skewedClock) now() time.Time       { return time.Now().Add(time.Duration(c.offset.Load())) }
func (c *skewedClock) jump(d time.Duration) { c.offset.Add(int64(d)) }

func (n *Node) ReclaimSpace(ctx context.Context) error { return n.call(ctx, (*core.Core).Reclaim).Err }
