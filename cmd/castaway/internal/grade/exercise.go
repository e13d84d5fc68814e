package grade

import (
	"errors"
	"strings"
	"unicode"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/teach/exercises"
)

// exerciseAssignment is a compare-and-swap exercise. It gives no partial credit, because a wrong answer can satisfy
// most rules by doing nothing.
type exerciseAssignment struct {
	// name is that of a built-in exercise, or the path of a .task file.
	name string
	task *exercises.Task
}

func openExercise(name, source string) (assignment, error) {
	task, err := exercises.Parse(source)
	if err != nil {
		return nil, cli.FileError(name, err)
	}
	return exerciseAssignment{name, task}, nil
}

func (exerciseAssignment) goals() int { return 1 }

func (a exerciseAssignment) link(uint64) (page, fragment string, err error) {
	if _, isBuiltIn := exercises.Source(a.name); !isBuiltIn {
		return "", "", errors.New("the playground makes the link to your own exercise: " +
			"open lessons.html#exercise, choose the file, and copy the page's address")
	}
	if strings.HasPrefix(a.name, "cas-") { // a lesson
		return "lessons.html", "#lessons/" + a.name, nil
	}
	return "lessons.html", "#lessons/exercise-" + a.name, nil
}

var answerLinePattern = intake.LazyRegexp(`^(|#.*|txn\s+\S+|(choose|if|and|then|else)\s.*)$`)

type answerFile struct{ name, text string }

func (a exerciseAssignment) grade(s submission) result {
	var all attempts[answerFile]
	for _, d := range s.Documents {
		if intake.ExercisePattern().MatchString(d.Text) {
			all.add(answerFile{d.Name, d.Text})
		}
	}

	// A folder can also hold answers to other exercises, so prefer the reason of a file that could be checked.
	var checked result
	r := all.best(a.goals(), func(file answerFile) result {
		r := a.check(file)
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

func (a exerciseAssignment) check(file answerFile) result {
	graded, err := exercises.Grade(a.task, file.text)
	switch {
	case err != nil:
		err = cli.FileError(file.name, err)
		return result{isMalformed: true, needsReview: !isPlainAnswer(file.text), reason: err.Error()}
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
