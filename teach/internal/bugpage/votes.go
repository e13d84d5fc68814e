package bugpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// ballot holds the votes that a member has counted since it last became a candidate.
type ballot struct {
	voters []string
	// granted is the length of the member's own list of votes after the previous step.
	granted int
}

// recordVotes updates the ballots after a step. A vote counts if it has added to the member's own list or has made it
// the leader, so a ballot shows what a wrong rule accepts and omits what the right one ignores.
func (r *replay) recordVotes() {
	for _, id := range r.world.MemberIDs() {
		m := r.world.Member(id)
		b := r.ballots[id]
		events := r.world.Events()
		becomes := func(role raft.Role) bool {
			return slices.ContainsFunc(events, func(e trace.Event) bool {
				return e.Kind == trace.RoleChanged && e.Member == id && e.Role == role
			})
		}

		vote := slices.IndexFunc(events, func(e trace.Event) bool { return e.Peer == id && isVote(&e) })
		hasCounted := len(m.Granted) > b.granted || becomes(raft.Leader)
		if becomes(raft.Candidate) {
			b.voters = []string{raft.Name(id)}
		} else if vote >= 0 && hasCounted {
			b.voters = append(b.voters, formatVoter(&events[vote], m.Term))
		}
		b.granted = len(m.Granted)
		r.ballots[id] = b
	}
}

// isVote reports whether e is the arrival of a granted vote.
func isVote(e *trace.Event) bool {
	reply, ok := e.Message.(*raft.RequestVoteReply)
	return ok && e.Kind == trace.MessageDelivered && reply.Granted
}

// formatVoter names the sender of a vote, and the vote's term if that isn't the candidate's.
func formatVoter(vote *trace.Event, term raft.Term) string {
	if vote.Term != term {
		return fmt.Sprintf("%s (term %d)", raft.Name(vote.Member), vote.Term)
	}
	return raft.Name(vote.Member)
}

// voteMarks says of each member whom it has voted for, or which votes it has counted as a candidate.
func (r *replay) voteMarks() (marks []Mark) {
	for _, m := range display.Members(r.world) {
		text := "no vote"
		switch {
		case m.Role == display.RoleLeader || m.Role == display.RoleCandidate:
			text = "votes: " + strings.Join(r.ballots[raft.ID(m.ID)].voters, ", ")
		case m.Vote != 0:
			text = "voted for " + raft.Name(raft.ID(m.Vote))
		}
		if m.Role == display.RoleDown { // its circle shows no term
			text = fmt.Sprintf("on disk: term %d, %s", m.Term, text)
		}
		marks = append(marks, Mark{Member: m.ID, Text: text})
	}
	return marks
}

// drawVotes returns the picture of the run since the previous step, with the marks of step as the members' notes.
// arrivals are the messages whose arrival the step claims. It fails if one of them has no arrow.
func (r *replay) drawVotes(step *Step, arrivals []trace.Event) (*raftplay.Beat, error) {
	still := r.recorder.EndTurn().Still()
	still.Messages = chooseMessages(still.Messages, step.Blocked, arrivals)
	for _, e := range arrivals {
		if !slices.ContainsFunc(still.Messages, func(m raftplay.Message) bool { return isArrowOf(&m, &e) }) {
			return nil, fmt.Errorf("the figure can't show that %s: has that link been cut since?", e.Describe())
		}
	}

	// The recorder compares the next picture with this one.
	still.Cluster.Members = slices.Clone(still.Cluster.Members)
	for _, mark := range step.Marks {
		m := &still.Cluster.Members[mark.Member-1]
		m.Notes = append(m.Notes, mark.Text)
		m.Marked = m.Marked || mark.Bad
	}
	return &still, nil
}

// chooseMessages returns the messages to draw in a still, which has one arrow for each link and shows the cuts as they
// are at its end.
func chooseMessages(all []raftplay.Message, cuts []display.BlockedLink, arrivals []trace.Event) []raftplay.Message {
	var chosen []raftplay.Message
	for _, m := range all {
		isCut := slices.ContainsFunc(cuts, func(l display.BlockedLink) bool {
			return raft.Name(raft.ID(l.From)) == m.From && raft.Name(raft.ID(l.To)) == m.To
		})
		hidesArrival := m.Fate == raftplay.InFlight && slices.ContainsFunc(chosen, func(other raftplay.Message) bool {
			return other.From == m.From && other.To == m.To && other.Fate == ""
		})
		isClaimed := slices.ContainsFunc(arrivals, func(e trace.Event) bool { return isArrowOf(&m, &e) })
		carriesEntries := m.Tone == raftplay.ToneEntry && !m.Minor

		switch {
		case isCut && m.Fate != raftplay.Lost, hidesArrival:
		case !carriesEntries:
			chosen = append(chosen, m)
		case isClaimed: // the page draws no logs, so all that matters is who sent the entries
			m.Label, m.Details = "I lead", nil
			chosen = append(chosen, m)
		}
	}
	return chosen
}

// isArrowOf reports whether m can stand for the message that arrives in e: it has arrived over the same link, and it is
// from a leader if and only if that message is.
func isArrowOf(m *raftplay.Message, e *trace.Event) bool {
	_, isAppend := e.Message.(*raft.AppendEntries)
	isSameLink := m.From == raft.Name(e.Member) && m.To == raft.Name(e.Peer)
	return isSameLink && m.Fate == "" && isAppend == (m.Tone == raftplay.ToneEntry)
}

// claimedArrivals returns the arrivals of Raft messages, from the event with index first on, that a claim describes.
func (r *replay) claimedArrivals(claims []string, first int) (arrivals []trace.Event) {
	for _, claim := range claims {
		i := slices.IndexFunc(r.events[first:], func(e trace.Event) bool {
			return e.Kind == trace.MessageDelivered && strings.Contains(e.Describe(), claim)
		})
		if i >= 0 {
			arrivals = append(arrivals, r.events[first+i])
		}
	}
	return arrivals
}
