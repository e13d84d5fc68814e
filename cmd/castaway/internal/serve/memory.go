package serve

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// prepareHeap lets the heap grow by huge pages where the system has them, if a large store is about to be loaded: about a
// third of the processor time would go into one small page after the other.
func prepareHeap(dir string) {
	size := 0
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error { // a missing directory is empty
		if err == nil && e.Type().IsRegular() {
			if info, err := e.Info(); err == nil {
				size += int(info.Size())
			}
		}
		return nil
	})
	if size > 64<<20 {
		useHugePages(2 * size) // what is loaded takes up to twice as much memory
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400) // what is loaded stays: boundGarbage takes over when the server is ready
	}
}

// boundGarbage sets how much garbage gathers between two collections. By default, it would be as much as is alive: with a small
// store under load, collections would take much of the processor, and with a large one, garbage half of the memory.
func boundGarbage(ctx context.Context) {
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
		garbage := min(max(total-allocated, 6<<20), 128<<20) // about one collection a second
		allocated = total
		if p := min(max(100*garbage/max(live, 1), 30), 400); p != percent {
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
