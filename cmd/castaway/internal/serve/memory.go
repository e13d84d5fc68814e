package serve

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// minGCPercent is the GOGC of a large store.
const minGCPercent = 30

// tightenGC keeps garbage low while the store is loaded at startup, so that a restart needs little more memory than
// serving did. It does nothing if GOGC is set.
func tightenGC() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(minGCPercent)
	}
}

// paceGC adjusts GOGC to aim for one collection per second. With Go's default, a small store under load
// spends much of its CPU time collecting, and a large store needs twice its size in memory.
func paceGC(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}

	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	var allocated, percent uint64
	for {
		metrics.Read(heap)
		live, total := heap[0].Value.Uint64(), heap[1].Value.Uint64()
		garbage := min(max(total-allocated, 6<<20), 128<<20) // bytes allocated in the last second, clamped
		allocated = total

		// GOGC is the garbage that is allowed between collections, as a percentage of the live heap.
		if p := min(max(100*garbage/max(live, 1), minGCPercent), 400); p != percent {
			percent = p
			debug.SetGCPercent(int(p))
		}

		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}
