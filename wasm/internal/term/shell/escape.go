package shell

import (
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// commonEscapes mean the same everywhere in bash.
const commonEscapes = `[abeEfnrtv\\]|x[[:xdigit:]]{1,2}|u[[:xdigit:]]{1,4}|U[[:xdigit:]]{1,8}`

// These patterns match the escape sequences of $'…', printf's format, printf's %b, echo -e, and tr. They include the
// sequences that decodeEscape refuses, such as the \c that ends echo's output. Any other backslash stands for itself.
var (
	quoteEscapes    = regexp.MustCompile(`\\(?:` + commonEscapes + `|[0-7]{1,3}|["'?]|c(?:\\\\|[[:ascii:]])?|x\{)`)
	formatEscapes   = regexp.MustCompile(`\\(?:` + commonEscapes + `|[0-7]{1,3}|["'?xuU])`)
	argumentEscapes = regexp.MustCompile(`\\(?:` + commonEscapes + `|0?[0-7]{1,3}|[cxuU])`)
	echoEscapes     = regexp.MustCompile(`\\(?:` + commonEscapes + `|0[0-7]{0,3}|c)`)
	trEscapes       = regexp.MustCompile(`\\(?:[abfnrtv[:punct:]]|[0-3]?[0-7]{1,2})`)
)

// interpretEscapes replaces the sequences that escapes matches. It ends the task if one of them isn't supported.
func (t *task) interpretEscapes(text string, escapes *regexp.Regexp) string {
	return escapes.ReplaceAllStringFunc(text, func(sequence string) string {
		decoded, ok := decodeEscape(sequence[1:])
		if !ok {
			t.refuse("this terminal has no escape sequence %s", sequence)
		}
		return decoded
	})
}

// decodeEscape returns the meaning of a sequence without its backslash, such as n or x41.
func decodeEscape(sequence string) (text string, ok bool) {
	if i := strings.Index("abeEfnrtv", sequence); i >= 0 {
		return "\a\b\x1b\x1b\f\n\r\t\v"[i : i+1], true
	}
	if n, err := strconv.ParseUint(sequence, 8, 16); err == nil {
		return string([]byte{byte(n)}), true
	}

	n, err := strconv.ParseInt(sequence[1:], 16, 32)
	switch kind := sequence[0]; {
	case kind == 'x':
		return string([]byte{byte(n)}), err == nil
	case kind == 'u' || kind == 'U':
		return string(rune(n)), err == nil && utf8.ValidRune(rune(n))
	case sequence == "c":
		return "", false
	case sequence == "c?":
		return "\x7f", true
	case kind == 'c': // the Ctrl key keeps the low five bits of a character
		return string(sequence[1] & 0x1f), true
	default: // punctuation
		return sequence, true
	}
}
