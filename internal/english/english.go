// Package english has helpers for generated sentences.
package english

import (
	"strconv"
	"strings"
	"unicode"
)

// List joins items with "and" and the serial comma: "a and b", or "a, b, and c".
func List(items []string) string { return join(items, "and") }

// Alternatives joins items with "or" and the serial comma: "a or b", or "a, b, or c".
func Alternatives(items []string) string { return join(items, "or") }

func join(items []string, conjunction string) string {
	if len(items) <= 2 {
		return strings.Join(items, " "+conjunction+" ")
	}
	last := len(items) - 1
	return strings.Join(items[:last], ", ") + ", " + conjunction + " " + items[last]
}

// Capitalize returns text with its first letter in upper case, if that is an ASCII letter.
func Capitalize(text string) string {
	if text == "" || text[0] < 'a' || text[0] > 'z' {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// Count returns n and a regular noun, such as "1 seed" or "2 seeds".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}

// Part returns the words that precede a description of n items among a total: "2 of them ", "all ", or "" if the only
// item is meant.
func Part(n, total int) string {
	switch {
	case n < total:
		return Number(n) + " of them "
	case total > 1:
		return "all "
	}
	return ""
}

// Plural returns one if n is 1, and otherwise many.
func Plural(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// Number returns n, which must not be negative, with commas between groups of three digits.
func Number[N int | int64](n N) string {
	text := strconv.FormatInt(int64(n), 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// SplitName puts spaces between the words of an identifier, so that LeaderCompleteness becomes "Leader Completeness".
func SplitName(identifier string) (words string) {
	for i, r := range identifier {
		if i > 0 && unicode.IsUpper(r) {
			words += " "
		}
		words += string(r)
	}
	return words
}
