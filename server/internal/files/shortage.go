package files

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// IsShortage reports whether an operation has failed for lack of space, inodes, or file descriptors. Such an error
// isn't permanent. A failed sync never counts, whatever its cause, because it leaves the content of the disk unknown.
func IsShortage(err error) bool {
	return LacksDescriptors(err) || (lacksSpace(err) && !isFailedSync(err))
}

// isFailedSync looks at the name of the system call, because tidwall/wal syncs in the middle of other operations.
func isFailedSync(err error) bool {
	failed, ok := errors.AsType[*fs.PathError](err)
	return ok && strings.Contains(failed.Op, "sync")
}

// LacksDescriptors reports whether an operation has failed because the process or the system has too many open files.
func LacksDescriptors(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

func lacksSpace(err error) bool {
	const windowsDiskFull = syscall.Errno(112)
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) ||
		(runtime.GOOS == "windows" && errors.Is(err, windowsDiskFull))
}

// CutBack durably removes the records that were appended since the last successful Sync or Flush. After a shortage in
// one of these three, it must succeed before the next Append, which will start a new volume. It also releases the
// ballast.
func (d *Dir) CutBack() error {
	return d.mutate("cutting the log back", func() error {
		v := &d.log
		if err := v.close(false); isFailedSync(err) { // the next sync would succeed, although data may be lost
			return err
		}
		if d.Free() < minFreeBesideBallast {
			d.releaseBallast()
		}
		if v.pendingFile == "" {
			return nil
		}

		// The newest file goes first, and each step is durable before the next, because a gap would look like damage.
		names, err := d.listNumbered(v.path)
		for _, name := range slices.Backward(names) {
			if err := d.syncDirs(v.path); err != nil {
				return err
			}
			if path := filepath.Join(v.path, name); path == v.pendingFile {
				break
			} else if err := d.removeWith(d.disk.Remove, path); err != nil {
				return err
			}
		}

		if err == nil {
			err = d.edit(v.pendingFile, func(file Writer) error {
				return cmp.Or(file.Truncate(v.pendingOffset), file.SyncAndClose())
			})
		}
		if err == nil {
			v.pendingFile = ""
		}
		return err
	})
}
