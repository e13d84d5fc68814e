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
	"github.com/castaway-kv/castaway/server/internal/files"
)

// minSnapshotLogBytes is how much the log must grow before the next snapshot.
const minSnapshotLogBytes = 16 << 20

// writeReplayCost is the part of each write, in bytes, that counts toward a snapshot even if it has grown the store.
// Values of 256 bytes load faster from a snapshot than from the log, so it is chosen above their size.
const writeReplayCost = 512

// snapshotState tracks the node's snapshots.
type snapshotState struct {
	// size is the size in bytes of the last snapshot.
	size int64
	// storeSize and storeChanges describe the store in that snapshot.
	storeSize, storeChanges int64
	// saving is set while a snapshot is being written, and written counts its bytes so far.
	saving  bool
	written int64
	// unappliedBytes is the size of the writes that were in the log when that snapshot began, but are not in it.
	unappliedBytes int64
	// replayCost counts the keys that the comparisons and deletions since the last snapshot visit.
	replayCost int64
	// trimmed is the index of the newest snapshot whose predecessors and log records have been deleted.
	trimmed raft.Index
	// trims holds the deletions that are due. The first is in progress.
	trims []trimJob
	// aborted counts the snapshots for which there was no space.
	aborted int
	// imported is set during Import. From importIndex on, snapshots contain it instead of the replica's empty state.
	imported    *machine.Machine
	importIndex raft.Index
}

// noteStore records the store of the last snapshot, from which its growth is measured.
func (s *snapshotState) noteStore(store *mvcc.Store) {
	s.storeSize, s.storeChanges = store.Size(), store.Changes()
}

// isIdle reports whether there is neither a snapshot nor an import in progress.
func (s *snapshotState) isIdle() bool { return !s.saving && s.imported == nil }

func (s *snapshotState) isTrimming() bool { return len(s.trims) > 0 }

// hasObsoleteFiles reports whether the files that the newest snapshot replaces are still on the disk. That includes the
// time before their trim, which begins only when the checkpoint after the snapshot is synced.
func (n *Node) hasObsoleteFiles() bool {
	return n.snapshot.trimmed < n.replica.Node().Snapshot().Last.Index || n.snapshot.isTrimming()
}

// mayFreeSpaceSoon reports whether a snapshot is between its first byte and the deletion of the files that it replaces.
// The disk is at its fullest then. If the snapshot is given up, its own file is deleted instead.
func (n *Node) mayFreeSpaceSoon() bool { return n.snapshot.saving || n.hasObsoleteFiles() }

// needsTrimmedSpace reports whether the next snapshot should wait until the old files are deleted.
func (n *Node) needsTrimmedSpace() bool { return n.hasObsoleteFiles() && n.isDiskSmall() }

// checkpointBytes returns the size of the entries that the log will repeat after the snapshot that is being written.
func (n *Node) checkpointBytes() int64 {
	if !n.snapshot.saving {
		return 0
	}
	return n.snapshot.unappliedBytes + n.logBytes
}

// wantsSnapshot reports whether a snapshot is due: the WAL has grown by more than the size of the last snapshot, and
// by more than minSnapshotLogBytes. Each key that a replay would visit counts as a byte, which takes about as long.
//
// Large values that have grown the store count as if they were in that snapshot, and the bytes by which it has
// shrunk count as if they were in the WAL.
func (n *Node) wantsSnapshot() bool {
	if !n.snapshot.isIdle() || n.needsTrimmedSpace() || n.isDiskFull() {
		return false
	}

	growth := n.liveGrowth()
	return n.logBytes-growth+n.snapshot.replayCost > max(n.config.snapshotBytes, n.snapshot.size+growth)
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

	entries := int64(n.replica.Applied() - n.replica.Node().Snapshot().Last.Index)
	writes := max(entries, store.Changes()-n.snapshot.storeChanges)
	return max(0, min(n.logBytes, growth-writes*writeReplayCost))
}

// outrunsSnapshot reports whether the log grows too fast for the snapshot that is being written. The checkpoint after
// a snapshot repeats all entries since it began, in one step.
func (n *Node) outrunsSnapshot() bool {
	// Beyond a fixed allowance, the log may grow by one byte for every ratio bytes of the snapshot.
	const ratio = 8
	return n.snapshot.saving && n.logBytes > maxUnsyncedBytes+n.snapshot.written/ratio
}

// Defragment implements server.Node.Defragment.
func (n *Node) Defragment(ctx context.Context) error {
	var index raft.Index
	var aborted int
	isFull := false
	if err := n.when(ctx, func() bool { return !n.snapshot.saving && !n.needsTrimmedSpace() }, func() {
		index, aborted, isFull = n.replica.Applied(), n.snapshot.aborted, n.isDiskFull()
		if !isFull && n.replica.Node().Snapshot().Last.Index < index {
			n.step(replica.TakeSnapshot{})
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
		isDone = n.snapshot.trimmed >= index
		return isDone || n.snapshot.aborted > aborted
	}); err != nil || isDone {
		return err
	}
	return kv.ErrNoSpace
}

// saveSnapshot writes a snapshot in the background.
func (n *Node) saveSnapshot(s *replica.SnapshotJob) {
	n.snapshot.saving = true
	n.snapshot.written = 0
	n.snapshot.unappliedBytes = n.ahead.bytes
	n.snapshot.replayCost = 0
	n.logBytes = 0
	if n.snapshot.imported != nil && s.Last.Index >= n.snapshot.importIndex {
		s.State = n.snapshot.imported
	}
	n.snapshot.noteStore(s.State.Store())

	n.workers.Go(func() {
		var taken raft.Snapshot
		err := n.storage.SaveSnapshot(func(w io.Writer) (string, error) {
			if err := n.syncIfDeferred(); err != nil { // a snapshot that is ahead of the log counts as damage
				return "", err
			}
			writer := &snapshotWriter{node: n, to: w}
			size, checksum, err := s.Encode(writer)
			if err == nil {
				err = writer.check(minFreeToShrink) // even a tiny snapshot can have a large checkpoint
			}
			taken = raft.Snapshot{Last: s.Last, Size: size, Checksum: checksum}
			return snapshotName(&taken), err
		})

		n.measureFreeSpace()
		if lacksSpace(err) {
			n.config.Log.Error("no space for a snapshot, so the alarm NOSPACE is raised: free disk space, or delete "+
				"keys, compact and defragment; then disarm the alarm", "data-dir", n.config.Dir, "error", err)
		}
		n.locked(func() { n.endSnapshot(&taken, err) })
	})
}

// lacksSpace reports whether a snapshot was given up for lack of space.
func lacksSpace(err error) bool {
	return errors.Is(err, files.ErrAborted) && !errors.Is(err, ErrStopped)
}

// endSnapshot tells the replica that a snapshot was saved, or that it failed with err.
func (n *Node) endSnapshot(taken *raft.Snapshot, err error) {
	n.snapshot.saving = false
	n.reportProgress()

	switch {
	case err == nil:
		n.snapshot.size = int64(taken.Size)
		n.step(replica.SnapshotSaved{Index: taken.Last.Index, Size: taken.Size, Checksum: taken.Checksum})
	case lacksSpace(err):
		n.snapshot.aborted++
		n.step(replica.SnapshotAborted{})
		n.alarm.isDueToQuota = false
		if n.space().fitsDisk(demand{}) {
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
		n.snapshot.written += w.unchecked
		n.reportProgress()
		need += n.unsyncedBytes + n.checkpointBytes()
	}) {
		return fmt.Errorf("%w: %w", files.ErrAborted, ErrStopped)
	}

	if free := n.storage.Free(); free < need {
		return fmt.Errorf("%w: only %d bytes are free", files.ErrAborted, free)
	}
	return nil
}
