package replica

import (
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// Backup describes a new cluster that starts from a saved state, see machine.Machine.Save.
type Backup struct {
	// Last is the position of the last entry that the state includes.
	Last raft.Position
	// Members is the configuration of the new cluster.
	Members raft.Configuration
	// Bump, if not 0, is added to the revision, and everything before the result is compacted. Then
	// watches and reads of clients that have seen later revisions than the state's fail, and do not miss
	// anything.
	Bump kv.Revision
}

// Restore is Begin for a saved state. It returns the record with which the members' logs begin.
func (b Backup) Restore(config machine.Config, state io.Reader, snapshot io.Writer) (raft.Snapshot, wal.Encoded, error) {
	m := machine.New(config)
	if err := m.Restore(state); err != nil {
		return raft.Snapshot{}, wal.Encoded{}, fmt.Errorf("replica: %w", err)
	}
	base, err := b.Bootstrap(m, snapshot)
	if err != nil {
		return raft.Snapshot{}, wal.Encoded{}, err
	}
	var log wal.Writer
	return base.Snapshot, log.Append(base), nil
}

// Bootstrap writes the snapshot with which every member of the new cluster starts, and returns the beginning
// of their logs. Bump changes the state.
func (b Backup) Bootstrap(state *machine.Machine, snapshot io.Writer) (raft.Base, error) {
	if b.Bump > 0 {
		if err := state.Store().BumpRevision(b.Bump); err != nil {
			return raft.Base{}, fmt.Errorf("replica: %w", err)
		}
	}
	size, checksum, err := (&SnapshotJob{Last: b.Last, machine: state}).Encode(snapshot)
	name := raft.Snapshot{Last: b.Last, Members: b.Members, Size: size, Checksum: checksum}
	return raft.Base{TermVote: raft.TermVote{Term: b.Last.Term}, Snapshot: name}, err
}
