package raft

import (
	"slices"
	"time"
)

// The paper's leader repeats a request with every heartbeat, and starts over after every rejection. That is fine for a
// few entries, but floods the link to a follower that lacks much. So entries or chunks of more than
// maxCheapBytes are a bulk transfer, which follows three rules that TCP has too:
//
//   - Messages are small enough to arrive within a heartbeat interval, because heartbeats queue up behind them. They
//     start at minMessageBytes, and grow with the throughput that the acknowledgements prove.
//     Enough are in flight to keep the link busy, but not many more, because reads wait for the heartbeats too.
//   - The follower keeps a message that has overtaken another in a reorderBuffer, and says so in its reply.
//   - The leader sends data again only if it is lost. A gap may just be reordering, so the leader first sends a message
//     without data. What the follower still lacks when it replies to that, a round trip later, counts as lost.
const (
	maxCheapBytes   = 512
	minMessageBytes = 1 << 10
	// maxCheapEntries is the most entries that can fit in maxCheapBytes.
	maxCheapEntries = 16
	// minWindowBytes may be in flight whatever the throughput, unless heartbeats are very rare.
	minWindowBytes = 8 << 10
)

// window holds the messages with entries or chunks that one follower has not acknowledged.
type window struct {
	// segments are contiguous and in ascending order.
	segments []segment
	// payload and size are the sums over the segments.
	payload, size int

	// The window has not been empty since busySince, and deliveredBytes have arrived since then.
	busySince      time.Duration
	deliveredBytes int
	// timePerByte is the average over that period, or 0 if unknown. It includes idle time, so the link was no slower.
	timePerByte time.Duration
	// measuredAt is when timePerByte was last updated.
	measuredAt time.Duration
	// lastSize is the size of the last message that was acknowledged, and lastDelay how much longer than roundTrip that
	// took. With few messages in flight, a distant link is mostly idle, and only these show how fast it is.
	lastSize  int
	lastDelay time.Duration
	// roundTrip is how long a reply takes if no data is queued before the request, or 0 if unknown.
	roundTrip time.Duration

	// While isChecking is set, the leader awaits the reply to a message from checkedAt or later. That decides whether
	// the segments that were sent up to suspectedUntil are lost.
	isChecking                bool
	checkedAt, suspectedUntil time.Duration
}

// segment is one message in a window. It extends the follower's log from index start to end, or its snapshot file from
// start bytes to end.
type segment struct {
	start, end uint64
	// payload counts the bytes of data, which Config limits. size includes the entries' other fields.
	payload, size int
	sentAt        time.Duration
	// isBuffered is set if the message waits in the follower's reorderBuffer.
	isBuffered bool
}

// receipt is what a reply says about a window.
type receipt struct {
	ReplyHeader
	// start is where the request began, and received how far the follower's data reaches without a gap.
	start, received uint64
}

// maxQueueTime returns how long the data in flight may take to arrive. With two round trips the window can double in
// each. The election timeout covers the follower's sync, and a latency that has grown since it was measured.
func (w *window) maxQueueTime(c *Config) time.Duration {
	return 2*w.roundTrip + min(c.MinElectionTimeout, time.Second)
}

// maxBytes returns the size of the window at which the link has enough to do. More would only queue up.
func (w *window) maxBytes(c *Config) int64 {
	// The slowest link that Raft must cope with transmits minMessageBytes per heartbeat. Don't block it for long.
	const maxBlindTime = 4 * time.Second
	maxBlindBytes := minMessageBytes * int64(1+maxBlindTime/c.HeartbeatInterval)

	if w.timePerByte == 0 {
		// Guess 1 MB per second. A distant link then starts with much, and a near one is soon measured. On a slow link,
		// up to half a heartbeat interval of the round trip was spent on transmitting the probe.
		latency := max(0, w.roundTrip-c.HeartbeatInterval/2)
		return min(maxBlindBytes, minWindowBytes+latency.Microseconds())
	}
	return max(min(maxBlindBytes, minWindowBytes), int64(w.maxQueueTime(c)/w.timePerByte))
}

// observeRoundTrip records how long a reply took. Behind data, that is only an upper bound.
func (w *window) observeRoundTrip(d time.Duration) {
	if len(w.segments) == 0 || d < w.roundTrip {
		w.roundTrip = d
	}
}

// hasVanished reports whether many or large messages from before oldest have all failed to arrive, as after a
// partition, given how far the follower's data reaches. Starting over is then faster than repeating them one by one,
// and safer, because the link may be too slow for their size by now.
func (w *window) hasVanished(received uint64, oldest time.Duration) bool {
	const many = 16
	missing, hasLarge := 0, false
	for _, s := range w.segments {
		if s.isBuffered {
			return false
		}
		if s.end > received && s.sentAt < oldest {
			missing++
			hasLarge = hasLarge || s.size > minMessageBytes
		}
	}
	return missing > many || hasLarge
}

// end returns the end of the newest segment, or 0 if there is none.
func (w *window) end() uint64 {
	if len(w.segments) == 0 {
		return 0
	}
	return w.segments[len(w.segments)-1].end
}

// reset forgets the messages in flight, and the throughput.
func (w *window) reset() { *w = window{segments: w.segments[:0], roundTrip: w.roundTrip} }

// forgetIfIdle forgets the throughput if nothing was in flight for a heartbeat interval. The link may have changed.
func (w *window) forgetIfIdle(c *Config, now time.Duration) {
	if len(w.segments) == 0 && now-w.measuredAt > c.HeartbeatInterval {
		w.timePerByte = 0
	}
}

// add records a message that was just sent.
func (w *window) add(s segment) {
	if len(w.segments) == 0 {
		w.busySince, w.deliveredBytes = s.sentAt, 0
	}
	w.segments = append(w.segments, s)
	w.payload += s.payload
	w.size += s.size
}

// acknowledge removes the segments that the follower has received, and measures the throughput.
func (w *window) acknowledge(c *Config, r receipt, now time.Duration) {
	if len(w.segments) == 0 || w.segments[0].end > r.received {
		return
	}
	if w.measuredAt > w.busySince && now-w.measuredAt > w.maxQueueTime(c) {
		// The whole window should have arrived since. The link has slowed down, which the average would hide for long.
		w.busySince, w.deliveredBytes = w.measuredAt, 0
	}

	k := 0
	for ; k < len(w.segments) && w.segments[k].end <= r.received; k++ {
		s := &w.segments[k]
		w.payload -= s.payload
		w.size -= s.size
		// Otherwise the follower may have the data from an earlier attempt, while s is still queued.
		if s.isBuffered || (s.sentAt <= r.Sent && s.start <= r.start) {
			w.deliveredBytes += s.size
			w.lastSize, w.lastDelay = s.size, now-s.sentAt-w.roundTrip
		}
	}
	w.segments = slices.Delete(w.segments, 0, k)

	if w.deliveredBytes > 0 {
		w.timePerByte = 1 + (now-w.busySince)/time.Duration(w.deliveredBytes)
		w.measuredAt = now
	}
}

// messageBytes returns a size for the next message that leaves time for heartbeats, at the measured throughput.
func (w *window) messageBytes(c *Config) int {
	if w.timePerByte == 0 {
		return minMessageBytes
	}
	allowed := min(c.HeartbeatInterval, (c.MinElectionTimeout-c.HeartbeatInterval)/2, time.Second)
	size := max(minMessageBytes, int(allowed/w.timePerByte))
	if w.lastDelay <= allowed/2 {
		return max(size, 2*w.lastSize)
	}
	return size
}

// findLost returns the segments that r proves to be lost, which the caller must send again now. If needsCheck is set,
// others are missing, and the caller must send a message without data.
func (w *window) findLost(r receipt, now time.Duration) (lost []segment, needsCheck bool) {
	endsCheck := w.isChecking && r.Sent >= w.checkedAt
	hasGap := false
	for i := range w.segments {
		s := &w.segments[i]
		s.isBuffered = s.isBuffered || (r.Buffered && s.start == r.start && s.sentAt == r.Sent)
		// A segment that the follower needs next can't be in its buffer any more.
		isMissing := s.end > r.received && (!s.isBuffered || s.start <= r.received)
		wasOvertaken := s.sentAt < r.Sent || (s.sentAt == r.Sent && s.start < r.start)

		switch {
		case isMissing && endsCheck && s.sentAt <= w.suspectedUntil:
			s.sentAt, s.isBuffered = now, false
			lost = append(lost, *s)
		case isMissing && wasOvertaken && s.sentAt < now:
			hasGap = true
		}
	}

	w.isChecking = w.isChecking && !endsCheck
	if w.isChecking || !hasGap {
		return lost, false
	}
	// Exclude the present, so that messages can't multiply while the clock stands still.
	w.isChecking, w.checkedAt, w.suspectedUntil = true, now, min(r.Sent, now-1)
	return lost, true
}

// reorderBuffer holds the entries or chunks of a bulk transfer that a follower has received after a gap, by ascending
// start. Using them later is as safe as if the network had delayed them.
type reorderBuffer[T any] []piece[T]

// piece is the data of one message. Its start and end are those of a segment.
type piece[T any] struct {
	start, end uint64
	// payload counts the bytes of data, as in a segment.
	payload int
	data    T
}

// add keeps p, and returns true, unless the buffer already holds all that a leader may have in flight.
func (b *reorderBuffer[T]) add(c *Config, p piece[T]) bool {
	i := len(*b)
	for i > 0 && (*b)[i-1].start > p.start {
		i--
	}

	isDuplicate := i > 0 && (*b)[i-1].end >= p.end
	if isDuplicate || len(*b) >= c.MaxInflight || b.payload() >= c.MaxInflightBytes {
		return isDuplicate
	}
	*b = slices.Insert(*b, i, p)
	return true
}

// payload returns the sum over the pieces.
func (b *reorderBuffer[T]) payload() (sum int) {
	for i := range *b {
		sum += (*b)[i].payload
	}
	return sum
}

// take removes and returns a piece that continues the data at position at. The piece may begin earlier.
func (b *reorderBuffer[T]) take(at uint64) (p piece[T], ok bool) {
	for !ok && len(*b) > 0 && (*b)[0].start <= at {
		p = (*b)[0]
		*b = slices.Delete(*b, 0, 1)
		ok = p.end > at
	}
	return p, ok
}
