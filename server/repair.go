package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// maxRepairRecordBytes is the largest log that a repair copies into one record, whose length has 32 bits. Tests
// lower it.
var maxRepairRecordBytes int64 = 1 << 30

// RepairPlan describes how a damaged data directory will be repaired. The directory stays locked until Close.
type RepairPlan struct {
	// Damage says what is wrong.
	Damage *DamagedError
	// Revision, Keys and AuthEnabled describe the repaired store, which is rolled back to just before the first missing
	// entry.
	Revision    kv.Revision
	Keys        int64
	AuthEnabled bool
	// First and Last are the range of log indexes that the repair is known to lose, or 0 if there is none.
	First, Last raft.Index
	// CorrectsByte is set if a single damaged byte of the snapshot will be corrected. LosesSnapshot is set if the log
	// has had entries, but neither its beginning nor a usable snapshot is left, so that the store would be empty.
	CorrectsByte, LosesSnapshot bool
	// Backup is the path to which the directory is copied before the repair.
	Backup string

	dir *files.Dir
	// base is the checkpoint record that will replace the damaged WAL, and writer encodes it.
	base   raft.Base
	writer wal.Writer
	// state is set if base needs a new snapshot of it, because the old one is damaged or the entries are too large.
	state *machine.Machine
	// corrected is the set of the names of the snapshots that have a single damaged byte.
	corrected map[string]bool
	// newestSnapshot is the highest index of any snapshot, usable or not.
	newestSnapshot raft.Index
}

// PlanRepair determines what can be salvaged from a data directory, without modifying it. It returns nil if the
// directory is not damaged, and any error of Verify that a repair can't fix.
func PlanRepair(path string) (*RepairPlan, error) {
	r := &RepairPlan{corrected: map[string]bool{}}
	if _, err := Verify(path); err == nil || !errors.As(err, &r.Damage) {
		return nil, err
	}

	var err error
	if r.dir, err = files.Open(path); err != nil {
		return nil, err
	}
	if err = r.plan(path); err == nil {
		r.Backup, err = unusedBackupPath(path)
	}
	if err != nil {
		_ = r.Close() // report the first error
		return nil, err
	}
	return r, nil
}

// plan fills in r with the newest state that the intact snapshots and WAL records under path can rebuild.
func (r *RepairPlan) plan(path string) error {
	log, err := r.dir.ReadLog()
	// An unreadable sector is damage like any other, so continue with what could be read.
	if err != nil && !errors.Is(err, syscall.EIO) {
		return err
	}

	// If the marker is unreadable, rely on the numbers in the log.
	number := max(log.Marker.Record, log.NewestVolume)
	// A file of the log is named after the number of its first record.
	if n := len(log.Files); n > 0 {
		first, err := strconv.ParseUint(filepath.Base(log.Files[n-1]), 10, 64)
		if err != nil {
			return err
		}
		number = max(number, first)
	}

	salvage, err := wal.ReadDamaged(log.Segments, number)
	if err != nil {
		return err
	}
	snapshots, err := r.usableSnapshots(path, log.Snapshots)
	if err != nil {
		return err
	}

	r.writer = salvage.Writer
	r.base = longestPrefix(snapshots, salvage.Entries)
	r.base.TermVote = salvage.TermVote
	r.CorrectsByte = r.corrected[snapshotName(&r.base.Snapshot)]
	r.LosesSnapshot = salvage.Last.Index > 0 && r.base.Snapshot.Last.Index == 0 && len(r.base.Entries) == 0

	end := r.base.Snapshot.Last
	if n := len(r.base.Entries); n > 0 {
		end = r.base.Entries[n-1].Position()
	}
	// A member's term must not be below that of its last entry.
	if r.base.Term < end.Term {
		r.base.TermVote = raft.TermVote{Term: end.Term}
	}
	if salvage.Last.Index > end.Index {
		r.First, r.Last = end.Index+1, salvage.Last.Index
	}

	var report Report
	state, err := report.replay(path, &wal.Recovery{Base: &r.base}, r.CorrectsByte)
	if err != nil {
		return err
	}
	if r.CorrectsByte || log.Size() > maxRepairRecordBytes {
		r.state, r.base.Snapshot.Last, r.base.Entries = state, end, nil
	}
	r.Revision = report.Revision
	r.Keys = report.Keys
	r.AuthEnabled = report.AuthEnabled
	return nil
}

// longestPrefix returns a checkpoint of the newest recoverable state. It consists of a snapshot (or the empty state)
// and the consecutive log entries that follow it.
func longestPrefix(snapshots []raft.Snapshot, entries []raft.Entry) (best raft.Base) {
	var end raft.Index
	for _, s := range append([]raft.Snapshot{{}}, snapshots...) {
		s.Members = raft.Configuration{Voters: []raft.ID{memberID}}
		next := raft.Base{Snapshot: s}
		last := s.Last
		for _, e := range entries {
			// A lower term is from another directory, and Raft would reject the log.
			if e.Index == last.Index+1 && e.Term >= last.Term {
				next.Entries = append(next.Entries, e)
				last = e.Position()
			}
		}
		// On a tie the later snapshot wins, which leaves fewer entries to replay.
		if last.Index >= end {
			best, end = next, last.Index
		}
	}
	return best
}

// usableSnapshots returns the snapshots of a directory that are intact or can be corrected.
func (r *RepairPlan) usableSnapshots(path string, names []string) (usable []raft.Snapshot, err error) {
	for _, name := range names {
		s, ok := parseSnapshotName(name)
		if !ok {
			continue
		}
		r.newestSnapshot = max(r.newestSnapshot, s.Last.Index)

		data, err := os.ReadFile(filepath.Join(path, "snapshot", name))
		if err != nil && !errors.Is(err, syscall.EIO) {
			return nil, err
		}

		s.Size = uint64(len(data))
		switch {
		case replica.IsSnapshotIntact(&s, data):
		case replica.RepairSnapshot(&s, data):
			r.corrected[name] = true
		default: // a node ignores what follows an intact snapshot in its file
			s.Size = decodedSize(data)
			if !replica.IsSnapshotIntact(&s, data[:s.Size]) {
				continue
			}
		}
		usable = append(usable, s)
	}
	return usable, nil
}

// decodedSize returns how many bytes of a snapshot's file a node reads.
func decodedSize(file []byte) uint64 {
	rest := bytes.NewReader(file)
	_ = machine.New(machine.DefaultConfig(1)).Restore(rest) // after an error, the checksum won't match

	return uint64(len(file) - rest.Len()) //nolint:gosec // rest is a part of file
}

// unusedBackupPath returns the first name of the form path.damaged-N that does not exist.
func unusedBackupPath(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}

	for i := 1; ; i++ {
		name := fmt.Sprintf("%s.damaged-%d", path, i)
		if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) {
			return name, nil
		} else if err != nil {
			return "", err
		}
	}
}

// Apply backs up the directory and repairs it. An interrupted repair loses no further data, and can be repeated.
func (r *RepairPlan) Apply() error {
	if err := r.dir.Backup(r.Backup); err != nil {
		return fmt.Errorf("server: can't make a copy before the repair, and nothing was changed: %w", err)
	}

	if s := &r.base.Snapshot; r.state != nil && s.Last.Index > 0 {
		if err := r.dir.SaveSnapshot(func(w io.Writer) (name string, err error) {
			s.Size, s.Checksum, err = (&replica.SnapshotJob{State: r.state}).Encode(w)
			return snapshotName(s), err
		}); err != nil {
			return err
		}
	}

	// The new checkpoint must be durable before Trim removes the damaged log.
	base := r.writer.Append(r.base)
	if err := r.dir.Append([]wal.Encoded{base}); err != nil {
		return err
	}
	if err := r.dir.Sync(); err != nil {
		return err
	}

	if err := r.rewriteSmallFiles(base); err != nil {
		return err
	}

	// A snapshot that is ahead of the new log would still count as damage.
	if err := removeSnapshotsUpTo(r.dir, r.newestSnapshot, snapshotName(&r.base.Snapshot)); err != nil {
		return err
	}
	return r.dir.Trim(base.Number)
}

// rewriteSmallFiles writes the marker for a log that ends with base, and a new identity if the old one is lost.
func (r *RepairPlan) rewriteSmallFiles(base wal.Encoded) error {
	if identity, err := readIdentity(r.Damage.Dir); err == nil {
		return r.dir.Mark(identity.marker(base))
	}
	return writeSmallFiles(r.dir, newIdentity(), files.Marker{Record: base.Number, RecordCRC: base.CRC})
}

// Close unlocks the directory.
func (r *RepairPlan) Close() error { return r.dir.Close() }
