package shrink

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/raftsim/random"
)

const (
	// maxPins is how many random choices may be pinned one by one instead of using a seed.
	maxPins = 4
	// maxChoices is the number of random choices above which removeRandomness does not search for the relevant
	// ones.
	maxChoices = 20_000
)

// removeRandomness replaces all random choices by benign defaults, and pins the few that the violation requires.
func (s *Shrinker) removeRandomness() {
	if s.Best.Config.Benign || s.property == "Liveness" && !s.RequireBug {
		return // with equal timeouts there may never be a leader
	}
	if s.trySameSeed(func(c *fuzz.Case) { c.Config.Benign = true }) {
		return
	}
	if !s.holdsForAllRequests() {
		return // workloads remain, and make too many choices
	}
	kept := *s
	all := recordChoices(&s.Best)
	if len(all) > maxChoices || !s.trySameSeed(func(c *fuzz.Case) { c.Config.Benign, c.Config.Choices = true, all }) {
		return
	}
	s.removePins()
	if len(s.Best.Config.Choices) <= 3*maxPins {
		s.runPasses()
	}
	if len(s.Best.Config.Choices) > maxPins || s.Lines() > kept.Lines()+2 {
		s.Best, s.Outcome = kept.Best, kept.Outcome
	}
}

// removePins removes pinned choices that are not needed.
func (s *Shrinker) removePins() {
	minimize.List(s.Best.Config.Choices, func(list []random.Choice) bool {
		return s.trySameSeed(func(c *fuzz.Case) { c.Config.Choices = slices.Clone(list) })
	})
}

// roundPins rounds the values of pinned choices.
func (s *Shrinker) roundPins() {
	for i := range s.Best.Config.Choices {
		value := s.Best.Config.Choices[i].Value
		for granularity := floorPowerOfTen(value); granularity > 1; granularity /= 10 {
			down := value / granularity * granularity
			if down == value || s.trySameSeed(func(c *fuzz.Case) { c.Config.Choices[i].Value = down }) ||
				s.trySameSeed(func(c *fuzz.Case) { c.Config.Choices[i].Value = down + granularity }) {
				break
			}
		}
	}
}

// floorPowerOfTen returns the largest power of ten that is not above n.
func floorPowerOfTen(n uint64) uint64 {
	granularity := uint64(1)
	for n >= 10*granularity {
		granularity *= 10
	}
	return granularity
}

// recordChoices returns all random choices of the run that are not benign ones.
func recordChoices(c *fuzz.Case) []random.Choice {
	x := c.Clone()
	seen := map[random.Key]bool{}
	var list []random.Choice
	x.Config.OnChoice = func(choice random.Choice) {
		if !seen[choice.Key] {
			seen[choice.Key] = true
			list = append(list, choice)
		}
	}
	_, _ = fuzz.Run(&x, nil) // it ran without an error before
	return list
}
