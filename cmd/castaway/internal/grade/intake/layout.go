package intake

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// idHeadings are the headings of an ID column, without case, spaces, or punctuation. Email addresses are among them so
// that the column "ID" of Microsoft Forms, which only numbers the rows, is never the only match.
var idHeadings = strings.Fields("id studentid studentnumber idnumber sid username email emailaddress")

func isIDHeading(heading string) bool {
	isPunctuation := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return slices.Contains(idHeadings, strings.Join(strings.FieldsFunc(idKey(heading), isPunctuation), ""))
}

// isSought reports whether a cell shows that its row has the headings.
func (o Options) isSought(cell string) bool {
	isNamed := func(flag string) bool { return isHeading(flag) && idKey(flag) == idKey(cell) }
	if isHeading(o.IDColumn) {
		return isNamed(o.IDColumn)
	}
	return isIDHeading(cell) || slices.ContainsFunc(o.AnswerColumns, isNamed)
}

// isHeading reports whether the value of a flag is a heading, as opposed to a number or nothing.
func isHeading(flag string) bool {
	_, err := strconv.Atoi(flag)
	return flag != "" && err != nil
}

// layout says where the headings of a sheet are. Any of its rows can be the zero row.
type layout struct {
	sheet
	// header is the widest row above the answers that has a heading that we're looking for.
	header row
	// widest is the widest row above the answers. It's good only for an error message.
	widest row
	// firstAnswer is the first row with an answer below the header, or in the whole sheet if there's no header.
	firstAnswer row
}

// findLayout returns the layout under the separator that fits best. It prefers one that finds headings, and then one
// that leaves the first answer's link whole, since the wrong separator can split it at "&amp;".
func findLayout(text string, o Options) layout {
	best := layout{sheet: sheet{text, ','}}
	var bestScore []int
	for _, s := range possibleSheets(text) {
		l := s.findHeader(o)
		score := []int{min(1, l.header.line), 0, -l.header.line, l.widest.labels, l.firstAnswer.width}
		if l.hasAnswerAfterID() {
			score[1] = 1
		}
		if slices.Compare(score, bestScore) > 0 {
			best, bestScore = l, score
		}
	}
	return best
}

func (l layout) hasAnswerAfterID() bool {
	return l.firstAnswer.line > 0 && !strings.Contains(l.firstAnswer.at(0), "://")
}

// findHeader reads s as far as the first answer below the headings. An error ends the search, since the separator might
// be wrong.
func (s sheet) findHeader(o Options) layout {
	const maxTitleRows = 1000
	l := layout{sheet: s}
	numRows, numAnswers := 0, 0
	for r, err := range s.rows() {
		// A title can show an example of an answer. After a second one, only a flag can tell us that headings follow.
		if numRows++; err != nil || numRows > maxTitleRows || (numAnswers > 1 && !isHeading(o.IDColumn)) {
			break
		}

		answer := -1
		if len(r.cells) > 1 {
			answer = slices.IndexFunc(r.cells, isStudentsAnswer)
		}
		switch {
		case answer < 0:
			if r.labels > l.widest.labels {
				l.widest = r
			}
			if r.width > 1 && r.labels > l.header.labels && slices.ContainsFunc(r.cells, o.isSought) {
				l.header = r
			}
		case l.header.at(answer) != "" || l.header.labels >= max(1, l.widest.labels):
			l.firstAnswer = r
			return l
		default:
			// A narrow row that has no heading for the answers is a title, such as "ID,CS 425".
			l.header = row{}
			if numAnswers++; numAnswers == 1 {
				l.firstAnswer = r
			}
		}
	}
	return l
}

// typedAnswerPattern is strict enough not to match a title or a heading, such as "Castaway 2" or "Rule quorum".
var typedAnswerPattern = LazyRegexp(
	`(?m)(^|>)[ \t]*(castaway [0-9]+\n|txn\s+\S+\s+(if|then)\s|choose .*\nchoose |rule\s+(` + anyRuleName + `)\s+\S)`)

// isStudentsAnswer reports whether a cell shows that its row doesn't have the headings.
func isStudentsAnswer(cell string) bool {
	return slices.ContainsFunc(findLinks(cell), Link.isAnswer) || typedAnswerPattern().MatchString(cell)
}

// isTable reports whether a student's supposed file has the rows of a class, which mustn't count as one submission.
func (d Document) isTable() bool {
	if d.isPage() {
		return findLayout(d.Text, Options{}).header.labels > 1
	}

	l := findLayout(d.source, Options{})
	first := l.firstAnswer
	if l.header.line > 0 {
		// One student's "ID,anna" followed by "Link,…" has its headings on the left.
		isSideways := first.at(0) != "" && first.at(0) == workHeading().FindString(first.at(0))
		return (first.line > l.header.line && !isSideways) || hasExtension(d.Name, tableExtensions)
	}

	// Without the usual headings, it takes separators for two rows. Prose has a space after its commas.
	return l.hasAnswerAfterID() && !isStudentsAnswer(first.at(0)) && !l.isSpaced(first) &&
		strings.Count(l.text, string(l.separator)) >= 2*(first.width-1)
}

// isSpaced reports whether a space follows the separator after the first cell of r.
func (s sheet) isSpaced(r row) bool {
	return r.line > 0 && strings.Contains(s.text, r.at(0)+string(s.separator)+" ")
}
