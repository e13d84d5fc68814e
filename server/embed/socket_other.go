//go:build !linux

package embed

import "syscall"

// restrictSocket does nothing, because only Linux can set the mode of a Unix socket before it is bound.
func restrictSocket(_, _ string, _ syscall.RawConn) error { return nil }
