package evidence

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// membersTable shows each member's role and term, how far its log reaches, and whom it counts as voters.
func (s *Snapshot) membersTable() trace.Table {
	t := trace.Table{
		Title:  "The members at " + formatSeconds(s.Now),
		Header: []string{"member", "state", "term", "vote", "snapshot", "last", "synced", "commit", "applied"},
	}
	numColumns := len(t.Header)

	// The voters would make the table wider than a terminal, so they are shown only if they are of interest.
	var ids []raft.ID
	for _, m := range s.Members {
		ids = append(ids, m.ID)
	}
	showsVoters := slices.ContainsFunc(s.Members, func(m Member) bool {
		config := m.state().Members
		return config.Joint() || !slices.Equal(config.Voters, ids)
	})
	if showsVoters {
		t.Header = append(t.Header, "voters")
	}

	for _, member := range s.Members {
		m := member.state()
		vote := emptyCell
		if m.Vote != 0 {
			vote = raft.Name(m.Vote)
		}

		row := []any{raft.Name(member.ID), member.formatState()}
		if member.Node != nil {
			row = append(row, m.Term, vote, m.Snapshot, m.Last.Index)
		}
		if member.Replica != nil {
			row = append(row, member.Synced, m.Commit, member.Replica.Applied())
		} else {
			t.Legend = "A member that is down is shown as it would restart from its files."
		}
		row = append(row, slices.Repeat([]any{emptyCell}, numColumns-len(row))...)
		if showsVoters {
			row = append(row, formatVoters(&m.Members))
		}
		addRow(&t, row...)
	}
	return t
}

// followersTable shows what each leader believes about the logs of its followers, which decides what it sends them.
func (s *Snapshot) followersTable() trace.Table {
	t := trace.Table{
		Title:  "What the leader knows about its followers",
		Header: []string{"leader", "follower", "next", "match", "in flight", "mode"},
		Legend: "The leader sends entries from the next index on and knows that the logs agree up to the match index.",
	}
	for _, m := range s.Members {
		if m.Replica == nil || m.Node.Role() != raft.Leader {
			continue
		}
		for _, f := range m.state().Followers {
			addRow(&t, raft.Name(m.ID), raft.Name(f.ID), f.Next, f.Match, f.Inflight, f.State)
		}
	}
	return t
}

// startErrorsTable says why members can't start.
func (s *Snapshot) startErrorsTable() trace.Table {
	t := trace.Table{Title: "Members that can't start"}
	for _, m := range s.Members {
		if m.StartError != nil {
			addRow(&t, raft.Name(m.ID), m.StartError.Error())
		}
	}
	return t
}

// formatVoters returns the voters of c, after the outgoing ones if c is joint.
func formatVoters(c *raft.Configuration) string {
	if c.Joint() {
		return raft.Names(c.Outgoing) + " → " + raft.Names(c.Voters)
	}
	return cmp.Or(raft.Names(c.Voters), emptyCell)
}

// formatState returns the role of m, and whatever is unusual about it.
func (m *Member) formatState() string {
	state := m.state()
	text := "down"
	if m.Replica != nil {
		text = state.Role.String()
	}

	note := func(applies bool, words string) {
		if applies {
			text += ", " + words
		}
	}
	note(m.IsPaused, "paused")
	note(m.IsStalled, "stalled")
	note(m.HasSlowDisk, "slow disk")
	note(m.HasWrongClock, "wrong clock")
	note(len(state.Granted) > 0, "has the votes of "+raft.Names(state.Granted))
	note(m.Node == nil, "can't start")
	note(m.Replica == nil && m.HasUnsyncedWrites, "has unsynced writes")
	note(state.Lost.Index > 0, fmt.Sprint("lost entries up to ", state.Lost.Index))
	note(m.IsAbandoned, "in a former cluster")
	return text
}
