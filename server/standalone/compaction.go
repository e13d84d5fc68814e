package standalone

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/server/internal/throttle"
)

// Compaction mirrors server.Compaction, which documents the fields.
type Compaction struct {
	Age       time.Duration
	Revisions int64
	KeepAll   bool
	Recent    bool
}

// Optional history is what a Compaction does not guarantee to keep. Its budget is at least minHistoryBytes, and a
// reader can make it exceed the budget by maxReaderBytes.
const (
	minHistoryBytes = 8 << 20
	maxReaderBytes  = 128 << 20
)

// historyBudget returns how much optional history a store may have, if the rest of it has the given size.
func historyBudget(required int64) int64 { return max(minHistoryBytes, 2*required) }

// idleCheckDelay is how soon after a change the node checks its history, even if no write follows.
const idleCheckDelay = time.Second

func (c Compaction) validate() error {
	// With at most one field set, c is equal to a Compaction that has only that field.
	singleFields := []Compaction{{Age: c.Age}, {Revisions: c.Revisions}, {KeepAll: true}, {Recent: true}}
	if !slices.Contains(singleFields, c) || c.Age < 0 || c.Revisions < 0 {
		return fmt.Errorf("server: Compaction%+v: set one field at most, and none below 0", c)
	}
	return nil
}

// isMaintenance reports whether a request is of a kind that the compactor sends to make space. Such a request must not
// wait for a compaction, or the compactor would wait for itself.
func isMaintenance(request kv.Request) bool {
	switch request.(type) {
	case kv.CompactRequest, kv.AlarmRequest:
		return true
	}
	return false
}

// compactor is the state of a node's automatic compaction.
type compactor struct {
	// log is throttled, because a short retention makes compactions frequent.
	log *throttle.Log
	// mayCompact is set by the first write of a client, because a process that only reads must leave the history alone.
	// Imports, expiring leases, and maintenance don't count. A server that was told to compact has it set from the
	// start.
	mayCompact atomic.Bool
	// isDue makes the next write check the history. That visits all watch streams, which is too slow for every write.
	isDue atomic.Bool
	// idleCheck holds a token while checkWhenIdle has a reason to check the history.
	idleCheck chan struct{}
	// checked describes the store when the last check became due. Node.mu guards it.
	checked historyState

	// busy holds a token while a goroutine makes space. The token guards attempt.
	busy chan struct{}
	// attempt describes the last time that freeDisk has failed.
	attempt failedAttempt
}

// historyState has the figures of a store whose change can make a compaction due.
type historyState struct {
	size, obsoleteBytes int64
	compacted           kv.Revision
}

// noteChange schedules the checks of the history after the store has changed. The caller must hold Node.mu.
func (c *compactor) noteChange(store *mvcc.Store) {
	c.scheduleIdleCheck()

	now := historyState{store.Size(), store.ObsoleteBytes(), store.Compacted()}
	slack := now.size / 16 // the history may exceed its budget by this much before a write notices
	hasGrown := now.size-c.checked.size >= slack

	// A deletion hardly grows the store, so the bytes that it makes obsolete count too. They can change in either
	// direction, because they decrease when the memory of a compaction has been freed.
	obsoleteChange := now.obsoleteBytes - c.checked.obsoleteBytes
	hasObsoleteChanged := max(obsoleteChange, -obsoleteChange) >= slack
	wasCompacted := now.compacted != c.checked.compacted

	if hasGrown || hasObsoleteChanged || wasCompacted {
		c.checked = now
		c.isDue.Store(true)
	}
}

// scheduleIdleCheck makes checkWhenIdle check the history.
func (c *compactor) scheduleIdleCheck() {
	select {
	case c.idleCheck <- struct{}{}:
	default: // a check is already pending
	}
}

// runAndRelease calls work, and then releases the token in c.busy. If ctx ends first, it returns that error, but the
// work goes on. Otherwise, clients with short timeouts would each begin it, and none would finish it.
func (c *compactor) runAndRelease(ctx context.Context, work func(context.Context) error) error {
	done := make(chan error, 1)
	go func() {
		err := work(context.WithoutCancel(ctx))
		<-c.busy
		done <- err
	}()

	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// wait waits for the work of runAndRelease, which ends soon after the node has stopped.
func (c *compactor) wait() {
	c.busy <- struct{}{}
	<-c.busy
}

// oldestRetained returns the first revision that the node must keep.
func (n *Node) oldestRetained() kv.Revision {
	r := n.history()
	if r.Age > 0 {
		return n.ages.revisionAt(time.Now().Add(-r.Age))
	}
	return n.status.Load().Revision - kv.Revision(r.Revisions)
}

// oldestScheduled returns the first revision that compactEvery keeps.
func (n *Node) oldestScheduled() kv.Revision {
	if age := n.history().scheduledAge(); age > 0 {
		return n.ages.revisionAt(time.Now().Add(-age))
	}
	return n.oldestRetained()
}

// scheduledAge returns how old the history must be for compactEvery to discard it, or 0 without Compaction.Age.
//
// etcd compacts once per period, which is the retention or an hour, whichever is shorter. It uses a revision that it
// has noted up to a tenth of a period too early. So just before a compaction, it has 1.1 periods beyond the retention.
func (r *retention) scheduledAge() time.Duration {
	age := r.Age
	if !r.etcdSchedule {
		return age
	}
	period := min(age, time.Hour)
	return max(age, age+period+period/10) // the sum overflows for the longest durations
}

// oldestWatched returns the first revision that a watcher needs, also for PrevKV. The caller must hold n.mu.
func (n *Node) oldestWatched() kv.Revision { return n.replica.Machine().Watches().OldestNeeded() - 1 }

// optionalHistory describes the history that a compaction may discard. It is valid while Node.mu is held.
type optionalHistory struct {
	store *mvcc.Store
	// The optional history is that from the revision oldest up to the revision retained.
	oldest, retained kv.Revision
	// bytes is the size of the optional history, and required that of the rest of the store.
	bytes, required int64
	// room is how many bytes the quota leaves for optional history.
	room int64
}

// optionalHistory describes the history before a revision, for a store that is about to grow by some bytes. The caller
// must hold n.mu.
func (n *Node) optionalHistory(retained kv.Revision, growth int64) optionalHistory {
	store := n.replica.Store()
	h := optionalHistory{store: store, oldest: max(0, store.Compacted()), retained: retained, room: math.MaxInt64}
	h.bytes = store.CompactableBytes(retained)
	h.required = n.replica.Machine().Size() - h.bytes
	if n.config.Limits.Quota >= 0 {
		h.room = n.config.Limits.Quota - h.required - growth
	}
	return h
}

// budget returns how large the optional history may be, which is at most half of its room.
func (h *optionalHistory) budget() int64 { return min(historyBudget(h.required), h.room/2) }

// bytesFrom returns how much optional history a compaction at a revision leaves.
func (h *optionalHistory) bytesFrom(revision kv.Revision) int64 {
	return h.bytes - h.store.CompactableBytes(min(revision, h.retained))
}

// revisionLeaving returns the first revision at which a compaction leaves at most that much optional history.
func (h *optionalHistory) revisionLeaving(bytes int64) kv.Revision {
	return h.oldest + kv.Revision(sort.Search(int(h.retained-h.oldest), func(i int) bool {
		return h.bytesFrom(h.oldest+kv.Revision(i)) <= bytes
	}))
}

// oldestNeeded returns the first revision to keep for watchers and holds. A reader that takes too much space beyond
// the budget does not count, and loses its hold. The caller must hold n.mu.
func (n *Node) oldestNeeded(history *optionalHistory, budget int64) kv.Revision {
	// If the watchers need more history than their limit allows, keep only half of that limit.
	needed := min(history.retained, n.oldestWatched())
	if limit := min(history.room/2, budget+maxReaderBytes); history.bytesFrom(needed) > limit {
		needed = history.revisionLeaving(limit / 2)
	}

	// The oldest hold that is within its limit decides, because it also covers the newer ones.
	n.holds.removeExpired()
	for _, reader := range n.holds.oldestFirst() {
		h := n.holds[reader]
		if h.revision >= needed {
			break
		}
		limit := min(history.room, max(budget, h.budget)+h.extraBytes)
		isReadable := h.revision >= history.oldest // a client may have compacted it
		if isReadable && history.bytesFrom(h.revision) < limit {
			return h.revision
		}
		delete(n.holds, reader)
	}
	return needed
}

// planCompaction returns the revision at which to compact before the store grows by some bytes, or 0. The caller must
// hold n.mu.
func (n *Node) planCompaction(growth int64) kv.Revision {
	history := n.optionalHistory(n.oldestRetained(), growth)
	if history.room <= 0 { // a write that can't fit anyway must not cost the history
		return 0
	}
	fitsQuota := history.bytes < history.room

	budget := history.budget()
	if n.history().etcdSchedule && !n.isDiskSmall() {
		if fitsQuota { // until the write would exceed the quota, only the timer compacts
			return 0
		}
		budget = history.room / 2
	}
	if history.bytes <= budget {
		return 0
	}

	// Each compaction copies the history that remains, so a small gain is only worth it if the write needs the space.
	needed := n.oldestNeeded(&history, budget)
	if fitsQuota && history.store.CompactableBytes(needed) < budget/2 {
		n.compactor.scheduleIdleCheck() // the readers may finish without another write
		return 0
	}
	return min(needed, history.revisionLeaving(budget/2))
}

// limitHistory compacts the history if that is due, unless another goroutine is making space already. Each write calls
// it first.
func (n *Node) limitHistory(ctx context.Context) {
	c := &n.compactor
	if !c.isDue.Load() || !c.mayCompact.Load() || n.KeepsAllHistory() {
		return
	}
	select {
	case c.busy <- struct{}{}:
	default:
		c.scheduleIdleCheck() // the other goroutine may have checked before the last change
		return
	}

	var target kv.Revision
	c.isDue.Store(false)
	n.locked(func() { target = n.planCompaction(0) })
	if target == 0 {
		<-c.busy
		return
	}

	// After an error, a later write tries again.
	_ = c.runAndRelease(ctx, func(ctx context.Context) error { return n.compact(ctx, target) })
}

// checkWhenIdle limits the history after the last write, such as a large deletion or the expiry of a lease, until the
// node stops. It has no timer running while the store is unchanged and within its budget.
func (n *Node) checkWhenIdle() {
	for {
		select {
		case <-n.stopped:
			return
		case <-n.compactor.idleCheck:
		}

		select {
		case <-n.stopped:
			return
		case <-time.After(idleCheckDelay):
		}
		n.compactor.isDue.Store(true)
		n.limitHistory(context.Background())
	}
}

// compact discards the history before a revision, unless that has been done.
func (n *Node) compact(ctx context.Context, revision kv.Revision) error {
	if revision <= max(1, n.Status().Compacted) { // revision 1 is the empty store
		return nil
	}
	if n.history().Recent {
		n.awaitWatchers(revision)
	}

	_, err := n.Do(WithFullAccess(ctx), kv.CompactRequest{Revision: revision})
	switch {
	case err == nil:
		n.compactor.log.Info("compacted the history automatically", "revision", int64(revision))
	case errors.Is(err, kv.ErrCompacted):
		return nil
	case !errors.Is(err, ErrStopped):
		n.compactor.log.Warn("the history can't be compacted", "error", err, "revision", int64(revision))
	}
	return err
}

// awaitWatchers waits until the watchers have read the history up to a revision, but only for about a second. A burst
// of large writes can replace the whole history before even the fastest reader gets to run.
func (n *Node) awaitWatchers(revision kv.Revision) {
	// Count sleeps instead of setting a deadline. If the whole process pauses, a deadline would pass although no reader
	// has had a chance to run.
	const (
		maxSleeps = 200
		sleepTime = 5 * time.Millisecond
	)
	for range maxSleeps {
		isNeeded := false
		n.locked(func() { isNeeded = n.oldestWatched() < revision })
		if !isNeeded {
			return
		}
		time.Sleep(sleepTime)
	}
}

// startCompactionTimer starts the periodic compactions of the node's history setting, which have etcd's intervals.
func (n *Node) startCompactionTimer() {
	r := n.history()
	interval := 5 * time.Minute
	if r.Age > 0 {
		n.ages.load(n.config.Dir, n.Status().Revision)
		interval = max(time.Millisecond, min(time.Hour, r.Age)/10)
	}

	if r.Age > 0 || r.Revisions > 0 {
		n.locked(func() { n.workers.Go(func() { n.compactEvery(interval, r) }) }) // unless Close is waiting already
	}
}

// compactEvery discards the optional history at each interval, until the node stops.
func (n *Node) compactEvery(interval time.Duration, r *retention) {
	noteTime := func() {
		if r.Age > 0 {
			n.ages.add(n.config.Dir, r, n.Status().Revision)
		}
	}

	defer noteTime()
	for ticks := time.Tick(interval); ; {
		noteTime()
		select {
		case <-n.stopped:
			return
		case <-ticks:
		}
		if !n.compactor.mayCompact.Load() {
			continue
		}

		var target kv.Revision
		n.locked(func() {
			history := n.optionalHistory(n.oldestScheduled(), 0)
			history.room = math.MaxInt64 // ignore the quota: a write that would exceed it calls makeSpace
			target = n.oldestNeeded(&history, history.budget())
		})
		_ = n.compact(context.Background(), target) // it logs its errors

		// While the alarm fails the health checks, no write may come that would disarm it.
		if slices.ContainsFunc(n.Status().Alarms, isNoSpace) {
			_ = n.makeSpace(context.Background(), *smallestPut()) // the next tick tries again
		}
	}
}
