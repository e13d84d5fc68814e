package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// condition is a state of the cluster or of a client that a goal can require.
type condition struct {
	// text is the condition in canonical form.
	text  string
	holds func(*raftsim.World) bool
}

// conditions maps each condition keyword to the parser of its arguments.
var conditions = []struct {
	word  string
	parse func(*reader) (condition, error)
}{
	{"leader", parseIsLeader},
	{"leaders", countCondition(countLeaders)},
	{"term", countCondition(highestTerm)},
	{"split-vote", simpleCondition(isSplitVote)},
	{"value", parseIsValue},
	{"absent", parseIsAbsent},
	{"equal", simpleCondition(membersConverged)},
	{"behind", simpleCondition(hasLaggingMember)},
	{"unanswered", clientCondition(isUnanswered)},
	{"stale", clientCondition(isStale)},
	{"lost", simpleCondition((*raftsim.World).HasLostWrite)},
	{"broken", parseIsViolated},
}

func conditionNames() []string {
	names := make([]string, len(conditions))
	for i := range conditions {
		names[i] = conditions[i].word
	}
	return names
}

// parseCondition reads a condition, as it follows `is` or `and`.
func parseCondition(r *reader) (condition, error) {
	name, err := r.choice("condition", conditionNames()...)
	if err != nil {
		return condition{}, err
	}
	i := slices.Index(conditionNames(), name)
	c, err := conditions[i].parse(r)
	if c.text != "" {
		name += " " + c.text
	}
	c.text = name
	return c, err
}

// simpleCondition returns the parser of a condition without arguments.
func simpleCondition(holds func(*raftsim.World) bool) func(*reader) (condition, error) {
	return func(*reader) (condition, error) { return condition{holds: holds}, nil }
}

// countCondition returns the parser of a condition on a number.
func countCondition(number func(*raftsim.World) int) func(*reader) (condition, error) {
	return func(r *reader) (condition, error) {
		a, err := r.countRange()
		return condition{a.String(), func(w *raftsim.World) bool { return a.contains(number(w)) }}, err
	}
}

// clientCondition returns the parser of a condition on a client's newest operation.
func clientCondition(holds func(*raftsim.World, *record.Op) bool) func(*reader) (condition, error) {
	return func(r *reader) (condition, error) {
		name, err := value(r, "a client's name", r.sc.parseClientName)
		i := slices.Index(r.sc.clientNames(), name)
		return condition{name, func(w *raftsim.World) bool {
			op, ok := w.LastOp(i)
			return ok && holds(w, &op)
		}}, err
	}
}

func parseIsLeader(r *reader) (condition, error) {
	e, err := parseExpectLeader(r)
	if err != nil {
		return condition{}, err
	}
	leader := e.(expectLeader)
	return condition{leader.want, func(w *raftsim.World) bool { return leader.matches(w.Leader()) }}, nil
}

// parseIsValue reads `KEY VALUE [at MEMBER]`.
func parseIsValue(r *reader) (condition, error) {
	e, err := parseExpectValue(r)
	if err != nil {
		return condition{}, err
	}
	want := e.(expectValue)
	return parseKeyCondition(r, want.key, kv.Quote(want.key)+" "+kv.Quote(want.value), func(value string, ok bool) bool { return ok && value == want.value })
}

// parseIsAbsent reads `KEY [at MEMBER]`.
func parseIsAbsent(r *reader) (condition, error) {
	key, err := r.text("a key")
	if err != nil {
		return condition{}, err
	}
	return parseKeyCondition(r, key, kv.Quote(key), func(_ string, ok bool) bool { return !ok })
}

// parseKeyCondition reads `[at MEMBER]`, and returns a condition on a key in the store of that member,
// or of the one that has applied the most entries.
func parseKeyCondition(r *reader, key, words string, matches func(value string, ok bool) bool) (condition, error) {
	if !r.take(atMember) {
		return condition{words, func(w *raftsim.World) bool { return matches(lookupValue(w.CommittedStore(), key)) }}, nil
	}
	t, err := r.numberedMember()
	return condition{words + " at " + t.String(), func(w *raftsim.World) bool {
		if !slices.Contains(w.MemberIDs(), raft.ID(t)) || w.Store(raft.ID(t)) == nil {
			return false
		}
		return matches(lookupValue(w.Store(raft.ID(t)), key))
	}}, err
}

// parseIsViolated reads `[PROPERTY]`.
func parseIsViolated(r *reader) (condition, error) {
	if r.empty() || slices.Contains([]string{"and", "for", "then"}, r.peek()) {
		return condition{holds: func(w *raftsim.World) bool { return w.Violation() != nil }}, nil
	}
	name, err := r.choice("property", check.Properties()...)
	return condition{name, func(w *raftsim.World) bool { return w.Violation() != nil && w.Violation().Property == name }}, err
}
