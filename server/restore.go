package server

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ErrNotEmpty is returned by Restore if the target directory already contains files.
var ErrNotEmpty = errors.New("the directory is not empty, and nothing was changed")

// Restore creates a data directory at path that contains state, with new cluster and member IDs. bump is added to the
// revision; see replica.Backup. It returns ErrRevisionTooHigh, and ErrNotEmpty unless the directory is empty or absent.
// If Restore fails before all data is durable, Open rejects the directory.
func Restore(path string, state *machine.Machine, bump kv.Revision) error {
	if err := prepareImport(state, bump); err != nil {
		return err
	}

	entries, err := os.ReadDir(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// A freshly formatted volume already has lost+found.
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
		return fmt.Errorf("%s: %w", path, ErrNotEmpty)
	}

	dir, err := files.Open(path)
	if err != nil {
		return err
	}
	if err := cmp.Or(restore(dir, state, bump), dir.Close()); err != nil {
		return fmt.Errorf("%s is incomplete, so remove it: %w", path, err)
	}
	return nil
}

// restore writes state to dst as a snapshot and a new WAL, after adding revisionBump to its revision. dst must be
// empty.
func restore(dst storage, state *machine.Machine, revisionBump kv.Revision) error {
	if _, err := dst.Load(); err != nil {
		return err
	}

	// The marker demands the two records before they exist, so that an interrupted restore leaves a directory that
	// looks damaged rather than empty.
	const records = 2
	identity := newIdentity()
	if err := writeSmallFiles(dst, identity, files.Marker{Record: records}); err != nil {
		return err
	}

	backup := replica.Backup{
		Last:    raft.Position{Term: 1, Index: 1},
		Members: raft.Configuration{Voters: []raft.ID{memberID}},
		Bump:    revisionBump,
	}
	var base raft.Base
	if err := dst.SaveSnapshot(func(w io.Writer) (name string, err error) {
		base, err = backup.Bootstrap(state, w)
		return snapshotName(&base.Snapshot), err
	}); err != nil {
		return err
	}

	writer := wal.NewWriter(identity.checksum())
	log := []wal.Encoded{writer.Append(base), writer.AppendStart(1)}
	if err := dst.Append(log); err != nil {
		return err
	}
	if err := dst.Sync(); err != nil {
		return err
	}
	return dst.Mark(identity.marker(log[records-1]))
}
