package monitor

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// forwardedReads is the account of the reads that a follower has passed to its leader.
type forwardedReads struct {
	reads   []raft.Read
	retryAt time.Duration
}

// queuedRead is a read that waits at the leader. It needs a round of heartbeats later than after, and an index of at
// least commit (thesis §6.4).
type queuedRead struct {
	request  raft.RequestID
	after    uint64
	commit   raft.Index
	deadline time.Duration
}

// checkForwardedReads checks that a follower asks its leader for each read, again after each election timeout, until it
// has the reply or another leader, or the deadline has passed.
func (m *monitor) checkForwardedReads() {
	f := &m.forwarded
	b := &m.before
	a := &m.after
	if b.Role == raft.Leader {
		return
	}

	// Count the requests for a read index that the step must send, and the reads that it must complete.
	asked, ready := 0, 0
	if in, ok := m.in.(raft.Read); ok && m.checkForwarding(in.Request) {
		if len(f.reads) == 0 {
			f.retryAt = m.now + m.timeout
		}
		f.reads = append(f.reads, in)
		asked = 1
	}
	if x, ok := m.message.(*raft.ReadIndexReply); ok && x.Term == b.Term {
		if i := slices.IndexFunc(f.reads, func(r raft.Read) bool { return r.Request == x.Request }); i >= 0 {
			f.reads = slices.Delete(f.reads, i, i+1)
			ready = 1
			if !slices.Contains(m.out.Reads, raft.ReadReady{Request: x.Request, Index: x.Index, Result: x.Result}) {
				m.fail(requests, "does not complete a read")
			}
		}
	}
	m.expect(requests, "completes %d reads, but the leader has confirmed %d", len(m.out.Reads), ready)

	aborted := 0
	if a.Leader != b.Leader || a.Term != b.Term {
		aborted = len(f.reads)
		f.reads = nil
	}
	m.expectAborted(aborted)

	if m.now >= f.retryAt {
		f.reads = slices.DeleteFunc(f.reads, func(r raft.Read) bool { return m.checkExpiry(r.Request, r.Deadline) })
		f.retryAt = m.now + m.timeout
		asked += len(f.reads)
	}
	if len(f.reads) > 0 {
		m.expectWake(f.retryAt, "repeating a read")
	}
	_, n := m.sent[*raft.ReadIndex](b.Leader)
	m.expect(requests, "sends its leader %d ReadIndex requests instead of %d", n, asked)
	m.expect(requests, "keeps %d reads waiting instead of %d", a.Reads, len(f.reads))
}

// checkExpiry reports whether a read is past its deadline, and checks that the step then refuses a client's read.
func (m *monitor) checkExpiry(request raft.RequestID, deadline time.Duration) bool {
	isExpired := deadline != 0 && m.now >= deadline
	refusal := raft.Refusal{Request: request, Reason: raft.TimedOut, Leader: m.after.Leader}
	m.expectAction(requests, "refuse a read for its deadline",
		slices.Contains(m.out.Refused, refusal), isExpired && request.Member == m.ID())
	return isExpired
}

// expectAborted requires that the step refuses n reads because the leader has changed.
func (m *monitor) expectAborted(n int) {
	got := 0
	for _, r := range m.out.Refused {
		if r.Reason == raft.LeaderChanged {
			got++
		}
	}
	m.expect(requests, "refuses %d reads for a change of leader, but %d are affected by one", got, n)
}

// arrivingRead returns the read that the input brings to a leader, if any.
func (m *monitor) arrivingRead() (raft.Read, bool) {
	if x, ok := m.message.(*raft.ReadIndex); ok && x.Term == m.before.Term {
		in := raft.Read{Request: x.Request, Query: x.Query}
		if x.Timeout > 0 {
			in.Deadline = m.now + x.Timeout
		}
		return in, true
	}
	in, ok := m.in.(raft.Read)
	return in, ok
}

// checkAbortedReads checks that a leader that steps down completes or refuses each read of its own clients.
func (m *monitor) checkAbortedReads() {
	// Count the member's own reads: the arriving one and the queued ones, less those that this step completes.
	n := 0
	if _, ok := m.in.(raft.Read); ok {
		n++
	}
	for _, r := range m.lead.reads {
		if r.request.Member == m.ID() {
			n++
		}
	}
	for _, r := range m.out.Reads {
		if r.Request.Member == m.ID() {
			n--
		}
	}

	m.expectAborted(n)
	m.expect(requests, "keeps %d reads waiting instead of %d", m.after.Reads, 0)
}

// checkReads checks that a leader completes each read as soon as a quorum or its lease confirms it, and no sooner.
// replied is the follower whose reply is the input of this step, or nil. In a review, expired reads must end.
func (m *monitor) checkReads(replied *follower, review bool) {
	l := &m.lead
	b := &m.before
	a := &m.after
	if b.Role != raft.Leader {
		return
	}
	m.expectAborted(0)
	if in, ok := m.in.(raft.QueryResponse); ok {
		r := in.Read
		expectMessage(m, r.Request.Member,
			raft.ReadIndexReply{Term: a.Term, Request: r.Request, Index: r.Index, Result: in.Result})
		return
	}

	isCurrent := a.Commit >= l.firstIndex || a.Commit == a.Last.Index // it knows what earlier terms have committed
	in, arrives := m.arrivingRead()
	if arrives && (in.Query != "" || !isCurrent) {
		// Such a read needs an entry of the leader's term, so the log must end with one by now.
		m.expect(requests, "ends its log in term %d, but the request needs an entry of term %d", a.Last.Term, a.Term)
	}
	leased := arrives && isCurrent && m.holdsLease()
	if arrives {
		r := queuedRead{in.Request, l.previousRound, b.Commit, in.Deadline}
		if leased { // it overtakes the reads that wait for a quorum
			l.reads = slices.Insert(l.reads, 0, r)
		} else {
			l.reads = append(l.reads, r)
		}
	}

	waiting := len(l.reads)
	for _, r := range m.out.Reads {
		m.completeRead(r.Request, r.Index, leased)
	}
	for _, s := range m.out.Sends {
		if x, ok := s.Message.(*raft.ReadIndexReply); ok {
			m.completeRead(x.Request, x.Index, leased)
		}
	}
	if review {
		l.reads = slices.DeleteFunc(l.reads, func(r queuedRead) bool { return m.checkExpiry(r.request, r.deadline) })
	}
	m.expect(requests, "keeps %d reads waiting instead of %d", a.Reads, len(l.reads))

	switch {
	case leased && len(l.reads) == waiting:
		m.fail(requests, "does not use its lease for a read")
	case len(l.reads) == 0 || len(b.Followers) == 0 || a.MembersAt != b.MembersAt:
		// No read waits, or the account of rounds can't tell what is due: there are no followers, or other ones.
	case replied != nil && l.round > l.reads[0].after && m.isConfirmed(&l.reads[0]):
		m.fail(requests, "does not complete a read that a quorum has confirmed")
	case isCurrent && len(a.Followers) > 0 && l.round <= l.reads[0].after:
		m.fail(requests, "sends no heartbeats to confirm a read")
	}
}

// completeRead checks that the leader may serve a read at index, and removes it from the account.
// leased is set if the leader's lease confirms the read that arrives in this step.
func (m *monitor) completeRead(request raft.RequestID, index raft.Index, leased bool) {
	l := &m.lead
	i := slices.IndexFunc(l.reads, func(r queuedRead) bool { return r.request == request })
	switch {
	case i < 0:
		m.fail(requests, "completes a read that does not wait")
		return
	case index < l.reads[i].commit || index > m.after.Commit:
		m.fail(requests, "serves a read at index %d, but %d was committed when it arrived", index, l.reads[i].commit)
	case !leased && m.after.MembersAt == m.before.MembersAt && !m.isConfirmed(&l.reads[i]):
		m.fail(requests, "serves a read that neither a quorum nor a lease confirms")
	}
	l.reads = slices.Delete(l.reads, i, i+1)
}

// isConfirmed reports whether a quorum has acknowledged heartbeats that were sent after r arrived.
func (m *monitor) isConfirmed(r *queuedRead) bool {
	return m.hasQuorum(func(f *follower) bool { return f.round > r.after })
}

// holdsLease reports whether a quorum has acknowledged messages that are younger than an election timeout, even by the
// fastest clock (thesis §6.4.1).
func (m *monitor) holdsLease() bool {
	// ClockDrift is in millionths. Adding 1 rounds towards a shorter lease.
	length := m.timeout - (m.timeout/1_000_000+1)*time.Duration(m.config.Raft.ClockDrift)
	return m.options.LeaseRead && !m.lead.leaseEnded &&
		m.hasQuorum(func(f *follower) bool { return f.sent > 0 && m.now < f.sent+length })
}
