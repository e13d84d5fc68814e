package scenario

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// expectation is the assertion of an `expect` statement, which is checked when the run has ended.
type expectation struct {
	// argument is the rest of the statement after its keyword, in canonical form.
	argument string
	check    func(*Result) finding
}

// finding is what the check of an expectation has found.
type finding struct {
	// actual describes the outcome in a few words.
	actual string
	result linearize.PropertyResult
}

// found returns the finding of a check that had something to examine.
func found(actual string, isMet bool) finding {
	if isMet {
		return finding{actual, linearize.Holds}
	}
	return finding{actual, linearize.Violated}
}

// notChecked returns the finding of a check that the run gave nothing to examine. Such an expectation is not met,
// because a pass that has tested nothing would mislead.
func notChecked(reason string) finding { return finding{reason, linearize.NotChecked} }

// expectStatement is a whole `expect` statement.
type expectStatement struct {
	keyword string
	expectation
	// pattern is that of an `expect count`, and otherwise nil.
	pattern *action.Pattern
}

func (s expectStatement) String() string { return "expect " + joinWords(s.keyword, s.argument) }

// evaluate checks the statement against a finished run.
func (s expectStatement) evaluate(r *Result) Expectation {
	f := s.check(r)
	return Expectation{
		Text: s.String(), Holds: f.result == linearize.Holds, Found: f.actual,
		keyword: s.keyword, argument: s.argument, isUnchecked: f.result == linearize.NotChecked, pattern: s.pattern,
	}
}

// expectations maps each keyword after `expect` to the parser of its arguments.
var expectations = []keywordParser[expectation]{
	{"verdict", parseExpectVerdict},
	{"holds", parseExpectHolds},
	{"violated", parseExpectViolated},
	{"settled", func(*parser) expectation { return expectation{check: checkSettled} }},
	{"leader", parseExpectLeader},
	{"elections", parseExpectElections},
	{"count", parseExpectCount},
	{"goals", parseExpectGoals},
	{"response", parseExpectResponse},
	{"value", parseExpectValue},
	{"absent", parseExpectAbsent},
	{"increments", parseExpectIncrements},
	{"bank", parseExpectBank},
	{"stale-writes", parseExpectStaleWrites},
}

const maxExpectations = 100

// parseExpectStatement reads the rest of a line `expect …`, an assertion on the result of the run.
func parseExpectStatement(r *parser) string {
	sc := r.sc
	kind := r.parseEnum("expectation", expectations)
	statement := expectStatement{keyword: kind.keyword, expectation: r.within(kind.keyword, kind.parse)}
	if kind.keyword == "count" {
		statement.pattern = new(sc.countPatterns[len(sc.countPatterns)-1])
	}

	if len(sc.expects) == maxExpectations {
		r.failf("too many expectations: expected at most %d", maxExpectations)
	}
	isSame := func(earlier expectStatement) bool { return earlier.String() == statement.String() }
	if slices.ContainsFunc(sc.expects, isSame) {
		r.failf("%v is already on an earlier line", statement)
	}

	sc.expects = append(sc.expects, statement)
	return joinWords(statement.keyword, statement.argument)
}

// Words that can follow `expect leader` instead of a member.
const (
	anyLeader = "any"
	noLeader  = "none"
)

// leaderName returns the name of w's leader, or noLeader.
func leaderName(w *raftsim.World) string {
	if id := w.Leader(); id != 0 {
		return raft.Name(id)
	}
	return noLeader
}

// parseExpectLeader reads the rest of `expect leader [S2|any|none]`: who leads at the end of the run.
func parseExpectLeader(r *parser) expectation {
	c := parseLeaderCondition(r)
	return expectation{c.text, func(run *Result) finding {
		return found(leaderName(run.World), c.holds(run.World))
	}}
}

// parseExpectElections reads the rest of `expect elections RANGE`: how many elections are won.
func parseExpectElections(r *parser) expectation {
	want := r.countRange()
	return expectation{want.String(), func(run *Result) finding {
		return found(fmt.Sprintf("%d won", run.Elections), want.contains(run.Elections))
	}}
}

// parseExpectCount reads the rest of `expect count PATTERN RANGE`: how many trace events match PATTERN.
func parseExpectCount(r *parser) expectation {
	p := parsePattern(r)

	// Run counts the matches of each pattern, at the same index of Result.counts.
	i := len(r.sc.countPatterns)
	r.sc.countPatterns = append(r.sc.countPatterns, p)

	want := r.countRange()
	return expectation{p.String() + " " + want.String(), func(run *Result) finding {
		// A misspelt key matches no event, so a count of 0 proves nothing unless the run uses the key. The exception is
		// a count of requests, because a scenario may well expect that none is sent for a key.
		isMetByAbsence := run.counts[i] == 0 && want.contains(0)
		keyMustBeUsed := p.On != "" && p.Event != trace.OpInvoked.String()
		if isMetByAbsence && keyMustBeUsed && !run.usesKey(p.On) {
			return notChecked("no request or watch uses the key " + syntax.Quote(p.On))
		}
		return found(strconv.Itoa(run.counts[i]), want.contains(run.counts[i]))
	}}
}

// usesKey reports whether a client of the run watches, reads, compares or changes a key.
func (r *Result) usesKey(key string) bool {
	if slices.ContainsFunc(r.watchedSpans, func(s kv.Span) bool { return s.Contains(key) }) {
		return true
	}

	isOnKey := func(op linearize.Operation) bool { return trace.TouchesKey(op.Request, key) }
	return slices.ContainsFunc(r.History, isOnKey)
}

// parseExpectGoals handles `expect goals`: the run must reach every `goal` of the scenario.
func parseExpectGoals(r *parser) expectation {
	if !r.sc.Has("goal") {
		r.failf("there is no goal")
	}

	return expectation{check: func(run *Result) finding {
		n := 0
		for _, g := range run.Goals {
			if g.Reached {
				n++
			}
		}
		return found(fmt.Sprintf("%d of %d reached", n, len(run.Goals)), n == len(run.Goals))
	}}
}

func parseKeyValue(r *parser) (key, value string) {
	return r.nonEmpty("a key and a value"), r.word("a value")
}

// storeIsNotCurrent is why a key can't be checked if the members that know its value are down.
const storeIsNotCurrent = "no running member has applied all committed entries"

// parseExpectValue reads the rest of `expect value KEY VALUE`: a key's value at the end of the run.
func parseExpectValue(r *parser) expectation {
	key, want := parseKeyValue(r)
	return expectation{quoteWords(key, want), checkFinalValue(key, &want)}
}

// parseExpectAbsent reads the rest of `expect absent KEY`: the key must not exist at the end of the run.
func parseExpectAbsent(r *parser) expectation {
	key := r.nonEmpty("a key")
	return expectation{kv.Quote(key), checkFinalValue(key, nil)}
}

// checkFinalValue returns a check that key ends up with the value want or, if that is nil, doesn't exist.
func checkFinalValue(key string, want *string) func(*Result) finding {
	return func(run *Result) finding {
		if !run.World.Inspector().IsStoreCurrent() {
			return notChecked(storeIsNotCurrent)
		}
		if value, ok := run.finalValue(key); ok {
			return found("it is "+syntax.Quote(value), want != nil && value == *want)
		}
		return found("there is no such key", want == nil)
	}
}
