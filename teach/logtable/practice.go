package logtable

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
)

// Level is the difficulty of a practice position, from 1 to HardestLevel. Each lesson from 6 to 8 prepares for two
// levels: 6 for 1 and 2, and so on.
type Level int

// HardestLevel has positions like Figure 8 of the paper. It is also the level of homework.
const HardestLevel Level = 6

// Questions says which of the three questions a position asks. The last two lapse if the logs can't occur.
type Questions struct {
	Possible bool `json:"possible"`
	Winners  bool `json:"winners"`
	Safe     bool `json:"safe"`
}

// levelRules says what the positions of a level look like.
type levelRules struct {
	asks                    Questions
	members, terms, entries int
	// reasons are those for which a position may be impossible. A learner of this level knows their rules.
	reasons []ReasonKind
	// isWorthAsking selects among the possible positions.
	isWorthAsking func(*Solution) bool
}

var levels = map[Level]levelRules{
	1: {asks: Questions{Winners: true}, members: 3, terms: 3, entries: 4, isWorthAsking: hasLoser},
	2: {asks: Questions{Winners: true}, members: 5, terms: 4, entries: 6, isWorthAsking: longestLogLoses},
	3: {
		asks: Questions{Possible: true}, members: 3, terms: 4, entries: 5,
		reasons: []ReasonKind{FallingTerm, TwoBeginnings}, isWorthAsking: hasConflict,
	},
	4: {
		asks: Questions{Possible: true, Winners: true}, members: 5, terms: 4, entries: 6,
		reasons: []ReasonKind{TwoBeginnings}, isWorthAsking: hasConflict,
	},
	5: {
		asks: Questions{Possible: true, Winners: true, Safe: true}, members: 5, terms: 5, entries: 6,
		reasons: []ReasonKind{TooFewVotes}, isWorthAsking: hasDoomedEntry,
	},
	6: {asks: Questions{Winners: true, Safe: true}, members: 5, terms: 5, entries: 7, isWorthAsking: isLikeFigure8},
}

// Position is a table to practise on.
type Position struct {
	*Solution
	Asks Questions
}

// Practice returns the position for a level and a seed. It first chooses whether the logs are to be possible, or else
// for which reason they are not. It then generates random tables until one fits. Homework is graded by generating it
// again, so the result must never change.
func Practice(level Level, seed uint64) (Position, error) {
	rules, ok := levels[level]
	if !ok {
		return Position{}, fmt.Errorf("there is no level %d: the levels are 1 to %d", level, HardestLevel)
	}

	// The answer to the first question is chosen first, so that it does not depend on which tables are common.
	rng := rand.New(rand.NewPCG(seed, uint64(level)))
	const possible ReasonKind = ""
	reason := possible
	if len(rules.reasons) > 0 && rng.IntN(5) < 2 { // two positions in five are impossible
		reason = rules.reasons[rng.IntN(len(rules.reasons))]
	}

	for {
		// Too few votes come from a run with an invalid election, and the other reasons from changing a valid table.
		needsVotes := reason != TooFewVotes
		logs := randomLogs(rng, rules.members, rules.terms, rules.entries, needsVotes)
		if slices.Contains(logs, "") {
			continue
		}
		if reason == FallingTerm || reason == TwoBeginnings {
			changeOneEntry(rng, logs, rules.terms)
		}

		s := Solve(Table{Logs: logs, Leader: Nobody})
		isPossibleAsWanted := reason == possible && s.Reason == nil && rules.isWorthAsking(s)
		isImpossibleAsWanted := s.Reason != nil && s.Reason.Kind == reason
		if isPossibleAsWanted || isImpossibleAsWanted {
			return Position{s, rules.asks}, nil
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

// hasLoser selects logs in which some member can't win, and which have an entry of a later term than 1.
func hasLoser(s *Solution) bool { return len(s.Winners) < len(s.Logs) && lastTermOf(s.Logs) > 1 }

// longestLogLoses selects logs in which the longest one can't win. That is a trap for those who compare the lengths
// before the terms.
func longestLogLoses(s *Solution) bool {
	longest := slices.MaxFunc(s.Logs, func(a, b Log) int { return len(a) - len(b) })
	return !canWin(s.Logs, longest)
}

// hasConflict selects logs that look wrong, because two of them have different entries at one index.
func hasConflict(s *Solution) bool {
	for _, a := range s.Logs {
		if slices.ContainsFunc(s.Logs, func(b Log) bool { return !a.has(b) && !b.has(a) }) {
			return true
		}
	}
	return false
}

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
	isOnMajority := exists && len(s.CopiesOf(c)) >= majorityOf(len(s.Logs))
	return s.Safe != "" && isOnMajority && hasLoser(s) && needsOneElection(s)
}

// commonestEntryAfterSafe looks at the one column that directly follows the safe entries, in the logs that have all of
// those. The logs may have different entries there, and it returns a cell of the one with the most copies. For example,
// in "1 2 | 1 2 | 1 3" only #1 is safe, and the result is #2 of S1. exists is false if no log continues after the safe
// entries.
func (s *Solution) commonestEntryAfterSafe() (best Cell, exists bool) {
	for m, l := range s.Logs {
		if extendsSafe := len(l) > len(s.Safe) && l.has(s.Safe); !extendsSafe {
			continue
		}

		c := Cell{m, len(s.Safe)}
		if !exists || len(s.CopiesOf(c)) > len(s.CopiesOf(best)) {
			best = c
			exists = true
		}
	}
	return best, exists
}

// Attempt has a learner's answers. Those to questions that are not asked are ignored.
type Attempt struct {
	IsPossible bool  `json:"isPossible"`
	Winners    []int `json:"winners"`
	// Safe is the number of safe entries.
	Safe int `json:"safe"`
}

// Feedback says how good an attempt is.
type Feedback struct {
	// Wrong has the questions with a wrong answer.
	Wrong Questions `json:"wrong"`
	// Statement explains the first of them. If there is none, it confirms the answers.
	Statement Statement `json:"statement"`
	// Marked has the entries that the statement is about.
	Marked []Cell `json:"marked"`
	// Member is the one whose votes the statement is about, or Nobody. If it can win, its future is the
	// counterexample, which loses the first marked entry if there is one.
	Member int `json:"member"`
}

// Check compares an attempt with the solution. If the logs are impossible, or the attempt wrongly says so, the other
// two answers are not checked.
func (p Position) Check(a Attempt) Feedback {
	isPossible := p.Reason == nil
	f := Feedback{Member: Nobody, Statement: Statement{Claim: "That is right."}}
	f.Wrong.Possible = p.Asks.Possible && a.IsPossible != isPossible
	if !isPossible || f.Wrong.Possible {
		p.explainPossible(&f)
		return f
	}

	// mistaken has the members that were chosen but can't win, and those that can win but were not chosen.
	mistaken := slices.DeleteFunc(newestFirst(p.Logs), func(m int) bool {
		return slices.Contains(a.Winners, m) == p.IsWinner(m)
	})
	namesNonMember := slices.ContainsFunc(a.Winners, func(m int) bool { return m < 0 || m >= len(p.Logs) })
	f.Wrong.Winners = p.Asks.Winners && (len(mistaken) > 0 || namesNonMember)
	f.Wrong.Safe = p.Asks.Safe && a.Safe != len(p.Safe)

	switch {
	case f.Wrong.Winners && namesNonMember:
		f.Statement = Statement{"That is no member.", fmt.Sprintf("The members are S1 to S%d.", len(p.Logs))}
	case f.Wrong.Winners:
		p.explainWinners(&f, mistaken)
	case f.Wrong.Safe:
		p.explainSafe(&f, a.Safe)
	}
	return f
}

// explainWinners picks one of the members about which the attempt is mistaken, and explains why it can or can't win.
func (p Position) explainWinners(f *Feedback, mistaken []int) {
	// A member that the learner has chosen shows their reasoning better than one that they have overlooked.
	f.Member = mistaken[0]
	if i := slices.IndexFunc(mistaken, func(m int) bool { return !p.IsWinner(m) }); i >= 0 {
		f.Member = mistaken[i]
	}

	f.Statement = p.DescribeMember(f.Member)
	f.Statement.Why += " " + votingRule
	if !p.IsWinner(f.Member) {
		f.Marked = p.RefusingCells(f.Member)
	}
}

// explainPossible explains why the logs can or can't occur. If the attempt rightly says that they can't, f keeps its
// confirming claim, and only gets the reason.
func (p Position) explainPossible(f *Feedback) {
	if p.Reason == nil {
		f.Statement.Claim = "These logs can occur."
		f.Statement.Why = cmp.Or(p.describeSurprise(),
			"They differ only because leaders have failed before copying everything. "+
				"The terms never go down, and each term begins after the same entries in all logs.")
		return
	}

	if f.Wrong.Possible {
		f.Statement.Claim = "These logs can’t occur."
	}
	f.Statement.Why = p.Reason.String()
	f.Marked = p.Reason.Cells
}

// explainSafe explains why the number of safe entries differs from the claimed one.
func (p Position) explainSafe(f *Feedback, claimed int) {
	c, exists := p.commonestEntryAfterSafe()
	switch {
	case claimed < len(p.Safe): // show the first safe entry that the learner has left out
		c = Cell{p.Winners[0], max(0, claimed)}
	case exists: // the learner has claimed too many, so show how the next entry is lost
		f.Member = p.Overwriter(c)
	default:
		f.Statement = Statement{"That is too many.", fmt.Sprintf("No winner has more than %d entries.", len(p.Safe))}
		return
	}
	f.Statement = p.DescribeEntry(c)
	f.Marked = p.CopiesOf(c)
}
