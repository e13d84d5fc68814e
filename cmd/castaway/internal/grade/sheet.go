package grade

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
)

// sheet is the text of a table, together with the separator that splits its rows into cells.
type sheet struct {
	text      string
	separator rune
}

const separators = ",;\t|"

// separatorLine is the first line with which a file can tell Excel its separator.
var separatorLine = lazyRegexp(`(?i)^"?sep=([^\n"])"?[,;\t]*\n`)

// possibleSheets returns the ways in which text could be split into cells.
func possibleSheets(text string) (sheets []sheet) {
	if m := separatorLine().FindStringSubmatch(text); m != nil {
		return []sheet{{text[len(m[0])-1:], []rune(m[1])[0]}} // keeping the newline keeps the line numbers
	}
	for _, separator := range separators {
		sheets = append(sheets, sheet{text, separator})
	}
	return sheets
}

// row is a row of a sheet that isn't blank.
type row struct {
	line int
	// cells omits the empty cells, of which a spreadsheet can export millions.
	cells []cell
	// width is the number of columns, including the empty ones.
	width int
}

type cell struct {
	// column counts from 0.
	column int
	text   string
}

// at returns the text in a column, without surrounding spaces.
func (r row) at(column int) string {
	compare := func(c cell, column int) int { return c.column - column }
	if i, ok := slices.BinarySearchFunc(r.cells, column, compare); ok {
		return strings.TrimSpace(r.cells[i].text)
	}
	return ""
}

// answerColumn returns the first column that contains an answer, or -1.
func (r row) answerColumn() int {
	if i := slices.IndexFunc(r.cells, func(c cell) bool { return containsAnswer(c.text) }); i >= 0 {
		return r.cells[i].column
	}
	return -1
}

// rows yields the rows that aren't blank. It stops after an error.
func (s sheet) rows() iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		source := strings.NewReader(s.text)
		limited := &io.LimitedReader{R: source}
		reader := csv.NewReader(limited)
		reader.Comma = s.separator
		reader.FieldsPerRecord = -1
		reader.TrimLeadingSpace = s.separator != '\t'
		reader.ReuseRecord = true

		for {
			// The CSV reader needs about 100 bytes for each cell of a row, so a row's length must be limited.
			start := int(reader.InputOffset())
			blankLines := len(s.text[start:]) - len(strings.TrimLeft(s.text[start:], "\n"))
			limited.N = int64(blankLines + maxSubmissionBytes)

			fields, err := reader.Read()
			switch {
			case limited.N == 0 && source.Len() > 0:
				line := 1 + strings.Count(s.text[:start], "\n") + blankLines
				err = fmt.Errorf("line %d: the row is longer than %d MiB, or a quote in it is never closed",
					line, maxSubmissionBytes>>20)
			case errors.Is(err, io.EOF):
				return
			case err != nil:
				err = fmt.Errorf("%w: export the table again, with quotes around its cells", err)
			}
			if err != nil {
				yield(row{}, err)
				return
			}

			r := newRow(fields)
			r.line, _ = reader.FieldPos(0)
			if len(r.cells) > 0 && !yield(r, nil) {
				return
			}
		}
	}
}

func newRow(fields []string) row {
	r := row{width: len(fields)}
	for column, field := range fields {
		// Under the wrong separator, an empty row is one cell full of the right one.
		if strings.TrimSpace(strings.Trim(field, separators+" ")) != "" {
			r.cells = append(r.cells, cell{column, field})
		}
	}
	return r
}

// maxTitleRows limits the search for the headings and the first answer.
const maxTitleRows = 1000

// top returns the rows up to the first answer, which is in the last of them if hasAnswer is set. A title can contain a
// link too, so rows with a single cell don't count. An error ends the rows, since the separator might be wrong.
func (s sheet) top() (rows []row, hasAnswer bool) {
	size := 0
	for r, err := range s.rows() {
		size += len(r.cells)
		if err != nil || len(rows) == maxTitleRows || size > maxCells/10 {
			break
		}
		rows = append(rows, r)
		if len(r.cells) > 1 && r.answerColumn() >= 0 {
			return rows, true
		}
	}
	return rows, false
}
