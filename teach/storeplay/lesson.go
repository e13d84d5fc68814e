package storeplay

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

const maxParts = 8

// Lesson is a parsed lesson file.
type Lesson struct {
	parts []*part
}

// part is a stretch of a lesson with programs of its own. It starts from a fresh store.
type part struct {
	// label is the text of the button that leads to the part.
	label string
	task  *interleave.Task
	start *interleave.State
	goals []goal
	// opening is the narration before the first move.
	opening []string
	remarks []remark

	// clock is set if moves take time, and sessions if clients renew their leases in the background.
	clock, sessions bool

	variables []shownVariable
	columns   []figure.Column
	statuses  []statementText
	// captions replace the code of statements. One without a text hides them.
	captions []statementText
	// lanes lists the clients and keys of the lanes figure, from top to bottom.
	lanes         []string
	drawRevisions bool
}

type goal struct {
	text    string
	hints   []string
	reached *interleave.Expr
	// lost holds for a step after which the goal can't be reached, and reason says why. It may be nil.
	lost   *interleave.Expr
	reason interleave.Text
}

// remark interprets the steps for which a condition holds.
type remark struct {
	when       *interleave.Expr
	headline   interleave.Text
	paragraphs []interleave.Text
}

type shownVariable struct {
	name       string
	isRevision bool
}

// statementText is a text that belongs to some statements.
type statementText struct {
	statements []int
	text       string
}

// keywords are those that a lesson adds to a task.
var keywords = []string{
	"part", "opening", "goal", "reached", "hint", "lost", "because", "on", "headline", "text", "explain",
	"clock", "show", "columns", "status", "caption", "hide", "draw",
}

// Parse reads a lesson. The error is a *syntax.Error.
func Parse(text string) (*Lesson, error) {
	if len(text) > interleave.MaxTextBytes {
		return nil, errorInLine(1, fmt.Errorf("the file is larger than %d KiB", interleave.MaxTextBytes>>10))
	}

	lines := strings.Split(text, "\n")
	var starts []int
	for i, line := range lines {
		if words := strings.Fields(line); len(words) > 0 && words[0] == "part" {
			starts = append(starts, i)
		}
	}
	if len(starts) > maxParts {
		return nil, errorInLine(starts[maxParts]+1, fmt.Errorf("a lesson has at most %d parts", maxParts))
	}
	if starts == nil {
		starts = []int{0}
	}

	l := &Lesson{}
	for i, end := range append(starts[1:], len(lines)) {
		// A part consists of the lines before the first part, and its own. Blank lines keep the line numbers right.
		own := slices.Concat(lines[:starts[0]], make([]string, starts[i]-starts[0]), lines[starts[i]:end])
		p, err := parsePart(strings.Join(own, "\n"), starts[i]+1)
		if err != nil {
			return nil, err
		}
		l.parts = append(l.parts, p)
	}
	return l, nil
}

func errorInLine(number int, err error) error {
	return interleave.SourceLine{Number: number}.Error(err)
}

func parsePart(text string, firstLine int) (*part, error) {
	task, err := interleave.Parse(text, keywords...)
	if err != nil {
		return nil, err
	}

	p := &part{task: task}
	for _, line := range task.Extra {
		if err := p.parseLine(line); err != nil {
			return nil, line.Error(err)
		}
	}

	if err = p.validate(); err == nil {
		p.start, err = task.Start()
	}
	if err != nil {
		return nil, errorInLine(firstLine, err)
	}
	return p, nil
}

func (p *part) validate() error {
	switch {
	case len(p.task.Clients) > 2:
		return errors.New("the figure has room for two clients: remove the others")
	case len(p.task.Blanks) > 0:
		return errors.New(`a lesson has no blanks: replace "txn NAME" by a transaction`)
	case len(p.goals) == 0:
		return errors.New(`there is nothing to do here: add a line such as "goal Lose an update."`)
	case len(p.opening) == 0:
		return errors.New(`there is no text before the first move: add a line such as "opening Who goes first?"`)
	case p.lanes != nil && !p.clock:
		return errors.New(`lanes show time: add the line "clock"`)
	}

	for _, g := range p.goals {
		if g.reached == nil {
			return fmt.Errorf(`the goal %s needs a line "reached CONDITION"`, syntax.Quote(g.text))
		}
		if (g.lost == nil) != (g.reason == nil) {
			return fmt.Errorf(`the goal %s needs both "lost" and "because", or neither`, syntax.Quote(g.text))
		}
	}
	return nil
}

func (p *part) parseLine(line interleave.SourceLine) (err error) {
	if line.Text == "" && line.Keyword != "clock" {
		return fmt.Errorf("the line ends too early: expected more after %q", line.Keyword)
	}

	switch line.Keyword {
	case "part":
		p.label = line.Text
	case "opening":
		p.opening = append(p.opening, line.Text)
	case "goal":
		p.goals = append(p.goals, goal{text: line.Text})
	case "reached", "hint", "lost", "because":
		return p.parseGoalLine(line)
	case "on":
		when, err := p.task.ParseExpr(line.Text)
		p.remarks = append(p.remarks, remark{when: when})
		return err
	case "headline", "text", "explain":
		return p.parseRemarkLine(line)
	case "clock":
		p.clock = true
		p.sessions = line.Text != ""
		if p.sessions && line.Text != "with keep-alives" {
			return errors.New(`expected "clock" or "clock with keep-alives"`)
		}
		if !p.task.LeasesExpire() {
			return errors.New(`a clock makes leases expire: add the line "fault expiry"`)
		}
	default:
		return p.parseFigureLine(line.Keyword, strings.Fields(line.Text))
	}
	return nil
}

func (p *part) parseGoalLine(line interleave.SourceLine) (err error) {
	if len(p.goals) == 0 {
		return fmt.Errorf(`expected a "goal" line before %q`, line.Keyword)
	}

	g := &p.goals[len(p.goals)-1]
	switch line.Keyword {
	case "reached":
		g.reached, err = p.task.ParseExpr(line.Text)
	case "lost":
		g.lost, err = p.task.ParseExpr(line.Text)
	case "because":
		g.reason, err = p.task.ParseText(line.Text)
	default:
		g.hints = append(g.hints, line.Text)
	}
	return err
}

func (p *part) parseRemarkLine(line interleave.SourceLine) error {
	if len(p.remarks) == 0 {
		return fmt.Errorf(`expected an "on" line before %q`, line.Keyword)
	}
	if line.Keyword == "explain" && strings.Contains(line.Text, "{") {
		return errors.New(`"explain" is for what is true of every run: use "text" for a sentence with {…}`)
	}

	text, err := p.task.ParseText(line.Text)
	r := &p.remarks[len(p.remarks)-1]
	if line.Keyword == "headline" {
		r.headline = text
	} else {
		r.paragraphs = append(r.paragraphs, text)
	}
	return err
}

func (p *part) parseFigureLine(keyword string, words []string) error {
	switch keyword {
	case "show":
		for _, word := range words {
			name := strings.Trim(word, "[]")
			if !slices.Contains(p.task.Variables, name) {
				return syntax.UnknownWord("variable", name, p.task.Variables)
			}
			// Brackets, as in `show [r]`, mark a variable that holds a revision.
			p.variables = append(p.variables, shownVariable{name, name != word})
		}
	case "columns":
		for _, word := range words {
			if names := []string{"create", "mod", "version", "lease"}; !slices.Contains(names, word) {
				return syntax.UnknownWord("column", word, names)
			}
			p.columns = append(p.columns, figure.Column(word))
		}
	case "status", "caption", "hide":
		return p.parseStatementText(keyword, words)
	// The keyword is "draw".
	default:
		p.drawRevisions = slices.Equal(words, []string{"revisions"})
		if words[0] == "lanes" && len(words) > 1 {
			p.lanes = words[1:]
		} else if !p.drawRevisions {
			return errors.New(`expected "draw revisions", or "draw lanes" and the names of clients and keys`)
		}
	}
	return nil
}

// parseStatementText reads `status 4 5 “I hold the lock”`, `caption 6 unlock` or `hide 3 7`.
func (p *part) parseStatementText(keyword string, words []string) error {
	var s statementText
	for ; len(words) > 0 && syntax.IsDigits(words[0]); words = words[1:] {
		n, err := syntax.ParseInt(words[0], 1, 1000)
		if err != nil {
			return err
		}
		s.statements = append(s.statements, int(n))
	}

	s.text = strings.Join(words, " ")
	// "hide" takes no text, and the others require one.
	if s.statements == nil || (s.text == "") != (keyword == "hide") {
		return errors.New(`expected the numbers of statements, as in "hide 3 7" or "status 4 5 holds the lock"`)
	}

	if keyword == "status" {
		p.statuses = append(p.statuses, s)
	} else {
		p.captions = append(p.captions, s)
	}
	return nil
}

// status returns what a client believes in a state, or "".
func (p *part) status(state *interleave.State, client int) string {
	text, _ := textOf(p.statuses, state.Clients[client].Next)
	return text
}

// textOf returns the text for the statement with an index.
func textOf(texts []statementText, index int) (text string, found bool) {
	for _, s := range texts {
		// Lessons number their statements from 1.
		if slices.Contains(s.statements, index+1) {
			return s.text, true
		}
	}
	return "", false
}

func (p *part) clientName(i int) string { return p.task.Clients[i].Name }
