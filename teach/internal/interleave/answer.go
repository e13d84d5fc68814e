package interleave

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// Answer is what a learner wrote in the blanks of a task.
type Answer []AnswerLine

// AnswerLine is a compare or a request in etcdctl's syntax.
type AnswerLine struct {
	// Blank names the transaction, and Part is if, then or else.
	Blank, Part string
	Text        string
}

// LineError is a mistake in a line of an answer.
type LineError struct {
	// Index is the position of the line in the answer.
	Index int
	Err   error
}

// txnParts are the parts of a transaction, in order.
var txnParts = []string{"if", "then", "else"}

// maxAnswerLines bounds the cost of one step.
const maxAnswerLines = 40

// Fill returns a copy of the task whose blanks are filled from the answer, or else the answer's mistakes. Empty lines
// are ignored. An answer can read the client's variables, but never assign them, because the rules rely on them.
func (t *Task) Fill(answer Answer) (*Task, []LineError) {
	if len(answer) > maxAnswerLines {
		return nil, []LineError{{maxAnswerLines, fmt.Errorf("an answer has at most %d lines", maxAnswerLines)}}
	}
	for i, line := range answer {
		if t.blankIndex(line.Blank) < 0 || !slices.Contains(txnParts, line.Part) {
			return nil, []LineError{{i, fmt.Errorf("this exercise has no transaction %s with a part %s",
				syntax.Quote(line.Blank), syntax.Quote(line.Part))}}
		}
	}

	var mistakes []LineError
	txns := make([]Statement, len(t.Blanks))
	// Compile part by part, because compares must precede the branches, whatever the order of the answer.
	for _, part := range txnParts {
		for i, line := range answer {
			text := strings.TrimSpace(line.Text)
			if line.Part != part || text == "" {
				continue
			}
			if err := t.fillLine(&txns[t.blankIndex(line.Blank)], part, text); err != nil {
				mistakes = append(mistakes, LineError{i, err})
			}
		}
	}
	if mistakes != nil {
		return nil, mistakes
	}

	filled := *t
	filled.Clients = slices.Clone(t.Clients)
	for i := range filled.Clients {
		program := slices.Clone(filled.Clients[i].Program)
		for j, s := range program {
			if s.Blank != "" {
				program[j] = txns[t.blankIndex(s.Blank)]
				program[j].Kind, program[j].Blank = Txn, s.Blank
			}
		}
		filled.Clients[i].Program = program
	}
	return &filled, nil
}

// fillLine checks a line of an answer, and adds it to the transaction s. part is if, then or else.
func (t *Task) fillLine(s *Statement, part, text string) error {
	if err := checkLine(text); err != nil {
		return err
	}
	if err := checkTypography(text); err != nil {
		return err
	}
	if part != "if" && isAssignment(text) {
		return errors.New("a transaction can't set variables: write only the request, such as get n")
	}

	if part == "if" && len(s.compares) > 0 {
		part = "and"
	}
	s.Lines = append(s.Lines, part+" "+text)
	return t.compileTxnLine(s, part, text)
}

// checkTypography rejects what a word processor substitutes for quotes, hyphens and spaces. It would silently become
// part of a key or a value. Within straight quotes, that is taken to be intended.
func checkTypography(text string) error {
	var quote rune
	for _, c := range text {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case strings.ContainsRune("“”„‘’‚«»", c):
			return fmt.Errorf(`%c is a typographic quote: write a straight one, " or '`, c)
		case strings.ContainsRune("–—−", c):
			return fmt.Errorf("%c is a typographic dash: write - in a difference, and -- before an option", c)
		case c == '\u00a0':
			return errors.New("the line has a no-break space: write an ordinary one")
		}
	}
	return nil
}

// String returns the answer in the format of [ParseAnswer].
func (a Answer) String() (text string) {
	blank := ""
	for _, line := range a {
		if line.Blank != blank {
			blank = line.Blank
			text += "txn " + blank + "\n"
		}
		if trimmed := strings.TrimSpace(line.Text); trimmed != "" {
			text += fmt.Sprintf("  %-4s %s\n", line.Part, trimmed)
		}
	}
	return text
}

// ParseAnswer reads an answer file, and returns the file's line for each line of the answer. The error is a
// *syntax.Error. The format is
//
//	txn resign
//	  if   value("leader") = "$ME"
//	  then del leader
func ParseAnswer(text string) (answer Answer, source []SourceLine, err error) {
	// After an error there are no lines, and the last statement returns err.
	lines, err := splitLines(text)

	blank, defined := "", map[string]int{}
	for _, line := range lines {
		part := line.Keyword
		if part == "and" {
			part = "if"
		}

		switch {
		case part == "txn" && defined[line.Text] > 0:
			return nil, nil, line.Error(fmt.Errorf("the transaction %s is defined twice, here and in line %d: keep one",
				syntax.Quote(line.Text), defined[line.Text]))
		case part == "txn" && line.Text != "":
			blank = line.Text
			defined[line.Text] = line.Number
		case blank == "":
			return nil, nil, line.Error(errors.New(`not an answer: expected "txn" and the name of a transaction`))
		case !slices.Contains(txnParts, part):
			return nil, nil, line.Error(syntax.UnknownWord("part", part, txnParts))
		default:
			answer = append(answer, AnswerLine{blank, part, line.Text})
			source = append(source, line)
		}
	}
	return answer, source, err
}

// UnmarkedVariables returns the variables that the answer in a task from [Task.Fill] names as plain text, as in
// mod(from) for mod($from). That is legal, but it is probably why an answer fails. A text that the task's own requests
// use too does not count.
func (t *Task) UnmarkedVariables() (names []string) {
	var written, given []string
	for _, c := range t.Clients {
		for i := range c.Program {
			if s := &c.Program[i]; s.Blank != "" {
				written = append(written, s.literalNames()...)
			} else {
				given = append(given, s.literalNames()...)
			}
		}
	}

	for _, name := range t.Variables {
		if slices.Contains(written, name) && !slices.Contains(given, name) {
			names = append(names, name)
		}
	}
	return names
}

// literalNames returns the names in the literal parts of the keys and values of s: receipt and ME for receipt/ME.
func (s *Statement) literalNames() (names []string) {
	var texts []Text
	for _, c := range s.compares {
		texts = append(texts, c.key, c.end, c.operand)
	}
	for _, op := range slices.Concat(s.success, s.failure) {
		// The first value is the command's name.
		texts = append(texts, op.values[1:]...)
	}

	for _, e := range slices.Concat(texts...) {
		if !e.literal {
			continue
		}
		if text := e.eval(scope{}); !strings.HasPrefix(text, "--") {
			// The "a" lets digits pass, which a name may contain but not begin with.
			endsName := func(c rune) bool { return !syntax.IsName("a" + string(c)) }
			names = append(names, strings.FieldsFunc(text, endsName)...)
		}
	}
	return names
}
