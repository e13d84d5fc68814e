package interleave

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// Statement is a numbered part of a program. It either sends one request, or decides locally what to do next.
type Statement struct {
	Kind StatementKind
	// Lines are the statement as written, without its number. Those of a transaction begin with if, and, then or else.
	Lines []string
	// Blank names the learner's transaction that the statement sends, or is "".
	Blank string
	// Label says in words what the statement does.
	Label Phrase

	transaction
	decisions []decision
}

// transaction is what a statement sends.
type transaction struct {
	compares []comparePattern
	// success holds the operations of the then branch, or the request of a statement that is not a transaction.
	success, failure []operation
}

// StatementKind says what a statement does.
type StatementKind uint8

// The kinds of statements.
const (
	// Local statements assign variables and jump. They run at once after the request before them.
	Local StatementKind = iota
	// Request statements send one etcdctl command.
	Request
	// Txn statements send a transaction.
	Txn
)

// outcome is what a client learns about its request. A request that is not a transaction succeeds if it is served.
type outcome uint8

const (
	noOutcome outcome = iota
	succeeded
	failed
	timedOut
	rejected
)

// outcomeNames are the outcomes as programs and rules spell them.
var outcomeNames = []string{succeeded: "SUCCESS", failed: "FAILURE", timedOut: "TIMEOUT", rejected: "ERROR"}

// decision is a line of a local statement, such as `FAILURE: tries = tries+1; go to 1`.
type decision struct {
	// on and when restrict the line to an outcome and to a condition, unless they are zero.
	on      outcome
	when    *Expr
	assigns []assignment
	// target is the index of the statement to continue with, or noJump. The length of the program means stop.
	target int
}

const noJump = -1

type assignment struct {
	variable int
	value    *Expr
}

// handles reports whether s has a line for the outcome.
func (s Statement) handles(o outcome) bool {
	return slices.ContainsFunc(s.decisions, func(d decision) bool { return d.on == o })
}

// beginProgram reads `program A B`.
func (p *parser) beginProgram(line SourceLine) error {
	// The named clients become p.runners, which share the statements on the following lines.
	p.program = nil
	p.runners = nil
	p.inProgram = true
	for name := range strings.FieldsSeq(line.Text) {
		i := p.clientIndex(name)
		if i < 0 {
			return fmt.Errorf(`unknown client %s: add "client %s" before this line`, syntax.Quote(name), name)
		}
		if p.Clients[i].Program != nil {
			return fmt.Errorf("client %s already has a program", name)
		}
		p.runners = append(p.runners, i)
	}
	return nil
}

// parseProgramLine reads a line that begins a statement with its number, or continues the last one.
func (p *parser) parseProgramLine(line SourceLine) error {
	text := strings.TrimSpace(line.Keyword + " " + line.Text)
	next := strconv.Itoa(len(p.program) + 1)
	switch {
	case line.Keyword == next:
		text = line.Text
		p.program = append(p.program, Statement{Kind: kindOf(text)})
		for _, i := range p.runners {
			p.Clients[i].Program = p.program
		}
	case syntax.IsDigits(line.Keyword) || len(p.program) == 0:
		return fmt.Errorf("expected statement number %s, found %s", next, syntax.Quote(line.Keyword))
	case line.Keyword == "label" && !isAssignment(text):
		client := p.runners[0]
		index := len(p.program) - 1
		p.later(line, func() error { return p.Clients[client].Program[index].Label.Add(p.Task, line.Text) })
		return nil
	default:
		last := p.program[len(p.program)-1]
		// A line that is no statement and resembles a keyword is probably a misspelled declaration.
		isNoStatement := kindOf(text) == Local && !strings.ContainsAny(text, ":=") && text != "stop"
		if isNoStatement && syntax.Nearest(line.Keyword, taskKeywords) != "" {
			return syntax.UnknownWord("keyword", line.Keyword, taskKeywords)
		}
		if last.Kind == Request || kindOf(text) != last.Kind || strings.HasPrefix(last.Lines[0], "txn ") {
			return fmt.Errorf("this line does not continue the statement before it: begin it with the number %s", next)
		}
	}

	client := p.runners[0]
	index := len(p.program) - 1
	p.program[index].Lines = append(p.program[index].Lines, text)
	if name, ok := strings.CutPrefix(text, "txn "); ok {
		p.program[index].Blank = name
	}

	// Compile in the second pass, when all variables and the length of the program are known.
	p.later(line, func() error {
		program := p.Clients[client].Program
		return p.compileLine(&program[index], text, len(program))
	})
	return p.declareAssigned(text)
}

// kindOf returns the kind of statement that a line belongs to.
func kindOf(text string) StatementKind {
	if word, _ := cutWord(text); slices.Contains([]string{"if", "and", "then", "else", "txn"}, word) {
		return Txn
	}
	_, text = cutTargets(text)
	if word, rest := cutWord(text); rest != "" && slices.Contains(requestCommands, word) {
		return Request
	}
	return Local
}

// cutTargets splits `v, r = get n` into the variables and the rest. It returns no variables if there is no assignment.
func cutTargets(text string) (names []string, rest string) {
	before, after, found := strings.Cut(text, "=")
	for name := range strings.SplitSeq(before, ",") {
		if name = strings.TrimSpace(name); !found || !syntax.IsName(name) {
			return nil, text
		}
		names = append(names, name)
	}
	return names, strings.TrimSpace(after)
}

func isAssignment(text string) bool {
	names, _ := cutTargets(text)
	return names != nil
}

// declareAssigned declares the variables that a line of a program assigns.
func (p *parser) declareAssigned(text string) error {
	actions := []string{text}
	switch word, rest := cutWord(text); {
	case word == "then" || word == "else":
		actions = []string{rest}
	case kindOf(text) == Local:
		_, actions = cutGuard(text)
	}

	for _, action := range actions {
		names, _ := cutTargets(action)
		for _, name := range names {
			if name == "_" {
				continue
			}
			if err := p.declare(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// cutGuard splits a line of a local statement into the text before its colon, if any, and its actions.
func cutGuard(text string) (guard string, actions []string) {
	word, _ := cutWord(strings.Replace(text, ":", " ", 1))
	if word == "when" || slices.Contains(outcomeNames, word) {
		if i := indexUnquoted(text, ':'); i >= 0 {
			guard = strings.TrimSpace(text[:i])
			text = text[i+1:]
		}
	}

	for i := indexUnquoted(text, ';'); i >= 0; i = indexUnquoted(text, ';') {
		actions = append(actions, strings.TrimSpace(text[:i]))
		text = text[i+1:]
	}
	return guard, append(actions, strings.TrimSpace(text))
}

// indexUnquoted returns the index of the first c outside double quotes, or -1.
func indexUnquoted(text string, c byte) int {
	quoted := false
	for i := range len(text) {
		if text[i] == c && !quoted {
			return i
		}
		quoted = quoted != (text[i] == '"')
	}
	return -1
}

// compileLine adds a line to s. length is the number of statements in the program.
func (t *Task) compileLine(s *Statement, text string, length int) error {
	switch word, rest := cutWord(text); {
	case s.Kind == Local:
		d, err := t.parseDecision(text, length)
		s.decisions = append(s.decisions, d)
		return err
	case s.Kind == Request:
		op, err := t.parseOperation(text, requestCommands)
		s.success = append(s.success, op)
		return err
	case word == "txn":
		// Task.Fill supplies this transaction later, from the learner's answer.
		if t.blankIndex(rest) < 0 || len(s.Lines) > 1 {
			return fmt.Errorf(`expected a numbered statement "txn NAME", and a line "blank NAME" that declares it`)
		}
		return nil
	default:
		return t.compileTxnLine(&s.transaction, word, rest)
	}
}

// compileTxnLine adds a compare or an operation to the transaction s. part is if, and, then or else.
func (t *Task) compileTxnLine(s *transaction, part, text string) error {
	if part == "if" || part == "and" {
		if len(s.success)+len(s.failure) > 0 {
			return errors.New(`compares come before the branches: for a second request, repeat "then" or "else"`)
		}
		c, err := t.parseCompare(text)
		s.compares = append(s.compares, c)
		return err
	}

	op, err := t.parseOperation(text, branchCommands)
	if part == "then" {
		s.success = append(s.success, op)
	} else {
		s.failure = append(s.failure, op)
	}
	return err
}

// parseDecision reads a line of a local statement. length is the number of statements in the program.
func (t *Task) parseDecision(text string, length int) (d decision, err error) {
	guard, actions := cutGuard(text)
	if condition, ok := strings.CutPrefix(guard, "when "); ok {
		if d.when, err = t.parseExpr(condition, programScope); err != nil {
			return d, err
		}
	} else if i := slices.Index(outcomeNames, guard); i >= 0 {
		// A line without a guard matches outcomeNames[0], which is "", and so gets noOutcome.
		d.on = outcome(i)
	} else {
		return d, syntax.UnknownWord("outcome", guard, outcomeNames[1:])
	}

	d.target = noJump
	for _, action := range actions {
		names, value := cutTargets(action)
		number, isJump := strings.CutPrefix(action, "go to ")
		switch {
		case d.target != noJump:
			return d, fmt.Errorf("%s can never run: move it before the jump", syntax.Quote(action))
		case action == "stop":
			d.target = length
		case isJump:
			n, err := syntax.ParseInt(number, 1, int64(length))
			if err != nil {
				return d, fmt.Errorf("go to: %w", err)
			}
			// Statements are numbered from 1.
			d.target = int(n) - 1
		case len(names) == 1 && names[0] != "_":
			e, err := t.parseExpr(value, programScope)
			if err != nil {
				return d, err
			}
			d.assigns = append(d.assigns, assignment{slices.Index(t.Variables, names[0]), e})
		default:
			return d, fmt.Errorf(`expected a request, an assignment, "go to" or "stop", found %s`, syntax.Quote(action))
		}
	}
	return d, nil
}

// Requests returns the indexes of the statements that send a request, except those that the program always jumps over.
func (c *Client) Requests() (indexes []int) {
	visited := make([]bool, len(c.Program))
	var visit func(int)
	visit = func(i int) {
		if i == noJump || i == len(c.Program) || visited[i] {
			return
		}
		visited[i] = true
		for _, d := range c.Program[i].decisions {
			visit(d.target)
			if d.target != noJump && d.on == noOutcome && d.when == nil {
				return
			}
		}
		visit(i + 1)
	}

	visit(0)
	for i := range c.Program {
		if visited[i] && c.Program[i].Kind != Local {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// maxLocalStatements is the number of local statements that may run between two requests.
const maxLocalStatements = 200

// runLocal runs the local statements from c.Next on, until the next request or the end of the program.
func (c *ClientState) runLocal(program []Statement, last outcome) error {
	for n := 0; c.Next < len(program) && program[c.Next].Kind == Local; n++ {
		if n == maxLocalStatements {
			return errors.New("its program loops without sending a request")
		}

		decisions := program[c.Next].decisions
		c.Next++
		for _, d := range decisions {
			matchesOutcome := d.on == noOutcome || d.on == last
			if !matchesOutcome || (d.when != nil && !isTrue(d.when.eval(scope{vars: c.Vars}))) {
				continue
			}
			for _, a := range d.assigns {
				value := a.value.eval(scope{vars: c.Vars})
				if len(value) > maxValueBytes {
					return errTooLong
				}
				c.set(a.variable, value)
			}
			if d.target != noJump {
				c.Next = d.target
				break
			}
		}
	}
	return nil
}
