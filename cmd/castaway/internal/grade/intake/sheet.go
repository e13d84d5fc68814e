package intake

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

// separators are in order of preference. A comma is the most likely of them to be part of a cell.
const separators = "\t;|,"

// separatorLine is the first line with which a file can tell Excel its separator.
var separatorLine = LazyRegexp(`(?i)^"?sep=([^\n"])"?[,;\t]*\n`)

// possibleSheets returns the ways in which text could be split into cells.
func possibleSheets(text string) (sheets []sheet) {
	if m := separatorLine().FindStringSubmatch(text); m != nil {
		return []sheet{{text[len(m[0])-1:], []rune(m[1])[0]}} // keeping the newline keeps the line numbers
	}
	for _, separator := range separators {
		if strings.ContainsRune(text, separator) {
			sheets = append(sheets, sheet{text, separator})
		}
	}
	return sheets
}

// row is a row of a sheet that isn't blank.
type row struct {
	line int
	// cells have no surrounding spaces. They omit the empty cells at the end, of which a sheet can have millions.
	cells []string
	// width is the number of columns, including those empty ones.
	width int
	// labels is the number of cells that could be headings, which an email address in a title can't.
	labels int
}

// at returns the cell in a column, which counts from 0.
func (r row) at(column int) string {
	if column < len(r.cells) {
		return r.cells[column]
	}
	return ""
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
			limited.N = int64(blankLines + MaxSubmissionBytes)

			fields, err := reader.Read()
			switch {
			case limited.N == 0 && source.Len() > 0:
				line := 1 + strings.Count(s.text[:start], "\n") + blankLines
				yield(row{}, fmt.Errorf("line %d: the row is longer than 1 MiB, or a quote is never closed", line))
				return
			case errors.Is(err, io.EOF):
				return
			case err != nil:
				yield(row{}, fmt.Errorf("%w: export the table again, with quotes around its cells", err))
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
	filled, labels := 0, 0
	for i := range fields {
		if fields[i] = strings.TrimSpace(fields[i]); fields[i] != "" {
			filled = i + 1
			if !strings.Contains(fields[i], "@") {
				labels++
			}
		}
	}
	return row{cells: slices.Clone(fields[:filled]), width: len(fields), labels: labels}
}
