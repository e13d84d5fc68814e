package terminal

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// tableIndent sets a table off from the text around it, and columnGap separates its columns.
const (
	tableIndent = "  "
	columnGap   = "  "
)

// Table prints rows with their columns aligned left, below a header unless that is nil. Only the last column is
// wrapped, so that is the place for sentences.
func (p *Printer) Table(header []string, rows [][]string) {
	header, rows = escapeRow(header), lists.Map(rows, escapeRow)
	widths := columnWidths(header, rows)
	printRow := func(row []string, style Style) {
		last := len(row) - 1
		label := tableIndent
		for i, cell := range row[:last] {
			label += fmt.Sprintf("%-*s", widths[i], cell) + columnGap
		}
		if row[last] == "" {
			label = strings.TrimRight(label, " ")
		}
		p.Item(Span{label, style}, Span{row[last], style})
	}

	if len(header) > 0 {
		printRow(header, Routine)
	}
	for _, row := range rows {
		printRow(row, Plain)
	}
}

// Numbers prints a table whose first column has names, and whose other columns are aligned right.
func (p *Printer) Numbers(header []string, rows [][]string) {
	header, rows = escapeRow(header), lists.Map(rows, escapeRow)
	widths := columnWidths(header, rows)
	formatRow := func(row []string) string {
		line := fmt.Sprintf("%-*s", widths[0], row[0])
		for i := 1; i < len(row); i++ {
			line += columnGap + fmt.Sprintf("%*s", widths[i], row[i])
		}
		return line
	}

	p.writeLine(p.paint(Span{formatRow(header), Strong}))
	for _, row := range rows {
		p.writeLine(formatRow(row))
	}
}

// escapeRow keeps each cell on one line, so that a value can't pass for another row.
func escapeRow(row []string) []string { return lists.Map(row, escape.Line) }

// columnWidths returns the number of characters of the longest cell in each column.
func columnWidths(header []string, rows [][]string) map[int]int {
	widths := map[int]int{}
	for _, row := range slices.Concat([][]string{header}, rows) {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	return widths
}
