package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/state"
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
	{"leaders", countCondition(state.Leaders)},
	{"term", countCondition(state.HighestTerm)},
	{"split-vote", simpleCondition(state.IsSplitVote)},
	{"value", parseValueCondition},
	{"absent", parseAbsentCondition},
	{"logged", parseLoggedCondition},
	{"down", memberCondition(func(m *raftsim.MemberView) bool { return !m.Up })},
	{"up", memberCondition(func(m *raftsim.MemberView) bool { return m.Up })},
	{"isolated", memberCondition(func(m *raftsim.MemberView) bool { return m.Up && m.Isolated })},
	{"voter", memberCondition(func(m *raftsim.MemberView) bool { return !m.Removed && m.Members.IsVoter(m.ID) })},
	{"removed", memberCondition(func(m *raftsim.MemberView) bool { return m.Removed })},
	{"equal", simpleCondition(state.IsConverged)},
	{"behind", simpleCondition(state.HasLaggingMember)},
	{"unanswered", clientCondition(state.IsUnanswered)},
	{"stale", clientCondition(func(_ *raftsim.World, op *record.Op) bool { return op.Stale })},
	{"fresh", clientCondition(state.IsFreshResponse)},
	{"linearizable", clientCondition(state.IsLinearizableRead)},
	{"lost", simpleCondition(func(w *raftsim.World) bool { return w.Inspector().HasLostWrite() })},
	{"violated", parseViolatedCondition},
}

// parseCondition reads one condition of a `goal` statement, such as `leader S2` or `not down S2`.
func parseCondition(r *parser) condition {
	negated := r.Accept("not")
	kind := r.parseEnum("condition", conditions)
	c := kind.parse(r)
	c.text = joinWords(kind.keyword, c.text)
	if negated {
		return condition{"not " + c.text, func(w *raftsim.World) bool { return !c.holds(w) }}
	}
	return c
}

// simpleCondition returns the parser of a condition without arguments.
func simpleCondition(predicate func(*raftsim.World) bool) func(*parser) condition {
	return func(*parser) condition { return condition{holds: predicate} }
}

// countCondition returns a parser that reads a range such as 1..3. Its condition holds if count(w) is in the range.
func countCondition(count func(*raftsim.World) int) func(*parser) condition {
	return func(r *parser) condition {
		a := r.countRange()
		return condition{a.String(), func(w *raftsim.World) bool { return a.contains(count(w)) }}
	}
}

// clientCondition returns a parser of a client name. Its condition applies predicate to that client's last operation.
func clientCondition(predicate func(*raftsim.World, *record.Op) bool) func(*parser) condition {
	return func(r *parser) condition {
		name := r.clientName()
		i := r.sc.clients[name]
		return condition{name, func(w *raftsim.World) bool {
			op, ok := w.Inspector().LastOp(i)
			return ok && predicate(w, &op)
		}}
	}
}

// memberCondition returns a parser of a member's name. Its condition applies predicate to that member, if it exists.
func memberCondition(predicate func(*raftsim.MemberView) bool) func(*parser) condition {
	return func(r *parser) condition {
		id := r.numberedMember()
		return condition{raft.Name(id), func(w *raftsim.World) bool {
			return slices.Contains(w.MemberIDs(), id) && predicate(new(w.Member(id)))
		}}
	}
}

// parseLoggedCondition reads the rest of the goal condition `logged KEY VALUE at MEMBER`.
func parseLoggedCondition(r *parser) condition {
	key, value := parseKeyValue(r)
	r.choice("word", atMember)
	id := r.numberedMember()
	return condition{quoteWords(key, value) + " at " + raft.Name(id), func(w *raftsim.World) bool {
		return state.HasLogged(w, id, key, value)
	}}
}

// parseLeaderCondition reads the rest of `leader [S2|any|none]`.
func parseLeaderCondition(r *parser) condition {
	want := anyLeader
	if !r.Done() {
		want = r.choice("leader", append(r.sc.memberNames(), anyLeader, noLeader)...)
	}
	return condition{want, func(w *raftsim.World) bool {
		return (want == anyLeader && w.Leader() != 0) || want == leaderName(w)
	}}
}

// parseValueCondition reads the rest of the goal condition `value KEY VALUE [at MEMBER]`.
func parseValueCondition(r *parser) condition {
	key, want := parseKeyValue(r)
	matches := func(value string, ok bool) bool { return ok && value == want }
	return parseKeyCondition(r, key, quoteWords(key, want), matches)
}

// parseAbsentCondition reads the rest of the goal condition `absent KEY [at MEMBER]`.
func parseAbsentCondition(r *parser) condition {
	key := r.nonEmpty("a key")
	return parseKeyCondition(r, key, kv.Quote(key), func(_ string, ok bool) bool { return !ok })
}

// parseKeyCondition reads `[at MEMBER]`, and returns a condition that applies predicate to key's value at that member
// (by default, the most up-to-date one). argsText is the canonical text of the arguments already read.
func parseKeyCondition(r *parser, key, argsText string, predicate func(value string, ok bool) bool) condition {
	if !r.Accept(atMember) {
		return condition{argsText, func(w *raftsim.World) bool {
			return predicate(state.Value(w.CommittedStore(), key))
		}}
	}

	id := r.numberedMember()
	return condition{argsText + " at " + raft.Name(id), func(w *raftsim.World) bool {
		isUp := slices.Contains(w.MemberIDs(), id) && w.Store(id) != nil
		return isUp && predicate(state.Value(w.Store(id), key))
	}}
}

// parseViolatedCondition reads the rest of the goal condition `violated [PROPERTY]`. By default, any property counts.
func parseViolatedCondition(r *parser) condition {
	// These words continue the enclosing goal, so no property is named.
	if r.Done() || slices.Contains([]string{"and", "for", "then"}, r.Peek()) {
		return condition{holds: func(w *raftsim.World) bool { return w.Violation() != nil }}
	}

	name := r.choice("property", check.Properties()...)
	return condition{name, func(w *raftsim.World) bool {
		return w.Violation() != nil && w.Violation().Property == name
	}}
}
