package scenario

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// maxTypographicWords limits how many words are reported, because a saved run can repeat the mistake on every line.
const maxTypographicWords = 10

// TypographyChecks looks for unquoted words that contain a curly quote, a long dash, or a no-break space that was
// probably meant as syntax. Such a character becomes part of the word, so `expect absent ‘x’` would test the wrong key.
// For each of the first few such words, it returns a check that prevents a verdict.
//
// These words still parse because stored scenarios contain them. [Scenario.Format] and [Scenario.Statements] put them
// in quotes, so call this method on the original.
func (s *Scenario) TypographyChecks() (checks check.List) {
	var found typographicWords
	for i := range s.lines {
		if l := &s.lines[i]; !l.is("with") { // a change is checked in its variant
			found.addLine(l)
		}
	}

	for _, w := range found {
		checks = append(checks, check.Check{
			Kind: check.OfOther, Subject: w.source, Result: linearize.NotChecked, Need: check.InEveryRun,
			Reason: w.String(), Text: w.String(), Summary: w.problem(), Detail: w.remedy(),
		})
	}
	return checks
}

type typographicWord struct {
	source     string
	substitute syntax.Substitute
}

func (w typographicWord) String() string { return w.problem() + ": " + w.remedy() }

func (w typographicWord) problem() string {
	return fmt.Sprintf("%v is part of the word %s", w.substitute, syntax.Quote(w.source))
}

func (w typographicWord) remedy() string {
	return fmt.Sprintf("replace it with %s, or put the word in straight quotes to keep it", w.substitute.Plain())
}

type typographicWords []typographicWord

func (found *typographicWords) addLine(l *line) {
	if !strings.ContainsFunc(l.text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return
	}
	found.addWords(l.text, l.args, 0)

	const commandIndex = 2 // in `expect response CLIENT COMMAND`
	if l.is("expect") && len(l.args) > commandIndex && l.args[0].Text == "response" {
		found.addCommand(l.args[commandIndex].Text, 0)
	}
}

// addWords checks the words of text and the parts of any transaction among them. depth counts the enclosing commands.
func (found *typographicWords) addWords(text string, words []syntax.Word, depth int) {
	isInTxn := false
	for i, w := range words {
		found.add(w.Source(text), w.Substitute(text))

		isInTxn = isInTxn || w.Text == "txn"
		option, value, hasValue := strings.Cut(w.Text, "=")
		if !hasValue && i+1 < len(words) {
			value = words[i+1].Text
		}
		switch {
		case !isInTxn:
		case option == "--then" || option == "--else":
			found.addCommand(value, depth)
		case option == "--compare":
			found.addComparison(value)
		}
	}
}

// addCommand checks a command that was given as one word. Its outer quotes don't protect the words inside.
func (found *typographicWords) addCommand(command string, depth int) {
	if words, _, err := syntax.Split(command); err == nil && depth <= kv.MaxTxnOps {
		found.addWords(command, words, depth+1)
	}
}

// addComparison checks the operands of a comparison such as value("k")="5". The short form, value=5, has no quoting of
// its own, so it's checked like any other word.
func (found *typographicWords) addComparison(comparison string) {
	const delimiters = "(=<>!"
	if i := strings.IndexAny(comparison, delimiters); i < 0 || comparison[i] != '(' {
		return
	}

	// A space after each delimiter makes the operands into words, and is harmless within their quotes.
	for delimiter := range strings.SplitSeq(delimiters+",", "") {
		comparison = strings.ReplaceAll(comparison, delimiter, delimiter+" ")
	}
	words, _, _ := syntax.Split(comparison)
	for _, w := range words {
		found.add(w.Source(comparison), w.Substitute(comparison))
	}
}

func (found *typographicWords) add(source string, substitute syntax.Substitute) {
	w := typographicWord{source, substitute}
	if substitute != 0 && len(*found) < maxTypographicWords && !slices.Contains(*found, w) {
		*found = append(*found, w)
	}
}

// explainTypography adds a line's first typographic word to a syntax error, because that's the likely cause.
func explainTypography(err error, text string, words []syntax.Word) error {
	var found typographicWords
	found.addWords(text, words, 0)
	if len(found) > 0 {
		return fmt.Errorf("%w; %v", err, found[0])
	}
	return err
}
