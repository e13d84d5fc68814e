package grade

import (
	"cmp"
	"strings"
)

const strayQuoteProblem = "a quote in this row seems to enclose other rows: " +
	"remove the stray quotes, or the line breaks in the cell"

// width returns the number of columns that r should have.
func (t *table) width(r row) int { return cmp.Or(t.header.width, r.width) }

// enclosesRow reports whether c seems to run from a stray quote in one student's row to a stray quote in another's.
// That's valid CSV, so the only sign is that the first and last lines would be complete rows without the quotes.
func (t *table) enclosesRow(r row, c cell) bool {
	first, _, hasLines := strings.Cut(c.text, "\n")
	if !hasLines {
		return false
	}

	last := t.splitUnquoted(c.text[strings.LastIndexByte(c.text, '\n')+1:])
	cellsAfter := r.width - c.column - 1
	if c.column+len(t.splitUnquoted(first)) < t.width(r) || len(last) < 2 || len(last)+cellsAfter < t.width(r) {
		return false
	}

	// An answer can contain separators too, as in min(a,b), but what precedes them is no ID.
	if t.idColumn >= len(last) {
		return true
	}
	id := last[t.idColumn]
	return strings.TrimSpace(id) != "" && !strings.ContainsAny(id, "(<>=/\"") && !answerHintPattern().MatchString(id)
}

// splitUnquoted splits a line into cells. A separator before a space is prose, unless the headings are spaced too.
func (t *table) splitUnquoted(line string) []string {
	separator := string(t.separator)
	if !t.isSpaced {
		line = strings.ReplaceAll(line, separator+" ", " ")
	}
	return strings.Split(line, separator)
}

// hasSpacedHeadings reports whether a space follows the separator after the first heading.
func (l layout) hasSpacedHeadings() bool {
	return len(l.header.cells) > 0 && strings.Contains(l.text, l.header.cells[0].text+string(l.separator)+" ")
}
