package raft

import (
	"slices"
	"time"
)

// readState tracks the linearizable reads in progress (ReadIndex, thesis §6.4).
type readState struct {
	// queue holds a leader's waiting reads, oldest first. Each waits until a majority acknowledges a
	// round of heartbeats that started after the read.
	queue []queuedRead
	// forwarded lists this member's reads that await the leader's reply. They are resent at retryAt, because a
	// message may have been lost.
	forwarded []Read
	retryAt   time.Duration
}

// queuedRead is a ReadIndex request that waits at the leader for a quorum to acknowledge a round of heartbeats.
type queuedRead struct {
	from    ID
	request RequestID
	query   string
	// deadline is when the client gives up, or 0.
	deadline time.Duration
	// index is the read index, and round the round of heartbeats that confirms it. Both are 0 until that round starts.
	index Index
	round uint64
}

// read requests the index at which a linearizable read can be served.
func (n *Node) read(in Read) {
	if n.role == Leader {
		n.requireCommitInTerm(in.Query)
		n.queueRead(queuedRead{from: n.config.ID, request: in.Request, deadline: in.Deadline})
		return
	}

	if n.mayForward(in.Request) {
		if len(n.reads.forwarded) == 0 {
			n.reads.retryAt = n.now + n.config.MinElectionTimeout
		}
		n.reads.forwarded = append(n.reads.forwarded, in)
		n.sendReadIndex(in)
	}
}

// retryReads resends the pending reads to the leader, unless their clients have given up. Otherwise, reads would pile
// up during a partition, and an old keep-alive would renew its lease when the partition heals.
func (n *Node) retryReads() {
	n.reads.forwarded = slices.DeleteFunc(n.reads.forwarded, func(r Read) bool {
		return n.expireRead(n.config.ID, r.Request, r.Deadline)
	})

	n.reads.retryAt = n.now + n.config.MinElectionTimeout
	for _, r := range n.reads.forwarded {
		n.sendReadIndex(r)
	}
}

// expireQueuedReads removes a leader's reads whose clients have given up, for the same reasons as retryReads.
func (n *Node) expireQueuedReads() {
	waiting := len(n.reads.queue)
	n.reads.queue = slices.DeleteFunc(n.reads.queue, func(r queuedRead) bool {
		return n.expireRead(r.from, r.request, r.deadline)
	})
	if len(n.reads.queue) < waiting {
		n.serveReads() // the others may have waited for the round of those reads to end
	}
}

// expireRead reports whether a read of member from is past its deadline. If so, it refuses a read of this member.
func (n *Node) expireRead(from ID, request RequestID, deadline time.Duration) bool {
	isExpired := deadline != 0 && n.now >= deadline
	if isExpired && from == n.config.ID {
		n.refuse(request, TimedOut)
	}
	return isExpired
}

// sendReadIndex asks the leader for the commit index that the linearizable read r must wait for.
func (n *Node) sendReadIndex(r Read) {
	m := &ReadIndex{Term: n.term, Request: r.Request, Query: r.Query}
	if r.Deadline != 0 {
		m.Timeout = max(r.Deadline-n.now, time.Nanosecond)
	}
	n.send(n.leader, m)
}

// handleReadIndex handles a follower's request for the commit index that a linearizable read must wait for.
func (n *Node) handleReadIndex(from ID, m *ReadIndex) {
	if n.role != Leader || m.Term != n.term {
		n.ignore(Stale)
		return
	}

	r := queuedRead{from: from, request: m.Request, query: m.Query}
	if m.Timeout > 0 {
		r.deadline = n.now + m.Timeout
	}
	n.requireCommitInTerm(m.Query)
	n.queueRead(r)
}

// requireCommitInTerm makes reads wait for a commit in this term if query, a request that only the leader can
// evaluate, is not empty. Until then a deposed leader's entry can still commit (Figure 8). That entry could revoke a
// lease that the query renews.
func (n *Node) requireCommitInTerm(query string) {
	if query != "" {
		n.ensureEntryInTerm()
	}
}

// handleReadIndexReply completes a read that this member had sent to the leader.
func (n *Node) handleReadIndexReply(m *ReadIndexReply) {
	i := slices.IndexFunc(n.reads.forwarded, func(r Read) bool { return r.Request == m.Request })
	if i < 0 || m.Term != n.term {
		n.ignore(Stale)
		return
	}

	n.reads.forwarded = slices.Delete(n.reads.forwarded, i, i+1)
	n.out.Reads = append(n.out.Reads, ReadReady{Request: m.Request, Index: m.Index, Result: m.Result})
}

// queueRead completes r at once if the leader holds a read lease, and otherwise queues r for a round of heartbeats.
func (n *Node) queueRead(r queuedRead) {
	if n.mayRead() && n.holdsLease() {
		r.index = n.commit
		n.releaseRead(r)
		return
	}

	n.reads.queue = append(n.reads.queue, r)
	if !n.mayRead() {
		n.ensureEntryInTerm() // thesis §6.4, step 1
	}
	n.serveReads()
}

// holdsLease reports whether this leader's read lease is valid, so that no other leader can exist (thesis §6.4.1).
func (n *Node) holdsLease() bool {
	if !n.config.Options.LeaseRead || n.lead.leaseEnded {
		return false
	}

	sent := n.quorumValue(n.now, func(p *progress) time.Duration { return p.ackedSendTime })
	if sent == 0 {
		return false // no majority has acknowledged a message of this term, and votes grant no lease
	}
	return n.config.Rules.LeaseHolds(sent, n.now, n.config.MinElectionTimeout, n.config.ClockDrift)
}

// serveReads completes the reads whose heartbeat round a quorum has acknowledged. Unless a round is still in flight,
// it then starts a single round for all remaining reads.
func (n *Node) serveReads() {
	n.releaseReads()

	needsRound := len(n.reads.queue) > 0 && n.reads.queue[0].round == 0
	if needsRound && n.mayRead() {
		n.startRound()
		n.releaseReads() // a single voter is its own quorum
	}
}

// mayRead reports whether this leader's commit index is current enough for reads: it has committed an entry of its own
// term (§8), or its whole log, which contains everything that earlier leaders committed (§5.4).
func (n *Node) mayRead() bool {
	t, _ := n.log.term(n.commit)
	return n.commit == n.log.last.Index || n.config.Rules.MayRead(t, n.term)
}

// startRound assigns the commit index to all queued reads, and sends heartbeats to confirm that this member leads.
func (n *Node) startRound() {
	n.lead.round++
	for i := range n.reads.queue {
		n.reads.queue[i].round = n.lead.round
		n.reads.queue[i].index = n.commit // thesis §6.4, step 2
	}

	// Step 3. Rounds follow each other as fast as the quickest majority replies, which can be too much for the links to
	// the others. So a round repeats no data, and skips followers that owe many replies.
	replacesHeartbeat := true
	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		if n.lead.round-p.ackedRound > maxUnackedRounds {
			replacesHeartbeat = false
			continue
		}

		replacesHeartbeat = replacesHeartbeat && !p.awaitsReply // only a real heartbeat repeats a probe
		n.sendHeartbeat(p)
	}
	if replacesHeartbeat {
		n.lead.nextHeartbeat = n.now + n.config.HeartbeatInterval
	}
}

// maxUnackedRounds bounds the rounds of heartbeats for reads that are in flight to one follower.
const maxUnackedRounds = 32

// releaseReads completes the queued reads whose heartbeat round a quorum has acknowledged.
func (n *Node) releaseReads() {
	confirmed := n.quorumValue(n.lead.round, func(p *progress) uint64 { return p.ackedRound })
	k := 0
	for ; k < len(n.reads.queue); k++ {
		r := n.reads.queue[k]
		if r.round == 0 || !n.config.Rules.ReadConfirmed(r.round, confirmed) {
			break
		}
		n.releaseRead(r)
	}

	n.reads.queue = slices.Delete(n.reads.queue, 0, k)
}

// releaseRead delivers r's confirmed read index. It goes to the Output if r is local or carries a request for the
// leader to evaluate (Read.Query). Otherwise it goes to the follower that forwarded r.
func (n *Node) releaseRead(r queuedRead) {
	if r.from == n.config.ID || r.query != "" {
		n.out.Reads = append(n.out.Reads, ReadReady{Request: r.request, Index: r.index, Query: r.query})
		return
	}
	n.send(r.from, &ReadIndexReply{Term: n.term, Request: r.request, Index: r.index})
}

// sendQueryResponse replies to a follower that forwarded a request for the leader to evaluate, such as a lease
// keep-alive. It does nothing if this member no longer leads.
func (n *Node) sendQueryResponse(in QueryResponse) {
	if n.role == Leader {
		r := in.Read
		reply := &ReadIndexReply{Term: n.term, Request: r.Request, Index: r.Index, Result: in.Result}
		n.send(r.Request.Member, reply)
	}
}

// abortReads fails the pending reads of local clients with LeaderChanged, and drops those forwarded by followers.
func (n *Node) abortReads() {
	for _, r := range n.reads.queue {
		if r.from == n.config.ID {
			n.refuse(r.request, LeaderChanged)
		}
	}
	for _, r := range n.reads.forwarded {
		n.refuse(r.Request, LeaderChanged)
	}
	n.reads = readState{}
}
