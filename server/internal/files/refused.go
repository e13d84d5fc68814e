package files

import (
	"errors"
	"io/fs"
	"runtime"
	"syscall"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
)

// ErrRefused is returned when a file still can't be renamed or removed after maxRefusedTime. A refusal changes nothing
// on the disk, so the error isn't permanent in Mark, Trim, and RemoveSnapshots, whose work can wait.
var ErrRefused = errors.New("another program may have the file open")

// maxRefusedTime is how long a rename or a removal is retried. It's well below the default timeout of a request, which
// may be waiting for it.
const maxRefusedTime = 3 * time.Second

// The errors that Windows returns for a file that another program has open, besides "access denied".
const (
	ErrSharingViolation = syscall.Errno(32)
	errDirNotEmpty      = syscall.Errno(145) // a removed file stays in its directory until it's closed
)

// isRefusal reports whether err may only mean that a program such as a virus scanner has a file open. Windows is the
// usual source, but its drives are also mounted into Linux containers and WSL.
func isRefusal(err error) bool {
	if runtime.GOOS == "windows" && (errors.Is(err, ErrSharingViolation) || errors.Is(err, errDirNotEmpty)) {
		return true
	}
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EBUSY) || errors.Is(err, syscall.ENOTEMPTY)
}

// stepUntilAccepted is like step, but retries op while it's refused.
func (f *Folder) stepUntilAccepted(opName string, op func() error) error {
	waited := time.Duration(0)
	for pause := time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		err := f.step(opName, op)
		if !isRefusal(err) {
			return err
		}
		if waited >= maxRefusedTime {
			return say.Errorf("%w (%w)", err, ErrRefused)
		}
		f.disk.Sleep(pause)
		waited += pause
	}
}

func (f *Folder) rename(from, to string) error {
	return f.stepUntilAccepted("rename", func() error { return f.disk.Rename(from, to) })
}

// removeWith removes path by calling remove, such as removeAll.
func (d *Dir) removeWith(remove func(path string) error, path string) error {
	d.setNeeded(path, false)
	return d.stepUntilAccepted("remove", func() error { return remove(path) })
}

// mutateAllowingRefusal is like mutate, but ErrRefused isn't permanent.
func (d *Dir) mutateAllowingRefusal(opName string, f func() error) error {
	if err := d.checkWritable(opName); err != nil {
		return err
	}

	err := f()
	if errors.Is(err, ErrRefused) {
		return say.Errorf("files: %s: %w", opName, err)
	}
	return d.recordError(opName, err)
}
