//go:build unix

package admission

import "syscall"

// openFileLimit returns the number of files that the process may open.
func openFileLimit() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return maxFiles
	}
	return int(min(limit.Cur, maxFiles))
}
