package simserver

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// connect returns both ends of a new in-process connection.
func (c testCluster) connect(member raft.ID, client string) (clientEnd, serverEnd net.Conn) {
	c.t.Helper()
	must(c.t, c.Join(client))
	accepted := make(chan net.Conn, 1)
	go func() {
		conn, _ := c.Member(member).Listener().Accept() // fails only if Dial does
		accepted <- conn
	}()
	clientEnd, err := c.Member(member).Dial(c.t.Context(), client)
	must(c.t, err)
	return clientEnd, <-accepted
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

func TestDialFailsWhileMemberIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.execute("crash S2")
		if _, err := c.Member(2).Dial(t.Context(), "c1"); !errors.Is(err, errRefused) {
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
