package mutex

import (
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

// ticker is the goroutine that starts an election whenever the election timeout expires.
func (rf *Raft) ticker() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	for !rf.dead {
		if !time.Now().Before(rf.deadline) {
			rf.resetTimer()
			if rf.role != leader {
				rf.campaign()
			}
		}
		rf.sleep(time.Until(rf.deadline))
	}
}

// campaign starts an election: it increments the term, votes for itself and requests the peers' votes.
func (rf *Raft) campaign() {
	rf.role = candidate
	rf.currentTerm++
	rf.votedFor = rf.me
	rf.votes = 1
	rf.persist()
	last := rf.last()
	args := RequestVoteArgs{Term: rf.currentTerm, CandidateID: rf.me, LastLogIndex: last.Index, LastLogTerm: last.Term}
	for peer := range rf.peers {
		if peer != rf.me {
			go rf.sendRequestVote(peer, args)
		}
	}
}

// sendRequestVote asks peer for its vote, and makes this member the leader if that vote completes a majority.
func (rf *Raft) sendRequestVote(peer int, args RequestVoteArgs) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	var reply RequestVoteReply
	if !rf.call(peer, "Raft.RequestVote", &args, &reply) {
		return
	}
	if !rf.replyIsCurrent(args.Term, reply.Term) && rf.mistake != rafts.OldVotes {
		return
	}
	if rf.role != candidate || !reply.VoteGranted {
		return
	}
	rf.votes++
	if rf.votes > len(rf.peers)/2 {
		rf.becomeLeader()
	}
}

// replyIsCurrent steps down if a reply has a higher term, and reports whether the request's term is still current.
func (rf *Raft) replyIsCurrent(requestTerm, replyTerm int) bool {
	if replyTerm > rf.currentTerm {
		rf.becomeFollower(replyTerm)
	}
	return requestTerm == rf.currentTerm
}

// becomeFollower steps down into the higher term, and clears and persists the vote.
func (rf *Raft) becomeFollower(term int) {
	rf.role = follower
	rf.currentTerm = term
	rf.votedFor = noVote
	rf.persist()
}

// RequestVote is the RPC handler that grants or denies this member's vote to a candidate.
func (rf *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.mistake == rafts.TimerResetByEverything {
		rf.resetTimer()
	}
	if args.Term > rf.currentTerm {
		rf.becomeFollower(args.Term)
	}
	reply.Term = rf.currentTerm
	free := rf.votedFor == noVote || rf.votedFor == args.CandidateID
	if args.Term < rf.currentTerm || !free || !rf.upToDate(args.LastLogIndex, args.LastLogTerm) {
		return
	}
	rf.votedFor = args.CandidateID
	rf.persist()
	rf.resetTimer()
	reply.VoteGranted = true
}

// upToDate reports whether a candidate's log, whose last entry has the given index and term, is at least as up to date
// as this member's log (§5.4.1).
func (rf *Raft) upToDate(index, term int) bool {
	last := rf.last()
	if rf.mistake == rafts.LogsNotCompared {
		return index >= last.Index
	}
	return term > last.Term || (term == last.Term && index >= last.Index)
}
