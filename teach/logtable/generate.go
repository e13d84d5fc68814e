package logtable

import (
	"math/rand/v2"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
)

// Links depend on every random choice in this file, so a different distribution needs a new kind of [Seed].

// levelRules says what the positions of a level look like.
type levelRules struct {
	asks                    Questions
	members, terms, entries int
	// reasons are those for which a position may be impossible. A learner of this level knows their rules.
	reasons []ReasonKind
}

var levels = map[Level]levelRules{
	1: {asks: Questions{Winners: true}, members: 3, terms: 3, entries: 4},
	2: {asks: Questions{Winners: true}, members: 5, terms: 4, entries: 6},
	3: {
		asks: Questions{Possible: true}, members: 3, terms: 4, entries: 5,
		reasons: []ReasonKind{FallingTerm, TwoBeginnings},
	},
	4: {
		asks: Questions{Possible: true, Winners: true}, members: 5, terms: 4, entries: 6,
		reasons: []ReasonKind{TwoBeginnings},
	},
	5: {
		asks: Questions{Possible: true, Winners: true, Safe: true}, members: 5, terms: 5, entries: 6,
		reasons: []ReasonKind{TooFewVotes},
	},
	6: {asks: Questions{Winners: true, Safe: true}, members: 5, terms: 5, entries: 7},
}

// generateBalanced chooses with equal odds whether the logs can occur and how many members can win, and then looks for
// such a table. Otherwise, the answers would follow whatever is common in random runs, and a learner could guess them.
func (r levelRules) generateBalanced(rng *rand.Rand) *Solution {
	if len(r.reasons) > 0 && rng.IntN(2) == 0 {
		return r.generateImpossible(rng)
	}

	majority := majorityOf(r.members)
	winners := majority + rng.IntN(r.members-majority+1)

	// Learners often apply only half of the voting rule. Each loser can refute one half, so a table with a single
	// loser refutes a random one.
	halfRules := []ranking{Log.lastTerm, Log.length}
	if rng.IntN(2) == 0 {
		slices.Reverse(halfRules)
	}
	halfRules = lists.First(halfRules, r.members-winners)

	for {
		logs := r.randomLogs(rng, true)
		testsPossible := !r.asks.Possible || hasConflict(logs)
		testsWinners := !r.asks.Winners || hasWinnersUnlike(halfRules, logs, winners)
		if testsPossible && testsWinners && (!r.asks.Safe || isSafeCloseCall(logs, winners)) {
			return Solve(Table{Logs: logs, Leader: Nobody})
		}
	}
}

// ranking is a simplistic way to decide which log is newer.
type ranking func(Log) int

// hasWinnersUnlike reports whether logs differ and have the given number of winners, which each ranking gets wrong.
func hasWinnersUnlike(rankings []ranking, logs []Log, count int) bool {
	winners := winnersOf(logs)
	isRight := func(rank ranking) bool { return slices.Equal(winners, winnersBy(rank, logs)) }
	return len(winners) == count && slices.Min(logs) != slices.Max(logs) && !slices.ContainsFunc(rankings, isRight)
}

// winnersBy returns the members that could win if voters compared only the rank of logs.
func winnersBy(rank ranking, logs []Log) []int {
	return membersWhere(logs, func(candidate Log) bool {
		voters := membersWhere(logs, func(l Log) bool { return rank(l) <= rank(candidate) })
		return len(voters) >= majorityOf(len(logs))
	})
}

// isSafeCloseCall reports whether the last safe entry is in as many logs as there are winners, and an entry after it is
// in one log fewer.
//
// Every table fits some rule of the form "safe means stored by k members". These tables fit only one k, which varies
// with the number of winners. With five members, the safe entries can end on a bare majority, or an entry can be on
// three or four logs and still be lost, as in Figure 8.
func isSafeCloseCall(logs []Log, winners int) bool {
	leaders, safe := futureLeaders(logs)
	needsLaterElections := len(leaders) > winners // the lessons don't cover those
	if needsLaterElections || len(holdersOf(logs, safe)) != winners {
		return false
	}
	return slices.ContainsFunc(logs, func(l Log) bool {
		return len(l) > len(safe) && l.has(safe) && len(holdersOf(logs, l[:len(safe)+1])) == winners-1
	})
}

// hasConflict reports whether two logs have different entries at one index, which makes them look impossible.
func hasConflict(logs []Log) bool {
	for _, a := range logs {
		if slices.ContainsFunc(logs, func(b Log) bool { return !a.has(b) && !b.has(a) }) {
			return true
		}
	}
	return false
}

// generateImpossible returns a table that can't occur for a random one of the level's reasons.
func (r levelRules) generateImpossible(rng *rand.Rand) *Solution {
	reason := r.reasons[rng.IntN(len(r.reasons))]
	for {
		// Too few votes come from a run with an invalid election, and the other reasons from changing a valid table.
		needsVotes := reason != TooFewVotes
		logs := r.randomLogs(rng, needsVotes)
		if needsVotes {
			changeOneEntry(rng, logs, r.terms)
		}

		if s := Solve(Table{Logs: logs, Leader: Nobody}); s.Reason != nil && s.Reason.Kind == reason {
			return s
		}
	}
}

// randomLogs returns logs of the level's size, none of which is empty.
func (r levelRules) randomLogs(rng *rand.Rand, needsVotes bool) []Log {
	for {
		if logs := randomLogs(rng, r.members, r.terms, r.entries, needsVotes); !slices.Contains(logs, "") {
			return logs
		}
	}
}

// randomLogs returns the logs after a random run. In each term, a random leader appends up to three entries, and copies
// a part of its log to some followers. Unless needsVotes is set, a leader may lack a majority, so that the logs may be
// impossible.
func randomLogs(rng *rand.Rand, members, terms, maxEntries int, needsVotes bool) []Log {
	logs := make([]Log, members)
	leadersPerCopy := 2 + rng.IntN(4) // on average, a follower gets entries from one in that many leaders
	// Without needsVotes, one candidate in four becomes the leader whatever its log is.
	mustHaveVotes := func() bool { return needsVotes || rng.IntN(4) > 0 }
	for term := 1; term <= terms; term++ {
		leader := rng.IntN(members)
		for mustHaveVotes() && !canWin(logs, logs[leader]) {
			leader = rng.IntN(members)
		}

		for range min(rng.IntN(4), maxEntries-len(logs[leader])) {
			logs[leader] = logs[leader].With(term)
		}

		// The first leader reaches every follower. A follower that is reached gets at least one entry that it lacks.
		own := logs[leader]
		for m := range logs {
			shared := len(commonPrefix(logs[m], own))
			missing := len(own) - shared
			if missing > 0 && (term == 1 || rng.IntN(leadersPerCopy) == 0) {
				logs[m] = own[:shared+1+rng.IntN(missing)]
			}
		}
	}
	return logs
}

// changeOneEntry gives a random entry a random term from 1 to terms, which may be the one that it has. No log may be
// empty.
func changeOneEntry(rng *rand.Rand, logs []Log, terms int) {
	m := rng.IntN(len(logs))
	i := rng.IntN(len(logs[m]))
	logs[m] = logs[m][:i].With(1+rng.IntN(terms)) + logs[m][i+1:]
}
