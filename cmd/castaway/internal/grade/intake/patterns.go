package intake

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/raftsim/rule"
)

// LazyRegexp compiles a pattern when it's first needed. Compiling all of the grader's patterns takes a millisecond,
// which every other castaway command would pay at startup.
func LazyRegexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}

// anyRuleName is a regular expression.
var anyRuleName = strings.Join(rule.Names(), "|")

// The answers that students hand in as text.
var (
	// ScenarioPattern matches the first line of a scenario.
	ScenarioPattern = LazyRegexp(`(?m)^[ \t]*castaway[ \t]+[0-9]+[ \t]*(#.*)?$`)
	// ExercisePattern matches the start of an answer to an exercise.
	ExercisePattern = LazyRegexp(`(?m)^[\t\p{Zs}]*(txn|choose)[\t\p{Zs}]`)
	// StatementPattern matches the start of a `rule` statement, which might be quoted in a reply or part of a list. Its
	// group is the rule's name.
	StatementPattern = LazyRegexp(`(?i)rule[\t\p{Zs}]+(` + anyRuleName + `)\b:?`)

	// answerHintPattern matches what might be one of those answers, even if it's mangled.
	answerHintPattern = LazyRegexp(`(?i)castaway[\s\p{Zs}]+[0-9]|(txn|then put)[\s\p{Zs}]+\S|(?m:^)\W*choose\s` +
		`|rule[\s\p{Zs}]+(` + anyRuleName + `)|(` + anyRuleName + `)\s*[:=]|[<>=]=|\w > \w`)
)

// hasAnswer reports whether some kind of homework would find an attempt in d.
func (d Document) hasAnswer() bool {
	return slices.ContainsFunc(d.Links, Link.isAnswer) || ScenarioPattern().MatchString(d.Text) ||
		ExercisePattern().MatchString(d.Text) || StatementPattern().MatchString(d.Text)
}

// MightHoldAnswer reports whether d could be correct even if it has no usable attempt. For example, it might contain a
// shortened link or a mangled answer.
func (d Document) MightHoldAnswer() bool {
	return slices.ContainsFunc(d.Links, Link.isAnswer) || strings.Count(d.source, "://") > len(d.Links) ||
		answerHintPattern().MatchString(d.Text)
}
