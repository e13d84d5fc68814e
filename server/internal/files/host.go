//go:build !js

package files

import (
	"errors"
	"io"
	"runtime"

	"github.com/gofrs/flock"
)

const onWindows, inBrowser = runtime.GOOS == "windows", false

// lockFile takes an exclusive lock on a file: flock(2), or LockFileEx on Windows.
func lockFile(path string, openFlags int) (io.Closer, error) {
	lock := flock.New(path, flock.SetFlag(openFlags), flock.SetPermissions(fileMode))
	switch locked, err := lock.TryLock(); {
	case locked:
		return lock, nil
	// No lock and no error means that somebody else holds it.
	case err == nil, onWindows && errors.Is(err, errSharingViolation):
		return nil, ErrLocked
	case errors.Is(err, errors.ErrUnsupported):
		return nil, ErrNoLock
	default:
		return nil, err
	}
}
