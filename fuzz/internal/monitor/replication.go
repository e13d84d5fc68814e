package monitor

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// The values of raft.FollowerState.State.
const probing, replicating, snapshotting = "probe", "replicate", "snapshot"

// maxCheapBacklog is the most entries that a leader may send again without waiting for the reply to a probe.
const maxCheapBacklog = 16

// follower is the account of what a leader has exchanged with one member.
type follower struct {
	id          raft.ID
	incarnation raft.Incarnation
	// restarted is set if the last reply was the first since a restart.
	restarted           bool
	lastReply, lastSent time.Duration
	// rejectedAt is when a rejection last ended pipelining with a backlog above maxCheapBacklog.
	rejectedAt time.Duration
	// match, round and sent are the highest index, round and send time that the member has acknowledged.
	match raft.Index
	round uint64
	sent  time.Duration
	// commit is the highest commit index that the member can have learned.
	commit raft.Index
	// inflight lists the pipelined messages without an acknowledgement, and inflightBytes is their payload.
	inflight      []inflight
	inflightBytes int
	// waiting is set while a probe or a chunk has no reply, and sentChunk if that was a chunk.
	waiting, sentChunk bool
	// snapshot and offset describe the last chunk.
	snapshot raft.Snapshot
	offset   uint64
}

// inflight is an AppendEntries with entries up to last.
type inflight struct {
	last  raft.Index
	bytes int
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
		f.inflight, f.inflightBytes = nil, 0
	}
	f.incarnation = h.Incarnation
	f.lastReply = m.now
	f.round = max(f.round, h.Round)
	f.sent = max(f.sent, h.Sent)
	f.match = max(f.match, acknowledged(m.message))

	for len(f.inflight) > 0 && f.inflight[0].last <= acknowledged(m.message) {
		f.inflightBytes -= f.inflight[0].bytes
		f.inflight = f.inflight[1:]
	}

	// Any reply ends the wait for a probe or chunk, except a stale one from the same incarnation.
	f.waiting = f.waiting && !f.restarted && m.out.Ignored == raft.Stale
	return true
}

// hasRoom reports whether flow control allows another pipelined message to f.
func (m *monitor) hasRoom(f *follower) bool {
	return len(f.inflight) < m.config.Raft.MaxInflight && f.inflightBytes < m.config.Raft.MaxInflightBytes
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

	if s.State != replicating {
		f.inflight, f.inflightBytes = nil, 0
	}
	f.waiting = f.waiting && !beat
	snapshot, offset := f.snapshot, f.offset // before this step's chunks
	payloads := 0
	for _, send := range m.out.Sends {
		if send.To == s.ID && isFromLeader(send.Message) {
			f.lastSent = m.now
			payloads += m.checkSend(f, s, send.Message, beat)
		}
	}

	expect(m, messages, "has the match index %d for a follower that has acknowledged %d", s.Match, f.match)
	expect(m, limits, "counts %d AppendEntries in flight to a follower, but %d are", s.Inflight, len(f.inflight))
	m.expectWake(f.lastSent+m.config.Raft.HeartbeatInterval, "a heartbeat")
	switch {
	case s.Next < a.First: // the entries are compacted
	case s.State == replicating && s.Next <= a.Last.Index && m.hasRoom(f):
		m.fail(messages, "holds back entries for %s", raft.Name(s.ID))
	case f.commit < min(a.Commit, f.match):
		m.fail(messages, "does not tell %s that index %d is committed", raft.Name(s.ID), min(a.Commit, f.match))
	}

	if replied == nil || replied.id != s.ID {
		return
	}
	i := slices.IndexFunc(m.before.Followers, func(x raft.FollowerState) bool { return x.ID == s.ID })
	switch x := m.message.(type) {
	case *raft.AppendEntriesReply:
		m.checkAppendReply(x, f, &m.before.Followers[i], s, payloads)
	case *raft.InstallSnapshotReply:
		isCurrent := m.before.Followers[i].State == snapshotting && !f.restarted && m.out.Ignored != raft.Stale
		isSameSnapshot := x.Checksum == snapshot.Checksum && isSameFile(&snapshot, &f.snapshot)
		// Match is 0 until the follower has the whole snapshot, or needs none.
		advances := x.Match == 0 && x.Offset > offset && x.Offset < snapshot.Size
		if isCurrent && isSameSnapshot && advances {
			expect(m, messages, "continues a snapshot at byte %d, but the follower expects %d", f.offset, x.Offset)
		}
		if x.Match > 0 && s.Next >= a.First && !m.config.Raft.Options.StopAndWait {
			expect(m, messages, "has a follower in the mode %q after its snapshot, not %q", s.State, replicating)
		}
	}
}

// checkSentChunk checks a chunk of a snapshot for f against the limits, and adds it to the account.
func (m *monitor) checkSentChunk(f *follower, x *raft.InstallSnapshot, beat bool) {
	expect(m, limits, "sends a chunk of %d bytes instead of %d",
		x.Length, min(uint64(m.config.Raft.MaxChunk), x.Snapshot.Size-x.Offset))
	expect(m, messages, "stamps a chunk with the time %v, but sends it at %v", x.Sent, m.now)

	switch {
	case !isSameFile(&f.snapshot, &x.Snapshot):
		expect(m, messages, "sends snapshot %d, but its latest is %d", x.Snapshot.Last.Index, m.after.Snapshot)
		expect(m, messages, "begins to send a snapshot at byte %d instead of %d", x.Offset, 0)
	case beat: // a heartbeat may repeat a chunk
	case f.waiting && f.sentChunk:
		m.fail(limits, "sends %s a chunk while another is in flight", raft.Name(f.id))
	case !slices.ContainsFunc(m.Snapshots(), func(s raft.Snapshot) bool { return isSameFile(&s, &f.snapshot) }):
		m.fail(messages, "may delete the snapshot that it is sending")
	}

	f.snapshot, f.offset = x.Snapshot, x.Offset
	f.waiting, f.sentChunk = true, true
}

// checkSend checks one message to a follower against the limits, and returns 1 if it has entries or a chunk, or else 0.
func (m *monitor) checkSend(f *follower, s *raft.FollowerState, message raft.Message, beat bool) (payloads int) {
	c := &m.config.Raft
	if x, ok := message.(*raft.InstallSnapshot); ok {
		m.checkSentChunk(f, x, beat)
		return 1
	}

	x := message.(*raft.AppendEntries)
	n, bytes := len(x.Entries), 0
	for _, e := range x.Entries {
		bytes += len(e.Data)
	}

	last := x.Prev.Index + raft.Index(n)
	// Between heartbeats, a message without entries is allowed only to announce a higher commit index.
	news := min(x.Commit, last) > f.commit
	f.commit = max(f.commit, min(x.Commit, last))

	expect(m, messages, "stamps an AppendEntries with the time %v, but sends it at %v", x.Sent, m.now)
	switch {
	case n == 0 && !beat && !news:
		m.fail(timers, "sends %s a heartbeat that is not due", raft.Name(f.id))
	case n == 0:
		return 0
	case n > c.MaxEntries || (n > 1 && bytes > c.MaxMessageBytes):
		m.fail(limits, "sends %d entries of %d bytes in one message", n, bytes)
	case s.State == replicating && !m.hasRoom(f), s.State == probing && f.waiting && !beat:
		m.fail(limits, "sends %s entries while too many are in flight", raft.Name(f.id))
	case s.State == replicating:
		f.inflight = append(f.inflight, inflight{last, bytes})
		f.inflightBytes += bytes
	}

	// An empty heartbeat later in the step allows another probe.
	f.waiting = s.State == probing && (!beat || !c.Options.EmptyHeartbeat)
	f.sentChunk = false
	return 1
}

// checkAppendReply checks that a success resumes pipelining, and that a current rejection leads to a probe of an
// earlier index (§5.3). b and a are the leader's view of the follower before and after the step.
// payloads counts the messages with entries or a chunk that the step sends to the follower.
func (m *monitor) checkAppendReply(x *raft.AppendEntriesReply, f *follower, b, a *raft.FollowerState, payloads int) {
	isOtherProbe := b.State == probing && x.Prev != b.Next-1
	late := b.State == snapshotting || x.Prev <= b.Match || x.Prev >= b.Next || isOtherProbe
	endsPipeline := !x.Success && !late && !f.restarted && b.State == replicating
	if endsPipeline && m.before.Last.Index > b.Match+maxCheapBacklog {
		f.rejectedAt = m.now
	}

	switch {
	case x.Success && x.Sent < f.rejectedAt: // it may belong to an abandoned pipeline, which must not multiply
		if b.State == probing && a.State != probing && a.Next >= m.after.First {
			m.fail(limits, "resumes pipelining to %s without the reply to a probe", raft.Name(f.id))
		}
	case a.Next < m.after.First || (f.restarted && !x.Success):
		// The follower needs a snapshot, or the leader starts over with it.
	case x.Success && m.config.Raft.Options.StopAndWait: // it never pipelines
	case x.Success:
		expect(m, messages, "has a follower whose log matches in the mode %q, not %q", a.State, replicating)
	case late:
		expect(m, messages, "puts a follower in the mode %q after a stale rejection; it was %q", a.State, b.State)
		if b.State == probing {
			expect(m, messages, "sets a next index to %d after a stale rejection; it was %d", a.Next, b.Next)
		}
	default:
		expect(m, messages, "has a follower in the mode %q after its rejection, not %q", a.State, probing)
		m.expectAction(messages, "send earlier entries after a rejection", payloads > 0, true)
		if next, ok := m.nextProbe(x, b); ok {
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
