package server

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ErrNotEmpty: Restore never replaces data.
var ErrNotEmpty = errors.New("the directory is not empty, and nothing was changed")

// Restore creates a data directory that contains state, with a new identity. For bump, see replica.Backup. The
// directory must be empty or not exist. If Restore fails midway, Open rejects the directory as damaged.
func Restore(path string, state *machine.Machine, bump kv.Revision) error {
	entries, err := os.ReadDir(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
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

func restore(to storage, state *machine.Machine, bump kv.Revision) error {
	if _, err := to.Load(); err != nil {
		return err
	}
	// This comes first, so that an unfinished directory can't pass for an empty store.
	const records = 2
	if err := writeSyncMarker(to, records); err != nil {
		return err
	}
	backup := replica.Backup{
		Last:    raft.Position{Term: 1, Index: 1},
		Members: raft.Configuration{Voters: []raft.ID{memberID}},
		Bump:    bump,
	}
	var base raft.Base
	if err := to.SaveSnapshot(func(w io.Writer) (name string, err error) {
		base, err = backup.Bootstrap(state, w)
		return snapshotName(&base.Snapshot), err
	}); err != nil {
		return err
	}
	// The IDs of new leases contain the incarnation. Clients may still hold IDs from the first incarnations of the
	// saved node.
	incarnation := raft.Incarnation(1<<14 + rand.N(1<<15))
	var log wal.Writer
	if err := to.Append([]wal.Encoded{log.Append(base), log.AppendStart(incarnation)}); err != nil {
		return err
	}
	return to.Sync()
}
