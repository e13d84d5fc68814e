package peers

import (
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

// RequestVoteArgs is the RequestVote request, as in Figure 2 of the Raft paper.
type RequestVoteArgs struct {
	Term         int
	CandidateID  int
	LastLogIndex int
	LastLogTerm  int
}

// RequestVoteReply is the RequestVote reply, as in Figure 2 of the Raft paper.
type RequestVoteReply struct {
	Term        int
	VoteGranted bool
}

// campaign starts an election: it increments the term, votes for itself and requests the peers' votes.
func (r *Raft) campaign() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopped || r.role == leader {
		return
	}
	r.timer.Reset(electionTimeout())
	r.role = candidate
	r.CurrentTerm++
	r.VotedFor = r.ID
	r.votes = 1
	r.save()
	args := RequestVoteArgs{
		Term: r.CurrentTerm, CandidateID: r.ID, LastLogIndex: r.lastIndex(), LastLogTerm: r.termAt(r.lastIndex()),
	}
	for peer, client := range r.Clients {
		if client != nil {
			go r.sendRequestVote(peer, args)
		}
	}
}

// sendRequestVote asks peer for its vote, and makes this member the leader if that vote completes a majority.
func (r *Raft) sendRequestVote(peer int, args RequestVoteArgs) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var reply RequestVoteReply
	if !r.call(peer, "Raft.RequestVote", args, &reply) {
		return
	}
	r.observeTerm(reply.Term)
	if r.CurrentTerm != args.Term && r.Mistake != rafts.OldVotes {
		return
	}
	if r.role != candidate || !reply.VoteGranted {
		return
	}
	r.votes++
	if r.votes > len(r.Clients)/2 {
		r.becomeLeader()
	}
}

// becomeLeader makes this member the leader, resets each follower's progress and starts sending heartbeats.
func (r *Raft) becomeLeader() {
	r.role = leader
	r.timer.Stop()
	if r.Mistake != rafts.StaleIndices || r.nextIndex == nil {
		r.nextIndex = slices.Repeat([]int{r.lastIndex() + 1}, len(r.Clients))
		r.matchIndex = slices.Repeat([]int{noIndex}, len(r.Clients))
	}
	go r.sendHeartbeats(r.CurrentTerm)
}

// observeTerm steps down to follower in term, if term is higher than the current term.
func (r *Raft) observeTerm(term int) {
	if term <= r.CurrentTerm {
		return
	}
	if r.role == leader {
		r.timer.Reset(electionTimeout())
	}
	r.role = follower
	r.CurrentTerm = term
	r.VotedFor = noVote
	r.save()
}

// RequestVote is the RPC handler that grants or denies this member's vote to a candidate.
func (r *Raft) RequestVote(args RequestVoteArgs, reply *RequestVoteReply) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observeTerm(args.Term)
	reply.Term = r.CurrentTerm
	free := r.VotedFor == noVote || r.VotedFor == args.CandidateID
	if args.Term == r.CurrentTerm && free && r.upToDate(args) {
		r.VotedFor = args.CandidateID
		r.save()
		reply.VoteGranted = true
	}
	if reply.VoteGranted || r.Mistake == rafts.TimerResetByEverything {
		r.timer.Reset(electionTimeout())
	}
	return nil
}

// upToDate reports whether the candidate's log is at least as up to date as this member's: §5.4.1.
func (r *Raft) upToDate(args RequestVoteArgs) bool {
	lastTerm := r.termAt(r.lastIndex())
	if args.LastLogTerm != lastTerm && r.Mistake != rafts.LogsNotCompared {
		return args.LastLogTerm > lastTerm
	}
	return args.LastLogIndex >= r.lastIndex()
}
