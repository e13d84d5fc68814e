package linearize

import (
	"fmt"
	"slices"
	"strings"
)

// recordProbeState adds a state to probeStates if it is new, and returns its 1-based index.
func (s *sweep[S, I, O]) recordProbeState(state S) int {
	for k := range s.probeStates {
		if s.equal(s.probeStates[k], state) {
			return k + 1
		}
	}
	s.probeStates = append(s.probeStates, state)
	return len(s.probeStates)
}

// possibleStates returns the states that are possible between the call and the return of operation probe, according to the
// other responses. It returns nil if the sweep gives up.
func (j *modelChecker[S, I, O]) possibleStates(part []int, probe int) []S {
	checker, op := *j, &j.history[probe]
	checker.maxSteps, checker.resultOnly = 2*j.steps+firstRoundSteps, true
	s := newSweep(&checker, j.InitialState(op.Input), nil)
	s.probe = probe
	for _, i := range j.sortedByCall(part) {
		if j.history[i].Call <= op.Return {
			s.add(j.sweepOp(i))
		}
	}
	s.advanceTo(op.Return)
	slot := slices.IndexFunc(s.inFlight[:], func(t sweepOp[I, O]) bool { return t.Event == op })
	if slot < 0 {
		return nil
	}
	s.processReturn(slot)
	var states []S
	for k := range s.probeStates {
		if slices.ContainsFunc(s.configs, func(c configuration[S]) bool { return c.probeState == k+1 }) {
			states = append(states, s.probeStates[k])
		}
	}
	return states
}

// formatStates lists states, for example `be 1, 2 or 3`.
func formatStates[S any](states []S) string {
	const maxListed = 4
	texts := make([]string, 0, maxListed)
	for _, s := range states[:min(len(states), maxListed)] {
		if any(s) == nil {
			texts = append(texts, "nil")
			continue
		}
		texts = append(texts, shorten(fmt.Sprint(s)))
	}
	switch n := len(states); {
	case n == 0:
		return "have many values, none of which fits"
	case n == 1:
		return "only be " + texts[0]
	case n > maxListed:
		return fmt.Sprintf("be %s or one of %d others", strings.Join(texts, ", "), n-maxListed)
	}
	return "be " + strings.Join(texts[:len(texts)-1], ", ") + " or " + texts[len(texts)-1]
}
