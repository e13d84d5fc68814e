package raft

// The paper's heartbeat, an empty AppendEntries, has two jobs. It reveals lost entries, so it must travel behind them.
// And it keeps the follower from starting an election, so it must not wait behind much data. On a busy link, no message
// can do both, and the second job is the urgent one. Only the transport knows whether a link is busy. So the leader
// marks its heartbeats with Send.IsHeartbeat, and the transport adds a Ping to those that have to wait.

// heartbeat sends a message to every follower (§5.2).
func (n *Node) heartbeat() {
	n.lead.nextHeartbeat = n.now + n.config.HeartbeatInterval

	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		if p.state == probing {
			p.awaitsReply = false // repeat the probe, which may have been lost
		}
		n.sendHeartbeat(p)
	}
}

// sendHeartbeat sends follower p at least one AppendEntries or InstallSnapshot. That carries entries if p may receive
// some, unless Options.EmptyHeartbeat is set.
func (n *Node) sendHeartbeat(p *progress) {
	sendsBefore := len(n.out.Sends)
	if needsSnapshot := p.next < n.log.first(); needsSnapshot || !n.config.Options.EmptyHeartbeat {
		n.replicate(p)
	}

	switch {
	case len(n.out.Sends) > sendsBefore: // replicate has sent a message, which serves as the heartbeat
	case p.state == snapshotting:
		n.sendChunk(p, 0)
	default:
		n.sendAppend(p, nil)
	}
	n.out.Sends[len(n.out.Sends)-1].IsHeartbeat = true
}

// PingFor returns the Ping that can stand in for a message with [Send.IsHeartbeat]. It panics for other kinds of
// messages than AppendEntries and InstallSnapshot.
func PingFor(heartbeat Message) *Ping {
	switch m := heartbeat.(type) {
	case *AppendEntries:
		return &Ping{Term: m.Term, Round: m.Round, Sent: m.Sent}
	case *InstallSnapshot:
		return &Ping{Term: m.Term, Round: m.Round, Sent: m.Sent}
	}
	panic("raft: not a heartbeat")
}

// handlePing is handleAppendEntries without the steps that concern the log.
func (n *Node) handlePing(from ID, m *Ping) {
	switch {
	case m.Term < n.term:
		n.ignore(Stale)
		if n.config.Rules.RepliesToStaleTerm() {
			n.send(from, &PingReply{Term: n.term, ReplyHeader: n.staleReplyHeader()})
		}
	case n.role == Leader:
		n.ignore(Malformed) // a term has only one leader
	default:
		n.recordLeaderContact(m.Term, from)
		n.send(from, &PingReply{Term: n.term, ReplyHeader: n.replyHeader(m.Round, m.Sent)})
	}
}

// handlePingReply records that a follower still accepts this leader, which may confirm reads.
func (n *Node) handlePingReply(from ID, m *PingReply) {
	if p := n.acceptReply(from, m.Term, 0, m.ReplyHeader); p != nil {
		n.afterReply(p, onlyContact)
	}
}
