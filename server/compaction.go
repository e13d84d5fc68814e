package server

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/throttle"
)

// Compaction says how much history a node keeps, as etcd's automatic compaction does. The zero value keeps all.
type Compaction struct {
	// Age is how long history is retained, as with etcd's --auto-compaction-mode=periodic.
	Age time.Duration
	// Revisions is how many revisions are retained, as with etcd's --auto-compaction-mode=revision.
	Revisions int64
}

// Run compacts the history of a backend until the context ends, and logs each compaction.
func (c Compaction) Run(ctx context.Context, b Backend, log *slog.Logger) {
	if c == (Compaction{}) {
		return
	}

	// These are etcd's intervals.
	interval := 5 * time.Minute
	if c.Age > 0 {
		interval = min(time.Hour, c.Age) / 10
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	throttled := throttle.New(log) // a short retention makes the interval short too
	defer throttled.Flush()

	// seen holds the store's revision at each tick within the retention period, oldest first.
	var seen []kv.Revision
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		now := b.Status().Revision
		target := now - kv.Revision(c.Revisions)
		if c.Age > 0 {
			seen = append(seen, now)
			if len(seen) <= int(c.Age/interval) {
				continue
			}
			target, seen = seen[0], seen[1:]
		}
		// Revision 1 is the empty store, which has no history to compact.
		if target <= max(1, b.Status().Compacted) {
			continue
		}

		_, err := b.Do(WithFullAccess(ctx), kv.CompactRequest{Revision: target})
		if err == nil {
			throttled.Info("compacted the history automatically", "revision", int64(target))
		} else if !errors.Is(err, context.Canceled) {
			throttled.Warn("the history can't be compacted", "error", err, "revision", int64(target))
		}
	}
}
