package monitor

import (
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// logFacts holds what the checks need to know about the log before the step.
type logFacts struct {
	// contains reports whether the log had the position that the input refers to.
	contains bool
	// conflict is the hint for a leader whose AppendEntries does not fit.
	conflict raft.Position
	// fits reports whether a leader has room for the proposal among its uncommitted entries.
	fits bool
}

// incoming is the account of the snapshot that a member is receiving.
type incoming struct {
	snapshot raft.Snapshot
	offset   uint64
	from     raft.ID
}

// inspectLog collects the facts about the log that the step will change.
func (m *monitor) inspectLog() (f logFacts) {
	switch x := m.message.(type) {
	case *raft.AppendEntries:
		if f.contains = m.contains(x.Prev); !f.contains {
			f.conflict = m.conflictAt(x.Prev.Index)
		}
	case *raft.InstallSnapshot:
		f.contains = m.contains(x.Snapshot.Last)
	case *raft.ForwardProposal:
		f.fits = m.fitsUncommitted(len(x.Data))
	}

	switch in := m.in.(type) {
	case raft.SnapshotReceived:
		f.contains = m.contains(in.Snapshot.Last)
	case raft.Propose:
		f.fits = m.fitsUncommitted(len(in.Data))
	}
	return f
}

// contains reports whether the log has an entry at p. Compacted entries are committed, so every leader has the same.
func (m *monitor) contains(p raft.Position) bool {
	e, ok := m.Entry(p.Index)
	return (ok && e.Term == p.Term) || p.Index < m.First()
}

// conflictAt returns the term at index i and its first index in the log, or the next free index (§5.3).
func (m *monitor) conflictAt(i raft.Index) raft.Position {
	e, ok := m.Entry(i)
	if !ok {
		return raft.Position{Index: m.Last().Index + 1}
	}
	for {
		earlier, ok := m.Entry(e.Index - 1)
		if !ok || earlier.Term != e.Term {
			return e.Position()
		}
		e = earlier
	}
}

// header returns the header of a reply that echoes a round and a send time.
func (m *monitor) header(round uint64, sent time.Duration) raft.ReplyHeader {
	b := &m.before
	return raft.ReplyHeader{Round: round, Sent: sent, Incarnation: b.Incarnation, Lost: b.Lost != raft.Position{}}
}

// checkFollower checks the replies to a leader, and how its messages change the log.
func (m *monitor) checkFollower(log logFacts) {
	b, a := &m.before, &m.after
	commit := b.Commit
	var accepted, written uint64

	switch x := m.message.(type) {
	case *raft.AppendEntries:
		commit = max(commit, m.checkAppend(x, log))
	case *raft.Ping:
		m.checkPing(x)
	case *raft.InstallSnapshot:
		var match raft.Index
		match, accepted = m.checkChunk(x, log)
		commit = max(commit, match)
	}
	if in, ok := m.in.(raft.SnapshotReceived); ok {
		commit = max(commit, m.checkInstall(in, log))
	}

	for i := range m.out.Chunks {
		written += uint64(len(m.out.Chunks[i].Data))
	}
	m.expect(messages, "writes %d bytes of a snapshot, but has accepted %d", written, accepted)
	if b.Role != raft.Leader && a.Role != raft.Leader {
		m.expect(messages, "has the commit index %d, but has learned %d from leaders", a.Commit, commit)
	}
	if m.out.Installed == nil {
		m.expect(messages, "applies %d entries for %d newly committed",
			raft.Index(len(m.out.Committed)), a.Commit-b.Commit)
	}
}

// checkAppend checks the reply to x (Figure 2), and returns the index that x shows to be committed.
func (m *monitor) checkAppend(x *raft.AppendEntries, log logFacts) (commit raft.Index) {
	b := &m.before
	want := raft.AppendEntriesReply{Term: x.Term, Prev: x.Prev.Index, ReplyHeader: m.header(x.Round, x.Sent)}
	switch {
	case x.Term < b.Term:
		want.Term = b.Term
		want.ReplyHeader = m.header(0, 0)
	case x.Prev.Index+1 < b.First:
		// Prev is compacted. The committed part of the log matches that of every leader.
		want.Success = true
		want.Match = b.Commit
	case !log.contains:
		want.Conflict = log.conflict
	default:
		want.Success = true
		want.Match = x.Prev.Index + raft.Index(len(x.Entries))
		commit = min(x.Commit, want.Match)
		if n := len(x.Entries); n > 0 && !m.contains(x.Entries[n-1].Position()) {
			m.fail(messages, "lacks the entries that it has accepted")
		}
	}

	if len(x.Entries) == 0 { // the reply to a heartbeat does not wait for the disk
		want.Match = min(want.Match, b.Durable)
	}
	expectMessage(m, m.from, want)
	return commit
}

// checkPing checks the reply to x.
func (m *monitor) checkPing(x *raft.Ping) {
	want := raft.PingReply{Term: x.Term, ReplyHeader: m.header(x.Round, x.Sent)}
	if x.Term < m.before.Term {
		want = raft.PingReply{Term: m.before.Term, ReplyHeader: m.header(0, 0)}
	}
	expectMessage(m, m.from, want)
}

// checkChunk checks the reply to x (Figure 13). It returns the index that x shows to be committed, and the number of
// bytes to write.
func (m *monitor) checkChunk(x *raft.InstallSnapshot, log logFacts) (commit raft.Index, bytes uint64) {
	b := &m.before
	in := &m.incoming
	s := &x.Snapshot
	want := raft.InstallSnapshotReply{Term: x.Term, Checksum: s.Checksum, ReplyHeader: m.header(x.Round, x.Sent)}
	switch {
	case x.Term < b.Term:
		want.Term = b.Term
		want.ReplyHeader = m.header(0, 0)
	case log.contains || s.Last.Index <= b.Commit:
		// The member needs no snapshot, and replies as if it had received all of it.
		want.Offset = s.Size
		want.Match = s.Last.Index
	default:
		if !isSameFile(&in.snapshot, s) {
			*in = incoming{snapshot: *s}
		}
		in.from = m.from
		if x.Offset == in.offset {
			bytes = x.Length
		}
		in.offset += bytes
		want.Offset = in.offset
	}
	expectMessage(m, m.from, want)
	return want.Match, bytes
}

// checkInstall checks that a complete snapshot is installed if it is needed, and that its sender learns the result. It
// returns the index that the snapshot shows to be committed.
func (m *monitor) checkInstall(x raft.SnapshotReceived, log logFacts) (commit raft.Index) {
	in := m.incoming
	s := &x.Snapshot
	complete := isSameFile(&in.snapshot, s) && in.offset == s.Size
	isNeeded := !log.contains && s.Last.Index > m.before.Commit
	m.expectAction(messages, "install the received snapshot", m.out.Installed != nil, complete && x.OK && isNeeded)
	if !complete {
		return 0
	}

	m.incoming = incoming{}
	want := raft.InstallSnapshotReply{Term: m.before.Term, Checksum: s.Checksum, ReplyHeader: m.header(0, 0)}
	if x.OK {
		want.Offset = s.Size
		want.Match = s.Last.Index
	}
	expectMessage(m, in.from, want)
	return want.Match
}

func isSameFile(a, b *raft.Snapshot) bool { return a.Last == b.Last && a.Checksum == b.Checksum }

// checkCompaction checks that a snapshot trims the log as configured, and that nothing else does.
func (m *monitor) checkCompaction() {
	b, a := &m.before, &m.after
	if s := m.out.Installed; s != nil {
		m.expect(messages, "ends its log at %v after it has installed a snapshot up to %v", a.Last, s.Last)
		m.expect(messages, "starts its log at index %d after installing a snapshot, not at %d",
			a.First, s.Last.Index+1)
		m.expectAction(messages, "adopt the configuration of the installed snapshot", a.Members.Equal(s.Members), true)
		return
	}

	in, ok := m.in.(raft.SnapshotTaken)
	if !ok || in.Index <= b.Snapshot {
		m.expect(limits, "starts its log at index %d instead of %d, without a new snapshot", a.First, b.First)
		m.expect(limits, "takes index %d for that of its latest snapshot, which is at %d", a.Snapshot, b.Snapshot)
		return
	}

	m.expect(limits, "takes index %d for that of its latest snapshot, which is at %d", a.Snapshot, in.Index)
	m.expectAction(durability, "write a checkpoint for its new snapshot", m.disk.baseWrite > 0, true)
	m.checkKeptEntries(in.Index)
}

// checkKeptEntries checks the start of the log after a snapshot at index. A leader keeps more entries than usual for
// followers that receive a snapshot or have forwarded proposals.
func (m *monitor) checkKeptEntries(index raft.Index) {
	b := &m.before
	a := &m.after
	c := &m.config.Raft
	usual := index - min(index, raft.Index(c.KeepEntries))
	earliest := index - min(index, raft.Index(c.MaxKeepEntries))

	low, high := usual, usual // bounds on the last index that is trimmed
	for i := range b.Followers {
		s := &b.Followers[i]
		f := m.lead.follower(s.ID)
		if f == nil { // the member has stepped down in this step
			return
		}

		reached := s.Match
		if s.State == snapshotting {
			reached = max(reached, f.snapshot.Last.Index)
		}
		hasForwarded := m.lead.forwarders[f.id] > 0
		if f.snapshot.Last.Index > 0 || hasForwarded {
			low = min(low, max(s.Match, earliest))
		}
		needsEntries := s.State == snapshotting || hasForwarded
		if needsEntries && m.isResponsive(f) && reached >= earliest {
			high = min(high, max(s.Match, f.snapshot.Last.Index))
		}
	}

	// Convert the bounds to the first index that is kept.
	low, high = max(low+1, b.First), max(high+1, b.First)
	if a.First < low || a.First > high {
		m.fail(limits, "keeps its log from index %d on, instead of from %d to %d", a.First, low, high)
	}
}
