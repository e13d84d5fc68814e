package grade

import (
	"strings"
	"unicode"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/teach/exercises"
)

// exerciseAssignment is a compare-and-swap exercise. It gives no partial credit, because a wrong answer can satisfy
// most rules by doing nothing.
type exerciseAssignment struct{ task *exercises.Task }

func openExercise(name, source string) (assignment, error) {
	task, err := exercises.Parse(source)
	if err != nil {
		return nil, cli.FileError(name, err)
	}
	return exerciseAssignment{task}, nil
}

func (exerciseAssignment) goals() int { return 1 }

var (
	answerFilePattern = lazyRegexp(`(?m)^[\t\p{Zs}]*(txn|choose)[\t\p{Zs}]`)
	answerLinePattern = lazyRegexp(`^(|#.*|txn\s+\S+|(choose|if|and|then|else)\s.*)$`)
)

func (a exerciseAssignment) grade(s submission) result {
	var all attempts[document]
	for _, d := range s.documents {
		if answerFilePattern().MatchString(d.text) {
			all.add(d)
		}
	}

	// A folder can also hold answers to other exercises, so prefer the reason of a file that could be checked.
	var checked result
	r := all.best(a.goals(), func(d document) result {
		r := a.check(d)
		if !r.isMalformed {
			checked = r
		}
		return r
	})
	switch {
	case r.isMissing:
		r.reason = "it contains no answer"
	case r.isMalformed && !r.needsReview && checked.reason != "":
		return checked
	}
	return r
}

func (a exerciseAssignment) check(d document) result {
	graded, err := exercises.Grade(a.task, d.text)
	switch {
	case err != nil:
		err = cli.FileError(d.name, err)
		return result{isMalformed: true, needsReview: !isPlainAnswer(d.text), reason: err.Error()}
	case graded.Status == exercises.Passed:
		return result{goals: 1, reason: graded.Headline + " " + graded.Scope}
	case graded.Status == exercises.Failed:
		r := result{reason: graded.Headline + " " + graded.Harm.Headline + " " + graded.Harm.Explanation}
		if graded.Variant != "" {
			r.reason += " That is from another starting state: " + graded.Variant
		}
		return r
	}
	return review("grade this one by hand: %s", graded.Headline)
}

// isPlainAnswer reports whether an error in text must be the student's own. That isn't so if the answer is surrounded
// by a message, a form has joined its lines, or a word processor has replaced its quotes.
func isPlainAnswer(text string) bool {
	for line := range strings.Lines(text) {
		if !isASCII(line) || !answerLinePattern().MatchString(strings.TrimSpace(line)) {
			return false
		}
	}
	return true
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}
