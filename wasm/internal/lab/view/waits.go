package view

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// markWaits adds to each member of the figure what it is waiting for: an fsync, or a quorum.
func markWaits(r *visit.Run, members []raftplay.Member) {
	w := r.World()
	for i := range members {
		m := &members[i]
		v := w.Member(raft.ID(m.ID))
		syncsLog, syncsSnapshot := w.Inspector().Syncs(v.ID)
		m.IsSaving = syncsLog || syncsSnapshot

		// A joint configuration needs two quorums, but the figure has room for only one tally per member.
		if !v.Up || len(v.Members.Outgoing) > 0 {
			continue
		}
		switch v.Role {
		case raft.Candidate:
			m.Tally = tallyVotes(r, &v, syncsLog)
			m.Votes = 0 // the tally replaces it
		case raft.Leader:
			m.Tally = cmp.Or(tallyWin(r, &v), tallyCopies(r, &v))
		default:
		}
	}
}

// tallyVotes counts the votes for a candidate. Its own vote does not count while isSaving is set, which means that the
// fsync of that vote is in progress.
func tallyVotes(r *visit.Run, candidate *raftsim.MemberView, isSaving bool) *raftplay.Tally {
	votes := len(candidate.Granted)
	if isSaving && slices.Contains(candidate.Granted, candidate.ID) {
		votes--
	}
	return newTally(r, candidate, votes, "votes")
}

// tallyWin returns the votes with which a leader has won, until its first message arrives. Otherwise the tally would
// vanish at the moment of the win, and the visitor would never see it reach the quorum.
func tallyWin(r *visit.Run, leader *raftsim.MemberView) *raftplay.Tally {
	w := r.World()
	isAnnouncement := func(v raftsim.MessageView) bool {
		m, ok := v.Message.(*raft.AppendEntries)
		return ok && v.From == leader.ID && m.Term == leader.Term && !v.Lost
	}
	knowsLeader := func(f raft.FollowerState) bool {
		follower := w.Member(f.ID)
		return f.Incarnation != 0 || (follower.Leader == leader.ID && follower.Term == leader.Term)
	}
	isKnown := slices.ContainsFunc(leader.Followers, knowsLeader)
	if isKnown || !slices.ContainsFunc(w.Inspector().InFlight(), isAnnouncement) {
		return nil
	}
	return newTally(r, leader, r.Recorder().Quorum(len(leader.Members.Voters)), "votes")
}

// countedEntry returns the entry whose copies a leader counts, which is the next one that it can commit. If there is
// none, it is the entry whose commit the leader is announcing. Otherwise the tally would vanish at the moment of the
// commit, and the visitor would never see it reach the quorum.
func countedEntry(w *raftsim.World, leader *raftsim.MemberView) (raft.Entry, bool) {
	// Copies of an entry from an earlier term commit nothing (§5.4.2), unless the visitor has switched that rule off.
	rules := w.Config().Rules.Raft
	for i := leader.Commit + 1; i <= leader.Last.Index; i++ {
		if entry, ok := w.Inspector().Entry(leader.ID, i); ok && rules.MayCommit(entry.Term, leader.Term) {
			return entry, true
		}
	}

	isAnnouncement := func(v raftsim.MessageView) bool { return v.From == leader.ID && announcesCommit(w, &v) }
	if slices.ContainsFunc(w.Inspector().InFlight(), isAnnouncement) {
		return w.Inspector().Entry(leader.ID, leader.Commit)
	}
	return raft.Entry{}, false
}

// tallyCopies counts the saved copies of an entry that a leader knows of. It returns nil if no entry needs a quorum.
func tallyCopies(r *visit.Run, leader *raftsim.MemberView) *raftplay.Tally {
	entry, ok := countedEntry(r.World(), leader)
	if !ok {
		return nil
	}

	confirmed := r.Recorder().ConfirmedVoters(&leader.State, entry.Index)
	return newTally(r, leader, len(confirmed), fmt.Sprintf("copies of #%d confirmed", entry.Index))
}

// newTally returns a tally in which count of a member's voters have agreed. noun says what is being counted.
func newTally(r *visit.Run, member *raftsim.MemberView, count int, noun string) *raftplay.Tally {
	voters := len(member.Members.Voters)
	text := fmt.Sprintf("%d of %d %s", count, voters, noun)
	return &raftplay.Tally{Count: count, Voters: voters, Quorum: r.Recorder().Quorum(voters), Text: text}
}

// activity is what a sender or a member is doing, as the predicate for one subject and for several.
type activity struct{ singular, plural string }

// does returns the activity for a regular verb, followed by the formatted rest of the predicate.
func does(verb, format string, args ...any) activity {
	rest := fmt.Sprintf(format, args...)
	return activity{verb + "s " + rest, verb + " " + rest}
}

// clause says that some members or clients are doing the same.
type clause struct {
	subjects []string
	activity
}

func (c *clause) predicate() string { return english.Plural(len(c.subjects), c.singular, c.plural) }

// describeWaits says what the cluster is waiting for (see protocol.Frame.Waits), as in "S1 sends entry #2, and saves
// its own copy." It considers the arrows of f that are neither minor nor lost, and the members that wait for an fsync.
// Those that do the same share a clause.
func describeWaits(w *raftsim.World, f *protocol.Frame) string {
	var clauses []clause
	add := func(subject string, a activity) {
		i := slices.IndexFunc(clauses, func(c clause) bool { return c.activity == a })
		if i < 0 {
			clauses = append(clauses, clause{[]string{subject}, a})
		} else if !slices.Contains(clauses[i].subjects, subject) {
			clauses[i].subjects = append(clauses[i].subjects, subject)
			slices.Sort(clauses[i].subjects)
		}
	}

	// What has just begun comes first, so that a delayed message does not fill the headline of every stop.
	arrows := slices.Clone(f.Flying)
	slices.SortStableFunc(arrows, func(a, b raftplay.Message) int { return cmp.Compare(b.Sent, a.Sent) })
	flights := w.Inspector().InFlight()
	for _, arrow := range arrows {
		if !arrow.Minor && arrow.Fate != raftplay.Lost {
			i := slices.IndexFunc(flights, func(v raftsim.MessageView) bool { return v.ID == arrow.ID })
			add(arrow.From, describeFlight(w, &flights[i], arrow.To))
		}
	}
	for _, m := range f.Cluster.Members {
		if m.IsSaving {
			add(m.Name, describeSave(w, raft.ID(m.ID)))
		}
	}
	return joinClauses(clauses)
}

// joinClauses returns the first two clauses as text. A headline has no room for more, and the figure shows them all.
func joinClauses(clauses []clause) string {
	if len(clauses) == 0 {
		return ""
	}
	first := english.List(clauses[0].subjects) + " " + clauses[0].predicate()
	if len(clauses) == 1 {
		return first + "."
	}

	second := &clauses[1]
	if slices.Equal(clauses[0].subjects, second.subjects) {
		return fmt.Sprintf("%s and %s.", first, second.predicate())
	}
	return fmt.Sprintf("%s. %s %s.", first, english.List(second.subjects), second.predicate())
}

// describeFlight says what the sender of the message v is doing. to is the name of the receiver.
func describeFlight(w *raftsim.World, v *raftsim.MessageView, to string) activity {
	switch m := v.Message.(type) {
	case nil:
		return describeClientFlight(v, to)
	case *raft.RequestPreVote:
		return activity{"asks whether it could win (PreVote)", "ask whether they could win (PreVote)"}
	case *raft.RequestPreVoteReply:
		if m.Granted {
			return does("tell", "%s that it could win", to)
		}
		return does("turn", "%s down", to)
	case *raft.RequestVote:
		return does("ask", "for votes")
	case *raft.RequestVoteReply:
		if m.Granted {
			return does("vote", "for %s", to)
		}
		return does("refuse", "to vote for %s", to)
	case *raft.AppendEntries:
		return describeAppend(w, v, m)
	case *raft.AppendEntriesReply:
		return describeAppendReply(w, v, m)
	case *raft.InstallSnapshot:
		return does("send", "a snapshot to %s", to)
	case *raft.InstallSnapshotReply:
		return does("confirm", "the snapshot")
	case *raft.ForwardProposal:
		return does("forward", "a write to %s", to)
	case *raft.ReadIndex:
		if m.Query != "" {
			return does("forward", "a lease request to %s", to)
		}
		return does("ask", "%s what is committed", to)
	case *raft.ReadIndexReply:
		if m.Result != "" {
			return does("answer", "%s", to)
		}
		return does("tell", "%s to answer once it has applied %s", to, nameEntries(m.Index, m.Index))
	case *raft.TimeoutNow:
		return does("tell", "%s to take over", to)
	}
	return does("send", "a message to %s", to)
}

// describeClientFlight is describeFlight for a message between a client and a member.
func describeClientFlight(v *raftsim.MessageView, to string) activity {
	switch {
	case v.From == 0: // a client sends it
		return does("send", "a request to %s", to)
	case v.WatchResponse != nil:
		return does("report", "a change to %s", to)
	}
	return does("answer", "%s", to)
}

// describeAppend says why a leader sends m, the message of v: to begin its term, to replicate entries, to confirm a
// read, to announce a commit, or as a plain heartbeat.
func describeAppend(w *raftsim.World, v *raftsim.MessageView, m *raft.AppendEntries) activity {
	switch {
	case len(m.Entries) == 1 && isFirstOfTerm(w, v.From, &m.Entries[0]):
		return activity{"announces its win with an empty entry", "announce their wins with empty entries"}
	case len(m.Entries) > 0:
		return does("send", "%s", nameEntries(m.Entries[0].Index, m.Entries[len(m.Entries)-1].Index))
	case w.Member(v.From).Reads > 0:
		return activity{"asks whether it’s still the leader", "ask whether they’re still leaders"}
	case announcesCommit(w, v):
		return does("announce", "that #%d is committed", min(m.Commit, m.Prev.Index))
	}
	return does("send", "a heartbeat")
}

// isFirstOfTerm reports whether e is an uncommitted no-op of the leader's term. That is taken to be the entry with
// which the leader has begun its term (§8).
func isFirstOfTerm(w *raftsim.World, leader raft.ID, e *raft.Entry) bool {
	v := w.Member(leader)
	return e.Kind == raft.NoOp && e.Term == v.Term && e.Index > v.Commit
}

// announcesCommit reports whether v is a heartbeat from which its receiver will learn of a commit.
func announcesCommit(w *raftsim.World, v *raftsim.MessageView) bool {
	m, ok := v.Message.(*raft.AppendEntries)
	if !ok || len(m.Entries) > 0 || v.Lost {
		return false
	}
	follower := w.Member(v.To)
	isAccepted := !follower.Paused && m.Term == follower.Term && m.Prev == follower.Last
	return isAccepted && min(m.Commit, m.Prev.Index) > follower.Commit
}

// describeAppendReply says what a follower tells its leader with m, the message of v.
func describeAppendReply(w *raftsim.World, v *raftsim.MessageView, m *raft.AppendEntriesReply) activity {
	receiver := w.Member(v.To)
	to := raft.Name(v.To)
	switch {
	case m.Term > receiver.Term:
		return does("tell", "%s about term %d", to, m.Term)
	case !m.Success && receiver.Role != raft.Leader:
		return does("turn", "%s down", to)
	case !m.Success:
		return does("tell", "%s that the logs differ", to)
	case m.Match == m.Prev && receiver.Reads > 0: // it replies to a heartbeat, which a read is waiting for
		return does("confirm", "%s’s leadership", to)
	}
	return does("confirm", "entry #%d", m.Match)
}

// describeSave says what a member is waiting to have on its disk.
func describeSave(w *raftsim.World, id raft.ID) activity {
	syncsLog, _ := w.Inspector().Syncs(id)
	switch v := w.Member(id); {
	case !syncsLog:
		return does("save", "a snapshot")
	case v.Last.Index > v.Durable && v.Role == raft.Leader:
		return activity{"saves its own copy", "save their own copies"}
	case v.Last.Index > v.Durable:
		return does("save", "%s", nameEntries(v.Durable+1, v.Last.Index))
	case v.Role == raft.Candidate:
		return activity{
			fmt.Sprintf("starts term %d and saves its own vote", v.Term),
			fmt.Sprintf("start term %d and save their own votes", v.Term),
		}
	case v.Vote != 0 && isCandidateIn(w, v.Vote, v.Term): // a member that restarts syncs too, and has an old vote
		return does("save", "a vote for %s", raft.Name(v.Vote))
	}
	return activity{"waits for its disk", "wait for their disks"}
}

func isCandidateIn(w *raftsim.World, id raft.ID, term raft.Term) bool {
	v := w.Member(id)
	return v.Up && v.Role == raft.Candidate && v.Term == term
}

// nameEntries returns "entry #2" or "entries #2 to #4".
func nameEntries(first, last raft.Index) string {
	if first == last {
		return fmt.Sprint("entry #", first)
	}
	return fmt.Sprintf("entries #%d to #%d", first, last)
}
