package files

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// ErrLocked is returned when the directory is open, in another process or in this one.
var ErrLocked = errors.New("the directory is in use by another process: stop that one first")

// ErrNoLock is returned when the host has no lock that ends with its process, as under WASI. A marker file is no
// substitute: after a crash, nobody could tell whether its owner is dead or merely slow.
var ErrNoLock = errors.New("this host can't lock the directory, and a second opener would damage it: " +
	"if you rule that out yourself, set the option AllowUnlocked")

// dirLock is the lock on a data directory.
type dirLock struct {
	io.Closer
	path string
	// file identifies the locked file. It is nil if there is none, or if the system lets nobody remove it.
	file fs.FileInfo
}

// lockDir locks a data directory until the result is closed or the process ends. openFlags are those of os.OpenFile for
// the lock file. It returns ErrLocked, or ErrNoLock unless allowUnlocked is set.
func lockDir(path string, openFlags int, allowUnlocked bool) (lock dirLock, err error) {
	lock.path = filepath.Join(path, lockName)
	lock.Closer, err = lockFile(lock.path, openFlags)
	switch {
	case allowUnlocked && errors.Is(err, ErrNoLock):
		lock.Closer = io.NopCloser(nil)
	case err != nil:
		return dirLock{}, err
	// Remember the file, so that check notices its removal. Windows lets nobody remove it.
	case !onWindows:
		if lock.file, err = os.Stat(lock.path); err != nil {
			return dirLock{}, errors.Join(err, lock.Close())
		}
	}
	return lock, nil
}

// check returns an error if the path no longer leads to the locked file. Somebody else may then have opened the
// directory, or another one of the same name.
func (l *dirLock) check() error {
	if l.file == nil {
		return nil
	}

	now, err := os.Stat(l.path)
	isReplaced := err == nil && !os.SameFile(now, l.file)
	if isReplaced || errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s was removed or replaced while the directory was open", l.path)
	}
	// Other errors of Stat don't show that the lock is lost.
	return nil
}
