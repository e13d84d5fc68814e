package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/minimize"
)

// isSameFailure reports whether two runs failed alike, as far as the exit status, the signal, the timeout or the failed
// expectation can tell. A command that never reached the cluster has failed for another reason than one that did.
func isSameFailure(a, b *result) bool {
	return a.status == b.status && a.reason == b.reason && a.hasClients() == b.hasClients()
}

// rerunFunc runs the command again with some of the faults of a failed run. The result is nil if ctx ends first.
type rerunFunc func(ctx context.Context, failed *result, only faultIDs) (*result, error)

// shrinking is the search for few faults that cause a failure.
type shrinking struct {
	original *result
	// smallest is the run with the fewest faults that failed like original.
	smallest *result
	// reruns counts the finished reruns with exactly the faults of smallest, and repeats those that failed.
	reruns, repeats int
	// expired is set if the time ran out, or the user interrupted the search.
	expired bool

	rerun rerunFunc
	// cleared holds the lists of faults, as text, with which the failure did not occur.
	cleared map[string]bool
	err     error
}

// shrink reruns a failed command with fewer faults, for at most budget and up to jobs at a time. It begins without any
// fault, and ends by repeating the smallest failure, because a program that fails at random would otherwise incriminate
// an innocent fault.
func shrink(ctx context.Context, failed *result, budget time.Duration, jobs int, rerun rerunFunc) (*shrinking, error) {
	ctx, cancel := context.WithTimeout(ctx, budget)
	defer cancel()
	s := &shrinking{original: failed, smallest: failed, rerun: rerun, cleared: map[string]bool{}}
	// Reruns are slow, and most failures follow from one fault shortly before the end. So try those first.
	guesses := []faultIDs{{}}
	for i := len(failed.faults) - 1; i >= 0 && len(failed.faults) > 1 && len(guesses) < max(3, jobs); i-- {
		guesses = append(guesses, faultIDs{failed.faults[i].id})
	}
	for batch := range slices.Chunk(guesses, jobs) {
		if s.try(ctx, batch...) {
			break
		}
	}
	minimize.List(idsOf(s.smallest.faults), func(ids []faultID) bool {
		// A run that failed early has shown that the faults after its end are not needed.
		isEnough := !slices.ContainsFunc(s.smallest.faults, func(f injectedFault) bool {
			return !slices.Contains(ids, f.id)
		})
		only := append(faultIDs{}, ids...)
		return isEnough || !s.cleared[only.String()] && s.try(ctx, only)
	})
	if len(s.smallest.faults) > 0 {
		expired := s.expired
		if !s.try(ctx, idsOf(s.smallest.faults)) && !s.expired {
			s.reruns++
		}
		s.expired = expired // the search itself may have been complete
	}
	return s, s.err
}

// try reruns the command with each list of faults at the same time. It reports whether one of them fails like the
// original run, and keeps the first that does.
func (s *shrinking) try(ctx context.Context, lists ...faultIDs) bool {
	if s.expired {
		return false
	}
	results, errs := make([]*result, len(lists)), make([]error, len(lists))
	var reruns sync.WaitGroup
	for i, only := range lists {
		reruns.Go(func() { results[i], errs[i] = s.rerun(ctx, s.original, only) })
	}
	reruns.Wait()
	s.err = errors.Join(errs...)
	s.expired = s.err != nil || slices.Contains(results, nil)
	for _, r := range results {
		if r == nil { // a later list proves nothing, unless the one without faults has passed
			break
		}
		if isSameFailure(r, s.original) {
			s.keep(r)
			return true
		}
		s.cleared[r.only.String()] = true
	}
	return false
}

// keep makes r, which has no faults that s.smallest lacks, the smallest failure.
func (s *shrinking) keep(r *result) {
	if len(r.faults) < len(s.smallest.faults) {
		s.reruns, s.repeats = 0, 0
	}
	s.smallest = r
	s.reruns++
	s.repeats++
}

// conclusion says what the reruns have shown about the faults of s.smallest.
func (s *shrinking) conclusion() string {
	n, total := len(s.smallest.faults), len(s.original.faults)
	evidence := fmt.Sprintf("it failed in %d of %s", s.repeats, english.Count(s.reruns, "rerun"))
	var text string
	switch {
	case n == 0:
		return "It also fails without any random fault, so these faults may not be the cause."
	case s.repeats == 0 && s.expired && len(s.cleared) == 0:
		return "Shrinking stopped before the first rerun had finished; --shrink-for sets its time."
	case s.repeats == 0 && s.reruns > 0:
		return "The failure did not repeat, not even with all faults: it depends on timing."
	case s.repeats == 0:
		text = "No rerun with fewer faults failed."
	case n == total:
		text = fmt.Sprintf("No rerun with fewer faults failed; with all of them, %s.", evidence)
	default:
		text = fmt.Sprintf("Shrunk from %d faults to %d, with which %s.", total, n, evidence)
	}
	if s.expired {
		text += " Shrinking stopped early; --shrink-for sets its time."
	}
	return text
}
