package monitor

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// The values of raft.FollowerState.State.
const probing, replicating, snapshotting = "probe", "replicate", "snapshot"

// A leader may send this many bytes or entries again without evidence that they were lost.
const maxCheapBytes, maxCheapEntries = 512, 16

// minWindow returns the bytes in flight below which a leader must send all that its limits allow: 8 KiB, or what a link
// transmits in 4 s at 1 KiB per heartbeat.
func (m *monitor) minWindow() int {
	return int(min(8, 1+4*time.Second/m.config.Raft.HeartbeatInterval)) << 10
}

// follower is the account of what a leader has exchanged with one member.
type follower struct {
	id          raft.ID
	incarnation raft.Incarnation
	// restarted is set if the last reply was the first since a restart.
	restarted           bool
	lastReply, lastSent time.Duration
	// match, round and sent are the highest index, round and send time that the member has acknowledged.
	match raft.Index
	round uint64
	sent  time.Duration
	// commit is the highest commit index that the member can have learned.
	commit raft.Index
	// inflight lists the messages with entries that have no acknowledgement, except for small probes.
	inflight []inflight
	// waiting is set while a probe has no reply.
	waiting bool
	// snapshot is the one that was sent last, up to byte offset. The member has acknowledged up to byte received.
	snapshot         raft.Snapshot
	offset, received uint64
}

// inflight is an AppendEntries with entries up to last. payload counts their data, and size all their bytes.
type inflight struct {
	last          raft.Index
	payload, size int
}

// total returns the end and the sums of f's messages in flight.
func (f *follower) total() (sum inflight) {
	for _, x := range f.inflight {
		sum = inflight{x.last, sum.payload + x.payload, sum.size + x.size}
	}
	return sum
}

// recordReply adds the input to the account if it is a current reply of a follower, and reports whether it is.
func (m *monitor) recordReply() bool {
	var h raft.ReplyHeader
	switch x := m.message.(type) {
	case *raft.AppendEntriesReply:
		h = x.ReplyHeader
	case *raft.InstallSnapshotReply:
		h = x.ReplyHeader
	default:
		return false
	}

	f := m.lead.follower(m.from)
	if f == nil || m.message.MessageTerm() != m.before.Term || h.Incarnation < f.incarnation {
		return false
	}

	// The incarnation is 0 until the first reply. A restarted member may have lost entries that it acknowledged.
	f.restarted = f.incarnation > 0 && h.Incarnation > f.incarnation
	if f.restarted {
		f.match = 0
		f.inflight = nil
	}
	f.incarnation = h.Incarnation
	f.lastReply = m.now
	f.round = max(f.round, h.Round)
	f.sent = max(f.sent, h.Sent)
	f.match = max(f.match, acknowledged(m.message))

	for len(f.inflight) > 0 && f.inflight[0].last <= acknowledged(m.message) {
		f.inflight = f.inflight[1:]
	}

	// Any reply ends the wait for a probe, except a stale one from the same incarnation.
	f.waiting = f.waiting && !f.restarted && m.out.Ignored == raft.Stale
	return true
}

// hasRoom reports whether flow control allows another pipelined message to f.
func (m *monitor) hasRoom(f *follower) bool {
	c := &m.config.Raft
	mayPipeline := !c.Options.StopAndWait || len(f.inflight) == 0
	return mayPipeline && len(f.inflight) < c.MaxInflight && f.total().payload < c.MaxInflightBytes
}

// checkReplication checks that a leader sends follower s all that it needs and flow control allows, and no more. beat
// is set if the step sends heartbeats.
// replied is the follower whose reply is the input of this step, or nil.
func (m *monitor) checkReplication(s *raft.FollowerState, replied *follower, beat bool) {
	f := m.lead.follower(s.ID)
	a := &m.after
	if f == nil {
		m.fail(messages, "replicates its log to %s, which is not a member", raft.Name(s.ID))
		return
	}

	var reply raft.Message
	if f == replied {
		reply = m.message
	}
	startsOver := m.startsOver(f, s, reply)
	if startsOver || s.State == snapshotting {
		f.inflight = nil
	}

	f.waiting = f.waiting && !beat
	payloads := 0
	for _, send := range m.out.Sends {
		if send.To == s.ID && isFromLeader(send.Message) {
			f.lastSent = m.now
			payloads += m.checkSend(f, s, send.Message, reply, beat)
		}
	}

	expect(m, messages, "has the match index %d for a follower that has acknowledged %d", s.Match, f.match)
	if s.State != snapshotting {
		expect(m, limits, "counts %d AppendEntries in flight to a follower, but %d are", s.Inflight, len(f.inflight))
	} else if s.Inflight > m.config.Raft.MaxInflight {
		m.fail(limits, "has %d chunks in flight to %s", s.Inflight, raft.Name(s.ID))
	}
	m.expectWake(f.lastSent+m.config.Raft.HeartbeatInterval, "a heartbeat")
	switch {
	case s.Next < a.First: // the entries are compacted
	case s.State == replicating && s.Next <= a.Last.Index && m.hasRoom(f) && f.total().size < m.minWindow():
		m.fail(messages, "holds back entries for %s", raft.Name(s.ID))
	case f.commit < min(a.Commit, f.match):
		m.fail(messages, "does not tell %s that index %d is committed", raft.Name(s.ID), min(a.Commit, f.match))
	}

	switch x := reply.(type) {
	case *raft.AppendEntriesReply:
		m.checkAppendReply(x, f, s, startsOver, payloads)
	case *raft.InstallSnapshotReply:
		if x.Checksum == f.snapshot.Checksum {
			f.received = max(f.received, x.Offset)
		}
		if x.Match > 0 && s.Next >= a.First && !m.config.Raft.Options.StopAndWait {
			expect(m, messages, "has a follower in the mode %q after its snapshot, not %q", s.State, replicating)
		}
	}
}

// stateBefore returns the leader's view of f before the step.
func (m *monitor) stateBefore(f *follower) *raft.FollowerState {
	i := slices.IndexFunc(m.before.Followers, func(x raft.FollowerState) bool { return x.ID == f.id })
	return &m.before.Followers[i]
}

// startsOver reports whether reply is a rejection after which the leader abandons its messages in flight to f. It must
// do so unless the rejection is stale or shows only a gap in a bulk transfer. a is its view of f after the step.
func (m *monitor) startsOver(f *follower, a *raft.FollowerState, reply raft.Message) bool {
	x, ok := reply.(*raft.AppendEntriesReply)
	if !ok || x.Success {
		return false
	}

	b := m.stateBefore(f)
	isOtherProbe := b.State == probing && x.Prev != b.Next-1
	if b.State == snapshotting || x.Prev <= b.Match || x.Prev >= b.Next || isOtherProbe {
		return false
	}
	isBulk := f.total().size > maxCheapBytes || m.before.Last.Index > b.Match+maxCheapEntries
	isGap := b.State == replicating && isBulk && x.Conflict.Term == 0

	// A leader that keeps its messages in flight may add to them.
	next, inflight := b.Next, b.Inflight
	for _, send := range m.out.Sends {
		y, ok := send.Message.(*raft.AppendEntries)
		if ok && send.To == f.id && len(y.Entries) > 0 && y.Prev.Index+1 == next {
			next += raft.Index(len(y.Entries))
			inflight++
		}
	}
	return !isGap || a.State != b.State || a.Next != next || a.Inflight != inflight
}

// checkSentChunk checks a chunk of a snapshot for f against the limits, and adds it to the account. reply is the input
// of the step if it comes from f, or nil.
func (m *monitor) checkSentChunk(f *follower, x *raft.InstallSnapshot, reply raft.Message) {
	expect(m, messages, "stamps a chunk with the time %v, but sends it at %v", x.Sent, m.now)
	isSent := func(s raft.Snapshot) bool { return isSameFile(&s, &x.Snapshot) }
	isResent := x.Length > 0 && x.Offset < f.offset

	switch {
	case x.Length > uint64(m.config.Raft.MaxChunk):
		m.fail(limits, "sends a chunk of %d bytes", x.Length)
	case !isSent(f.snapshot):
		expect(m, messages, "sends snapshot %d, but its latest is %d", x.Snapshot.Last.Index, m.after.Snapshot)
		expect(m, messages, "begins to send a snapshot at byte %d instead of %d", x.Offset, 0)
		f.offset, f.received = 0, 0
	case isResent && x.Offset+x.Length <= m.confirmedOffset(f, reply):
		m.fail(limits, "sends %s a chunk again, although its reply says that it has arrived", raft.Name(f.id))
	case isResent && x.Offset+x.Length > maxCheapBytes && reply == nil:
		m.fail(limits, "sends %s a chunk again, although no reply says that it is missing", raft.Name(f.id))
	case !slices.ContainsFunc(m.Snapshots(), isSent):
		m.fail(messages, "may delete the snapshot that it is sending")
	}
	f.snapshot, f.offset = x.Snapshot, max(f.offset, x.Offset+x.Length)
}

// confirmedOffset returns how many bytes of the snapshot in transfer f has, according to reply. It returns 0 if the
// leader may start the transfer again instead: after a restart of f, or if f may have discarded the file.
func (m *monitor) confirmedOffset(f *follower, reply raft.Message) uint64 {
	x, ok := reply.(*raft.InstallSnapshotReply)
	if !ok || x.Checksum != f.snapshot.Checksum || x.Match > 0 || m.stateBefore(f).State != snapshotting {
		return 0
	}
	if f.restarted || x.Offset < f.received {
		return 0
	}
	return x.Offset
}

// checkSend checks one message to a follower against the limits, and returns 1 if it has entries or a chunk, or else 0.
// reply is the input of the step if it comes from that follower, or nil.
func (m *monitor) checkSend(f *follower, s *raft.FollowerState, message, reply raft.Message, beat bool) (payloads int) {
	c := &m.config.Raft
	if x, ok := message.(*raft.InstallSnapshot); ok {
		m.checkSentChunk(f, x, reply)
		f.waiting = false
		return 1
	}

	x := message.(*raft.AppendEntries)
	n := len(x.Entries)
	batch := inflight{last: x.Prev.Index + raft.Index(n)}
	for _, e := range x.Entries {
		batch.payload += len(e.Data)
		batch.size += e.WireSize()
	}

	// Between heartbeats, a message without entries must announce a higher commit index, or check on a gap.
	news := min(x.Commit, batch.last) > f.commit
	f.commit = max(f.commit, min(x.Commit, batch.last))
	rejection, wasRejected := reply.(*raft.AppendEntriesReply)
	wasRejected = wasRejected && !rejection.Success

	expect(m, messages, "stamps an AppendEntries with the time %v, but sends it at %v", x.Sent, m.now)
	switch {
	case n == 0 && s.State == probing && !f.waiting && !c.Options.FastBacktrack:
		return 1 // a probe need not have entries
	case n == 0 && !beat && !news && !wasRejected:
		m.fail(timers, "sends %s a heartbeat that is not due", raft.Name(f.id))
	case n == 0:
		return 0
	case n > c.MaxEntries || (n > 1 && batch.payload > c.MaxMessageBytes):
		m.fail(limits, "sends %d entries of %d bytes in one message", n, batch.payload)
	case batch.last <= f.total().last:
		if !wasRejected || batch.last < rejection.Conflict.Index {
			m.fail(limits, "sends %s entries again, although no reply says that they are missing", raft.Name(f.id))
		}
	case !m.hasRoom(f), s.State == probing && f.waiting && !beat:
		m.fail(limits, "sends %s entries while too many are in flight", raft.Name(f.id))
	case s.State == replicating || batch.size > maxCheapBytes:
		f.inflight = append(f.inflight, batch)
	}

	// An empty heartbeat later in the step allows another probe.
	f.waiting = s.State == probing && (!beat || !c.Options.EmptyHeartbeat)
	return 1
}

// checkAppendReply checks that a success resumes pipelining, and that a leader that starts over tries an earlier index
// (§5.3). a is its view of the follower after the step, in which it sends payloads messages with entries or a chunk.
func (m *monitor) checkAppendReply(
	x *raft.AppendEntriesReply, f *follower, a *raft.FollowerState, startsOver bool, payloads int,
) {
	b := m.stateBefore(f)
	switch {
	case a.Next < m.after.First || (f.restarted && !x.Success):
		// The follower needs a snapshot, or the leader has forgotten what it had.
	case x.Success && m.config.Raft.Options.StopAndWait: // it never pipelines
	case x.Success:
		expect(m, messages, "has a follower whose log matches in the mode %q, not %q", a.State, replicating)
	case !startsOver:
		expect(m, messages, "puts a follower in the mode %q after a stale rejection; it was %q", a.State, b.State)
		if b.State == probing {
			expect(m, messages, "sets a next index to %d after a stale rejection; it was %d", a.Next, b.Next)
		}
	default:
		m.expectAction(messages, "send earlier entries after a rejection", payloads > 0, true)
		if x.Conflict.Term != 0 {
			expect(m, messages, "has a follower in the mode %q after a conflict, not %q", a.State, probing)
		}
		if next, ok := m.nextProbe(x, b); ok && a.State == probing {
			expect(m, messages, "backs up to index %d after a rejection, not to %d", a.Next, max(next, b.Match+1))
		}
	}
}

// nextProbe returns the index to send after rejection x, or false if that depends on a compacted entry.
func (m *monitor) nextProbe(x *raft.AppendEntriesReply, b *raft.FollowerState) (raft.Index, bool) {
	switch {
	case !m.config.Raft.Options.FastBacktrack && b.State == replicating:
		return b.Match + 1, true
	case !m.config.Raft.Options.FastBacktrack:
		return x.Prev, true
	case x.Conflict.Term == 0:
		// The follower's log is too short, and Conflict.Index is its next free index.
		return min(x.Prev, x.Conflict.Index), true
	}

	// Continue after the leader's last entry of the conflicting term. If it has none, skip that whole term.
	for i := m.after.Last.Index; ; i-- {
		switch e, ok := m.Entry(i); {
		case !ok:
			return 0, false
		case e.Term == x.Conflict.Term:
			return min(x.Prev, i+1), true
		case e.Term < x.Conflict.Term:
			return min(x.Prev, x.Conflict.Index), true
		}
	}
}
