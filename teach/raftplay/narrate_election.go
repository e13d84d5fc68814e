package raftplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// attempt is one round in which a candidate asks for votes or pre-votes.
type attempt struct {
	candidate raft.ID
	// term is the one that the candidate hopes to win.
	term      raft.Term
	isPreVote bool
}

// elections holds the facts about the elections of a turn. Its slices never change in place, so clones can share them.
type elections struct {
	// candidates have asked for votes or pre-votes, and repeaters have done so again after failing.
	candidates, repeaters []raft.ID
	// timedOut lists the candidates whose latest attempt the election timer has caused.
	timedOut []raft.ID
	// heard lists the candidates whose request has reached anybody.
	heard []raft.ID
	// winner is the last member that has won an election, or 0.
	winner raft.ID
	// term is the highest in which a member has asked for votes.
	term raft.Term
	// hasLostBallots is set if a lossy link has dropped a request or a vote. hasSplitVotes is set if a candidate was
	// refused because the voter had voted for another.
	hasLostBallots, hasSplitVotes bool
}

// isOver reports whether the candidate is no longer collecting replies for a.
func (r *Recorder) isOver(a attempt) bool {
	m := r.state(a.candidate)
	if a.isPreVote {
		return m.Role != raft.PreCandidate || m.Term+1 != a.term
	}
	return m.Role != raft.Candidate || m.Term != a.term
}

// describeStepDown says why a leader steps down: it has learned of a newer term, or it has a reason within its own
// term, which e.Reason gives.
func (r *Recorder) describeStepDown(e *trace.Event) {
	if e.Term == r.before[e.Member].Term {
		r.addAbout(e.Member, withReason("steps down", e.Reason), "").tag.kind = aftermath
		return
	}

	news := "a newer leader"
	if r.Shows(Terms) {
		news = fmt.Sprint("term ", e.Term)
	} else if r.Shows(Elections) {
		news = "a later election"
	}
	if cause := r.delivery(); cause != nil {
		news += " from " + raft.Name(cause.Member)
	}
	news = " of " + news + " and "
	s := r.addAbout(e.Member, "learns"+news+"steps down", "learn"+news+"step down")
	s.tag.kind = aftermath
}

// describeRole reports a member's new role or term. narrateStep has already reported a leader that steps down.
func (r *Recorder) describeRole(e *trace.Event) {
	switch {
	case e.Role == raft.Leader:
		r.describeWin(e)
		clear(r.saidOfElection)
	case e.Role == raft.Candidate && r.Shows(Elections):
		r.term = max(r.term, e.Term)
		term := r.inTerm(e.Term)
		r.describeCandidacy(attempt{candidate: e.Member, term: e.Term}, "asks for votes"+term, "ask for votes"+term)
	case e.Role == raft.PreCandidate:
		r.candidates = with(r.candidates, e.Member)
	case e.Role == raft.Follower && e.Before != raft.Leader:
		r.describeFollower(e)
	}
}

// describeFollower says that a candidate or a follower has found a leader or a newer term. That goes without saying if
// this turn reports the election.
func (r *Recorder) describeFollower(e *trace.Event) {
	leader := r.state(e.Member).Leader
	if leader != 0 {
		r.lastProgress = e.Time
		r.saidOfElection.forget(e.Member, e.Before) // its next attempt will be a first one
	}

	hasKeptTerm := e.Term == r.before[e.Member].Term
	isNewTerm := !hasKeptTerm && e.Term != r.term && r.Shows(Terms)
	wasCandidate := e.Before == raft.Candidate && r.Shows(Elections)
	isRecent := slices.Contains(r.candidates, e.Member)
	follows := raft.Name(leader) + r.inTerm(e.Term)
	switch {
	case isRecent && (r.winner != 0 || r.SummarizesReplication):
	case leader != 0 && e.Before == raft.PreCandidate && hasKeptTerm && r.ExplainsSettings:
		follows += ". With PreVote, asking for votes didn’t start a new term"
		r.addAbout(e.Member, "follows "+follows, "follow "+follows)
	case r.SummarizesReplication:
	case leader != 0 && (isNewTerm || wasCandidate):
		r.addAbout(e.Member, "follows "+follows, "follow "+follows)
	case isNewTerm:
		r.addAbout(e.Member, fmt.Sprint("learns of term ", e.Term), fmt.Sprint("learn of term ", e.Term))
	case wasCandidate:
		r.addAbout(e.Member, "stops asking for votes", "stop asking for votes")
	}
}

// describeCandidacy says that a member asks for votes or pre-votes, once the request is sent. Since a candidate that
// can't win will try forever, only its first attempt gets a sentence, and describeLostElections sums up the others.
func (r *Recorder) describeCandidacy(a attempt, singular, plural string) {
	id := a.candidate
	if r.world.Events()[0].Kind == trace.TimerFired {
		r.timedOut = with(r.timedOut, id)
	} else if r.before[id].Role != raft.PreCandidate {
		r.timedOut = lists.Without(r.timedOut, func(other raft.ID) bool { return other == id })
	}

	// Once an election drags on, a summary doesn't introduce further candidates either.
	isDraggingOn := r.SummarizesElections && len(r.repeaters) > 0 && !a.isPreVote
	if r.saidOfElection.isNews(id, r.state(id).Role) && !isDraggingOn {
		s := newDecision(id, candidacy, a, singular, plural)
		s.Beat = 0
		s.hasTimedOut = slices.Contains(r.timedOut, id)
		r.announce(announcement{s, isVoteRequest})
	} else if !a.isPreVote {
		r.candidates = with(r.candidates, id)
		r.repeaters = with(r.repeaters, id)
	}
}

// isVoteRequest reports whether m asks any receiver for a vote or a pre-vote.
func isVoteRequest(_ raft.ID, m raft.Message) bool {
	_, isVote := m.(*raft.RequestVote)
	_, isPreVote := m.(*raft.RequestPreVote)
	return isVote || isPreVote
}

// describeWin says that a member has won an election, and with how many votes. Except in term 1, that becomes the
// outcome of the turn.
func (r *Recorder) describeWin(e *trace.Event) {
	r.winner = e.Member
	r.repeaters = nil
	r.outcome = ""
	if e.Term > 1 { // the first election is only the start of the cluster
		r.outcome = fmt.Sprintf("%s now leads term %d.", raft.Name(e.Member), e.Term)
	}
	r.foldElections()

	// A sole voter wins without sending its request.
	r.unsent = slices.DeleteFunc(r.unsent, func(a announcement) bool {
		return a.subject == e.Member && a.tag.kind == candidacy
	})

	text := "wins"
	if r.Shows(Terms) {
		text = fmt.Sprint("wins term ", e.Term)
	}
	members := r.before[e.Member].Members
	if voters := len(members.Voters); r.Quorum(voters) == 1 {
		text += " with only its own vote"
	} else if !members.Joint() {
		text += fmt.Sprintf(" once it has %d of %d votes", r.Quorum(voters), voters)
	}
	if !r.Shows(Elections) {
		text = "takes over"
	}
	r.record(sentence{
		Text: text, IsDecision: r.Shows(Elections), subject: e.Member, tag: tag{kind: win},
		attempt: attempt{candidate: e.Member, term: e.Term}, hasTimedOut: slices.Contains(r.timedOut, e.Member),
	})

	if r.ExplainsSettings {
		r.describeLosers(e.Member, e.Term)
	}
	if len(r.leases) > 0 {
		r.add("The new leader extends all leases, not knowing when they were last renewed.").tag.kind = aftermath
	}
}

// describeLosers says why the other candidates for a term that has just been won can't win it too, as long as the rules
// are Raft's.
func (r *Recorder) describeLosers(winner raft.ID, term raft.Term) {
	voters := len(r.before[winner].Members.Voters)
	if 2*r.Quorum(voters) <= voters || r.rules.MayGrantVote(1, 2) {
		return
	}
	reason := fmt.Sprintf(" in term %d too, but each member votes only once per term, and most have chosen %s",
		term, raft.Name(winner))
	for _, id := range r.candidates {
		if r.isUp(id) && !r.isOver(attempt{candidate: id, term: term}) {
			r.addAbout(id, "has asked for votes"+reason, "have asked for votes"+reason).tag.kind = aftermath
		}
	}
}

// foldElections keeps a turn short if its leader changes again and again. Just before the third win or a later one, it
// replaces the sentences about elections that follow the first win.
func (r *Recorder) foldElections() {
	isWin := func(s sentence) bool { return s.tag.kind == win }
	first := slices.IndexFunc(r.sentences, isWin)
	if rest := r.sentences[first+1:]; r.SummarizesElections && slices.ContainsFunc(rest, isWin) {
		rest = slices.DeleteFunc(rest, func(s sentence) bool { return s.tag.kind >= candidacy })
		r.sentences = r.sentences[:first+1+len(rest)]
		r.add("More elections follow.").tag.kind = aftermath
	}
}

// describeRivals says why other members are still leaders although this turn has elected one: they have not heard of
// that election, or a wrong rule has let them win the same term.
func (r *Recorder) describeRivals() {
	leads := func(id raft.ID) bool { return r.isUp(id) && r.state(id).Role == raft.Leader }
	if r.SummarizesReplication || r.winner == 0 || !leads(r.winner) {
		return
	}

	for _, id := range r.world.MemberIDs() {
		reason := "missed that election"
		if r.Shows(Terms) && r.state(id).Term == r.state(r.winner).Term {
			reason = "won the same term"
		}
		if id != r.winner && leads(id) {
			r.addAbout(id, "has "+reason+" and is still a leader", "have "+reason+" and are still leaders")
		}
	}
}

// summarizeElections returns the sentences of this turn, with the cause of each election in front of the first one
// about it. The moot sentences become routine, or disappear on a live page, where Step has shown their messages.
func (r *Recorder) summarizeElections() (sentences []sentence) {
	isMoot := r.findMoot()
	hasCause := map[raft.ID]bool{}
	for i, s := range r.sentences {
		if isMoot[i] && r.IsLive {
			continue
		}
		s.IsRoutine = isMoot[i]

		if s.hasTimedOut && !isMoot[i] && !hasCause[s.subject] {
			s.Text = "times out and " + s.Text
			s.plural = "time out and " + s.plural
			hasCause[s.subject] = true
		}
		sentences = append(sentences, s)
	}
	return sentences
}

// findMoot marks the sentences that a summary can do without. These are the request and the refusals of an attempt that
// is over, if somebody has won its term or it was only a pre-vote after a timeout. A refusal still matters if it has
// kept a candidate with an old log from winning, and a request matters if a remaining sentence refers to it.
func (r *Recorder) findMoot() map[int]bool {
	if !r.SummarizesElections {
		return nil
	}
	winners := map[raft.Term]raft.ID{}
	for _, s := range r.sentences {
		if s.tag.kind == win {
			winners[s.attempt.term] = s.subject
		}
	}

	isMoot := map[int]bool{}
	isReferredTo := map[attempt]bool{}
	var nextWin attempt
	for i, s := range slices.Backward(r.sentences) {
		a := s.attempt
		isUnasked := a.isPreVote && slices.Contains(r.timedOut, a.candidate)
		isSettled := a.candidate != 0 && r.isOver(a) && (winners[a.term] != 0 || isUnasked)
		round := attempt{term: a.term, isPreVote: a.isPreVote} // rivals are introduced together
		switch s.tag.kind {
		case win:
			nextWin = round
		case candidacy:
			isMoot[i] = isSettled && !isReferredTo[round]
		case vote, refusal, logRefusal:
			hasMattered := s.tag.kind == vote || (s.tag.kind == logRefusal && winners[a.term] != a.candidate)
			isMoot[i] = isSettled && !hasMattered
			isReferredTo[round] = isReferredTo[round] || !isMoot[i]
		default:
			isReferredTo[nextWin] = isReferredTo[nextWin] || s.IsDecision
		}
	}
	return isMoot
}
