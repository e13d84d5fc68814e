package raft

// incomingSnapshot is a snapshot that this member is receiving (Figure 13).
type incomingSnapshot struct {
	snapshot Snapshot
	// offset counts the snapshot bytes received so far. It never exceeds the file's size (invariant 12).
	offset uint64
	// from is the leader that is sending the snapshot.
	from ID
}

// handleSnapshotTaken compacts the log after a local snapshot (§7). It persists a checkpoint record (Base), which
// makes all earlier WAL records obsolete.
func (n *Node) handleSnapshotTaken(in SnapshotTaken) {
	t, isInLog := n.log.term(in.Index)
	if !isInLog || in.Index > n.delivered || in.Index <= n.snapshot.Last.Index {
		n.ignore(Stale)
		return
	}

	// §7: a snapshot includes the configuration as of its last entry.
	atSnapshot := n.configurations[n.findConfiguration(in.Index)].Configuration
	members := n.config.Rules.SnapshotMembers(atSnapshot, n.newestConfiguration().Configuration)
	n.snapshot = Snapshot{Last: Position{t, in.Index}, Members: members, Size: in.Size, Checksum: in.Checksum}
	n.writeBase()
	n.compact(n.compactionIndex())
}

// Discard frees the memory of the entries up to i, which must have been applied, although no snapshot has them. They
// stay in the WAL. It is only for a member that never has peers: until a snapshot reaches i, invariant 11 does not
// hold, and Base panics. Like Step, it invalidates the previous Output.
func (n *Node) Discard(i Index) {
	n.compact(i)
	n.releaseBuffers() // an idle member might not step again for a long time
}

// compactionIndex returns the last index to compact: normally the snapshot's index minus KeepEntries. More entries are
// kept for a follower that is catching up from an older snapshot, so that it does not need a second one. They are also
// kept for a lagging follower that has forwarded proposals, because a snapshot lacks their results.
func (n *Node) compactionIndex() Index {
	last := n.snapshot.Last.Index
	usual := last - min(last, Index(n.config.KeepEntries))

	removable := usual
	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		reached := max(p.match, p.pendingSnapshot.Last.Index)
		switch {
		case reached >= usual && p.state != snapshotting:
			// The follower has caught up.
			p.pendingSnapshot = Snapshot{}
			p.offset = 0
		case !n.isReceiving(p) || reached+Index(n.config.MaxKeepEntries) < last:
			// The follower is unresponsive or too far behind to keep entries for it.
		case p.pendingSnapshot.Last.Index > 0 || n.forwards.has(p.id):
			removable = min(removable, reached)
		}
	}
	return removable
}

// isReceiving reports whether follower p is worth waiting for in a snapshot transfer: it has received a chunk, or has
// replied within an election timeout.
func (n *Node) isReceiving(p *progress) bool {
	return p.offset > 0 || n.now < p.lastContact+n.config.MinElectionTimeout
}

// writeBase queues a checkpoint of all persistent Raft state (a Base record) for the WAL, and returns its
// Write.Number. The checkpoint is a single record so that a crash can't leave only a part of it.
func (n *Node) writeBase() uint64 {
	return n.write(n.Base())
}

// compact removes the entries up to i, and the configurations that were replaced by then.
func (n *Node) compact(i Index) {
	n.log.compact(i)
	n.hasCompacted = true

	n.configurations = n.configurations[n.findConfiguration(n.log.base.Index):]
}

// sendSnapshot sends follower p the next chunk, unless one is in flight. A transfer that is making progress
// switches to a newer snapshot only if it must.
func (n *Node) sendSnapshot(p *progress) {
	outdated := !n.isReceiving(p) && !p.pendingSnapshot.sameFile(&n.snapshot)
	if p.state != snapshotting || outdated || n.mustSwitchSnapshot(p) {
		p.becomeSnapshotting(n.snapshot)
		if n.snapshot.Size > maxProbeBytes {
			// Probe with an empty chunk first. The follower may be down, or have a part of the file already.
			n.sendChunk(p, 0)
			p.awaitsReply = true
		}
	}

	if !p.awaitsReply && p.offset < p.pendingSnapshot.Size {
		p.awaitsReply = true
		p.chunkSentAt = n.now
		n.sendChunk(p, n.config.MaxChunk)
	}
}

// mustSwitchSnapshot reports whether follower p needs the newest snapshot instead of the one that it is receiving,
// because that is unreadable, or the entries after it were compacted.
func (n *Node) mustSwitchSnapshot(p *progress) bool {
	isReplaced := p.isUnreadable && !p.pendingSnapshot.sameFile(&n.snapshot)
	return isReplaced || p.pendingSnapshot.Last.Index < n.log.base.Index
}

// handleSnapshotUnreadable marks the transfers in progress. They continue until there is another snapshot, because
// starting again with the same file would only repeat its readable chunks.
func (n *Node) handleSnapshotUnreadable() {
	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		p.isUnreadable = p.state == snapshotting
	}
}

// sendChunk sends follower p up to maxBytes of its snapshot. An empty chunk only asks how much has arrived.
func (n *Node) sendChunk(p *progress, maxBytes int) {
	length := min(uint64(maxBytes), p.pendingSnapshot.Size-p.offset)
	n.send(p.id, &InstallSnapshot{
		Term: n.term, Snapshot: p.pendingSnapshot, Offset: p.offset, Length: length, Round: n.lead.round, Sent: n.now,
	})
}

// Snapshots returns the snapshots whose files the member may still need: the newest one, and
// those that a leader is sending. Other files can be deleted once all writes are durable.
func (n *Node) Snapshots() []Snapshot {
	list := []Snapshot{n.snapshot}
	for i := range n.lead.progress {
		if p := &n.lead.progress[i]; p.state == snapshotting && !p.pendingSnapshot.sameFile(&n.snapshot) {
			list = append(list, p.pendingSnapshot)
		}
	}
	return list
}

// handleInstallSnapshot implements Figure 13, InstallSnapshot RPC, receiver.
func (n *Node) handleInstallSnapshot(from ID, m *InstallSnapshot) {
	// InstallSnapshot 1: reject an earlier term.
	if m.Term < n.term {
		n.ignore(Stale)
		n.send(from, &InstallSnapshotReply{
			Term: n.term, Checksum: m.Snapshot.Checksum, ReplyHeader: n.staleReplyHeader(),
		})
		return
	}

	if n.role == Leader || !m.wellFormed() {
		n.ignore(Malformed)
		return
	}
	n.recordLeaderContact(m.Term, from)
	header := n.replyHeader(m.Round, m.Sent)

	// InstallSnapshot 6: keep a log that has the snapshot's last entry. Checking that first saves the transfer.
	last := m.Snapshot.Last
	if n.isSnapshotRedundant(last) {
		n.commitTo(min(last.Index, n.log.last.Index))
		n.replySnapshot(from, &m.Snapshot, m.Snapshot.Size, last.Index, header)
		return
	}

	n.receiveChunk(from, m, header)
}

// isSnapshotRedundant reports whether a snapshot need not be installed, because its final entry, lastIncluded, is
// already committed or in the log.
func (n *Node) isSnapshotRedundant(lastIncluded Position) bool {
	return lastIncluded.Index <= n.commit || n.config.Rules.SnapshotIsRedundant(n.log.contains(lastIncluded))
}

// wellFormed reports whether m's chunk lies within the snapshot file, and the snapshot's metadata is valid.
func (m *InstallSnapshot) wellFormed() bool {
	s := &m.Snapshot
	validChunk := m.Length == uint64(len(m.Data)) && m.Offset <= s.Size && m.Length <= s.Size-m.Offset
	validLast := s.Last.Index > 0 && s.Last.Index <= maxIndex && s.Last.Term <= m.Term
	return validChunk && validLast && s.Members.Validate() == nil
}

// receiveChunk passes m's snapshot chunk to the driver if it continues the file, and replies with the next
// offset. An interrupted transfer of the same file resumes, even under another leader.
func (n *Node) receiveChunk(from ID, m *InstallSnapshot, header ReplyHeader) {
	// InstallSnapshot 2: a chunk of another snapshot starts a new file.
	in := &n.incoming
	if !in.snapshot.sameFile(&m.Snapshot) {
		*in = incomingSnapshot{snapshot: m.Snapshot}
	}
	in.from = from

	// InstallSnapshot 3: write the data at its offset. An empty chunk counts only if it is the whole file.
	if m.Offset == in.offset && (m.Length > 0 || m.Snapshot.Size == 0) {
		n.out.Chunks = append(n.out.Chunks, Chunk{m.Snapshot, m.Offset, m.Data})
		in.offset += m.Length
	}

	// InstallSnapshot 4: reply, and wait for more chunks.
	n.replySnapshot(from, &m.Snapshot, in.offset, 0, header)
}

// handleSnapshotReceived installs a snapshot once its whole file is durable. The reply echoes no heartbeat round,
// because the last chunk may be from an earlier term.
func (n *Node) handleSnapshotReceived(in SnapshotReceived) {
	sender := n.incoming.from
	isComplete := n.incoming.snapshot.sameFile(&in.Snapshot) && n.incoming.offset >= in.Snapshot.Size
	if sender == 0 || !isComplete {
		n.ignore(Stale)
		return
	}
	n.incoming = incomingSnapshot{}

	header := n.replyHeader(0, 0)
	if !in.OK {
		n.replySnapshot(sender, &in.Snapshot, 0, 0, header) // the leader starts again after its next heartbeat
		return
	}

	// InstallSnapshot 6, again: the log may have grown while the file was written.
	last := in.Snapshot.Last
	if n.isSnapshotRedundant(last) {
		n.commitTo(min(last.Index, n.log.last.Index))
	} else {
		n.installSnapshot(in.Snapshot)
	}
	n.replySnapshot(sender, &in.Snapshot, in.Snapshot.Size, last.Index, header)
}

// installSnapshot replaces the whole log and the state machine by a snapshot (Figure 13).
func (n *Node) installSnapshot(s Snapshot) {
	n.adoptSnapshot(s)

	// InstallSnapshot 7: discard the entire log.
	if !n.config.Rules.InstallKeepsLog(n.log.last.Index, s.Last.Index) {
		n.log.reset(s.Last)
		n.hasCompacted = true
	}
	n.log.trackWrite(n.writeBase(), s.Last.Index)

	// InstallSnapshot 8: the driver resets the state machine.
	n.out.Installed = &s
}

// adoptSnapshot makes s this member's starting point: its entries count as committed and applied, and its
// configuration is the only one.
func (n *Node) adoptSnapshot(s Snapshot) {
	n.snapshot = s
	n.commit = s.Last.Index
	n.delivered = s.Last.Index

	n.configurations = []configurationEntry{{index: s.Last.Index, Configuration: s.Members}}
	n.members = s.Members
	n.membersIndex = s.Last.Index
}

// replySnapshot sends an InstallSnapshotReply for s. nextOffset is the next byte that this member expects. matchIndex
// is 0 until s is installed.
func (n *Node) replySnapshot(leaderID ID, s *Snapshot, nextOffset uint64, matchIndex Index, header ReplyHeader) {
	reply := &InstallSnapshotReply{
		Term: n.term, Checksum: s.Checksum, Offset: nextOffset, Match: matchIndex, ReplyHeader: header,
	}
	n.sendAfter(leaderID, reply, n.log.writeCovering(min(matchIndex, n.log.last.Index)))
}

// handleInstallSnapshotReply sends the next chunk, or resumes log replication if the snapshot is installed.
func (n *Node) handleInstallSnapshotReply(from ID, m *InstallSnapshotReply) {
	p := n.acceptReply(from, m.Term, m.Match, m.ReplyHeader)
	if p == nil {
		return
	}

	switch {
	case m.Match > 0:
		p.becomeReplicating(m.Match, n.log.first())
	case p.state == snapshotting && m.Checksum == p.pendingSnapshot.Checksum && m.Offset <= p.pendingSnapshot.Size:
		// If the offset has grown, send the next chunk. If a later heartbeat finds that it has not, send the same one
		// again. Other replies are old or duplicated, and must trigger no chunk, or the chunks would multiply.
		hasArrived := m.Offset > p.offset
		isFromLaterHeartbeat := m.Sent > p.chunkSentAt
		if hasArrived || isFromLaterHeartbeat {
			p.offset = m.Offset
			p.awaitsReply = false
		}
	default:
		n.ignore(Stale)
	}

	n.afterReply(p, newsOfLog)
}
