package shrink

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raftsim/random"
)

const (
	// maxPins limits how many random outcomes, such as message latencies, a shrunk case may hard-code in place of a
	// seed.
	maxPins = 4
	// maxChoices is the number of random choices in a run above which removeRandomness does not try to minimize them.
	maxChoices = 20_000
)

// removeRandomness tries to make the case independent of its seed. Every random choice gets its default outcome
// (shortest delay, no loss), except for the few that the violation requires, which are listed in Config.Choices.
func (s *Shrinker) removeRandomness() {
	// Benign is the setting that gives every choice its default outcome.
	if s.Best.Config.Benign || (s.property == property.Liveness && !s.RequireBug) {
		return // without randomized election timeouts, even a correct cluster may never elect a leader
	}
	if s.trySameSeed(func(c *fuzz.Case) { c.Config.Benign = true }) {
		return
	}
	// Workloads that can't be inlined make too many random choices to list.
	if !s.holdsForAllRequests() || s.isDone {
		return
	}

	// Pin every choice of the run, and then remove as many pins as possible.
	kept := *s
	all := recordChoices(&s.Best)
	if len(all) > maxChoices || !s.trySameSeed(func(c *fuzz.Case) {
		c.Config.Benign = true
		c.Config.Choices = all
	}) {
		return
	}
	s.removePins()
	// If the pins are near the limit, shrinking the rest of the case may make more of them unnecessary.
	if len(s.Best.Config.Choices) <= 3*maxPins {
		s.runPasses()
	}

	// Too many pins are harder to read than a seed.
	if len(s.Best.Config.Choices) > maxPins || s.Lines() > kept.Lines()+2 {
		s.Best = kept.Best
		s.Outcome = kept.Outcome
	}
}

// removePins removes the entries of Config.Choices (pins) that the violation does not need. A pin fixes the result of
// one random choice, such as a message's latency.
func (s *Shrinker) removePins() {
	minimize.List(s.Best.Config.Choices, func(list []random.Choice) bool {
		// Accepting a list without trying it leaves s.Best as it is, and ends the search through thousands of pins.
		return s.isDone || s.trySameSeed(func(c *fuzz.Case) { c.Config.Choices = slices.Clone(list) })
	})
}

// roundPins tries to round each value in Config.Choices (pin) to as few significant digits as possible. A pin fixes
// the result of one random choice, such as a message's latency.
func (s *Shrinker) roundPins() {
	for i, pin := range s.Best.Config.Choices {
		try := func(value uint64) bool {
			return s.trySameSeed(func(c *fuzz.Case) { c.Config.Choices[i].Value = value })
		}
		for granularity := floorPowerOfTen(pin.Value); granularity > 1; granularity /= 10 {
			down := pin.Value / granularity * granularity
			if down == pin.Value || try(down) || try(down+granularity) {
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

// recordChoices simulates c and returns the distinct random choices that the run made, such as message latencies. It
// omits choices that had their default outcome (shortest delay, no loss).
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

	_, _ = fuzz.Run(&x) // the case is known to be valid, and only the OnChoice calls matter
	return list
}
