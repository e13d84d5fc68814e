package raft

import (
	"testing"
	"time"
)

// NumEarlyChunks returns how many chunks wait in the reorder buffer.
func (n *Node) NumEarlyChunks() int { return len(n.incoming.earlyChunks) }

// One slow message outweighs a long period of fast ones.
func TestMessagesShrinkAfterStall(t *testing.T) {
	const size = 64 << 10
	c := DefaultConfig(1)
	var w window
	var now time.Duration
	send := func() {
		w.add(segment{start: w.end(), end: w.end() + size, size: size, sentAt: now})
	}
	deliverAfter := func(d time.Duration) {
		send()
		now += d
		s := w.segments[0]
		w.acknowledge(&c, receipt{ReplyHeader{Sent: s.sentAt}, s.start, s.end}, now)
	}

	send()
	for range 1000 {
		deliverAfter(time.Millisecond)
	}
	fast := w.messageBytes(&c)
	deliverAfter(2 * time.Second)
	if slow := w.messageBytes(&c); fast < size || slow > size/20 {
		t.Errorf("messages have %d bytes on the fast link, and %d at 32 KiB/s", fast, slow)
	}
}

// With one message in flight, the throughput of a distant link is that of its round trip. Messages must still grow, but
// only as far as the bandwidth allows.
func TestMessagesGrowOnDistantLink(t *testing.T) {
	const roundTrip, timePerByte = 120 * time.Millisecond, time.Microsecond
	c := DefaultConfig(1)
	w := window{roundTrip: roundTrip}
	var now time.Duration
	for range 20 {
		size := w.messageBytes(&c)
		s := segment{end: uint64(size), size: size, sentAt: now}
		w.add(s)
		now += roundTrip + time.Duration(size)*timePerByte
		w.acknowledge(&c, receipt{ReplyHeader{Sent: s.sentAt}, s.start, s.end}, now)
		if time.Duration(size)*timePerByte > c.HeartbeatInterval {
			t.Fatalf("a message of %d bytes delays a heartbeat for too long", size)
		}
	}
	if size := w.messageBytes(&c); size < 8*minMessageBytes {
		t.Errorf("messages have only %d bytes", size)
	}
}

// Reads wait behind the data in flight, so the window must neither fill a slow link for long nor starve a fast one.
func TestWindowFitsLink(t *testing.T) {
	for _, test := range []struct {
		name                                    string
		electionTimeout, roundTrip, timePerByte time.Duration
		want                                    int64
	}{
		{"a fast link", time.Second, 0, time.Microsecond, 1_000_000},
		{"a distant link", time.Second, 100 * time.Millisecond, time.Microsecond, 1_200_000},
		{"a short election timeout", 300 * time.Millisecond, 0, time.Microsecond, 300_000},
		{"a long election timeout", time.Minute, 0, time.Microsecond, 1_000_000},
		{"a slow link", time.Second, 0, time.Millisecond, minWindowBytes},
	} {
		c := DefaultConfig(1)
		c.MinElectionTimeout = test.electionTimeout
		w := window{roundTrip: test.roundTrip, timePerByte: test.timePerByte}
		if got := w.maxBytes(&c); got != test.want {
			t.Errorf("with %s, the window has %d bytes, want %d", test.name, got, test.want)
		}
	}
}
