package peers

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

// AppendEntriesArgs is the AppendEntries request, as in Figure 2 of the Raft paper. A heartbeat has no entries.
type AppendEntriesArgs struct {
	Term         int
	LeaderID     int
	PrevLogIndex int
	PrevLogTerm  int
	Entries      []Entry
	LeaderCommit int
}

// AppendEntriesReply is the AppendEntries reply, as in Figure 2 of the Raft paper.
type AppendEntriesReply struct {
	Term    int
	Success bool
}

// sendHeartbeats sends heartbeats for a term, without waiting for the replies to earlier ones.
func (r *Raft) sendHeartbeats(term int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.CurrentTerm == term && !r.stopped {
		for peer, client := range r.Clients {
			if client != nil {
				go r.heartbeat(peer, term)
			}
		}
		r.sleep()
	}
}

// heartbeat sends peer an empty AppendEntries, unless term has ended.
func (r *Raft) heartbeat(peer, term int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.CurrentTerm == term {
		r.send(peer, nil)
	}
}

// replicate sends new entries to a peer whenever this member leads, one request after the other.
func (r *Raft) replicate(peer int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for !r.stopped {
		if r.role != leader || r.nextIndex[peer] > r.lastIndex() {
			r.changed.Wait()
		} else if !r.send(peer, slices.Clone(r.Log[r.nextIndex[peer]:])) {
			r.sleep()
		}
	}
}

// sleep sleeps for one heartbeat interval with r.mu released. The caller holds r.mu.
func (r *Raft) sleep() {
	r.mu.Unlock()
	defer r.mu.Lock()
	time.Sleep(heartbeatInterval)
}

// send sends entries to peer in one AppendEntries RPC, and updates peer's progress from the reply. It returns false if
// no reply arrived.
func (r *Raft) send(peer int, entries []Entry) bool {
	previous := r.nextIndex[peer] - 1
	args := AppendEntriesArgs{
		Term: r.CurrentTerm, LeaderID: r.ID, PrevLogIndex: previous, PrevLogTerm: r.termAt(previous), Entries: entries,
		LeaderCommit: r.commitIndex,
	}
	var reply AppendEntriesReply
	if !r.call(peer, "Raft.AppendEntries", args, &reply) {
		return false
	}
	r.observeTerm(reply.Term)
	if r.CurrentTerm != args.Term {
		return true
	}
	if reply.Success {
		r.matchIndex[peer] = max(r.matchIndex[peer], previous+len(entries)) // replies can arrive out of order
		r.nextIndex[peer] = r.matchIndex[peer] + 1
		r.advanceCommit()
	} else {
		r.nextIndex[peer] = previous
	}
	r.changed.Broadcast()
	return true
}

// advanceCommit commits the entries that a majority has.
func (r *Raft) advanceCommit() {
	for index := r.lastIndex(); index > r.commitIndex; index-- {
		// A later leader can still replace entries of earlier terms: Figure 8.
		if r.Log[index].Term != r.CurrentTerm && r.Mistake != rafts.OldTermCommit {
			return
		}
		count := 1
		for peer, client := range r.Clients {
			if client != nil && r.matchIndex[peer] >= index {
				count++
			}
		}
		if count > len(r.Clients)/2 {
			r.commitIndex = index
			return
		}
	}
}

// AppendEntries handles a leader's entries or heartbeat.
func (r *Raft) AppendEntries(args AppendEntriesArgs, reply *AppendEntriesReply) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observeTerm(args.Term)
	reply.Term = r.CurrentTerm
	if args.Term == r.CurrentTerm {
		r.role = follower
		reply.Success = r.handleAppend(args)
	}
	if args.Term == r.CurrentTerm || r.Mistake == rafts.TimerResetByEverything {
		r.timer.Reset(electionTimeout())
	}
	return nil
}

// handleAppend stores the entries of args and advances the commit index. It returns false if the log does not match at
// PrevLogIndex.
func (r *Raft) handleAppend(args AppendEntriesArgs) bool {
	if args.PrevLogIndex > r.lastIndex() || r.termAt(args.PrevLogIndex) != args.PrevLogTerm {
		return false
	}
	r.store(args.PrevLogIndex+1, args.Entries)
	known := args.PrevLogIndex + len(args.Entries)
	if r.Mistake == rafts.TruncateAlways {
		r.Log = r.Log[:known+1]
	}
	if r.Mistake == rafts.CommitBeyondMatch {
		known = r.lastIndex()
	}
	if commit := min(args.LeaderCommit, known); commit > r.commitIndex {
		r.commitIndex = commit
		r.changed.Broadcast()
	}
	return true
}

// store writes entries to the log, starting at index. It truncates the log only at a conflict, because a delayed
// request must not remove newer entries.
func (r *Raft) store(index int, entries []Entry) {
	for len(entries) > 0 && index <= r.lastIndex() && r.Log[index].Term == entries[0].Term {
		index++
		entries = entries[1:]
	}
	if len(entries) == 0 {
		return
	}
	r.Log = append(r.Log[:index], entries...)
	if r.Mistake != rafts.LogNotSaved {
		r.save()
	}
}
