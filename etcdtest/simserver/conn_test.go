package simserver

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// connect returns both ends of a new in-process connection.
func (c testCluster) connect(member raft.ID, client string) (clientEnd, serverEnd net.Conn) {
	c.t.Helper()
	must(c.t, c.Join(client))
	clientEnd, err := c.dialRaw(member, client)
	must(c.t, err)
	return clientEnd, clientEnd.(*clientConn).serverEnd
}

// dialRaw connects a client to a member whose server only accepts connections.
func (c testCluster) dialRaw(member raft.ID, client string) (net.Conn, error) {
	return c.Dial(c.t.Context(), client, member, func(_ *Member, l net.Listener) {
		for _, err := l.Accept(); err == nil; _, err = l.Accept() {
		}
	})
}

// transmit sends one byte through a connection.
func transmit(from, to net.Conn) error {
	if _, err := from.Write([]byte{1}); err != nil {
		return err
	}
	_, err := to.Read(make([]byte, 1))
	return err
}

func TestFaultsSeverOnlyTheirConnections(t *testing.T) {
	for _, fault := range []string{"crash S2", "kill S2", "disconnect c1"} {
		inBubble(t, func(t *testing.T, c testCluster) {
			client, member := c.connect(2, "c1")
			otherClient, otherMember := c.connect(3, "c2")
			must(t, transmit(client, member))
			c.execute(fault)
			if transmit(client, member) == nil {
				t.Errorf("%s: the connection still works", fault)
			}
			must(t, transmit(otherClient, otherMember))
		})
	}
}

// lateCloser is a connection that still accepts data after Close.
type lateCloser struct{ net.Conn }

func (lateCloser) Close() error { return nil }

// A crash wakes a paused write before it closes the connection. If that write got through, a client's handshake would
// sometimes succeed, and reset its backoff.
func TestCrashDropsPausedWrite(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		_, member := c.connect(2, "c1")
		end := member.(*serverConn)
		end.Conn = lateCloser{end.Conn}
		c.execute("pause S2")

		done := make(chan error)
		go func() {
			_, err := member.Write([]byte{1})
			done <- err
		}()

		synctest.Wait() // until the write blocks
		c.execute("crash S2")
		if <-done == nil {
			t.Error("the write succeeds")
		}
	})
}

func TestDialFailsWhileMemberIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.execute("crash S2")
		if _, err := c.dialRaw(2, "c1"); !errors.Is(err, errRefused) {
			t.Errorf("error = %v, want %v", err, errRefused)
		}
		c.execute("restart")
		time.Sleep(time.Second)
		must(t, transmit(c.connect(2, "c1")))
	})
}

func TestPauseDelaysData(t *testing.T) {
	for _, fault := range []string{"pause S2", "pause client c1 3s"} {
		inBubble(t, func(t *testing.T, c testCluster) {
			client, member := c.connect(2, "c1")
			c.execute(fault)
			done := make(chan error, 2)
			go func() { done <- transmit(client, member) }()
			go func() { done <- transmit(member, client) }()
			time.Sleep(2 * time.Second)
			if len(done) > 0 {
				t.Errorf("%s: data passed during the pause", fault)
			}
			c.execute("resume")
			must(t, errors.Join(<-done, <-done))
		})
	}
}
