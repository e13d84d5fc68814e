package scenario

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// WithSeed returns the scenario with another seed.
func (s *Scenario) WithSeed(seed uint64) *Scenario {
	text := seedStatement(seed).format()
	lines := slices.Clone(s.lines)
	if i := s.findLine("seed"); i >= 0 {
		lines[i].text = withLineEnding(text+prefixIfSet(" ", lines[i].comment), lines[i].text)
	} else {
		lines = s.insert(1, text)
	}
	return mustParse(lines)
}

// WithAction returns the scenario with one more action, such as `crash S2`, after all
// others up to that time. If the run would end earlier, it is extended to the next full
// second. The error is an *Error. If the action itself is wrong, its Line is 0 and its
// Column refers to the action's text.
func (s *Scenario) WithAction(at unit.Time, text string) (*Scenario, error) {
	act, err := s.parseAction(text)
	if err != nil {
		return nil, err
	}
	if at < 0 || at > unit.MaxDuration {
		return nil, &Error{Text: at.String() + " lies outside of every run"}
	}
	added := &atStatement{statementTime(at), act}
	lines := s.lines
	if at > s.length {
		lines = s.withLength(min(unit.MaxDuration, (at/unit.Second+1)*unit.Second))
	}
	edited := (&Scenario{lines: lines}).insert(s.insertionIndex(at), added.format())
	next, err := Parse((&Scenario{lines: edited}).String())
	if problem := (*Error)(nil); errors.As(err, &problem) {
		return nil, &Error{Text: problem.Text}
	}
	return next, err
}

// insertionIndex returns the index of the line before which an action at that time belongs: after
// the last action up to that time, or else before the first later one, or else before
// `run`. Comments directly above a line stay with it.
func (s *Scenario) insertionIndex(at unit.Time) int {
	pos := -1
	for i, l := range s.lines {
		if a, ok := l.statement.(timedStatement); ok && a.when() <= at {
			pos = i + 1
		}
	}
	if pos >= 0 {
		return pos
	}
	if pos = s.findLine("at"); pos < 0 {
		pos = s.findLine("run")
	}
	for pos > 1 && isComment(s.lines[pos-1]) {
		pos--
	}
	return pos
}

// insert returns the lines with a new one before index i.
func (s *Scenario) insert(i int, text string) []line {
	end := lineEnd(s.lines[i-1].text)
	lines := slices.Clone(s.lines)
	if end == "" { // the last line has no line break
		lines[i-1].text += "\n"
		end = "\n"
	}
	return slices.Insert(lines, i, line{text: text + end})
}

func (s *Scenario) withLength(length unit.Time) []line {
	lines := slices.Clone(s.lines)
	i := s.findLine("run")
	lines[i].text = withLineEnding(runStatement(length).format()+prefixIfSet(" ", lines[i].comment), lines[i].text)
	return lines
}

func isComment(l line) bool { return l.statement == nil && l.comment != "" }

// prefixIfSet returns lead + text, or "" if text is empty.
func prefixIfSet(lead, text string) string {
	if text == "" {
		return ""
	}
	return lead + text
}

// withLineEnding returns text with the same line ending as old.
func withLineEnding(text, old string) string { return text + lineEnd(old) }

func lineEnd(text string) string { return text[len(strings.TrimRight(text, "\r\n")):] }

// mustParse parses edited lines, and panics if they are not a valid scenario.
func mustParse(lines []line) *Scenario {
	s, err := Parse((&Scenario{lines: lines}).String())
	if err != nil {
		panic("scenario: an edit produced an invalid scenario: " + strconv.Quote(err.Error()))
	}
	return s
}

// bugStatement is `bug NAME`, which replaces one rule by a wrong one.
type bugStatement string

func parseBug(r *parser) (statement, error) {
	if _, ok := bugs.Find(r.Peek()); ok {
		name, err := r.Next("")
		return bugStatement(name), err // a challenge code is kept, so that it does not reveal the bug
	}
	name, err := r.Choice("bug", bugNames()...)
	return bugStatement(name), err
}

func bugNames() []string {
	return namesOf(bugs.All(), func(x bugs.Bug) string { return x.Name })
}

func (s bugStatement) format() string { return "bug " + string(s) }

func (s bugStatement) apply(sc *Scenario) error {
	sc.bug = string(s)
	return nil
}

// plantBug applies the bug to the finished configuration.
func (s *Scenario) plantBug() {
	if b, ok := bugs.Find(s.bug); ok {
		b.Apply(&s.config)
	}
}

// Bug returns the name of the planted bug, or "".
func (s *Scenario) Bug() string { return s.bug }

// WithBug returns the scenario with this bug instead of any other. Its error, an *Error
// without a line, lists similar names.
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
	for pos > 1 && isComment(s.lines[pos-1]) {
		pos--
	}
	next, err := Parse((&Scenario{lines: s.insert(pos, bugStatement(name).format())}).String())
	if problem := (*Error)(nil); errors.As(err, &problem) {
		return nil, &Error{Text: problem.Text}
	}
	return next, err
}

// WithoutBug returns the scenario without a planted bug.
func (s *Scenario) WithoutBug() *Scenario {
	i := s.findLine("bug")
	if i < 0 {
		return s
	}
	lines := append(append([]line(nil), s.lines[:i]...), s.lines[i+1:]...)
	return mustParse(lines)
}
