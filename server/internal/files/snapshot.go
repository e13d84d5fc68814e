package files

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// partSuffix is the file name extension of a snapshot that is being written.
const partSuffix = ".part"

// TrialName is the name for a snapshot that is only written to see whether it fits. SaveSnapshot deletes it again.
const TrialName = "trial" + partSuffix

// SaveSnapshot writes a snapshot that is either complete and durable or absent. save writes the contents and returns
// the snapshot's name, which may depend on them. An existing snapshot with the same name is replaced. SaveSnapshot can
// run at the same time as all other methods except itself and Close. If the disk is full, or save returns
// ErrAborted, the error matches ErrAborted and the directory remains usable.
func (d *Dir) SaveSnapshot(save func(w io.Writer) (name string, err error)) error {
	d.mu.Lock()
	err := d.checkWritable("saving a snapshot")
	d.mu.Unlock()
	if err != nil {
		return err
	}

	path := filepath.Join(d.snapshotPath(), "own"+partSuffix)
	name, err := d.writeSnapshot(path, save)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = fmt.Errorf("%w: %w", ErrAborted, err)
	}
	if errors.Is(err, ErrAborted) || (err == nil && name == TrialName) {
		_ = os.Remove(path) // if this fails, the next snapshot overwrites it
		return err
	}

	return d.mutateConcurrently("saving a snapshot", func() error {
		// Any other error of writeSnapshot is returned from here, so that it becomes permanent.
		if err != nil {
			return err
		}
		to, err := d.snapshotFile(name)
		if err != nil {
			return err
		}
		return d.publish(path, to)
	})
}

// writeSnapshot creates the file at path, fills it by calling saveFn, and syncs it. It returns the snapshot name that
// saveFn chose.
func (d *Dir) writeSnapshot(path string, saveFn func(w io.Writer) (string, error)) (name string, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, fileMode)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	err = d.step("save", func() (err error) {
		w := bufio.NewWriterSize(&syncingWriter{file: f}, 1<<16)
		if name, err = saveFn(w); err != nil {
			return err
		}
		if err := w.Flush(); err != nil {
			return err
		}
		return fsync(f) // outside the mutex, so that other methods need not wait
	})
	return name, err
}

// syncingWriter syncs a file as it grows. One large sync at the end would delay the syncs of the log.
type syncingWriter struct {
	file     *os.File
	unsynced int
}

func (w *syncingWriter) Write(b []byte) (int, error) {
	const syncEvery = 8 << 20
	w.unsynced += len(b)
	if w.unsynced > syncEvery {
		if err := fsync(w.file); err != nil {
			return 0, err
		}
		w.unsynced = 0
	}
	return w.file.Write(b)
}

// snapshotFile returns the path of the snapshot called name, or an error if name is not valid.
func (d *Dir) snapshotFile(name string) (string, error) {
	isFileName := name != "" && name == filepath.Base(name)
	if !isFileName || strings.HasPrefix(name, ".") || strings.HasSuffix(name, partSuffix) {
		return "", fmt.Errorf("%q can't be the name of a snapshot: it must be letters and digits", name)
	}
	return filepath.Join(d.snapshotPath(), name), nil
}

// OpenSnapshot opens a snapshot for reading. If it does not exist, the error matches fs.ErrNotExist.
func (d *Dir) OpenSnapshot(name string) (*os.File, error) {
	path, err := d.snapshotFile(name)
	if err != nil {
		return nil, fmt.Errorf("files: %w", err)
	}
	return os.Open(path)
}

// RemoveSnapshots removes the snapshots whose names sort before newestName, except for keepNames. Later snapshots are
// kept, because they may have just been saved. Removed snapshots may reappear after a crash.
func (d *Dir) RemoveSnapshots(newestName string, keepNames ...string) error {
	return d.cleanUp("removing snapshots", func() error {
		defer d.growBallast(minFreeBesideBallast)
		return d.removeSnapshotsIf(func(name string) bool {
			return name < newestName && !strings.HasSuffix(name, partSuffix) && !slices.Contains(keepNames, name)
		})
	})
}

// removePartialSnapshots removes incomplete snapshots.
func (d *Dir) removePartialSnapshots() error {
	return d.removeSnapshotsIf(func(name string) bool { return strings.HasSuffix(name, partSuffix) })
}

// removeSnapshotsIf removes the snapshot files for whose names match returns true.
func (d *Dir) removeSnapshotsIf(match func(name string) bool) error {
	entries, err := os.ReadDir(d.snapshotPath())
	if err != nil {
		return err
	}

	for _, e := range entries {
		if match(e.Name()) {
			path := filepath.Join(d.snapshotPath(), e.Name())
			if err := d.removeWith(os.Remove, path); err != nil {
				return err
			}
		}
	}
	return nil
}
