package raft

// incoming is a snapshot that this member is receiving (Figure 13).
type incoming struct {
	snapshot Snapshot
	// offset is how many bytes have arrived. Invariant 12: offset ≤ size.
	offset uint64
	// from is the leader that sends it.
	from ID
}

// snapshotTaken compacts the log (§7). It writes a Base with all entries after the snapshot, so
// that older records are no longer needed.
func (n *Node) snapshotTaken(in SnapshotTaken) {
	if in.Index > n.delivered || in.Index <= n.snapshot.Last.Index {
		n.ignore(Stale)
		return
	}
	t, _ := n.log.term(in.Index)
	n.snapshot = Snapshot{
		Last: Position{t, in.Index}, Members: n.snapshotMembers(in.Index), Size: in.Size, Checksum: in.Checksum,
	}
	n.writeBase()
	n.compact(n.removable())
}

// removable returns the last index that can be removed from the log: all up to the snapshot but
// the last KeepEntries. While a snapshot travels, the entries after it stay, too, until its
// receiver has caught up. Otherwise it would need another snapshot, and so on for ever. So do the
// entries that a responsive follower lacks if it forwards proposals: a snapshot would not tell it
// the results for which its clients wait.
func (n *Node) removable() Index {
	last := n.snapshot.Last.Index
	usual := last - min(last, Index(n.config.KeepEntries))
	removable := usual
	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		has := max(p.match, p.sending.Last.Index)
		switch {
		case has >= usual && p.state != snapshotting:
			p.sending, p.offset = Snapshot{}, 0 // it has caught up
		case !n.isReceiving(p) || has+Index(n.config.MaxKeepEntries) < last: // not worth waiting for
		case p.sending.Last.Index > 0 || n.forwards.has(p.id):
			removable = min(removable, has)
		}
	}
	return removable
}

// isReceiving reports whether a follower takes part in the transfer of a snapshot: it has
// received a part, and may return for the rest, or it has answered within an election time-out.
func (n *Node) isReceiving(p *progress) bool {
	return p.offset > 0 || n.now < p.heard+n.config.MinElectionTimeout
}

// snapshotMembers returns the configuration for a snapshot that ends at i.
func (n *Node) snapshotMembers(i Index) Configuration {
	newest := n.configurations[len(n.configurations)-1].Configuration
	return n.config.Rules.SnapshotMembers(n.configurationAt(i), newest)
}

// writeBase writes the complete state as a single record. With several records, a crash between
// them would leave an incomplete log.
func (n *Node) writeBase() uint64 {
	return n.write(n.Base())
}

// compact removes the entries up to i, and the configurations that were replaced by then.
func (n *Node) compact(i Index) {
	n.log.compact(i)
	k := 0
	for k+1 < len(n.configurations) && n.configurations[k+1].index <= n.log.base.Index {
		k++
	}
	n.configurations = n.configurations[k:]
}

// sendChunk sends the next chunk of a snapshot, unless one is in flight. A newer snapshot does not
// replace the one that a follower is receiving, as long as the log continues after it.
func (n *Node) sendChunk(p *progress) {
	outdated := !n.isReceiving(p) && !p.sending.same(&n.snapshot)
	if p.state != snapshotting || outdated || p.sending.Last.Index < n.log.base.Index {
		p.snapshot(n.snapshot)
	}
	if p.paused {
		return
	}
	p.paused = true
	n.send(p.id, &InstallSnapshot{
		Term: n.term, Snapshot: p.sending, Offset: p.offset,
		Length: min(uint64(n.config.MaxChunk), p.sending.Size-p.offset),
		Round:  n.lead.round, Sent: n.now,
	}, 0)
}

// Snapshots returns the snapshots whose files the member may still need: the newest one, and
// those that a leader is sending. Other files can be deleted once all writes are durable.
func (n *Node) Snapshots() []Snapshot {
	list := []Snapshot{n.snapshot}
	for i := range n.lead.progress {
		if p := &n.lead.progress[i]; p.state == snapshotting && !p.sending.same(&n.snapshot) {
			list = append(list, p.sending)
		}
	}
	return list
}

// installSnapshot implements Figure 13, InstallSnapshot RPC, receiver.
func (n *Node) installSnapshot(from ID, m *InstallSnapshot) {
	echo := n.echo(m.Round, m.Sent)
	if m.Term < n.term {
		n.ignore(Stale)
		n.send(from, &InstallSnapshotReply{Term: n.term, Checksum: m.Snapshot.Checksum, ReplyHeader: n.staleEcho()}, 0)
		return
	}
	if n.role == Leader || !m.wellFormed() {
		n.ignore(Malformed)
		return
	}
	n.hearLeader(m.Term, from)
	last := m.Snapshot.Last
	if n.isRedundant(last) {
		n.learnCommit(min(last.Index, n.log.last().Index))
		n.replySnapshot(from, &m.Snapshot, m.Snapshot.Size, last.Index, echo)
		return
	}
	n.receiveChunk(from, m, echo)
}

// isRedundant reports whether the log does not need a snapshot that ends at last. The log may
// have grown past it while the snapshot was being written.
func (n *Node) isRedundant(last Position) bool {
	return last.Index <= n.commit || n.config.Rules.SnapshotIsRedundant(n.log.holds(last))
}

func (m *InstallSnapshot) wellFormed() bool {
	s := &m.Snapshot
	return m.Length == uint64(len(m.Data)) && m.Offset <= s.Size && m.Length <= s.Size-m.Offset &&
		s.Last.Index > 0 && s.Last.Index <= maxIndex && s.Last.Term <= m.Term && s.Members.Validate() == nil
}

// receiveChunk accepts a chunk that continues the received part. An interrupted transfer
// continues, even with another leader, if the checksum is the same.
func (n *Node) receiveChunk(from ID, m *InstallSnapshot, echo ReplyHeader) {
	in := &n.incoming
	if !in.snapshot.same(&m.Snapshot) {
		*in = incoming{snapshot: m.Snapshot}
	}
	in.from = from
	if m.Offset == in.offset && (m.Length > 0 || m.Snapshot.Size == 0) {
		n.out.Chunks = append(n.out.Chunks, Chunk{m.Snapshot, m.Offset, m.Data})
		in.offset += m.Length
	}
	n.replySnapshot(from, &m.Snapshot, in.offset, 0, echo)
}

// snapshotReceived installs a snapshot whose complete file is durable. The reply confirms no
// round, because the last chunk may be from an earlier term.
func (n *Node) snapshotReceived(in SnapshotReceived) {
	x := n.incoming
	if x.from == 0 || !x.snapshot.same(&in.Snapshot) || x.offset < x.snapshot.Size {
		n.ignore(Stale)
		return
	}
	n.incoming = incoming{}
	echo := n.echo(0, 0)
	if !in.OK {
		n.replySnapshot(x.from, &in.Snapshot, 0, 0, echo)
		return
	}
	last := in.Snapshot.Last
	if n.isRedundant(last) {
		n.learnCommit(min(last.Index, n.log.last().Index))
	} else {
		n.install(in.Snapshot)
	}
	n.replySnapshot(x.from, &in.Snapshot, in.Snapshot.Size, last.Index, echo)
}

// install replaces the whole log by a snapshot (Figure 13, 7 and 8).
func (n *Node) install(s Snapshot) {
	n.snapshot = s
	n.commit, n.delivered = s.Last.Index, s.Last.Index
	n.configurations = []placedConfiguration{{index: s.Last.Index, Configuration: s.Members}}
	if !n.config.Rules.InstallKeepsLog(n.log.last().Index, s.Last.Index) {
		n.log.reset(s.Last)
	}
	n.log.writing(n.writeBase(), s.Last.Index)
	n.members, n.inForce = s.Members, s.Last.Index
	n.out.Installed = &s
}

// replySnapshot replies with the offset of the next chunk, or with a match above 0 once the
// snapshot is installed.
func (n *Node) replySnapshot(to ID, s *Snapshot, offset uint64, match Index, echo ReplyHeader) {
	reply := &InstallSnapshotReply{Term: n.term, Checksum: s.Checksum, Offset: offset, Match: match, ReplyHeader: echo}
	n.send(to, reply, n.log.writeOf(min(match, n.log.last().Index)))
}

// installSnapshotReply sends the next chunk, or continues with the log.
func (n *Node) installSnapshotReply(from ID, m *InstallSnapshotReply) {
	p := n.acceptReply(from, m.Term, m.ReplyHeader)
	if p == nil {
		return
	}
	switch {
	case m.Match > n.log.last().Index:
		n.ignore(Malformed)
		return
	case m.Match > 0:
		p.accept(m.Match, n.log.first())
	case p.awaits(m):
		p.offset = m.Offset
		p.paused = m.Offset == p.sending.Size
	default:
		n.ignore(Stale)
	}
	n.afterReply(p)
}
