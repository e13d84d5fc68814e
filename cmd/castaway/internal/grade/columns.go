package grade

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// headingKind says how well a column identifies students. A greater kind takes precedence.
type headingKind int

const (
	otherHeading headingKind = iota
	personName
	emailAddress
	identifier
)

// The usual headings of each kind, as headingKey returns them.
var usualHeadings = map[headingKind]func() *regexp.Regexp{
	identifier: lazyRegexp(`^((student|user|login|net|sis|sisuser|sislogin|orgdefined|campus)?id(no|number)?` +
		`|(student|matric|matriculation|matrikel|roll|candidate|registration)(no|nr|num|number|nummer)` +
		`|(student)?(username|login)|identifier|benutzername)$`),
	emailAddress: lazyRegexp(`^(student)?e?mail(address|adresse)?$`),
	personName:   lazyRegexp(`^(student|(student|full)?name)$`),
}

// fillerWords turn a heading into a form's question, as in "Please enter your student ID".
var fillerWords = strings.Fields("what what's is your please enter type the university school college")

var parenthesized = lazyRegexp(`\(.*?\)`)

// digitAfterLetter matches IDs such as id4711, but not the number with which Canvas starts a question.
var digitAfterLetter = lazyRegexp(`\pL.*[0-9]`)

// headingKey returns a heading in lowercase and with only its letters, omitting fillerWords and parentheses.
func headingKey(heading string) string {
	const maxHeadingBytes = 200
	if len(heading) > maxHeadingBytes {
		return ""
	}

	heading = strings.ReplaceAll(parenthesized().ReplaceAllString(strings.ToLower(heading), ""), "#", " number")
	words := strings.FieldsFunc(heading, func(r rune) bool { return !unicode.IsLetter(r) && r != '\'' })
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return slices.Contains(fillerWords, w) }), "")
}

func kindOf(heading string) headingKind {
	if heading == "SID" || heading == "UID" { // in other cases, these could be a student's name
		return identifier
	}

	key := headingKey(heading)
	for kind := identifier; kind > otherHeading; kind-- {
		if usualHeadings[kind]().MatchString(key) &&
			!digitAfterLetter().MatchString(parenthesized().ReplaceAllString(heading, "")) {
			return kind
		}
	}
	return otherHeading
}

// personDetail is something that tells apart two people who gave the same ID.
type personDetail string

var detailHeadings = map[personDetail]func() *regexp.Regexp{
	"email":      usualHeadings[emailAddress],
	"name":       lazyRegexp(`^(student|(student|full|first(name)?(and)?last|last(name)?first)?name)$`),
	"first name": lazyRegexp(`^(student)?((first|given|fore|vor)(names?)?|prénom|nombre)$`),
	"last name":  lazyRegexp(`^(student)?((last|family|sur|nach|familien)(names?)?|nom|apellidos?)$`),
}

// columnsMatching returns the columns of a row of headings whose headingKey matches pattern.
func (r row) columnsMatching(pattern *regexp.Regexp) (columns []int) {
	for _, c := range r.cells {
		if pattern.MatchString(headingKey(c.text)) {
			columns = append(columns, c.column)
		}
	}
	return columns
}

func (r row) bestKind() (best headingKind) {
	for _, c := range r.cells {
		best = max(best, kindOf(c.text))
	}
	return best
}

// columnsOfKind returns the columns of a row of headings that have this kind.
func (r row) columnsOfKind(kind headingKind) (columns []int) {
	for _, c := range r.cells {
		if kindOf(c.text) == kind {
			columns = append(columns, c.column)
		}
	}
	return columns
}

// columnsNamed returns the columns with this heading. Letter case matters only if it tells two columns apart.
func (r row) columnsNamed(heading string) []int {
	var exact, folded []int
	for _, c := range r.cells {
		if text := strings.TrimSpace(c.text); text == heading {
			exact = append(exact, c.column)
		} else if idKey(text) == idKey(heading) {
			folded = append(folded, c.column)
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return folded
}
