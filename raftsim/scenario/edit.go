package scenario

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// WithSeed returns a copy of s whose `seed` line is set to seed.
func (s *Scenario) WithSeed(seed uint64) *Scenario {
	// Experiments call this for every run. No other statement depends on the seed, so none is parsed again.
	seeded := *s
	seeded.config.Seed = seed
	i := s.findLine("seed")
	text := "seed " + formatNumber(seed)
	if i >= 0 {
		seeded.lines = s.replaceLine(i, text)
	} else {
		i = 1 // line 0 must remain the version line
		seeded.lines = insertLine(s.lines, i, text)
	}

	seeded.lines[i], _ = splitLine(seeded.lines[i].text, false) // every number is a valid seed
	seeded.lines[i].canonicalArgs = formatNumber(seed)
	return &seeded
}

// WithLength returns a copy of s that runs for length of virtual time. It returns an *Error if the copy is not valid,
// for example because an action is scheduled after the new end.
func (s *Scenario) WithLength(length unit.Time) (*Scenario, error) {
	return parseEdited(s.replaceLine(s.findLine("run"), "run "+length.String()))
}

// WithAction returns a copy of s in which actionText, such as `crash S2`, runs at actionTime, after the other actions
// of that time. A shorter run is extended to the next full second. The error is an *Error; if actionText itself is
// invalid, Line is 0 and Column refers to actionText.
func (s *Scenario) WithAction(actionTime unit.Time, actionText string) (*Scenario, error) {
	act, err := s.parseAction(actionText)
	if err != nil {
		return nil, err
	}
	if actionTime < 0 || actionTime > unit.MaxDuration {
		return nil, &Error{Text: actionTime.String() + " is not a possible time in a run"}
	}

	lines := s.lines
	if actionTime > s.length {
		length := min(unit.MaxDuration, (actionTime/unit.Second+1)*unit.Second)
		lines = s.replaceLine(s.findLine("run"), "run "+length.String())
	}
	return parseEdited(insertLine(lines, s.insertionIndex(actionTime), act.statementAt(actionTime).Text()))
}

// parseEdited parses edited lines. Its *Error has no position, because the user has never seen their text.
func parseEdited(lines []line) (*Scenario, error) {
	next, err := Parse(joinLines(lines))
	if problem, ok := errors.AsType[*Error](err); ok {
		return nil, &Error{Text: problem.Text}
	}
	return next, err
}

// insertionIndex returns where in s.lines to insert an action for actionTime, so that the `at` lines stay sorted. The
// first action goes before `run`. Comments directly above a line stay with that line.
func (s *Scenario) insertionIndex(actionTime unit.Time) int {
	for i, l := range slices.Backward(s.lines) {
		if l.is("at") && l.at <= actionTime {
			return i + 1
		}
	}
	return s.indexBefore("at", "run")
}

// indexBefore returns the index of the first line with the first of keywords that s has, or of the comments above it.
func (s *Scenario) indexBefore(keywords ...string) (pos int) {
	for _, keyword := range keywords {
		if pos = s.findLine(keyword); pos >= 0 {
			break
		}
	}

	// Never move above line 0, the version line.
	for pos > 1 && isCommentOnly(s.lines[pos-1]) {
		pos--
	}
	return pos
}

// insertLine returns a copy of lines with text inserted as a new line at index i.
func insertLine(lines []line, i int, text string) []line {
	end := syntax.LineEnding(lines[i-1].text)
	lines = slices.Clone(lines)
	if end == "" { // the last line has no line break
		lines[i-1].text += "\n"
		end = "\n"
	}
	return slices.Insert(lines, i, line{text: text + end})
}

// replaceLine returns a copy of s.lines in which line i has the given statement. Its comment stays.
func (s *Scenario) replaceLine(i int, statement string) []line {
	lines := slices.Clone(s.lines)
	lines[i].text = syntax.ReplaceWords(lines[i].text, statement, lines[i].comment)
	return lines
}

func isCommentOnly(l line) bool { return l.kind == nil && l.comment != "" }

// mustParse parses edited lines, and panics if they are not a valid scenario.
func (s *Scenario) mustParse(lines []line) *Scenario {
	s, err := parse(joinLines(lines), s.long)
	if err != nil {
		panic("scenario: an edit produced an invalid scenario: " + strconv.Quote(err.Error()))
	}
	return s
}

// parseBugStatement reads the rest of `bug NAME`, which injects a known bug from package bugs.
func parseBugStatement(r *parser) string {
	if _, ok := bugs.Find(r.Peek()); ok && !rule.IsStatement(r.Peek()) {
		r.sc.bug = r.word("") // keep an opaque alias (Bug.Code) as is: the name would spoil an exercise
	} else {
		r.sc.bug = r.choice("bug", bugNames()...)
	}
	return r.sc.bug
}

// parseRuleStatement reads the rest of `rule NAME EXPRESSION`. All such statements together are the scenario's bug.
func parseRuleStatement(r *parser) string {
	name := r.choice("rule", append(rule.Names(), bugs.OmittableRules()...)...)
	if r.sc.Has("bug") {
		r.failf(`a scenario can't have both "bug" and "rule" lines: remove one of them`)
	}

	statement := parseRuleExpression(r, name)
	r.sc.bug = strings.TrimPrefix(r.sc.bug+bugs.Separator+statement, bugs.Separator)
	r.check(bugs.InstallRules(new(raftsim.Config), r.sc.bug))
	return strings.TrimPrefix(statement, "rule ")
}

// parseRuleExpression reads the expression for the rule with a name, and returns the whole statement.
func parseRuleExpression(r *parser, name string) string {
	if slices.Contains(bugs.OmittableRules(), name) {
		return joinWords("rule", name, r.choice("value", "false"))
	}

	words := r.Remaining()
	text := strings.Join(syntax.Texts(words), " ")
	blank, _ := rule.Find(name)
	if _, err := blank.Compile(text); err != nil && len(words) > 0 {
		r.check(syntax.ErrorAt(words[0].Offset+syntax.OffsetOf(err, 0), syntax.WithoutOffset(err)))
	}

	r.skipRest("an expression")
	return blank.Statement(text)
}

func bugNames() []string {
	return lists.Map(bugs.All(), func(x bugs.Bug) string { return x.Name })
}

// injectBug applies the bug named by the `bug` statement, if any, to s.config.
func (s *Scenario) injectBug() {
	if b, ok := bugs.Find(s.bug); ok {
		b.Name = s.bug // keep an opaque alias
		b.Apply(&s.config)
	}
}

// Bug returns the name of the injected bug, or "" if there is none. If `rule` statements inject the bug, Bug returns
// their text, joined by "; ".
func (s *Scenario) Bug() string { return s.bug }

// formatBug returns the statements that inject the bug with a name, which may be empty.
func formatBug(name string) []string {
	switch {
	case name == "":
		return nil
	case rule.IsStatement(name):
		return strings.Split(name, bugs.Separator)
	}
	return []string{"bug " + name}
}

// WithoutBug returns s without its `bug` or `rule` statements, so that no bug is injected.
func (s *Scenario) WithoutBug() *Scenario {
	if s.bug == "" {
		return s
	}
	return s.mustParse(lists.Without(s.lines, func(l line) bool {
		return l.is("bug") || l.is("rule")
	}))
}
