package rule

import (
	"errors"
	"fmt"
	"strings"
)

// listType is the type of (a, b), which can only be compared with another list, or follow "in". No variable or rule
// has this type, so it is not among the constants that the playground gets.
var listType = Type("a list")

// expr is a compiled part of an expression.
type expr struct {
	Type
	// eval is nil for a list, which has items instead. They all have one type.
	eval  func(Arguments) fraction
	items []*expr
	// isFractional is set if the value may not be a whole number.
	isFractional bool
	isVariable   bool
	// subject is x in "x is y", so that "x is y or z" can compare it with z too. It is always a variable, because
	// evaluating nested parts twice would take exponential time.
	subject *expr
}

func constant(t Type, value int64) *expr {
	return &expr{Type: t, eval: func(Arguments) fraction { return whole(value) }}
}

// wholeValue evaluates an expression that is neither fractional nor a list.
func (e *expr) wholeValue(a Arguments) int64 { return e.eval(a).numerator }

// result is the Func of such an expression.
func (e *expr) result(a Arguments) int64 { return max(0, e.wholeValue(a)) }

func (e *expr) isListOf(t Type) bool { return e.Type == listType && e.items[0].Type == t }

func fromBool(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// operators has the spellings of Go, C, Python, JavaScript and mathematics, and those of the transaction exercises.
var operators = [][]string{
	{"or", "||", "OR", "∨"},
	{"and", "&&", "AND", "∧"},
	{"===", "!==", "==", "!=", "<=", ">=", "=", "<", ">", "≠", "≤", "≥", "is not", "is", "not in", "in"},
	{"+", "-", "−"},
	{"*", "×", "//", "/", "%"},
}

// canonicalOperator returns the spelling of an operator that apply and compute use.
func canonicalOperator(spelling string) string {
	switch spelling {
	case "||", "OR", "∨":
		return "or"
	case "&&", "AND", "∧":
		return "and"
	case "−":
		return "-"
	case "×":
		return "*"
	case "===", "=", "is":
		return "=="
	case "!==", "≠", "is not":
		return "!="
	case "≤":
		return "<="
	case "≥":
		return ">="
	}
	return spelling
}

// truncatingDivision is the operator that / stands for where it rounds, as in Go.
const truncatingDivision = "div"

// apply checks the types of an operator's operands, and compiles it.
func (p *parser) apply(spelling string, operands ...*expr) (*expr, error) {
	a := operands[0]
	b := operands[len(operands)-1]
	operator := canonicalOperator(spelling)
	needed, result := Number, Number
	switch operator {
	case "in", "not in":
		return p.contains(operator, a, b)
	case "not", "or", "and":
		needed, result = Condition, Condition
	case "==", "!=":
		needed = a.Type
		result = Condition
	case "<", "<=", ">", ">=":
		result = Condition
	case "/":
		if !p.isExact {
			operator = truncatingDivision
		}
	}

	if a.Type == listType && result == Condition && needed != Condition {
		return p.compareLists(spelling, a, b)
	}
	// Figure 2 says "votedFor is null or candidateId".
	if operator == "or" && a.subject != nil && b.Type == Member {
		var err error
		if b, err = p.apply("==", a.subject, b); err != nil {
			return b, err
		}
	}
	for _, operand := range []*expr{a, b} {
		if operand.Type != needed {
			return operand, fmt.Errorf("%s needs %s here, but found %s", spelling, needed, operand.Type)
		}
	}

	e := &expr{Type: result, eval: func(x Arguments) fraction {
		if operator == "not" {
			return whole(1 - a.wholeValue(x))
		}
		return compute(a.eval(x), operator, b.eval(x))
	}}
	e.isFractional = result == Number && operator != "//" && (operator == "/" || a.isFractional || b.isFractional)
	if spelling == "is" && a.isVariable {
		e.subject = a
	}
	return e, nil
}

// contains compiles "a in b" or "a not in b". Like a subject, a must be a variable, because it is evaluated repeatedly.
func (p *parser) contains(operator string, a, b *expr) (*expr, error) {
	if !a.isVariable || !b.isListOf(a.Type) {
		return b, errors.New("in needs a variable before it and a list of values after it, as in x in (a, b)")
	}

	found := constant(Condition, 0)
	for _, item := range b.items {
		isEqual, _ := p.apply("==", a, item) // the types have been checked
		found, _ = p.apply("or", found, isEqual)
	}
	if operator == "not in" {
		return p.apply("not", found)
	}
	return found, nil
}

// compareLists compiles a comparison in which the first items that differ decide, as in Python.
func (p *parser) compareLists(spelling string, a, b *expr) (*expr, error) {
	if !a.isListOf(Number) || !b.isListOf(Number) || len(a.items) != len(b.items) {
		return b, errors.New(spelling + " needs two lists of numbers that have the same length")
	}
	order := &expr{Type: Number, eval: func(x Arguments) fraction {
		for i, item := range a.items {
			if sign := item.eval(x).compare(b.items[i].eval(x)); sign != 0 {
				return whole(int64(sign))
			}
		}
		return whole(0)
	}}
	return p.apply(spelling, order, constant(Number, 0))
}

// choose compiles "condition ? a : b". The keyword is what the text has instead of the question mark.
func choose(keyword string, condition, a, b *expr) (*expr, error) {
	if condition.Type != Condition || a.Type != b.Type || a.Type == listType {
		return a, errors.New(keyword + " needs a condition and two values of the same kind")
	}
	return &expr{Type: a.Type, isFractional: a.isFractional || b.isFractional, eval: func(x Arguments) fraction {
		if condition.wholeValue(x) != 0 {
			return a.eval(x)
		}
		return b.eval(x)
	}}, nil
}

// round compiles a call of floor, ceil or int.
func round(function string, e *expr) (*expr, error) {
	if e.Type != Number {
		return e, errors.New(function + " needs a number here")
	}
	return &expr{Type: Number, eval: func(x Arguments) fraction {
		value := e.eval(x)
		switch function {
		case "floor":
			return value.floor()
		case "ceil":
			return value.ceil()
		default:
			return value.truncated()
		}
	}}, nil
}

// compute applies a binary operator. A division by 0, and its remainder, are 0.
func compute(a fraction, operator string, b fraction) fraction {
	switch operator {
	case "max", "or":
		if a.compare(b) < 0 {
			return b
		}
		return a
	case "min", "and":
		if a.compare(b) > 0 {
			return b
		}
		return a
	case "+":
		return a.plus(b)
	case "-":
		return a.plus(b.negated())
	case "*":
		return a.times(b)
	case "/":
		return a.over(b)
	case "//":
		return a.over(b).floor()
	case truncatingDivision:
		return a.over(b).truncated()
	case "%":
		if b.numerator == 0 {
			return b
		}
		return a.plus(a.over(b).truncated().times(b).negated())
	case "!=":
		return whole(fromBool(a != b))
	}

	// Each character of a comparison names an order in which it holds.
	return whole(fromBool(strings.IndexByte(operator, "<=>"[a.compare(b)+1]) >= 0))
}
