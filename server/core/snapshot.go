package core

import (
	"cmp"
	"errors"
	"io"
	"sync/atomic"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// minSnapshotLogBytes is how much the log must grow before the next snapshot.
const minSnapshotLogBytes = 16 << 20

// writeReplayCost is the part of each write, in bytes, that counts toward a snapshot even if it has grown the store.
// Values of 256 bytes load faster from a snapshot than from the log, so it is chosen above their size.
const writeReplayCost = 512

// snapshotState tracks the node's snapshots.
type snapshotState struct {
	// newest is the last snapshot that has replaced the files before it.
	newest raft.Snapshot
	// storeSize and storeChanges describe the store when the last snapshot began.
	storeSize, storeChanges int64
	// replayCost counts the keys that the comparisons and deletions since then visit.
	replayCost int64
	// isRunning is set from the start of a snapshot until the files that it replaces are deleted. ended counts the
	// times that it was cleared.
	isRunning bool
	ended     int
	progress  snapshotProgress
	// remainingBytes estimates how much of its file has yet to be written.
	remainingBytes int64
	// aborted counts the snapshots and trials for which there was no space.
	aborted int
	// needsTrial is set from an abort until a trial fits; see takeSnapshot.
	needsTrial bool
	// imported is set during Import. From importIndex on, snapshots contain it instead of the old state.
	imported    *machine.Machine
	importIndex raft.Index
}

// isIdle reports whether there is neither a snapshot nor an import in progress.
func (s *snapshotState) isIdle() bool { return !s.isRunning && s.imported == nil }

// wantsSnapshot reports whether a snapshot is due: the WAL has grown by more than the size of the last snapshot, and
// by more than minSnapshotLogBytes. Each key that a replay would visit counts as a byte, which takes about as long.
//
// Large values that have grown the store count as if they were in that snapshot, and the bytes by which it has
// shrunk count as if they were in the WAL.
func (c *Core) wantsSnapshot() bool {
	if !c.snapshot.isIdle() || c.isDiskFull() {
		return false
	}
	if c.log.applied.Index == c.snapshot.newest.Last.Index { // it would only replace that snapshot with itself
		return false
	}

	growth := c.liveGrowth()
	return c.log.bytes-growth+c.snapshot.replayCost > max(c.config.SnapshotBytes, int64(c.snapshot.newest.Size)+growth)
}

// liveGrowth returns the bytes in the WAL that a snapshot would only write again, without freeing space or shortening
// a restart. If the store has shrunk since the last snapshot, it returns that change, which is negative.
func (c *Core) liveGrowth() int64 {
	store := c.machine.Store()
	growth := store.Size() - c.snapshot.storeSize
	if growth <= 0 {
		return growth
	}
	// In WebAssembly, a replay takes about twice the time and memory of loading a snapshot.
	if c.config.InWasm {
		return 0
	}

	entries := int64(c.log.applied.Index - c.snapshot.newest.Last.Index)
	writes := max(entries, store.Changes()-c.snapshot.storeChanges)
	return max(0, min(c.log.bytes, growth-writes*writeReplayCost))
}

// Defragment replaces the log by a snapshot, which frees the disk space of compacted data.
func (c *Core) Defragment(id uint64) { c.submitMaintenance(id, c.defragment) }

func (c *Core) defragment(t *task) error {
	// Any snapshot that begins after this call will do. Under load, there may never be a moment without one.
	s := &c.snapshot
	index, ended := c.log.applied.Index, s.ended
	if c.disk.free < AmpleSpace || c.isMeasurementOld() { // somebody else may have made space, or taken it
		if err := c.awaitMeasurement(t); err != nil {
			return err
		}
	}
	if err := t.await(func() bool { return !s.isRunning || s.ended > ended }); err != nil {
		return err
	}
	if c.isDiskFull() {
		return kv.ErrNoSpace
	}

	isDone := func() bool { return s.newest.Last.Index >= index }
	if !s.isRunning && !isDone() {
		c.startSnapshot()
	}

	// Wait until the old files are deleted, or until a snapshot is given up for lack of space.
	aborted := s.aborted
	if err := t.await(func() bool { return isDone() || s.aborted > aborted }); err != nil || isDone() {
		return err
	}
	return kv.ErrNoSpace
}

// startSnapshot starts the task that takes a snapshot. None may be in progress.
func (c *Core) startSnapshot() {
	s := &c.snapshot
	s.isRunning = true
	c.spawn(func(t *task) {
		var saved raft.Snapshot
		err := c.takeSnapshot(t, &saved)
		s.remainingBytes = 0
		if err != nil && !errors.Is(err, files.ErrAborted) && !errors.Is(err, kv.ErrNoSpace) {
			c.stop(err)
		}
		if c.awaitMeasurement(t) != nil { // those who wait for the snapshot want its space
			return
		}

		s.isRunning, c.progressAt = false, c.clock.now
		s.ended++
		if err != nil {
			c.abortSnapshot(err)
		} else {
			s.newest = saved
		}
	})
}

// takeSnapshot writes a snapshot and replaces the log before it, while requests continue. After a crash, the next start
// deletes either the new files or the old ones, depending on whether the checkpoint was inserted.
//
// A snapshot splits the log, which takes disk space that only a successful snapshot frees again. To keep repeated
// aborts from filling the disk, each attempt after an abort begins with a trial, which leaves the log alone. An
// estimate wouldn't do, since it could refuse a snapshot that fits, and a disk quota might not show in the free space.
func (c *Core) takeSnapshot(t *task, saved *raft.Snapshot) (err error) {
	s, l := &c.snapshot, &c.log
	if s.needsTrial {
		trial := c.beginSnapshot()
		if _, err := c.saveSnapshot(t, trial, true); err != nil {
			return err
		}
		s.needsTrial = false
	}

	if err := c.awaitAllApplied(t); err != nil {
		return err
	}
	job := c.beginSnapshot()
	split, checkpoint := l.writer.Split(raft.Snapshot{Last: job.Last, Members: Members()}, nil)
	l.unwritten = append(l.unwritten, split)
	if err := c.commitRecords(t); err != nil {
		return err
	}

	if *saved, err = c.saveSnapshot(t, job, false); err != nil {
		return err
	}
	job.State, s.remainingBytes = nil, 0 // its memory can be freed while the old files are deleted

	storage := c.storage
	switch err := t.doAwaitingDescriptors(func() error {
		return storage.InsertCheckpoint(checkpoint.Encode(saved.Size, saved.Checksum))
	}); {
	case files.IsShortage(err):
		return cmp.Or(t.doAwaitingDescriptors(c.removeUnusedSnapshots(saved.Last.Index)), kv.ErrNoSpace)
	case err != nil:
		return err
	}
	return c.removeReplaced(t, saved, split.Number-1)
}

// awaitAllApplied holds back the next commit until every record is durable and applied. The checkpoint then has no
// entries to repeat, which damage to that one record would lose, and the split is the first record of its commit.
func (c *Core) awaitAllApplied(t *task) error {
	for l := &c.log; ; {
		l.isPaused = true
		err := t.until(func() bool { return l.applied.Index == l.encoded })
		l.isPaused = false
		if err != nil || len(l.unwritten) == 0 {
			return err
		}

		if err := c.commitRecords(t); err != nil { // a shortage has left them
			return err
		}
	}
}

// removeUnusedSnapshots returns the job that removes the snapshots up to an index, except for the log's own.
func (c *Core) removeUnusedSnapshots(last raft.Index) func() error {
	storage, current := c.storage, SnapshotName(&c.snapshot.newest)
	next := SnapshotName(&raft.Snapshot{Last: raft.Position{Index: last + 1}})
	return func() error { return storage.RemoveSnapshots(next, current) }
}

// beginSnapshot notes that a snapshot or a trial is about to save the state, and returns its description.
func (c *Core) beginSnapshot() *replica.SnapshotJob {
	s := &c.snapshot
	state := s.imported
	if state == nil || c.log.applied.Index < s.importIndex {
		state = c.machine.CloneState()
	}

	s.storeSize, s.storeChanges = state.Store().Size(), state.Store().Changes()
	s.replayCost, c.log.bytes = 0, 0
	s.remainingBytes = state.Size()
	s.progress.written.Store(0)
	c.noteSnapshotProgress()
	return &replica.SnapshotJob{Last: c.log.applied, State: state}
}

// saveSnapshot durably writes the snapshot's file, unless that would take the space that the log needs. The file of a
// trial is deleted again.
func (c *Core) saveSnapshot(t *task, job *replica.SnapshotJob, isTrial bool) (raft.Snapshot, error) {
	saved := raft.Snapshot{Last: job.Last}
	writer := &snapshotWriter{progress: &c.snapshot.progress, storage: c.storage}
	save := func(w io.Writer) (name string, err error) {
		writer.to = w
		if saved.Size, saved.Checksum, err = job.Encode(writer); err == nil {
			err = cmp.Or(writeTrailer(writer, &saved, job), writer.check(minFreeToShrink))
		}
		if isTrial {
			return files.TrialName, err
		}
		return SnapshotName(&saved), err
	}

	if err := t.do(SnapshotLane, func() error { return writer.storage.SaveSnapshot(save) }); err != nil {
		return raft.Snapshot{}, err
	}
	return saved, nil
}

// removeReplaced deletes the files that a snapshot and its checkpoint, which has the given number, have made obsolete.
func (c *Core) removeReplaced(t *task, saved *raft.Snapshot, checkpoint uint64) error {
	storage := c.storage
	err := t.doAwaitingDescriptors(func() error { return storage.Trim(checkpoint) })
	// An import must not leave the old log behind, which would bring back the old state if the checkpoint were lost.
	if c.snapshot.imported == nil {
		err = c.noteRefusal(err)
	}
	if err != nil {
		return err
	}

	err = t.do(SnapshotLane, func() error { return storage.RemoveSnapshots(SnapshotName(saved)) })
	return c.noteRefusal(err)
}

// abortSnapshot notes that a snapshot was given up for lack of space.
func (c *Core) abortSnapshot(err error) {
	c.noteFrequent(errorLevel, "a snapshot has failed, so the log will grow until the disk is full: free disk space, "+
		"or delete keys, compact, and defragment", "data-dir", c.config.Dir, "error", err)
	c.snapshot.aborted++
	c.snapshot.needsTrial = true

	// A snapshot without the optional history may fit now, but no longer once the log has taken the rest of the disk.
	if k := &c.compactor; k.mayCompact && !k.isBusy && c.snapshot.imported == nil && !c.history.KeepAll {
		c.startCompactor(new(call), func(t *task) { _ = c.reclaimSpace(t, c.oldestRetained()) }) // it notes its errors
	}
}

// snapshotProgress is all that the core shares with the job that writes a snapshot.
type snapshotProgress struct {
	// written counts the bytes that the job has written since the core last looked.
	written atomic.Int64
	// needed is the space that the job must leave for the log.
	needed     atomic.Int64
	isCanceled atomic.Bool
}

// noteSnapshotProgress exchanges the latest figures with the job that writes a snapshot.
func (c *Core) noteSnapshotProgress() {
	s := &c.snapshot
	if !s.isRunning {
		return
	}

	s.progress.needed.Store(c.log.unsyncedBytes)
	if written := s.progress.written.Swap(0); written > 0 {
		s.remainingBytes = max(0, s.remainingBytes-written)
		c.progressAt = c.clock.now // so that writes waiting for its space don't time out
	}
}

// snapshotWriter writes a snapshot. It gives up if the node stops, and before it takes the space that the log needs.
type snapshotWriter struct {
	progress *snapshotProgress
	storage  Storage
	to       io.Writer
	// unchecked counts the bytes written since the last check.
	unchecked int64
}

func (w *snapshotWriter) Write(b []byte) (int, error) {
	const checkEvery = 1 << 20
	w.unchecked += int64(len(b))
	if w.unchecked >= checkEvery {
		if err := w.check(minFreeToSnapshot); err != nil {
			return 0, err
		}
		w.unchecked = 0
	}
	return w.to.Write(b)
}

// check reports the writer's progress, and returns an error if the node has stopped or fewer than minFree bytes
// would stay free.
func (w *snapshotWriter) check(minFree int64) error {
	w.progress.written.Add(w.unchecked)
	if w.progress.isCanceled.Load() {
		return files.ErrAborted
	}
	if free := w.storage.Free(); free < w.unchecked+minFree+w.progress.needed.Load() {
		return say.Errorf("%w: only %d bytes are free", files.ErrAborted, free)
	}
	return nil
}
