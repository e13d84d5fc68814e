package core

import (
	"errors"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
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

// Validate returns an error unless c is one setting.
func (c Compaction) Validate() error {
	// With at most one field set, c is equal to a Compaction that has only that field.
	singleFields := []Compaction{{Age: c.Age}, {Revisions: c.Revisions}, {KeepAll: true}, {Recent: true}}
	if !slices.Contains(singleFields, c) || c.Age < 0 || c.Revisions < 0 {
		return say.Errorf("server: Compaction{Age:%v Revisions:%d KeepAll:%t Recent:%t}: "+
			"set one field at most, and none below 0", c.Age, c.Revisions, c.KeepAll, c.Recent)
	}
	return nil
}

// isMaintenance reports whether a request is a renewal, or of a kind that the compactor sends to make space. Such a
// request must not wait for a compaction, or a lease could expire, or the compactor would wait for itself.
func isMaintenance(request kv.Request) bool {
	switch request.(type) {
	case kv.CompactRequest, kv.AlarmRequest, kv.LeaseKeepAliveRequest:
		return true
	}
	return false
}

// compactor is the state of a node's automatic compaction.
type compactor struct {
	// mayCompact is set by the first write of a client, because a process that only reads must leave the history alone.
	// Imports, expiring leases, and maintenance don't count. A server that was told to compact has it set from the
	// start.
	mayCompact bool
	// isDue makes the next write check the history. That visits all watch streams, which is too slow for every write.
	isDue bool
	// needsIdleCheck is set while checkWhenIdle has a reason to check the history.
	needsIdleCheck bool
	// checked describes the store when the last check became due.
	checked historyState

	// isBusy is set while a task makes space.
	isBusy bool
	// attempt describes the last time that freeDisk has failed.
	attempt failedAttempt
}

// historyState has the figures of a store whose change can make a compaction due.
type historyState struct {
	size, obsoleteBytes int64
	compacted           kv.Revision
}

// noteChange schedules the checks of the history after the store has changed.
func (c *compactor) noteChange(store *mvcc.Store) {
	c.needsIdleCheck = true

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
		c.isDue = true
	}
}

// oldestRetained returns the first revision that the node must keep.
func (c *Core) oldestRetained() kv.Revision { return c.oldestWithin(c.history.Age) }

// oldestWithin returns the first revision of the history that goes back by age or, if that is 0, by
// Compaction.Revisions.
func (c *Core) oldestWithin(age time.Duration) kv.Revision {
	if c.history.KeepAll {
		return 0
	}
	if age > 0 {
		return c.ages.revisionAt(c.clock.wall.Add(-age))
	}
	return c.machine.Store().Revision() - kv.Revision(c.history.Revisions)
}

// scheduledAge returns how old the history must be for compactRegularly to discard it, or 0 without Compaction.Age.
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

// oldestWatched returns the first revision that a watcher needs, also for PrevKV.
func (c *Core) oldestWatched() kv.Revision { return c.machine.Watches().OldestNeeded() - 1 }

// optionalHistory describes the history that a compaction may discard. It is valid until the store changes.
type optionalHistory struct {
	store *mvcc.Store
	// The optional history is that from the revision oldest up to the revision retained.
	oldest, retained kv.Revision
	// bytes is the size of the optional history, and required that of the rest of the store.
	bytes, required int64
	// room is how many bytes the quota leaves for optional history.
	room int64
}

// optionalHistory describes the history before a revision, for a store that is about to grow by some bytes.
func (c *Core) optionalHistory(retained kv.Revision, growth int64) optionalHistory {
	store := c.machine.Store()
	h := optionalHistory{store: store, oldest: max(0, store.Compacted()), retained: retained, room: math.MaxInt64}
	h.bytes = store.CompactableBytes(retained)
	h.required = quotaSize(c.machine) - h.bytes
	if c.config.Limits.Quota >= 0 {
		h.room = c.config.Limits.Quota - h.required - growth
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
// the budget does not count, and loses its hold.
func (c *Core) oldestNeeded(history *optionalHistory, budget int64) kv.Revision {
	// If the watchers need more history than their limit allows, keep only half of that limit.
	needed := min(history.retained, c.oldestWatched())
	if limit := min(history.room/2, budget+maxReaderBytes); history.bytesFrom(needed) > limit {
		needed = history.revisionLeaving(limit / 2)
	}

	// The oldest hold that is within its limit decides, because it also covers the newer ones.
	c.holds.removeExpired(c.clock.now)
	for _, reader := range c.holds.oldestFirst() {
		h := c.holds[reader]
		if h.revision >= needed {
			break
		}
		limit := min(history.room, max(budget, h.budget)+h.extraBytes)
		isReadable := h.revision >= history.oldest // a client may have compacted it
		if isReadable && history.bytesFrom(h.revision) < limit {
			return h.revision
		}
		delete(c.holds, reader)
	}
	return needed
}

// planCompaction returns the revision at which to compact before the store grows by some bytes, or 0.
func (c *Core) planCompaction(growth int64) kv.Revision {
	history := c.optionalHistory(c.oldestRetained(), growth)
	if history.room <= 0 { // a write that can't fit anyway must not cost the history
		return 0
	}
	fitsQuota := history.bytes < history.room

	budget := history.budget()
	if c.history.etcdSchedule && !c.isDiskSmall() {
		if fitsQuota { // until the write would exceed the quota, only the timer compacts
			return 0
		}
		budget = history.room / 2
	}
	if history.bytes <= budget {
		return 0
	}

	// Each compaction copies the history that remains, so a small gain is only worth it if the write needs the space.
	needed := c.oldestNeeded(&history, budget)
	if fitsQuota && history.store.CompactableBytes(needed) < budget/2 {
		c.compactor.needsIdleCheck = true // the readers may finish without another write
		return 0
	}
	return min(needed, history.revisionLeaving(budget/2))
}

// limitHistory starts a compaction if one is due, and reports whether it did. Each write calls it first, and then waits
// for that compaction.
func (c *Core) limitHistory(x *call) bool {
	k := &c.compactor
	if !k.isDue || !k.mayCompact || c.history.KeepAll {
		return false
	}
	if k.isBusy {
		k.needsIdleCheck = true // that task may have checked before the last change
		return false
	}

	k.isDue = false
	target := c.planCompaction(0)
	if target != 0 {
		c.startCompactor(x, func(t *task) { _ = c.compact(t, target) }) // after an error, a later write tries again
	}
	return target != 0
}

// startCompactor starts a task that makes space while x waits. It goes on if x is canceled. Otherwise, clients with
// short timeouts would each begin the work, and none would finish it.
func (c *Core) startCompactor(x *call, work func(*task)) {
	c.compactor.isBusy, x.isBusy = true, true
	c.spawn(func(t *task) {
		work(t)
		c.compactor.isBusy, x.isBusy = false, false
	})
}

// checkWhenIdle is the task that limits the history after the last write, such as a large deletion or the expiry of a
// lease. It has no timer running while the store is unchanged and within its budget.
func (c *Core) checkWhenIdle(t *task) {
	k := &c.compactor
	for t.until(func() bool { return k.needsIdleCheck }) == nil && t.sleep(idleCheckDelay) == nil {
		k.needsIdleCheck, k.isDue = false, true
		c.limitHistory(new(call))
	}
}

// compact discards the history before a revision, unless that has been done.
func (c *Core) compact(t *task, revision kv.Revision) error {
	if revision <= max(1, c.machine.Store().Compacted()) { // revision 1 is the empty store
		return nil
	}
	if c.history.Recent {
		c.awaitWatchers(t, revision)
	}

	request := kv.CompactRequest{Revision: revision}
	observe := func(kv.Response, error) {}
	if c.config.OnCompact != nil {
		observe = c.config.OnCompact(request)
	}
	response, err := t.request(request)
	observe(response, err)

	switch {
	case err == nil:
		c.noteFrequent(infoLevel, "compacted the history automatically", "revision", int64(revision))
	case errors.Is(err, kv.ErrCompacted):
		return nil
	case !errors.Is(err, ErrStopped):
		c.noteFrequent(warnLevel, "the history can't be compacted", "error", err, "revision", int64(revision))
	}
	return err
}

// awaitWatchers waits until the watchers have read the history up to a revision, but only for about a second. A burst
// of large writes can replace the whole history before even the fastest reader gets to run.
func (c *Core) awaitWatchers(t *task, revision kv.Revision) {
	// Count sleeps instead of setting a deadline. If the whole process pauses, a deadline would pass although no reader
	// has had a chance to run.
	const maxSleeps, sleepTime = 200, 5 * time.Millisecond
	for range maxSleeps {
		if c.oldestWatched() >= revision || t.sleep(sleepTime) != nil {
			return
		}
	}
}

// compactRegularly is the task that discards the optional history at etcd's intervals.
func (c *Core) compactRegularly(t *task) {
	for t.until(func() bool { return c.history.Age > 0 || c.history.Revisions > 0 }) == nil {
		interval := 5 * time.Minute
		if age := c.history.Age; age > 0 {
			interval = max(time.Millisecond, min(time.Hour, age)/10)
		}

		if save := c.noteAge(); save != nil {
			_ = t.do(LogLane, save) // after an error, the older file is still true
		}
		if t.sleep(interval) != nil || !c.compactor.mayCompact {
			continue
		}

		history := c.optionalHistory(c.oldestWithin(c.history.scheduledAge()), 0)
		history.room = math.MaxInt64 // ignore the quota: a write that would exceed it calls makeSpace
		target := c.oldestNeeded(&history, history.budget())
		_ = c.compact(t, target) // it notes its errors

		// While the alarm fails the health checks, no write may come that would disarm it.
		if slices.ContainsFunc(c.machine.Alarms(), isNoSpace) {
			c.makeSpace(smallestPut())
		}
	}
}
