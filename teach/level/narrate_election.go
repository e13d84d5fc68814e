package level

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

func (n *narrator) describeRestart(id raft.ID) {
	vote := n.lostVotes[id]
	if vote == 0 || !n.shows(raftplay.Votes) {
		n.add(raft.Name(id) + " is back.")
		return
	}

	whom := raft.Name(vote)
	if vote == id {
		whom = "itself"
	}
	format := "%s is back, and has forgotten its vote for %s."
	if n.world.Member(id).Vote == vote {
		format = "%s is back, and finds its vote for %s on its disk."
	}
	n.add(fmt.Sprintf(format, raft.Name(id), whom)).isDecision = true
}

func (n *narrator) describeStepDown(e *trace.Event) {
	news := "a newer leader"
	if n.shows(raftplay.Terms) {
		news = fmt.Sprint("term ", e.Term)
	} else if n.shows(raftplay.Elections) {
		news = "a later election"
	}
	for _, cause := range n.world.Events() {
		if cause.Kind == trace.MessageDelivered {
			news += " from " + raft.Name(cause.Member)
		}
	}
	n.add(fmt.Sprintf("%s learns of %s, and gives up its crown.", raft.Name(e.Member), news))
}

func (n *narrator) describeRole(e *trace.Event) {
	name := raft.Name(e.Member)
	switch {
	case e.Role == raft.Leader && n.shows(raftplay.Elections):
		before := n.members[e.Member]
		text := fmt.Sprintf("%s wins as soon as it has %d of %d votes.", name, len(before.Granted)+1, len(n.members))
		n.add(text).isDecision = true
	case e.Role == raft.Leader:
		n.add(name + " takes over.")
	case e.Role == raft.Candidate && n.shows(raftplay.Elections):
		n.candidates = append(n.candidates, e.Member)
		term := n.inTerm(e.Term)
		n.addAbout(e.Member, "asks for votes"+term, "ask for votes"+term).isDecision = true
	}
}

// describeVote says how voter has replied to the request m of a candidate, and why.
func (n *narrator) describeVote(voter, candidate raft.ID, m *raft.RequestVote) {
	if !n.shows(raftplay.Elections) {
		return
	}
	n.heard = append(n.heard, candidate)

	before, after := n.members[voter], n.world.Member(voter)
	hadVoted := before.Term == m.Term && before.Vote != 0
	switch {
	case after.Term > m.Term:
		n.addReply(voter, "says no: that election is over", "say no: that election is over")
	case after.Term < m.Term && n.world.Config().Options.Stickiness:
		n.addReply(voter, "ignores that: the leader is alive", "ignore that: the leader is alive")
	case after.Term < m.Term:
		n.addReply(voter, "ignores that: it has no vote left", "ignore that: they have no vote left")
	case hadVoted && !n.rules.MayGrantVote(before.Vote, candidate) && before.Vote == voter:
		term := n.inTerm(m.Term)
		n.addReply(voter, "says no: it has voted for itself"+term, "say no: each has voted for itself"+term)
	case hadVoted && !n.rules.MayGrantVote(before.Vote, candidate):
		term := n.inTerm(m.Term)
		n.addReply(voter, "says no: it has voted"+term+" already", "say no: they have voted"+term+" already")
	case after.Vote != candidate || !n.rules.UpToDate(m.Last, after.Last):
		n.refuseLog(voter, m.Last, after.Last)
	case hadVoted && before.Vote != candidate:
		earlier := ", after a yes to " + raft.Name(before.Vote)
		n.addReply(voter, "says yes"+earlier, "say yes"+earlier)
	case n.shows(raftplay.Disks) && n.rules.SendAfter(0, 1) == 0:
		n.addReply(voter, "says yes, and only then saves its vote", "say yes, and only then save their votes")
	case n.shows(raftplay.Disks):
		n.addReply(voter, "saves its vote, and then says yes", "save their votes, and then say yes")
	case n.shows(raftplay.LastEntry) && !raft.UpToDate(m.Last, after.Last):
		n.addReply(voter, "says yes, although its own log is newer", "say yes, although their own logs are newer")
	default:
		n.addReply(voter, "says yes", "say yes")
	}
}

// refuseLog says which part of the voter's own log has made it refuse a candidate.
func (n *narrator) refuseLog(voter raft.ID, candidate, own raft.Position) {
	if !n.shows(raftplay.Logs) {
		n.addReply(voter, "says no: the candidate has missed a write", "say no: the candidate has missed a write")
		return
	}

	reason := "newer"
	if own.Index > candidate.Index && n.rules.UpToDate(raft.Position{Term: candidate.Term, Index: own.Index}, own) {
		reason = "longer"
	}
	n.addReply(voter, "says no: its log is "+reason, "say no: their logs are "+reason)
}

func (n *narrator) describePreVote(e *trace.Event, m *raft.RequestPreVote) {
	isGrant := func(other trace.Event) bool {
		reply, ok := other.Message.(*raft.RequestPreVoteReply)
		return ok && reply.Granted
	}

	switch voter := n.members[e.Peer]; {
	case e.Kind == trace.MessageSent:
		n.candidates = append(n.candidates, e.Member)
		n.addAbout(e.Member, "asks whether it could win", "ask whether they could win").isDecision = true
		return
	case e.Kind == trace.MessageDropped:
		return
	case slices.ContainsFunc(n.world.Events(), isGrant):
		n.addReply(e.Peer, "says that it could", "say that it could")
	case m.Term <= voter.Term:
		n.addReply(e.Peer, "says no: that term has begun already", "say no: that term has begun already")
	case !n.rules.UpToDate(m.Last, voter.Last):
		n.refuseLog(e.Peer, m.Last, voter.Last)
	default:
		n.addReply(e.Peer, "says no: the leader is alive", "say no: the leader is alive")
	}
	n.heard = append(n.heard, e.Member)
}

// describeLostElections says why the candidates of this move have not won.
func (n *narrator) describeLostElections() {
	for _, id := range n.candidates {
		switch m := n.world.Member(id); {
		case m.Role != raft.Candidate && m.Role != raft.PreCandidate:
		case !slices.Contains(n.heard, id):
			n.addAbout(id, "is not heard by anybody", "are not heard by anybody")
		default:
			count := fmt.Sprintf(" %d of %d votes, which is too few", len(m.Granted), len(n.members))
			n.addAbout(id, "has"+count, "each have"+count).isDecision = true
		}
	}
}
