package interleave

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// Expr is a condition or a value, such as `SUCCESS and value(n) != old(value(n)) + 1`. As in the store, every value is
// a string. "" and "0" are false.
type Expr struct {
	eval func(scope) string
	// literal is set if the value never changes.
	literal bool
}

// scope is what an expression can see. In a program, that is only vars.
type scope struct {
	vars []string
	step *Step
	// state is the state after the step, or within old(…) the one before it.
	state *State
}

// scopeKind says where an expression occurs.
type scopeKind bool

const (
	programScope scopeKind = false
	ruleScope    scopeKind = true
)

// ParseExpr reads an expression as in a rule, which can refer to a step and to the store.
func (t *Task) ParseExpr(text string) (*Expr, error) { return t.parseExpr(text, ruleScope) }

// Holds reports whether the condition is true of a step.
func (e *Expr) Holds(step *Step) bool { return isTrue(e.eval(step.scope())) }

// Text is text with embedded expressions.
type Text []*Expr

// ParseText reads a sentence in which {…} stands for the value of an expression.
func (t *Task) ParseText(source string) (text Text, err error) {
	for {
		before, rest, found := strings.Cut(source, "{")
		text = text.appendLiteral(before)
		if !found {
			return text, nil
		}

		var inner string
		if inner, source, found = strings.Cut(rest, "}"); !found {
			return nil, errors.New("a { is never closed")
		}
		e, err := t.ParseExpr(inner)
		if err != nil {
			return nil, err
		}
		text = append(text, &Expr{eval: func(s scope) string { return cmp.Or(e.eval(s), "empty") }})
	}
}

// Format returns the text for a step.
func (t Text) Format(step *Step) string { return t.expand(step.scope()) }

func (t Text) expand(s scope) (text string) {
	for _, e := range t {
		text += e.eval(s)
	}
	return text
}

func (t Text) appendLiteral(text string) Text {
	if text == "" {
		return t
	}
	return append(t, literal(text))
}

func (t Text) hasVariables() bool {
	return slices.ContainsFunc(t, func(e *Expr) bool { return !e.literal })
}

func literal(value string) *Expr {
	return &Expr{eval: func(scope) string { return value }, literal: true}
}

func predicate(holds func(scope) bool) *Expr {
	return &Expr{eval: func(s scope) string { return formatBool(holds(s)) }}
}

func isTrue(value string) bool { return value != "" && value != "0" }

func formatBool(b bool) string {
	if b {
		return "1"
	}
	return "0"
}

func formatNumber[N ~int | ~int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// toNumber converts a value for arithmetic. As in a shell, "" is 0. The length limit rules out overflows.
func toNumber(value string) (n int64, ok bool) {
	if value == "" {
		return 0, true
	}
	// The test of the last character saves ParseInt from allocating an error for most texts.
	const maxLength = 15
	if len(value) > maxLength || !isDigit(value[len(value)-1]) {
		return 0, false
	}
	n, err := strconv.ParseInt(value, 10, 64)
	return n, err == nil
}

// operators lists the binary operators by rising precedence. "not" binds between "and" and the comparisons.
var operators = [][]string{{"or"}, {"and"}, {"!=", "<=", ">=", "=", "<", ">"}, {"+", "-"}}

const comparisonLevel = 2

// operate applies a comparison, + or -. A sum of values that are not numbers stays as it is written, as in "A-1".
func operate(a, operator, b string) string {
	if operator == "=" || operator == "!=" {
		return formatBool((a == b) == (operator == "="))
	}

	x, xOK := toNumber(a)
	y, yOK := toNumber(b)
	switch numbers := xOK && yOK; {
	case operator == "+" && numbers:
		return formatNumber(x + y)
	case operator == "-" && numbers:
		return formatNumber(x - y)
	case operator == "+" || operator == "-":
		return a + operator + b
	case !numbers:
		// Order texts as bytes: a is to b as the result of Compare is to 0.
		x, y = int64(strings.Compare(a, b)), 0
	}

	// What remains is <, <=, > or >=.
	if x == y {
		return formatBool(operator == "<=" || operator == ">=")
	}
	return formatBool((x < y) == (operator[0] == '<'))
}

// exprParser is a recursive-descent parser. The length limit of a line bounds its depth.
type exprParser struct {
	task *Task
	kind scopeKind
	rest string
}

func (t *Task) parseExpr(text string, kind scopeKind) (*Expr, error) {
	p := exprParser{t, kind, strings.TrimSpace(text)}
	e, err := p.binary(0)
	if err == nil && p.rest != "" {
		err = fmt.Errorf("unexpected %s: expected an operator or the end of the expression", syntax.Quote(p.rest))
	}
	return e, err
}

// accept consumes a sign or a whole word, if it is next.
func (p *exprParser) accept(token string) bool {
	rest, ok := strings.CutPrefix(p.rest, token)
	if !ok || isName(token) && nameLength(p.rest) != len(token) {
		return false
	}
	p.rest = strings.TrimSpace(rest)
	return true
}

// name consumes a name, and returns "" if none is next.
func (p *exprParser) name() string {
	name := p.rest[:nameLength(p.rest)]
	p.accept(name)
	return name
}

// binary reads an expression whose operators are those of operators[level], or bind more tightly.
func (p *exprParser) binary(level int) (*Expr, error) {
	if level == len(operators) {
		return p.operand()
	}

	if level == comparisonLevel && p.accept("not") {
		e, err := p.binary(level)
		return predicate(func(s scope) bool { return !isTrue(e.eval(s)) }), err
	}

	left, err := p.binary(level + 1)
	for err == nil {
		i := slices.IndexFunc(operators[level], p.accept) // consumes the operator
		if i < 0 {
			break
		}
		var right *Expr
		right, err = p.binary(level + 1)
		left = combine(left, operators[level][i], right)
	}
	return left, err
}

func combine(a *Expr, operator string, b *Expr) *Expr {
	switch operator {
	case "or":
		return predicate(func(s scope) bool { return isTrue(a.eval(s)) || isTrue(b.eval(s)) })
	case "and":
		return predicate(func(s scope) bool { return isTrue(a.eval(s)) && isTrue(b.eval(s)) })
	default:
		return &Expr{eval: func(s scope) string { return operate(a.eval(s), operator, b.eval(s)) }}
	}
}

func (p *exprParser) operand() (*Expr, error) {
	if p.accept("(") {
		return p.parenthesized()
	}
	if strings.HasPrefix(p.rest, `"`) {
		text, rest, err := syntax.CutPiece(p.rest)
		p.rest = strings.TrimSpace(rest)
		return literal(text), err
	}
	if digits := p.rest[:len(p.rest)-len(strings.TrimLeft(p.rest, "0123456789"))]; digits != "" {
		p.accept(digits)
		return literal(digits), nil
	}

	// The $ before a name is optional.
	p.accept("$")
	name := p.name()
	switch i := slices.Index(p.task.Variables, name); {
	case name == "":
		return nil, fmt.Errorf("expected a number, a quoted text or a name, found %s", syntax.Quote(p.rest))
	// Only a rule can call a function, or refer to the step, the store or another client.
	case p.kind == ruleScope && (i < 0 || strings.HasPrefix(p.rest, "(") || strings.HasPrefix(p.rest, ".")):
		return p.observation(name)
	case i < 0:
		return nil, syntax.UnknownWord("variable", name, p.task.Variables)
	default:
		return &Expr{eval: func(s scope) string { return s.vars[i] }}, nil
	}
}

// parenthesized reads the rest of an expression after its opening parenthesis.
func (p *exprParser) parenthesized() (*Expr, error) {
	e, err := p.binary(0)
	if err == nil && !p.accept(")") {
		err = fmt.Errorf("expected ), found %s", syntax.Quote(p.rest))
	}
	return e, err
}
