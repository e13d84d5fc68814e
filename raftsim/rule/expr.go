package rule

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
)

// maxLength limits an expression, in bytes, and with it the time for evaluating it.
const maxLength = 400

// IsStatement reports whether text begins like a statement for Parse.
func IsStatement(text string) bool { return strings.HasPrefix(text, "rule ") }

// Parse reads a statement `rule NAME EXPRESSION`.
func Parse(statement string) (*Rule, Func, error) {
	name, text, _ := strings.Cut(strings.TrimPrefix(statement, "rule "), " ")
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
	if err == nil && e.Type != r.Result {
		err = fmt.Errorf("this is %s, but the rule needs %s", e.Type, r.Result)
	}
	return func(a Arguments) int64 { return max(0, e.eval(a)) }, err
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

// expr is a compiled part of an expression.
type expr struct {
	Type
	eval Func
}

func constant(t Type, value int64) expr { return expr{t, func(Arguments) int64 { return value }} }

func fromBool(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// operators has the spellings of Go, C and Python, and those of the transaction exercises.
var operators = [][]string{
	{"or", "||"}, {"and", "&&"}, {"==", "!=", "<=", ">=", "=", "<", ">"}, {"+", "-"}, {"*", "/", "%"},
}

type parser struct {
	syntax.ExprParser[expr]
	variables []Variable
}

func (r *Rule) compile(text string) (expr, error) {
	p := &parser{variables: r.Variables}
	p.ExprParser = syntax.ExprParser[expr]{
		Rest: strings.TrimSpace(text), Operators: operators, Operand: p.operand, Apply: apply,
	}
	e, err := p.conditional()
	if err = cmp.Or(err, p.ExpectEnd()); err != nil {
		return e, syntax.ErrorAt(len(text)-len(p.Rest), err)
	}
	return e, nil
}

// conditional reads an expression that may have the form CONDITION ? A : B.
func (p *parser) conditional() (expr, error) {
	condition, err := p.Expr()
	if err != nil || !p.Accept("?") {
		return condition, err
	}
	a, err := p.until(":")
	if err != nil {
		return a, err
	}
	b, err := p.conditional()
	if err == nil && (condition.Type != Condition || a.Type != b.Type) {
		err = errors.New("? needs a condition before it, and two values of the same kind after it")
	}

	return expr{a.Type, func(x Arguments) int64 {
		if condition.eval(x) != 0 {
			return a.eval(x)
		}
		return b.eval(x)
	}}, err
}

// until reads an expression, and the sign that ends it.
func (p *parser) until(end string) (expr, error) {
	e, err := p.conditional()
	if err != nil {
		return e, err
	}
	return e, p.Expect(end)
}

func (p *parser) operand() (expr, error) {
	if p.Accept("(") {
		return p.until(")")
	}
	if isNot := p.Accept("!"); isNot || p.Accept("-") {
		e, err := p.operand()
		switch {
		case err != nil:
			return e, err
		case isNot:
			return apply("not", e)
		}
		return apply("-", constant(Number, 0), e)
	}
	if digits := p.Digits(); digits != "" {
		n, err := syntax.ParseInt(digits, 0, 999)
		return constant(Number, n), err
	}

	start := p.Rest
	name := p.Name()
	if name != "" && p.Accept("[") {
		name += "[" + p.Name() + "]"
		if err := p.Expect("]"); err != nil {
			return expr{}, err
		}
	}
	if name != "" && p.Accept(".") {
		name += "." + p.Name()
	}
	switch name {
	case "":
		return expr{}, p.Unexpected("a variable or a number")
	case "true", "false":
		return constant(Condition, fromBool(name == "true")), nil
	case "none", "null", "nil", "None":
		return constant(Member, 0), nil
	case "min", "max":
		return p.call(name)
	}

	var names []string
	for _, v := range p.variables {
		names = append(names, v.Name)
	}
	i := slices.IndexFunc(p.variables, func(v Variable) bool {
		return v.Name == name || slices.Contains(v.Aliases, name)
	})
	if i < 0 {
		if p.variables[0].Type == Member {
			names = append(names, "none")
		}
		p.Rest = start // the error points there
		return expr{}, syntax.UnknownWord("variable", name, names)
	}
	return expr{p.variables[i].Type, func(x Arguments) int64 { return x[i] }}, nil
}

// call reads the two or more arguments of min or max.
func (p *parser) call(function string) (result expr, err error) {
	if err = p.Expect("("); err == nil {
		result, err = p.until(",")
	}
	for err == nil {
		var next expr
		if next, err = p.conditional(); err == nil {
			result, err = apply(function, result, next)
		}
		if err == nil && !p.Accept(",") {
			return result, p.Expect(")")
		}
	}
	return result, err
}

// apply checks the types of an operator's operands, and compiles it.
func apply(operator string, operands ...expr) (expr, error) {
	a, b := operands[0], operands[len(operands)-1]
	needed, result := Number, Number
	switch operator {
	case "not", "or", "||", "and", "&&":
		needed, result = Condition, Condition
	case "==", "=", "!=":
		needed, result = a.Type, Condition
	case "<", "<=", ">", ">=":
		result = Condition
	}

	for _, e := range operands {
		if e.Type != needed {
			return e, fmt.Errorf("%s needs %s here, but gets %s", operator, needed, e.Type)
		}
	}
	return expr{result, func(x Arguments) int64 {
		if operator == "not" {
			return 1 - a.eval(x)
		}
		return compute(a.eval(x), operator, b.eval(x))
	}}, nil
}

// compute applies a binary operator. Division rounds towards zero, and gives 0 if b is 0.
func compute(a int64, operator string, b int64) int64 {
	switch operator {
	case "max", "or", "||":
		return max(a, b)
	case "min", "and", "&&":
		return min(a, b)
	case "+":
		return a + b
	case "-":
		return a - b
	case "*":
		return a * b
	case "/", "%":
		if b == 0 {
			return 0
		} else if operator == "/" {
			return a / b
		}
		return a % b
	case "!=":
		return fromBool(a != b)
	}

	// Each character of a comparison names an order in which it holds.
	return fromBool(strings.IndexByte(operator, "<=>"[cmp.Compare(a, b)+1]) >= 0)
}
