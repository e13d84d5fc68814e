package raft

import "time"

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
		n.expireQueuedReads()
	}
	if n.role == Leader && n.now >= n.lead.nextHeartbeat { // checkQuorum may have made it step down
		n.heartbeat()
	}
}

// checkQuorum steps down if no majority has replied for an election timeout (thesis §6.2).
func (n *Node) checkQuorum() {
	heard := n.quorumValue(n.now, func(p *progress) time.Duration { return p.lastContact })
	if n.config.Options.CheckQuorum && n.now >= heard+n.config.MinElectionTimeout {
		n.becomeFollower(n.term, 0)
	}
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
	p.ackedRound = max(p.ackedRound, min(header.Round, n.lead.round)) // a reply can't confirm what was not sent yet
	p.ackedSendTime = max(p.ackedSendTime, min(header.Sent, n.now))

	if match > n.log.last.Index {
		n.ignore(Malformed)
		return nil
	}
	return p
}

// replyContent is what a leader learns from a reply.
type replyContent int

const (
	// newsOfLog says how far the follower's log matches, or that it does not.
	newsOfLog replyContent = iota
	// onlyContact is the content of a ping's reply, or of a stale rejection. It must not cause a probe, because it can
	// arrive while the previous probe is still queued on a thin link.
	onlyContact
)

// afterReply resumes what a reply from follower p may have unblocked: commits, learner promotion, replication,
// leadership transfer and reads.
func (n *Node) afterReply(p *progress, content replyContent) {
	id := p.id
	if p.match > n.commit {
		n.advanceCommit()
	}
	if len(n.members.Promoting) > 0 {
		n.advanceChange()
	}

	// Look p up again, because a new configuration replaces the list that it points into. It is nil if this member has
	// stepped down, or the follower was removed.
	if p = n.progressOf(id); p != nil {
		if content == newsOfLog {
			n.replicate(p)
		}
		if p.id == n.lead.transfer.to {
			n.tryTransfer(p)
		}
	}

	// Reads come last. Otherwise their heartbeats would carry the next entries, and the transport may skip heartbeats.
	if len(n.reads.queue) > 0 {
		n.serveReads()
	}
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
