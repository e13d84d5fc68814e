package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// parser reads the words of one statement, and resolves member and client names.
//
// It keeps the first error, so that a function can read its words one after another without checking each. After an
// error, the line seems to end where the error is: every read returns a placeholder, and further errors are ignored.
// The caller must then discard the result.
type parser struct {
	syntax.Reader
	// err is the first error, or nil.
	err error
	// sc is the scenario, as far as it has been parsed.
	sc *Scenario
	// line is the line being parsed, or nil for an action on its own.
	line *line
	// depth counts the `when EVENT ACTION` clauses that enclose the action being parsed.
	depth int
}

// check makes the statement fail at the current word, unless err is nil.
func (r *parser) check(err error) {
	if err != nil && r.err == nil {
		r.err = err
		r.Reader = syntax.NewReader(nil, r.Offset())
	}
}

// checked is like check for a call that also has a result, which it returns.
func (r *parser) checked[T any](result T, err error) T {
	r.check(err)
	return result
}

// failf makes the statement fail at the current word.
func (r *parser) failf(format string, args ...any) { r.check(fmt.Errorf(format, args...)) }

// within reads the arguments of a keyword with parse, and prefixes an error in them with the keyword.
func (r *parser) within[T any](keyword string, parse func(*parser) T) T {
	hadFailed := r.err != nil
	result := parse(r)
	if !hadFailed {
		r.err = inKeyword(keyword, r.err)
	}
	return result
}

// inKeyword prefixes err, unless it is nil, with the keyword in whose arguments it occurred.
func inKeyword(keyword string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", keyword, err)
}

// word reads one word. If there is none, the error says what was expected.
func (r *parser) word(expected string) string { return r.checked(r.Next(expected)) }

// nonEmpty reads one word, which must not be empty.
func (r *parser) nonEmpty(expected string) string { return r.checked(r.NonEmpty(expected)) }

// number reads an integer in [low, high].
func (r *parser) number(expected string, low, high int64) int64 {
	return r.checked(r.Int(expected, low, high))
}

// parseWord reads one word, and converts it with parse.
func (r *parser) parseWord[T any](expected string, parse func(string) (T, error)) T {
	return r.checked(parse(r.word(expected)))
}

// skipRest reads all remaining words. There must be at least one.
func (r *parser) skipRest(expected string) {
	r.word(expected)
	for !r.Done() {
		r.word(expected)
	}
}

// choice reads one of validWords, which errors call kind. The placeholder is the first of them, so that the result can
// always be looked up.
func (r *parser) choice(kind string, validWords ...string) string {
	word := r.checked(r.Choice(kind, validWords...))
	if r.err != nil {
		return validWords[0]
	}
	return word
}

// parseEnum reads the name of one of values. kind describes it in errors.
func (r *parser) parseEnum[T fmt.Stringer](kind string, values []T) T {
	names := syntax.Names(values)
	return values[slices.Index(names, r.choice(kind, names...))]
}

// keywordParser pairs a keyword with the parser of the words that follow it.
type keywordParser[T any] struct {
	keyword string
	parse   func(*parser) T
}

// String returns the keyword, so that parseEnum can select a row from a table.
func (k keywordParser[T]) String() string { return k.keyword }
