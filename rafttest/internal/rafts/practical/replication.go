package practical

import (
	"slices"
	"time"
)

// AppendArgs is the request of AppendEntries. LeaderCommit is the index of the last committed entry, or -1.
type AppendArgs struct {
	Term, PrevLogIndex, PrevLogTerm int
	Entries                         []Entry
	LeaderCommit                    int
}

// AppendReply is the AppendEntries reply. Term is set only if the leader's term is stale. After a log mismatch, the
// leader retries from NextIndex.
type AppendReply struct {
	Term      int
	Success   bool
	NextIndex int
}

// becomeLeader makes this member the leader, and appends a no-op entry in order to commit the entries of earlier
// terms.
func (r *Raft) becomeLeader() {
	r.role = leader
	r.next = slices.Repeat([]int{len(r.Log)}, r.node.Members())
	r.match = make([]int, r.node.Members())
	r.Log = append(r.Log, Entry{Term: r.Term})
	r.changes++
	r.wake.Broadcast()
	go r.sendHeartbeats(r.Term)
}

// sendHeartbeats sends periodic AppendEntries to all followers while this member leads the given term.
func (r *Raft) sendHeartbeats(term int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.role == leader && r.Term == term && !r.stopped {
		r.broadcast()
		r.withoutLock(func() { time.Sleep(heartbeatInterval) })
	}
}

// broadcast sends each follower what it lacks, without waiting for the replies to earlier requests.
func (r *Raft) broadcast() {
	for peer := range r.node.Members() {
		if peer != r.node.ID() {
			next := r.next[peer]
			go r.replicate(peer, next, AppendArgs{
				Term:         r.Term,
				PrevLogIndex: next - 1,
				PrevLogTerm:  r.termBefore(next),
				Entries:      slices.Clone(r.Log[next:]),
				LeaderCommit: r.commit - 1,
			})
		}
	}
}

// replicate sends peer one AppendEntries, whose entries start at firstIndex, and handles the reply.
func (r *Raft) replicate(peer, firstIndex int, args AppendArgs) {
	var reply AppendReply
	ok := r.node.Call(peer, "AppendEntries", args, &reply)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case !ok:
	case reply.Term > r.Term:
		r.becomeFollower(reply.Term)
	case r.role != leader || r.Term != args.Term || reply.Term != 0:
	case reply.Success:
		r.recordMatch(peer, firstIndex+len(args.Entries))
	default:
		r.next[peer] = max(r.match[peer], min(r.next[peer], reply.NextIndex))
	}
}

// recordMatch records that the given member has persisted the first n entries of the leader's log, and advances the
// commit index if possible.
func (r *Raft) recordMatch(member, n int) {
	r.match[member] = max(r.match[member], n)
	r.next[member] = max(r.next[member], r.match[member])
	lengths := slices.Sorted(slices.Values(r.match))
	if n := lengths[(len(lengths)-1)/2]; n > r.commit && r.termBefore(n) == r.Term {
		r.commit = n
		r.wake.Broadcast()
	}
}

// AppendEntries handles a leader's entries or heartbeat.
func (r *Raft) AppendEntries(args *AppendArgs, reply *AppendReply) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	*reply = r.handleAppend(args)
	r.sync()
	return nil
}

// handleAppend adds the entries in args to the in-memory log and advances the commit index. It rejects the request if
// its term is stale or the log does not match at PrevLogIndex.
func (r *Raft) handleAppend(args *AppendArgs) AppendReply {
	if args.Term < r.Term {
		return AppendReply{Term: r.Term}
	}
	if args.Term > r.Term {
		r.becomeFollower(args.Term)
	}
	r.role, r.lastLeaderContact = follower, time.Now()
	start := args.PrevLogIndex + 1
	if start > len(r.Log) {
		return AppendReply{NextIndex: len(r.Log)}
	}
	if r.termBefore(start) != args.PrevLogTerm { // delete the conflicting entry right away
		r.Log = r.Log[:start-1]
		r.changes++
		return AppendReply{NextIndex: len(r.Log)}
	}
	for i, e := range args.Entries {
		if at := start + i; at == len(r.Log) || r.Log[at].Term != e.Term {
			r.Log = append(r.Log[:at:at], args.Entries[i:]...)
			r.changes++
			break
		}
	}
	r.commit = max(r.commit, min(args.LeaderCommit+1, start+len(args.Entries)))
	return AppendReply{Success: true}
}
