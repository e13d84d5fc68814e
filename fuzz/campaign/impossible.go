package campaign

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// The reasons why something can't occur in a correct cluster, within the fault model.
//
// Less is impossible than it may seem. A member rejects a stale request with its own term, so most replies can have any
// term. A leader with an empty log sends TimeoutNow to a member that has never heard of it. And a disk may lose a
// member's term if a quorum of the others has reached that term, although never the member's vote for itself.
const (
	oneLeader    = "Only a term's leader sends these, never to itself, and each term has at most one leader."
	sentToLeader = "These go to the member that won their term. Because it saved that term along with its own vote, " +
		"it never returns to an earlier term and campaigns only in later ones."
	sentToFollower = "This responds to a request of the same term, so the receiver's disk must have lost that term. " +
		"The fault model allows that only if a quorum has reached the term, and then nobody wins an earlier one."
	invalidScenario = "A scenario that names an unknown client is rejected before it runs."
)

// impossibleCauses maps the causes that can't occur to the reason.
var impossibleCauses = map[trace.Cause]string{trace.CauseNoClient: invalidScenario}

// whyImpossible returns the reason why d can't occur, or "" if it can.
func (d delivery) whyImpossible() string {
	kind, term, role := d.split()
	isFromLeader := slices.Contains([]raft.MessageKind{
		raft.KindAppendEntries, raft.KindPing, raft.KindInstallSnapshot, raft.KindTimeoutNow, raft.KindReadIndexReply,
	}, kind)
	isToLeader := kind == raft.KindForwardProposal || kind == raft.KindReadIndex

	switch {
	case isFromLeader && term == sameTerm && role == raft.Leader:
		return oneLeader
	case isToLeader && term == laterTerm, isToLeader && term == sameTerm && role == raft.Candidate:
		return sentToLeader
	case kind == raft.KindReadIndexReply && term == laterTerm && role == raft.Leader:
		return sentToFollower
	}
	return ""
}
