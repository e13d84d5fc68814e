package channels

import (
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

// campaign starts an election: it increments the term, votes for itself and requests the peers' votes.
func (r *Raft) campaign() {
	r.role = candidate
	r.Term++
	r.Vote = r.node.ID()
	r.votes = 1
	r.save()
	request := VoteRequest{Term: r.Term, Candidate: r.Vote, LastIndex: r.lastIndex(), LastTerm: r.termAt(r.lastIndex())}
	for _, peer := range r.peers() {
		send(r, peer, "RequestVote", request, func(reply VoteReply) {
			r.observeTerm(reply.Term)
			old := r.Term != request.Term && r.mistake != rafts.OldVotes
			if r.role != candidate || old || !reply.Granted {
				return
			}
			r.votes++
			if r.votes > r.node.Members()/2 {
				r.becomeLeader()
			}
		})
	}
}

// becomeLeader makes this member the leader, resets each follower's progress and starts sending heartbeats.
func (r *Raft) becomeLeader() {
	r.role = leader
	if r.mistake != rafts.StaleIndices || r.next == nil {
		r.next = slices.Repeat([]int{r.lastIndex() + 1}, r.node.Members())
		r.match = make([]int, r.node.Members())
	}
	r.broadcast(true)
	r.resetTimer()
}

// observeTerm steps down to follower in term, if term is higher than the current term.
func (r *Raft) observeTerm(term int) {
	if term <= r.Term {
		return
	}
	r.Term, r.Vote = term, noVote
	r.save()
	r.becomeFollower()
}

// becomeFollower makes this member a follower. A former leader also restarts its election timer.
func (r *Raft) becomeFollower() {
	led := r.role == leader
	r.role = follower
	if led { // the timer was set to the heartbeat interval
		r.resetTimer()
	}
}

// handleVote decides whether to grant a RequestVote, and persists a granted vote before returning the reply.
func (r *Raft) handleVote(request VoteRequest) VoteReply {
	r.observeTerm(request.Term)
	free := r.Vote == noVote || r.Vote == request.Candidate
	granted := request.Term == r.Term && free && r.upToDate(request)
	if granted {
		r.Vote = request.Candidate
		r.save()
	}
	if granted || r.mistake == rafts.TimerResetByEverything {
		r.resetTimer()
	}
	return VoteReply{Term: r.Term, Granted: granted}
}

// upToDate reports whether the candidate's log is at least as up to date as this member's: §5.4.1.
func (r *Raft) upToDate(request VoteRequest) bool {
	last := r.termAt(r.lastIndex())
	if request.LastTerm != last && r.mistake != rafts.LogsNotCompared {
		return request.LastTerm > last
	}
	return request.LastIndex >= r.lastIndex()
}
