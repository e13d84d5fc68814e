package embed

import (
	"errors"
	"syscall"
)

// restrictSocket sets the mode of a Unix socket before it is bound. Linux gives that mode to the socket's file, so no
// other user can connect in the moment before the file's mode is set.
func restrictSocket(_, _ string, c syscall.RawConn) error {
	var errChmod error
	err := c.Control(func(fd uintptr) { errChmod = syscall.Fchmod(int(fd), socketMode) })
	return errors.Join(err, errChmod)
}
