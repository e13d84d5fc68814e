package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/replica"
)

// condition is a predicate on the simulation's state, as written after `is` in a `goal` statement.
type condition struct {
	// text is the condition in normalized scenario syntax, such as `leader S2`.
	text  string
	holds func(*raftsim.World) bool
}

// conditions maps each condition keyword to the parser of its arguments.
var conditions = []keywordParser[condition]{
	{"leader", parseLeaderCondition},
	{"leaders", countCondition(countLeaders)},
	{"term", countCondition(highestTerm)},
	{"split-vote", simpleCondition(isSplitVote)},
	{"value", parseValueCondition},
	{"absent", parseAbsentCondition},
	{"equal", simpleCondition(membersConverged)},
	{"behind", simpleCondition(hasLaggingMember)},
	{"unanswered", clientCondition(isUnanswered)},
	{"stale", clientCondition(isStaleRead)},
	{"lost", simpleCondition((*raftsim.World).HasLostWrite)},
	{"violated", parseViolatedCondition},
}

// parseCondition reads one condition of a `goal` statement, such as `leader S2`.
func parseCondition(r *parser) (condition, error) {
	name, err := r.Choice("condition", keywordsOf(conditions)...)
	if err != nil {
		return condition{}, err
	}
	i := slices.Index(keywordsOf(conditions), name)
	c, err := conditions[i].parse(r)
	if c.text != "" {
		name += " " + c.text
	}
	c.text = name
	return c, err
}

// simpleCondition returns the parser of a condition without arguments.
func simpleCondition(predicate func(*raftsim.World) bool) func(*parser) (condition, error) {
	return func(*parser) (condition, error) { return condition{holds: predicate}, nil }
}

// countCondition returns a parser that reads a range such as 1..3. Its condition holds if count(w) is in the range.
func countCondition(count func(*raftsim.World) int) func(*parser) (condition, error) {
	return func(r *parser) (condition, error) {
		a, err := r.countRange()
		return condition{a.String(), func(w *raftsim.World) bool { return a.contains(count(w)) }}, err
	}
}

// clientCondition returns a parser of a client name. Its condition applies predicate to that client's last operation.
func clientCondition(predicate func(*raftsim.World, *record.Op) bool) func(*parser) (condition, error) {
	return func(r *parser) (condition, error) {
		name, err := parseWord(r, "a client's name", r.sc.parseClientName)
		i := slices.Index(r.sc.clientNames(), name)
		return condition{name, func(w *raftsim.World) bool {
			op, ok := w.LastOp(i)
			return ok && predicate(w, &op)
		}}, err
	}
}

func parseLeaderCondition(r *parser) (condition, error) {
	e, err := parseExpectLeader(r)
	if err != nil {
		return condition{}, err
	}
	leader := e.(expectLeader)
	return condition{leader.want, func(w *raftsim.World) bool { return leader.matches(w.Leader()) }}, nil
}

// parseValueCondition reads the rest of the goal condition `value KEY VALUE [at MEMBER]`.
func parseValueCondition(r *parser) (condition, error) {
	e, err := parseExpectValue(r)
	if err != nil {
		return condition{}, err
	}
	want := e.(expectValue)
	text := kv.Quote(want.key) + " " + kv.Quote(want.value)
	return parseKeyCondition(r, want.key, text, func(value string, ok bool) bool { return ok && value == want.value })
}

// parseAbsentCondition reads the rest of the goal condition `absent KEY [at MEMBER]`.
func parseAbsentCondition(r *parser) (condition, error) {
	key, err := r.NonEmpty("a key")
	if err != nil {
		return condition{}, err
	}
	return parseKeyCondition(r, key, kv.Quote(key), func(_ string, ok bool) bool { return !ok })
}

// parseKeyCondition reads `[at MEMBER]`, and returns a condition that applies predicate to key's value at that member
// (by default, the most up-to-date one). argsText is the canonical text of the arguments already read.
func parseKeyCondition(r *parser, key, argsText string, predicate func(value string, ok bool) bool) (condition, error) {
	if !r.Accept(atMember) {
		return condition{argsText, func(w *raftsim.World) bool {
			return predicate(lookupValue(w.CommittedStore(), key))
		}}, nil
	}
	t, err := r.numberedMember()
	return condition{argsText + " at " + t.String(), func(w *raftsim.World) bool {
		if !slices.Contains(w.MemberIDs(), raft.ID(t)) || w.Store(raft.ID(t)) == nil {
			return false
		}
		return predicate(lookupValue(w.Store(raft.ID(t)), key))
	}}, err
}

// parseViolatedCondition reads the rest of the goal condition `violated [PROPERTY]`. By default, any property counts.
func parseViolatedCondition(r *parser) (condition, error) {
	if r.Done() || slices.Contains([]string{"and", "for", "then"}, r.Peek()) {
		return condition{holds: func(w *raftsim.World) bool { return w.Violation() != nil }}, nil
	}
	name, err := r.Choice("property", check.Properties()...)
	return condition{name, func(w *raftsim.World) bool {
		return w.Violation() != nil && w.Violation().Property == name
	}}, err
}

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

// isSplitVote reports whether the newest term has several candidates, none of which can still win a majority.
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

func isStaleRead(w *raftsim.World, op *record.Op) bool { return w.IsStaleRead(op) }

// lookupValue returns the current value of key in s, and whether the key exists.
func lookupValue(s *mvcc.Store, key string) (string, bool) {
	response, err := s.Range(kv.RangeRequest{Span: kv.Span{Key: key}})
	if err != nil || len(response.KVs) == 0 {
		return "", false
	}
	return response.KVs[0].Value, true
}
