//go:build !linux

package simserver

import "net"

// reserve does nothing, because a socket that is bound but does not listen may ignore connections here.
func reserve(*net.TCPAddr) (release func()) { return nil }
