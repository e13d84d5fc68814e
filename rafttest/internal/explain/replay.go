package explain

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// cluster is the state of the members at some moment, reconstructed from their messages.
type cluster struct {
	members []member
	// leaders maps each term to the IDs of the members that have led it.
	leaders map[int][]int
	// requests maps RPC numbers to their requests.
	requests map[int]trace.Event
	// logIndices maps each command in a message to its log index, or to -1 if it is not unique. shift is the latest
	// difference between that and the index of Propose or Apply.
	logIndices map[string]int
	shift      int
}

// member is the reconstructed state of one member.
type member struct {
	state spacetime.State
	term  int
	// votes maps each term to the candidates for which this member has voted, including itself.
	votes map[int][]int
	// votesSinceStart counts the votes that the member has cast in this term since its last restart.
	votesSinceStart int
	log             map[int]trace.Entry
	last            int
	// applied is the index of the last entry of the log that was applied, and snapshot that of the last
	// entry in a snapshot that the member has received.
	applied, snapshot int
}

// replay reconstructs the members' state at endTime from the run's events.
func replay(run *trace.Run, endTime time.Duration) *cluster {
	c := newCluster(run)
	for _, e := range run.Events {
		if e.At > endTime {
			break
		}
		c.observe(e)
	}
	return c
}

// newCluster returns the state of run's members before the first event.
func newCluster(run *trace.Run) *cluster {
	c := &cluster{leaders: map[int][]int{}, requests: map[int]trace.Event{}, logIndices: map[string]int{}}
	for _, e := range run.Events {
		for i, entry := range e.Entries {
			index := e.Index + 1 + i
			if old, ok := c.logIndices[entry.Command]; ok && old != index {
				// A command at several indices, such as a no-op, identifies no entry.
				index = -1
			}
			c.logIndices[entry.Command] = index
		}
	}

	for range run.Members {
		c.members = append(c.members, member{votes: map[int][]int{}, log: map[int]trace.Entry{}})
	}
	return c
}

// observe applies the trace event e to the reconstructed roles, terms, votes and logs.
func (c *cluster) observe(e trace.Event) {
	if e.Member < 0 || e.Member >= len(c.members) {
		return
	}
	m := &c.members[e.Member]
	index := c.logIndex(&e)

	switch e.Kind {
	case trace.Started:
		m.state = spacetime.Follower
	case trace.Crashed:
		m.state = spacetime.Down
		m.votesSinceStart = 0
	case trace.BecameCandidate:
		m.state, m.term = spacetime.Candidate, e.Term
		m.votesSinceStart = 0
		m.vote(e.Term, e.Member)
	case trace.BecameLeader:
		m.state, m.term = spacetime.Leader, e.Term
		c.leaders[e.Term] = appendUnique(c.leaders[e.Term], e.Member)
	case trace.Voted:
		m.observeTerm(e.Term)
		m.vote(e.Term, e.Peer)
	case trace.Proposed:
		m.write(index, trace.Entry{Term: e.Term, Command: e.Command})
	case trace.Applied:
		m.apply(index, e.Command)
	case trace.SnapshotApplied:
		m.snapshot = index
		m.applied = m.snapshot
		m.last = max(m.last, m.snapshot)
	case trace.RequestSent:
		c.requests[e.RPC] = e
		if e.Class == trace.RequestVote { // a RequestVote reveals where the candidate's log ends
			m.truncate(e.Index)
		}
		m.appendEntries(&e)
	case trace.ReplySent:
		m.observeTerm(e.Term)
		c.observeReply(m, &e)
	case trace.ReplyArrived:
		// Peer is the receiver of the reply.
		if e.Peer >= 0 && e.Peer < len(c.members) {
			c.members[e.Peer].observeTerm(e.Term)
		}
	default:
	}
}

// logIndex converts the index of e from that of Propose and Apply to that of messages. They differ if a Raft hides its
// no-ops.
func (c *cluster) logIndex(e *trace.Event) int {
	if index, ok := c.logIndices[e.Command]; ok && index >= 0 && e.Command != "" {
		c.shift = index - e.Index
	}
	return e.Index + c.shift
}

// observeReply updates m's role and log according to the reply that m has sent to a leader.
func (c *cluster) observeReply(m *member, reply *trace.Event) {
	request, ok := c.requests[reply.RPC]
	if !ok || request.Class == trace.RequestVote || request.Class == trace.OtherRPC {
		return
	}
	if m.state == spacetime.Candidate && request.Term == m.term {
		m.state = spacetime.Follower
	}
	if reply.OK {
		m.appendEntries(&request)
	}
}

// observeTerm raises the member's term and makes it a follower, if the given term is higher.
func (m *member) observeTerm(term int) {
	if term > m.term {
		m.term = term
		m.votesSinceStart = 0
		if m.state != spacetime.Down {
			m.state = spacetime.Follower
		}
	}
}

// vote records that m has voted for candidate in term.
func (m *member) vote(term, candidate int) {
	m.votes[term] = appendUnique(m.votes[term], candidate)
	m.votesSinceStart++
}

// appendEntries appends the entries of a request to the log, as in Figure 2.
func (m *member) appendEntries(request *trace.Event) {
	for i, entry := range request.Entries {
		m.write(request.Index+1+i, entry)
	}
}

// write stores entry at index in m's reconstructed log, first truncating the log there if the terms conflict.
func (m *member) write(index int, entry trace.Entry) {
	// A term of 0 is unknown, and conflicts with nothing.
	if old, ok := m.log[index]; ok && old.Term != entry.Term && old.Term != 0 {
		m.truncate(index - 1)
	}
	m.log[index] = entry
	m.last = max(m.last, index)
}

// truncate removes the log entries after index.
func (m *member) truncate(index int) {
	for i := index + 1; i <= m.last; i++ {
		delete(m.log, i)
	}
	m.last = min(m.last, index)
	m.applied = min(m.applied, index)
}

// apply records that m has applied command at index. It adds the entry to m's reconstructed log if no message has
// revealed it.
func (m *member) apply(index int, command string) {
	m.applied = index
	if _, ok := m.log[index]; !ok {
		m.write(index, trace.Entry{Command: command})
	}
}

// appendUnique appends x to list, unless list already contains it.
func appendUnique[T comparable](list []T, x T) []T {
	if slices.Contains(list, x) {
		return list
	}
	return append(list, x)
}
