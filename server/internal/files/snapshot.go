package files

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/say"
)

// partSuffix is the file name extension of a snapshot that is being written.
const partSuffix = ".part"

// ownPart is the snapshot that SaveSnapshot is writing.
const ownPart = "own" + partSuffix

// ScratchPattern is the pattern for os.CreateTemp of a temporary file beside the snapshots. The next start removes it.
const ScratchPattern = scratchPrefix + "*" + partSuffix

const scratchPrefix = ownPrefix + "snapshot-"

// isSnapshotName reports whether name consists of three numbers of 16 hexadecimal digits, as those of snapshots must.
func isSnapshotName(name string) bool {
	for i, c := range []byte(name) {
		isDigit := ('0' <= c && c <= '9') || ('a' <= c && c <= 'f')
		if isSeparator := i%17 == 16; (isSeparator && c != '-') || (!isSeparator && !isDigit) {
			return false
		}
	}
	return len(name) == 3*16+2
}

func isPartialSnapshot(name string) bool {
	return name == ownPart || (strings.HasPrefix(name, scratchPrefix) && strings.HasSuffix(name, partSuffix))
}

// TrialName is the name for a snapshot that is only written to see whether it fits. SaveSnapshot deletes it again.
const TrialName = "trial" + partSuffix

// SaveSnapshot writes a snapshot that is either complete and durable or absent. save writes the contents and returns
// the snapshot's name, which may depend on them. An existing snapshot with the same name is replaced. After a
// shortage, or if save returns ErrAborted, the error matches ErrAborted and the directory remains usable.
func (d *Dir) SaveSnapshot(save func(w io.Writer) (name string, err error)) error {
	if err := d.checkWritable("saving a snapshot"); err != nil {
		return err
	}

	path := d.join(snapshotDir, ownPart)
	name := ""
	file, err := d.disk.OpenWriter(path, true)
	if err == nil {
		defer file.Close() //nolint:errcheck // it is only still open after an error
		name, err = d.writeSnapshot(file, save)
	}
	if err == nil && name != TrialName {
		if err = d.publishSnapshot(file, path, name); !IsShortage(err) {
			return err
		}
	}

	if LacksDescriptors(err) || lacksSpace(err) { // even in a sync, because nothing depends on this file
		err = say.Errorf("%w: %w", ErrAborted, err)
	}
	if err != nil && !errors.Is(err, ErrAborted) {
		return d.recordError("saving a snapshot", err)
	}
	if file != nil {
		_ = file.Close() // its contents don't matter
	}
	_ = d.disk.Remove(path) // if this fails, the next snapshot overwrites it
	return err
}

// publishSnapshot gives the complete snapshot at path its name.
func (d *Dir) publishSnapshot(file Writer, path, name string) error {
	return d.mutate("saving a snapshot", func() error {
		to, err := d.snapshotFile(name)
		if err != nil {
			return err
		}

		if err = d.publish(file, path, to); IsShortage(err) {
			_ = d.disk.Remove(to) // if it was being imported, a repair must not find it
		}
		d.setNeeded(to, err == nil)
		return err
	})
}

// writeSnapshot fills a file by calling save, and syncs it. It returns the snapshot name that save chose.
func (d *Dir) writeSnapshot(file Writer, save func(w io.Writer) (string, error)) (name string, err error) {
	syncing := &syncingWriter{file: file, syncEvery: 8 << 20}
	if d.traits.InBrowser { // commits wait for each sync
		syncing.syncEvery = 1 << 20
	}

	err = d.step("save", func() (err error) {
		w := bufio.NewWriterSize(syncing, 1<<16)
		if name, err = save(w); err != nil {
			return err
		}
		if err := w.Flush(); err != nil {
			return err
		}
		return file.Sync()
	})
	return name, err
}

// syncingWriter syncs a file as it grows. One large sync at the end would delay the syncs of the log.
type syncingWriter struct {
	file                    Writer
	size, synced, syncEvery int64
}

func (w *syncingWriter) Write(b []byte) (int, error) {
	if w.size-w.synced >= w.syncEvery {
		if err := w.file.Sync(); err != nil {
			return 0, err
		}
		w.synced = w.size
	}
	n, err := w.file.WriteAt(b, w.size)
	w.size += int64(n)
	return n, err
}

// snapshotFile returns the path of the snapshot called name, or an error if name is not valid.
func (f *Folder) snapshotFile(name string) (string, error) {
	if !isSnapshotName(name) {
		return "", say.Errorf("%q can't be the name of a snapshot", name)
	}
	return f.join(snapshotDir, name), nil
}

// OpenSnapshot opens a snapshot for reading. If it does not exist, the error matches fs.ErrNotExist.
func (f *Folder) OpenSnapshot(name string) (File, error) {
	path, err := f.snapshotFile(name)
	if err != nil {
		return nil, say.Errorf("files: %w", err)
	}
	return f.disk.Open(path)
}

// ReadSnapshot returns the whole file of one of Log.Snapshots.
func (f *Folder) ReadSnapshot(name string) ([]byte, error) {
	return f.disk.ReadFile(f.join(snapshotDir, name), nil)
}

// RemoveSnapshots removes the snapshots whose names sort before newestName, except for keepNames. Later snapshots are
// kept, because they may have just been saved. Removed snapshots may reappear after a crash.
func (d *Dir) RemoveSnapshots(newestName string, keepNames ...string) error {
	return d.mutateAllowingRefusal("removing snapshots", func() error {
		defer d.growBallast(minFreeBesideBallast)
		return d.removeMatching(d.join(snapshotDir), func(name string) bool {
			return name < newestName && isSnapshotName(name) && !slices.Contains(keepNames, name)
		})
	})
}
