package logtable

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/castaway-kv/castaway/internal/lists"
)

var (
	// rowLabel matches what may precede a row's terms, such as "S1:", "S1", "(a)" or "server 1:".
	rowLabel = regexp.MustCompile(`^([^:*@]*:|[Ss]\d\b|\(\pL\))`)
	// termsInLabel matches a supposed label that contains terms, as in "1 1 2 commit: 2".
	termsInLabel = regexp.MustCompile(`^[\[\d]+[\s,]+[^:]|\d[\s,]+\d`)
	// memberLabel matches a label that is the name of a member, and captures that name's number.
	memberLabel = regexp.MustCompile(`^[Ss](\d+)\b`)
	// indexLabel matches what precedes the indexes in a header, such as "index" or "log index:".
	indexLabel = regexp.MustCompile(`(?i)^(log )?(index(es)?|indices|idx|positions?|slots?)\b:?`)
	// markdownRule matches the line below the header of a Markdown table.
	markdownRule = regexp.MustCompile(`^[\s|:]*--[\s:+-]*\|[\s|:+-]*$`)
	// codeFence matches the line above or below a block of code in Markdown.
	codeFence = regexp.MustCompile("^\\s*(```|~~~)[`~]*\\s*\\pL*\\s*$")
	// gap matches a blank between two terms within a cell.
	gap = regexp.MustCompile(`\d( *\t *\t\s*|\s*,\s*,[\s,]*|[\s,]+_[\s,_]+)\d`)
)

// row is a log or a header, before its terms are parsed.
type row struct {
	label string
	// cells is the text after the label. If the table has no columns, there is at most one cell.
	cells []string
	// hasColumns is set if the line was split into cells, even if they are empty.
	hasColumns bool
	// isAboveRule is set for the first row of a Markdown table.
	isAboveRule bool
}

// splitRows divides text into rows without deciding what they mean.
func splitRows(text string) (rows []row, err error) {
	text = strings.ReplaceAll(text, `"`, " ") // some spreadsheets quote every cell
	lines := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("\n\r\v\u2028", r) })
	lines = slices.DeleteFunc(lines, codeFence.MatchString)
	separator := findSeparator(lines)
	lines = slices.DeleteFunc(lines, func(line string) bool {
		return isBlank(line) && (separator != "\t" || !strings.Contains(line, "\t"))
	})

	if nonBlank := lists.Without(lines, isBlank); len(nonBlank) == 1 {
		return splitSingleLine(nonBlank[0])
	}
	for i, line := range lines {
		switch {
		case i == 1 && markdownRule.MatchString(line):
			rows[0].isAboveRule = true
		case separator == "":
			rows = append(rows, row{cells: []string{line}})
		default:
			rows = append(rows, row{cells: strings.Split(line, separator), hasColumns: true})
		}
	}

	cutLabels(rows)
	if (separator == "|" || separator == ";") && slices.ContainsFunc(rows, row.hasSeveralLogs) {
		return nil, cmp.Or(checkFirstWords(rows),
			errors.New("a line seems to have several logs: put each log on its own line, or all on one line"))
	}
	return rows, nil
}

// splitSingleLine returns the rows of a table such as "1 2 | 1 2 | 1 3".
func splitSingleLine(line string) (rows []row, err error) {
	if strings.Contains(line, "|") && strings.Contains(line, ";") {
		return nil, errors.New("separate the logs with either | or ; but not both")
	}
	for text := range strings.SplitSeq(strings.ReplaceAll(line, ";", "|"), "|") {
		rows = append(rows, row{cells: []string{text}})
	}
	cutLabels(rows)
	return rows, nil
}

// findSeparator returns what separates the cells of a table with several lines, or "" if it has no columns.
func findSeparator(lines []string) string {
	for _, separator := range []string{"|", ";", "\t", ","} {
		hasSeparator := func(line string) bool { return strings.Contains(strings.TrimSpace(line), separator) }
		if slices.ContainsFunc(lines, hasSeparator) {
			return separator
		}
	}
	return ""
}

// cutLabels moves each row's label out of its cells, and removes the empty columns on either side of the labels.
func cutLabels(rows []row) {
	cutEmptyColumns(rows)

	hasLabelColumn := false
	for i := range rows {
		r := &rows[i]
		if len(r.cells) == 0 {
			continue
		}

		first := strings.TrimSpace(r.cells[0])
		if r.label = indexLabel.FindString(first); r.label == "" {
			r.label = rowLabel.FindString(first)
		}
		if termsInLabel.MatchString(r.label) {
			r.label = ""
		}

		r.cells[0] = first[len(r.label):]
		if r.label != "" && r.cells[0] == "" && r.hasColumns {
			r.cells = r.cells[1:]
			hasLabelColumn = true
		}
	}

	for i, r := range rows {
		if hasLabelColumn && r.label == "" && len(r.cells) > 0 && r.cells[0] == "" {
			rows[i].cells = r.cells[1:]
		}
	}
	cutEmptyColumns(rows)
}

// cutEmptyColumns removes the leading columns that are empty in every row.
func cutEmptyColumns(rows []row) {
	margin := MaxTextBytes
	for _, r := range rows {
		if first := slices.IndexFunc(r.cells, func(cell string) bool { return !isBlank(cell) }); first >= 0 {
			margin = min(margin, first)
		}
	}
	for i, r := range rows {
		rows[i].cells = r.cells[min(margin, len(r.cells)):]
	}
}

// words returns the terms and marks of r.
func (r row) words() []string { return splitWords(strings.Join(r.cells, " ")) }

// hasGap reports whether a term follows an empty cell.
func (r row) hasGap() bool {
	isAfterBlank := false
	for _, cell := range r.cells {
		if gap.MatchString(cell) || (isAfterBlank && countTerms(cell) > 0) {
			return true
		}
		isAfterBlank = isAfterBlank || isBlank(cell)
	}
	return false
}

// hasSeveralLogs reports whether r looks like "1 2 | 1 3", where the separator can't be between the cells of one log.
func (r row) hasSeveralLogs() bool {
	logs := lists.Without(r.cells, func(cell string) bool {
		return isBlank(cell) || strings.HasPrefix(strings.TrimSpace(cell), leaderMark)
	})
	return len(logs) > 1 && slices.ContainsFunc(logs, func(cell string) bool { return countTerms(cell) > 1 })
}

// punctuation removes commas and brackets. The space before the leader's mark splits "4@5" into two words.
var punctuation = strings.NewReplacer(",", " ", "[", " ", "]", " ", leaderMark, " "+leaderMark)

func splitWords(text string) []string { return strings.Fields(punctuation.Replace(text)) }

func countTerms(cell string) (n int) {
	for _, word := range splitWords(cell) {
		if unicode.IsDigit(rune(word[0])) {
			n++
		}
	}
	return n
}

func isBlank(text string) bool { return strings.TrimSpace(text) == "" }
