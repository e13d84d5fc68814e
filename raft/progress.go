package raft

import "time"

// progress is what a leader knows about one other member (Figure 2, nextIndex and matchIndex).
type progress struct {
	id ID
	// match is the highest index known to be durably replicated on the follower. Invariant 5: match < next.
	match Index
	// next is the index of the next log entry to send to the follower.
	next  Index
	state progressState
	// paused is set while a probe awaits a reply.
	paused bool
	// window holds the messages in flight, except for a probe that is cheap enough for heartbeats to repeat it.
	window window
	// sentCommit is the highest commit index sent to the member.
	sentCommit Index
	// ackedRound is the highest ReadIndex heartbeat round that the follower has acknowledged.
	ackedRound uint64
	// ackedSendTime is when the leader sent the newest message that the follower has acknowledged.
	ackedSendTime time.Duration
	// lastContact is when the member last replied.
	lastContact time.Duration
	// incarnation is the highest start count that the follower has reported. An increase reveals a restart.
	incarnation Incarnation
	// pendingSnapshot is the snapshot being sent to the follower. It stays set until the follower has caught up.
	pendingSnapshot Snapshot
	// offset counts the bytes of the snapshot that the follower has. It never exceeds the file's size (invariant 12).
	offset uint64
	// offsetAt is when offset last grew.
	offsetAt time.Duration
	// isUnreadable is set if the driver has failed to read a snapshot since this transfer began.
	isUnreadable bool
}

// progressState is a leader's replication mode for one follower: probing, pipelining entries, or sending a snapshot.
type progressState uint8

const (
	// probing means that the leader sends one AppendEntries at a time, until it finds where the follower's log
	// matches.
	probing progressState = iota
	// replicating: entries are sent without waiting for replies, up to the limits in Config (thesis §10.2.2).
	replicating
	// snapshotting: the leader's log no longer contains the entries that the member needs, so a
	// snapshot is sent in chunks.
	snapshotting
)

func (s progressState) String() string {
	return [...]string{"probe", "replicate", "snapshot"}[s]
}

// advanceMatch records that the follower's log matches up to index r.received, and resumes pipelining. A follower that
// still needs entries before firstIndex, the start of the leader's log, keeps receiving its snapshot.
func (p *progress) advanceMatch(c *Config, r receipt, firstIndex Index, now time.Duration) {
	p.match = max(p.match, Index(r.received))
	p.next = max(p.next, p.match+1)
	if p.state == snapshotting {
		if p.next < firstIndex {
			return // a reply to a message from before the snapshot
		}
		p.window.reset()
	}

	p.state = replicating
	p.paused = false
	p.window.acknowledge(c, r, now)
	p.next = max(p.next, Index(p.window.end())+1) // a probe may still be in flight
}

// becomeProbing stops pipelining, and probes backward from nextIndex for the last entry that both logs share.
func (p *progress) becomeProbing(nextIndex Index) {
	p.next = max(p.match+1, nextIndex)
	p.state = probing
	p.paused = false
	p.window.reset()
}

// becomeSnapshotting starts sending a snapshot.
func (p *progress) becomeSnapshotting(s Snapshot) {
	p.becomeProbing(p.next)
	p.state = snapshotting
	p.pendingSnapshot = s
	p.offset = 0
	p.isUnreadable = false
}

// trackSent records an AppendEntries with entries, for flow control.
func (p *progress) trackSent(s segment) {
	if p.state == replicating || s.size > maxCheapBytes {
		p.window.add(s)
	}
	if p.state == probing {
		p.paused = true
		return
	}

	// Assume that the message arrives, so that the next one need not wait for its reply (thesis §10.2.2).
	p.next = Index(s.end) + 1
}

// canSend reports whether flow control allows another message with data to this follower. The window may exceed
// what the link needs by extraBytes.
func (p *progress) canSend(c *Config, extraBytes int) bool {
	inflight := len(p.window.segments)
	isCongested := int64(p.window.size-extraBytes) >= p.window.maxBytes(c)
	if p.paused || isCongested || (c.Options.StopAndWait && inflight > 0) {
		return false
	}
	return inflight < c.MaxInflight && p.window.payload < c.MaxInflightBytes
}

// hasCheapProbe reports whether the follower has yet to reply to a probe that heartbeats repeat.
func (p *progress) hasCheapProbe() bool { return p.paused && len(p.window.segments) == 0 }

// nextOffset returns the byte at which the next chunk of the snapshot starts.
func (p *progress) nextOffset() uint64 { return max(p.offset, p.window.end()) }

// observeIncarnation records the follower's restart count from a reply, and returns false if the reply predates a
// restart. A restarted follower is probed from scratch, because its disk may have lost acknowledged entries.
func (p *progress) observeIncarnation(header ReplyHeader) bool {
	if header.Incarnation < p.incarnation {
		return false
	}

	if header.Incarnation > p.incarnation && p.incarnation > 0 { // 0 means that this is the first reply
		p.match = 0
		p.becomeProbing(p.next)
	}
	p.incarnation = header.Incarnation
	return true
}
