package raftsim

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/disk"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// storage is the use of a disk by its member: log segments, each of which starts with a Base
// record, and snapshot files.
type storage struct {
	disk disk.Disk
	// segment is the file that is being written.
	segment string
	// syncs counts the syncs of the log in this incarnation.
	syncs uint64
	// slow is the factor by which all operations are slower.
	slow int64
	// wake is the time at which the replica wants to be called, by its own clock.
	wake time.Duration
	// harmed reports whether the disk has had any fault that can lose data.
	harmed bool
	// copied is the copy of CopyDisk, and replaced the disk before RevertDisk, until the member has
	// started from the copy. Both are immutable.
	copied, replaced *disk.Disk
}

// The prefixes of file names.
const (
	logFiles      = "log/"
	snapshotFiles = "snapshot/"
)

func segmentName(number uint64) string { return fmt.Sprintf("%s%016x", logFiles, number) }

func snapshotName(s *raft.Snapshot) string {
	return fmt.Sprintf("%s%016x-%016x-%016x", snapshotFiles, uint64(s.Last.Index), uint64(s.Last.Term), s.Checksum)
}

func (s *storage) clone() storage {
	c := *s
	c.disk = s.disk.Clone()
	return c
}

// stop discards the state of the process. Syncs that are in progress will finish without it.
func (s *storage) stop() {
	s.disk.EndSync("")
	s.segment, s.syncs, s.wake = "", 0, raft.Never
}

// found returns the data with which a member starts.
func (s *storage) found() (replica.DiskContents, error) {
	f := replica.DiskContents{Snapshot: func(name raft.Snapshot) (io.Reader, error) {
		data, err := s.disk.Read(snapshotName(&name))
		return bytes.NewReader(data), err
	}}
	for _, name := range s.disk.List(logFiles) {
		data, err := s.disk.Read(name)
		if err != nil {
			return f, err
		}
		f.Log = append(f.Log, data)
	}
	return f, nil
}

// reopen prepares the log for writing. It syncs what the member has read and cuts off a torn
// tail.
func (s *storage) reopen(torn bool, c wal.LogEnd) {
	s.replaced = nil
	s.disk.BeginSync(logFiles)
	s.disk.EndSync(logFiles)
	names := s.disk.List(logFiles)
	for i, name := range names {
		switch {
		case torn && i == c.Segment:
			_ = s.disk.Truncate(name, c.Size) // it exists
		case torn && i > c.Segment:
			s.disk.Remove(name)
			continue
		}
		s.segment = name
	}
}

// write appends records to the log.
func (s *storage) write(records []wal.Encoded) (n int, err error) {
	for _, r := range records {
		if r.Base || s.segment == "" {
			s.segment = segmentName(r.Number)
		}
		if err := s.disk.Append(s.segment, r.Data); err != nil {
			return n, err
		}
		n += len(r.Data)
	}
	return n, nil
}

// replaceLog durably replaces the whole log by a Base.
func (s *storage) replaceLog(base wal.Encoded) error {
	name := segmentName(base.Number)
	if err := s.disk.Append(name, base.Data); err != nil {
		s.disk.Remove(name)
		return err
	}
	for _, old := range s.disk.List(logFiles) {
		if old != name {
			s.disk.Remove(old)
		}
	}
	s.disk.BeginSync(logFiles)
	s.disk.EndSync(logFiles)
	s.disk.Accept()                 // nobody repairs what the new log does not need
	s.copied, s.replaced = nil, nil // they belong to a former cluster
	return nil
}

// writeChunk appends a chunk of another member's snapshot to its file.
func (s *storage) writeChunk(c *raft.Chunk) error {
	name := snapshotName(&c.Snapshot)
	if c.Offset == 0 {
		s.disk.Remove(name)
	}
	return s.disk.AppendString(name, c.Data)
}

// trim removes the segments before a record, and the old snapshots that are no longer sent to
// other members.
func (s *storage) trim(number uint64, n replica.Core) {
	for _, name := range s.disk.List(logFiles) {
		if name < segmentName(number) {
			s.disk.Remove(name)
		}
	}
	var needed []string
	for _, x := range n.Snapshots() {
		needed = append(needed, snapshotName(&x))
	}
	for _, name := range s.disk.List(snapshotFiles) {
		if name < needed[0] && !slices.Contains(needed, name) {
			s.disk.Remove(name)
		}
	}
}

// readChunk returns a chunk of a snapshot file, or false if the file is damaged or missing.
func (s *storage) readChunk(m *raft.InstallSnapshot) (string, bool) {
	name := snapshotName(&m.Snapshot)
	if m.Offset == 0 {
		if data, err := s.disk.Read(name); err != nil || !replica.IsSnapshotIntact(&m.Snapshot, data) {
			return "", false
		}
	}
	return s.disk.ReadPart(name, int(m.Offset), int(m.Length))
}

// persist writes to the disk what a member wants to persist, and starts the syncs.
func (w *World) persist(h *host, e *replica.Effects) {
	s := &h.storage
	if len(e.Write) > 0 {
		n, err := s.write(e.Write)
		if err != nil {
			w.diskFailed(h, err)
			return
		}
		w.emit(trace.Event{Kind: trace.DiskWritten, Member: h.id, N: uint64(n)})
	}
	if e.Sync {
		s.disk.BeginSync(logFiles)
		s.syncs++
		w.stall(h, w.later(h, s.syncs, scheduledEvent{kind: doSynced}))
	}
	if e.Trim > 0 {
		s.trim(e.Trim, h.replica.Node())
	}
	for i := range e.Chunks {
		if w.receive(h, &e.Chunks[i]); h.replica == nil {
			return
		}
	}
	if e.Save != nil {
		w.save(h, e.Save)
	}
}

// later schedules the end of a disk operation, after the duration of a write and a sync, which it
// returns.
func (w *World) later(h *host, ordinal uint64, x scheduledEvent) unit.Time {
	k := random.Key{Purpose: random.DiskWrite, From: uint16(h.id), Term: uint64(h.incarnation), Ordinal: ordinal}
	span := w.rng.Duration(k, w.config.Disk.Write)
	k.Purpose = random.DiskSync
	span += w.rng.Duration(k, w.config.Disk.Sync)
	span *= unit.Time(h.storage.slow)
	x.member, x.incarnation = h.id, h.incarnation
	w.queue.add(w.now+span, x)
	return span
}

// filesOrdinal separates the choices for snapshot files from those for the log.
const filesOrdinal = 1 << 40

// save writes a member's own snapshot.
func (w *World) save(h *host, save *replica.SnapshotJob) {
	var file bytes.Buffer
	size, checksum, _ := save.Encode(&file) // writing to memory can't fail
	name := raft.Snapshot{Last: save.Last, Size: size, Checksum: checksum}
	w.copied += int64(file.Len())
	// Members save equal snapshots. Their disks share the memory.
	if text := file.String(); w.savedFile != text {
		w.savedFile = text
	}
	w.writeFile(h, &name, w.savedFile, doSaved)
}

// receive writes a chunk of another member's snapshot.
func (w *World) receive(h *host, c *raft.Chunk) {
	if err := h.storage.writeChunk(c); err != nil {
		w.diskFailed(h, err)
		return
	}
	if c.Offset+uint64(len(c.Data)) == c.Snapshot.Size {
		w.syncFile(h, &c.Snapshot, doReceived)
	}
}

// writeFile writes a whole file and starts a sync.
func (w *World) writeFile(h *host, name *raft.Snapshot, data string, then scheduledKind) {
	file := snapshotName(name)
	h.storage.disk.Remove(file)
	if err := h.storage.disk.AppendString(file, data); err != nil {
		h.storage.disk.Remove(file)
		w.diskFailed(h, err)
		return
	}
	w.syncFile(h, name, then)
}

func (w *World) syncFile(h *host, name *raft.Snapshot, then scheduledKind) {
	h.storage.disk.BeginSync(snapshotName(name))
	w.later(h, filesOrdinal+uint64(name.Last.Index), scheduledEvent{kind: then, snapshot: name})
}

// synced handles the end of a log sync.
func (w *World) synced(x scheduledEvent) {
	h := w.host(x.member)
	if !w.persisted(h, &x, logFiles) || w.endStall(h, x) || h.defers(x) {
		return
	}
	h.promised.any, h.started = true, h.replica.Node().State().Incarnation
	w.drive(h, replica.Synced{})
}

// saved handles the end of a member's own snapshot.
func (w *World) saved(x scheduledEvent) {
	h := w.host(x.member)
	name := snapshotName(x.snapshot)
	if !w.persisted(h, &x, name) || h.defers(x) {
		return
	}
	w.checkSaved(h, x.snapshot)
	w.emit(trace.Event{Kind: trace.SnapshotSaved, Member: h.id, Term: x.snapshot.Last.Term, Index: x.snapshot.Last.Index, N: x.snapshot.Size})
	w.drive(h, replica.SnapshotSaved{Index: x.snapshot.Last.Index, Size: x.snapshot.Size, Checksum: x.snapshot.Checksum})
}

// received handles the end of a received snapshot.
func (w *World) received(x scheduledEvent) {
	h := w.host(x.member)
	name := snapshotName(x.snapshot)
	if !w.persisted(h, &x, name) || h.defers(x) {
		return
	}
	data, err := h.storage.disk.Read(name) // empty if the file was trimmed: it is no longer needed
	if err != nil && !errors.Is(err, disk.ErrNotExist) {
		w.diskFailed(h, err)
		return
	}
	w.drive(h, replica.SnapshotReceived{Snapshot: *x.snapshot, File: bytes.NewReader(data)})
}

// persisted ends a sync. It reports whether the member is still running and can be notified.
func (w *World) persisted(h *host, x *scheduledEvent, files string) bool {
	if h.replica == nil || h.incarnation != x.incarnation {
		return false
	}
	if x.heard {
		return true // a paused member is notified later
	}
	x.heard = true
	if h.storage.disk.SyncFails() {
		h.storage.disk.EndFailedSync(files, w.sectors(h))
		if w.config.Rules.Host.TrustsDisk(errSync) {
			w.emit(trace.Event{Kind: trace.DiskSynced, Member: h.id, N: bit(files != logFiles)})
			return true
		}
		w.diskFailed(h, errSync)
		w.powerLoss(h, false) // the page cache can no longer be trusted
		h.offline = w.readOffline(h)
		return false
	}
	h.storage.disk.EndSync(files)
	w.emit(trace.Event{Kind: trace.DiskSynced, Member: h.id, N: bit(files != logFiles)})
	return true
}

// diskFailed stops a member after a disk error, because it can't know what is durable.
func (w *World) diskFailed(h *host, err error) {
	w.emit(trace.Event{Kind: trace.DiskFailed, Member: h.id, Err: err})
	w.stop(h)
}

// powerLoss keeps the synced data and a random part of the rest.
func (w *World) powerLoss(h *host, torn bool) {
	var kept func(i, n int) int
	if torn {
		kept = func(i, n int) int {
			k := random.Key{Purpose: random.TornWrite, From: uint16(h.id), Term: uint64(h.incarnation), Ordinal: uint64(i)}
			return n - int(w.rng.Choose(k, uint64(n)+1))
		}
	}
	h.storage.disk.Crash(w.sectors(h), kept)
}

// sectors returns a function that decides which sectors are lost.
func (w *World) sectors(h *host) func(i int) bool {
	return func(i int) bool {
		k := random.Key{Purpose: random.SectorLoss, From: uint16(h.id), Term: uint64(h.incarnation), Ordinal: uint64(i)}
		return w.rng.Choose(k, 2) == 1
	}
}

// fill limits the free space of the disk, or removes the limit if bytes is negative.
func (s *storage) fill(bytes int64) {
	if bytes < 0 {
		s.disk.SetLimit(0)
		return
	}
	s.harmed = true
	s.disk.SetLimit(max(1, s.disk.Size()+bytes))
}

// errSync is the error of a failed fsync.
var errSync = errors.New("fsync: input/output error")

// copy returns a disk with the files as a process reads them. Unreadable sectors become zeros.
func (s *storage) copy() *disk.Disk {
	var c disk.Disk
	for _, name := range s.disk.List("") {
		data, _ := s.disk.Read(name)
		_ = c.Append(name, data) // it has no limit
	}
	c.BeginSync("")
	c.EndSync("")
	return &c
}

// revert puts the copy in the place of the disk.
func (s *storage) revert() {
	if s.replaced == nil {
		before := s.disk.Clone()
		before.ClearFaults() // repair must not bring back a fault that has ended since
		s.replaced = &before
	}
	s.harmed = true
	s.disk.ReplaceFiles(s.copied)
}

// repair gives the member back what its disk has lost.
func (s *storage) repair() {
	if s.replaced != nil {
		s.disk.ReplaceFiles(s.replaced)
	}
	s.disk.Repair()
}

// part returns the newest file of a part, and the size of its durable data.
func (s *storage) part(part action.DiskPart) (name string, size int64) {
	prefix := logFiles
	if part == action.SnapshotPart {
		prefix = snapshotFiles
	}
	names := s.disk.List(prefix)
	if len(names) == 0 {
		return "", 0
	}
	name = names[len(names)-1]
	data, _ := s.disk.ReadDurable(name)
	return name, int64(len(data))
}
