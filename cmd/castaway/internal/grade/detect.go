package grade

import (
	"encoding/json"
	"slices"
	"strings"
)

var (
	htmlHeading = lazyRegexp(`(?i)<th\b[^<>]*>([^<]*)`)
	jsonStart   = lazyRegexp(`^\s*[\[{]`)
)

// isExport reports whether markup is a table in HTML or JSON, which learning platforms offer next to CSV. We can't read
// those, but they mustn't pass for one student's work. Mail uses tables for layout, so the headings matter.
func isExport(markup string) bool {
	isUsual := func(match []string) bool { return kindOf(match[1]) != otherHeading }
	headings := htmlHeading().FindAllStringSubmatch(markup, -1)
	return jsonStart().MatchString(markup) || slices.ContainsFunc(headings, isUsual)
}

func isMarkup(source string) bool {
	return strings.HasPrefix(strings.TrimSpace(source), "<") || json.Valid([]byte(source))
}

var answerLabel = lazyRegexp(`(?i)^(link|url|answer|solution):?$`)

// isTable reports whether a document that isn't known to be a table appears to hold the rows of several students.
func isTable(d document) bool {
	if d.err != nil {
		return false
	}
	if isMarkup(d.source) {
		return containsAnswer(d.source) && isExport(d.source)
	}

	if l, ok := findHeader(d.source, usualRank); ok && len(l.header.cells) > 1 {
		// One student's "ID,anna" followed by "Link,…" isn't a table, but "Name,Link" followed by "Anna,…" is.
		rows, hasAnswer := l.top()
		if hasAnswer {
			first := rows[len(rows)-1]
			fitsHeader := first.width == l.header.width || l.header.bestKind() == identifier
			if fitsHeader && !answerLabel().MatchString(first.at(0)) {
				return true
			}
		} else if hasExtension(d.name, ".csv", ".tsv") && slices.ContainsFunc(rows, row.mightHoldAnswer) {
			return true
		}
	}
	return slices.ContainsFunc(possibleSheets(d.source), sheet.hasRegularRows)
}

// hasRegularRows reports whether the first answer is in a row that has the same shape as others, which prose rarely
// does. The CSV reader drops the space after a separator, so we look for it in the text.
func (s sheet) hasRegularRows() bool {
	rows, hasAnswer := s.top()
	if !hasAnswer {
		return false
	}
	first := rows[len(rows)-1]
	countBefore := func(next string) int { return strings.Count(s.text, string(s.separator)+next) }
	isProse := 2*countBefore(" ") >= countBefore("")-countBefore("\n")
	if isProse || first.answerColumn() == first.cells[0].column || strings.Contains(first.cells[0].text, "://") {
		return false
	}

	similar := 0
	for r, err := range s.rows() {
		if err == nil && r.width == first.width && len(r.cells) > 1 {
			similar++
		}
	}
	return similar > 2 || (similar == 2 && !answerLabel().MatchString(first.at(0)))
}
