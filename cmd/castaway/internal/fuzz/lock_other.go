//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package fuzz

// lock locks a directory until the process ends, however it ends. It returns false if another
// process holds the lock.
func lock(string) (bool, error) { return true, nil }
