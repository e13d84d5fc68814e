package seedtest

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/minimize"
)

// Shrinker looks for the few faults that cause a failure.
type Shrinker[R Result] struct {
	// Rerun runs the failed seed again, with only some of its faults. The verdict NotRun ends the shrinking.
	Rerun func(only Selection) R
	// Suspects are the faults that are first tried alone, in this order. Most failures of clients need only one.
	Suspects Selection
	// Workers is how many of the suspects are tried at once; 0 means one.
	Workers int
	// Confirmations is how often the smallest failure is repeated while there is time; 0 means once.
	Confirmations int
}

// Shrunk is the result of shrinking.
type Shrunk[R Result] struct {
	// Smallest is the run with the fewest faults that fails like Original, or a rerun with the verdict Bug.
	Original, Smallest R
	// Reruns counts the finished reruns with exactly the faults of Smallest, and Repeats those that have failed alike.
	Reruns, Repeats int
	// StoppedEarly is set if fewer faults may suffice.
	StoppedEarly bool
}

// Unshrunk describes a failure that has not been rerun.
func Unshrunk[R Result](failed R) *Shrunk[R] { return &Shrunk[R]{Original: failed, Smallest: failed} }

// shrinking is the state of one call of Shrink.
type shrinking[R Result] struct {
	Shrinker[R]
	*Shrunk[R]
	// cleared is the set of selections, as text, with which the failure has not occurred.
	cleared map[string]bool
	// isOver is set once a rerun has not finished, or has found a bug.
	isOver bool
}

// Shrink reruns a failed seed without faults, with each suspect, and then with ever smaller parts of its faults, until
// none can be removed or ctx ends. In either case it finally repeats the smallest failure, because a program that fails
// at random would otherwise incriminate an innocent fault.
func (config Shrinker[R]) Shrink(ctx context.Context, failed R) *Shrunk[R] {
	s := shrinking[R]{Shrinker: config, Shrunk: Unshrunk(failed), cleared: map[string]bool{}}
	tryInTime := func(selections ...Selection) bool {
		found := ctx.Err() == nil && s.try(selections...)
		s.StoppedEarly = s.StoppedEarly || s.isOver || ctx.Err() != nil
		return found
	}

	// Among many faults, bisection finds a single cause sooner.
	const maxSuspects = 50
	if len(s.Suspects) > maxSuspects {
		s.Suspects = nil
	}
	if len(s.needed()) > 1 {
		guesses := slices.AppendSeq([]Selection{{}}, slices.Chunk(s.Suspects, 1))
		for batch := range slices.Chunk(guesses, max(s.Workers, 1)) {
			if tryInTime(batch...) {
				break
			}
		}
	}

	// Removing one fault can make an earlier one removable, so one pass is not enough.
	for before := Selection(nil); len(before) != len(s.needed()); {
		before = s.needed()
		minimize.List(before, func(ids []string) bool {
			// A run that has failed early did not need the faults after its end, which ids may still have.
			only := slices.DeleteFunc(s.needed(), func(id string) bool { return !slices.Contains(ids, id) })
			if len(only) == len(s.needed()) {
				return true
			}
			return !s.cleared[only.String()] && tryInTime(only)
		})
	}

	s.try(s.needed())
	for i := 1; i < s.Confirmations && ctx.Err() == nil; i++ {
		s.try(s.needed())
	}
	return s.Shrunk
}

// needed returns the faults of the smallest failure so far.
func (s *shrinking[R]) needed() Selection { return s.Smallest.outcome().Selection() }

// try runs all selections at the same time. It reports whether one of them fails like the original run, and keeps the
// first that does.
func (s *shrinking[R]) try(selections ...Selection) bool {
	if s.isOver {
		return false
	}

	results := make([]R, len(selections))
	var reruns sync.WaitGroup
	for i, only := range selections {
		reruns.Go(func() { results[i] = s.Rerun(only) })
	}
	reruns.Wait()

	for _, r := range results {
		if r.outcome().Verdict == Bug && s.Original.outcome().Verdict != Bug { // it may have caused that failure
			s.keep(r)
			s.isOver = true
			return true
		}
	}

	for i, r := range results {
		switch o := r.outcome(); {
		case o.FailsLike(s.Original.outcome()):
			s.keep(r)
			return true
		case o.Verdict == NotRun: // a later selection proves nothing, unless the one without faults has passed
			s.isOver = true
			return false
		case o.Verdict == Undecided:
			s.StoppedEarly = true
		case slices.Equal(selections[i], s.needed()):
			s.Reruns++
		}
		s.cleared[selections[i].String()] = true
	}
	return false
}

// keep makes r the smallest failure.
func (s *shrinking[R]) keep(r R) {
	if !slices.Equal(r.outcome().Selection(), s.needed()) {
		s.Reruns, s.Repeats = 0, 0
	}
	s.Smallest = r
	s.Reruns++
	s.Repeats++
}

// IsFlaky reports whether the same faults have given different results.
func (s *Shrunk[R]) IsFlaky() bool { return s.Repeats < s.Reruns }

// String lists the faults of the smallest failure, and says how far the reruns support them. It ends with a newline.
func (s *Shrunk[R]) String() string {
	faults := s.Smallest.outcome().Faults
	total := len(s.Original.outcome().Faults)

	var text string
	switch {
	case len(faults) == 0:
		text = "It fails without any random fault.\n"
	case len(faults) == total:
		text = "The faults:\n"
	case s.Repeats < 2:
		text = fmt.Sprintf("Of %d faults, it failed once with only these:\n", total)
	default:
		text = fmt.Sprintf("Of %d faults, these are enough:\n", total)
	}
	const maxListed = 30
	for _, f := range faults[:min(len(faults), maxListed)] {
		text += "    " + f.Text + "\n"
	}
	if len(faults) > maxListed {
		text += fmt.Sprintf("    and %d more\n", len(faults)-maxListed)
	}

	if s.StoppedEarly && len(faults) > 0 {
		text += "Shrinking stopped early, so fewer faults might be enough.\n"
	}
	if s.IsFlaky() {
		text += fmt.Sprintf("The failure is not deterministic: it occurred in %d of %s with the same faults.\n",
			s.Repeats, english.Count(s.Reruns, "rerun"))
	}
	return text
}
