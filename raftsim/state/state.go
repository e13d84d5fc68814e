// Package state has the predicates on a simulated cluster that a scenario's goals are made of, such as "the votes are
// split". docs/reference/scenario.md lists their keywords.
//
// This package is not a supported API, and may change in any release.
package state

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

// Leaders returns how many members consider themselves the leader.
func Leaders(w *raftsim.World) (n int) {
	for _, r := range runningReplicas(w) {
		if r.Node().Role() == raft.Leader {
			n++
		}
	}
	return n
}

// HighestTerm returns the highest term of a running member.
func HighestTerm(w *raftsim.World) int {
	term := raft.Term(0)
	for _, r := range runningReplicas(w) {
		term = max(term, r.Node().Term())
	}
	return int(term)
}

// IsSplitVote reports whether the newest term has several candidates, none of which can still win a majority.
func IsSplitVote(w *raftsim.World) bool {
	term := raft.Term(HighestTerm(w))
	// votes counts the votes for each member. open counts the running members that have not voted yet.
	var votes [action.MaxIDs + 1]int
	candidates := 0
	open := 0
	voters := 0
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

// IsConverged reports whether all running members have the same log and have applied all of it.
func IsConverged(w *raftsim.World) bool {
	members := runningReplicas(w)
	for _, r := range members {
		if last := r.Node().Last(); last != members[0].Node().Last() || r.Applied() != last.Index {
			return false
		}
	}
	return len(members) > 0
}

// HasLaggingMember reports whether a member, running or not, lacks a committed entry.
func HasLaggingMember(w *raftsim.World) bool {
	committed := w.Inspector().CommitIndex()
	for _, id := range w.MemberIDs() {
		if _, ok := w.Inspector().Entry(id, committed); ok || committed == 0 {
			continue
		}
		if v := w.Member(id); !v.Removed && v.Last.Index < committed { // otherwise its snapshot contains the entry
			return true
		}
	}
	return false
}

// IsFreshResponse reports whether an operation got a response that was not out of date when the request was sent.
func IsFreshResponse(_ *raftsim.World, op *record.Op) bool {
	return op.Ended && op.Outcome == linearize.Completed && !op.Stale
}

// IsUnanswered reports whether an operation is still pending or has ended without a response.
func IsUnanswered(_ *raftsim.World, op *record.Op) bool {
	return !op.Ended || op.Outcome == linearize.Unknown
}

// IsLinearizableRead reports whether an operation is a get that did not ask for serializable consistency.
func IsLinearizableRead(_ *raftsim.World, op *record.Op) bool {
	get, ok := op.Request.(kv.RangeRequest)
	return ok && !get.Serializable
}

// Value returns the current value of key in s, and whether the key exists.
func Value(s *mvcc.Store, key string) (string, bool) {
	response, err := s.Range(kv.Get(key))
	if err != nil || len(response.KVs) == 0 {
		return "", false
	}
	return response.KVs[0].Value, true
}

// Log returns the entries of member id that no snapshot has replaced. For a stopped member, it reads the disk.
func Log(w *raftsim.World, id raft.ID) (log []raft.Entry) {
	m := w.Member(id)
	for i := max(1, m.First); i <= m.Last.Index; i++ {
		if e, ok := w.Inspector().Entry(id, i); ok {
			log = append(log, e)
		}
	}
	return log
}

// Put returns the request in a log entry, if that is a put.
func Put(e *raft.Entry) (put kv.PutRequest, ok bool) {
	if e.Kind != raft.NoOp && e.Kind != raft.ConfigChange {
		in, _ := replica.DecodeEntry(e.Data)
		put, ok = in.Request.(kv.PutRequest)
	}
	return put, ok
}

// HasLogged reports whether the log of member id has a put of this key and value, committed or not.
func HasLogged(w *raftsim.World, id raft.ID, key, value string) bool {
	return slices.Contains(w.MemberIDs(), id) && slices.ContainsFunc(Log(w, id), func(e raft.Entry) bool {
		put, ok := Put(&e)
		return ok && put.Key == key && put.Value == value
	})
}
