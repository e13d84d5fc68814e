package syntax

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
)

// Reader consumes the words of a line one by one, and tracks the position for errors.
type Reader struct {
	remaining []Word
	// at is the byte offset in the line of the most recently read word.
	at int
	// end is the byte offset just after the line's last word.
	end int
}

// NewReader returns a Reader for words. end is the byte offset at which errors are reported if words is empty.
func NewReader(words []Word, end int) Reader {
	if len(words) == 0 {
		return Reader{at: end, end: end}
	}
	return Reader{remaining: words, at: words[0].Offset, end: words[len(words)-1].end}
}

// Offset returns the byte offset at which to report an error: that of the word that was read last, or the end of
// the line if a word was missing.
func (r *Reader) Offset() int { return r.at }

// Remaining returns the unread words. The caller must not change them.
func (r *Reader) Remaining() []Word { return r.remaining }

// Done reports whether all words have been read.
func (r *Reader) Done() bool { return len(r.remaining) == 0 }

// Peek returns the next word without consuming it, or "" if no words remain.
func (r *Reader) Peek() string {
	if r.Done() {
		return ""
	}
	return r.remaining[0].Text
}

// Next reads one word. If there is none, the error names what was expected.
func (r *Reader) Next(expected string) (string, error) {
	if r.Done() {
		r.at = r.end
		return "", fmt.Errorf("the line ends too early: expected %s", expected)
	}
	return r.advance(), nil
}

// advance consumes the next word, which must exist, and returns its text.
func (r *Reader) advance() string {
	w := r.remaining[0]
	r.remaining = r.remaining[1:]
	r.at = w.Offset
	return w.Text
}

// Accept consumes the next word if it is the given keyword without quotes, and reports whether it did.
func (r *Reader) Accept(text string) bool {
	if r.Done() || r.remaining[0].Literal || r.Peek() != text {
		return false
	}
	r.advance()
	return true
}

// ExpectEnd returns an error if there are more words.
func (r *Reader) ExpectEnd() error {
	if r.Done() {
		return nil
	}
	r.at = r.remaining[0].Offset
	return fmt.Errorf("unexpected %s: expected the end of the line", Quote(r.Peek()))
}

// Choice reads one word, which must be in validWords. kind describes the word in errors, such as "action".
func (r *Reader) Choice(kind string, validWords ...string) (string, error) {
	if r.Done() {
		// Next fails, and lists the valid words.
		return r.Next(english.Alternatives(validWords))
	}

	text := r.advance()
	if slices.Contains(validWords, text) {
		return text, nil
	}
	return "", UnknownWord(kind, text, validWords)
}

// NonEmpty reads one word, which must not be empty. expected describes it in errors, such as "a key".
func (r *Reader) NonEmpty(expected string) (string, error) {
	text, err := r.Next(expected)
	if err == nil && text == "" {
		err = fmt.Errorf("expected %s, found an empty word", expected)
	}
	return text, err
}

// Int reads an integer in [low, high]. expected describes it in the error if the line ends first.
func (r *Reader) Int(expected string, low, high int64) (int64, error) {
	text, err := r.Next(expected)
	if err != nil {
		return 0, err
	}
	return ParseInt(text, low, high)
}

// ParseInt parses text as a decimal integer in [low, high].
func ParseInt(text string, low, high int64) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("expected a number%s, found %s", FormatBounds(low, high), Quote(text))
	}
	return n, nil
}

// FormatBounds describes a range of integers for an error, such as " from 1 to 9". It is empty if there are no limits.
func FormatBounds(low, high int64) string {
	switch {
	case high < math.MaxInt64:
		return fmt.Sprintf(" from %d to %d", low, high)
	case low > math.MinInt64:
		return fmt.Sprintf(" of at least %d", low)
	default:
		return ""
	}
}

// IsDigits reports whether s consists of one or more decimal digits.
func IsDigits(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

// Names returns the String of each value, for use as a list of valid words.
func Names[K fmt.Stringer](kinds []K) []string { return lists.Map(kinds, K.String) }
