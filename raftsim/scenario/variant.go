package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// These limits bound the work of [Scenario.Variants], which scans the lines for each change and parses the text for
// each variant.
const (
	maxVariants = 32
	maxChanges  = 1000
	// maxTotalLines and maxTotalBytes apply to the scenario's text multiplied by the number of its variants.
	maxTotalLines = 2 * MaxLines
	maxTotalBytes = 4 * MaxBytes
)

// Variant is a scenario with the changes from one `variant` statement applied. It contains no further variants.
type Variant struct {
	Name     string
	Scenario *Scenario
}

// parseVariantStatement reads the NAME of `variant NAME`.
func parseVariantStatement(r *parser) string { return kv.Quote(r.nonEmpty("a name in quotes")) }

// parseWithStatement reads the CHANGE of `with CHANGE`. Only [Scenario.Variants] can tell whether it is valid.
func parseWithStatement(r *parser) string {
	r.skipRest("a statement")
	if r.err != nil {
		return ""
	}

	text := strings.TrimRight(r.line.text[r.line.args[0].Offset:], "\r\n")
	return strings.TrimRight(strings.TrimSuffix(text, r.line.comment), " \t")
}

// Variants returns a scenario for each `variant` statement or, if there are none, s itself under the name "". The error
// is an *Error that points to the line that makes a variant invalid.
func (s *Scenario) Variants() (variants []Variant, err error) {
	var starts []int
	var changes [][]draftLine
	for i, l := range s.lines {
		switch {
		case l.is("variant") && len(starts) == maxVariants:
			return nil, s.errorInLine(i, 0, fmt.Errorf("a scenario has at most %d variants", maxVariants))
		case l.is("variant"):
			starts = append(starts, i)
			changes = append(changes, nil)
		case l.is("with") && starts == nil:
			return nil, s.errorInLine(i, 0, errors.New(`with: expected a line such as "variant slow" before it`))
		case l.is("with") && len(changes[len(changes)-1]) == maxChanges:
			return nil, s.errorInLine(i, 0, fmt.Errorf("a variant has at most %d changes", maxChanges))
		case l.is("with"):
			last := &changes[len(changes)-1]
			*last = append(*last, draftLine{text: l.canonicalArgs, number: i + 1, indent: l.args[0].Offset})
		}
	}
	if starts == nil {
		return []Variant{{Scenario: s}}, nil
	}
	if n := len(starts); n > 1 && (n*len(s.lines) > maxTotalLines || n*len(s.String()) > maxTotalBytes) {
		return nil, s.errorInLine(starts[n-1], 0, fmt.Errorf("together, the variants have more than %d lines "+
			"or %d MiB: divide them among several files", maxTotalLines, maxTotalBytes>>20))
	}

	for i, start := range starts {
		v := Variant{Name: s.lines[start].args[0].Text}
		if slices.ContainsFunc(variants, func(other Variant) bool { return other.Name == v.Name }) {
			return nil, s.errorInLine(start, 0, fmt.Errorf("there is already a variant %s", syntax.Quote(v.Name)))
		}

		var problem *Error
		if v.Scenario, problem = s.applyChanges(changes[i]); problem != nil {
			problem.Line = cmp.Or(problem.Line, start+1)
			problem.Column = max(problem.Column, 1)
			problem.Text = "variant " + syntax.Quote(v.Name) + ": " + problem.Text
			return nil, problem
		}
		variants = append(variants, v)
	}
	return variants, nil
}

// WithChanges returns a copy of s with some changes, and without its variants. A change is what follows `with`: a
// statement to add, or "no WORDS", which removes the statements that begin with those words. The error is an *Error.
func (s *Scenario) WithChanges(changes []string) (*Scenario, error) {
	var lines []draftLine
	for _, change := range changes {
		lines = append(lines, draftLine{text: change})
	}
	changed, problem := s.applyChanges(lines)
	if problem != nil {
		return nil, &Error{Text: problem.Text} // a change has no place in the text
	}
	return changed, nil
}

// draftLine is a line of a variant before it is parsed.
type draftLine struct {
	text string
	// canonical is the statement's canonical form, if it is one of the scenario's own.
	canonical string
	// number is the line in the source, from 1, and indent is the length of the "with " before a change.
	number, indent int
}

// beginsWith reports whether the line begins with some words, as it is written or in canonical form.
func (l draftLine) beginsWith(words ...string) bool {
	return slices.ContainsFunc([]string{l.text, l.canonical}, func(text string) bool {
		for _, word := range words {
			var own string
			if own, text = cutField(text); own != word {
				return false
			}
		}
		return true
	})
}

// kind returns the kind of the line's statement, or nil if it has none.
func (l draftLine) kind() *statementKind {
	keyword, _ := cutField(cmp.Or(l.canonical, l.text))
	return findStatementKind(keyword)
}

// TimeOf returns the time of a line that begins with `at TIME`, and -1 for any other. It's meant for text that's too
// long to parse as a whole, and doesn't check the rest of the line.
func TimeOf(line string) unit.Time {
	if keyword, rest := cutField(line); keyword == "at" {
		word, _ := cutField(rest)
		if at, err := unit.ParseLongTime(word); err == nil {
			return at
		}
	}
	return -1
}

// cutField splits text after the first of its [strings.Fields], without scanning the rest.
func cutField(text string) (field, rest string) {
	text = strings.TrimLeftFunc(text, unicode.IsSpace)
	if end := strings.IndexFunc(text, unicode.IsSpace); end >= 0 {
		return text[:end], text[end:]
	}
	return text, ""
}

// applyChanges returns s with some changes. The error has a position only if one of the changes is at fault.
func (s *Scenario) applyChanges(changes []draftLine) (*Scenario, *Error) {
	var draft []draftLine
	for i, l := range s.lines {
		if !l.is("variant") && !l.is("with") {
			draft = append(draft, draftLine{strings.TrimRight(l.text, "\r\n"), s.canonicalLine(i), i + 1, 0})
		}
	}
	for _, change := range changes {
		var err error
		if draft, err = applyChange(draft, change); err != nil {
			return nil, &Error{Line: change.number, Column: change.indent + 1, Text: err.Error()}
		}
	}

	text := strings.Join(lists.Map(draft, func(l draftLine) string { return l.text }), "\n")
	changed, err := parse(strings.TrimRight(text, "\n")+"\n", s.long)
	problem, isInvalid := errors.AsType[*Error](err)
	if !isInvalid {
		return changed, nil
	}

	l := draft[min(problem.Line, len(draft))-1]
	if l.indent > 0 || l.number == 0 {
		return nil, &Error{Line: l.number, Column: l.indent + problem.Column, Text: problem.Text}
	}
	return nil, &Error{Text: fmt.Sprintf("line %d: %s", l.number, problem.Text)}
}

func applyChange(draft []draftLine, change draftLine) ([]draftLine, error) {
	words := strings.Fields(change.text)
	if len(words) == 0 || (words[0] == "no" && len(words) == 1) {
		return nil, errors.New(`expected a statement, or "no" and the first words of one`)
	}
	if words[0] == "no" {
		matches := func(l draftLine) bool { return l.beginsWith(words[1:]...) }
		if !slices.ContainsFunc(draft[1:], matches) { // line 0 is the version
			return nil, fmt.Errorf("no statement begins with %q", strings.Join(words[1:], " "))
		}
		return slices.DeleteFunc(draft, matches), nil
	}

	kind := findStatementKind(words[0])
	hasSameKeyword := func(l draftLine) bool { return l.beginsWith(words[0]) }
	switch {
	case kind == nil:
		return nil, unknownKeyword(words[0])
	case kind.keyword == "variant" || kind.keyword == "with":
		return nil, errors.New("a variant can't have variants")
	case !kind.repeatable && slices.ContainsFunc(draft, hasSameKeyword):
		return nil, fmt.Errorf(`the scenario already has this statement: add "with no %s" before this line`, words[0])
	}

	// The line follows the last one that is parsed no later, so clients, actions and hints keep their order.
	at := 1
	for at < len(draft) && strings.HasPrefix(draft[at].text, "#") { // the opening comment stays first
		at++
	}
	changeTime := TimeOf(change.text)
	for i, l := range draft {
		if changeTime >= 0 && TimeOf(l.text) > changeTime {
			break
		}
		if k := l.kind(); k != nil && k.phase <= kind.phase && k.keyword != "run" {
			at = i + 1
		}
	}
	return slices.Insert(draft, at, change), nil
}
