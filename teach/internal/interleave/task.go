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
	maxRules     = 16
	maxTimeouts  = 4
	maxRequests  = 100
	// maxValueBytes limits a key, a value or a variable, which a program could otherwise double in every step.
	maxValueBytes = 200
)

// Task is a parsed task file.
type Task struct {
	Title string
	// About, Hints and Passed are paragraphs: the problem, its hints, and the remark on a correct answer.
	About, Hints, Passed []string
	// Notes explain the variables that an answer may use, and Scope what the schedules consist of.
	Notes, Scope []string
	Clients      []Client
	Blanks       []Blank
	Rules        []Rule
	// Variables names the variables of all programs. The first is ME, the client's name.
	Variables []string
	// Limit is the number of requests that each client may send, or 0 if there is no limit.
	Limit int
	// Extra holds the lines that begin with one of the caller's keywords; see [Parse].
	Extra []SourceLine

	setup []kv.Request
	// leaseTTL is the TTL of the lease that each client starts with, or 0 if there is none.
	leaseTTL kv.TTL
	// timeouts is the number of requests that may time out in one schedule.
	timeouts int
	// expireWhen says when a client's lease may expire. It is nil if leases never expire.
	expireWhen *Expr
	counters   []counter
}

// SourceLine is a line of a file, without its indentation.
type SourceLine struct {
	// Number counts from 1.
	Number int
	// Keyword is the first word, and Text is the rest.
	Keyword, Text string
}

// Client is a client and its program.
type Client struct {
	Name    string
	Program []Statement
	// initial holds the assignments of the client's declaration, such as amount=30.
	initial []assignment
}

// Blank is a transaction that the learner writes.
type Blank struct {
	Name string
	// Note says when the transaction runs. Verb describes a client that sends it, as in "A campaigns".
	Note, Verb string
}

// Rule is a requirement on every schedule.
type Rule struct {
	Text   string
	checks []check
}

// check is one way to violate a rule.
type check struct {
	never *Expr
	say   Text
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
	"title", "about", "note", "scope", "hint", "passed", "setup", "client", "lease", "program", "blank", "verb",
	"fault", "limit", "count", "remember", "rule", "never", "say",
}

// Parse reads a task. Lines that begin with one of extraKeywords are left to the caller, in Task.Extra. The error is a
// *syntax.Error.
func Parse(text string, extraKeywords ...string) (*Task, error) {
	lines, err := splitLines(text)
	if err != nil {
		return nil, err
	}

	p := parser{Task: &Task{Variables: []string{"ME"}}, extraKeywords: extraKeywords}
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

	for i, text := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line := SourceLine{Number: i + 1}
		if text = strings.TrimSpace(text); text == "" || text[0] == '#' {
			continue
		}
		if err := checkLine(text); err != nil {
			return nil, line.Error(err)
		}
		line.Keyword, line.Text = cutWord(text)
		lines = append(lines, line)
	}
	return lines, nil
}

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
	// runners are the indexes of the clients whose program is being read, or nil outside a program.
	runners []int
	program []Statement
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
	// runners is set within a program. A keyword ends the program, unless it names a variable, as in `count = 1`.
	if p.runners != nil && (!isKeyword || isAssignment(line.Keyword+" "+line.Text)) {
		return p.parseProgramLine(line)
	}

	p.runners = nil
	switch {
	case extra:
		p.Extra = append(p.Extra, line)
		return nil
	case !isKeyword:
		return syntax.UnknownWord("keyword", line.Keyword, slices.Concat(taskKeywords, p.extraKeywords))
	case line.Text == "":
		return fmt.Errorf("the line ends too early: expected more after %q", line.Keyword)
	}
	return p.parseDeclaration(line)
}

func (p *parser) parseDeclaration(line SourceLine) error {
	text := line.Text
	paragraphs := map[string]*[]string{
		"about": &p.About, "note": &p.Notes, "scope": &p.Scope, "hint": &p.Hints, "passed": &p.Passed,
	}[line.Keyword]
	if paragraphs != nil {
		*paragraphs = append(*paragraphs, text)
		return nil
	}

	switch line.Keyword {
	case "title":
		p.Title = text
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
	case "blank", "verb":
		return p.parseBlank(line)
	case "fault":
		return p.parseFault(line)
	case "limit":
		n, err := syntax.ParseInt(strings.TrimSuffix(text, " requests"), 1, maxRequests)
		p.Limit = int(n)
		return err
	case "count", "remember":
		return p.parseCounter(line)
	default:
		return p.parseRule(line)
	}
	return nil
}

func (p *parser) parseSetup(line SourceLine) error {
	request, err := etcdctl.ParseRequest(line.Text)
	p.setup = append(p.setup, request)
	n := len(p.setup)
	if n > maxRequests {
		return fmt.Errorf("a task has at most %d setup requests", maxRequests)
	}

	// Try the setup up to this request, so that a rejection is reported at its line.
	p.later(line, func() error {
		_, err := p.newMachine(p.setup[:n])
		return err
	})
	return err
}

// parseClient reads `client A amount=30`.
func (p *parser) parseClient(line SourceLine) error {
	words, _, err := syntax.Split(line.Text)
	switch {
	case err != nil:
		return err
	case len(words) == 0 || !syntax.IsName(words[0].Text):
		return errors.New("expected a client's name, such as A")
	case p.clientIndex(words[0].Text) >= 0:
		return fmt.Errorf("client %s is declared twice", words[0].Text)
	case len(p.Clients) == maxClients:
		return fmt.Errorf("a task has at most %d clients", maxClients)
	}

	c := Client{Name: words[0].Text}
	for _, word := range words[1:] {
		name, value, ok := strings.Cut(word.Text, "=")
		if !ok {
			return fmt.Errorf("expected a variable and its value, such as amount=30, found %s", syntax.Quote(word.Text))
		}
		if err := p.declare(name); err != nil {
			return err
		}
		c.initial = append(c.initial, assignment{slices.Index(p.Variables, name), literal(value)})
	}
	p.Clients = append(p.Clients, c)

	p.later(line, func() error {
		if len(p.Clients[p.clientIndex(c.Name)].Program) == 0 {
			return fmt.Errorf(`client %s has no program: add "program %[1]s" and its statements`, c.Name)
		}
		return nil
	})
	return nil
}

// LeasesExpire reports whether the task has a line "fault expiry".
func (t *Task) LeasesExpire() bool { return t.expireWhen != nil }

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
	case !syntax.IsName(name) || name == "ME" || isReserved(name) || p.counterIndex(name) >= 0:
		return fmt.Errorf("%s can't be the name of a variable: choose another", syntax.Quote(name))
	case slices.Contains(p.Variables, name):
	case len(p.Variables) == maxVariables:
		return fmt.Errorf("a task has at most %d variables", maxVariables)
	default:
		p.Variables = append(p.Variables, name)
	}
	return nil
}

// parseBlank reads `blank NAME NOTE`, or the `verb` line after it.
func (p *parser) parseBlank(line SourceLine) error {
	if line.Keyword == "verb" {
		if len(p.Blanks) == 0 {
			return errors.New(`expected a "blank" line before "verb"`)
		}
		p.Blanks[len(p.Blanks)-1].Verb = line.Text
		return nil
	}

	name, note := cutWord(line.Text)
	if !syntax.IsName(name) || p.blankIndex(name) >= 0 {
		return fmt.Errorf("expected a new name for the transaction, found %s", syntax.Quote(name))
	}
	p.Blanks = append(p.Blanks, Blank{Name: name, Note: note, Verb: "runs " + name})
	p.later(line, func() error {
		if !p.hasStatement(func(s Statement) bool { return s.Blank == name }) {
			return fmt.Errorf(`no program runs this transaction: add a statement "txn %s"`, name)
		}
		return nil
	})
	return nil
}

// parseFault reads `fault timeout [N]` or `fault expiry [when CONDITION]`.
func (p *parser) parseFault(line SourceLine) error {
	switch kind, rest := cutWord(line.Text); kind {
	case "timeout":
		n, err := syntax.ParseInt(rest, 1, maxTimeouts)
		p.timeouts = int(n)
		// Without N, any number of requests may time out.
		if rest == "" {
			p.timeouts, err = math.MaxInt, nil
		}
		p.last = append(p.last, deferredJob{line, func() error {
			if !p.hasStatement(func(s Statement) bool { return s.handles(timedOut) }) {
				return errors.New(`no request can time out: add a line such as "TIMEOUT: go to 1" after one`)
			}
			return nil
		}})
		return err
	case "expiry":
		condition, ok := strings.CutPrefix(rest, "when ")
		if rest == "" {
			// This condition is always true.
			condition = "1"
		} else if !ok {
			return fmt.Errorf(`expected "when" and a condition, found %s`, syntax.Quote(rest))
		}
		p.later(line, func() (err error) {
			if !slices.Contains(p.Variables, "LEASE") {
				return errors.New(`the clients have no leases: add a line such as "lease 10"`)
			}
			p.expireWhen, err = p.parseExpr(condition, programScope)
			return err
		})
		return nil
	default:
		return syntax.UnknownWord("fault", kind, []string{"timeout", "expiry"})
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
		return fmt.Errorf("%s can't be the name of a counter: choose another", syntax.Quote(name))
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

// parseRule reads a `rule` line, or one of the `never` and `say` lines after it.
func (p *parser) parseRule(line SourceLine) error {
	// r is the latest rule before this line, or -1. A new rule gets the index r+1.
	r := len(p.Rules) - 1
	if line.Keyword == "rule" {
		if len(p.Rules) == maxRules {
			return fmt.Errorf("a task has at most %d rules", maxRules)
		}
		p.Rules = append(p.Rules, Rule{Text: line.Text})
		p.later(line, func() error {
			if len(p.Rules[r+1].checks) == 0 {
				return errors.New(`nothing can violate this rule: add a line "never CONDITION" after it`)
			}
			return nil
		})
		return nil
	}

	if r < 0 {
		return fmt.Errorf(`expected a "rule" line before %q`, line.Keyword)
	}
	if line.Keyword == "never" {
		p.Rules[r].checks = append(p.Rules[r].checks, check{})
	}
	c := len(p.Rules[r].checks) - 1
	if c < 0 {
		return errors.New(`expected a "never" line before "say"`)
	}

	p.later(line, func() (err error) {
		check := &p.Rules[r].checks[c]
		if line.Keyword == "never" {
			check.never, err = p.ParseExpr(line.Text)
		} else {
			check.say, err = p.ParseText(line.Text)
		}
		return err
	})
	return nil
}
