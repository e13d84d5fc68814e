package osdisk

import (
	"errors"
	"io"
	"os"

	"github.com/gofrs/flock"

	"github.com/castaway-kv/castaway/server/internal/files"
)

func (Disk) Lock(path string) (io.Closer, error) { return lockFile(path, os.O_CREATE|os.O_RDWR) }

func (Disk) LockOnly(path string, isNew bool) (io.Closer, error) {
	if isNew {
		return lockFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR)
	}
	return lockFile(path, os.O_RDONLY)
}

// lockFile takes an exclusive lock on a file: flock(2), or LockFileEx on Windows.
func lockFile(path string, openFlags int) (io.Closer, error) {
	lock := flock.New(path, flock.SetFlag(openFlags), flock.SetPermissions(files.FileMode))
	switch locked, err := lock.TryLock(); {
	case locked:
		return lock, nil
	// No lock and no error means that somebody else holds it.
	case err == nil, onWindows && errors.Is(err, files.ErrSharingViolation):
		return nil, files.ErrLocked
	case errors.Is(err, errors.ErrUnsupported):
		return nil, files.ErrNoLock
	default:
		return nil, err
	}
}
