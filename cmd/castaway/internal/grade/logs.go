package grade

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/teach/logtable"
)

// logsAssignment is a table of logs, which the seed selects. Its two goals are the winners and the safe entries.
type logsAssignment struct{ anySeed }

func (logsAssignment) goals() int { return 2 }

func (logsAssignment) link(seed uint64) (page, fragment string, err error) {
	return "logs.html", fmt.Sprint("#logs/homework=", logtable.Seed{Number: seed, IsBalanced: true}), nil
}

// logsAnswer is one reading of a student's link. It's the zero value if the link is damaged.
type logsAnswer struct {
	seed logtable.Seed
	// winners lists members, such as 2.3.5, and safe is the number of safe entries. Both consist of single digits.
	winners, safe string
}

var (
	winnersPattern = intake.LazyRegexp(`^[0-9](?:\.[0-9])*$`)
	safePattern    = intake.LazyRegexp(`^[0-9](?:$|[^0-9])`)
)

func parseLogsAnswer(l intake.Address) logsAnswer {
	seed, hasSeed := homeworkSeed(l)
	winners, safe := l.Param("winners"), l.Param("safe")
	if !hasSeed || !winnersPattern().MatchString(winners) || !safePattern().MatchString(safe) {
		return logsAnswer{}
	}
	return logsAnswer{seed, winners, safe[:1]}
}

// grade leaves different answers for the student's table to the teacher. If the best one counted, a student could hand
// in every possible answer.
func (a logsAssignment) grade(s submission) result {
	var all attempts[logsAnswer]
	for _, l := range s.links {
		var readings []logsAnswer
		for _, reading := range l {
			if reading.Has("winners") || reading.Has("safe") {
				readings = append(readings, parseLogsAnswer(reading))
			}
		}
		all.add(readings...)
	}

	ownAnswers := map[logsAnswer]bool{}
	best := all.best(a.goals(), func(answer logsAnswer) result {
		if answer == (logsAnswer{}) {
			return damaged(link.ErrDamaged.Error())
		}
		r := s.seeds.apply(a.check(answer), answer.seed.Number, "these answers are for")
		if !answer.seed.IsBalanced {
			// Deleting the prefix from a seed gives a table whose answer is easier to guess.
			r.addRemark("answers table %d from the old generator, not table %s%[1]d",
				answer.seed.Number, logtable.BalancedPrefix)
		}
		if r.seedMatch == seedAssigned {
			ownAnswers[answer] = true
		}
		return r
	})

	switch {
	case len(ownAnswers) > 1:
		return review("it contains different answers: choose one")
	case best.isMissing:
		best.reason = "it contains no link with answers"
	}
	return best
}

func (a logsAssignment) check(answer logsAnswer) result {
	attempt := logtable.Attempt{Safe: int(answer.safe[0] - '0')}
	for member := range strings.SplitSeq(answer.winners, ".") {
		attempt.Winners = append(attempt.Winners, int(member[0])-'1') // the link counts from 1, and logtable from 0
	}
	position, _ := logtable.Practice(logtable.HardestLevel, answer.seed) // the level exists
	wrong := position.Check(attempt).Wrong

	var reasons []string
	if wrong.Winners {
		reasons = append(reasons, fmt.Sprintf("the winners are %s, not %s",
			strings.Join(logtable.Names(position.Winners), " "), strings.Join(logtable.Names(attempt.Winners), " ")))
	}
	if wrong.Safe {
		reasons = append(reasons,
			fmt.Sprintf("the number of safe entries is %d, not %d", len(position.Safe), attempt.Safe))
	}
	return result{goals: a.goals() - len(reasons), reason: strings.Join(reasons, " | ")}
}
