package verify

import (
	"math"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// shownTerm is an event that shows that its member has reached a term.
type shownTerm struct {
	event *trace.Event
	term  int
}

func (m *member) term() int {
	if len(m.terms) == 0 {
		return -1
	}
	return m.terms[len(m.terms)-1].term
}

func (m *member) showTerm(e *trace.Event, term int) {
	if term > m.term() {
		m.terms = append(m.terms, shownTerm{e, term})
		m.isLeader = false
	}
}

// checkTerm checks e, which shows that m was in term at some moment since the given time.
func (c *Checker) checkTerm(m *member, e *trace.Event, term int, since time.Duration) {
	for _, earlier := range slices.Backward(m.terms) {
		if earlier.term <= term {
			return
		}
		if earlier.event.At < since {
			c.report(trace.CurrentTerm, earlier.event, m.restartSince(earlier.event), e)
			return
		}
	}
}

// candidateOf returns for whom e is a vote: e sends or grants a RequestVote.
func candidateOf(e *trace.Event) int {
	if e.Kind == trace.RequestSent {
		return e.Member
	}
	return e.Peer
}

// checkVote checks e, which sends or grants a RequestVote.
func (c *Checker) checkVote(m *member, e *trace.Event) {
	earlier := m.votes[e.Request.Term]
	if earlier != nil && candidateOf(earlier) == candidateOf(e) {
		return // a repeated vote needs no new comparison of logs
	}

	m.votes[e.Request.Term] = e
	if earlier != nil {
		c.report(trace.SingleVote, earlier, m.restartSince(earlier), e)
	}
	c.checkKeptEntries(m, e)
}

// checkLeader checks e, at which m acts as the leader of term.
func (c *Checker) checkLeader(m *member, e *trace.Event, term int) {
	m.isLeader = m.isLeader || term == m.term()
	c.checkElected(m, e, term)
}

func (c *Checker) hasLed(member, term int) bool {
	return c.leaders[term] != nil && c.leaders[term].first.Member == member
}

// checkElected checks that m, and no other member, has won the election of term.
func (c *Checker) checkElected(m *member, e *trace.Event, term int) {
	if c.hasVotes && !c.hasLed(e.Member, term) {
		c.checkMajority(m, e, term)
	}

	if l := c.leaders[term]; l == nil {
		c.leaders[term] = &leadership{e, math.MaxInt, make([]*trace.Event, len(c.members))}
		c.maxLeaderTerm = max(c.maxLeaderTerm, term)
	} else if l.first.Member != e.Member {
		c.report(trace.ElectionSafety, l.first, e)
	}
}

func (c *Checker) checkMajority(m *member, e *trace.Event, term int) {
	events := []*trace.Event{m.campaigns[term], e}
	voters := map[int]bool{e.Member: true}
	for _, vote := range m.granted {
		if vote.Request.Term == term {
			voters[vote.Peer] = true
		}
		if vote.Request.Term == term || vote.At == e.At {
			events = append(events, vote)
		}
	}

	if len(voters) <= len(c.members)/2 {
		c.report(trace.MajorityVotes, events...)
	}
}
