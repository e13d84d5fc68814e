package files

import (
	"errors"
	"io"
	"path/filepath"
)

// ErrLocked is returned when the directory is open, in another process or in this one.
var ErrLocked = errors.New("the directory is in use by another process: stop that one first")

// ErrNoLock is returned when the host has no lock that ends with its process, as under WASI. A marker file is no
// substitute: after a crash, nobody could tell whether its owner is dead or merely slow.
var ErrNoLock = errors.New("this host can't lock the directory, and a second opener would damage it: " +
	"if you rule that out yourself, set the option AllowUnlocked")

// dirLock is the lock on a data directory. Once its file is gone, somebody else may have opened the directory, or
// another one of the same name.
type dirLock struct {
	io.Closer
	heldFile
}

// lockDir locks a data directory until the result is closed or the process ends. openFlags are those of os.OpenFile for
// the lock file. It returns ErrLocked, or ErrNoLock unless allowUnlocked is set.
func lockDir(path string, openFlags int, allowUnlocked bool) (lock dirLock, err error) {
	path = filepath.Join(path, lockName)
	lock.Closer, err = lockFile(path, openFlags)
	if allowUnlocked && errors.Is(err, ErrNoLock) {
		return dirLock{Closer: io.NopCloser(nil)}, nil
	} else if err != nil {
		return dirLock{}, err
	}

	if lock.heldFile, err = hold(path); err != nil {
		return dirLock{}, errors.Join(err, lock.Close())
	}
	return lock, nil
}
