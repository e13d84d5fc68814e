package intake

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// Limits on a table. Blank rows and the empty cells at the end of a row don't count.
const (
	maxTableBytes = 64 << 20
	maxRows       = 100_000
	maxCells      = 2_000_000
)

// addTables adds a student for each ID in the tables at paths.
func (c *Class) addTables(paths []string) error {
	c.IsFromTable = true
	for _, path := range paths {
		source, err := cli.ReadText(path, nil, maxTableBytes)
		if err != nil {
			return err
		}
		t, err := parseTable(source, c.options)
		if err != nil {
			return cli.FileError(path, err)
		}

		c.addRows(t, path, len(paths) > 1)
	}
	return nil
}

// table is a sheet whose columns for IDs and answers are known.
type table struct {
	layout
	options Options
	// body has the rows below the headings.
	body []row
	// width is that of the widest row.
	width         int
	idColumn      int
	answerColumns []int
	// skipped has the numbers of the lines that might be mistaken for a student's row.
	skipped []string
}

func parseTable(source string, o Options) (*table, error) {
	t := &table{layout: findLayout(source, o), options: o}
	cells := 0
	for r, err := range t.rows() {
		cells += len(r.cells)
		t.width = max(t.width, r.width)
		switch {
		case err != nil:
			return nil, err
		case len(t.body) == maxRows || cells > maxCells:
			return nil, errors.New("the table has more than 100,000 rows or 2,000,000 cells: split it")
		case r.line < t.header.line && slices.ContainsFunc(r.cells, isStudentsAnswer):
			t.skipped = append(t.skipped, strconv.Itoa(r.line))
		case r.line > t.header.line && !slices.Equal(r.cells, t.header.cells): // exports can be concatenated
			t.body = append(t.body, r)
		}
	}

	switch {
	case len(t.body) == 0:
		return nil, errors.New("the table is empty")
	case t.width == 1:
		return nil, errors.New("the table has only one column: separate the columns with commas, semicolons, or tabs")
	}
	if err := t.chooseIDColumn(); err != nil {
		return nil, err
	}
	return t, cmp.Or(t.checkHeadings(), t.chooseAnswerColumns())
}

// checkHeadings returns an error if other headings follow, since the columns below them mean something else.
func (t *table) checkHeadings() error {
	isHeading := func(cell string) bool {
		isSame := func(heading string) bool { return strings.EqualFold(heading, cell) }
		return cell != "" && slices.ContainsFunc(t.header.cells, isSame)
	}
	for _, r := range t.body {
		hasHeadings := isHeading(r.at(t.idColumn)) || len(r.columns(isHeading)) > 1
		if hasHeadings && !slices.ContainsFunc(r.cells, isStudentsAnswer) {
			return fmt.Errorf("line %d: a second table with other columns starts here: save it as its own file", r.line)
		}
	}
	return nil
}

// missingID matches what programs write in place of an ID: punctuation, zeros, an error such as #N/A, a long number
// that was rounded, or Microsoft Forms' "anonymous". Rows that share one would pass on the best one.
// It also matches an answer that has slipped into the column.
var missingID = LazyRegexp(`(?i)^([^\pL\pN]*|00+|#?n/a|#\w+[!?]|[0-9][.,][0-9]+e\+[0-9]+|anonymous)$|\n|://`)

// addRows adds the rows of the table at path. Two tables can each have a student number 1, so each is a section
// unless the teacher says otherwise.
func (c *Class) addRows(t *table, path string, isOneOfSeveral bool) {
	suffix, section := "", path
	if isOneOfSeveral {
		suffix = " of " + path
	}
	if c.options.Folders == "students" {
		section = ""
	}

	mightHoldAnswer := func(cell string) bool { return newDocument("", cell).MightHoldAnswer() }
	for _, r := range t.body {
		p := t.part(r, fmt.Sprintf("line %d%s", r.line, suffix))
		id := strings.TrimSpace(escape.ParseCell(r.at(t.idColumn)))
		switch {
		case !missingID().MatchString(id):
			c.add(section, id, p)
		case slices.ContainsFunc(r.cells, mightHoldAnswer):
			p.doubt = fmt.Sprintf("the row has %.40q instead of an ID: fill it in, or choose another --id-column", id)
			c.add(section, p.place, p)
		default:
			t.skipped = append(t.skipped, strconv.Itoa(r.line))
		}
	}

	c.Notes = append(c.Notes, fmt.Sprintf("The IDs are from the column %s%s, and the answers from %s.",
		t.header.format(t.idColumn), suffix, t.header.format(t.answerColumns...)))
	if len(t.skipped) > 0 {
		c.Notes = append(c.Notes, fmt.Sprintf(
			"Skipped %s %s%s, above the headings or with neither an ID nor an answer.",
			english.Plural(len(t.skipped), "line", "lines"), FormatList(t.skipped), suffix))
	}
}

// personalHeading matches the headings of columns in which one student's rows should agree.
var personalHeading = LazyRegexp(`name|mail|section`)

// part returns a student's row as a part of their submission.
func (t *table) part(r row, place string) part {
	p := part{place: place, person: map[string]string{}}
	joined := row{cells: t.joinExtraCells(r)}
	for _, column := range t.answerColumns {
		p.documents = append(p.documents, newDocument(place, joined.at(column)))
	}

	for column, cell := range joined.cells {
		heading := strings.ToLower(t.header.at(column))
		if personalHeading().MatchString(heading) && cell != "" && !slices.Contains(t.answerColumns, column) {
			p.person[heading] = idKey(cell)
		}
		if t.enclosesRow(r, column) {
			p.doubt = place + ": a quote seems to enclose other students' rows: " +
				"remove the stray quotes, or the line breaks in the cell"
		}
	}

	// A separator without quotes shifts the later cells, which could turn part of a name into the ID, or the solution
	// into the student's answer.
	if len(joined.cells) < len(r.cells) && (t.idColumn > 0 || t.options.namesColumns()) {
		p.doubt = place + " has more cells than there are headings: put quotes around cells that contain a separator"
	}
	return p
}

// joinExtraCells returns the cells of r, treating any beyond the last heading as part of the last column.
func (t *table) joinExtraCells(r row) []string {
	last := t.header.width - 1
	if last < 0 || len(r.cells) <= last {
		return r.cells
	}
	return append(r.cells[:last:last], strings.Join(r.cells[last:], string(t.separator)))
}

// enclosesRow reports whether a cell seems to run from a stray quote in one student's row to a stray quote in
// another's. That's valid CSV, so the only sign is that its last line and the cells after it would make a whole row.
func (t *table) enclosesRow(r row, column int) bool {
	_, lastLine, hasLines := strings.CutLast(r.at(column), "\n")
	separator := string(t.separator)
	if !hasLines {
		return false
	}
	if !t.isSpaced(t.header) {
		lastLine = strings.ReplaceAll(lastLine, separator+" ", " ") // prose
	}

	// An answer can contain separators too, as in min(a,b), but what precedes them is no ID.
	cells := strings.Split(lastLine, separator)
	id := cells[min(t.idColumn, len(cells)-1)]
	return len(cells) > max(1, column+t.header.width-r.width) && id != "" && !strings.ContainsAny(id, `()<>="`)
}
