package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Caption is a line of narration that the playground shows when playback reaches virtual time At.
type Caption struct {
	At   unit.Time
	Text string
}

// Mark is a bookmark in a run: a virtual time named by an `at TIME mark NAME` line.
type Mark struct {
	At   unit.Time
	Name string
}

// Question is a multiple-choice quiz question that pauses playback.
type Question struct {
	At      unit.Time
	Text    string
	Answers []Answer
}

// Answer is a possible answer to a Question.
type Answer struct {
	Text  string
	Right bool
}

// lesson holds a scenario's captions, bookmarks and quiz questions. They don't affect the run.
type lesson struct {
	captions  []Caption
	marks     []Mark
	questions []Question
}

// Captions returns the narration from the `at TIME say` lines, in order of time.
func (s *Scenario) Captions() []Caption { return slices.Clone(s.lesson.captions) }

// Marks returns the bookmarks from the `at TIME mark` lines, in order of time.
func (s *Scenario) Marks() []Mark { return slices.Clone(s.lesson.marks) }

// Questions returns the quiz questions from the `at TIME ask` lines, in order of time.
func (s *Scenario) Questions() []Question { return slices.Clone(s.lesson.questions) }

// lessonStatements lists the parsers of the `at TIME` lines that only annotate a run: `say`, `mark` and `ask`.
var lessonStatements = []struct {
	word  string
	parse func(*parser, statementTime) (timedStatement, error)
}{
	{"say", parseSayStatement},
	{"mark", parseMarkStatement},
	{"ask", parseAskStatement},
}

func lessonKeywords() []string {
	var names []string
	for _, t := range lessonStatements {
		names = append(names, t.word)
	}
	return names
}

// findLessonParser returns the parser for word if it is `say`, `mark` or `ask`, and otherwise nil.
func findLessonParser(word string) func(*parser, statementTime) (timedStatement, error) {
	for _, t := range lessonStatements {
		if t.word == word {
			return t.parse
		}
	}
	return nil
}

// sayStatement is the line `at TIME say TEXT`, which shows a caption during playback.
type sayStatement struct {
	statementTime
	text string
}

// parseSayStatement reads the TEXT of `at TIME say TEXT`, a caption to show during playback.
func parseSayStatement(r *parser, at statementTime) (timedStatement, error) {
	text, err := r.NonEmpty("a sentence in quotes")
	return &sayStatement{at, text}, err
}

func (s *sayStatement) canonicalText() string { return s.formatAtClause() + "say " + kv.Quote(s.text) }

func (s *sayStatement) applyTo(sc *Scenario) error {
	sc.lesson.captions = append(sc.lesson.captions, Caption{s.scheduledAt(), s.text})
	return nil
}

// markStatement is the line `at TIME mark NAME`, which bookmarks a point in the run.
type markStatement struct {
	statementTime
	name string
}

// parseMarkStatement reads the NAME of `at TIME mark NAME`, which bookmarks a point in the run.
func parseMarkStatement(r *parser, at statementTime) (timedStatement, error) {
	name, err := r.NonEmpty("a name for the moment")
	return &markStatement{at, name}, err
}

func (s *markStatement) canonicalText() string {
	return s.formatAtClause() + "mark " + kv.Quote(s.name)
}

func (s *markStatement) applyTo(sc *Scenario) error {
	for _, m := range sc.lesson.marks {
		if m.Name == s.name {
			return fmt.Errorf("there is already a mark %s at %v", syntax.Quote(s.name), m.At)
		}
	}
	sc.lesson.marks = append(sc.lesson.marks, Mark{s.scheduledAt(), s.name})
	return nil
}

// askStatement is the line `at TIME ask QUESTION right ANSWER wrong ANSWER …`, which defines a quiz question.
type askStatement struct {
	statementTime
	text    string
	answers []Answer
}

// Keywords that mark a quiz answer as right or wrong.
const (
	rightAnswer = "right"
	wrongAnswer = "wrong"
)

// parseAskStatement reads the quiz question and the answers of an `at TIME ask …` line.
func parseAskStatement(r *parser, at statementTime) (timedStatement, error) {
	s := &askStatement{statementTime: at}
	var err error
	if s.text, err = r.NonEmpty("a question in quotes"); err != nil {
		return s, err
	}
	right := false
	for len(s.answers) < 2 || !r.Done() {
		kind, err := r.Choice("word", rightAnswer, wrongAnswer)
		if err != nil {
			return s, err
		}
		text, err := r.NonEmpty("an answer in quotes")
		if err != nil {
			return s, err
		}
		right = right || kind == rightAnswer
		s.answers = append(s.answers, Answer{text, kind == rightAnswer})
	}
	if !right {
		return s, fmt.Errorf("expected at least one right answer")
	}
	return s, nil
}

func (s *askStatement) canonicalText() string {
	words := s.formatAtClause() + "ask " + kv.Quote(s.text)
	for _, a := range s.answers {
		kind := wrongAnswer
		if a.Right {
			kind = rightAnswer
		}
		words += " " + kind + " " + kv.Quote(a.Text)
	}
	return words
}

// applyTo appends the quiz question s to sc's lesson.
func (s *askStatement) applyTo(sc *Scenario) error {
	sc.lesson.questions = append(sc.lesson.questions, Question{s.scheduledAt(), s.text, s.answers})
	return nil
}
