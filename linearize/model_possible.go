package linearize

import (
	"fmt"
	"slices"
	"strings"
)

// meet adds a state to probeStates if it is new, and returns its 1-based index.
func (s *sweep[S, I, O]) meet(state S) int {
	for k := range s.met {
		if s.equal(s.met[k], state) {
			return k + 1
		}
	}
	s.met = append(s.met, state)
	return len(s.met)
}

// possible returns the states that are possible between the call and the return of operation probe, according to the
// other responses. It returns nil if the sweep gives up.
func (j *modelJudge[S, I, O]) possible(part []int, asked int) []S {
	judge, op := *j, &j.history[asked]
	judge.end, judge.forgetful = 2*j.steps+firstRound, true
	s := newSweep(&judge, j.begin(op.Input), nil)
	s.asked = asked
	for _, i := range j.byCall(part) {
		if j.history[i].Call <= op.Return {
			s.add(j.task(i))
		}
	}
	s.returnsBefore(op.Return)
	slot := slices.IndexFunc(s.open[:], func(t task[I, O]) bool { return t.Event == op })
	if slot < 0 {
		return nil
	}
	s.returned(slot)
	var states []S
	for k := range s.met {
		if slices.ContainsFunc(s.configs, func(c config[S]) bool { return c.met == k+1 }) {
			states = append(states, s.met[k])
		}
	}
	return states
}

// statesWords lists states, for example `be 1, 2 or 3`.
func statesWords[S any](states []S) string {
	const most = 4
	words := make([]string, 0, most)
	for _, s := range states[:min(len(states), most)] {
		if any(s) == nil {
			words = append(words, "nil")
			continue
		}
		words = append(words, shorten(fmt.Sprint(s)))
	}
	switch n := len(states); {
	case n == 0:
		return "have many values, none of which fits"
	case n == 1:
		return "only be " + words[0]
	case n > most:
		return fmt.Sprintf("be %s or one of %d others", strings.Join(words, ", "), n-most)
	}
	return "be " + strings.Join(words[:len(words)-1], ", ") + " or " + words[len(words)-1]
}
