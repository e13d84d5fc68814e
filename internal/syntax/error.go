package syntax

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/spell"
)

// Error is a syntax error with its position in the source text.
type Error struct {
	// Line and Column locate the error, counting from 1. The column counts characters. 0 means unknown.
	Line, Column int
	// Text says on one line what was found, what was expected, and what to do.
	Text string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return fmt.Sprintf("column %d: %s", e.Column, e.Text)
	}
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Text)
}

// offsetError is an error with a byte offset into its line.
type offsetError struct {
	at int
	error
}

func (e *offsetError) Unwrap() error { return e.error }

// Column converts a byte offset in a line to a column, counting characters from 1.
func Column(line string, offset int) int {
	return utf8.RuneCountInString(line[:min(offset, len(line))]) + 1
}

// Quote returns s in quotes for an error, shortened if it is long.
func Quote(s string) string {
	const maxLength = 40
	if len(s) <= maxLength {
		return strconv.Quote(s)
	}

	// Don't cut in the middle of a character.
	end := maxLength
	for end > 0 && !utf8.RuneStart(s[end]) {
		end--
	}
	return strconv.Quote(s[:end]) + "…"
}

// UnknownWord returns the error for a word that is not in validWords. The error suggests the closest valid word, or
// else lists them all. kind names what was expected, such as "action".
func UnknownWord(kind, word string, validWords []string) error {
	if near := Nearest(word, validWords); near != "" {
		return fmt.Errorf("unknown %s %s: did you mean %q?", kind, Quote(word), near)
	}
	return fmt.Errorf("unknown %s %s: expected %s", kind, Quote(word), english.Alternatives(validWords))
}

// Nearest returns the element of validWords with the smallest edit distance to typo, or "" if none is close.
func Nearest(typo string, validWords []string) string {
	const maxLength = 32
	if len(typo) > maxLength {
		return ""
	}

	best := ""
	bestDistance := 0
	for _, candidate := range validWords {
		// Allow one edit per three characters. The distance is at least the difference in length.
		maxDistance := max(1, len(candidate)/3)
		if len(candidate)-len(typo) > maxDistance || len(typo)-len(candidate) > maxDistance {
			continue
		}
		d := spell.Distance(strings.ToLower(typo), strings.ToLower(candidate))
		if d <= maxDistance && (best == "" || d < bestDistance) {
			best = candidate
			bestDistance = d
		}
	}
	return best
}

// OffsetOf returns the byte offset that [ErrorAt] attached to err, or fallback if there is none.
func OffsetOf(err error, fallback int) int {
	if pos, ok := errors.AsType[*offsetError](err); ok {
		return pos.at
	}
	return fallback
}

// WithoutOffset strips the byte offset from err. Use it after parsing a quoted word, whose offsets do not refer to the
// enclosing line.
func WithoutOffset(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(err.Error())
}

// ErrorAt attaches a byte offset in the current line to err.
func ErrorAt(offset int, err error) error { return &offsetError{offset, err} }
