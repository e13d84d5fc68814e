package etcdraft

import (
	"crypto/rand"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// tick is the interval between calls of RawNode.Tick, on the member's simulated clock.
const tick = 10 * time.Millisecond

// ticker decides when RawNode.Tick is due. Like a time.Ticker, it drops the ticks that pass while the member is
// paused.
type ticker struct{ next time.Duration }

// advance reports whether a tick is due at time now. If so, it schedules the next one.
func (c *ticker) advance(now time.Duration) bool {
	// The first call only starts the ticker.
	if c.next == 0 {
		c.next = now + tick
	}
	if now < c.next {
		return false
	}

	// After a pause, skip the missed ticks: the next one must lie in the future.
	c.next = max(c.next+tick, now+1)
	return true
}

// etcd's Raft reads its election jitter from crypto/rand.Reader, which the whole process shares. While a Core steps,
// that reader returns the simulator's choice instead, so that runs are deterministic.
var (
	jitterMu       sync.Mutex
	activeJitter   atomic.Pointer[jitterSource]
	wrapReaderOnce sync.Once
)

// jitterReader replaces crypto/rand.Reader. While a Core is stepping, it returns that member's deterministic election
// jitter, and otherwise real random bytes.
type jitterReader struct{ io.Reader }

// Read fills b with the deterministic election jitter of the member that is executing Core.Step, or with real random
// bytes if there is no such member.
func (r jitterReader) Read(b []byte) (int, error) {
	d := activeJitter.Load()
	if d == nil {
		return r.Reader.Read(b)
	}

	x := d.next()
	for i := range b { // rand.Int reads big-endian numbers
		b[i] = byte(x >> (8 * (len(b) - 1 - i)))
	}
	return len(b), nil
}

// jitterSource generates the number of ticks by which a member's next election timeout exceeds the minimum.
type jitterSource struct {
	config  *raft.Config
	term    raft.Term
	attempt int
}

// next returns the number of ticks to add to the minimum election timeout, as chosen by the simulator.
func (d *jitterSource) next() uint64 {
	timeout := d.config.ElectionTimeout(d.config.ID, d.term, d.attempt)
	d.attempt++
	shortest := d.config.MinElectionTimeout
	// etcd's jitter must be less than the minimum timeout.
	return uint64(min(max(timeout-shortest, 0), shortest-tick) / tick)
}

// activateJitter makes crypto/rand.Reader return this member's deterministic election jitter until the returned
// function is called. It holds a process-wide lock meanwhile.
func (c *Core) activateJitter() func() {
	wrapReaderOnce.Do(func() { rand.Reader = jitterReader{rand.Reader} })
	jitterMu.Lock()
	// Attempts are counted from 0 in each term.
	if c.jitter.term != c.hard.term {
		c.jitter.term, c.jitter.attempt = c.hard.term, 0
	}

	activeJitter.Store(&c.jitter)
	return func() {
		activeJitter.Store(nil)
		jitterMu.Unlock()
	}
}
