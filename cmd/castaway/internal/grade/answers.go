package grade

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
)

var (
	// teacherHeading matches the columns in which a quiz's export or the teacher gives the solution.
	teacherHeading = lazyRegexp(`^((correct|right|model|expected|sample|example|reference|official)` +
		`(answer|response|solution|link|rule)s?|expected|(answer|solution)key|musterlösung|richtigeantwort` +
		`|(teacher|instructor|grader)('?s)?(answer|solution|feedback|comment|note)s?)$`)
	// answerHeading matches the usual columns for a student's work. "Solution" could be either kind.
	answerHeading = lazyRegexp(
		`^(student('?s)?|first|second|third|final|question|q)?(answer|attempt|link|response|submission|try|url)s?$`)
)

// chooseAnswerColumns decides which columns to grade. flags holds the values of --answer-column.
func (t *table) chooseAnswerColumns(flags []string) error {
	for _, flag := range flags {
		columns := t.header.columnsNamed(flag)
		if number, err := strconv.Atoi(flag); err == nil && number > 0 && len(columns) == 0 {
			columns = []int{number - 1}
		}
		if len(columns) != 1 {
			return fmt.Errorf("%s the heading %q: pass another heading, or the column's number, to --answer-column",
				english.Count(len(columns), "column")+english.Plural(len(columns), " has", " have"), flag)
		}
		t.answerColumns = append(t.answerColumns, columns[0])
	}

	if len(flags) == 0 {
		t.teacherColumns = slices.DeleteFunc(t.header.columnsMatching(teacherHeading()),
			func(column int) bool { return column == t.idColumn })
	}
	return nil
}

// isGraded reports whether a column is searched for the students' answers.
func (t *table) isGraded(column int) bool {
	if len(t.answerColumns) > 0 {
		return slices.Contains(t.answerColumns, column)
	}
	_, isTeachers := slices.BinarySearch(t.teacherColumns, column)
	return column != t.idColumn && !isTeachers
}

// gradedCells returns the cells of r that count as the student's work.
func (t *table) gradedCells(r row) []cell {
	return slices.DeleteFunc(slices.Clone(t.joinExtraCells(r)), func(c cell) bool { return !t.isGraded(c.column) })
}

// answerSummary describes the answers in one column.
type answerSummary struct {
	// questions holds what the column answers, as document.questions names it.
	questions map[string]bool
	// first is the first answer, and copies is the number of rows that have the same.
	first  string
	copies int
}

func (t *table) summarizeAnswers() map[int]*answerSummary {
	summaries := map[int]*answerSummary{}
	for _, r := range t.students {
		for _, c := range t.gradedCells(r) {
			for _, question := range newDocument("", c.text).questions() {
				if summaries[c.column] == nil {
					summaries[c.column] = &answerSummary{questions: map[string]bool{}, first: c.text}
				}
				summaries[c.column].questions[question] = true
			}
			if s := summaries[c.column]; s != nil && s.first == c.text {
				s.copies++
			}
		}
	}
	return summaries
}

// checkAnswerColumns returns an error if a graded column might contain the teacher's solution, which would earn
// everybody a yes. No list of headings can rule that out, so we look for two columns that answer the same question.
func (t *table) checkAnswerColumns() error {
	if len(t.answerColumns) > 0 {
		return nil
	}

	summaries := t.summarizeAnswers()
	usual := t.header.columnsMatching(answerHeading())
	rivals := map[string][]int{} // the columns that answer each question, or look as if they should
	for _, column := range slices.Sorted(maps.Keys(summaries)) {
		for question := range summaries[column].questions {
			rivals[question] = append(rivals[question], column)
		}
	}
	unanswered := slices.DeleteFunc(slices.Clone(usual), func(column int) bool { return summaries[column] != nil })

	mightBeTeachers := func(column int) bool {
		isSameForAll := summaries[column].copies == len(t.students) && len(t.students) > 1
		return isSameForAll || !slices.Contains(usual, column)
	}
	for _, question := range slices.Sorted(maps.Keys(rivals)) {
		columns := rivals[question]
		if len(columns)+len(unanswered) > 1 && slices.ContainsFunc(columns, mightBeTeachers) {
			return t.askForAnswerColumns(slices.Concat(columns, unanswered))
		}
	}
	return nil
}

func (t *table) askForAnswerColumns(columns []int) error {
	var names []string
	for _, column := range slices.Sorted(slices.Values(columns)) {
		if heading := t.header.at(column); heading != "" {
			names = append(names, syntax.Quote(heading))
		} else {
			names = append(names, strconv.Itoa(column+1))
		}
	}
	return fmt.Errorf("one of the columns %s might contain a solution that isn't the students' work: "+
		"pass --answer-column for each column that should be graded", formatList(names))
}
