package raftplay

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
)

// trackBallots notes whether the request or the vote in e has arrived or was lost.
func (r *Recorder) trackBallots(e *trace.Event) {
	isRequest := isVoteRequest(e.Peer, e.Message)
	switch {
	case e.Kind == trace.MessageDelivered && isRequest:
		r.heard = with(r.heard, e.Member)
	case e.Kind == trace.MessageDropped && (isRequest || isVoteReply(e.Message)) && r.reaches(e.Member, e.Peer):
		r.hasLostBallots = true
	}
}

// describeLostElections says why the candidates of this turn have not won, if they are still trying. It skips a first
// attempt whose votes are on their way.
func (r *Recorder) describeLostElections() {
	var stuck, hopeful []raft.ID
	var stuckTerm, hopelessTerm raft.Term
	for _, id := range r.candidates {
		m := r.world.Member(id)
		if m.Paused || (m.Role != raft.Candidate && m.Role != raft.PreCandidate) {
			continue
		}

		reached := len(r.reachableVoters(id))
		voters := len(m.Members.Voters)
		isHopeless := !r.rules.IsQuorum(reached, voters)
		if isHopeless && r.SummarizesReplication && !r.saidOfElection.isNews("hopeless", id, reached) {
			continue
		}
		if !isHopeless {
			hopeful = append(hopeful, id)
		} else if m.Role == raft.Candidate {
			hopelessTerm = max(hopelessTerm, m.Term)
		}

		switch {
		case !isHopeless && slices.Contains(r.repeaters, id):
			stuck = append(stuck, id)
			stuckTerm = max(stuckTerm, m.Term)
		case !slices.Contains(r.heard, id) && !r.awaitsReplies(&m.State):
			r.addAbout(id, "can’t get through to anyone", "can’t get through to anyone")
		case isHopeless:
			count := fmt.Sprintf("can reach only %d of %d voters, not enough to win", reached, voters)
			r.addAbout(id, count, count).IsDecision = true
		case m.Role == raft.Candidate && !r.awaitsReplies(&m.State):
			count := fmt.Sprintf(" only %d of %d votes, not enough to win", len(m.Granted), voters)
			r.addAbout(id, "has"+count, "each have"+count).IsDecision = true
		}
	}

	rest := " tried again without winning"
	if r.Shows(Terms) {
		rest = fmt.Sprintf(" not won yet, and the term has reached %d", stuckTerm)
	}
	for _, id := range stuck {
		r.addAbout(id, "has"+rest, "have"+rest)
	}
	if reason := r.whyNobodyWins(hopeful); reason != "" && !r.DoubtsRules {
		r.Say(reason)
	}
	if hopelessTerm > 0 && r.ExplainsSettings && !r.world.Config().Options.PreVote {
		r.add("Without PreVote, each new attempt raises the term, which is now %d.", hopelessTerm)
	}
}

// whyNobodyWins returns a sentence about the obstacle to candidates that each reach a quorum. It returns "" if a leader
// is at work, or if the voters' refusals are all that is known.
func (r *Recorder) whyNobodyWins(candidates []raft.ID) string {
	if len(candidates) == 0 || r.world.Inspector().HasWorkingLeader() {
		return ""
	}
	times := lists.Map(candidates, r.timeToWin)

	isSplit := len(candidates) > 1 && r.hasSplitVotes
	isInStep := isSplit && r.world.Member(candidates[0]).TimerUntil == r.world.Member(candidates[1]).TimerUntil
	timeout := r.world.Config().Timing.Election
	switch best := slices.MinFunc(times, compareVoteTimes); {
	case best.total > timeout.Min:
		cause := fmt.Sprint("saving a vote takes ", best.longestSync)
		if 2*best.network > best.total {
			cause = fmt.Sprint("a round trip takes ", best.network)
		}
		return fmt.Sprintf("Because %s, winning takes about %v, but the election timeout is %s.",
			cause, best.total, formatRange(timeout))
	case isInStep && timeout.Min == timeout.Max:
		return "Without random timers, the candidates keep timing out together and splitting the vote."
	case r.hasLostBallots:
		return "The network is dropping vote requests or their replies."
	case isSplit:
		return "Several candidates ran at about the same time and split the vote."
	}
	return ""
}

// voteTime is how long a vote usually takes: the candidate saves its own, sends the request, and waits for the voter to
// save the vote and reply.
type voteTime struct{ total, network, longestSync unit.Time }

func compareVoteTimes(a, b voteTime) int { return cmp.Compare(a.total, b.total) }

// timeToWin returns the time for the vote that would complete the quorum of a candidate, which must reach one.
func (r *Recorder) timeToWin(candidate raft.ID) voteTime {
	latency := display.Latencies(r.world)
	own := display.SyncTime(r.world, candidate)
	times := []voteTime{{total: own, longestSync: own}}
	for _, id := range r.reachableVoters(candidate) {
		if id != candidate {
			sync, roundTrip := display.SyncTime(r.world, id), latency(candidate, id)+latency(id, candidate)
			times = append(times, voteTime{own + sync + roundTrip, roundTrip, max(own, sync)})
		}
	}
	slices.SortStableFunc(times, compareVoteTimes)
	return times[min(len(times), r.Quorum(len(r.state(candidate).Members.Voters)))-1]
}

func formatRange(t unit.Range) string {
	if t.Min == t.Max {
		return t.Min.String()
	}
	return fmt.Sprint(t.Min, " to ", t.Max)
}

// Quorum returns how many of the voters the cluster's rule requires, which a wrong rule can make less than a majority.
func (r *Recorder) Quorum(voters int) int {
	quorum := 1
	for quorum < voters && !r.rules.IsQuorum(quorum, voters) {
		quorum++
	}
	return quorum
}

// awaitsReplies reports whether a candidate may be about to count another vote, or a leader another copy: a request or
// a reply is in flight, or a voter that it reaches is saving something.
func (r *Recorder) awaitsReplies(m *raft.State) bool {
	isSaving := func(id raft.ID) bool { return r.world.Member(id).UnsyncedBytes > 0 }
	isOnItsWay := func(v raftsim.MessageView) bool {
		switch message := v.Message.(type) {
		case *raft.AppendEntries:
			return !v.Lost && v.From == m.ID && len(message.Entries) > 0 && r.reaches(m.ID, v.To)
		case *raft.AppendEntriesReply:
			return !v.Lost && v.To == m.ID && raisesMatch(m, v.From, message)
		}
		isRequest := v.From == m.ID && isVoteRequest(v.To, v.Message)
		return !v.Lost && (isRequest || (v.To == m.ID && isVoteReply(v.Message)))
	}
	return slices.ContainsFunc(r.reachableVoters(m.ID), isSaving) ||
		slices.ContainsFunc(r.world.Inspector().InFlight(), isOnItsWay)
}

// reachableVoters returns the running voters that can exchange messages with member id, including itself.
func (r *Recorder) reachableVoters(id raft.ID) []raft.ID {
	return lists.Filter(r.state(id).Members.Voters, func(peer raft.ID) bool {
		return r.reaches(id, peer)
	})
}

// reaches reports whether peer is running and not paused, and messages can pass between it and member id in both
// directions.
func (r *Recorder) reaches(id, peer raft.ID) bool {
	links := r.world.Inspector()
	runs := r.isUp(peer) && !r.world.Member(peer).Paused
	return runs && !links.IsBlocked(id, peer) && !links.IsBlocked(peer, id)
}
