package rule

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
)

// maxLength limits an expression, in bytes, and with it the time for evaluating it.
const maxLength = 400

// IsStatement reports whether text begins like a statement for Parse.
func IsStatement(text string) bool { return strings.HasPrefix(text, "rule ") }

// Cut returns the two parts of a statement `rule NAME EXPRESSION`, without checking them.
func Cut(statement string) (name, expression string) {
	name, expression, _ = strings.Cut(strings.TrimPrefix(statement, "rule "), " ")
	return name, expression
}

// Parse reads a statement `rule NAME EXPRESSION`.
func Parse(statement string) (*Rule, Func, error) {
	name, text := Cut(statement)
	r, err := Find(name)
	if err != nil {
		return nil, nil, err
	}
	f, err := r.Compile(text)
	return r, f, err
}

// Statement returns the statement that gives the rule an expression, on one line.
func (r *Rule) Statement(text string) string {
	return "rule " + r.Name + " " + strings.Join(strings.Fields(text), " ")
}

// Compile reads an expression for the rule. A negative result counts as 0. The error has
// an offset into text (see syntax.OffsetOf).
func (r *Rule) Compile(text string) (Func, error) {
	if len(text) > maxLength {
		return nil, fmt.Errorf("an expression has at most %d characters", maxLength)
	}
	e, err := r.compile(text)
	switch {
	case err != nil:
		return nil, err
	case e.Type != r.Result:
		return nil, fmt.Errorf("this is %s, but the rule needs %s", e.Type, r.Result)
	case e.isFractional:
		return nil, errors.New("this can be a fraction, but the rule needs an index: round it with floor or ceil")
	}
	return e.result, nil
}

// ParseAnswer is like Parse, but for a statement that gets a verdict. It refuses one that would be the paper's rule if
// its / did not round, such as votes >= (members + 1) / 2: whether that is right depends on what its author meant.
func ParseAnswer(statement string) (*Rule, Func, error) {
	r, f, err := Parse(statement)
	if err != nil || !strings.Contains(statement, "/") {
		return r, f, err
	}

	p := r.newParser(strings.TrimPrefix(statement, "rule "+r.Name))
	p.isExact = true
	exact, _ := p.parse() // as it did for Parse
	if !exact.isFractional && len(r.Differences(exact.result, statement)) == 0 && len(r.Differences(f, statement)) > 0 {
		return r, f, errors.New("here it matters whether / rounds down, as in Go, or not, as in Python: " +
			"write // to round down, or a number such as 2.0 to keep the fraction")
	}
	return r, f, nil
}

// Format returns a value as an expression would name it, or a member's name.
func (t Type) Format(value int64) string {
	switch {
	case t == Condition:
		return strconv.FormatBool(value != 0)
	case t == Number:
		return strconv.FormatInt(value, 10)
	case value == 0:
		return "none"
	}
	return raft.Name(raft.ID(value))
}

type parser struct {
	syntax.ExprParser[*expr]
	text      string
	variables []Variable
	// isExact is set if / keeps the fraction. Otherwise it rounds towards zero.
	isExact bool
	// hasFractions is set once floor, ceil, int or a decimal point has been read.
	hasFractions bool
	// onVariable, if set, is called with the index of each variable that is read, and its place in text.
	onVariable func(i, start, length int)
}

func (r *Rule) newParser(text string) *parser {
	p := &parser{text: strings.TrimSpace(text), variables: r.Variables}
	p.ExprParser = syntax.ExprParser[*expr]{Operators: operators, Operand: p.operand, Apply: p.apply}
	return p
}

// compile reads an expression of any type. The package's comment says when its divisions are exact.
func (r *Rule) compile(text string) (*expr, error) {
	p := r.newParser(text)
	e, err := p.parse()
	if err == nil && (p.hasFractions || strings.Contains(text, "//")) {
		p.isExact = true
		e, err = p.parse()
	}
	if err != nil {
		return e, syntax.ErrorAt(len(text)-len(p.Rest), err)
	}
	return e, nil
}

// parse reads the whole text, from its start.
func (p *parser) parse() (*expr, error) {
	p.Rest = p.text
	e, err := p.conditional()
	return e, cmp.Or(err, p.ExpectEnd())
}

// conditional reads an expression that may have the form CONDITION ? A : B, or A if CONDITION else B.
func (p *parser) conditional() (*expr, error) {
	first, err := p.Expr()
	keyword, separator := "?", ":"
	switch {
	case err != nil:
		return first, err
	case p.Accept("if"):
		keyword, separator = "if", "else"
	case !p.Accept("?"):
		return first, nil
	}

	second, err := p.until(separator)
	if err != nil {
		return second, err
	}
	third, err := p.conditional()
	if err != nil {
		return third, err
	}
	if keyword == "if" {
		first, second = second, first
	}
	return choose(keyword, first, second, third)
}

// until reads an expression, and the sign that ends it.
func (p *parser) until(end string) (*expr, error) {
	e, err := p.conditional()
	if err != nil {
		return e, err
	}
	return e, p.Expect(end)
}

func (p *parser) operand() (*expr, error) {
	switch {
	case p.Accept("("):
		return p.group(")")
	case p.Accept("["):
		return p.group("]")
	case p.Accept("⌊"):
		return p.rounded("floor", "⌋")
	case p.Accept("⌈"):
		return p.rounded("ceil", "⌉")
	case p.hasMembers() && p.Accept("-1"): // the usual votedFor of a member that has not voted
		return constant(Member, 0), nil
	case p.Accept("!"), p.Accept("¬"), p.Accept("NOT"):
		return p.prefixed("not")
	case p.Accept("-"), p.Accept("−"):
		return p.prefixed("-", constant(Number, 0))
	}
	if digits := p.Digits(); digits != "" {
		return p.number(digits)
	}
	return p.named()
}

// group reads what follows an opening bracket: an expression, or a list of several.
func (p *parser) group(end string) (*expr, error) {
	var items []*expr
	for len(items) == 0 || p.Accept(",") {
		item, err := p.conditional()
		if err != nil {
			return item, err
		}
		items = append(items, item)
		if len(items) > 1 && (item.Type != items[0].Type || item.Type == listType) {
			return nil, errors.New("a list needs values of the same kind and can't contain another list")
		}
	}

	if len(items) == 1 {
		return items[0], p.Expect(end)
	}
	return &expr{Type: listType, items: items}, p.Expect(end)
}

// prefixed reads the last operand of an operator.
func (p *parser) prefixed(operator string, operands ...*expr) (*expr, error) {
	e, err := p.operand()
	if err != nil {
		return e, err
	}
	return p.apply(operator, append(operands, e)...)
}

// number reads the rest of a number, which may have decimal places.
func (p *parser) number(digits string) (*expr, error) {
	const maxNumber, maxPlaces = 999, 3
	n, err := syntax.ParseInt(digits, 0, maxNumber)
	if err != nil || !p.Accept(".") {
		return constant(Number, n), err
	}

	places := p.Digits()
	scale := int64(1)
	if len(places) > maxPlaces {
		return nil, fmt.Errorf("a number has at most %d decimal places", maxPlaces)
	}
	for _, digit := range places {
		n = 10*n + int64(digit-'0')
		scale = 10 * scale
	}
	p.hasFractions = true
	value := newFraction(n, scale)
	return &expr{Type: Number, isFractional: true, eval: func(Arguments) fraction { return value }}, nil
}

// named reads a constant, a call or a variable.
func (p *parser) named() (*expr, error) {
	start := p.Rest
	name, err := p.path()
	if err != nil {
		return nil, err
	}

	switch word := strings.TrimPrefix(name, "math."); word {
	case "true", "false":
		return constant(Condition, fromBool(word == "true")), nil
	case "none", "null", "nil":
		return constant(Member, 0), nil
	case "min", "max":
		return p.call(word)
	case "floor", "ceil", "int":
		if err := p.Expect("("); err != nil {
			return nil, err
		}
		return p.rounded(word, ")")
	}
	return p.variable(name, start)
}

// rounded reads the argument of floor, ceil or int, and the sign that ends it.
func (p *parser) rounded(function, end string) (*expr, error) {
	p.hasFractions = true
	e, err := p.until(end)
	if err != nil {
		return e, err
	}
	return round(function, e)
}

// call reads the two or more arguments of min or max.
func (p *parser) call(function string) (result *expr, err error) {
	if err = p.Expect("("); err == nil {
		result, err = p.until(",")
	}
	for err == nil {
		var next *expr
		if next, err = p.conditional(); err == nil {
			result, err = p.apply(function, result, next)
		}
		if err == nil && !p.Accept(",") {
			return result, p.Expect(")")
		}
	}
	return result, err
}
