package monitor

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// The values of raft.FollowerState.State.
const probing, replicating, snapshotting = "probe", "replicate", "snapshot"

// maxProbeBytes is the most data that a leader may send in a probe.
const maxProbeBytes = 1 << 10

// follower is the account of what a leader has exchanged with one member.
type follower struct {
	id          raft.ID
	incarnation raft.Incarnation
	// restarted is set if the last reply was the first since a restart.
	restarted           bool
	lastReply, lastSent time.Duration
	// backtrackedAt is when the leader last had to go back after a rejection.
	backtrackedAt time.Duration
	// match, round and sent are the highest index, round and send time that the member has acknowledged.
	match raft.Index
	round uint64
	sent  time.Duration
	// commit is the highest commit index that the member can have learned.
	commit raft.Index
	// inflight lists the pipelined messages without an acknowledgement, and inflightBytes is their payload.
	inflight      []inflight
	inflightBytes int
	// waiting is set while a probe has no reply.
	waiting bool
	// snapshot is the one that was sent last, and isInTransfer is set until that transfer ends. The member has it up to
	// byte offset. The last chunk with data was sent at chunkSentAt.
	snapshot     raft.Snapshot
	isInTransfer bool
	offset       uint64
	chunkSentAt  time.Duration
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
	case *raft.PingReply:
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
		f.isInTransfer = false
		f.inflight = nil
		f.inflightBytes = 0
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

	// A restart ends the wait for a probe, and so does any current reply about the log.
	isNews := m.out.Ignored != raft.Stale && raft.KindOf(m.message) != raft.KindPingReply
	f.waiting = f.waiting && !f.restarted && !isNews
	return true
}

// hasRoom reports whether flow control allows another pipelined message to f.
func (m *monitor) hasRoom(f *follower) bool {
	c := &m.config.Raft
	mayPipeline := !m.options.StopAndWait || len(f.inflight) == 0
	return mayPipeline && len(f.inflight) < c.MaxInflight && f.inflightBytes < c.MaxInflightBytes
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
		f.inflight = nil
		f.inflightBytes = 0
	}
	f.waiting = f.waiting && !beat
	for _, send := range m.out.Sends {
		if x, ok := send.Message.(*raft.AppendEntries); ok && send.To == s.ID {
			m.checkSentAppend(f, s, x, beat)
		}
	}
	m.checkSentChunks(f, s, f == replied)

	m.expect(messages, "has the match index %d for a follower that has acknowledged %d", s.Match, f.match)
	m.expect(limits, "counts %d AppendEntries in flight to a follower, but %d are", s.Inflight, len(f.inflight))
	m.expectWake(f.lastSent+m.config.Raft.HeartbeatInterval, "a heartbeat")
	announceable := min(a.Commit, f.match)
	if s.State == replicating {
		announceable = min(a.Commit, s.Next-1) // the announcement travels behind the entries in flight
	}
	switch {
	case s.Next < a.First: // the entries are compacted
	case s.State == replicating && s.Next <= a.Last.Index && m.hasRoom(f):
		m.fail(messages, "holds back entries for %s", raft.Name(s.ID))
	case f.commit < announceable:
		m.fail(messages, "does not tell %s that index %d is committed", raft.Name(s.ID), announceable)
	}

	if replied == nil || replied.id != s.ID {
		return
	}
	i := slices.IndexFunc(m.before.Followers, func(x raft.FollowerState) bool { return x.ID == s.ID })
	switch x := m.message.(type) {
	case *raft.AppendEntriesReply:
		m.checkAppendReply(x, f, &m.before.Followers[i], s)
	case *raft.InstallSnapshotReply:
		if x.Match > 0 && s.Next >= a.First && !m.options.StopAndWait {
			m.expect(messages, "has a follower in the mode %q after its snapshot, not %q", s.State, replicating)
		}
	}
}

// checkSentChunks checks that the leader has one chunk in flight to f. It must send the next one when a reply shows
// that this has arrived or is lost, and no sooner. hasReplied is set if the input is a reply of f.
func (m *monitor) checkSentChunks(f *follower, s *raft.FollowerState, hasReplied bool) {
	isDue := false
	reply, ok := m.message.(*raft.InstallSnapshotReply)
	isCurrent := ok && hasReplied && f.isInTransfer && reply.Match == 0 && reply.Checksum == f.snapshot.Checksum
	if isCurrent && (reply.Offset > f.offset || reply.Sent > f.chunkSentAt) {
		f.offset = reply.Offset
		isDue = reply.Offset < f.snapshot.Size
	}

	for _, send := range m.out.Sends {
		x, ok := send.Message.(*raft.InstallSnapshot)
		if !ok || send.To != f.id {
			continue
		}
		if !f.isInTransfer || !isSameFile(&f.snapshot, &x.Snapshot) {
			m.expect(messages, "sends snapshot %d, but its latest is %d", x.Snapshot.Last.Index, m.after.Snapshot)
			f.snapshot = x.Snapshot
			f.isInTransfer = true
			f.offset = 0
			f.chunkSentAt = 0
			isDue = x.Snapshot.Size <= maxProbeBytes
		}
		m.checkSentChunk(f, x, isDue)
		isDue = false
	}

	if isDue {
		m.fail(messages, "does not send %s the next chunk", raft.Name(f.id))
	}
	f.isInTransfer = s.State == snapshotting
}

// checkSentChunk checks one chunk for f, which must be empty unless isDue is set, and adds it to the account.
func (m *monitor) checkSentChunk(f *follower, x *raft.InstallSnapshot, isDue bool) {
	var length uint64
	if isDue {
		length = min(uint64(m.config.Raft.MaxChunk), x.Snapshot.Size-f.offset)
		f.chunkSentAt = m.now
	}
	f.lastSent = m.now
	f.waiting = false

	m.expect(messages, "continues a snapshot at byte %d, but the follower expects %d", x.Offset, f.offset)
	m.expect(limits, "sends a chunk of %d bytes instead of %d", x.Length, length)
	m.expect(messages, "stamps a chunk with the time %v, but sends it at %v", x.Sent, m.now)
	if !slices.ContainsFunc(m.Snapshots(), func(s raft.Snapshot) bool { return isSameFile(&s, &f.snapshot) }) {
		m.fail(messages, "may delete the snapshot that it is sending")
	}
}

// checkSentAppend checks one AppendEntries for f against the limits, and adds it to the account.
func (m *monitor) checkSentAppend(f *follower, s *raft.FollowerState, x *raft.AppendEntries, beat bool) {
	c := &m.config.Raft
	f.lastSent = m.now
	n := len(x.Entries)
	bytes := 0
	for _, e := range x.Entries {
		bytes += len(e.Data)
	}

	last := x.Prev.Index + raft.Index(n)
	// Between heartbeats, a message without entries is allowed only to probe, or to announce a higher commit index.
	news := min(x.Commit, last) > f.commit
	f.commit = max(f.commit, min(x.Commit, last))

	m.expect(messages, "stamps an AppendEntries with the time %v, but sends it at %v", x.Sent, m.now)
	switch {
	case n == 0 && !beat && !news && s.State == probing && !f.waiting: // a probe need not have entries
	case n == 0 && !beat && !news:
		m.fail(timers, "sends %s a heartbeat that is not due", raft.Name(f.id))
	case n == 0:
		return
	case s.State == probing && bytes > maxProbeBytes:
		m.fail(limits, "sends a probe of %d bytes", bytes)
	case n > c.MaxEntries || (n > 1 && bytes > c.MaxMessageBytes):
		m.fail(limits, "sends %d entries of %d bytes in one message", n, bytes)
	case s.State == replicating && !m.hasRoom(f), s.State == probing && f.waiting && !beat:
		m.fail(limits, "sends %s entries while too many are in flight", raft.Name(f.id))
	case s.State == replicating:
		f.inflight = append(f.inflight, inflight{last, bytes})
		f.inflightBytes += bytes
	}

	// An empty heartbeat later in the step allows another probe.
	f.waiting = s.State == probing && (!beat || !m.options.EmptyHeartbeat)
}

// checkAppendReply checks that a success resumes pipelining, and that a current rejection leads to a probe of an
// earlier index (§5.3). b and a are the leader's view of the follower before and after the step.
func (m *monitor) checkAppendReply(x *raft.AppendEntriesReply, f *follower, b, a *raft.FollowerState) {
	if f.restarted { // the leader forgets what the follower had, before it reads the reply
		b = &raft.FollowerState{State: probing, Next: b.Next}
	}
	isOtherProbe := b.State == probing && x.Prev != b.Next-1
	isOldPipeline := b.State == replicating && x.Sent <= f.backtrackedAt
	late := b.State == snapshotting || x.Prev <= b.Match || x.Prev >= b.Next || isOtherProbe || isOldPipeline
	if !x.Success && !late {
		f.backtrackedAt = m.now
	}

	switch {
	case a.Next < m.after.First: // the follower needs a snapshot
	case x.Success && m.options.StopAndWait: // it never pipelines
	case x.Success:
		m.expect(messages, "has a follower whose log matches in the mode %q, not %q", a.State, replicating)
	case late:
		m.expect(messages, "puts a follower in the mode %q after a stale rejection; it was %q", a.State, b.State)
		if b.State == probing {
			m.expect(messages, "sets a next index to %d after a stale rejection; it was %d", a.Next, b.Next)
		}
	default:
		m.expect(messages, "has a follower in the mode %q after its rejection, not %q", a.State, probing)
		_, probes := m.sent[*raft.AppendEntries](f.id)
		m.expectAction(messages, "probe after a rejection", probes > 0, true)
		if next, ok := m.nextProbe(x, b); ok {
			m.expect(messages, "backs up to index %d after a rejection, not to %d", a.Next, max(next, b.Match+1))
		}
	}
}

// nextProbe returns the index to send after rejection x, or false if that depends on a compacted entry.
func (m *monitor) nextProbe(x *raft.AppendEntriesReply, b *raft.FollowerState) (raft.Index, bool) {
	switch {
	case !m.options.FastBacktrack && b.State == replicating:
		return b.Match + 1, true
	case !m.options.FastBacktrack:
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
