package logtable

import (
	"maps"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// A guess answers one question about a table without applying Raft's rule, and reports whether it was right.
type guess func(*Solution) bool

var possibleGuesses = map[string]guess{
	"always yes":          func(s *Solution) bool { return s.Reason == nil },
	"always no":           func(s *Solution) bool { return s.Reason != nil },
	"no if logs conflict": func(s *Solution) bool { return hasConflict(s.Logs) == (s.Reason != nil) },
}

var winnersGuesses = map[string]guess{
	"everybody":           guessNewest(func(members int) int { return members }),
	"all but the oldest":  guessNewest(func(members int) int { return members - 1 }),
	"the newest majority": guessNewest(majorityOf),
	"only the newest":     guessNewest(func(int) int { return 1 }),
	"all but the shortest": func(s *Solution) bool {
		shortest := slices.MinFunc(s.Logs, func(a, b Log) int { return len(a) - len(b) })
		return slices.Equal(s.Winners, membersWhere(s.Logs, func(l Log) bool { return len(l) > len(shortest) }))
	},
	"those with the last term": func(s *Solution) bool {
		return slices.Equal(s.Winners, membersWhere(s.Logs, func(l Log) bool { return l.lastTerm() == lastTermOf(s.Logs) }))
	},
}

// halfRuleGuesses can't be wrong if everybody wins, and a table with one loser refutes only one of them.
var halfRuleGuesses = map[string]guess{
	"compare lengths": func(s *Solution) bool { return slices.Equal(s.Winners, winnersBy(Log.length, s.Logs)) },
	"compare terms":   func(s *Solution) bool { return slices.Equal(s.Winners, winnersBy(Log.lastTerm, s.Logs)) },
}

var safeGuesses = map[string]guess{
	"on a majority": guessCopies(3),
	"on four logs":  guessCopies(4),
	"on all logs":   guessCopies(5),
	"always #1":     guessIndex(1),
	"always #2":     guessIndex(2),
	"always #3":     guessIndex(3),
	"always #4":     guessIndex(4),
	"the shortest log": func(s *Solution) bool {
		return len(s.Safe) == len(slices.MinFunc(s.Logs, func(a, b Log) int { return len(a) - len(b) }))
	},
	"the first term": func(s *Solution) bool {
		newest := s.Logs[newestFirst(s.Logs)[0]]
		return s.Safe == newest.before(int(newest[0])+1)
	},
}

// guessNewest takes the members with the newest logs for the winners.
func guessNewest(count func(members int) int) guess {
	return func(s *Solution) bool { return len(s.Winners) == count(len(s.Logs)) }
}

// guessCopies takes an entry for safe if that many members store it.
func guessCopies(copies int) guess {
	return func(s *Solution) bool {
		last := 0
		for _, l := range s.Logs {
			for len(l) > last && len(holdersOf(s.Logs, l[:last+1])) >= copies {
				last++
			}
		}
		return last == len(s.Safe)
	}
}

func guessIndex(index int) guess { return func(s *Solution) bool { return len(s.Safe) == index } }

// No simple guess is right much more often than chance, which is one in two for a question with two possible answers
// and otherwise one in three. With -v, the test also prints the rates for unbalanced seeds.
func TestAnswersCannotBeGuessed(t *testing.T) {
	const tolerance = 12 // in percent
	for level := Level(1); level <= HardestLevel; level++ {
		rules := levels[level]
		balanced := solutionsOf(t, level, true)
		var unbalanced []*Solution
		if testing.Verbose() {
			unbalanced = solutionsOf(t, level, false)
		}

		check := func(question string, guesses map[string]guess, chance int) {
			for _, name := range slices.Sorted(maps.Keys(guesses)) {
				rate := percentRight(guesses[name], balanced)
				t.Logf("level %d, %s, %s: %d%% (unbalanced: %d%%)",
					level, question, name, rate, percentRight(guesses[name], unbalanced))
				if rate > chance+tolerance {
					t.Errorf("on level %d, %q answers %s in %d%% of the positions", level, name, question, rate)
				}
			}
		}
		if rules.asks.Possible {
			check("possible", possibleGuesses, 50)
		}

		isImpossible := func(s *Solution) bool { return s.Reason != nil }
		balanced = slices.DeleteFunc(balanced, isImpossible)
		unbalanced = slices.DeleteFunc(unbalanced, isImpossible)
		if rules.asks.Winners {
			chance := 100 / (rules.members - majorityOf(rules.members) + 1)
			check("winners", winnersGuesses, chance)
			check("winners", halfRuleGuesses, chance*3/2)
		}
		if rules.asks.Safe {
			check("safe", safeGuesses, 33)
		}
	}
}

func solutionsOf(t *testing.T, level Level, isBalanced bool) (solutions []*Solution) {
	for number := range depth.Seeds(200, 2000) {
		solutions = append(solutions, mustPractice(t, level, Seed{number, isBalanced}).Solution)
	}
	return solutions
}

func percentRight(g guess, solutions []*Solution) int {
	right := 0
	for _, s := range solutions {
		if g(s) {
			right++
		}
	}
	return 100 * right / max(1, len(solutions))
}
