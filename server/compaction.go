package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/throttle"
)

// Compaction says how much history a node keeps. Current values always stay, however old they are. Set one field at
// most.
//
// The zero value keeps the last 10,000 revisions, or fewer if they are large: when the history exceeds both 8 MiB and
// twice the size of the current values, it is cut to half of that. A watch that lags can hold back 128 MiB more.
//
// The node compacts as it is written to, so short-lived programs need no other setting. History that it need not keep
// never makes a write fail: the node discards it first, and disarms the alarm NOSPACE.
type Compaction struct {
	// Age keeps at least the history of that time, as etcd's --auto-compaction-mode=periodic does. The node notes the
	// time ten times per Age, or per hour, so it may have to keep that much more.
	Age time.Duration
	// Revisions keeps at least that many revisions, as etcd's --auto-compaction-mode=revision does.
	Revisions int64
	// KeepAll leaves compactions and the alarm NOSPACE to the program, as etcd does by default.
	KeepAll bool
}

// Optional history is what a Compaction does not guarantee to keep. These are its limits.
const (
	defaultRevisions = 10_000
	minHistoryBytes  = 8 << 20
	maxWatchedBytes  = 128 << 20
)

func (c Compaction) validate() error {
	hasOneField := slices.Contains([]Compaction{{Age: c.Age}, {Revisions: c.Revisions}, {KeepAll: true}}, c)
	if !hasOneField || c.Age < 0 || c.Revisions < 0 {
		return fmt.Errorf("server: Compaction%+v: set one field at most, and none below 0", c)
	}
	return nil
}

// appliesTo reports whether a write may have to wait for a compaction. Those that make space must not wait for
// themselves.
func (c Compaction) appliesTo(request kv.Request) bool {
	switch request.(type) {
	case kv.CompactRequest, kv.AlarmRequest:
		return false
	}
	return !c.KeepAll
}

// compactor is the state of a node's automatic compaction.
type compactor struct {
	// log is throttled, because a short retention makes compactions frequent.
	log *throttle.Log
	// busy holds a token while a goroutine makes space. It guards the fields below.
	busy chan struct{}
	// checked is the status when limitHistory last looked at the store.
	checked Status
	// attempt is the last one that has failed to free disk space.
	attempt failedAttempt
}

// failedAttempt is the state in which freeDisk has failed.
type failedAttempt struct {
	revision, compacted kv.Revision
	freeBytes           int64
	// retryAt is when another attempt is allowed although nothing has changed.
	retryAt time.Time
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
	if age := n.config.Compaction.Age; age > 0 {
		return n.ages.revisionAt(time.Now().Add(-age))
	}
	return n.status.Load().Revision - kv.Revision(n.config.Compaction.Revisions)
}

// historyLength returns how many small revisions a write leaves when it compacts. That happens at twice as many.
func (n *Node) historyLength() kv.Revision {
	length := kv.Revision(cmp.Or(n.config.Compaction.Revisions, defaultRevisions))
	if n.config.wasm {
		return length
	}
	// etcd compacts only every five minutes, so its clients expect to list and then watch even with a retention of 1.
	return max(length, 1000)
}

// oldestWatched returns the first revision that a watcher needs, also for PrevKV. The caller must hold n.mu.
func (n *Node) oldestWatched() kv.Revision { return n.replica.Machine().Watches().OldestNeeded() - 1 }

// planCompaction returns the revision at which to compact before the store grows by some bytes, or 0. The caller must
// hold n.mu.
func (n *Node) planCompaction(growth int64) kv.Revision {
	store, retained := n.replica.Store(), n.oldestRetained()
	oldest, optional := max(0, store.Compacted()), store.CompactableBytes(retained)
	required := n.replica.Machine().Size() - optional
	room := int64(math.MaxInt64)
	if n.config.Limits.Quota >= 0 {
		room = n.config.Limits.Quota - required - growth
	}
	if room <= 0 { // a write that can't fit anyway must not cost the history
		return 0
	}

	// revisionLeaving returns the first revision at which a compaction leaves at most that much optional history.
	revisionLeaving := func(bytes int64) kv.Revision {
		return oldest + kv.Revision(sort.Search(int(retained-oldest), func(i int) bool {
			return optional-store.CompactableBytes(oldest+kv.Revision(i)) <= bytes
		}))
	}
	budget := max(minHistoryBytes, 2*required)
	if limit := min(room/2, budget+maxWatchedBytes); optional > limit {
		return revisionLeaving(limit / 2)
	}

	// The other rules spare the watchers, and apply only if enough remains to be discarded.
	unwatched := min(retained, n.oldestWatched())
	if optional > budget && store.CompactableBytes(unwatched) >= budget/2 {
		return min(unwatched, revisionLeaving(budget/2))
	}
	length := n.historyLength()
	if target := min(unwatched, store.Revision()-length); target-oldest >= length {
		return target
	}
	return 0
}

// limitHistory compacts the history if that is due, unless another goroutine is at it. Each write calls it first.
func (n *Node) limitHistory(ctx context.Context) {
	c := &n.compactor
	select {
	case c.busy <- struct{}{}:
	default:
		return
	}

	// A plan visits all watch streams, which would be too slow for every write.
	const checks = 16
	now := n.status.Load()
	hasGrown := now.Size-c.checked.Size >= now.Size/checks
	hasAged := now.Revision-c.checked.Revision >= n.historyLength()/checks
	var target kv.Revision
	if hasGrown || hasAged || now.Compacted != c.checked.Compacted {
		c.checked = *now
		n.locked(func() { target = n.planCompaction(0) })
	}
	if target == 0 {
		<-c.busy
		return
	}

	// After an error, a later write tries again.
	_ = c.runAndRelease(ctx, func(ctx context.Context) error { return n.compact(ctx, target) })
}

// compact discards the history before a revision, unless that has been done.
func (n *Node) compact(ctx context.Context, revision kv.Revision) error {
	if revision <= max(1, n.Status().Compacted) { // revision 1 is the empty store
		return nil
	}
	if n.config.Compaction == (Compaction{}) {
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
	for range 200 { // with a deadline instead, a pause in which no reader could run would use up the time
		isNeeded := false
		n.locked(func() { isNeeded = n.oldestWatched() < revision })
		if !isNeeded {
			return
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// makeSpace tries to end the lack of space for which w was refused. It returns nil if w should be tried again,
// kv.ErrNoSpace if it can't fit, and otherwise the errors of Do.
func (n *Node) makeSpace(ctx context.Context, w write) error {
	select {
	case n.compactor.busy <- struct{}{}:
		return n.compactor.runAndRelease(ctx, func(ctx context.Context) error { return n.removeObstacle(ctx, &w) })
	case <-ctx.Done():
		return ctx.Err()
	}
}

// removeObstacle does the work of makeSpace, with the compactor's token. It removes the first obstacle to w: it
// compacts if w exceeds the quota, disarms an alarm that the quota has caused, or frees disk space.
func (n *Node) removeObstacle(ctx context.Context, w *write) error {
	last := n.Status().Index // the writes ahead may delete or replace values
	if err := n.lockWhen(ctx, func() bool { return n.replica.Applied() >= last }); err != nil {
		return err
	}
	n.updateCost(w)
	fitsQuota, target := n.fitsQuota(w.growth), n.planCompaction(w.growth)
	// An alarm that the disk may have caused stays until freeDisk has shown that a snapshot fits. Without any alarm,
	// space has appeared since w was refused, and disarmNoSpace just returns nil.
	mayDisarm := n.fitsDisk(w) && (n.snapshot.isQuotaAlarm || len(n.noSpaceAlarms()) == 0)
	n.mu.Unlock()

	switch {
	case !fitsQuota && target == 0:
		return kv.ErrNoSpace
	case !fitsQuota:
		return n.compact(ctx, target)
	case mayDisarm:
		return n.disarmNoSpace(ctx)
	}
	return n.freeDisk(ctx, w)
}

// freeDisk is removeObstacle for a disk that is full, or an alarm whose reason is unknown. A snapshot that fits
// shows that writes may continue.
func (n *Node) freeDisk(ctx context.Context, w *write) error {
	last, began, s := &n.compactor.attempt, time.Now(), n.Status()
	hasMoreSpace := n.freeBytes.Load() > last.freeBytes+minFreeToGrow // a disk's free space always varies a little
	hasChanged := hasMoreSpace || s.Revision != last.revision || s.Compacted != last.compacted
	if !hasChanged && began.Before(last.retryAt) {
		return kv.ErrNoSpace
	}

	for _, target := range []kv.Revision{s.Compacted, n.oldestRetained()} { // keep the history if possible
		if err := n.reclaimSpace(ctx, target, w); !errors.Is(err, kv.ErrNoSpace) {
			return err
		}
	}

	// A program that keeps trying must not spend most of its time on snapshots.
	const pauseFactor = 20
	retryAt := time.Now().Add(pauseFactor * time.Since(began))
	*last = failedAttempt{s.Revision, n.Status().Compacted, n.freeBytes.Load(), retryAt}
	return kv.ErrNoSpace
}

// reclaimSpace removes the history before a revision from the disk, and allows writes again. It returns
// kv.ErrNoSpace, and keeps the alarm, if w still does not fit.
func (n *Node) reclaimSpace(ctx context.Context, revision kv.Revision, w *write) error {
	if err := n.compact(ctx, revision); err != nil {
		return err
	}
	if err := n.Defragment(ctx); err != nil {
		return err
	}

	fits := true
	n.locked(func() { fits = n.fitsDisk(w) })
	if !fits {
		return kv.ErrNoSpace
	}
	return n.disarmNoSpace(ctx)
}

// smallestPut stands for the next write, when space is made before there is one.
func smallestPut() *write { return &write{request: kv.PutRequest{Key: "k"}} }

func (n *Node) noSpaceAlarms() []kv.MemberAlarm {
	isOther := func(a kv.MemberAlarm) bool { return a.Alarm != kv.NoSpace }
	return slices.DeleteFunc(slices.Clone(n.Status().Alarms), isOther)
}

func (n *Node) disarmNoSpace(ctx context.Context) error {
	for _, a := range n.noSpaceAlarms() {
		disarm := kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}
		if _, err := n.Do(WithFullAccess(ctx), disarm); err != nil {
			return err
		}
	}
	return nil
}

// startCompactionTimer also applies etcd's settings to an idle store, at etcd's intervals.
func (n *Node) startCompactionTimer() {
	switch c := n.config.Compaction; {
	case c.Revisions > 0:
		n.workers.Go(func() { n.compactEvery(5*time.Minute, func() {}) })
	case c.Age > 0:
		n.ages.load(&n.config, n.Status().Revision)
		interval := max(time.Millisecond, min(time.Hour, c.Age)/10)
		n.workers.Go(func() { n.compactEvery(interval, func() { n.ages.add(&n.config, n.Status().Revision) }) })
	}
}

// compactEvery discards the optional history at each interval, until the node stops. It calls noteTime first, at each
// interval, and last.
func (n *Node) compactEvery(interval time.Duration, noteTime func()) {
	defer noteTime()
	for ticks := time.Tick(interval); ; {
		noteTime()
		select {
		case <-n.stopped:
			return
		case <-ticks:
		}

		var target kv.Revision
		n.locked(func() { target = min(n.oldestRetained(), n.oldestWatched()) })
		_ = n.compact(context.Background(), target) // it logs its errors

		// While the alarm fails the health checks, no write may come that would disarm it.
		if len(n.noSpaceAlarms()) > 0 {
			_ = n.makeSpace(context.Background(), *smallestPut()) // the next tick tries again
		}
	}
}
