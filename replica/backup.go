package replica

import (
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// Backup holds the parameters for starting a new cluster from a state machine saved by machine.Machine.Save.
type Backup struct {
	// Last is the position of the last entry that the state includes.
	Last raft.Position
	// Members is the configuration of the new cluster.
	Members raft.Configuration
	// Bump, if not 0, is added to the revision, and the store is compacted at the result. Clients that have seen
	// revisions newer than the backup then get an error instead of silently missing changes.
	Bump kv.Revision
}

// Restore reads a saved state machine from src, and writes the new cluster's initial snapshot to dst. It returns that
// snapshot's metadata, and the first WAL record for every member.
func (b Backup) Restore(
	config machine.Config, src io.Reader, dst io.Writer,
) (raft.Snapshot, wal.Encoded, error) {
	m := machine.New(config)
	if err := m.Restore(src); err != nil {
		return raft.Snapshot{}, wal.Encoded{}, fmt.Errorf("replica: %w", err)
	}

	base, err := b.Bootstrap(m, dst)
	if err != nil {
		return raft.Snapshot{}, wal.Encoded{}, err
	}
	var log wal.Writer
	return base.Snapshot, log.Append(base), nil
}

// Bootstrap writes the snapshot with which every member of the new cluster starts, and returns the first record of
// their logs. It modifies state if b.Bump is set.
func (b Backup) Bootstrap(state *machine.Machine, snapshot io.Writer) (raft.Base, error) {
	if b.Bump > 0 {
		if err := state.Store().BumpRevision(b.Bump); err != nil {
			return raft.Base{}, fmt.Errorf("replica: %w", err)
		}
	}

	size, checksum, err := (&SnapshotJob{Last: b.Last, State: state}).Encode(snapshot)
	metadata := raft.Snapshot{Last: b.Last, Members: b.Members, Size: size, Checksum: checksum}
	return raft.Base{Term: b.Last.Term, Snapshot: metadata}, err
}
