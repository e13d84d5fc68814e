package syntax

import (
	"fmt"
	"slices"
	"strings"
)

// ExprParser reads infix expressions by recursive descent. A language supplies its operators and operands, and compiles
// to values of type E. The caller bounds the depth by limiting the length of the text.
type ExprParser[E any] struct {
	// Rest is the text that has not been read yet. It does not begin with a space.
	Rest string
	// Operators lists the binary operators by rising precedence. A sign must precede its prefixes, as <= does <.
	// The first two levels are those of "or" and "and", and the prefix "not" binds between them and the others.
	Operators [][]string
	// Operand reads what stands between operators.
	Operand func() (E, error)
	// Apply compiles an operator with its operands: one for "not", and two otherwise.
	Apply func(operator string, operands ...E) (E, error)
}

// Expr reads an expression, up to the first text that can't continue it.
func (p *ExprParser[E]) Expr() (E, error) { return p.binary(0) }

// binary reads an expression whose operators are those of a level, or bind more tightly.
func (p *ExprParser[E]) binary(level int) (E, error) {
	const notLevel = 2
	if level == len(p.Operators) {
		return p.Operand()
	}
	if level == notLevel && p.Accept("not") {
		e, err := p.binary(level)
		if err != nil {
			return e, err
		}
		return p.Apply("not", e)
	}

	left, err := p.binary(level + 1)
	for err == nil {
		i := slices.IndexFunc(p.Operators[level], p.Accept) // consumes the operator
		if i < 0 {
			break
		}
		var right E
		if right, err = p.binary(level + 1); err == nil {
			left, err = p.Apply(p.Operators[level][i], left, right)
		}
	}
	return left, err
}

// Accept consumes a sign or a whole word, if it is next.
func (p *ExprParser[E]) Accept(token string) bool {
	rest, ok := strings.CutPrefix(p.Rest, token)
	if !ok || (IsName(token) && NameLength(p.Rest) != len(token)) {
		return false
	}
	p.Rest = strings.TrimSpace(rest)
	return true
}

// Expect consumes token, and returns an error if something else is next.
func (p *ExprParser[E]) Expect(token string) error {
	if p.Accept(token) {
		return nil
	}
	return p.Unexpected(token)
}

// Unexpected returns the error that something else should be next.
func (p *ExprParser[E]) Unexpected(expected string) error {
	if p.Rest == "" {
		return fmt.Errorf("the expression ends too early: expected %s", expected)
	}
	return fmt.Errorf("expected %s, found %s", expected, Quote(p.Rest))
}

// ExpectEnd returns an error if any text is left.
func (p *ExprParser[E]) ExpectEnd() error {
	if p.Rest == "" {
		return nil
	}
	return p.Unexpected("an operator or the end of the expression")
}

// Name consumes a name, and returns "" if none is next.
func (p *ExprParser[E]) Name() string {
	name := p.Rest[:NameLength(p.Rest)]
	p.Accept(name)
	return name
}

// Digits consumes a whole number, and returns "" if none is next.
func (p *ExprParser[E]) Digits() string {
	digits := strings.TrimSuffix(p.Rest, strings.TrimLeft(p.Rest, "0123456789"))
	p.Accept(digits)
	return digits
}

// IsName reports whether s consists of letters, digits and underscores, and does not begin with a digit.
func IsName(s string) bool { return s != "" && NameLength(s) == len(s) }

// NameLength returns the length of the name at the start of s, or 0 if there is none.
func NameLength(s string) int {
	if s == "" || IsDigits(s[:1]) {
		return 0
	}
	return len(s) - len(strings.TrimLeft(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789"))
}
