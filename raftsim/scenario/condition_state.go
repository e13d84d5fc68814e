package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/replica"
)

// runningReplicas returns all running members.
func runningReplicas(w *raftsim.World) []*replica.Replica {
	var list []*replica.Replica
	for _, id := range w.MemberIDs() {
		if r := w.Replica(id); r != nil {
			list = append(list, r)
		}
	}
	return list
}

// countLeaders returns how many members consider themselves the leader.
func countLeaders(w *raftsim.World) (n int) {
	for _, r := range runningReplicas(w) {
		if r.Node().Role() == raft.Leader {
			n++
		}
	}
	return n
}

// highestTerm returns the highest term of a running member.
func highestTerm(w *raftsim.World) int {
	term := raft.Term(0)
	for _, r := range runningReplicas(w) {
		term = max(term, r.Node().Term())
	}
	return int(term)
}

// isSplitVote reports whether several members ask for votes in the newest term, and none of them
// can win any more, because too many votes went to others.
func isSplitVote(w *raftsim.World) bool {
	term := raft.Term(highestTerm(w))
	// votes counts the votes for each member. open counts the running members that have not voted yet.
	var votes [action.MaxIDs + 1]int
	candidates, open, voters := 0, 0, 0
	for _, r := range runningReplicas(w) {
		s := r.Node().State()
		voters = max(voters, len(s.Members.Voters))
		if s.Term < term || s.Vote == 0 {
			open++
			continue
		}
		votes[s.Vote]++
		if s.Role == raft.Candidate {
			candidates++
		}
	}
	return candidates > 1 && 2*(slices.Max(votes[:])+open) <= voters
}

// membersConverged reports whether all running members have the same log and have applied all of it.
func membersConverged(w *raftsim.World) bool {
	members := runningReplicas(w)
	for _, r := range members {
		if last := r.Node().Last(); last != members[0].Node().Last() || r.Applied() != last.Index {
			return false
		}
	}
	return len(members) > 0
}

// hasLaggingMember reports whether a member, running or not, lacks a committed entry.
func hasLaggingMember(w *raftsim.World) bool {
	committed := w.CommitIndex()
	for _, id := range w.MemberIDs() {
		if _, ok := w.Entry(id, committed); ok || committed == 0 {
			continue
		}
		if v := w.Member(id); !v.Removed && v.Last.Index < committed { // otherwise its snapshot contains the entry
			return true
		}
	}
	return false
}

// isUnanswered reports whether an operation is still pending or has ended without a response.
func isUnanswered(_ *raftsim.World, op *record.Op) bool {
	return !op.Ended || op.Outcome == linearize.Unknown
}

func isStale(w *raftsim.World, op *record.Op) bool { return w.IsStaleRead(op) }

// lookupValue returns the value of a key in a store.
func lookupValue(s *mvcc.Store, key string) (string, bool) {
	response, err := s.Range(kv.RangeRequest{Span: kv.Span{Key: key}})
	if err != nil || len(response.KVs) == 0 {
		return "", false
	}
	return response.KVs[0].Value, true
}
