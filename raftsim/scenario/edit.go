package scenario

import (
	"errors"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/internal/raftsim/bugs"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// WithSeed returns a copy of s whose `seed` line is set to seed.
func (s *Scenario) WithSeed(seed uint64) *Scenario {
	text := seedStatement(seed).canonicalText()
	lines := slices.Clone(s.lines)
	if i := s.findLine("seed"); i >= 0 {
		lines[i].text = syntax.ReplaceWords(lines[i].text, text, lines[i].comment)
	} else {
		lines = s.insertLine(1, text)
	}
	return s.mustParse(lines)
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
		return nil, &Error{Text: actionTime.String() + " lies outside of every run"}
	}
	added := &atStatement{statementTime(actionTime), act}
	lines := s.lines
	if actionTime > s.length {
		lines = s.withLength(min(unit.MaxDuration, (actionTime/unit.Second+1)*unit.Second))
	}
	edited := (&Scenario{lines: lines}).insertLine(s.insertionIndex(actionTime), added.canonicalText())
	next, err := Parse((&Scenario{lines: edited}).String())
	if problem := (*Error)(nil); errors.As(err, &problem) {
		return nil, &Error{Text: problem.Text}
	}
	return next, err
}

// insertionIndex returns where in s.lines to insert an action for actionTime, so that the `at` lines stay sorted. The
// first action goes before `run`. Comments directly above a line stay with that line.
func (s *Scenario) insertionIndex(actionTime unit.Time) int {
	pos := -1
	for i, l := range s.lines {
		if a, ok := l.statement.(timedStatement); ok && a.scheduledAt() <= actionTime {
			pos = i + 1
		}
	}
	if pos >= 0 {
		return pos
	}
	if pos = s.findLine("at"); pos < 0 {
		pos = s.findLine("run")
	}
	for pos > 1 && isCommentOnly(s.lines[pos-1]) {
		pos--
	}
	return pos
}

// insertLine returns a copy of s.lines with text inserted as a new line at index i.
func (s *Scenario) insertLine(i int, text string) []line {
	end := syntax.LineEnding(s.lines[i-1].text)
	lines := slices.Clone(s.lines)
	if end == "" { // the last line has no line break
		lines[i-1].text += "\n"
		end = "\n"
	}
	return slices.Insert(lines, i, line{text: text + end})
}

// withLength returns a copy of s.lines whose `run` statement is set to length.
func (s *Scenario) withLength(length unit.Time) []line {
	lines := slices.Clone(s.lines)
	i := s.findLine("run")
	lines[i].text = syntax.ReplaceWords(lines[i].text, runStatement(length).canonicalText(), lines[i].comment)
	return lines
}

func isCommentOnly(l line) bool { return l.statement == nil && l.comment != "" }

// mustParse parses edited lines, and panics if they are not a valid scenario.
func (s *Scenario) mustParse(lines []line) *Scenario {
	s, err := parse((&Scenario{lines: lines}).String(), s.long)
	if err != nil {
		panic("scenario: an edit produced an invalid scenario: " + strconv.Quote(err.Error()))
	}
	return s
}

// bugStatement is the line `bug NAME`, which injects a known bug from package bugs.
type bugStatement string

func parseBugStatement(r *parser) (statement, error) {
	if _, ok := bugs.Find(r.Peek()); ok {
		name, err := r.Next("")
		return bugStatement(name), err // keep an opaque alias (Bug.Code) as is: the name would spoil an exercise
	}
	name, err := r.Choice("bug", bugNames()...)
	return bugStatement(name), err
}

func bugNames() []string {
	return namesOf(bugs.All(), func(x bugs.Bug) string { return x.Name })
}

func (s bugStatement) canonicalText() string { return "bug " + string(s) }

func (s bugStatement) applyTo(sc *Scenario) error {
	sc.bug = string(s)
	return nil
}

// injectBug applies the bug named by the `bug` statement, if any, to s.config.
func (s *Scenario) injectBug() {
	if b, ok := bugs.Find(s.bug); ok {
		b.Apply(&s.config)
		s.config.Bug = s.bug // keep an opaque alias
	}
}

// Bug returns the name of the injected bug, or "" if there is none.
func (s *Scenario) Bug() string { return s.bug }

// WithBug returns a copy of s that injects the bug called name, replacing any other bug. For an unknown name, the
// error is an *Error that suggests similar names.
func (s *Scenario) WithBug(name string) (*Scenario, error) {
	if _, ok := bugs.Find(name); !ok {
		return nil, &Error{Text: syntax.UnknownWord("bug", name, bugNames()).Error()}
	}
	s = s.WithoutBug()
	pos := s.findLine("client")
	if pos < 0 {
		pos = s.findLine("at")
	}
	if pos < 0 {
		pos = s.findLine("run")
	}
	for pos > 1 && isCommentOnly(s.lines[pos-1]) {
		pos--
	}
	next, err := Parse((&Scenario{lines: s.insertLine(pos, bugStatement(name).canonicalText())}).String())
	if problem := (*Error)(nil); errors.As(err, &problem) {
		return nil, &Error{Text: problem.Text}
	}
	return next, err
}

// WithoutBug returns s without its `bug` statement, so that no bug is injected.
func (s *Scenario) WithoutBug() *Scenario {
	i := s.findLine("bug")
	if i < 0 {
		return s
	}
	lines := append(append([]line(nil), s.lines[:i]...), s.lines[i+1:]...)
	return s.mustParse(lines)
}
