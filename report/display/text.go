package display

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/raftsim"
)

// Sentence capitalizes and punctuates text. The names of the clients of w keep their case.
func Sentence(w *raftsim.World, text string) string {
	text = Clip(strings.TrimSpace(text))
	first, _, _ := strings.Cut(text, " ")
	isClient := slices.ContainsFunc(w.Config().Clients, func(c raftsim.Client) bool { return c.Name == first })
	if r, size := utf8.DecodeRuneInString(text); size > 0 && !isClient {
		text = string(unicode.ToUpper(r)) + text[size:]
	}
	if !strings.HasSuffix(text, ".") && !strings.HasSuffix(text, "…") {
		text += "."
	}
	return text
}

// unescapeHarmless restores the characters that Go's quoting escapes although a page can show them, such as the joiners
// in emoji and Persian. Escaped control characters, quotes, and backslashes stay as they are.
func unescapeHarmless(quoted string) string {
	var text strings.Builder
	for quoted != "" {
		r, isMultibyte, rest, err := strconv.UnquoteChar(quoted, '"')
		if err != nil { // a quotation mark that opens or closes a string
			rest = quoted[1:]
		}
		if isMultibyte && escape.Line(string(r)) == string(r) {
			text.WriteRune(r)
		} else {
			text.WriteString(strings.TrimSuffix(quoted, rest))
		}
		quoted = rest
	}
	return text.String()
}

// Contrast formats two values with show, which may shorten or escape them, without letting different values look alike.
func Contrast(a, b string, show func(string) string) (shownA, shownB string) {
	switch {
	case a == b:
	case escape.Line(a) == escape.Line(b): // one has a backslash where the other has a control character
		return Clip(strconv.Quote(a)), Clip(strconv.Quote(b))
	case show(a) == show(b):
		const context = 8
		same := 0
		for same < min(len(a), len(b)) && a[same] == b[same] {
			same++
		}
		start := max(0, same-context)
		a, b = "…"+strings.ToValidUTF8(a[start:], ""), "…"+strings.ToValidUTF8(b[start:], "")
	}
	return show(a), show(b)
}

// maxText is the maximum displayed length of a key, a value or a request, in characters.
const maxText = 200

// Clip truncates user-supplied text to maxText characters.
func Clip(text string) string { return Truncate(text, maxText) }

// Truncate limits a text to n characters including an ellipsis, and replaces invalid UTF-8.
func Truncate(text string, n int) string {
	text = strings.ToValidUTF8(text, "�")
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	return fmt.Sprintf("%.*s…", n-1, text)
}
