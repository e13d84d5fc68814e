package simserver

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

// While a port refuses connections, an outgoing connection must not get its number.
func TestClosedPortIsReserved(t *testing.T) {
	listeners := 0
	p, err := listenTCP("127.0.0.1", 0, func(net.Listener) { listeners++ })
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	p.SetOpen(false)
	for dialer, want := range map[*net.Dialer]error{{}: syscall.ECONNREFUSED, {LocalAddr: p.address}: syscall.EADDRINUSE} {
		if _, err := dialer.DialContext(t.Context(), "tcp", p.address.String()); !errors.Is(err, want) {
			t.Errorf("error = %v, want %v", err, want)
		}
	}

	p.SetOpen(true)
	if listeners != 2 {
		t.Error("the port did not open again")
	}
}
