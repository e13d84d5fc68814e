package files

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// partSuffix is the file name extension of a snapshot that is being written.
const partSuffix = ".part"

// ownPart is the snapshot that SaveSnapshot is writing.
const ownPart = "own" + partSuffix

// ScratchPattern is the pattern for os.CreateTemp of a temporary file beside the snapshots. The next start removes it.
const ScratchPattern = ownPrefix + "snapshot-*" + partSuffix

// isSnapshotName reports whether name consists of three numbers of 16 hexadecimal digits, as those of snapshots must.
func isSnapshotName(name string) bool {
	var a, b, c uint64
	_, err := fmt.Sscanf(name, "%x-%x-%x", &a, &b, &c)
	return err == nil && name == fmt.Sprintf("%016x-%016x-%016x", a, b, c)
}

func isPartialSnapshot(name string) bool {
	isScratch, _ := filepath.Match(ScratchPattern, name) // the pattern is valid
	return isScratch || name == ownPart
}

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

	path := filepath.Join(d.snapshotPath(), ownPart)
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
		if err := d.publish(path, to); err != nil {
			return err
		}
		d.needed.Store(to, nil)
		return nil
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
	if !isSnapshotName(name) {
		return "", fmt.Errorf("%q can't be the name of a snapshot", name)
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
		return d.removeMatching(d.snapshotPath(), func(name string) bool {
			return name < newestName && isSnapshotName(name) && !slices.Contains(keepNames, name)
		})
	})
}
