package level

import "slices"

// A search with all moves is too slow for wins of more than about four moves. For longer wins, a hint tries only the
// sequences that resemble the level's attack.

const (
	// maxQuickMoves is the length of the longest win that a hint calls quick, unless the level's attack needs more.
	// Each further move would make a fruitless search about twice as slow.
	maxQuickMoves = 7
	// imitationBudget limits the search for one pattern, in Game.rests.
	imitationBudget = 4000
)

// pattern describes a family of attacks. Each element lists the verbs that one move may have, at any member. An attack
// may skip any element.
type pattern [][]string

// askAgain, in a pattern, matches only an ask that repeats the move before it. After the learner's detours, a member's
// term can be behind. It then loses its first election, but learns the current term from the replies. Only its second
// election is decided by its log.
const askAgain = "ask again"

// strictPattern returns the pattern with the verbs of attack, in which a candidate may need a second attempt.
func strictPattern(attack []move) (steps pattern) {
	for _, m := range attack {
		steps = append(steps, []string{m.verb})
		if m.verb == ask {
			steps = append(steps, []string{askAgain})
		}
	}
	return steps
}

// The kinds of moves that can stand in for each other in a pattern.
var (
	repairs  = []string{restart, join}
	faults   = []string{cut, split, crash, reboot}
	requests = []string{write, read}
)

// anyMoves is the pattern that every game fits.
var anyMoves = slices.Repeat(pattern{slices.Concat(repairs, faults, requests, []string{ask, wait})}, maxMoves)

// widerPatterns returns the patterns that a hint tries. The narrow ones come first, because a wide one can use up its
// budget on short sequences.
func widerPatterns(attack []move) []pattern {
	anyMemberMove := slices.Concat(repairs, faults, []string{ask})
	afterOneMove := slices.Concat(pattern{anyMemberMove}, strictPattern(attack))
	return []pattern{afterOneMove, repairingPattern(attack), loosePattern(attack)}
}

// repairingPattern extends strictPattern by the moves that make up for the learner's detours. Before the attack,
// members return, and one of them is elected. The last request may again need members that are down or cut off.
func repairingPattern(attack []move) pattern {
	opening := pattern{repairs, repairs, repairs, {ask}, {askAgain}}
	ending := pattern{repairs, repairs, requests}
	return slices.Concat(opening, strictPattern(attack[:len(attack)-1]), ending)
}

// loosePattern extends repairingPattern by variations of the attack. A repair and a fault may precede the attack. Each
// fault of the attack may be replaced by a fault of any kind, with a request before it and a repair after it.
func loosePattern(attack []move) pattern {
	steps := pattern{repairs, faults}
	for _, verbs := range repairingPattern(attack) {
		if slices.Contains(faults, verbs[0]) {
			steps = append(steps, requests, faults, repairs)
		} else {
			steps = append(steps, verbs)
		}
	}
	return steps
}

// after returns the elements that remain after m, the next move in p. ok is false if no element matches m.
func (steps pattern) after(p *position, m move) (rest pattern, ok bool) {
	isRepeatedAsk := m.verb == ask && len(p.moves) > 0 && p.moves[len(p.moves)-1] == m
	i := slices.IndexFunc(steps, func(verbs []string) bool {
		return slices.Contains(verbs, m.verb) || (isRepeatedAsk && slices.Contains(verbs, askAgain))
	})
	return steps[i+1:], i >= 0
}

// imitate returns the shortest quick win from start that fits a pattern, or nil.
func (g *Game) imitate(start *position, steps pattern) []move {
	return g.search(start, steps, max(maxQuickMoves, len(g.level.Attack)), imitationBudget, g.wins)
}
