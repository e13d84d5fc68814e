package raft

import (
	"fmt"
	"slices"
	"time"
)

// leaderState is a leader's state, created anew for each term (Figure 2, volatile state on leaders).
type leaderState struct {
	// progress holds the replication state of every other member, by ascending ID.
	progress []progress
	// nextHeartbeat is when the next heartbeat is due (§5.2).
	nextHeartbeat time.Duration
	// nextQuorumCheck is when the leader next checks whether it hears from a majority (thesis §6.2).
	nextQuorumCheck time.Duration
	// round numbers the latest round of heartbeats sent to confirm leadership for ReadIndex (thesis §6.4).
	round uint64
	// uncommitted is the total payload of the uncommitted log entries, in bytes (invariant 13).
	uncommitted int
	transfer    leaderTransfer
	// committedBy is the configuration whose quorum last advanced the commit index.
	committedBy Configuration
	// catchUp tracks whether the learners awaiting promotion replicate fast enough to become voters (thesis §4.2.1).
	catchUp catchUpRound
	// leaseEnded is set once a leadership transfer has voided the read lease. Reads then need a round of heartbeats.
	leaseEnded bool
}

// nextWake returns when the leader's next timer expires.
func (l *leaderState) nextWake() time.Duration {
	due := min(l.nextHeartbeat, l.nextQuorumCheck)
	if l.transfer.to != 0 {
		due = min(due, l.transfer.deadline)
	}
	return due
}

// becomeLeader implements Figure 2, Leaders, upon election: send heartbeats at once. With the option NoOp, an empty
// entry of the new term makes it possible to commit the entries of earlier terms (§8).
func (n *Node) becomeLeader() {
	n.role = Leader
	n.leader = n.config.ID
	n.forwards = nil
	n.incoming = incomingSnapshot{} // a leader has all committed entries (§5.4), and commits only by counting
	n.lead = leaderState{
		nextQuorumCheck: n.now + n.config.MinElectionTimeout,
		// Figure 2: nextIndex starts after the leader's last entry, and matchIndex at 0.
		progress: n.progressFor(n.members, nil, n.log.last.Index+1),
		// Uncommitted entries of earlier leaders count toward Config.MaxUncommittedBytes too.
		uncommitted: n.log.dataSize(n.commit, n.log.last.Index),
	}

	if n.config.Options.NoOp {
		n.appendAsLeader(Entry{Kind: NoOp})
	}
	n.heartbeat()
}

// ensureEntryInTerm appends an empty entry if the log has none of this term, so that earlier entries can be
// committed. That is only needed without Options.NoOp.
func (n *Node) ensureEntryInTerm() {
	if n.log.last.Term < n.term {
		n.appendAsLeader(Entry{Kind: NoOp})
		n.replicateAll()
	}
}

// appendAsLeader appends e to the log with the current term and next index, and queues it to be persisted.
func (n *Node) appendAsLeader(e Entry) {
	n.stageEntry(e)
	n.writeStaged(n.log.last.Index)
}

// stageEntry appends e to the in-memory log with the current term and next index. writeStaged persists it.
func (n *Node) stageEntry(e Entry) {
	e.Term = n.term
	e.Index = n.log.last.Index + 1
	n.lead.uncommitted += len(e.Data)
	n.log.add(e)
}

// writeStaged adds the leader's in-memory log entries, starting at index i, to Output.Writes to be persisted.
func (n *Node) writeStaged(i Index) {
	for last := n.log.last.Index; i <= last; {
		entries := n.log.slice(i, int(last-i)+1) // may be fewer than requested
		n.writeEntries(entries)
		i += Index(len(entries))
	}
}

// tickLeader runs the leader's expired timers.
func (n *Node) tickLeader() {
	n.tickTransfer()
	if n.now >= n.lead.nextQuorumCheck {
		n.lead.nextQuorumCheck = n.now + n.config.MinElectionTimeout
		n.checkQuorum()
	}
	if n.role == Leader && n.now >= n.lead.nextHeartbeat { // checkQuorum may have made it step down
		n.heartbeat()
	}
}

// checkQuorum steps down if no majority has replied for an election timeout (thesis §6.2).
func (n *Node) checkQuorum() {
	heard := quorumValue(n, n.now, func(p *progress) time.Duration { return p.lastContact })
	if n.config.Options.CheckQuorum && n.now >= heard+n.config.MinElectionTimeout {
		n.becomeFollower(n.term, 0)
	}
}

// heartbeat sends a message to every follower (§5.2).
func (n *Node) heartbeat() {
	n.lead.nextHeartbeat = n.now + n.config.HeartbeatInterval

	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		if p.hasCheapProbe() {
			p.paused = false // it may have been lost
		}
		n.sendHeartbeat(p)
	}
}

// sendHeartbeat sends follower p at least one message. That carries entries if p may receive some, unless
// EmptyHeartbeat is set.
func (n *Node) sendHeartbeat(p *progress) {
	sent := len(n.out.Sends)
	if p.next < n.log.first() || !n.config.Options.EmptyHeartbeat {
		// Heartbeats get room for one more message. On a slow link they then carry the entries, which saves headers.
		n.replicateBeyond(p, p.window.messageBytes(&n.config))
	}

	switch {
	case len(n.out.Sends) > sent:
	case p.state == snapshotting:
		n.sendChunk(p, p.nextOffset(), 0)
	default:
		n.sendAppend(p, p.next, nil)
	}
}

// replicateAll sends every follower the entries that it lacks, as far as flow control allows.
func (n *Node) replicateAll() {
	for i := range n.lead.progress {
		n.replicate(&n.lead.progress[i])
	}
}

// replicate sends a follower the entries that it lacks, up to the limits in Config, or a snapshot if the log no longer
// contains them. It also sends the commit index if no message with entries did.
func (n *Node) replicate(p *progress) { n.replicateBeyond(p, 0) }

// replicateBeyond is like replicate, but lets extraBytes more of entries queue up on the link.
func (n *Node) replicateBeyond(p *progress, extraBytes int) {
	p.window.forgetIfIdle(&n.config, n.now)
	if p.next < n.log.first() {
		n.sendSnapshot(p) // §7
		return
	}

	// A leader that probes has one message outstanding, and leaves nextIndex alone until the reply.
	if n.config.Options.StopAndWait && len(p.window.segments) == 0 {
		p.state = probing
	}

	// Figure 2, Leaders: if the last log index ≥ nextIndex, send the entries from nextIndex on.
	for p.canSend(&n.config, extraBytes) && p.next <= n.log.last.Index {
		entries, s := n.nextBatch(p)
		isSearching := p.state == probing && p.match+1 < p.next && !n.config.Options.FastBacktrack
		if isSearching && s.size > maxCheapBytes {
			entries, s.size = nil, 0 // there may be a probe for every entry, and nearly all are rejected
		}
		p.trackSent(s)
		n.sendAppend(p, Index(s.start)+1, entries)
	}

	// Don't make the follower wait for the next heartbeat before it can apply what it has.
	if p.sentCommit < min(n.commit, p.match) {
		n.sendAppend(p, p.next, nil)
	}
}

// nextBatch returns as many entries from p.next on as fit in one AppendEntries, and their segment.
func (n *Node) nextBatch(p *progress) ([]Entry, segment) {
	entries := n.log.slice(p.next, n.config.MaxEntries)
	maxSize := p.window.messageBytes(&n.config)
	s := segment{start: uint64(p.next - 1), sentAt: n.now}
	for k := range entries {
		e := &entries[k]
		payload, size := s.payload+len(e.Data), s.size+e.WireSize()
		if k > 0 && (payload > n.config.MaxMessageBytes || size > maxSize) { // the first may be too large
			return entries[:k:k], s
		}
		s.end, s.payload, s.size = uint64(e.Index), payload, size
	}
	return entries, s
}

// sendAppend sends an AppendEntries that starts at index first.
func (n *Node) sendAppend(p *progress, first Index, entries []Entry) {
	prev := Position{Index: first - 1}
	prev.Term, _ = n.log.term(prev.Index)

	// The follower will commit no further than the end of this message (AppendEntries 5).
	end := prev.Index + Index(len(entries))
	p.sentCommit = max(p.sentCommit, min(n.commit, end))
	n.send(p.id, n.appendMessage(prev, entries, len(entries) > 0 && n.isBulk(p)))
}

// isBulk reports whether entries are pipelined to follower p, and are too many to send them again after a rejection.
func (n *Node) isBulk(p *progress) bool {
	isMuch := p.window.size > maxCheapBytes || n.log.last.Index-p.match > maxCheapEntries
	return isMuch && p.state == replicating && len(p.window.segments) > 0
}

// appendMessage returns an AppendEntries with entries after prev. It reuses the previous message if that is identical,
// so that followers at the same index share one allocation.
func (n *Node) appendMessage(prev Position, entries []Entry, isBulk bool) *AppendEntries {
	m := n.appends.newest()
	sameEntries := m != nil && m.Term == n.term && m.Prev == prev && len(m.Entries) == len(entries)
	if sameEntries && m.Commit == n.commit && m.Round == n.lead.round && m.Sent == n.now && m.Bulk == isBulk {
		return m
	}

	m = n.appends.alloc()
	m.Term = n.term
	m.Prev = prev
	m.Entries = entries
	m.Commit = n.commit
	m.Round = n.lead.round
	m.Sent = n.now
	m.Bulk = isBulk
	return m
}

// recordLeaderContact becomes a follower of leader in term, and resets the election timer (§5.2).
func (n *Node) recordLeaderContact(term Term, leader ID) {
	if n.term != term || n.leader != leader || n.role != Follower {
		n.becomeFollower(term, leader)
	}
	n.election.lastLeaderContact = n.now
	n.resetElectionTimer()
}

// handleAppendEntries implements Figure 2, AppendEntries RPC, receiver.
func (n *Node) handleAppendEntries(from ID, m *AppendEntries) {
	rules := &n.config.Rules

	// AppendEntries 1: reject an earlier term. The reply tells a deposed leader the current one (§5.1).
	if m.Term < n.term {
		n.ignore(Stale)
		if rules.RepliesToStaleTerm() {
			n.send(from, &AppendEntriesReply{Term: n.term, Prev: m.Prev.Index, ReplyHeader: n.staleReplyHeader()})
		}
		return
	}

	// The sender leads the current term, so this member can't (Election Safety), and a candidate gives up (§5.2).
	if n.role == Leader || !m.wellFormed() {
		n.ignore(Malformed)
		return
	}
	n.recordLeaderContact(m.Term, from)

	// AppendEntries 2: reject unless the log contains the entry before the new ones (§5.3).
	if m.Prev.Index < n.log.base.Index {
		// That entry was compacted and can't be compared. But committed entries match the leader's (§5.4.3).
		n.acknowledge(from, m, n.commit)
		return
	}
	if term, exists := n.log.term(m.Prev.Index); !exists || !rules.PrevMatches(term, m.Prev.Term) {
		n.reject(from, m)
		return
	}

	// AppendEntries 3 and 4: remove conflicting entries, and append the new ones.
	entries := n.withBuffered(m.Entries)
	if len(entries) > 0 && !n.mergeEntries(entries) {
		return
	}
	verified := m.Prev.Index + Index(len(entries))
	if verified < n.log.last.Index && rules.TruncatesAfterAppend(len(m.Entries)) {
		n.truncate(verified) // only with an injected bug
	}

	// AppendEntries 5. Entries after verified may differ from the leader's: neither commit nor acknowledge them.
	last := n.log.last.Index
	n.commitTo(min(rules.CommitBound(m.Commit, m.Prev.Index, verified, last), last))
	n.acknowledge(from, m, rules.AckIndex(m.Prev.Index, verified, last))
}

// reject replies that the log lacks the entry before those of m. If m is part of a bulk transfer and has merely come
// too early, its entries are kept until the gap is filled.
func (n *Node) reject(leaderID ID, m *AppendEntries) {
	reply := &AppendEntriesReply{
		Term: n.term, Prev: m.Prev.Index, Conflict: n.log.conflictHint(m.Prev.Index),
		ReplyHeader: n.replyHeader(m.Round, m.Sent),
	}
	if m.Bulk && m.Prev.Index > n.log.last.Index {
		start := uint64(m.Prev.Index)
		early := piece[AppendEntries]{start: start, end: start + uint64(len(m.Entries)), data: *m}
		for i := range m.Entries {
			early.payload += len(m.Entries[i].Data)
		}
		reply.Buffered = n.earlyEntries.add(&n.config, early)
	}
	n.send(leaderID, reply)
}

// withBuffered returns entries, followed by those that the same leader has sent later but that arrived earlier.
func (n *Node) withBuffered(entries []Entry) []Entry {
	entries = slices.Clip(entries) // the message is shared
	for len(entries) > 0 && len(n.earlyEntries) > 0 {
		last := entries[len(entries)-1].Position()
		next, ok := n.earlyEntries.take(uint64(last.Index))
		if !ok {
			break
		}

		// AppendEntries 2, for the part of that message that is new.
		prev, overlap := next.data.Prev, last.Index-next.data.Prev.Index
		if overlap > 0 {
			prev = next.data.Entries[overlap-1].Position()
		}
		if prev == last {
			entries = append(entries, next.data.Entries[overlap:]...)
		}
	}
	return entries
}

// commitTo raises a follower's commit index to i, if i is higher (Figure 2, AppendEntries 5).
func (n *Node) commitTo(i Index) {
	if i > n.commit {
		n.commit = i
		n.refreshMembers()
		if n.incoming.snapshot.Last.Index <= i {
			n.incoming.earlyChunks = nil // that snapshot is redundant now, so the gap will never be filled
		}
	}
}

// acknowledge replies to m that the log matches up to matchIndex, once those entries are durable. A heartbeat gets an
// immediate reply, capped at the durable index, so that a slow disk does not look like a failed member.
func (n *Node) acknowledge(leaderID ID, m *AppendEntries, matchIndex Index) {
	if len(m.Entries) == 0 {
		matchIndex = min(matchIndex, n.log.durable)
	}
	if last := n.log.last.Index; matchIndex > last { // only with a wrong Rules.AckIndex
		panic(fmt.Sprintf("it acknowledges index %d, but its log ends at %d", matchIndex, last))
	}

	reply := n.replies.alloc()
	reply.Term = n.term
	reply.Success = true
	reply.Prev = m.Prev.Index
	reply.Match = matchIndex
	reply.ReplyHeader = n.replyHeader(m.Round, m.Sent)
	n.sendAfter(leaderID, reply, n.log.writeCovering(matchIndex))
}

// wellFormed reports whether the entries continue Prev without a gap and contain only valid configurations.
func (m *AppendEntries) wellFormed() bool {
	prev := m.Prev
	for i := range m.Entries {
		e := &m.Entries[i]
		if !e.canFollow(prev, m.Term) || e.validate() != nil {
			return false
		}
		prev = e.Position()
	}
	return true
}

// mergeEntries implements Figure 2, AppendEntries 3 and 4: remove conflicting entries, add new ones,
// and keep the rest. It returns false if that would remove a committed entry.
func (n *Node) mergeEntries(entries []Entry) bool {
	for i := range entries {
		e := &entries[i]
		term, exists := n.log.term(e.Index)
		if exists && !n.config.Rules.MustTruncate(term, e.Term) {
			// The log has this entry already. Truncating here would let a late message remove acknowledged entries.
			continue
		}

		// AppendEntries 3: the same index with another term is a conflict. Remove that entry and all after it (§5.3).
		if exists {
			if e.Index <= n.commit {
				if n.config.Rules.KeepsCommitted() {
					n.committedConflict = e.Index // Leader Completeness rules this out; see invariant 8
					return false
				}
				n.commit, n.delivered = e.Index-1, min(n.delivered, e.Index-1) // only with an injected bug
			}
			entries = n.withTail(entries)
			n.truncate(e.Index - 1)
		}

		// AppendEntries 4: this entry and all after it are new.
		n.log.append(entries[i:])
		n.writeEntries(entries[i:])
		n.trackConfigurations(entries[i:])
		return true
	}
	return true
}

// withTail returns entries unchanged, unless an injected bug disables Rules.ConflictRemovesTail. Then it appends the
// existing log entries after them, so that those survive the truncation.
func (n *Node) withTail(entries []Entry) []Entry {
	last := entries[len(entries)-1].Index
	if n.config.Rules.ConflictRemovesTail() || n.log.last.Index <= last {
		return entries
	}
	return slices.Concat(entries, n.log.between(last, n.log.last.Index))
}

// truncate removes the log entries after lastIndex.
func (n *Node) truncate(lastIndex Index) {
	n.log.truncate(lastIndex)
	n.write(Truncate{n.log.last})
	n.truncateConfigurations(lastIndex)
}

// handleAppendEntriesReply implements Figure 2, Leaders: advance after a success, and try an earlier
// entry after a failure.
func (n *Node) handleAppendEntriesReply(from ID, m *AppendEntriesReply) {
	p := n.acceptReply(from, m.Term, m.Match, m.ReplyHeader)
	if p == nil {
		return
	}

	switch {
	case m.Success && n.config.Options.StopAndWait && p.hasCheapProbe() && m.Match < p.next:
		// This is not the reply to the outstanding message. If it released another, the messages would multiply.
		p.match = max(p.match, m.Match)
	case m.Success:
		p.advanceMatch(&n.config, receipt{m.ReplyHeader, uint64(m.Prev), uint64(m.Match)}, n.log.first(), n.now)
	case n.isGapInWindow(p, m):
		n.resendEntries(p, receipt{m.ReplyHeader, uint64(m.Prev), uint64(m.Conflict.Index - 1)})
	default:
		n.backtrack(p, m)
	}

	n.afterReply(p)
}

// acceptReply updates the contact time and heartbeat round of followerID, and returns its progress. It returns nil if
// the reply is stale, from a non-member, or claims a match beyond the end of the log.
func (n *Node) acceptReply(followerID ID, term Term, match Index, header ReplyHeader) *progress {
	p := n.progressOf(followerID)
	switch {
	case term != n.term || n.role != Leader:
		n.ignore(Stale)
		return nil
	case p == nil:
		n.ignore(UnknownSender)
		return nil
	case !p.observeIncarnation(header):
		n.ignore(Stale)
		return nil
	}

	p.lastContact = n.now
	if 0 < header.Sent && header.Sent <= n.now { // not every reply echoes a send time
		p.window.observeRoundTrip(n.now - header.Sent)
	}
	p.ackedRound = max(p.ackedRound, min(header.Round, n.lead.round)) // a reply can't confirm what was not sent yet
	p.ackedSendTime = max(p.ackedSendTime, min(header.Sent, n.now))

	if match > n.log.last.Index {
		n.ignore(Malformed)
		return nil
	}
	return p
}

// afterReply resumes what a reply from follower p may have unblocked: commits, reads, learner promotion, replication
// and leadership transfer.
func (n *Node) afterReply(p *progress) {
	id := p.id
	if p.match > n.commit {
		n.advanceCommit()
	}
	if len(n.reads.queue) > 0 {
		n.serveReads()
	}
	if len(n.members.Promoting) > 0 {
		n.advanceChange()
	}

	// Look p up again, because a new configuration replaces the list that it points into.
	if p = n.progressOf(id); p == nil {
		return // this member has stepped down, or the follower was removed
	}
	n.replicate(p)
	if p.id == n.lead.transfer.to {
		n.tryTransfer(p)
	}
}

// isGapInWindow reports whether the rejection m only shows that some messages of a bulk transfer are late or lost.
func (n *Node) isGapInWindow(p *progress, m *AppendEntriesReply) bool {
	if !n.isBulk(p) || !m.isTooShort() {
		return false
	}
	received := uint64(max(p.match, m.Conflict.Index-1))
	return received >= p.window.segments[0].start && !p.window.hasVanished(received, m.Sent-n.config.MinElectionTimeout)
}

// resendEntries sends follower p those entries of a bulk transfer again that the rejection r proves to be lost.
func (n *Node) resendEntries(p *progress, r receipt) {
	lost, needsCheck := p.window.findLost(r, n.now)
	for _, s := range lost {
		first := Index(max(s.start, r.received)) + 1
		if first < n.log.first() {
			p.becomeProbing(first) // the follower now needs a snapshot
			return
		}
		n.sendAppend(p, first, n.log.between(first-1, Index(s.end)))
	}
	if needsCheck {
		n.sendHeartbeat(p)
	}
}

// backtrack lowers p.next after the rejection m, unless m is stale (§5.3).
func (n *Node) backtrack(p *progress, m *AppendEntriesReply) {
	isOutstanding := p.match < m.Prev && m.Prev < p.next
	isEarlierProbe := p.state == probing && m.Prev != p.next-1
	if p.state == snapshotting || !isOutstanding || isEarlierProbe {
		n.ignore(Stale)
		return
	}

	// Figure 2, Leaders: decrement nextIndex and retry.
	next := m.Prev
	switch {
	case n.config.Options.FastBacktrack:
		next = min(next, n.skipConflict(m.Conflict))
	case p.state == replicating:
		// Pipelining advanced p.next optimistically (thesis §10.2.2). Stepping back from there would cost a round trip
		// per entry in flight, each time that a message is lost or overtaken.
		next = p.match + 1
	}
	p.becomeProbing(next)

	// A log that is just much too short nearly always matches, so don't spend a round trip on a probe.
	if n.config.Options.FastBacktrack && m.isTooShort() && n.log.last.Index >= p.next+maxCheapEntries {
		p.state = replicating
	}
}

// isTooShort reports whether m is a rejection by a follower whose log ends before Prev, at Conflict.Index-1.
func (m *AppendEntriesReply) isTooShort() bool { return m.Conflict.Term == 0 && m.Conflict.Index > 0 }

// skipConflict returns the next index to try: the one after our last entry of the conflicting
// term, or the follower's first index of that term if we have none (§5.3).
func (n *Node) skipConflict(conflict Position) Index {
	if conflict.Term == 0 {
		return conflict.Index // the follower's log is too short
	}

	after := n.log.firstOfTerm(conflict.Term + 1)
	if t, _ := n.log.term(after - 1); t == conflict.Term {
		return after
	}
	return conflict.Index
}

// progressOf returns the progress of follower id, or nil if this member does not lead or id is not a follower.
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
