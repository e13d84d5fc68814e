package channels

import (
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

func (r *Raft) broadcast(heartbeat bool) {
	for _, peer := range r.peers() {
		r.replicate(peer, heartbeat)
	}
}

// replicate sends a follower the entries that it lacks, or a heartbeat. Its reply tells whether entries are missing.
func (r *Raft) replicate(peer int, heartbeat bool) {
	previous := r.next[peer] - 1
	if previous < r.SnapshotIndex {
		r.sendSnapshot(peer)
		return
	}
	request := AppendRequest{
		Term: r.Term, Leader: r.node.ID(), PrevIndex: previous, PrevTerm: r.termAt(previous), Commit: r.committed,
	}
	if !heartbeat {
		request.Entries = slices.Clone(r.Log[previous-r.SnapshotIndex:])
	}
	send(r, peer, "AppendEntries", request, func(reply AppendReply) {
		r.observeTerm(reply.Term)
		if r.Term != request.Term {
			return
		}
		if reply.Success {
			r.recordMatch(peer, request.PrevIndex+len(request.Entries))
		} else {
			r.next[peer] = min(request.PrevIndex, reply.LastIndex+1)
		}
		if r.next[peer] <= r.lastIndex() {
			r.replicate(peer, false)
		}
	})
}

func (r *Raft) sendSnapshot(peer int) {
	request := SnapshotRequest{
		Term:          r.Term,
		Leader:        r.node.ID(),
		SnapshotIndex: r.SnapshotIndex,
		SnapshotTerm:  r.SnapshotTerm,
		Snapshot:      r.snapshot,
	}
	send(r, peer, "InstallSnapshot", request, func(reply SnapshotReply) {
		r.observeTerm(reply.Term)
		if r.Term == request.Term {
			r.recordMatch(peer, request.SnapshotIndex)
		}
	})
}

// recordMatch records how far a follower's log equals the leader's, and commits what a majority has.
func (r *Raft) recordMatch(peer, index int) {
	r.match[peer] = max(r.match[peer], index) // replies can arrive out of order
	r.next[peer] = r.match[peer] + 1
	for n := r.lastIndex(); n > r.committed; n-- {
		// A majority is not enough for entries of earlier terms: §5.4.2.
		if r.termAt(n) != r.Term && r.mistake != rafts.OldTermCommit {
			return
		}
		have := 1
		for _, peer := range r.peers() {
			if r.match[peer] >= n {
				have++
			}
		}
		if have > r.node.Members()/2 {
			r.committed = n
			return
		}
	}
}

// acceptLeader reports whether the sender leads the current term.
func (r *Raft) acceptLeader(term int) bool {
	r.observeTerm(term)
	current := term == r.Term
	if current {
		r.becomeFollower()
	}
	if current || r.mistake == rafts.TimerResetByEverything {
		r.resetTimer()
	}
	return current
}

func (r *Raft) handleAppend(request AppendRequest) AppendReply {
	current := r.acceptLeader(request.Term)
	if !current || !r.has(request.PrevIndex, request.PrevTerm) {
		return AppendReply{Term: r.Term, LastIndex: r.lastIndex()}
	}
	for i, entry := range request.Entries {
		index := request.PrevIndex + 1 + i
		if r.has(index, entry.Term) {
			continue
		}
		r.Log = append(r.Log[:index-r.SnapshotIndex-1], request.Entries[i:]...)
		if r.mistake != rafts.LogNotSaved {
			r.save()
		}
		break
	}
	lastNew := request.PrevIndex + len(request.Entries)
	if r.mistake == rafts.TruncateAlways {
		r.Log = r.Log[:max(lastNew-r.SnapshotIndex, 0)]
	}
	if r.mistake == rafts.CommitBeyondMatch {
		lastNew = r.lastIndex()
	}
	r.committed = max(r.committed, min(request.Commit, lastNew))
	return AppendReply{Term: r.Term, Success: true, LastIndex: r.lastIndex()}
}

func (r *Raft) handleSnapshot(request SnapshotRequest) SnapshotReply {
	if r.acceptLeader(request.Term) && request.SnapshotIndex > r.committed {
		r.compact(request.SnapshotIndex, request.SnapshotTerm, request.Snapshot)
		r.committed = request.SnapshotIndex
	}
	return SnapshotReply{Term: r.Term}
}
