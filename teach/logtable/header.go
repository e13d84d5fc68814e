package logtable

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
)

// memberHeading matches the heading of the column with the labels.
var memberHeading = regexp.MustCompile(`(?i)^(server|member|node|replica)s?$`)

// cutHeader separates the logs from the rows that only decorate them. It also returns the entries that the header
// leaves out before its first index. If a row or a column could be either decoration or data, cutHeader returns an
// error, because the wrong choice would change the answers.
func cutHeader(rows []row) (omitted Log, logs []row, err error) {
	rows = removeDecoration(rows)
	if err := checkFirstWords(rows); err != nil {
		return "", nil, err
	}

	switch {
	case startsWithHeader(rows):
		omitted, err = parseHeader(rows[0])
		rows = rows[1:]
	case mightStartWithHeader(rows):
		err = errors.New(`the first row could be a header or a log: begin it with "index:" or with "S1:"`)
	}
	return omitted, rows, cmp.Or(err, checkLabels(rows))
}

// checkFirstWords rejects a row that begins with a word instead of a label, a term, or a mark. Such a row would
// otherwise be blamed for something else, such as the number of logs.
func checkFirstWords(rows []row) error {
	for _, r := range rows {
		words := r.words()
		if r.label != "" || len(words) == 0 || r.isAboveRule || memberHeading.MatchString(words[0]) {
			continue
		}

		first := words[0]
		isMark := first == emptyMark || first == hiddenMark || strings.HasPrefix(first, leaderMark)
		if !isMark && countTerms(first) == 0 {
			return fmt.Errorf(`the row %.40q begins with %.20q, which isn't a term or a label: `+
				`remove the row, or begin it with "index:" for a header or a name such as "S1:" for a log`,
				strings.Join(words, " "), first)
		}
	}
	return nil
}

// checkLabels rejects a column of numbers that might be labels, and a row like "commit: 2" among those of S1, S2, ….
func checkLabels(rows []row) error {
	if mightHaveMemberNumbers(rows) {
		return errors.New("the first column could hold member numbers or terms: label the rows S1, S2, and so on")
	}

	others := lists.Without(rows, func(r row) bool { return memberLabel.MatchString(r.label) })
	if i := slices.IndexFunc(others, row.hasMemberLabel); i >= 0 && len(rows)-len(others) >= MinMembers {
		return fmt.Errorf("the row %.20q might not be a log: label it like the others, or remove it", others[i].label)
	}
	return nil
}

// removeDecoration removes titles and empty rows. It can only do that if labels show which rows are logs, since an
// empty row could otherwise be an empty log.
func removeDecoration(rows []row) []row {
	isEmpty := func(r row) bool { return r.hasColumns && r.label == "" && len(r.words()) == 0 }
	if len(rows) > 0 && rows[0].isAboveRule && isEmpty(rows[0]) {
		rows = rows[1:]
	}

	firstLog := slices.IndexFunc(rows, row.hasMemberLabel)
	if firstLog < 0 || slices.ContainsFunc(rows[firstLog:], func(r row) bool { return r.label == "" && !isEmpty(r) }) {
		return rows
	}
	above := lists.Without(rows[:firstLog], func(r row) bool { return isEmpty(r) || r.isTitle() })
	return append(above, slices.DeleteFunc(rows[firstLog:], isEmpty)...)
}

func (r row) hasMemberLabel() bool { return r.label != "" && !indexLabel.MatchString(r.label) }

// isTitle reports whether r consists of words, without anything that a log could contain.
func (r row) isTitle() bool {
	words := r.words()
	return len(words) > 0 && !strings.ContainsAny(strings.Join(words, ""), "0123456789"+emptyMark+hiddenMark)
}

// startsWithHeader reports whether the first row is labeled as a header, or has no label where a log would need one.
func startsWithHeader(rows []row) bool {
	if len(rows) == 0 || rows[0].hasMemberLabel() {
		return false
	}
	isAboveS1 := len(rows) > 1 && strings.EqualFold(memberLabel.FindString(rows[1].label), Name(0))
	return rows[0].label != "" || rows[0].isAboveRule || isAboveS1
}

// mightStartWithHeader reports whether the first row looks like the indexes above a table from a spreadsheet or a
// slide. In the plain notation, such a row is always a log.
func mightStartWithHeader(rows []row) bool {
	if len(rows) <= MinMembers || rows[0].label != "" || (!rows[0].hasColumns && rows[1].label == "") {
		return false
	}
	indexes := rows[0].words()
	isLonger := func(r row) bool { return countTerms(strings.Join(r.cells, " ")) > len(indexes) }
	return len(indexes) > 1 && isConsecutive(indexes) && !slices.ContainsFunc(rows, isLonger)
}

// mightHaveMemberNumbers reports whether the first column of a spreadsheet counts the rows from 1.
func mightHaveMemberNumbers(rows []row) bool {
	for i, r := range rows {
		if !r.hasColumns || r.label != "" || len(r.cells) == 0 || strings.TrimSpace(r.cells[0]) != strconv.Itoa(i+1) {
			return false
		}
	}
	return len(rows) >= MinMembers
}

// parseHeader checks that a header has consecutive indexes, and returns the entries that the table leaves out before
// the first one. Those have term 1, so the header "3 4 5" gives the log "1 1".
func parseHeader(header row) (omitted Log, err error) {
	words := header.words()
	for len(words) > 0 && countTerms(words[0]) == 0 { // the heading of the labels
		words = words[1:]
	}
	first := 0
	if isConsecutive(words) {
		first, _ = strconv.Atoi(words[0])
	}
	if first < 1 || first > MaxEntries {
		return "", fmt.Errorf("the header must have consecutive indexes, starting between 1 and %d: found %.40q",
			MaxEntries, strings.Join(header.words(), " "))
	}
	if first > 1 && header.hasGap() { // the entries in the unnumbered column would be shifted
		return "", errors.New("the header has an empty cell: give each column its index")
	}

	for range first - 1 {
		omitted = omitted.With(1)
	}
	return omitted, nil
}

// isConsecutive reports whether words is a nonempty run of numbers, such as 3 4 5.
func isConsecutive(words []string) bool {
	for i, word := range words {
		if first, err := strconv.Atoi(words[0]); err != nil || word != strconv.Itoa(first+i) {
			return false
		}
	}
	return len(words) > 0
}
