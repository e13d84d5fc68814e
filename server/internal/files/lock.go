package files

import (
	"errors"
	"io"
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
	Held
}

// lockWith locks the directory by calling lockFile, such as Disk.Lock.
func (d *Dir) lockWith(lockFile func(path string) (io.Closer, error)) error {
	path := d.join(lockName)
	lock, err := lockFile(path)
	if err != nil {
		return err
	}

	held, err := d.hold(path)
	if err != nil {
		return errors.Join(err, lock.Close())
	}
	d.lock = dirLock{lock, held}
	return nil
}
