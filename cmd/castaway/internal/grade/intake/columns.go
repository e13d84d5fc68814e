package intake

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// columns returns the columns of r whose cell matches.
func (r row) columns(matches func(cell string) bool) (columns []int) {
	for column, cell := range r.cells {
		if matches(cell) {
			columns = append(columns, column)
		}
	}
	return columns
}

// findColumn returns the column that a flag's value names. Letter case matters only if it tells two columns apart.
func (t *table) findColumn(flag, value string) (int, error) {
	columns := t.header.columns(func(heading string) bool { return heading == value })
	if len(columns) == 0 {
		columns = t.header.columns(func(heading string) bool { return idKey(heading) == idKey(value) })
	}
	number, _ := strconv.Atoi(value) // 0 for a heading

	switch {
	case len(columns) == 1:
		return columns[0], nil
	case number > 0 && number <= t.width:
		return number - 1, nil
	case len(columns) > 1:
		return 0, t.ask(flag, fmt.Sprintf("several columns have the heading %q", value))
	}
	return 0, t.ask(flag, fmt.Sprintf("there is no column %q", value))
}

// chooseIDColumn picks the column that the flag names, or else the only one with one of the idHeadings.
func (t *table) chooseIDColumn() (err error) {
	columns := t.header.columns(isIDHeading)
	switch {
	case t.options.IDColumn != "":
		t.idColumn, err = t.findColumn("--id-column", t.options.IDColumn)
	case len(columns) == 0:
		err = t.ask("--id-column", "no column has a usual heading for the students' IDs")
	case len(columns) > 1:
		err = t.ask("--id-column", "the IDs could be in any of the columns "+t.header.format(columns...))
	default:
		t.idColumn = columns[0]
	}
	return err
}

// chooseAnswerColumns picks the columns that the flags name, or else the only one with answers.
func (t *table) chooseAnswerColumns() error {
	const flag = "--answer-column"
	for _, value := range t.options.AnswerColumns {
		column, err := t.findColumn(flag, value)
		if err != nil {
			return err
		}
		t.answerColumns = append(t.answerColumns, column)
	}
	if len(t.answerColumns) > 0 {
		return nil
	}

	answers := t.findCells(Document.hasAnswer)
	t.answerColumns = slices.Sorted(maps.Keys(answers))
	if len(answers) == 0 {
		return t.ask(flag, "no column contains a link to homework or another answer")
	}
	if len(answers) > 1 {
		return t.ask(flag, "there are answers in the columns "+t.header.format(t.answerColumns...)+
			", and only the students' own should be graded (repeat the flag for several)")
	}

	// If no student's work is recognizable, the only column with answers can be a quiz's solution, which would earn
	// everybody a yes. Then it has just one answer, and another column is where the work would be.
	if column := t.answerColumns[0]; len(slices.Compact(answers[column])) == 1 {
		rivals := slices.AppendSeq(t.header.columns(workHeading().MatchString),
			maps.Keys(t.findCells(Document.MightHoldAnswer)))
		if slices.ContainsFunc(rivals, func(rival int) bool { return rival != column }) {
			return t.ask(flag, "the only answer, in the column "+t.header.format(column)+", might be your solution")
		}
	}
	return nil
}

// workHeading matches the usual headings for the students' work. It never selects a column.
var workHeading = LazyRegexp(`(?i)answer|response|link`)

// findCells returns the cells that match in each column, apart from the IDs.
func (t *table) findCells(matches func(Document) bool) map[int][]string {
	found := map[int][]string{}
	for _, r := range t.body {
		for column, cell := range t.joinExtraCells(r) {
			if column != t.idColumn && cell != "" && matches(newDocument("", cell)) {
				found[column] = append(found[column], cell)
			}
		}
	}
	return found
}

// format lists the headings that r has for the columns, or the numbers of those that have none.
func (r row) format(columns ...int) string {
	var names []string
	for _, column := range columns {
		name := strconv.Itoa(column + 1)
		if heading := r.at(column); heading != "" {
			name = fmt.Sprintf("%.200q", heading)
		}
		names = append(names, name)
	}
	return FormatList(names)
}

// ask returns an error that lists the headings and names the flag that settles the problem.
func (t *table) ask(flag, problem string) error {
	r := t.header
	if r.line == 0 {
		r = t.widest
	}
	if r.line == 0 {
		return fmt.Errorf("%s: the table has no headings, so pass %s NUMBER, counting from 1", problem, flag)
	}
	return fmt.Errorf("%s: line %d has %s: choose with %s HEADING (or NUMBER, counting from 1)",
		problem, r.line, r.format(r.columns(func(heading string) bool { return heading != "" })...), flag)
}
