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
