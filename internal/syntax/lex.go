package syntax

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Word is a token of a line, with quotes and escapes resolved.
type Word struct {
	Text string
	// The word occupies the byte range [Offset, end) of its line.
	Offset, end int
	// Literal reports whether the word begins with a quote or a backslash. Such a word is
	// never an option.
	Literal bool
}

// maxWords limits a line. The longest real ones name all the clients of a saved run.
const maxWords = 1_000_000

// Split splits a line into its words and the comment at its end, which includes the #.
//
// Words are separated by blanks. In single quotes, every character stands for itself. In
// double quotes, Go's escapes work (\n, \", \xff, …). Outside quotes, a backslash removes
// the special meaning of the next character.
func Split(line string) (words []Word, comment string, err error) {
	for rest := line; ; {
		rest = strings.TrimLeft(rest, " \t")
		if rest == "" || rest[0] == '#' {
			return slices.Clip(words), rest, nil
		}
		if len(words) == cap(words) {
			// append would grow a long slice by only a quarter, allocating five times its final size along the way.
			words = append(make([]Word, 0, max(8, 2*len(words))), words...)
		}

		at := len(line) - len(rest)
		if len(words) == maxWords {
			return nil, "", ErrorAt(at, fmt.Errorf("the line has more than %d words", maxWords))
		}

		var w Word
		if w, rest, err = cutWord(rest); err != nil {
			return nil, "", ErrorAt(at, err)
		}
		w.Offset = at
		w.end = len(line) - len(rest)
		words = append(words, w)
	}
}

// cutWord parses the first shell-like word of s, resolving quotes and escapes, and returns it with the remaining text.
func cutWord(s string) (w Word, rest string, err error) {
	end := strings.IndexAny(s, " \t'\"\\")
	if end < 0 {
		return Word{Text: s}, "", nil
	}
	if s[end] == ' ' || s[end] == '\t' { // a word without quotes or escapes needs no copy
		return Word{Text: s[:end]}, s[end:], nil
	}

	var text strings.Builder
	w.Literal = strings.IndexByte(`'"\`, s[0]) >= 0
	for s != "" && s[0] != ' ' && s[0] != '\t' {
		var piece string
		if piece, s, err = CutPiece(s); err != nil {
			return Word{}, "", err
		}
		text.WriteString(piece)
	}
	w.Text = text.String()
	return w, s, nil
}

// CutPiece removes a quoted string, an escaped character or a run of plain characters from the start of s, which must
// not be empty. It returns the unquoted piece and the remainder.
func CutPiece(s string) (piece, rest string, err error) {
	switch s[0] {
	case '\'':
		piece, rest, closed := strings.Cut(s[1:], "'")
		if !closed {
			return "", "", fmt.Errorf("the quote %s is never closed", Quote(s))
		}
		return piece, rest, nil
	case '"':
		quoted, err := strconv.QuotedPrefix(s)
		if err != nil {
			return "", "", fmt.Errorf("the quote %s is never closed, or contains an invalid escape", Quote(s))
		}
		piece, err := strconv.Unquote(quoted)
		return piece, s[len(quoted):], err
	case '\\':
		_, size := utf8.DecodeRuneInString(s[1:])
		if size == 0 {
			return "", "", errors.New(`the line ends in a backslash: expected a character after it`)
		}
		return s[1 : 1+size], s[1+size:], nil
	default:
		end := strings.IndexAny(s, " \t'\"\\")
		if end < 0 {
			end = len(s)
		}
		return s[:end], s[end:], nil
	}
}

// CheckText rejects invalid UTF-8 and control characters other than tab.
func CheckText(line string) error {
	for i, r := range line {
		// A real U+FFFD also decodes as RuneError.
		if r == utf8.RuneError && !strings.HasPrefix(line[i:], "\uFFFD") {
			return ErrorAt(i, errors.New(
				`not UTF-8: save the file as UTF-8, and write other bytes as "\xff" in double quotes`))
		}
	}

	for i, r := range line {
		if unicode.IsControl(r) && r != '\t' {
			return ErrorAt(i, fmt.Errorf("control character %q: write it as an escape in double quotes", r))
		}
	}
	return nil
}

// Texts returns the text of each word.
func Texts(words []Word) []string {
	var all []string
	for _, w := range words {
		all = append(all, w.Text)
	}
	return all
}

// LineEnding returns the line break at the end of line, or "" if it has none.
func LineEnding(line string) string { return line[len(strings.TrimRight(line, "\r\n")):] }

// ReplaceWords returns a line that consists of words and comment, which may be "", and ends like line.
func ReplaceWords(line, words, comment string) string {
	if comment != "" {
		words += " " + comment
	}
	return words + LineEnding(line)
}
