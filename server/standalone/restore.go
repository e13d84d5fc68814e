package standalone

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ErrNotEmpty is documented in package server.
var ErrNotEmpty = errors.New("the directory is not empty, and nothing was changed")

// Restore implements server.Restore.
func Restore(path string, state *machine.Machine, bump kv.Revision) error {
	if err := prepareImport(state, bump); err != nil {
		return err
	}
	if bump > 0 {
		if err := state.Store().BumpRevision(bump); err != nil {
			return err
		}
	}

	dir, err := files.OpenOffline(path, nil)
	if err != nil {
		return err
	}
	return cmp.Or(restore(dir, state), dir.Close())
}

// restore gives an empty directory a store with the given state.
func restore(dir *files.Offline, state *machine.Machine) error {
	if err := dir.FinishReplace(); err != nil {
		return err
	}

	store := initialStore{identity: newIdentity(), state: state, last: raft.Position{Term: 1, Index: 1}}
	switch isEmpty, err := dir.IsEmpty(); {
	case err != nil:
		return err
	case isEmpty:
		return dir.Replace(store.write)
	}

	// An earlier attempt may have been interrupted too late to matter.
	if isDone, err := store.isIn(dir); isDone || err != nil {
		return err
	}
	return fmt.Errorf("%s: %w", dir.Path(), ErrNotEmpty)
}

// initialStore is what a restore or a repair writes: a snapshot, and a new log that begins after it.
type initialStore struct {
	identity Identity
	state    *machine.Machine
	// last is the position of the snapshot in the Raft log. Its index is not 0, which would mean that there is none.
	last raft.Position
}

// encode writes the snapshot to w, and returns the first record of the log.
func (s *initialStore) encode(w io.Writer) (raft.Base, error) {
	backup := replica.Backup{Last: s.last, Members: raft.Configuration{Voters: []raft.ID{memberID}}}
	return backup.Bootstrap(s.state, w)
}

// write durably fills an empty directory.
func (s *initialStore) write(dir *files.Dir) error {
	if err := writeSmallFiles(dir, s.identity); err != nil {
		return err
	}

	var base raft.Base
	if err := dir.SaveSnapshot(func(w io.Writer) (name string, err error) {
		base, err = s.encode(w)
		return snapshotName(&base.Snapshot), err
	}); err != nil {
		return err
	}

	writer := wal.NewWriter(s.identity.checksum())
	log := []wal.Encoded{writer.Append(base), writer.AppendStart(1)}
	if err := dir.Append(log); err != nil {
		return err
	}
	if err := dir.Sync(); err != nil {
		return err
	}
	return dir.Mark(s.identity.marker(log[len(log)-1]))
}

// isIn reports whether dir holds s, under any identity, and no node has used it. It returns the errors of Verify.
func (s *initialStore) isIn(dir *files.Offline) (bool, error) {
	base, _ := s.encode(io.Discard) // only the writer can fail
	if _, err := os.Stat(snapshotPath(dir.Path(), &base.Snapshot)); err != nil {
		return false, nil // the directory holds something else
	}

	report, err := verify(dir)
	return report.Last == s.last, err
}
