package logtable

import (
	"math/rand/v2"
	"slices"
)

// generateUnbalanced returns the position for a seed without [BalancedPrefix], as in the links of release 0.1. Its
// answers are easy to guess, so we no longer create such links.
func (r levelRules) generateUnbalanced(rng *rand.Rand, isWorthAsking func(*Solution) bool) *Solution {
	if len(r.reasons) > 0 && rng.IntN(5) < 2 {
		return r.generateImpossible(rng)
	}
	for {
		if s := Solve(Table{Logs: r.randomLogs(rng, true), Leader: Nobody}); isWorthAsking(s) {
			return s
		}
	}
}

// unbalancedFilters select among the possible positions of each level.
var unbalancedFilters = map[Level]func(*Solution) bool{
	1: hasLoser, 2: longestLogLoses, 3: looksImpossible, 4: looksImpossible, 5: hasDoomedEntry, 6: isLikeFigure8,
}

// hasLoser selects logs in which some member can't win, and which have an entry of a later term than 1.
func hasLoser(s *Solution) bool { return len(s.Winners) < len(s.Logs) && lastTermOf(s.Logs) > 1 }

// longestLogLoses selects logs in which the longest one can't win. That is a trap for those who compare the lengths
// before the terms.
func longestLogLoses(s *Solution) bool {
	longest := slices.MaxFunc(s.Logs, func(a, b Log) int { return len(a) - len(b) })
	return !canWin(s.Logs, longest)
}

func looksImpossible(s *Solution) bool { return hasConflict(s.Logs) }

// needsOneElection reports whether only the winners of the next election can ever lead with their present logs. The
// safe entries are then simply those that all winners have, which is as much as the lessons teach.
func needsOneElection(s *Solution) bool { return len(s.Futures) == len(s.Winners) }

// hasDoomedEntry selects logs of which one ends in an entry that can never be committed, and for which needsOneElection
// holds.
func hasDoomedEntry(s *Solution) bool {
	for m, l := range s.Logs {
		if s.FateOf(Cell{m, len(l) - 1}) == Doomed {
			return needsOneElection(s)
		}
	}
	return false
}

// isLikeFigure8 selects logs in which the entry after the safe ones is on a majority, and yet can still be lost. Some
// entry must be safe, and hasLoser and needsOneElection must hold too.
func isLikeFigure8(s *Solution) bool {
	c, exists := s.commonestEntryAfterSafe()
	isOnMajority := exists && len(s.CopiesOf(c)) >= s.Majority()
	return s.Safe != "" && isOnMajority && hasLoser(s) && needsOneElection(s)
}
