// Package statediff compares the strings that a user's state machine saves and returns.
package statediff

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

var emptyToNull = strings.NewReplacer("[]", "null", "{}", "null", `""`, "null")

// Equivalent reports whether two saved states are equal if [], {}, "" and null count as the same text. These are JSON's
// spellings of empty and nil slices and maps, which the usual ways to copy turn into each other. The states are not
// parsed, so this also applies inside strings and to other formats.
func Equivalent(a, b string) bool { return a == b || emptyToNull.Replace(a) == emptyToNull.Replace(b) }

// Excerpts quotes a and b. Of long strings, it keeps only the surroundings of the first difference.
func Excerpts(a, b string) (x, y string) {
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}

	start := 0
	if max(len(a), len(b)) > maxExcerptBytes {
		start = runeStart(a, max(0, same-maxExcerptBytes/2))
	}
	if start == 0 {
		return Quote(a), Quote(b)
	}
	return "…" + Quote(a[start:]), "…" + Quote(b[start:])
}

const maxExcerptBytes = 100

// Quote returns the beginning of s as a Go literal, with backquotes if that avoids escaping quotes.
func Quote(s string) string {
	switch {
	case len(s) > maxExcerptBytes:
		return Quote(s[:runeStart(s, maxExcerptBytes)]) + "…"
	case strings.Contains(s, `"`) && strconv.CanBackquote(s):
		return "`" + s + "`"
	}
	return strconv.Quote(s)
}

// runeStart returns the offset of the character that contains s[i], or i if s is not text there.
func runeStart(s string, i int) int {
	for k := i; k > max(0, i-utf8.UTFMax); k-- {
		if utf8.RuneStart(s[k]) {
			return k
		}
	}
	return i
}
