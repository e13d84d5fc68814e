package raft

import (
	"slices"
	"time"
)

// leading is a leader's state, created anew for each term (Figure 2, volatile state on
// leaders).
type leading struct {
	// progress lists the other members, by ascending ID.
	progress []progress
	// heartbeatDue is when the next heartbeat is due (§5.2).
	heartbeatDue time.Duration
	// quorumDue is when the leader next checks whether it hears from a majority (thesis §6.2)
	// and whether a member with a higher priority should lead.
	quorumDue time.Duration
	// round is the newest confirmation round (thesis §6.4).
	round uint64
	// uncommitted is the size of the data in uncommitted entries. Invariant 13: ≥ 0, and 0 if
	// all entries are committed.
	uncommitted int
	transfer    transfer
	// committedBy is the configuration whose majority has decided on the commit index.
	committedBy Configuration
	// catchUp is the round in which learners catch up that are to become voters.
	catchUp catchUpRound
	// leaseEnded means that reads in this term need a confirmation round.
	leaseEnded bool
}

// wake returns when the leader's next timer expires.
func (l *leading) wake() time.Duration {
	due := min(l.heartbeatDue, l.quorumDue)
	if l.transfer.to != 0 {
		due = min(due, l.transfer.until)
	}
	return due
}

// becomeLeader implements Figure 2, Leaders, upon election: send heartbeats at once. With the
// option NoOp, an empty entry of the new term makes it possible to commit the entries of earlier
// terms (§8).
func (n *Node) becomeLeader() {
	n.role, n.leader = Leader, n.config.ID
	n.forwards = nil
	n.lead = leading{
		quorumDue: n.now + n.config.MinElectionTimeout,
		progress:  n.progressFor(n.members, nil, n.log.last().Index+1),
		// Entries of earlier leaders.
		uncommitted: n.log.bytes(n.commit, n.log.last().Index),
	}
	if n.config.Options.NoOp {
		n.appendOwn(Entry{Kind: NoOp})
	}
	n.heartbeat()
}

// beginTerm appends an empty entry for a request that depends on the commitment of earlier ones,
// if this leader has no entry of its term. That happens only without the option NoOp.
func (n *Node) beginTerm() {
	if n.log.last().Term < n.term {
		n.appendOwn(Entry{Kind: NoOp})
		n.replicateAll()
	}
}

// appendOwn appends and writes an entry of the leader's term.
func (n *Node) appendOwn(e Entry) {
	n.addOwn(e)
	n.writeOwn(n.log.last().Index)
}

// addOwn adds an entry of the leader's term to the log without writing it.
func (n *Node) addOwn(e Entry) {
	e.Term, e.Index = n.term, n.log.last().Index+1
	n.lead.uncommitted += len(e.Data)
	n.log.add(e)
}

// writeOwn writes the leader's new entries from i on.
func (n *Node) writeOwn(i Index) {
	for last := n.log.last().Index; i <= last; {
		entries := n.log.slice(i, int(last-i)+1)
		n.writeEntries(entries)
		i += Index(len(entries))
	}
}

// tickLeader runs the leader's expired timers.
func (n *Node) tickLeader() {
	n.tickTransfer()
	if n.now >= n.lead.quorumDue {
		n.lead.quorumDue = n.now + n.config.MinElectionTimeout
		n.checkQuorum()
	}
	if n.role == Leader && n.now >= n.lead.heartbeatDue {
		n.heartbeat()
	}
}

// checkQuorum steps down if no majority has answered for an election time-out (thesis §6.2).
func (n *Node) checkQuorum() {
	heard := time.Duration(n.quorumValue(measureHeard))
	if n.config.Options.CheckQuorum && n.now >= heard+n.config.MinElectionTimeout {
		n.follow(n.term, 0)
		return
	}
	n.yieldToPriority()
}

// heartbeat sends a message to every follower (§5.2). It carries entries if the follower may
// receive some, unless EmptyHeartbeat is set.
func (n *Node) heartbeat() {
	n.lead.heartbeatDue = n.now + n.config.HeartbeatInterval
	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		p.paused = false
		if p.next < n.log.first() || !n.config.Options.EmptyHeartbeat && p.ready(&n.config) && p.next <= n.log.last().Index {
			n.replicate(p)
			continue
		}
		n.sendAppend(p, nil)
	}
}

// replicateAll sends every follower what it may receive now.
func (n *Node) replicateAll() {
	for i := range n.lead.progress {
		n.replicate(&n.lead.progress[i])
	}
}

// replicate sends a follower the entries that it lacks, up to the limits in Config, or a
// snapshot if the log no longer contains them. It also sends the commit index if no message
// with entries did.
func (n *Node) replicate(p *progress) {
	if p.next < n.log.first() {
		n.sendChunk(p)
		return
	}
	for p.ready(&n.config) && p.next <= n.log.last().Index {
		entries, bytes := n.batch(p.next)
		n.sendAppend(p, entries)
		p.sentEntries(entries[len(entries)-1].Index, bytes)
	}
	if p.sentCommit < min(n.commit, p.match) {
		n.sendAppend(p, nil)
	}
}

// batch returns the entries for one message from i on, and the size of their data.
func (n *Node) batch(i Index) (entries []Entry, bytes int) {
	entries = n.log.slice(i, n.config.MaxEntries)
	for k := range entries {
		bytes += len(entries[k].Data)
		if bytes > n.config.MaxMessageBytes && k > 0 {
			return entries[:k:k], bytes - len(entries[k].Data)
		}
	}
	return entries, bytes
}

// sendAppend sends an AppendEntries that starts at p.next.
func (n *Node) sendAppend(p *progress, entries []Entry) {
	prev := Position{Index: p.next - 1}
	prev.Term, _ = n.log.term(prev.Index)
	p.sentCommit = max(p.sentCommit, min(n.commit, prev.Index+Index(len(entries))))
	n.send(p.id, n.appendMessage(prev, entries), 0)
}

// appendMessage returns the message for a follower. Followers with the same next entry share
// one, because within a term the entries after prev never change.
func (n *Node) appendMessage(prev Position, entries []Entry) *AppendEntries {
	m := n.appends.newest()
	if m == nil || m.Term != n.term || m.Prev != prev || len(m.Entries) != len(entries) ||
		m.Commit != n.commit || m.Round != n.lead.round || m.Sent != n.now {
		m = n.appends.take()
		m.Term, m.Prev, m.Entries, m.Commit, m.Round, m.Sent = n.term, prev, entries, n.commit, n.lead.round, n.now
	}
	return m
}

// hearLeader follows a leader and resets the election timer (§5.2).
func (n *Node) hearLeader(term Term, leader ID) {
	if n.term != term || n.leader != leader || n.role != Follower {
		n.follow(term, leader)
	}
	n.election.heard = n.now
	n.armElection()
}

// appendEntries implements Figure 2, AppendEntries RPC, receiver.
func (n *Node) appendEntries(from ID, m *AppendEntries) {
	if m.Term < n.term {
		n.ignore(Stale)
		if !n.config.Rules.RepliesToStaleTerm() {
			return
		}
		n.send(from, &AppendEntriesReply{Term: n.term, Prev: m.Prev.Index, ReplyHeader: n.staleEcho()}, 0)
		return
	}
	if n.role == Leader || !m.wellFormed() {
		n.ignore(Malformed)
		return
	}
	n.hearLeader(m.Term, from)
	if m.Prev.Index < n.log.base.Index {
		n.acknowledge(from, m, n.commit) // a late message: all these entries are committed
		return
	}
	if !n.log.holds(m.Prev) {
		n.send(from, &AppendEntriesReply{
			Term: n.term, Prev: m.Prev.Index, Conflict: n.log.conflict(m.Prev.Index), ReplyHeader: n.echo(m.Round, m.Sent),
		}, 0)
		return
	}
	if len(m.Entries) > 0 && !n.merge(m.Entries) {
		return
	}
	verified := m.Prev.Index + Index(len(m.Entries))
	if verified < n.log.last().Index && n.config.Rules.TruncatesAfterAppend(len(m.Entries)) {
		n.truncate(verified)
	}
	n.learnCommit(min(n.config.Rules.CommitBound(m.Commit, verified), n.log.last().Index))
	n.acknowledge(from, m, n.config.Rules.AckIndex(verified, n.log.last().Index))
}

// learnCommit implements Figure 2, AppendEntries 5.
func (n *Node) learnCommit(i Index) {
	if i > n.commit {
		n.commit = i
		n.refreshMembers()
	}
}

// acknowledge replies that the log agrees up to match, once that part is durable. Heartbeats
// are answered immediately with what is durable now, so that a slow disk does not look like a
// failed member.
func (n *Node) acknowledge(from ID, m *AppendEntries, match Index) {
	if len(m.Entries) == 0 {
		match = min(match, n.log.durable)
	}
	reply := n.replies.take()
	reply.Term, reply.Success, reply.Prev, reply.Match = n.term, true, m.Prev.Index, match
	reply.ReplyHeader = n.echo(m.Round, m.Sent)
	n.send(from, reply, n.log.writeOf(match))
}

// wellFormed reports whether the entries continue Prev without a gap and contain only valid
// configurations.
func (m *AppendEntries) wellFormed() bool {
	at := m.Prev
	for i := range m.Entries {
		e := &m.Entries[i]
		if e.Index != at.Index+1 || e.Term < at.Term || e.Term > m.Term {
			return false
		}
		if e.validate() != nil {
			return false
		}
		at = e.Position()
	}
	return true
}

// merge implements Figure 2, AppendEntries 3 and 4: remove conflicting entries, add new ones,
// and keep the rest. It returns false if that would remove a committed entry.
func (n *Node) merge(entries []Entry) bool {
	for i := range entries {
		e := &entries[i]
		t, ok := n.log.term(e.Index)
		if ok && !n.config.Rules.MustTruncate(t, e.Term) {
			continue
		}
		if ok {
			if e.Index <= n.commit {
				n.broken = e.Index
				return false
			}
			entries = n.withTail(entries)
			n.truncate(e.Index - 1)
		}
		n.log.append(entries[i:])
		n.writeEntries(entries[i:])
		n.noteConfigurations(entries[i:])
		return true
	}
	return true
}

// withTail appends the entries that follow a conflict in the log, if a replaced rule keeps
// them.
func (n *Node) withTail(entries []Entry) []Entry {
	last := entries[len(entries)-1].Index
	if n.config.Rules.ConflictRemovesTail() || n.log.last().Index <= last {
		return entries
	}
	return slices.Concat(entries, n.log.between(last, n.log.last().Index))
}

// truncate removes the entries after last.
func (n *Node) truncate(last Index) {
	n.log.truncate(last)
	n.write(Truncate{n.log.last()})
	n.forgetConfigurations(last)
}

// appendEntriesReply implements Figure 2, Leaders: advance after a success, and try an earlier
// entry after a failure.
func (n *Node) appendEntriesReply(from ID, m *AppendEntriesReply) {
	p := n.acceptReply(from, m.Term, m.ReplyHeader)
	if p == nil {
		return
	}
	switch {
	case m.Match > n.log.last().Index:
		n.ignore(Malformed)
		return
	case m.Success:
		p.accept(m.Match, n.log.first())
	default:
		n.backtrack(p, m)
	}
	n.afterReply(p)
}

// acceptReply processes the common fields of a reply. It returns nil if the reply must be
// ignored.
func (n *Node) acceptReply(from ID, term Term, e ReplyHeader) *progress {
	p := n.progressOf(from)
	switch {
	case term != n.term || n.role != Leader:
		n.ignore(Stale)
		return nil
	case p == nil:
		n.ignore(UnknownSender)
		return nil
	case !p.observeIncarnation(e):
		n.ignore(Stale)
		return nil
	}
	p.heard = n.now
	p.round = max(p.round, min(e.Round, n.lead.round))
	p.sent = max(p.sent, min(e.Sent, n.now))
	return p
}

// afterReply continues the work that a reply may have unblocked.
func (n *Node) afterReply(p *progress) {
	id := p.id
	if p.match > n.commit {
		n.advanceCommit()
	}
	if len(n.reads.queue) > 0 {
		n.serveReads()
	}
	if len(n.members.Promoting) > 0 {
		n.reconfigure()
	}
	if p = n.progressOf(id); p == nil {
		return // this member has stepped down, or the other was removed
	}
	n.replicate(p)
	if p.id == n.lead.transfer.to {
		n.tryTransfer(p)
	}
}

// backtrack moves next back after a rejection, unless a later reply has made it obsolete
// (§5.3).
func (n *Node) backtrack(p *progress, m *AppendEntriesReply) {
	if p.state == snapshotting || m.Prev <= p.match || m.Prev >= p.next ||
		p.state == probing && m.Prev != p.next-1 {
		n.ignore(Stale)
		return
	}
	next := m.Prev
	switch {
	case n.config.Options.FastBacktrack:
		next = min(next, n.skipConflict(m.Conflict))
	case p.state == replicating:
		// Pipelining advanced next optimistically (thesis §10.2.2). Stepping back from there would cost a round trip
		// per entry in flight, each time that a message is lost or overtaken.
		next = p.match + 1
	}
	p.probe(next)
}

// skipConflict returns the next index to try: the one after our last entry of the conflicting
// term, or the follower's first index of that term if we have none (§5.3).
func (n *Node) skipConflict(c Position) Index {
	if c.Term == 0 {
		return c.Index
	}
	after := n.log.firstOfTerm(c.Term + 1)
	if t, _ := n.log.term(after - 1); t == c.Term {
		return after
	}
	return c.Index
}

// progressOf returns the progress of a member, nil if this member does not lead or does not
// know the other.
func (n *Node) progressOf(id ID) *progress {
	if n.role != Leader {
		return nil
	}
	for i := range n.lead.progress {
		if p := &n.lead.progress[i]; p.id == id {
			return p
		}
	}
	return nil
}
