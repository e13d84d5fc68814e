package raftplay

import "math/rand/v2"

// Key identifies the runs that the search treats as equal.
func (r *Run) Key() string { return r.key() }

// Solution returns the moves that a search from r finds, without the results of earlier searches.
func (r *Run) Solution() []string { return r.search(map[string]bool{}).best.moves }

// IsSolvedByChance reports whether one of some random sequences of moves reaches the goals. Unlike the search, it treats
// no two states as equal.
func (r *Run) IsSolvedByChance(rng *rand.Rand) bool {
	for range 5 {
		p := r.position
		for range 12 {
			offers := p.offers()
			if len(offers) == 0 {
				break
			}
			if p = p.after(&offers[rng.IntN(len(offers))]); p.isDone() || p.isFree() {
				return true
			}
		}
	}
	return false
}

// IsExploring reports whether the learner has left the way to the goals.
func (r *Run) IsExploring() bool { return r.exploring }
