package interleave

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
)

// Answer is a learner's fix.
type Answer struct {
	// Picks has the label of the chosen option for each of Task.Choices.
	Picks []string `json:"picks,omitempty"`
	// Typed holds the blank transactions, unless it is empty. The choices that fill a blank are then ignored.
	Typed []Line `json:"typed,omitempty"`
}

// Line is a compare or a request in etcdctl's syntax.
type Line struct {
	// Blank names the transaction.
	Blank string `json:"blank"`
	// Part is "if", "then" or "else".
	Part string `json:"part"`
	// Text may be empty.
	Text string `json:"text"`
}

// Mistake is an error in a line of an answer.
type Mistake struct {
	// Line is an index into Answer.Typed.
	Line int    `json:"line"`
	Text string `json:"text"`
}

// txnParts are the parts of a transaction, in order.
var txnParts = []string{"if", "then", "else"}

// maxAnswerLines bounds the cost of one step.
const maxAnswerLines = 40

// Fill returns a copy of the task with the answer in its programs, or else the mistakes in the typed lines. Without an
// answer, it returns the broken program that a level starts with. The error says which choice is open.
//
// An answer can read the client's variables, but never assign them, because the rules rely on them.
func (t *Task) Fill(answer *Answer) (*Task, []Mistake, error) {
	options, err := t.optionsOf(answer)
	if err != nil {
		return nil, nil, err
	}
	var all Option
	for _, o := range options {
		all.Lines = append(all.Lines, o.Lines...)
		all.replacements = append(all.replacements, o.replacements...)
	}

	txns, mistakes := t.compileBlanks(all.Lines)
	if mistakes != nil && !answer.IsTyped() {
		return nil, nil, errors.New(mistakes[0].Text)
	} else if mistakes != nil {
		return nil, mistakes, nil
	}

	filled := *t
	filled.Clients = slices.Clone(t.Clients)
	for i := range filled.Clients {
		program := slices.Clone(filled.Clients[i].Program)
		for j := range program {
			if s := &program[j]; s.Blank != "" {
				s.transaction = txns[t.blankIndex(s.Blank)]
			}
		}
		filled.Clients[i].Program = program
	}
	for _, r := range all.replacements {
		for _, i := range r.clients {
			filled.Clients[i].Program[r.index] = r.statement
		}
	}
	return &filled, nil, nil
}

// IsTyped reports whether there is an answer, and the learner has written its transactions.
func (a *Answer) IsTyped() bool { return a != nil && len(a.Typed) > 0 }

// needs reports whether a choice is part of the answer.
func (a *Answer) needs(c *Choice) bool { return !a.IsTyped() || !c.FillsBlank() }

// optionsOf returns all that an answer does to the task.
func (t *Task) optionsOf(answer *Answer) ([]*Option, error) {
	if answer == nil {
		return []*Option{&t.Given, &t.broken}, nil
	}
	options := []*Option{&t.Given}
	if answer.IsTyped() {
		options[0] = &Option{Lines: answer.Typed}
	}

	for i, c := range t.Choices {
		if !answer.needs(c) {
			continue
		}
		labels := lists.Map(c.Options, func(o *Option) string { return o.Label })
		if i >= len(answer.Picks) || !slices.Contains(labels, answer.Picks[i]) {
			return nil, fmt.Errorf(`the answer leaves a choice open: add a line "choose %s" that ends in one of %q`,
				c.Prompt, labels)
		}
		options = append(options, c.Options[slices.Index(labels, answer.Picks[i])])
	}
	return options, nil
}

// compileBlanks returns a transaction for each of t.Blanks.
func (t *Task) compileBlanks(lines []Line) (txns []transaction, mistakes []Mistake) {
	count := 0
	for i, line := range lines {
		if line.Text != "" {
			count++
		}
		if count > maxAnswerLines {
			return nil, []Mistake{{i, fmt.Sprintf("an answer has at most %d lines", maxAnswerLines)}}
		}
		if t.blankIndex(line.Blank) < 0 || !slices.Contains(txnParts, line.Part) {
			return nil, []Mistake{{i, fmt.Sprintf("this task has no transaction %s with a part %s",
				syntax.Quote(line.Blank), syntax.Quote(line.Part))}}
		}
	}

	txns = make([]transaction, len(t.Blanks))
	// Compile part by part, because compares must precede the branches, whatever the order of the answer.
	for _, part := range txnParts {
		for i, line := range lines {
			text := strings.TrimSpace(line.Text)
			if line.Part != part || text == "" {
				continue
			}
			if err := t.fillLine(&txns[t.blankIndex(line.Blank)], part, text); err != nil {
				mistakes = append(mistakes, Mistake{i, err.Error()})
			}
		}
	}
	return txns, mistakes
}

// fillLine checks a line of an answer, and adds it to the transaction s. part is if, then or else.
func (t *Task) fillLine(s *transaction, part, text string) error {
	if err := checkLine(text); err != nil {
		return err
	}
	if err := checkTypography(text); err != nil {
		return err
	}
	if part != "if" && isAssignment(text) {
		return errors.New("a transaction can't set variables: write only the request, such as get n")
	}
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
			return fmt.Errorf(`%c is a typographic quote: use a straight one, " or '`, c)
		case strings.ContainsRune("–—−", c):
			return fmt.Errorf("%c is a typographic dash: use - for subtraction and -- before an option", c)
		case c == '\u00a0':
			return errors.New("the line has a no-break space: replace it with a regular space")
		}
	}
	return nil
}

// FormatAnswer returns an answer that [Task.Fill] has accepted, in the format of [Task.ParseAnswer].
func (t *Task) FormatAnswer(a *Answer) (text string) {
	for i, c := range t.Choices {
		if a.needs(c) {
			text += fmt.Sprintf("choose %s %s\n", c.Prompt, a.Picks[i])
		}
	}

	blank := ""
	for _, line := range a.Typed {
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

// ParseAnswer reads an answer file, and returns the file's line for each typed line. The error is a *syntax.Error. The
// format is
//
//	choose If not, start over
//	txn resign
//	  if   value("leader") = "$ME"
//	  then del leader
func (t *Task) ParseAnswer(text string) (answer *Answer, source []SourceLine, err error) {
	// After an error there are no lines, and the last statement returns err.
	lines, err := splitLines(text)
	isTyped := slices.ContainsFunc(lines, func(l SourceLine) bool { return l.Keyword == "txn" })

	answer = &Answer{Picks: make([]string, len(t.Choices))}
	blank := ""
	defined := map[string]int{}
	for _, line := range lines {
		part := line.Keyword
		if part == "and" {
			part = "if"
		}

		switch {
		case part == "choose" && len(t.Choices) > 0:
			if err := t.parsePick(answer.Picks, line.Text, isTyped); err != nil {
				return nil, nil, line.Error(err)
			}
			continue
		case part == "txn" && defined[line.Text] > 0:
			return nil, nil, line.Error(fmt.Errorf("the transaction %s is defined twice, here and in line %d: keep one",
				syntax.Quote(line.Text), defined[line.Text]))
		case part == "txn" && line.Text != "":
			blank = line.Text
			defined[blank] = line.Number
			part = "if" // an empty transaction is a typed one too
			line.Text = ""
		case blank == "":
			return nil, nil, line.Error(errors.New(`not an answer: expected "txn" and the name of a transaction`))
		case !slices.Contains(txnParts, part):
			return nil, nil, line.Error(syntax.UnknownWord("part", part, txnParts))
		}
		answer.Typed = append(answer.Typed, Line{blank, part, line.Text})
		source = append(source, line)
	}
	return answer, source, err
}

// parsePick records the option of a sentence such as "If not, start over".
func (t *Task) parsePick(picks []string, sentence string, isTyped bool) error {
	var sentences []string
	for i, c := range t.Choices {
		for _, o := range c.Options {
			switch own := c.Prompt + " " + o.Label; {
			case own != sentence:
				sentences = append(sentences, own)
			case picks[i] != "":
				return errors.New("this choice is made twice: keep one line")
			case isTyped && c.FillsBlank():
				return errors.New(`a typed transaction replaces this choice: remove either this line or the "txn"`)
			default:
				picks[i] = o.Label
				return nil
			}
		}
	}
	return syntax.UnknownWord("choice", sentence, sentences)
}

// UnmarkedVariables returns the variables that the answer in a task from [Task.Fill] names as plain text, as in
// mod(from) for mod($from). That is legal, but it is probably why an answer fails. A text that the task's own requests
// use too does not count.
func (t *Task) UnmarkedVariables() (names []string) {
	var written, given []string
	for _, c := range t.Clients {
		for _, s := range c.Program {
			if s.Blank != "" {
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
