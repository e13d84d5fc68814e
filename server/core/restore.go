package core

import (
	"cmp"
	"errors"
	"io"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ErrNotEmpty is documented in package server.
var ErrNotEmpty = errors.New("the directory is not empty, and nothing was changed")

// SafeRestart is documented in package server.
const SafeRestart kv.Revision = -1

// Restore implements server.Restore. random is as in Config.
func Restore(dir *files.Offline, state *machine.Machine, bump kv.Revision, random func() uint64) error {
	s := initialStore{identity: NewIdentity(random), state: state, last: raft.Position{Term: 1, Index: 1}}
	if err := PrepareImport(state, max(0, bump)); err != nil {
		return err
	}
	s.historySetting, state.HistorySetting = state.HistorySetting, "" // a directory keeps it in files.HistoryFile

	if err := dir.FinishReplace(); err != nil {
		return err
	}
	isEmpty, err := dir.IsEmpty()
	if err != nil {
		return err
	}

	// An earlier attempt may have been interrupted too late to matter. If so, it has chosen the revision.
	var found Report
	if !isEmpty {
		found, _ = Verify(dir) // a directory that isn't intact doesn't hold s
	}
	switch used := highestRevision(s.state); {
	case bump > 0:
		err = s.state.Store().BumpRevision(bump)
	case bump == SafeRestart && found.Revision > used:
		err = s.state.SkipTo(found.Revision)
	case bump == SafeRestart:
		jump := chooseJump(used, dir.Disk().Now())
		dir.Disk().Sleep(jump.delayFor(jump.to))
		err = s.state.SkipTo(jump.to)
	}

	switch {
	case err != nil:
		return err
	case isEmpty:
		return dir.Replace(s.write)
	case found.Last == s.last && s.hasSnapshotIn(dir): // and no node has used it
		return nil
	}
	return say.Errorf("%s: %w", dir.Path(), ErrNotEmpty)
}

// initialStore is what a restore or a repair writes: a snapshot, and a new log that begins after it.
type initialStore struct {
	identity Identity
	state    *machine.Machine
	// historySetting is the content of files.HistoryFile, or "" to leave that file alone.
	historySetting string
	// last is the position of the snapshot in the Raft log. Its index is not 0, which would mean that there is none.
	last raft.Position
}

// encode writes the snapshot to w, and returns the first record of the log.
func (s *initialStore) encode(w io.Writer) (raft.Base, error) {
	job := replica.SnapshotJob{Last: s.last, State: s.state}
	size, checksum, err := job.Encode(w)
	saved := raft.Snapshot{Last: s.last, Members: Members(), Size: size, Checksum: checksum}
	return raft.Base{Term: s.last.Term, Snapshot: saved}, cmp.Or(err, writeTrailer(w, &saved, &job))
}

// write durably fills an empty directory.
func (s *initialStore) write(dir *files.Dir) error {
	if err := WriteSmallFiles(dir, s.identity); err != nil {
		return err
	}
	if s.historySetting != "" {
		if err := dir.WriteFile(files.HistoryFile, []byte(s.historySetting)); err != nil {
			return err
		}
	}

	var base raft.Base
	if err := dir.SaveSnapshot(func(w io.Writer) (name string, err error) {
		base, err = s.encode(w)
		return SnapshotName(&base.Snapshot), err
	}); err != nil {
		return err
	}

	writer := wal.NewWriter(s.identity.Checksum())
	log := []wal.Encoded{writer.Append(base), writer.AppendStart(1)}
	if err := dir.Append(log); err != nil {
		return err
	}
	if err := dir.Sync(); err != nil {
		return err
	}
	marker := s.identity.Marker(log[len(log)-1])
	marker.HadAuth = new(s.state.Auth()).Enabled()
	return dir.Mark(marker)
}

// hasSnapshotIn reports whether the data directory dir has a snapshot of exactly this state.
func (s *initialStore) hasSnapshotIn(dir *files.Offline) bool {
	base, _ := s.encode(io.Discard) // only the writer can fail
	_, err := dir.ReadSnapshot(SnapshotName(&base.Snapshot))
	return err == nil
}
