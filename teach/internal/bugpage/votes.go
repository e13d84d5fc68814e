package bugpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// isVote reports whether e is the arrival of a granted vote.
func isVote(e *trace.Event) bool {
	reply, ok := e.Message.(*raft.RequestVoteReply)
	return ok && e.Kind == trace.MessageDelivered && reply.Granted
}

// voteMarks says of each member whom it has voted for, or which votes have reached it as a candidate.
func (r *replay) voteMarks() (marks []Mark) {
	for _, m := range display.Members(r.world) {
		text := "no vote"
		switch {
		case m.Role == display.RoleLeader || m.Role == display.RoleCandidate:
			text = "votes: " + r.votesOf(raft.ID(m.ID), raft.Term(m.Term))
		case m.Vote != 0:
			text = "voted for " + raft.Name(raft.ID(m.Vote))
		}
		if m.Role == display.RoleDown {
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

// drawVotes returns the picture of the run since the previous step, with the marks of step as the members' notes.
func (r *replay) drawVotes(step *Step) *raftplay.Beat {
	still := r.recorder.EndTurn().Still()
	still.Messages = slices.DeleteFunc(still.Messages, func(m raftplay.Message) bool {
		return m.Tone == raftplay.ToneEntry && !m.Minor // the page draws no logs
	})

	// The recorder compares the next picture with this one.
	still.Cluster.Members = slices.Clone(still.Cluster.Members)
	for _, mark := range step.Marks {
		m := &still.Cluster.Members[mark.Member-1]
		m.Notes = append(m.Notes, mark.Text)
		m.Marked = m.Marked || mark.Bad
	}
	return &still
}
