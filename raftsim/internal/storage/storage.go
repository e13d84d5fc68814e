package storage

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// Storage is a simulated disk that holds one member's snapshots and WAL segments. Each segment starts with a record
// of the full Raft state (a Base record). The zero value is empty.
type Storage struct {
	disk.Disk
	// segment is the name of the log segment that is being written.
	segment  string
	hadFault bool
	// Read-only copies of the disk, for the fault that rolls a member back to an old backup: savedCopy is the backup,
	// and beforeRevert is the state just before the rollback, kept so that the rollback can be undone.
	savedCopy, beforeRevert *disk.Disk
	// lastReplay is the last reading of the WAL if that was long and undamaged, and otherwise nil.
	lastReplay *replay
}

// MarkFault records that the disk has had a fault that can lose data.
func (s *Storage) MarkFault() { s.hadFault = true }

// HadFault reports whether the disk has ever had a fault that can lose data.
func (s *Storage) HadFault() bool { return s.hadFault }

// LogDir and SnapshotDir are the name prefixes of WAL segments and snapshot files.
const (
	LogDir      = "log/"
	SnapshotDir = "snapshot/"
)

// segmentName returns the file name of the WAL segment whose first record has the given sequence number.
func segmentName(number uint64) string { return fmt.Sprintf("%s%016x", LogDir, number) }

// SnapshotName returns the name of a snapshot file. Names sort by index.
func SnapshotName(s *raft.Snapshot) string {
	return fmt.Sprintf("%s%016x-%016x-%016x", SnapshotDir, uint64(s.Last.Index), uint64(s.Last.Term), s.Checksum)
}

// Clone returns an independent copy.
func (s *Storage) Clone() Storage {
	c := *s
	c.Disk = s.Disk.Clone()
	return c
}

// Close completes all fsyncs in progress and closes the current WAL segment. Call it when the member's process stops.
func (s *Storage) Close() {
	s.EndSync("")
	s.segment = ""
}

// Contents reads the WAL segments, but gives no access to snapshots. It returns an error if a segment is unreadable.
func (s *Storage) Contents() (f replica.DiskContents, err error) {
	for _, name := range s.List(LogDir) {
		data, err := s.Read(name)
		if err != nil {
			return f, err
		}
		f.Log = append(f.Log, data)
	}
	return f, nil
}

// OpenLog prepares the WAL for appending after recovery. It syncs the existing segments and, if torn is set,
// truncates the torn tail after validEnd.
func (s *Storage) OpenLog(torn bool, validEnd wal.LogEnd) {
	// Once the member runs on these files, a rollback to an old copy can no longer be undone.
	s.beforeRevert = nil
	s.BeginSync(LogDir)
	s.EndSync(LogDir)

	names := s.List(LogDir)
	for i, name := range names {
		switch {
		case torn && i == validEnd.Segment:
			_ = s.Truncate(name, validEnd.Size) // can't fail, because the file was just listed
		case torn && i > validEnd.Segment:
			s.Remove(name)
			continue
		}
		s.segment = name
	}
}

// AppendLog appends records to the WAL without syncing, and returns the number of bytes written. Each full-state
// (Base) record starts a new segment.
//
// shared lists large strings that the records probably contain, in order. The disk refers to these instead of copying
// them, so that all members keep a large entry in the same memory.
func (s *Storage) AppendLog(records []wal.Encoded, shared ...string) (n int, err error) {
	for _, r := range records {
		if r.Base || s.segment == "" {
			s.segment = segmentName(r.Number)
		}

		rest := r.Data
		for len(shared) > 0 {
			before, after, found := bytes.Cut(rest, []byte(shared[0]))
			if !found {
				break
			}
			if err := cmp.Or(s.Append(s.segment, before), s.AppendString(s.segment, shared[0])); err != nil {
				return n, err
			}
			rest, shared = after, shared[1:]
		}

		if err := s.Append(s.segment, rest); err != nil {
			return n, err
		}
		n += len(r.Data)
	}
	return n, nil
}

// ReplaceLog durably replaces the whole WAL with baseRecord, which holds the full Raft state.
func (s *Storage) ReplaceLog(baseRecord wal.Encoded) error {
	name := segmentName(baseRecord.Number)
	if err := s.Append(name, baseRecord.Data); err != nil {
		s.Remove(name)
		return err
	}

	for _, old := range s.List(LogDir) {
		if old != name {
			s.Remove(old)
		}
	}
	s.BeginSync(LogDir)
	s.EndSync(LogDir)

	s.Accept()                             // damage to the old log no longer needs to be undone
	s.savedCopy, s.beforeRevert = nil, nil // these disk copies predate the disaster recovery
	return nil
}

// WriteChunk appends a chunk of another member's snapshot to its file.
func (s *Storage) WriteChunk(c *raft.Chunk) error {
	name := SnapshotName(&c.Snapshot)
	if c.Offset == 0 {
		// The transfer starts over, so discard what an earlier attempt wrote.
		s.Remove(name)
	}
	return s.AppendString(name, c.Data)
}

// Trim removes the WAL segments that start before record number firstKept, and the old snapshot files that Raft node
// n is no longer sending to followers.
func (s *Storage) Trim(firstKept uint64, n replica.Core) {
	for _, name := range s.List(LogDir) {
		if name < segmentName(firstKept) {
			s.Remove(name)
		}
	}

	var needed []string
	for _, x := range n.Snapshots() {
		needed = append(needed, SnapshotName(&x))
	}

	// Names sort by index, and needed[0] is the node's current snapshot. A newer file may still be being written or
	// installed. An older one is in needed only while it is being sent.
	for _, name := range s.List(SnapshotDir) {
		if name < needed[0] && !slices.Contains(needed, name) {
			s.Remove(name)
		}
	}

	// The next WAL sync persists the removal of segments, but snapshots are synced one file at a time, so no sync
	// covers the removed ones.
	s.PersistOldRemovals(SnapshotDir)
}

// ReadChunk reads the snapshot bytes that message m should carry. It returns false if the file is damaged or missing.
func (s *Storage) ReadChunk(m *raft.InstallSnapshot) (string, bool) {
	name := SnapshotName(&m.Snapshot)
	// Verify the whole file once per transfer, with its first chunk.
	if m.Offset == 0 && m.Length > 0 {
		if data, err := s.Read(name); err != nil || !replica.IsSnapshotIntact(&m.Snapshot, data) {
			return "", false
		}
	}
	return s.ReadPart(name, int(m.Offset), int(m.Length))
}

// LimitFreeSpace limits the free space of the disk, or removes the limit if bytes is negative.
func (s *Storage) LimitFreeSpace(bytes int64) {
	if bytes < 0 {
		s.SetLimit(0)
		return
	}

	s.hadFault = true
	// The limit must be at least 1, because 0 means unlimited.
	s.SetLimit(max(1, s.Size()+bytes))
}

// SaveCopy backs up all files, so that RevertToCopy can later roll the disk back. Unreadable sectors are copied as
// zeros.
func (s *Storage) SaveCopy() {
	var c disk.Disk
	for _, name := range s.List("") {
		data, _ := s.Read(name)
		_ = c.Append(name, data) // can't fail, because the copy has unlimited space
	}

	c.BeginSync("")
	c.EndSync("")
	s.savedCopy = &c
}

// HasCopy reports whether a backup of the files exists, to which the disk can be rolled back.
func (s *Storage) HasCopy() bool { return s.savedCopy != nil }

// RevertToCopy rolls all files back to the backup that SaveCopy made, losing everything written since.
func (s *Storage) RevertToCopy() {
	// After several rollbacks in a row, UndoLoss returns to the state before the first.
	if s.beforeRevert == nil {
		before := s.Disk.Clone()
		before.ClearFaults() // UndoLoss must not bring back a fault that has ended since
		s.beforeRevert = &before
	}
	s.hadFault = true
	s.ReplaceFiles(s.savedCopy)
}

// UndoLoss brings back the data that injected faults have destroyed. It reverses a rollback to an older copy of the
// files (RevertToCopy), and repairs flipped bits, unreadable sectors and fsyncs that persisted nothing.
func (s *Storage) UndoLoss() {
	if s.beforeRevert != nil {
		s.ReplaceFiles(s.beforeRevert)
	}
	s.Repair()
}

// NewestFile returns the newest file whose name begins with prefix, and its persisted size in bytes. It returns "", 0
// if there is none.
func (s *Storage) NewestFile(prefix string) (name string, size int64) {
	names := s.List(prefix)
	if len(names) == 0 {
		return "", 0
	}
	name = names[len(names)-1]
	data, _ := s.ReadDurable(name)
	return name, int64(len(data))
}

// SnapshotsAt returns the names of the snapshot files whose last included log entry is at index.
func (s *Storage) SnapshotsAt(index raft.Index) []string {
	return s.List(fmt.Sprintf("%s%016x-", SnapshotDir, uint64(index)))
}

// WriteSnapshot writes data to the given snapshot's file, replacing any old contents, without syncing it. After an
// error, the file does not exist.
func (s *Storage) WriteSnapshot(snapshot *raft.Snapshot, data string) error {
	name := SnapshotName(snapshot)
	s.Remove(name)
	err := s.AppendString(name, data)
	if err != nil {
		s.Remove(name)
	}
	return err
}

// FromBackup returns the synced disk of a member restored from a backup. It holds one snapshot file with snapshotData,
// and a WAL with only baseRecord, the full Raft state.
func FromBackup(snapshot *raft.Snapshot, snapshotData string, baseRecord wal.Encoded) Storage {
	var s Storage
	_ = s.WriteSnapshot(snapshot, snapshotData) // can't fail, because a new disk has unlimited space
	_ = s.ReplaceLog(baseRecord)
	s.BeginSync(SnapshotDir)
	s.EndSync(SnapshotDir)
	return s
}
