package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// condition is a state of the cluster or of a client that a goal can require.
type condition struct {
	// words are the condition as it is read.
	words string
	holds func(*raftsim.World) bool
}

// conditions by name. Each parser reads what follows the name.
var conditions = []struct {
	word  string
	parse func(*reader) (condition, error)
}{
	{"leader", parseIsLeader},
	{"leaders", parseIsNumber(leaders)},
	{"term", parseIsNumber(newestTerm)},
	{"split-vote", parseIs(isSplitVote)},
	{"value", parseIsValue},
	{"absent", parseIsAbsent},
	{"equal", parseIs(isEqual)},
	{"behind", parseIs(isBehind)},
	{"unanswered", parseIsClient(isUnanswered)},
	{"stale", parseIsClient(isStale)},
	{"lost", parseIs((*raftsim.World).HasLostWrite)},
	{"broken", parseIsBroken},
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
	if c.words != "" {
		name += " " + c.words
	}
	c.words = name
	return c, err
}

// parseIs returns the parser of a condition without arguments.
func parseIs(holds func(*raftsim.World) bool) func(*reader) (condition, error) {
	return func(*reader) (condition, error) { return condition{holds: holds}, nil }
}

// parseIsNumber returns the parser of a condition on a number.
func parseIsNumber(number func(*raftsim.World) int) func(*reader) (condition, error) {
	return func(r *reader) (condition, error) {
		a, err := r.amount()
		return condition{a.String(), func(w *raftsim.World) bool { return a.has(number(w)) }}, err
	}
}

// parseIsClient returns the parser of a condition on a client's newest operation.
func parseIsClient(holds func(*raftsim.World, *raftsim.Op) bool) func(*reader) (condition, error) {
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
	return condition{leader.who, func(w *raftsim.World) bool { return leader.is(w.Leader()) }}, nil
}

// parseIsValue reads `KEY VALUE [at MEMBER]`.
func parseIsValue(r *reader) (condition, error) {
	e, err := parseExpectValue(r)
	if err != nil {
		return condition{}, err
	}
	want := e.(expectValue)
	return parseStored(r, want.key, kv.Quote(want.key)+" "+kv.Quote(want.value), func(value string, ok bool) bool { return ok && value == want.value })
}

// parseIsAbsent reads `KEY [at MEMBER]`.
func parseIsAbsent(r *reader) (condition, error) {
	key, err := r.text("a key")
	if err != nil {
		return condition{}, err
	}
	return parseStored(r, key, kv.Quote(key), func(_ string, ok bool) bool { return !ok })
}

// parseStored reads `[at MEMBER]`, and returns a condition on a key in the store of that member,
// or of the one that has applied the most entries.
func parseStored(r *reader, key, words string, is func(value string, ok bool) bool) (condition, error) {
	if !r.take(atMember) {
		return condition{words, func(w *raftsim.World) bool { return is(valueIn(w.CommittedStore(), key)) }}, nil
	}
	t, err := r.numberedMember()
	return condition{words + " at " + t.String(), func(w *raftsim.World) bool {
		if !slices.Contains(w.MemberIDs(), raft.ID(t)) || w.Store(raft.ID(t)) == nil {
			return false
		}
		return is(valueIn(w.Store(raft.ID(t)), key))
	}}, err
}

// parseIsBroken reads `[PROPERTY]`.
func parseIsBroken(r *reader) (condition, error) {
	if r.empty() || slices.Contains([]string{"and", "for", "then"}, r.peek()) {
		return condition{holds: func(w *raftsim.World) bool { return w.Violation() != nil }}, nil
	}
	name, err := r.choice("property", check.Properties()...)
	return condition{name, func(w *raftsim.World) bool { return w.Violation() != nil && w.Violation().Property == name }}, err
}
