package scenario

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// expectation is the assertion of an `expect` statement, which is checked when the run has ended.
type expectation interface {
	statement
	// check returns a short description of the actual outcome, and whether it meets the expectation.
	check(*Result) (actual string, met bool)
}

// expectations maps each keyword after `expect` to the parser of its arguments.
var expectations = []keywordParser[expectation]{
	{"verdict", parseExpectVerdict},
	{"holds", parseExpectHolds},
	{"violated", parseExpectViolated},
	{"settled", func(*parser) (expectation, error) { return expectSettled{}, nil }},
	{"leader", parseExpectLeader},
	{"elections", parseExpectElections},
	{"count", parseExpectCount},
	{"goals", func(*parser) (expectation, error) { return expectGoals{}, nil }},
	{"response", parseExpectResponse},
	{"value", parseExpectValue},
	{"absent", parseExpectAbsent},
	{"increments", parseExpectIncrements},
	{"bank", parseExpectBank},
	{"stale-writes", parseExpectStaleWrites},
}

func parseExpectStatement(r *parser) (statement, error) {
	name, err := r.Choice("expectation", keywordsOf(expectations)...)
	if err != nil {
		return nil, err
	}
	parsed, err := expectations[slices.Index(keywordsOf(expectations), name)].parse(r)
	if err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return expectStatement{parsed}, err
}

// expectStatement is a line `expect …`, an assertion on the result of the run.
type expectStatement struct{ expectation }

func (e expectStatement) canonicalText() string { return "expect " + e.expectation.canonicalText() }

func (e expectStatement) applyTo(sc *Scenario) error {
	const maxExpectations = 100
	if len(sc.expects) == maxExpectations {
		return fmt.Errorf("too many expectations: expected at most %d", maxExpectations)
	}
	if sc.seenExpects[e.canonicalText()] {
		return fmt.Errorf("%s is already in an earlier line", e.canonicalText())
	}
	if sc.seenExpects == nil {
		sc.seenExpects = map[string]bool{}
	}
	sc.seenExpects[e.canonicalText()] = true
	if err := e.expectation.applyTo(sc); err != nil {
		return err
	}
	sc.expects = append(sc.expects, e)
	return nil
}

// alwaysValid provides a no-op applyTo method for expectations that are valid in every scenario.
type alwaysValid struct{}

func (alwaysValid) applyTo(*Scenario) error { return nil }

// expectLeader is the assertion `expect leader [S2|any|none]` on who leads at the end of the run.
type expectLeader struct {
	alwaysValid
	want string
}

// Words that can follow `expect leader` instead of a member.
const (
	anyLeader = "any"
	noLeader  = "none"
)

func parseExpectLeader(r *parser) (expectation, error) {
	if r.Done() {
		return expectLeader{want: anyLeader}, nil
	}
	who, err := r.Choice("leader", append(r.sc.memberNames(), anyLeader, noLeader)...)
	return expectLeader{want: who}, err
}

func (e expectLeader) canonicalText() string { return "leader " + e.want }

func (e expectLeader) check(r *Result) (actual string, met bool) {
	found := noLeader
	if id := r.World.Leader(); id != 0 {
		found = raft.Name(id)
	}
	return found, e.matches(r.World.Leader())
}

// matches reports whether id, or 0 for none, is the expected leader.
func (e expectLeader) matches(id raft.ID) bool {
	switch e.want {
	case anyLeader:
		return id != 0
	case noLeader:
		return id == 0
	}
	return id != 0 && raft.Name(id) == e.want
}

// expectElections is the assertion `expect elections RANGE` on the number of elections won during the run.
type expectElections struct {
	alwaysValid
	countRange
}

func parseExpectElections(r *parser) (expectation, error) {
	a, err := r.countRange()
	return expectElections{countRange: a}, err
}

func (e expectElections) canonicalText() string { return "elections " + e.String() }

func (e expectElections) check(r *Result) (actual string, met bool) {
	return fmt.Sprintf("%d won", r.Elections), e.contains(r.Elections)
}

// expectCount is the assertion `expect count PATTERN RANGE` on the number of trace events that match PATTERN.
type expectCount struct {
	action.Pattern
	countRange
	// index locates this assertion's counter in Result.counts. It is a pointer so that applyTo can set it.
	index *int
}

func parseExpectCount(r *parser) (expectation, error) {
	p, err := parsePattern(r)
	if err != nil {
		return nil, err
	}
	a, err := r.countRange()
	return expectCount{p, a, new(int)}, err
}

func (e expectCount) canonicalText() string {
	return "count " + e.Pattern.String() + " " + e.countRange.String()
}

func (e expectCount) applyTo(sc *Scenario) error {
	*e.index = len(sc.countPatterns)
	sc.countPatterns = append(sc.countPatterns, e.Pattern)
	return nil
}

// check reports whether the number of trace events that matched e.Pattern is in the expected range.
func (e expectCount) check(r *Result) (actual string, met bool) {
	n := r.counts[*e.index]
	return strconv.Itoa(n), e.contains(n)
}

// expectGoals is the assertion `expect goals`: the run must reach every `goal` of the scenario.
type expectGoals struct{}

func (expectGoals) canonicalText() string { return "goals" }

func (expectGoals) applyTo(sc *Scenario) error {
	if sc.findLine("goal") < 0 {
		return fmt.Errorf("goals: there is no goal")
	}
	return nil
}

// check reports whether the run completed every lesson task (`goal` line) of the scenario.
func (expectGoals) check(r *Result) (actual string, met bool) {
	n := 0
	for _, g := range r.Goals {
		if g.Reached {
			n++
		}
	}
	return fmt.Sprintf("%d of %d reached", n, len(r.Goals)), n == len(r.Goals)
}

// expectValue is the assertion `expect value KEY VALUE` on a key's value at the end of the run.
type expectValue struct {
	alwaysValid
	key, value string
}

func parseExpectValue(r *parser) (expectation, error) {
	key, err := r.NonEmpty("a key and a value")
	if err != nil {
		return nil, err
	}
	value, err := r.Next("a value")
	return expectValue{key: key, value: value}, err
}

func (e expectValue) canonicalText() string {
	return "value " + kv.Quote(e.key) + " " + kv.Quote(e.value)
}

func (e expectValue) check(r *Result) (actual string, met bool) {
	value, ok := r.finalValue(e.key)
	if !ok {
		return "there is no such key", false
	}
	return "it is " + syntax.Quote(value), value == e.value
}

// expectAbsent is the assertion `expect absent KEY`: the key must not exist at the end of the run.
type expectAbsent struct {
	alwaysValid
	key string
}

// parseExpectAbsent reads the rest of the assertion `expect absent KEY`.
func parseExpectAbsent(r *parser) (expectation, error) {
	key, err := r.NonEmpty("a key")
	return expectAbsent{key: key}, err
}

func (e expectAbsent) canonicalText() string { return "absent " + kv.Quote(e.key) }

func (e expectAbsent) check(r *Result) (actual string, met bool) {
	if value, ok := r.finalValue(e.key); ok {
		return "it is " + syntax.Quote(value), false
	}
	return "there is no such key", true
}
