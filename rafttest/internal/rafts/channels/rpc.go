package channels

import "github.com/castaway-kv/castaway/rafttest/internal/rafts"

// VoteRequest asks for a vote. LastIndex and LastTerm belong to the last entry of the candidate.
type VoteRequest struct {
	Term, Candidate     int
	LastIndex, LastTerm int
}

// VoteReply is the reply to a VoteRequest.
type VoteReply struct {
	Term    int
	Granted bool
}

// AppendRequest sends the entries after PrevIndex. Without entries, it is a heartbeat.
type AppendRequest struct {
	Term, Leader        int
	PrevIndex, PrevTerm int
	Entries             []Entry
	Commit              int
}

// AppendReply is the reply to an AppendRequest. LastIndex is the end of the follower's log, so that the leader can
// lower nextIndex quickly.
type AppendReply struct {
	Term      int
	Success   bool
	LastIndex int
}

// SnapshotRequest is the InstallSnapshot request. Its snapshot replaces the follower's log up to SnapshotIndex.
type SnapshotRequest struct {
	Term, Leader                int
	SnapshotIndex, SnapshotTerm int
	Snapshot                    []byte
}

// SnapshotReply is the reply to a SnapshotRequest.
type SnapshotReply struct {
	Term int
}

// RequestVote is the RPC handler that grants or denies this member's vote to a candidate.
func (r *Raft) RequestVote(request VoteRequest, reply *VoteReply) {
	r.onLoop(func() { *reply = r.handleVote(request) })
}

// AppendEntries handles a leader's entries or heartbeat.
func (r *Raft) AppendEntries(request AppendRequest, reply *AppendReply) {
	r.onLoop(func() { *reply = r.handleAppend(request) })
}

// InstallSnapshot handles a snapshot from a leader that has compacted the entries that this member needs.
func (r *Raft) InstallSnapshot(request SnapshotRequest, reply *SnapshotReply) {
	r.onLoop(func() { *reply = r.handleSnapshot(request) })
}

// send makes an RPC in the background and handles the reply on the event loop, which must stay free to serve
// requests.
func send[Request, Reply any](r *Raft, peer int, method string, request Request, handle func(Reply)) {
	if r.mistake == rafts.LockHeldOverRPC {
		var reply Reply
		if r.node.Call(peer, method, request, &reply) {
			handle(reply)
		}
		return
	}
	go func() {
		var reply Reply
		if r.node.Call(peer, method, request, &reply) {
			r.onLoop(func() { handle(reply) })
		}
	}()
}
