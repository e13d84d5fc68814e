package grade

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/internal/text"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// Limits on a table. Blank rows and empty cells don't count.
const (
	maxTableBytes = 64 << 20
	maxRows       = 100_000
	maxCells      = 2_000_000
)

// addTable adds a student for each ID in the table at path. isOneOfSeveral adds the path to the summary's notes.
func (c *class) addTable(path string, flags columnFlags, isOneOfSeveral bool) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	source, err := text.Read(file, maxTableBytes)
	if err != nil {
		return err
	}

	t, err := parseTable(source, flags)
	if err != nil {
		return err
	}

	suffix := ""
	if isOneOfSeveral {
		suffix = " of " + path
	}
	for _, r := range t.students {
		p := t.part(r, fmt.Sprintf("line %d%s", r.line, suffix))
		if t.isLocalID(t.id(r)) {
			p.idScope = path
		}
		c.add(t.id(r), p)
	}
	c.notes = append(c.notes, fmt.Sprintf("The IDs are from %s%s.", t.describeIDColumn(), suffix))
	for _, column := range t.teacherColumns {
		c.notes = append(c.notes, fmt.Sprintf("Ignored the column %s%s, which isn't the students' work.",
			syntax.Quote(t.header.at(column)), suffix))
	}
	if len(t.skipped) > 0 {
		c.notes = append(c.notes, fmt.Sprintf("Skipped %s %s%s, with neither a student's ID nor an answer.",
			english.Plural(len(t.skipped), "line", "lines"), formatList(t.skipped), suffix))
	}
	return nil
}

// table is a sheet in which every row has been attributed to a student.
type table struct {
	layout
	students []row
	// skipped has the line numbers of remarks below the headings, such as a total.
	skipped []string
	// The names and email addresses in these columns reveal two people who gave the same ID.
	personColumns map[personDetail][]int
	// teacherColumns contain solutions that aren't the students' work.
	teacherColumns []int
	// answerColumns are the only ones to grade, if the teacher has chosen any.
	answerColumns []int
	// isSpaced is set if the table has a space after its separators.
	isSpaced bool
}

func parseTable(source string, flags columnFlags) (*table, error) {
	l, err := findLayout(source, flags.id)
	if err != nil {
		return nil, err
	}
	t := &table{layout: l, isSpaced: l.hasSpacedHeadings(), personColumns: map[personDetail][]int{}}
	if err := t.chooseAnswerColumns(flags.answers); err != nil {
		return nil, err
	}
	if !l.isChosen {
		for detail, pattern := range detailHeadings {
			t.personColumns[detail] = l.header.columnsMatching(pattern())
		}
	}

	var rows []row
	cells := 0
	for r, err := range l.rows() {
		cells += len(r.cells)
		switch {
		case err != nil:
			return nil, err
		case len(rows) == maxRows || cells > maxCells:
			return nil, fmt.Errorf("the table has more than %s rows or %s cells: split it",
				english.Number(maxRows), english.Number(maxCells))
		case r.line > l.header.line:
			rows = append(rows, r)
		}
	}

	if err := t.addRows(rows); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(t.students, func(r row) bool { return row{cells: t.gradedCells(r)}.mightHoldAnswer() }) {
		return nil, errors.New("no row contains a link or an answer: export the students' responses, " +
			"with each link's address as the text of its cell")
	}
	return t, cmp.Or(t.checkIDColumn(), t.checkAnswerColumns())
}

func (r row) mightHoldAnswer() bool {
	return slices.ContainsFunc(r.cells, func(c cell) bool {
		return strings.Contains(c.text, "://") || len(findLinks(c.text)) > 0 || answerHintPattern().MatchString(c.text)
	})
}

func (t *table) id(r row) string { return strings.TrimSpace(escape.ParseCell(r.at(t.idColumn))) }

func (t *table) describeIDColumn() string {
	if heading := t.header.at(t.idColumn); heading != "" {
		return "the column " + syntax.Quote(heading)
	}
	if t.header.line == 0 {
		return fmt.Sprintf("column %d of a table without headings", t.idColumn+1)
	}
	return fmt.Sprintf("column %d", t.idColumn+1)
}

func (t *table) addRows(rows []row) error {
	// A remark can be in the ID column, where it differs from a student who handed in nothing by having several words.
	idsHaveSpaces := slices.ContainsFunc(rows, func(r row) bool {
		return len(r.cells) > 1 && strings.Contains(t.id(r), " ")
	})

	for _, r := range rows {
		id := t.id(r)
		couldBeID := id != "" && (idsHaveSpaces || !strings.Contains(id, " "))
		isRuler := !slices.ContainsFunc(r.cells, func(c cell) bool { return alphanumeric().MatchString(c.text) })
		isRemark := isRuler || (len(r.cells) == 1 && !couldBeID)
		switch {
		case slices.Equal(r.cells, t.header.cells): // two exports were concatenated
		case isRemark && !r.mightHoldAnswer():
			t.skipped = append(t.skipped, strconv.Itoa(r.line))
		default:
			if err := t.checkRow(r); err != nil {
				return fmt.Errorf("line %d: %w", r.line, err)
			}
			t.students = append(t.students, r)
		}
	}
	return nil
}

var (
	alphanumeric = lazyRegexp(`[\pL\pN]`)
	// roundedNumber is what a spreadsheet makes of a long numeric ID.
	roundedNumber = lazyRegexp(`^[0-9][.,][0-9]+E\+[0-9]+$`)
	// swallowedRow is a later line of a cell that has a tab between two words.
	swallowedRow = lazyRegexp(`\n[^\n]*\S\t`)
	timestamp    = lazyRegexp(`[0-9]:[0-9]{2}|^[0-9]{1,4}[./-][0-9]{1,2}[./-][0-9]{2,4}$`)
)

// checkRow returns an error if r can't be attributed to a student.
func (t *table) checkRow(r row) error {
	id := t.id(r)
	hasSwallowedRow := slices.ContainsFunc(r.cells, func(c cell) bool { return swallowedRow().MatchString(c.text) })
	skipsColumns := len(t.teacherColumns)+len(t.answerColumns) > 0
	switch {
	case id == "":
		return fmt.Errorf("the row has no ID in %s: fill it in, delete the row, or choose another --id-column",
			t.describeIDColumn())
	case len(findLinks(id)) > 0 || strings.Contains(id, "\n"):
		return fmt.Errorf("%s contains an answer instead of an ID: check the row's separators and quotes",
			t.describeIDColumn())
	case t.repeatsHeadings(r):
		return errors.New("a second table with other columns starts here: save it as its own file")
	case roundedNumber().MatchString(id):
		return fmt.Errorf("a spreadsheet has rounded the ID to %s: format the column as text and export it again", id)
	case t.separator == '\t' && hasSwallowedRow:
		// Some programs quote the cells of TSV and some don't, so one student's quote could swallow the next rows.
		return errors.New("a quote in this row seems to enclose other rows: export the table as CSV")
	case slices.ContainsFunc(r.cells, func(c cell) bool { return c.column < t.width(r)-1 && t.enclosesRow(r, c) }):
		return errors.New(strayQuoteProblem)
	case t.hasExtraCells(r) && (t.idColumn > 0 || t.idKind() == personName || skipsColumns):
		return errors.New("the row has more cells than there are headings: put quotes around cells with a separator")
	}
	return nil
}

func (t *table) idKind() headingKind { return kindOf(t.header.at(t.idColumn)) }

func (t *table) repeatsHeadings(r row) bool {
	heading := t.header.at(t.idColumn)
	return t.idKind() == identifier && len(r.columnsNamed(heading)) > 0 && r.answerColumn() < 0
}

// hasExtraCells reports whether r continues beyond the last heading, because a separator in it isn't quoted.
func (t *table) hasExtraCells(r row) bool {
	return t.header.width > 0 && r.cells[len(r.cells)-1].column >= t.header.width
}

// joinExtraCells returns the cells of r, treating any extra ones as part of the last column.
func (t *table) joinExtraCells(r row) []cell {
	if !t.hasExtraCells(r) {
		return r.cells
	}

	last := t.header.width - 1
	i := slices.IndexFunc(r.cells, func(c cell) bool { return c.column >= last })
	var texts []string
	for _, c := range r.cells[i:] {
		texts = append(texts, c.text)
	}
	return append(r.cells[:i:i], cell{last, strings.Join(texts, string(t.separator))})
}

// checkIDColumn returns an error if the column that we picked by its heading turns out not to identify students.
func (t *table) checkIDColumn() error {
	if t.isChosen {
		return nil
	}
	if t.holdsRowNumbers() {
		return t.askForColumn(t.describeIDColumn() + " seems to number the rows instead of identifying the students")
	}

	seen := map[string]bool{}
	for _, r := range t.students {
		id := t.id(r)
		if t.idKind() != identifier && timestamp().MatchString(id) {
			return t.askForColumn(t.describeIDColumn() + " contains times instead of IDs")
		}
		if seen[idKey(id)] && t.mightBeShared(id) {
			return t.askForColumn(fmt.Sprintf("%s occurs twice in %s and might be two students",
				syntax.Quote(id), t.describeIDColumn()))
		}
		seen[idKey(id)] = true
	}
	return nil
}

// mightBeShared reports whether two students could have the same ID. They can share a name, and Microsoft Forms gives
// everybody the email address "anonymous".
func (t *table) mightBeShared(id string) bool {
	return (t.idKind() == personName || t.idKind() == emailAddress) && !strings.Contains(id, "@")
}

// isLocalID reports whether an ID could mean another student in another table, as a position in a class list does.
func (t *table) isLocalID(id string) bool {
	const maxPosition = 999
	n, err := strconv.Atoi(id)
	return !t.isChosen && (t.mightBeShared(id) || (err == nil && n <= maxPosition))
}

// holdsRowNumbers reports whether the ID column counts the responses, as "ID" does in Microsoft Forms, while another
// column could identify the students.
func (t *table) holdsRowNumbers() bool {
	heading := t.header.at(t.idColumn)
	if !strings.EqualFold(heading, "id") || len(t.header.cells) <= 2 {
		return false
	}

	// Deleted responses leave gaps and the rows might be sorted, but no number repeats and none is large.
	maxDeleted := 50
	if slices.ContainsFunc(t.students[0].cells, func(c cell) bool { return timestamp().MatchString(c.text) }) {
		maxDeleted = 1000 // a form keeps counting from one year to the next
	}
	seen := map[int]bool{}
	for _, r := range t.students {
		n, err := strconv.Atoi(t.id(r))
		if err != nil || seen[n] || n > len(t.students)+maxDeleted {
			return false
		}
		seen[n] = true
	}

	// A table that a teacher made for castaway grade has the heading "id", and perhaps a name.
	return heading != "id" || len(t.header.columnsOfKind(emailAddress)) > 0
}

// part returns a student's row as a part of their submission.
func (t *table) part(r row, place string) part {
	p := part{place: place, person: map[personDetail]string{}}
	for detail, columns := range t.personColumns {
		if len(columns) > 0 && r.at(columns[0]) != "" {
			p.person[detail] = idKey(r.at(columns[0]))
		}
	}

	// In the last column, any student could type what looks like another row, and that mustn't stop the grading.
	if t.enclosesRow(r, r.cells[len(r.cells)-1]) {
		p.doubt = place + ": " + strayQuoteProblem
	}

	p.read = func() (documents []document, _ error) {
		for _, c := range t.gradedCells(r) {
			documents = append(documents, newDocument(place, c.text))
		}
		return documents, nil
	}
	return p
}
