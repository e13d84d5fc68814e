package monitor

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
)

// fitsUncommitted reports whether a leader may append a proposal of that size.
func (m *monitor) fitsUncommitted(bytes int) bool {
	b := &m.before
	limit := m.config.Raft.MaxUncommittedBytes
	if b.Role != raft.Leader || b.Last.Term < b.Term || limit >= 1<<30 { // no simulation reaches the default
		return true
	}

	uncommitted := 0
	for i := b.Commit + 1; i <= b.Last.Index; i++ {
		e, _ := m.Entry(i)
		uncommitted += len(e.Data)
	}

	// If nothing is uncommitted, even a proposal above the limit fits.
	return uncommitted == 0 || uncommitted+bytes <= limit
}

// checkProposal checks that a proposal is appended or forwarded once, unless there is a reason to refuse it.
func (m *monitor) checkProposal(log logFacts) {
	b := &m.before
	switch in := m.in.(type) {
	case raft.Propose:
		switch {
		case b.Role != raft.Leader:
			if m.checkForwarding(in.Request) {
				x, n := m.sent[*raft.ForwardProposal](b.Leader)
				m.expectAction(requests, "forward the proposal to its leader once",
					n == 1 && x.Request == in.Request, true)
			}
		case b.TransferTo != 0:
			m.expectRefusal(in.Request, raft.Transferring)
		case !log.fits:
			m.expectRefusal(in.Request, raft.TooMuchUncommitted)
		default:
			m.expectAppended(in.Request, true)
		}
	case raft.Change:
		m.checkChange(in)
	}

	// A leader appends a forwarded proposal only once, even if the network duplicates it.
	x, ok := m.message.(*raft.ForwardProposal)
	l := &m.lead
	if ok && b.Role == raft.Leader {
		fresh := x.Term == b.Term && !l.proposals[x.Request] && x.Request.Incarnation >= l.forwarders[m.from]
		if fresh {
			l.proposals[x.Request] = true
			l.forwarders[m.from] = x.Request.Incarnation
		}
		m.expectAppended(x.Request, fresh && b.TransferTo == 0 && log.fits)
	}
}

// checkChange checks that a membership change is appended, unless there is a reason to refuse it.
func (m *monitor) checkChange(in raft.Change) {
	b := &m.before
	// The voters in Removing must stay until the learners that replace them are promoted.
	changesVotersEarly := len(in.Target.Removing) > 0 && !slices.Equal(in.Target.Voters, b.Members.Voters)
	switch {
	case b.Leader == 0:
		m.expectRefusal(in.Request, raft.NoLeader)
	case b.Role != raft.Leader:
		m.expectRefusal(in.Request, raft.NotLeader)
	case b.TransferTo != 0:
		m.expectRefusal(in.Request, raft.Transferring)
	case in.Target.Validate() != nil || in.Target.Equal(b.Members) || changesVotersEarly:
		m.expectRefusal(in.Request, raft.BadChange)
	case b.Members.Joint() || b.MembersAt > b.Commit || b.Commit < m.lead.firstIndex:
		m.expectRefusal(in.Request, raft.ChangePending)
		// A change needs a committed entry of the leader's term, so the leader must at least have appended one.
		m.expect(requests, "ends its log in term %d, but the request needs an entry of term %d",
			m.after.Last.Term, b.Term)
	default:
		m.expectAppended(in.Request, true)
	}
}

// checkForwarding checks that a member that does not lead refuses a request if it can't forward it. It reports whether
// it can.
func (m *monitor) checkForwarding(request raft.RequestID) bool {
	switch {
	case m.before.Leader == 0:
		m.expectRefusal(request, raft.NoLeader)
	case !m.options.Forward:
		m.expectRefusal(request, raft.NotLeader)
	default:
		return true
	}
	return false
}

// expectRefusal requires that the step refuses request for that reason, and does nothing else with it.
func (m *monitor) expectRefusal(request raft.RequestID, reason raft.RefusalReason) {
	if !slices.Contains(m.out.Refused, raft.Refusal{Request: request, Reason: reason, Leader: m.before.Leader}) {
		m.fail(requests, "does not refuse a request with %q", reason)
	}
	m.expectAppended(request, false)
}

// expectAppended checks whether the step appends request to the log. It must not also refuse it.
func (m *monitor) expectAppended(request raft.RequestID, want bool) {
	e, ok := m.Entry(m.before.Last.Index + 1)
	m.expectAction(requests, "append the proposal to its log", ok && e.Request == request, want)
	if want && slices.ContainsFunc(m.out.Refused, func(r raft.Refusal) bool { return r.Request == request }) {
		m.fail(requests, "refuses a proposal that it has appended")
	}
}
