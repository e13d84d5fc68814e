package grade

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/level"
)

// levelAssignment is the dare of a Raft lesson. A level makes no random choices, so its seed only labels the link.
type levelAssignment struct {
	anySeed
	lesson string
	game   *level.Game
}

func openLevel(l *lessons.Lesson) (assignment, error) {
	dare, err := l.Level(0)
	if err != nil {
		return nil, err
	}
	if dare == nil {
		return nil, fmt.Errorf("lesson %s is guided, and has no moves to hand in: set another lesson", l.Name)
	}
	game, err := level.New(*dare)
	return levelAssignment{lesson: l.Name, game: game}, err
}

func (levelAssignment) goals() int { return 1 }

func (a levelAssignment) link(seed uint64) (page, fragment string, err error) {
	return "lessons.html", fmt.Sprintf("#lessons/%s&homework=%d", a.lesson, seed), nil
}

func (a levelAssignment) grade(s submission) result {
	return gradeRuns(s, a.goals(), func(r run) result {
		if r.isFromLesson {
			return a.gradeMoves(r.address, s.seeds)
		}

		l, err := r.parse()
		if err != nil {
			return damaged(err.Error())
		}
		grade, err := a.game.GradeScenario(l.Scenario)
		if err != nil {
			grade.Reason = err.Error()
		}
		return levelResult(grade, l.Scenario.Config().Seed, s.seeds)
	})
}

var lessonPattern = intake.LazyRegexp(`([0-9]+-[a-z-]+)&homework=`)

// lessonOf returns the name of the Raft lesson that a is for, or "".
func lessonOf(a intake.Address) string {
	if m := lessonPattern().FindStringSubmatch(string(a)); m != nil {
		return m[1]
	}
	return ""
}

// movesPattern matches moves such as crash-S1.read-Bob-S3, without the punctuation of a sentence around the link.
var movesPattern = intake.LazyRegexp(`^[[:alnum:]]+(?:[._-][[:alnum:]]+)*`)

// gradeMoves grades a link from a lesson's page.
func (a levelAssignment) gradeMoves(l intake.Address, seeds seedCheck) result {
	seed, hasSeed := homeworkSeed(l)
	moves := movesPattern().FindString(l.Param("moves"))
	switch {
	case lessonOf(l) != a.lesson || !hasSeed || seed.IsBalanced:
		return wrongLesson(l)
	case l.IsBlankTask():
		return result{reason: `the link has no moves: the student must copy it from the box "Hand in this link"`}
	}

	grade, err := a.game.GradeMoves(strings.Split(strings.ReplaceAll(moves, "-", " "), "."))
	if err != nil {
		return damaged("the link is damaged or incomplete: " + err.Error())
	}
	return levelResult(grade, seed.Number, seeds)
}

// wrongLesson is the result of a link with moves that isn't for this assignment.
func wrongLesson(l intake.Address) result {
	seed, hasSeed := homeworkSeed(l)
	if _, err := lessons.Find(lessonOf(l)); err != nil || !hasSeed || seed.IsBalanced {
		return damaged(link.ErrDamaged.Error())
	}
	return result{seed: seed.String(), reason: "the link is for lesson " + lessonOf(l)}
}

func levelResult(grade level.Grade, seed uint64, seeds seedCheck) result {
	r := result{hash: formatHash(grade.Hash), seed: strconv.FormatUint(seed, 10), reason: grade.Reason}
	if grade.Win != nil {
		r.goals = 1
	}
	if seeds.isPerStudent {
		return seeds.apply(r, seed, "this run has")
	}
	return r
}
