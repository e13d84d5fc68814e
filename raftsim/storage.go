package raftsim

import (
	"bytes"
	"errors"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/disk"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// persist performs the disk writes of a replica's step, and starts the syncs.
func (w *World) persist(h *host, e *replica.Effects) {
	s := &h.storage
	if len(e.Write) > 0 {
		n, err := s.AppendLog(e.Write)
		if err != nil {
			w.diskFailed(h, err)
			return
		}
		w.emit(trace.Event{Kind: trace.DiskWritten, Member: h.id, N: uint64(n)})
	}
	if e.Sync {
		s.BeginSync(storage.LogDir)
		h.logSyncs++
		w.stall(h, w.scheduleSyncEnd(h, h.logSyncs, scheduledEvent{kind: doLogSynced}))
	}
	if e.Trim > 0 {
		s.Trim(e.Trim, h.replica.Node())
	}
	for i := range e.Chunks {
		if w.receiveChunk(h, &e.Chunks[i]); h.replica == nil {
			return
		}
	}
	if e.Save != nil {
		w.saveSnapshot(h, e.Save)
	}
}

// scheduleSyncEnd schedules x after the random duration of a write and a sync, and returns that duration.
func (w *World) scheduleSyncEnd(h *host, ordinal uint64, x scheduledEvent) unit.Time {
	k := random.Key{Purpose: random.DiskWrite, From: uint16(h.id), Term: uint64(h.incarnation), Ordinal: ordinal}
	duration := w.rng.Duration(k, w.config.Disk.Write)
	k.Purpose = random.DiskSync
	duration += w.rng.Duration(k, w.config.Disk.Sync)
	duration *= unit.Time(h.diskSlowdown)
	x.member, x.incarnation = h.id, h.incarnation
	w.queue.add(w.now+duration, x)
	return duration
}

// snapshotOrdinalBase separates the choices for snapshot files from those for the log.
const snapshotOrdinalBase = 1 << 40

// saveSnapshot writes a member's own snapshot.
func (w *World) saveSnapshot(h *host, save *replica.SnapshotJob) {
	var file bytes.Buffer
	size, checksum, _ := save.Encode(&file) // writing to memory can't fail
	name := raft.Snapshot{Last: save.Last, Size: size, Checksum: checksum}
	w.copiedBytes += int64(file.Len())
	// Members save equal snapshots. Their disks share the memory.
	if text := file.String(); w.lastSnapshot != text {
		w.lastSnapshot = text
	}
	if err := h.storage.WriteSnapshot(&name, w.lastSnapshot); err != nil {
		w.diskFailed(h, err)
		return
	}
	w.syncSnapshot(h, &name, doSnapshotSaved)
}

// receiveChunk writes a chunk of another member's snapshot.
func (w *World) receiveChunk(h *host, c *raft.Chunk) {
	if err := h.storage.WriteChunk(c); err != nil {
		w.diskFailed(h, err)
		return
	}
	if c.Offset+uint64(len(c.Data)) == c.Snapshot.Size {
		w.syncSnapshot(h, &c.Snapshot, doSnapshotReceived)
	}
}

func (w *World) syncSnapshot(h *host, name *raft.Snapshot, then scheduledKind) {
	h.storage.BeginSync(storage.SnapshotName(name))
	w.scheduleSyncEnd(h, snapshotOrdinalBase+uint64(name.Last.Index), scheduledEvent{kind: then, snapshot: name})
}

// onLogSynced handles the end of a log sync.
func (w *World) onLogSynced(x scheduledEvent) {
	h := w.host(x.member)
	if !w.endSync(h, &x, storage.LogDir) || w.endStall(h, x) || h.postponeIfSuspended(x) {
		return
	}
	w.safety.Synced(h.id, h.replica.Node().State().Incarnation)
	w.stepMember(h, replica.Synced{})
}

// onSnapshotSaved handles the end of the sync of a member's own snapshot.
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

// onSnapshotReceived handles the end of the sync of a snapshot from the leader.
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

// endSync ends a sync. It reports whether the member is still running and can be notified.
func (w *World) endSync(h *host, x *scheduledEvent, files string) bool {
	if h.replica == nil || h.incarnation != x.incarnation {
		return false
	}
	if x.syncEnded {
		return true // a paused member is notified later
	}
	x.syncEnded = true
	if h.storage.SyncFails() {
		h.storage.EndFailedSync(files, w.sectorLoss(h))
		if w.config.Rules.Host.TrustsDisk(errSync) {
			w.emit(trace.Event{Kind: trace.DiskSynced, Member: h.id, N: bit(files != storage.LogDir)})
			return true
		}
		w.diskFailed(h, errSync)
		w.powerLoss(h, false) // the page cache can no longer be trusted
		h.offlineCore = w.readOfflineCore(h)
		return false
	}
	h.storage.EndSync(files)
	w.emit(trace.Event{Kind: trace.DiskSynced, Member: h.id, N: bit(files != storage.LogDir)})
	return true
}

// diskFailed stops a member after a disk error, because it can't know what is durable.
func (w *World) diskFailed(h *host, err error) {
	w.emit(trace.Event{Kind: trace.DiskFailed, Member: h.id, Err: err})
	w.stopMember(h)
}

// powerLoss keeps the synced data and a random part of the rest.
func (w *World) powerLoss(h *host, torn bool) {
	var kept func(i, n int) int
	if torn {
		kept = func(i, n int) int {
			k := random.Key{
				Purpose: random.TornWrite, From: uint16(h.id), Term: uint64(h.incarnation), Ordinal: uint64(i),
			}
			return n - int(w.rng.Choose(k, uint64(n)+1))
		}
	}
	h.storage.Crash(w.sectorLoss(h), kept)
}

// sectorLoss returns a function that decides which sectors are lost.
func (w *World) sectorLoss(h *host) func(i int) bool {
	return func(i int) bool {
		k := random.Key{Purpose: random.SectorLoss, From: uint16(h.id), Term: uint64(h.incarnation), Ordinal: uint64(i)}
		return w.rng.Choose(k, 2) == 1
	}
}

// errSync is the error of a failed fsync.
var errSync = errors.New("fsync: input/output error")

// In etcd, the goroutine that drives the Raft core also saves the log. While an fsync hangs, that
// goroutine sends no heartbeats, hands over no committed entries and counts no ticks, so that the
// others elect a new leader. With Options.BlockingSync, a member does the same: it stalls, and all
// its events wait.
//
// A sync that is shorter than a heartbeat interval delays no message for longer than that, which
// the others don't notice. Members don't stall for it, so that runs with healthy disks stay fast.

// stall suspends a member until the sync of its log ends after the given time.
func (w *World) stall(h *host, duration unit.Time) {
	if h.stalled || !w.config.Options.BlockingSync || duration <= w.config.Timing.Heartbeat {
		return
	}
	h.stalled, h.timer.deadline = true, never
	if h.role == raft.Leader && duration >= w.config.Timing.Election.Min && len(w.committedMembers()) > 1 {
		w.emit(trace.Event{Kind: trace.DiskStalled, Member: h.id})
	}
}

// endStall resumes a stalled member when its sync ends with event x, and reports whether it was stalled. The
// postponed events run before x, so that the next sync includes everything that they write.
func (w *World) endStall(h *host, x scheduledEvent) bool {
	if !h.stalled {
		return false
	}
	h.stalled, h.inbox = false, append(h.inbox, x)
	if !h.paused {
		w.resumeMember(h)
	}
	return true
}

// setDiskSlowdown sets the factor by which a member's disk is slower. It also applies to what is left
// of the operations in progress.
func (w *World) setDiskSlowdown(h *host, factor int64) {
	before := h.diskSlowdown
	h.diskSlowdown = factor
	if factor == before {
		return
	}
	w.queue.reschedule(func(x *scheduledEvent, at unit.Time) unit.Time {
		isDisk := x.kind == doLogSynced || x.kind == doSnapshotSaved || x.kind == doSnapshotReceived
		if !isDisk || x.syncEnded || x.member != h.id || x.incarnation != h.incarnation {
			return at
		}
		remaining := (at - w.now) / unit.Time(before) * unit.Time(factor)
		if x.kind == doLogSynced && h.replica != nil {
			w.stall(h, remaining)
		}
		return w.now + remaining
	})
}
