package bugpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

// recordPeriod ends a member's period if the last step has ended it, and begins the next one.
func (r *replay) recordPeriod(m *protocol.Member) {
	now := int64(r.world.Now())
	labels := periodLabels(m)
	// Until is 0 while a period lasts.
	open := slices.IndexFunc(r.periods, func(p Period) bool { return p.Member == m.ID && p.Until == 0 })
	switch {
	case now == 0 && m.Role == protocol.RoleDown: // it has not started yet
		return
	case open >= 0 && slices.Equal(r.periods[open].Labels, labels):
		return
	case open >= 0:
		r.periods[open].Until = now
	}
	if labels != nil {
		r.periods = append(r.periods, Period{Member: m.ID, From: now, Role: m.Role, Labels: labels})
	}
}

// periodLabels describes a member's part in an election, or returns nil if it has none.
// The results are alternative labels, the longest first.
func periodLabels(m *protocol.Member) []string {
	term := fmt.Sprint("term ", m.Term)
	switch {
	case m.Role == protocol.RoleDown:
		return []string{"down"}
	case m.Role == protocol.RoleLeader:
		return []string{"leads " + term, "leads"}
	case m.Role == protocol.RoleCandidate:
		return []string{"candidate in " + term, term, fmt.Sprint(m.Term)}
	case m.Role == protocol.RolePreCandidate:
		return []string{"requests pre-votes", "pre-vote"}
	case m.Vote != 0 && m.Vote != m.ID:
		name := raft.Name(raft.ID(m.Vote))
		return []string{"voted for " + name + " in " + term, "voted for " + name, "for " + name, name}
	}
	return nil
}

// isVote reports whether e is the arrival of a granted vote.
func isVote(e *trace.Event) bool {
	reply, ok := e.Message.(*raft.RequestVoteReply)
	return ok && e.Kind == trace.MessageDelivered && reply.Granted
}

// voteArrows returns the requests for votes and the granted votes that have arrived.
func (r *replay) voteArrows() (arrows []Arrow) {
	for _, e := range r.events {
		if _, request := e.Message.(*raft.RequestVote); request && e.Kind == trace.MessageDelivered || isVote(&e) {
			arrows = append(arrows, Arrow{int(e.Member), int(e.Peer), int64(e.Sent), int64(e.Time), !request})
		}
	}
	return arrows
}

// voteMarks says of each member whom it has voted for, or which votes have reached it as a candidate.
func (r *replay) voteMarks() (marks []Mark) {
	for _, m := range view.Members(r.world) {
		text := "no vote"
		switch {
		case m.Role == protocol.RoleLeader || m.Role == protocol.RoleCandidate:
			text = "votes: " + r.votesOf(raft.ID(m.ID), raft.Term(m.Term))
		case m.Vote != 0:
			text = "voted for " + raft.Name(raft.ID(m.Vote))
		}
		if m.Role == protocol.RoleDown {
			text = "on disk: " + text
		}
		marks = append(marks, Mark{Member: m.ID, Text: text})
	}
	return marks
}

// votesOf lists the votes that reached a member while it was a candidate in term, beginning with its own.
func (r *replay) votesOf(id raft.ID, term raft.Term) string {
	votes := []string{raft.Name(id)}
	candidate := false
	for _, e := range r.events {
		switch {
		case e.Kind == trace.RoleChanged && e.Member == id:
			candidate = e.Role == raft.Candidate && e.Term == term
		case !candidate || e.Peer != id || !isVote(&e):
		case e.Term == term:
			votes = append(votes, raft.Name(e.Member))
		default:
			votes = append(votes, fmt.Sprintf("%s (term %d)", raft.Name(e.Member), e.Term))
		}
	}
	return strings.Join(votes, ", ")
}
