package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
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
	// job is the snapshot or trial in progress, or nil. A snapshot ends when the files that it replaces are deleted.
	job *replica.SnapshotJob
	// remainingBytes estimates how much of its file has yet to be written.
	remainingBytes int64
	// checkpointBytes is the size of the writes that were logged but not yet applied when the snapshot began. Its
	// checkpoint has to repeat them.
	checkpointBytes int64
	// aborted counts the snapshots and trials for which there was no space.
	aborted int
	// needsTrial is set from an abort until a trial fits; see takeSnapshot.
	needsTrial bool
	// imported is set during Import. From importIndex on, snapshots contain it instead of the replica's empty state.
	imported    *machine.Machine
	importIndex raft.Index
}

// noteStore records the store of the last snapshot, from which its growth is measured.
func (s *snapshotState) noteStore(store *mvcc.Store) {
	s.storeSize, s.storeChanges = store.Size(), store.Changes()
}

// isIdle reports whether there is neither a snapshot nor an import in progress.
func (s *snapshotState) isIdle() bool { return s.job == nil && s.imported == nil }

// wantsSnapshot reports whether a snapshot is due: the WAL has grown by more than the size of the last snapshot, and
// by more than minSnapshotLogBytes. Each key that a replay would visit counts as a byte, which takes about as long.
//
// Large values that have grown the store count as if they were in that snapshot, and the bytes by which it has
// shrunk count as if they were in the WAL.
func (n *Node) wantsSnapshot() bool {
	if !n.snapshot.isIdle() || n.isDiskFull() {
		return false
	}
	if n.replica.Applied() == n.snapshot.newest.Last.Index { // it would only replace that snapshot with itself
		return false
	}

	growth := n.liveGrowth()
	return n.logBytes-growth+n.snapshot.replayCost > max(n.config.snapshotBytes, int64(n.snapshot.newest.Size)+growth)
}

// liveGrowth returns the bytes in the WAL that a snapshot would only write again, without freeing space or shortening
// a restart. If the store has shrunk since the last snapshot, it returns that change, which is negative.
func (n *Node) liveGrowth() int64 {
	store := n.replica.Store()
	growth := store.Size() - n.snapshot.storeSize
	if growth <= 0 {
		return growth
	}
	// In WebAssembly, a replay takes about twice the time and memory of loading a snapshot.
	if n.config.wasm {
		return 0
	}
	// On a small disk, a snapshot that doesn't fit is what raises the alarm NoSpace while there is room to recover.
	if n.isDiskSmall() {
		return 0
	}

	entries := int64(n.replica.Applied() - n.snapshot.newest.Last.Index)
	writes := max(entries, store.Changes()-n.snapshot.storeChanges)
	return max(0, min(n.logBytes, growth-writes*writeReplayCost))
}

// Defragment implements server.Node.Defragment.
func (n *Node) Defragment(ctx context.Context) error {
	var index raft.Index
	var earlier *replica.SnapshotJob
	n.locked(func() { index, earlier = n.replica.Applied(), n.snapshot.job })

	// Any snapshot that begins after this call will do. Under load, there may never be a moment without one.
	var aborted int
	isFull := false
	if err := n.when(ctx, func() bool { return earlier == nil || n.snapshot.job != earlier }, func() {
		aborted, isFull = n.snapshot.aborted, n.isDiskFull()
		if !isFull && n.snapshot.job == nil && n.snapshot.newest.Last.Index < index {
			n.takeSnapshot()
		}
	}); err != nil {
		return err
	}
	if isFull {
		return kv.ErrNoSpace
	}

	// Wait until the old files are deleted, or until a snapshot is given up for lack of space.
	isDone := false
	if err := n.waitUntil(ctx, func() bool {
		isDone = n.snapshot.newest.Last.Index >= index
		return isDone || n.snapshot.aborted > aborted
	}); err != nil || isDone {
		return err
	}
	return kv.ErrNoSpace
}

// takeSnapshot starts a snapshot. The caller must hold n.mu, and no snapshot may be in progress.
//
// A snapshot splits the log, which takes disk space that only a successful snapshot frees again. To keep repeated
// aborts from filling the disk, each attempt after an abort begins with a trial, which leaves the log alone.
func (n *Node) takeSnapshot() {
	if !n.snapshot.needsTrial {
		n.step(replica.TakeSnapshot{})
		return
	}

	last := raft.Position{Index: n.replica.Applied()}
	job := &replica.SnapshotJob{Last: last, State: n.replica.Machine().CloneState()}
	n.beginSnapshot(job)
	n.workers.Go(func() { n.runTrial(job) })
}

// runTrial writes a snapshot's file and deletes it again. If the file fits, the real snapshot follows. An estimate
// wouldn't do, since it could refuse a snapshot that fits, and a disk quota might not show in the free space.
func (n *Node) runTrial(job *replica.SnapshotJob) {
	err := n.storage.SaveSnapshot(func(w io.Writer) (string, error) {
		_, err := n.encodeSnapshot(job, w)
		return files.TrialName, err
	})
	if err != nil {
		n.finishJob(nil, err)
		return
	}

	n.measureFreeSpace()
	n.locked(func() {
		n.snapshot.job, n.snapshot.needsTrial = nil, false
		n.takeSnapshot()
		n.reportProgress()
	})
}

// beginSnapshot notes a trial, or a snapshot for which the replica has just split the log. Node.complete starts writing
// such a snapshot once the split is synced. The caller must hold n.mu.
func (n *Node) beginSnapshot(job *replica.SnapshotJob) {
	s := &n.snapshot
	if s.imported != nil && job.Last.Index >= s.importIndex {
		job.State = s.imported
	}

	s.job = job
	s.noteStore(job.State.Store())
	s.replayCost = 0
	s.remainingBytes = job.State.Size()
	s.checkpointBytes = n.ahead.bytes
	n.logBytes = 0
}

// runSnapshot writes a snapshot and replaces the log before it, while requests continue. After a crash, Open deletes
// either the new files or the old ones, depending on whether the checkpoint was inserted.
func (n *Node) runSnapshot(job *replica.SnapshotJob) {
	taken, err := n.saveSnapshot(job)
	job.State = nil // its memory can be freed while the old files are deleted
	if err == nil {
		err = n.replaceLog(&taken, job.Checkpoint)
	}
	n.finishJob(&taken, err)
}

// saveSnapshot durably writes the snapshot's file.
func (n *Node) saveSnapshot(job *replica.SnapshotJob) (taken raft.Snapshot, err error) {
	if n.config.NoSync {
		n.logMu.Lock()
		err = n.storage.Sync() // a snapshot that is ahead of the log counts as damage
		n.logMu.Unlock()
	}
	if err != nil {
		return taken, err
	}

	err = n.storage.SaveSnapshot(func(w io.Writer) (_ string, err error) {
		taken, err = n.encodeSnapshot(job, w)
		return snapshotName(&taken), err
	})
	return taken, err
}

// encodeSnapshot writes the snapshot's contents to w, unless that would take the space that the log needs.
func (n *Node) encodeSnapshot(job *replica.SnapshotJob, w io.Writer) (raft.Snapshot, error) {
	writer := &snapshotWriter{node: n, to: w}
	size, checksum, err := job.Encode(writer)
	if err == nil {
		err = writer.check(minFreeToShrink) // even a tiny snapshot can have a large checkpoint
	}
	return raft.Snapshot{Last: job.Last, Size: size, Checksum: checksum}, err
}

// replaceLog makes the log begin with a saved snapshot, and deletes the files that are then obsolete.
func (n *Node) replaceLog(saved *raft.Snapshot, checkpoint *wal.Checkpoint) error {
	record := checkpoint.Encode(saved.Size, saved.Checksum)
	if err := n.storage.InsertCheckpoint(record); err != nil {
		return err
	}

	isImport := false
	n.locked(func() {
		n.snapshot.remainingBytes, n.snapshot.checkpointBytes = 0, 0
		isImport = n.snapshot.imported != nil
	})

	// An import must not leave the old log behind, which would pass for an empty store if the checkpoint were lost.
	err := n.storage.Trim(record.Number)
	if !isImport {
		err = n.tolerateRefusal(err)
	}
	if err != nil {
		return err
	}
	return n.tolerateRefusal(n.storage.RemoveSnapshots(snapshotName(saved)))
}

// lacksSpace reports whether a snapshot was given up for lack of space.
func lacksSpace(err error) bool {
	return errors.Is(err, files.ErrAborted) && !errors.Is(err, ErrStopped)
}

// finishJob ends the job in progress, which has either saved taken or failed with err. The caller must not hold n.mu.
func (n *Node) finishJob(taken *raft.Snapshot, err error) {
	n.measureFreeSpace()
	if lacksSpace(err) {
		n.config.Log.Error("no space for a snapshot, so the alarm NOSPACE is raised: free disk space, or delete "+
			"keys, compact, and defragment; then disarm the alarm", "data-dir", n.config.Dir, "error", err)
	}
	n.locked(func() { n.endSnapshot(taken, err) })
}

// endSnapshot tells the replica that a snapshot was saved, or that it failed with err.
func (n *Node) endSnapshot(taken *raft.Snapshot, err error) {
	n.snapshot.job = nil
	n.snapshot.remainingBytes, n.snapshot.checkpointBytes = 0, 0
	n.reportProgress()

	switch {
	case err == nil:
		n.snapshot.newest = *taken
		n.step(replica.SnapshotSaved{Index: taken.Last.Index, Size: taken.Size, Checksum: taken.Checksum})
	case lacksSpace(err):
		n.snapshot.aborted++
		n.snapshot.needsTrial = true
		n.step(replica.SnapshotAborted{})
		n.alarm.isDueToQuota = false
		if s := n.space(); s.alarm == noAlarm && s.fitsDisk(demand{}) { // raising it again would only fill the log
			n.raiseNoSpace(false) // nobody waits for the reply
		}
	default:
		n.fail(err)
	}
}

// snapshotWriter writes a snapshot. It gives up if the node stops, and before it takes the space that the log needs.
type snapshotWriter struct {
	node *Node
	to   io.Writer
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
	n := w.node
	need := w.unchecked + minFree
	if !n.locked(func() {
		n.snapshot.remainingBytes = max(0, n.snapshot.remainingBytes-w.unchecked)
		n.reportProgress() // so that writes waiting for its space don't time out
		need += n.unsyncedBytes + n.snapshot.checkpointBytes
	}) {
		return fmt.Errorf("%w: %w", files.ErrAborted, ErrStopped)
	}

	if free := n.storage.Free(); free < need {
		return fmt.Errorf("%w: only %d bytes are free", files.ErrAborted, free)
	}
	return nil
}
