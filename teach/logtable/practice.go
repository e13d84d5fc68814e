package logtable

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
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

// Seed selects a position within a level.
type Seed struct {
	Number uint64
	// IsBalanced selects the generator whose answers are hard to guess. It's set in all new links.
	IsBalanced bool
}

// BalancedPrefix precedes the number of a balanced seed. It's part of the seed, rather than a separate URL parameter,
// so that a release without that generator rejects the link instead of showing or grading another table.
const BalancedPrefix = "b"

// ParseSeed reads a seed such as "936764" or "b936764".
func ParseSeed(text string) (Seed, error) {
	digits, isBalanced := strings.CutPrefix(text, BalancedPrefix)
	number, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return Seed{}, fmt.Errorf("expected a seed such as %s7, found %.20q", BalancedPrefix, text)
	}
	return Seed{number, isBalanced}, nil
}

// String returns s as [ParseSeed] reads it.
func (s Seed) String() string {
	if s.IsBalanced {
		return fmt.Sprint(BalancedPrefix, s.Number)
	}
	return fmt.Sprint(s.Number)
}

// Position is a table to practice on.
type Position struct {
	*Solution
	Asks Questions
}

// Practice returns the position for a level and a seed. Links contain only those two, and homework is graded by
// generating the position again, so the result must never change.
func Practice(level Level, seed Seed) (Position, error) {
	rules, ok := levels[level]
	if !ok {
		return Position{}, fmt.Errorf("there is no level %d: the levels are 1 to %d", level, HardestLevel)
	}

	rng := rand.New(rand.NewPCG(seed.Number, uint64(level)))
	if seed.IsBalanced {
		return Position{rules.generateBalanced(rng), rules.asks}, nil
	}
	return Position{rules.generateUnbalanced(rng, unbalancedFilters[level]), rules.asks}, nil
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
		f.Statement = Statement{"There is no such member.", fmt.Sprintf("The members are S1 to S%d.", len(p.Logs))}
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
			"They differ only because leaders failed before they finished copying their entries. "+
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
