package raftsim

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// persist writes the WAL records and snapshots in e, the output of h's replica, to h's disk, and starts the fsyncs.
func (w *World) persist(h *host, e *replica.Effects) {
	s := &h.storage
	if len(e.Write) > 0 {
		n, err := s.AppendLog(e.Write, largeEntries(h.replica.Node(), e)...)
		if err != nil {
			w.diskFailed(h, err)
			return
		}
		w.emit(trace.Event{Kind: trace.DiskWritten, Member: h.id, N: uint64(n)})
	}

	if e.Sync {
		s.BeginSync(storage.LogDir)
		h.logSyncs++
		h.syncingIndex = h.replica.Node().Last().Index
		w.blockOnSync(h, w.scheduleSyncEnd(h, h.logSyncs, scheduledEvent{kind: doLogSynced}))
	}
	if e.Trim > 0 {
		s.Trim(e.Trim, h.replica.Node())
	}

	for i := range e.Chunks {
		w.receiveChunk(h, &e.Chunks[i])
		if h.replica == nil {
			// The write failed and stopped the member.
			return
		}
	}
	if e.Save != nil {
		w.saveSnapshot(h, e.Save)
	}
}

// largeEntries returns the data of each entry that e appends to the log of n, omitting entries smaller than a few
// sectors.
func largeEntries(n replica.Core, e *replica.Effects) (list []string) {
	const minBytes = 4 * disk.SectorSize
	if !slices.ContainsFunc(e.Write, func(r wal.Encoded) bool { return len(r.Data) >= minBytes }) {
		return nil
	}

	for i := e.Appended; i > 0 && i <= n.Last().Index; i++ {
		if entry, _ := n.Entry(i); len(entry.Data) >= minBytes {
			list = append(list, entry.Data)
		}
	}
	return list
}

// scheduleSyncEnd schedules x, the completion of an fsync on h's disk, after a random latency, which it returns.
// syncID must differ for each of h's fsyncs, because it seeds that latency.
func (w *World) scheduleSyncEnd(h *host, syncID uint64, x scheduledEvent) unit.Time {
	k := h.diskKey(random.DiskWrite, syncID)
	duration := w.rng.Duration(k, w.config.Disk.Write)
	k.Purpose = random.DiskSync
	duration += w.rng.Duration(k, w.config.Disk.Sync)
	duration *= slowdown(h.slowDisk, x.kind)

	x.member = h.id
	x.incarnation = h.incarnation
	x.sent = w.now
	w.queue.add(w.now+duration, x)
	return duration
}

// diskKey identifies a random choice about h's disk. ordinal numbers the choices since the member last started.
func (h *host) diskKey(purpose random.Purpose, ordinal uint64) random.Key {
	return random.Key{Purpose: purpose, From: uint16(h.id), Term: uint64(h.incarnation), Ordinal: ordinal}
}

// snapshotOrdinalBase is added to the numbers that seed the random latencies of snapshot fsyncs, to keep them distinct
// from the numbers of WAL fsyncs.
const snapshotOrdinalBase = 1 << 40

// saveSnapshot writes a snapshot of member h's own state machine to its disk, and starts syncing the file.
func (w *World) saveSnapshot(h *host, save *replica.SnapshotJob) {
	var file strings.Builder
	// Expect the size of the previous snapshot, plus some growth.
	file.Grow(len(w.lastSnapshot) + len(w.lastSnapshot)/4)
	size, checksum, _ := save.Encode(&file) // writing to memory can't fail
	name := raft.Snapshot{Last: save.Last, Size: size, Checksum: checksum}

	// Members usually save identical snapshots, so reuse the previous string to share its memory between their disks.
	if text := file.String(); w.lastSnapshot != text {
		w.lastSnapshot = text
	}

	if err := h.storage.WriteSnapshot(&name, w.lastSnapshot); err != nil {
		w.diskFailed(h, err)
		return
	}
	w.syncSnapshot(h, &name, doSnapshotSaved)
}

// receiveChunk writes chunk c of the leader's snapshot to h's disk, and starts syncing the file after the last chunk.
func (w *World) receiveChunk(h *host, c *raft.Chunk) {
	if err := h.storage.WriteChunk(c); err != nil {
		w.diskFailed(h, err)
		return
	}
	if c.Offset+uint64(len(c.Data)) == c.Snapshot.Size {
		snapshot := c.Snapshot // the replica reuses c in its next step
		w.syncSnapshot(h, &snapshot, doSnapshotReceived)
	}
}

// syncSnapshot starts an fsync of snapshot's file on h's disk. An event of kind onDone signals its completion.
func (w *World) syncSnapshot(h *host, snapshot *raft.Snapshot, onDone scheduledKind) {
	h.storage.BeginSync(storage.SnapshotName(snapshot))
	w.scheduleSyncEnd(h, snapshotOrdinalBase+uint64(snapshot.Last.Index),
		scheduledEvent{kind: onDone, snapshot: snapshot})
}

// onLogSynced completes a WAL fsync of x.member, and notifies the replica that its records are durable.
func (w *World) onLogSynced(x scheduledEvent) {
	h := w.host(x.member)
	// endStall and postponeIfSuspended return true if they have queued x to be handled again later.
	if !w.endSync(h, &x, storage.LogDir) || w.endStall(h, x) || h.postponeIfSuspended(x) {
		return
	}
	w.safety.Synced(h.id, h.replica.Node().State().Incarnation)
	h.syncedIndex = h.syncingIndex
	w.stepMember(h, replica.Synced{})
}

// onSnapshotSaved completes the fsync of a snapshot that x.member took itself, and notifies the replica.
func (w *World) onSnapshotSaved(x scheduledEvent) {
	h := w.host(x.member)
	name := storage.SnapshotName(x.snapshot)
	if !w.endSync(h, &x, name) || h.postponeIfSuspended(x) {
		return
	}

	if v := w.safety.SnapshotSaved(h.id, x.snapshot); v != nil {
		v.Detail += w.describeSnapshotMismatch(h, x.snapshot)
		w.reportViolation(v)
	}

	s := x.snapshot
	w.emit(trace.Event{Kind: trace.SnapshotSaved, Member: h.id, Term: s.Last.Term, Index: s.Last.Index, N: s.Size})
	w.stepMember(h, replica.SnapshotSaved{Index: s.Last.Index, Size: s.Size, Checksum: s.Checksum})
}

// onSnapshotReceived completes the fsync of a snapshot from the leader, and passes it to x.member to install.
func (w *World) onSnapshotReceived(x scheduledEvent) {
	h := w.host(x.member)
	name := storage.SnapshotName(x.snapshot)
	if !w.endSync(h, &x, name) || h.postponeIfSuspended(x) {
		return
	}

	data, err := h.storage.Read(name) // empty if the file was trimmed: it is no longer needed
	if err != nil && !errors.Is(err, disk.ErrNotExist) {
		w.diskFailed(h, err)
		return
	}
	w.stepMember(h, replica.SnapshotReceived{Snapshot: *x.snapshot, File: bytes.NewReader(data)})
}

// endSync completes fsync x of h's files whose names start with prefix. It returns false if the replica must not be
// notified, because h has stopped or restarted since the fsync began, or stops now because the fsync fails.
func (w *World) endSync(h *host, x *scheduledEvent, prefix string) bool {
	if h.replica == nil || h.incarnation != x.incarnation {
		return false
	}
	if x.syncEnded {
		return true // the sync completed while the member was suspended; only the notification remains
	}
	x.syncEnded = true

	if h.storage.SyncFails() {
		h.storage.EndFailedSync(prefix, w.sectorLoss(h))
		if !w.config.Rules.Host.TrustsDisk(errSync) {
			w.diskFailed(h, errSync)
			w.powerLoss(h, false) // the page cache can no longer be trusted
			h.offlineCore = w.readOfflineCore(h)
			return false
		}
	} else {
		h.storage.EndSync(prefix)
	}

	// N is 0 for a sync of the WAL, and 1 for that of a snapshot.
	w.emit(trace.Event{Kind: trace.DiskSynced, Member: h.id, N: bit(prefix != storage.LogDir), Sent: x.sent})
	return true
}

// diskFailed stops a member after a disk error, because it can't know what is durable.
func (w *World) diskFailed(h *host, err error) {
	w.emit(trace.Event{Kind: trace.DiskFailed, Member: h.id, Err: err})
	w.stopMember(h)
}

// powerLoss discards a random subset of the unsynced sectors on h's disk. torn also allows partially written sectors.
func (w *World) powerLoss(h *host, torn bool) {
	w.cancelSyncFault(h)
	// kept returns how many of the n bytes of the i-th unsynced write survive. nil keeps them all.
	var kept func(i, n int) int
	if torn {
		kept = func(i, n int) int {
			k := h.diskKey(random.TornWrite, uint64(i))
			return n - int(w.rng.Choose(k, uint64(n)+1))
		}
	}
	h.storage.Crash(w.sectorLoss(h), kept)
}

// sectorLoss returns a function that randomly decides whether a crash or failed fsync loses h's i-th unsynced sector.
func (w *World) sectorLoss(h *host) func(i int) bool {
	return func(i int) bool { return w.rng.Choose(h.diskKey(random.SectorLoss, uint64(i)), 2) == 1 }
}

// errSync is reported when an injected disk fault makes an fsync fail.
var errSync = errors.New("fsync: input/output error")

// In etcd, one goroutine saves the log, sends the messages, and hands over the committed entries. So during an fsync,
// nothing leaves the member. If a leader's fsync hangs, the others elect a new one. Options.BlockingSync imitates that
// in two ways, which delay a request about equally:
//
//   - During an fsync of up to a heartbeat interval, the member handles its inputs, but its outputs wait. So a
//     scenario's actions, such as a forced timeout, still find a healthy member responsive.
//   - During a longer one, the member stalls: its inputs and timers wait. As in etcd, it then counts no ticks.

// departure returns when a message or a response that member h sends now leaves it. Those of the step that begins an
// fsync leave before it, so that a leader writes in parallel with its followers (thesis §10.2.1).
func (w *World) departure(h *host) unit.Time {
	if h.syncStep == w.steps {
		return w.now
	}
	return max(w.now, h.syncEnd)
}

// blockOnSync blocks member h during a WAL fsync of the given duration, if Options.BlockingSync is set.
func (w *World) blockOnSync(h *host, duration unit.Time) {
	if h.stalled || !w.config.Options.BlockingSync {
		return
	}
	if duration <= w.config.Timing.Heartbeat {
		h.syncEnd = w.now + duration
		h.syncStep = w.steps
		return
	}

	h.stalled = true
	h.isLongStall = duration >= w.config.Timing.Election.Min
	h.timer.deadline = never

	// Trace only a stall that can cause an election.
	if h.role == raft.Leader && h.isLongStall && len(w.committedMembers()) > 1 {
		w.emit(trace.Event{Kind: trace.DiskStalled, Member: h.id})
	}
}

// endStall resumes member h if it was blocked on the WAL sync that event x completes, and reports whether it was. The
// postponed events run before x, so that the next sync includes everything that they write.
func (w *World) endStall(h *host, x scheduledEvent) bool {
	if !h.stalled {
		return false
	}

	h.stalled = false
	h.inbox = append(h.inbox, x)
	if !h.paused {
		w.resumeMember(h)
	}
	return true
}

// slowdown returns the factor by which fault prolongs an fsync that ends with an event of the given kind.
func slowdown(fault action.SlowDisk, kind scheduledKind) unit.Time {
	if fault.SnapshotsOnly && kind == doLogSynced {
		return 1
	}
	return unit.Time(max(1, fault.Factor))
}

// setDiskSlowdown makes h's disk as slow as fault says. Fsyncs in progress are rescheduled to match.
func (w *World) setDiskSlowdown(h *host, fault action.SlowDisk) {
	before := h.slowDisk
	h.slowDisk = fault
	if max(before.Factor, fault.Factor) <= 1 {
		return
	}

	w.queue.reschedule(func(x *scheduledEvent, at unit.Time) unit.Time {
		isDisk := x.kind == doLogSynced || x.kind == doSnapshotSaved || x.kind == doSnapshotReceived
		if !isDisk || x.syncEnded || x.member != h.id || x.incarnation != h.incarnation {
			return at
		}

		remaining := (at - w.now) / slowdown(before, x.kind) * slowdown(fault, x.kind)
		if x.kind == doLogSynced && h.replica != nil {
			w.blockOnSync(h, remaining)
		}
		return w.now + remaining
	})
}
