package interleave

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
)

// Limits on a task. They bound the cost of one step.
const (
	// MaxTextBytes is the size limit of a task or an answer.
	MaxTextBytes = 32 << 10
	maxLineBytes = 500
	maxClients   = 4
	maxVariables = 32
	maxVariants  = 4
	maxTimeouts  = 4
	maxRequests  = 100
	// maxValueBytes limits a key, a value or a variable, which a program could otherwise double in every step.
	maxValueBytes = 200
)

// Task is a parsed task file.
type Task struct {
	Clients []Client
	Blanks  []Blank
	Choices []*Choice
	// Given is part of every answer that consists of options.
	Given Option
	// Variants has at least one element.
	Variants []*Variant
	// Rules are the sentences of the "rule" lines.
	Rules []string
	// Variables names the variables of all programs, beginning with builtInVariables.
	Variables []string
	// Timeouts is the number of requests that may time out in one schedule, or math.MaxInt.
	Timeouts int
	// Extra holds the lines that begin with one of the caller's keywords; see [Parse].
	Extra []SourceLine

	// broken holds the "start" lines.
	broken  Option
	clauses []*clause
	// overLimit has the task's words for a client that needs too many requests.
	overLimit clause
	// leaseTTL is the TTL of the lease that each client starts with, or 0 if there is none.
	leaseTTL kv.TTL
	// expireWhen and crashWhen say when a client may suffer these faults. They are nil if it never does.
	expireWhen, crashWhen *Expr
	counters              []counter
}

// builtInVariables are the client's name, and the store's revision before the first move.
var builtInVariables = []string{"ME", "START"}

// SourceLine is a line of a file, without its indentation.
type SourceLine struct {
	// Number counts from 1.
	Number int
	// Keyword is the first word, and Text is the rest. A fenced block counts as one line, with a Keyword
	// such as "```go".
	Keyword, Text string
}

// Client is a client and its program.
type Client struct {
	Name    string
	Program []Statement
}

// Blank is a transaction that the learner writes.
type Blank struct {
	Name string `json:"name"`
	// Note says when the transaction runs.
	Note string `json:"note"`
}

// counter is a number for each client that changes with the steps that satisfy a condition. Programs can't read it.
type counter struct {
	name string
	when *Expr
	// value is what a "remember" line sets the counter to. It is nil for a "count" line, which adds 1.
	value *Expr
}

// taskKeywords are the words that can begin a line outside a program.
var taskKeywords = []string{
	"setup", "client", "lease", "variant", "program", "blank", "given", "start", "choice", "option", "with",
	"fault", "limit", "count", "remember", "rule", "never", "say", "harms",
}

// Parse reads a task. Lines that begin with one of extraKeywords are left to the caller, in Task.Extra. The error is a
// *syntax.Error.
func Parse(text string, extraKeywords ...string) (*Task, error) {
	lines, err := splitLines(text)
	if err != nil {
		return nil, err
	}

	task := &Task{Variables: slices.Clone(builtInVariables), Variants: []*Variant{{}}}
	p := parser{Task: task, extraKeywords: extraKeywords}
	for _, line := range lines {
		if err := p.parseLine(line); err != nil {
			return nil, line.Error(err)
		}
	}

	// The second pass compiles what refers to names, which are all declared by now.
	for _, job := range append(p.deferred, p.last...) {
		if err := job.run(); err != nil {
			return nil, job.line.Error(err)
		}
	}

	if len(p.Clients) == 0 {
		return nil, SourceLine{Number: 1}.Error(errors.New(`the task has no clients: add a line such as "client A"`))
	}
	return p.Task, nil
}

// Error returns err as an error in this line.
func (l SourceLine) Error(err error) error {
	return &syntax.Error{Line: l.Number, Column: 1, Text: err.Error()}
}

// splitLines returns the lines of text that are neither empty nor comments.
func splitLines(text string) (lines []SourceLine, err error) {
	if len(text) > MaxTextBytes {
		return nil, SourceLine{Number: 1}.Error(fmt.Errorf("the file is larger than %d KiB", MaxTextBytes>>10))
	}

	var block *SourceLine
	for i, raw := range strings.Split(text, "\n") {
		line := SourceLine{Number: i + 1}
		text := strings.TrimSpace(raw)
		line.Keyword, line.Text = cutWord(text)
		switch err := checkLine(text); {
		case block == nil && (text == "" || text[0] == '#'):
		case err != nil:
			return nil, line.Error(err)
		case block != nil && text == fence:
			lines = append(lines, *block)
			block = nil
		case block != nil:
			block.Text += strings.TrimSuffix(raw, "\r") + "\n"
		case strings.HasPrefix(text, fence):
			block = &line
		default:
			lines = append(lines, line)
		}
	}

	if block != nil {
		return nil, block.Error(errors.New("this block is never closed: end it with a line " + fence))
	}
	return lines, nil
}

// fence begins and ends a block of code, as in Markdown.
const fence = "```"

func checkLine(text string) error {
	if len(text) > maxLineBytes {
		return fmt.Errorf("the line is longer than %d bytes", maxLineBytes)
	}
	return syntax.CheckText(text)
}

// cutWord splits text after its first word.
func cutWord(text string) (word, rest string) {
	if i := strings.IndexAny(text, " \t"); i >= 0 {
		return text[:i], strings.TrimSpace(text[i:])
	}
	return text, ""
}

// parser reads a task in two passes. The first collects the names, so that the second can resolve them in any order.
type parser struct {
	*Task
	extraKeywords []string
	// program is the latest program, and runners are the indexes of its clients.
	program   []Statement
	runners   []int
	inProgram bool
	// rule is the latest rule, and described is what "say" and "harms" refer to.
	rule, described *clause
	// deferred is the second pass. The jobs in last follow it, because they examine the compiled programs.
	deferred, last []deferredJob
}

type deferredJob struct {
	line SourceLine
	run  func() error
}

// later schedules run for the second pass.
func (p *parser) later(line SourceLine, run func() error) {
	p.deferred = append(p.deferred, deferredJob{line, run})
}

func (p *parser) parseLine(line SourceLine) error {
	extra := slices.Contains(p.extraKeywords, line.Keyword)
	isKeyword := extra || slices.Contains(taskKeywords, line.Keyword)
	// A keyword ends a program, unless it names a variable, as in `count = 1`.
	if p.inProgram && (!isKeyword || isAssignment(line.Keyword+" "+line.Text)) {
		return p.parseProgramLine(line)
	}

	p.inProgram = false
	switch {
	case !isKeyword:
		return syntax.UnknownWord("keyword", line.Keyword, slices.Concat(taskKeywords, p.extraKeywords))
	case line.Text == "":
		return fmt.Errorf("the line ends too early: expected more after %q", line.Keyword)
	case extra:
		p.Extra = append(p.Extra, line)
		return nil
	}
	return p.parseDeclaration(line)
}

func (p *parser) parseDeclaration(line SourceLine) error {
	text := line.Text
	switch line.Keyword {
	case "variant":
		if len(p.Variants) > maxVariants {
			return fmt.Errorf("a task has at most %d variants", maxVariants)
		}
		p.Variants = append(p.Variants, &Variant{Text: text})
	case "setup":
		return p.parseSetup(line)
	case "client":
		return p.parseClient(line)
	case "lease":
		ttl, err := syntax.ParseInt(text, 2, int64(kv.MaxTTL))
		p.leaseTTL = kv.TTL(ttl)
		return errors.Join(err, p.declare("LEASE"))
	case "program":
		return p.beginProgram(line)
	case "given":
		return p.parseEdit(&p.Given, line)
	case "start":
		return p.parseEdit(&p.broken, line)
	case "choice", "option", "with":
		return p.parseChoice(line)
	case "blank":
		return p.parseBlank(line)
	case "fault":
		return p.parseFault(line)
	case "limit":
		n, err := syntax.ParseInt(strings.TrimSuffix(text, " requests"), 1, maxRequests)
		p.variant().limit = int(n)
		p.described = &p.overLimit
		return err
	case "count", "remember":
		return p.parseCounter(line)
	case "rule":
		p.parseRule(line)
	case "never":
		return p.parseNever(line)
	default:
		return p.parseHarm(line)
	}
	return nil
}

// variant returns the starting state that is being read.
func (p *parser) variant() *Variant { return p.Variants[len(p.Variants)-1] }

func (p *parser) parseSetup(line SourceLine) error {
	request, err := etcdctl.ParseRequest(line.Text)
	v := p.variant()
	v.setup = append(v.setup, request)
	if len(v.setup) > maxRequests {
		return fmt.Errorf("a task has at most %d setup requests", maxRequests)
	}

	// Try the setup up to this request, so that a rejection is reported at its line.
	setup := v.setup
	p.later(line, func() error { return (&State{Task: p.Task}).setUp(setup) })
	return err
}

// parseClient reads `client A amount=30`. In a variant, the line only sets variables.
func (p *parser) parseClient(line SourceLine) error {
	words, _, err := syntax.Split(line.Text)
	if err != nil {
		return err
	}
	if len(words) == 0 || !syntax.IsName(words[0].Text) {
		return errors.New("expected a client's name, such as A")
	}

	name := words[0].Text
	switch isKnown, inVariant := p.clientIndex(name) >= 0, len(p.Variants) > 1; {
	case inVariant && !isKnown:
		return fmt.Errorf(`unknown client %s: declare it before the first "variant"`, name)
	case inVariant:
	case isKnown:
		return fmt.Errorf("client %s is declared twice", name)
	case len(p.Clients) == maxClients:
		return fmt.Errorf("a task has at most %d clients", maxClients)
	default:
		p.Clients = append(p.Clients, Client{Name: name})
	}

	i := p.clientIndex(name)
	p.later(line, func() error {
		if len(p.Clients[i].Program) == 0 {
			return fmt.Errorf(`client %s has no program: add "program %[1]s" and its statements`, name)
		}
		return nil
	})
	p.variant().initial[i], err = p.parseInitialValues(words[1:])
	return err
}

func (p *parser) parseInitialValues(words []syntax.Word) (initial []assignment, err error) {
	for _, word := range words {
		name, value, ok := strings.Cut(word.Text, "=")
		if !ok {
			return nil, fmt.Errorf("expected a variable and its value, such as amount=30, found %s",
				syntax.Quote(word.Text))
		}
		if err := p.declare(name); err != nil {
			return nil, err
		}
		initial = append(initial, assignment{slices.Index(p.Variables, name), literal(value)})
	}
	return initial, nil
}

// Faults returns the kinds of faults that the task declares.
func (t *Task) Faults() (kinds []MoveKind) {
	if t.crashWhen != nil {
		kinds = append(kinds, Crash)
	}
	if t.expireWhen != nil {
		kinds = append(kinds, Expire)
	}
	if t.Timeouts > 0 {
		kinds = append(kinds, LoseRequest, LoseResponse, Delay)
	}
	return kinds
}

// sampleVars returns a value for each variable that is valid wherever a variable may stand.
func (t *Task) sampleVars() []string { return slices.Repeat([]string{"1"}, len(t.Variables)) }

// hasStatement reports whether some program has a statement that matches.
func (t *Task) hasStatement(matches func(Statement) bool) bool {
	return slices.ContainsFunc(t.Clients, func(c Client) bool { return slices.ContainsFunc(c.Program, matches) })
}

func (t *Task) clientIndex(name string) int {
	return slices.IndexFunc(t.Clients, func(c Client) bool { return c.Name == name })
}

func (t *Task) blankIndex(name string) int {
	return slices.IndexFunc(t.Blanks, func(b Blank) bool { return b.Name == name })
}

func (t *Task) counterIndex(name string) int {
	return slices.IndexFunc(t.counters, func(c counter) bool { return c.name == name })
}

// declare adds a variable, unless it exists.
func (p *parser) declare(name string) error {
	switch {
	case !syntax.IsName(name) || isReserved(name) || p.counterIndex(name) >= 0:
		return fmt.Errorf("%s can't be used as a variable name: choose another", syntax.Quote(name))
	case slices.Contains(p.Variables, name):
	case len(p.Variables) == maxVariables:
		return fmt.Errorf("a task has at most %d variables", maxVariables)
	default:
		p.Variables = append(p.Variables, name)
	}
	return nil
}

// parseBlank reads `blank NAME NOTE`.
func (p *parser) parseBlank(line SourceLine) error {
	name, note := cutWord(line.Text)
	if !syntax.IsName(name) || p.blankIndex(name) >= 0 {
		return fmt.Errorf("expected a new name for the transaction, found %s", syntax.Quote(name))
	}
	p.Blanks = append(p.Blanks, Blank{Name: name, Note: note})
	p.later(line, func() error {
		if !p.hasStatement(func(s Statement) bool { return s.Blank == name }) {
			return fmt.Errorf(`no program runs this transaction: add a statement "txn %s"`, name)
		}
		return nil
	})
	return nil
}

// parseFault reads `fault timeout [N]`, `fault expiry [when CONDITION]` or `fault crash [when CONDITION]`.
func (p *parser) parseFault(line SourceLine) error {
	switch kind, rest := cutWord(line.Text); kind {
	case "timeout":
		n, err := syntax.ParseInt(rest, 1, maxTimeouts)
		p.Timeouts = int(n)
		// Without N, any number of requests may time out.
		if rest == "" {
			p.Timeouts = math.MaxInt
			err = nil
		}
		p.last = append(p.last, deferredJob{line, func() error {
			if !p.hasStatement(func(s Statement) bool { return s.handles(timedOut) }) {
				return errors.New(`no request can time out: add a line such as "TIMEOUT: go to 1" after one`)
			}
			return nil
		}})
		return err
	case "expiry", "crash":
		condition, ok := strings.CutPrefix(rest, "when ")
		if rest == "" {
			// This condition is always true.
			condition = "1"
		} else if !ok {
			return fmt.Errorf(`expected "when" and a condition, found %s`, syntax.Quote(rest))
		}
		p.later(line, func() (err error) {
			if kind == "crash" {
				p.crashWhen, err = p.parseExpr(condition, programScope)
				return err
			}
			if !slices.Contains(p.Variables, "LEASE") {
				return errors.New(`the clients have no leases: add a line such as "lease 10"`)
			}
			p.expireWhen, err = p.parseExpr(condition, programScope)
			return err
		})
		return nil
	default:
		return syntax.UnknownWord("fault", kind, []string{"timeout", "expiry", "crash"})
	}
}

// parseCounter reads `count NAME when CONDITION` or `remember NAME = NUMBER when CONDITION`.
func (p *parser) parseCounter(line SourceLine) error {
	name, condition, ok := strings.Cut(line.Text, " when ")
	name, value, hasValue := strings.Cut(name, " = ")
	switch {
	case line.Keyword == "remember" && (!ok || !hasValue):
		return errors.New(`expected a line such as "remember seen = mod(n) when read(n)"`)
	case !ok || (hasValue && line.Keyword == "count"):
		return errors.New(`expected a counter such as "count charges when wrote(balance)"`)
	case !syntax.IsName(name) || isReserved(name) || slices.Contains(p.Variables, name) || p.counterIndex(name) >= 0:
		return fmt.Errorf("%s can't be used as a counter name: choose another", syntax.Quote(name))
	case len(p.counters) == maxVariables:
		return fmt.Errorf("a task has at most %d counters", maxVariables)
	}

	i := len(p.counters)
	p.counters = append(p.counters, counter{name: name})
	p.later(line, func() (err error) {
		if p.counters[i].when, err = p.ParseExpr(condition); err == nil && hasValue {
			p.counters[i].value, err = p.ParseExpr(value)
		}
		return err
	})
	return nil
}
