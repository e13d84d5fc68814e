package scenario

import (
	"errors"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/bugs"
)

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
