package replica

import (
	"errors"
	"hash/crc64"
	"io"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
)

// ErrChecksum is returned when the size or checksum of a snapshot file differs from those in the log.
var ErrChecksum = errors.New("replica: size or checksum of the snapshot is not what the log says: the file is damaged")

var crcTable = crc64.MakeTable(crc64.ECMA)

// Encode writes the snapshot and returns its size in bytes and its checksum. It can run
// concurrently with the member's next steps. It fails only if w does.
func (s *SnapshotJob) Encode(w io.Writer) (size, checksum uint64, err error) {
	sum := &checksumWriter{}
	s.Index, err = s.State.SaveIndexed(io.MultiWriter(w, sum))
	return sum.size, sum.crc, err
}

// checksumWriter computes the size and checksum of the data written to it.
type checksumWriter struct {
	size, crc uint64
	sizeOnly  bool
}

func (s *checksumWriter) Write(b []byte) (int, error) {
	s.size += uint64(len(b))
	if !s.sizeOnly {
		s.crc = crc64.Update(s.crc, crcTable, b)
	}
	return len(b), nil
}

// IsSnapshotIntact reports whether file is the complete, undamaged file of a snapshot.
func IsSnapshotIntact(s *raft.Snapshot, file []byte) bool {
	return uint64(len(file)) == s.Size && crc64.Checksum(file, crcTable) == s.Checksum
}

// RepairSnapshot corrects a single damaged byte of file in place, and reports whether file is intact afterwards.
//
// A CRC is linear, so the difference of the two checksums is the CRC of the damage alone: of one byte, followed by
// zeros up to the end of the file. Undoing one zero at a time therefore arrives at that byte's entry in the table.
// Other damage leads to such an entry by chance with a probability of 2⁻⁵⁶ per byte. The polynomial has a
// period of about 1 GiB, so in a larger file the position can be ambiguous, and then nothing is corrected.
func RepairSnapshot(s *raft.Snapshot, file []byte) bool {
	var byTop [256]byte // the entries of a CRC table all differ in their top byte
	for i, entry := range crcTable {
		byTop[entry>>56] = byte(i)
	}

	difference := crc64.Checksum(file, crcTable) ^ s.Checksum
	var positions []int
	var damage byte
	for i := len(file) - 1; i >= 0 && difference != 0; i-- {
		b := byTop[difference>>56]
		if difference == crcTable[b] {
			positions = append(positions, i)
			damage = b
		}
		difference = (difference^crcTable[b])<<8 | uint64(b)
	}

	if len(positions) == 1 {
		file[positions[0]] ^= damage
	}
	return IsSnapshotIntact(s, file)
}

// WithData returns a copy of m that carries data, the snapshot chunk that the driver has read from the file.
func WithData(m *raft.InstallSnapshot, data string) *raft.InstallSnapshot {
	filled := *m
	filled.Data = data
	return &filled
}

// maybeSnapshot requests a snapshot if enough entries were applied since the previous one.
func (r *Replica) maybeSnapshot() {
	since := r.applied.Index - max(r.node.Snapshot().Last.Index, r.standaloneSnapshot)
	due := r.config.SnapshotEvery > 0 && since >= raft.Index(r.config.SnapshotEvery)
	wanted := due || r.snapshotRequested
	if r.saving || r.disk.split != 0 || !wanted {
		return
	}

	r.saving = true
	r.snapshotRequested = false
	r.out.Save = &SnapshotJob{Last: r.applied, State: r.machine.CloneState()}
	if r.config.Standalone {
		r.out.Save.Checkpoint = r.splitLog()
	}
}

// handleSnapshotSaved lets Raft write the snapshot's checkpoint, unless the driver has already inserted it.
func (r *Replica) handleSnapshotSaved(now time.Duration, in SnapshotSaved) {
	r.saving = false
	if r.config.Standalone {
		r.standaloneSnapshot = in.Index
	} else {
		r.stepRaft(now, raft.SnapshotTaken(in))
	}
}

// handleSnapshotReceived loads a snapshot file from the leader, and tells Raft whether it is intact.
func (r *Replica) handleSnapshotReceived(now time.Duration, in SnapshotReceived) {
	m, err := LoadSnapshot(r.config.Machine, in.Snapshot, in.File)
	r.receivedState = m
	r.stepRaft(now, raft.SnapshotReceived{Snapshot: in.Snapshot, OK: err == nil})
	r.receivedState = nil
}

// LoadSnapshot decodes the snapshot at the beginning of file into a new state machine. It returns ErrChecksum if that
// is not s, or an error of machine.Machine.Restore.
func LoadSnapshot(config machine.Config, s raft.Snapshot, file io.Reader) (*machine.Machine, error) {
	if file == nil {
		return nil, errors.New("replica: there is no snapshot file")
	}

	external, isExternal := file.(ChecksummedFile)
	sum := &checksumWriter{sizeOnly: isExternal}
	m := machine.New(config)
	contents := io.TeeReader(file, sum)
	err := m.Restore(contents)

	// A damaged version number also looks like an unknown format. Only the checksum can tell the two apart.
	var versionErr error
	if errors.Is(err, mvcc.ErrUnknownVersion) {
		versionErr = err
		_, err = io.Copy(io.Discard, io.LimitReader(contents, int64(s.Size-sum.size)))
	}
	if err == nil && isExternal {
		sum.crc, err = external.Checksum()
	}

	if err != nil {
		return nil, say.Errorf("replica: %w", err)
	}
	if sum.size != s.Size || sum.crc != s.Checksum {
		return nil, ErrChecksum
	}
	if versionErr != nil {
		return nil, versionErr
	}
	return m, nil
}

// ChecksummedFile is a snapshot file whose checksum the host computes for LoadSnapshot. With large values, that takes
// as long as decoding them, and a host can do it on another CPU.
type ChecksummedFile struct {
	io.Reader
	// Checksum waits for the SnapshotChecksum of the file's first raft.Snapshot.Size bytes.
	Checksum func() (uint64, error)
}

// SnapshotChecksum returns the checksum of all data in r. It fails only if r does.
func SnapshotChecksum(r io.Reader) (uint64, error) {
	sum := &checksumWriter{}
	_, err := io.Copy(sum, r)
	return sum.crc, err
}

// installSnapshot replaces the state machine with the leader's snapshot s. Watchers keep their positions. Pending
// proposals that s may include get no reply, because their outcome is unknown.
func (r *Replica) installSnapshot(s *raft.Snapshot) {
	r.out.Installed = s
	r.machine.Adopt(r.receivedState)
	r.applied = s.Last
	r.unapplied = nil
	r.primaryTerm = 0
	r.setAppliedMembers(s.Members)
	r.markMaybeApplied(s.Last.Term)
}
