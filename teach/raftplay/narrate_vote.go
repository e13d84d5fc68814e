package raftplay

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ballot is a request for a vote or a pre-vote that has reached a voter. Its methods report the voter's reaction. Each
// takes its text twice, for one voter and for several, because voters that react alike share a sentence.
type ballot struct {
	*Recorder
	attempt
	voter raft.ID
	// values ends the sentence about a refusal. It would be too long for the arrow.
	values string
}

// ground is why a voter reacts as it does. A candidate that can't win gets the same reaction in every term, so the
// narrator reports each ground only once.
type ground int

const (
	noGround ground = iota
	oldTerm
	liveLeader
	ownVote
	otherVote
	betterLog
)

// refuse reports a refusal with its reason, which is "" if it is not known. It also saves the reason for the arrow of
// the reply.
func (b ballot) refuse(g ground, singular, plural string) {
	b.refusals[[2]raft.ID{b.voter, b.candidate}] = singular
	b.hasSplitVotes = b.hasSplitVotes || g == ownVote || g == otherVote

	whom := raft.Name(b.candidate)
	if g == ownVote {
		// Members that have voted for themselves refuse every candidate, which one sentence can say.
		whom = "anyone else"
	}
	k := refusal
	if g == betterLog {
		k = logRefusal
	}
	text := "won’t vote for " + whom
	b.reply(k, g, withReason(text, singular)+b.values, withReason(text, plural)+b.values)
}

// grant reports a vote. The arguments are a remark that continues the sentence, such as ", although its own log is
// newer", or "".
func (b ballot) grant(g ground, singular, plural string) {
	whom := raft.Name(b.candidate)
	b.reply(vote, g, "votes for "+whom+singular, "vote for "+whom+plural)
}

// reply reports the voter's reply once that is sent.
func (b ballot) reply(k kind, g ground, singular, plural string) {
	if !b.isNews(k, g) {
		return
	}

	s := newDecision(b.voter, k, b.attempt, singular, plural)
	candidate := b.candidate // capturing b would keep its recorder and world alive in every clone
	b.announce(announcement{s, func(receiver raft.ID, m raft.Message) bool {
		return receiver == candidate && isVoteReply(m)
	}})
}

// ignore reports that the voter sends no reply, and why.
func (b ballot) ignore(singular, plural string) {
	if b.isNews(refusal, noGround) {
		b.record(newDecision(b.voter, refusal, b.attempt, singular, plural))
	}
}

// isNews reports whether a reaction needs a sentence. Of the reactions to a repeated attempt, only a refusal because of
// the logs and a vote with a remark do.
func (b ballot) isNews(k kind, g ground) bool {
	isRemarkable := k == logRefusal || (k == vote && g != noGround)
	isRepeated := slices.Contains(b.repeaters, b.candidate)
	return (isRemarkable || !isRepeated) && b.saidOfElection.isNews(b.voter, b.candidate, b.isPreVote, k, g)
}

// describeVote says how voter has reacted to the request m of a candidate, and why. It takes the first reason that fits
// the voter's state before and after this step: refusals come first, and then the remarks on a granted vote.
func (r *Recorder) describeVote(voter, candidate raft.ID, m *raft.RequestVote) {
	b := ballot{r, attempt{candidate: candidate, term: m.Term}, voter, ""}
	before := r.before[voter]
	after := r.state(voter)
	term := r.inTerm(m.Term)

	hadVoted := before.Term == m.Term && before.Vote != 0
	hasUsedUpVote := hadVoted && !r.rules.MayGrantVote(before.Vote, candidate)
	isSticky := r.world.Config().Options.Stickiness
	// Probe the rule: with 0 writes synced and 1 pending, the correct rule returns 1, so that a reply waits for the
	// vote to be saved. A wrong rule returns 0.
	sendsBeforeSync := r.rules.SendAfter(0, 1) == 0

	switch {
	case after.Term > m.Term:
		b.refuseTerm(after.Term)
	case after.Term < m.Term && isSticky:
		const object = " a vote request because a leader may still be alive"
		b.ignore("ignores"+object, "ignore"+object)
	case after.Term < m.Term: // it has not even adopted the candidate's term
		b.ignore("ignores the request: it has no vote left", "ignore the request: they have no vote left")
	case hasUsedUpVote && before.Vote == voter:
		b.refuse(ownVote, "it has voted for itself"+term, "each has voted for itself"+term)
	case hasUsedUpVote:
		choice := " voted for " + raft.Name(before.Vote) + term
		b.refuse(otherVote, "it has"+choice, "they have"+choice)
	case !r.rules.UpToDate(m.Last, after.Last):
		b.refuseLog(m.Last, after.Last)
	case after.Vote != candidate: // it has refused, for a reason that is not known
		b.refuse(noGround, "", "")
	case hadVoted && before.Vote != candidate: // only a wrong rule allows a second vote in a term
		earlier := " after already voting for " + raft.Name(before.Vote)
		b.grant(otherVote, earlier, earlier)
	case r.Shows(Disks) && sendsBeforeSync:
		b.grant(noGround, " but replies before saving its vote", " but reply before saving their votes")
	case r.Shows(Disks):
		rest := " for " + raft.Name(candidate) + " before replying"
		b.reply(vote, noGround, "saves its vote"+rest, "save their votes"+rest)
	case r.Shows(LastEntry) && !raft.UpToDate(m.Last, after.Last):
		ends := compareEnds(after.Last, m.Last)
		b.grant(betterLog, ", although its own log is newer"+ends, ", although their own logs are newer"+ends)
	case r.ExplainsSettings && !isSticky && !m.Transfer && r.hasLiveLeader(voter):
		remark := ", although " + raft.Name(before.Leader) + " is still reachable. etcd’s settings would prevent this"
		b.grant(liveLeader, remark, remark)
	case !r.SummarizesElections || !raft.UpToDate(m.Last, after.Last): // a vote for an older log is never ordinary
		b.grant(noGround, "", "")
	}
}

// hasLiveLeader reports whether member id, before this step, was following a leader that it reaches, and had reset its
// election timer within the minimum election timeout.
func (r *Recorder) hasLiveLeader(id raft.ID) bool {
	m := r.before[id]
	isRecent := unit.Time(m.TimerFrom)+r.world.Config().Timing.Election.Min > r.world.Now()
	return m.Role == raft.Follower && m.Leader != 0 && r.reaches(id, m.Leader) && isRecent
}

// refuseTerm reports a refusal by a voter that has reached the candidate's term or a later one.
func (b ballot) refuseTerm(own raft.Term) {
	where := " already" + cmp.Or(b.inTerm(own), " in a later election")
	b.refuse(oldTerm, "it is"+where, "they are"+where)
}

// refuseLog reports a refusal because of the logs (§5.4.1), and says what is better about the voter's. candidate and
// own are the last positions of the two logs.
func (b ballot) refuseLog(candidate, own raft.Position) {
	// The length is the reason if the rule would accept the candidate's log, were it as long as the voter's.
	extended := raft.Position{Term: candidate.Term, Index: own.Index}
	isTooShort := own.Index > candidate.Index && b.rules.UpToDate(extended, own)

	switch {
	case isTooShort && b.Shows(Logs):
		b.values = compareEnds(own, raft.Position{Term: own.Term, Index: candidate.Index})
		b.refuse(betterLog, "its own log is longer", "their own logs are longer")
	case raft.UpToDate(candidate, own): // only a wrong rule refuses that
		b.refuse(betterLog, "its rule rejects the candidate’s log", "their rule rejects the candidate’s log")
	case !b.Shows(Logs):
		b.refuse(betterLog, "the candidate has missed a write", "the candidate has missed a write")
	default:
		b.values = compareEnds(own, candidate)
		b.refuse(betterLog, "its own log is newer", "their own logs are newer")
	}
}

// compareEnds returns the values by which a voter compares its log with a candidate's.
func compareEnds(own, candidate raft.Position) string {
	if own.Term == candidate.Term {
		return fmt.Sprintf(", ending at #%d rather than #%d", own.Index, candidate.Index)
	}
	return fmt.Sprintf(", ending in term %d rather than %d", own.Term, candidate.Term)
}

// describePreVote says how voter has replied to the pre-vote request m of a candidate, and why. A pre-vote changes no
// state, so the decision is taken from the reply that this step has sent. Without one, there is no sentence.
func (r *Recorder) describePreVote(voter, candidate raft.ID, m *raft.RequestPreVote) {
	var reply *raft.RequestPreVoteReply
	for _, e := range r.world.Events() {
		if sent, ok := e.Message.(*raft.RequestPreVoteReply); ok {
			reply = sent
		}
	}

	b := ballot{r, attempt{candidate, m.Term, true}, voter, ""}
	before := r.before[voter]
	switch {
	case reply == nil: // the voter's reply still waits for its disk
		delete(r.refusals, [2]raft.ID{voter, candidate})
	case reply.Granted && r.SummarizesElections: // a summary omits ordinary votes
	case reply.Granted:
		rest := " " + raft.Name(candidate) + " that it could win"
		b.reply(vote, noGround, "tells"+rest, "tell"+rest)
	case m.Term <= before.Term:
		b.refuseTerm(before.Term)
	case !r.rules.UpToDate(m.Last, before.Last):
		b.refuseLog(m.Last, before.Last)
	case before.Role == raft.Leader:
		b.refuse(liveLeader, "it is the leader", "they are leaders")
	case before.Leader != 0 && before.Lost == raft.Position{}: // a voter that has lost entries may have another reason
		heard := " heard from " + raft.Name(before.Leader) + " within the election timeout"
		b.refuse(liveLeader, "it has"+heard, "they have"+heard)
	default:
		b.refuse(noGround, "", "")
	}
}
