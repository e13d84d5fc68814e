package model

import "github.com/castaway-kv/castaway/linearize"

// CheckWindows checks p so that the first step of the search uses up its budget, and only windows can decide.
func CheckWindows(p Prepared) linearize.Verdict {
	return p.(interface{ checkWindows() linearize.Verdict }).checkWindows()
}

func (p *prepared[S, I, O]) checkWindows() linearize.Verdict {
	const steps = 2000
	m := p.model
	m.Size = func(S) int { return steps << 10 }
	m.Solve = nil
	m.Access = nil // the check of unique values takes no steps
	return linearize.CheckModel(m, p.ops, linearize.Options{Steps: steps})
}

// CheckProjections checks only the projections of p. ok is false if its model has none.
func CheckProjections(p Prepared) (v linearize.Verdict, ok bool) {
	return p.(interface {
		projectionsOnly() (linearize.Verdict, bool)
	}).projectionsOnly()
}

func (p *prepared[S, I, O]) projectionsOnly() (v linearize.Verdict, ok bool) {
	if p.projections != nil {
		p.checkProjections(&v, linearize.Options{Steps: 100_000})
	}
	return v, p.projections != nil
}

// RelaxedSearchRefutes reports whether the relaxed search, which otherwise only large histories reach, finds a
// violation in p. That must be the history of a counter whose reads are within their bounds.
func RelaxedSearchRefutes(p Prepared) bool {
	var h counterHistory
	for _, op := range p.(*prepared[counterState, counterInput, int64]).ops {
		if op.Outcome == linearize.Completed || op.Input.add > 0 {
			h = append(h, op)
		}
	}
	s := newGapSearch(h, h.gaps(0), func() bool { return true })
	s.relaxed = true
	return s.run(64).Result == linearize.Violation
}
