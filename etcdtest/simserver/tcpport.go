package simserver

import (
	"context"
	"fmt"
	"net"
	"strconv"
)

// tcpPort is a TCP address that can refuse connections for a while, like that of a process that is down.
// It is not safe for concurrent use.
type tcpPort struct {
	address *net.TCPAddr
	serve   func(net.Listener)
	// listener is nil while the port refuses connections. Then release, unless it is nil, ends the reservation of the
	// address.
	listener net.Listener
	release  func()
}

// listenTCP opens the port with the given number, or a free one if that is 0. It calls serve with the listener, and
// again with a new one whenever the port reopens. serve must not block.
func listenTCP(host string, number int, serve func(net.Listener)) (*tcpPort, error) {
	address := net.JoinHostPort(host, strconv.Itoa(number))
	l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("can't listen on %s: %w", address, err)
	}
	serve(l)
	return &tcpPort{address: l.Addr().(*net.TCPAddr), serve: serve, listener: l}, nil
}

// SetOpen makes the port accept or refuse connections. If another program has taken the address in the meantime, the
// port stays closed, and the next call tries again.
func (p *tcpPort) SetOpen(open bool) {
	switch {
	case open && p.listener == nil:
		// This ends the reservation of the address.
		p.Close()
		if l, err := net.ListenTCP("tcp", p.address); err == nil {
			p.listener = l
			p.serve(l)
		}
	case !open && p.listener != nil:
		p.Close()
		p.release = reserve(p.address)
	}
}

// Close gives up the address. Connections that were accepted stay open.
func (p *tcpPort) Close() {
	if p.listener != nil {
		_ = p.listener.Close() // a listener has nothing to flush
	}
	if p.release != nil {
		p.release()
	}
	p.listener = nil
	p.release = nil
}
