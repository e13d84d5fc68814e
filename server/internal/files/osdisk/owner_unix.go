//go:build unix

package osdisk

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// isRoot is a variable so that any user can run the tests.
var isRoot = os.Geteuid() == 0

// CheckOwner returns an error if root runs this program, but path was set up for another user, who could not open
// root's files. Changing their owner instead would have root follow the links of a directory that this user controls.
func (Disk) CheckOwner(path string) error {
	info, err := os.Stat(path)
	if err != nil || !isRoot {
		return err
	}

	const advice = "nothing was changed; run the command as the server's user"
	const groupWrite = 0o020
	switch s := info.Sys().(*syscall.Stat_t); {
	case s.Uid != 0:
		return fmt.Errorf("%s belongs to user %d, who could not use root's files: %s, such as with sudo -u '#%[2]d'; "+
			"if the server runs as root, give it a data directory that root owns", path, s.Uid, advice)
	case s.Gid != 0 && info.Mode()&groupWrite != 0:
		return fmt.Errorf("%s is writable for group %d, which could not use root's files: %s; "+
			"if that is root, give it a data directory that only root can write", path, s.Gid, advice)
	}
	return nil
}

func (Disk) IsMountPoint(path string) bool {
	var s, parent syscall.Stat_t
	if syscall.Stat(path, &s) != nil || syscall.Stat(filepath.Dir(path), &parent) != nil {
		return false
	}
	// On overlayfs, a plain file may report the device of its layer.
	return s.Mode&syscall.S_IFMT == syscall.S_IFDIR && s.Dev != parent.Dev
}
