package channels

import (
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

// broadcast sends AppendEntries to every follower, without entries if heartbeat is set.
func (r *Raft) broadcast(heartbeat bool) {
	for _, peer := range r.peers() {
		r.replicate(peer, heartbeat)
	}
}

// replicate sends peer the entries or snapshot that it lacks, until it has caught up. If heartbeat is set, the first
// AppendEntries is empty.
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

// sendSnapshot sends this leader's latest snapshot to peer in an InstallSnapshot RPC, without waiting.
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

// recordMatch records that peer's log matches the leader's up to index, and advances the commit index if possible.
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

// acceptLeader handles the term of a leader's request. If term is not stale, the member becomes a follower, resets its
// election timer and returns true.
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

// handleAppend stores the entries of an AppendEntries request and advances the commit index. It rejects the request if
// its term is stale or the log does not match at PrevIndex.
func (r *Raft) handleAppend(request AppendRequest) AppendReply {
	current := r.acceptLeader(request.Term)
	if !current || !r.hasEntry(request.PrevIndex, request.PrevTerm) {
		return AppendReply{Term: r.Term, LastIndex: r.lastIndex()}
	}
	for i, entry := range request.Entries {
		index := request.PrevIndex + 1 + i
		if r.hasEntry(index, entry.Term) {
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

// handleSnapshot installs the snapshot in request, unless its term is stale or its index is already committed.
func (r *Raft) handleSnapshot(request SnapshotRequest) SnapshotReply {
	if r.acceptLeader(request.Term) && request.SnapshotIndex > r.committed {
		r.compact(request.SnapshotIndex, request.SnapshotTerm, request.Snapshot)
		r.committed = request.SnapshotIndex
	}
	return SnapshotReply{Term: r.Term}
}
