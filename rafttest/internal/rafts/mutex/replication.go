package mutex

import (
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

// becomeLeader makes this member the leader, resets each follower's progress and starts sending heartbeats.
func (rf *Raft) becomeLeader() {
	rf.role = leader
	if rf.mistake != rafts.StaleIndices || rf.nextIndex == nil {
		rf.nextIndex = make([]int, len(rf.peers))
		for peer := range rf.nextIndex {
			rf.nextIndex[peer] = rf.last().Index + 1
		}
		rf.matchIndex = make([]int, len(rf.peers))
	}
	go rf.sendHeartbeats(rf.currentTerm)
}

// sendHeartbeats sends periodic heartbeats to all followers until the given term ends or the member is killed.
func (rf *Raft) sendHeartbeats(term int) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	for rf.currentTerm == term && !rf.dead {
		rf.broadcast(true)
		rf.sleep(heartbeatInterval)
	}
}

// broadcast sends AppendEntries to every follower, without entries if heartbeat is set.
func (rf *Raft) broadcast(heartbeat bool) {
	for peer := range rf.peers {
		if peer != rf.me {
			go rf.replicate(peer, rf.currentTerm, heartbeat)
		}
	}
}

// replicate sends a follower the entries that it lacks, or an empty heartbeat whose reply reveals whether any are
// missing.
func (rf *Raft) replicate(peer, term int, heartbeat bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.currentTerm != term && rf.mistake != rafts.TermNotRechecked {
		return
	}
	term = rf.currentTerm
	next := rf.nextIndex[peer]
	if next <= rf.log[0].Index {
		rf.sendSnapshot(peer)
		return
	}
	previous := rf.at(next - 1)
	args := AppendEntriesArgs{
		Term:         term,
		LeaderID:     rf.me,
		PrevLogIndex: previous.Index,
		PrevLogTerm:  previous.Term,
		LeaderCommit: rf.commitIndex,
	}
	if !heartbeat {
		args.Entries = slices.Clone(rf.log[next-rf.log[0].Index:])
	}
	var reply AppendEntriesReply
	if !rf.call(peer, "Raft.AppendEntries", &args, &reply) || !rf.replyIsCurrent(term, reply.Term) {
		return
	}
	if reply.Success {
		rf.recordMatch(peer, args.PrevLogIndex+len(args.Entries))
	} else {
		rf.nextIndex[peer] = reply.NextIndex
	}
	if rf.nextIndex[peer] <= rf.last().Index {
		go rf.replicate(peer, term, false)
	}
}

// sendSnapshot sends this leader's latest snapshot to peer in an InstallSnapshot RPC, and handles the reply.
func (rf *Raft) sendSnapshot(peer int) {
	first := rf.log[0]
	args := InstallSnapshotArgs{
		Term: rf.currentTerm, LeaderID: rf.me, LastIncludedIndex: first.Index, LastIncludedTerm: first.Term,
		Data: rf.snapshot,
	}
	var reply InstallSnapshotReply
	if rf.call(peer, "Raft.InstallSnapshot", &args, &reply) && rf.replyIsCurrent(args.Term, reply.Term) {
		rf.recordMatch(peer, first.Index)
	}
}

// recordMatch records that a follower's log equals the leader's up to index, and commits what a majority has. Replies
// can arrive out of order, so matchIndex only grows.
func (rf *Raft) recordMatch(peer, index int) {
	rf.matchIndex[peer] = max(rf.matchIndex[peer], index)
	rf.nextIndex[peer] = rf.matchIndex[peer] + 1

	indices := slices.Clone(rf.matchIndex)
	indices[rf.me] = rf.last().Index
	slices.Sort(indices)
	majority := indices[(len(indices)-1)/2]
	if majority <= rf.commitIndex {
		return
	}
	// An entry of an earlier term can still be replaced, even if a majority has it: §5.4.2.
	if rf.at(majority).Term == rf.currentTerm || rf.mistake == rafts.OldTermCommit {
		rf.commit(majority)
	}
}

// commit advances commitIndex to index, if that is higher, and wakes the applier.
func (rf *Raft) commit(index int) {
	if index > rf.commitIndex {
		rf.commitIndex = index
		rf.toApply.Signal()
	}
}

// acceptLeader handles the term of a leader's request, and reports whether that term is current.
func (rf *Raft) acceptLeader(term int) bool {
	if rf.mistake == rafts.TimerResetByEverything {
		rf.resetTimer()
	}
	if term < rf.currentTerm {
		return false
	}
	if term > rf.currentTerm {
		rf.becomeFollower(term)
	}
	rf.role = follower
	rf.resetTimer()
	return true
}

// AppendEntries handles a leader's entries or heartbeat.
func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	current := rf.acceptLeader(args.Term)
	reply.Term = rf.currentTerm
	if !current {
		return
	}
	if next, ok := rf.matches(args.PrevLogIndex, args.PrevLogTerm); !ok {
		reply.NextIndex = next
		return
	}
	reply.Success = true
	rf.appendNew(args.Entries)
	lastNew := args.PrevLogIndex + len(args.Entries)
	if rf.mistake == rafts.TruncateAlways {
		rf.log = rf.log[:lastNew+1-rf.log[0].Index]
	}
	if rf.mistake == rafts.CommitBeyondMatch {
		lastNew = rf.last().Index
	}
	rf.commit(min(args.LeaderCommit, lastNew))
}

// matches reports whether the log has an entry of term at index. If not, next is the nextIndex that the leader should
// try, which skips the whole conflicting term.
func (rf *Raft) matches(index, term int) (next int, ok bool) {
	first := rf.log[0].Index
	if index < first {
		return first + 1, false
	}
	if index > rf.last().Index {
		return rf.last().Index + 1, false
	}
	own := rf.at(index).Term
	if own == term {
		return 0, true
	}
	for index > first+1 && rf.at(index-1).Term == own {
		index--
	}
	return index, false
}

// appendNew appends those of entries that the log lacks. It truncates the log only at a conflict, because a delayed
// request must not remove newer entries.
func (rf *Raft) appendNew(entries []Entry) {
	for i, entry := range entries {
		if entry.Index <= rf.last().Index && rf.at(entry.Index).Term == entry.Term {
			continue
		}
		rf.log = append(rf.log[:entry.Index-rf.log[0].Index], entries[i:]...)
		if rf.mistake != rafts.LogNotSaved {
			rf.persist()
		}
		return
	}
}

// InstallSnapshot handles a snapshot from a leader that has compacted the entries that this member needs.
func (rf *Raft) InstallSnapshot(args *InstallSnapshotArgs, reply *InstallSnapshotReply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	current := rf.acceptLeader(args.Term)
	reply.Term = rf.currentTerm
	if !current || args.LastIncludedIndex <= rf.commitIndex {
		return
	}
	if _, ok := rf.matches(args.LastIncludedIndex, args.LastIncludedTerm); ok {
		rf.compact(args.LastIncludedIndex)
	} else {
		rf.log = []Entry{{Index: args.LastIncludedIndex, Term: args.LastIncludedTerm}}
	}
	rf.snapshot = args.Data
	rf.persist()
	rf.commit(args.LastIncludedIndex)
}
